package io.coppice.jdbc;

import io.coppice.engine.Engine;
import io.coppice.engine.Storage;
import io.coppice.engine.table.UniqueKey;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Column;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.standard.StandardValues;
import io.coppice.query.system.SystemTables;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * A table as {@link DatabaseMetaData} lists it.
 *
 * @param key the expressions of its primary key
 */
record ListedTable(
    String database,
    String name,
    String kind,
    Optional<String> comment,
    List<ColumnDefinition> columns,
    Map<String, String> columnComments,
    Map<String, Long> maxLengths,
    Set<String> notNull,
    Set<String> ambiguous,
    List<Expression> key,
    boolean unique) {
  static final String SYSTEM = "SYSTEM TABLE";
  static final String ORDINARY = "TABLE";
  static final String VIEW = "VIEW";

  /** The wanted tables of an engine and system tables, by database and name. */
  static Stream<ListedTable> all(Engine engine, BiPredicate<String, String> wanted) {
    return Stream.concat(
            engine.storages().stream()
                .filter(
                    table ->
                        wanted.test(table.name().database().orElseThrow(), table.name().table()))
                .map(table -> of(engine, table)),
            SystemTables.all().stream()
                .filter(table -> wanted.test(SystemTables.DATABASE, table.name()))
                .map(ListedTable::of))
        .sorted(Comparator.comparing(ListedTable::database).thenComparing(ListedTable::name));
  }

  private static ListedTable of(Engine engine, Storage table) {
    Map<String, String> comments = new HashMap<>();
    for (Column column : table.create().columns()) {
      column.comment().ifPresent(comment -> comments.put(column.name(), comment));
    }
    return new ListedTable(
        table.name().database().orElseThrow(),
        table.name().table(),
        table.create().view().isPresent() ? VIEW : ORDINARY,
        table.create().comment(),
        table.columns(),
        comments,
        StandardValues.maxLengths(table.create()),
        StandardValues.notNullColumns(table.create()),
        StandardValues.ambiguousColumns(engine, table),
        table.definition().primaryKey(),
        UniqueKey.holds(table.create()));
  }

  private static ListedTable of(SystemTables.SystemTable table) {
    return new ListedTable(
        SystemTables.DATABASE,
        table.name(),
        SYSTEM,
        Optional.empty(),
        table.columns().stream().map(c -> ColumnDefinition.of(c.name(), c.type())).toList(),
        Map.of(),
        Map.of(),
        Set.of(),
        Set.of(),
        List.of(),
        false);
  }

  String keyName(int index) {
    return key.get(index) instanceof Expression.Identifier column
        ? column.name()
        : key.get(index).text();
  }
}
