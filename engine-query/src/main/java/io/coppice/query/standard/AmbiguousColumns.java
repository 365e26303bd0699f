package io.coppice.query.standard;

import io.coppice.engine.Engine;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.analyze.KnownColumns;
import io.coppice.query.context.Context;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Standard SQL takes the {@link AmbiguousTimes ambiguous columns} of 1.0.0 for times without a
 * zone, as that release did. Their ticks are the same in both types, so only a result is converted.
 * Stateless.
 */
final class AmbiguousColumns {
  private AmbiguousColumns() {}

  /** Those of a table that a statement uses. The statement gets a warning of them. */
  static Set<String> of(Context context, TableName table) {
    return context.isOfSession(table)
        ? Set.of()
        : context.find(table).map(found -> of(context, found.entry())).orElse(Set.of());
  }

  /** Those of the tables that a table function reads. */
  static Set<String> of(Context context, Select.Source.Function source) {
    return KnownColumns.merged(context, source).stream()
        .flatMap(table -> of(context, table).stream())
        .collect(Collectors.toSet());
  }

  private static Set<String> of(Context context, TableEntry table) {
    AmbiguousTimes times = context.engine().ambiguousTimes();
    times
        .warning(table)
        .ifPresent(text -> context.formats().note("table " + table.name().text(), text));
    return times.of(table.uuid(), table.create());
  }

  static Set<String> of(Engine engine, TableName table) {
    return engine
        .snapshots()
        .catalog()
        .find(table)
        .map(found -> engine.ambiguousTimes().of(found.entry().uuid(), found.entry().create()))
        .orElse(Set.of());
  }

  /** The type that standard SQL gives a column, or a subcolumn of it. */
  static DataType type(Set<String> ambiguous, String column, DataType declared) {
    return ambiguous.stream().anyMatch(one -> column.equals(one) || column.startsWith(one + "."))
        ? AmbiguousTimes.withoutZone(declared)
        : declared;
  }

  static List<ColumnDefinition> typed(Set<String> ambiguous, List<ColumnDefinition> columns) {
    return ambiguous.isEmpty()
        ? columns
        : columns.stream()
            .map(
                one ->
                    new ColumnDefinition(
                        one.name(),
                        type(ambiguous, one.name(), one.type()),
                        one.codec(),
                        one.defaultKind(),
                        one.expression()))
            .toList();
  }
}
