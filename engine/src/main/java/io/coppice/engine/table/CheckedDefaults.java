package io.coppice.engine.table;

import io.coppice.engine.alter.Footprint;
import io.coppice.engine.alter.RowRules;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Lets a statement on a replicated table fail where {@code toUnixTimestamp} would wrap in a
 * default. A plain table stores that check, but a replica's definition must equal those of
 * ClickHouse and of earlier releases. A Distributed table may have copied that definition.
 * Stateless.
 */
public final class CheckedDefaults {
  private CheckedDefaults() {}

  /** The definition by which a statement computes a replica's defaults. */
  public static TableDefinition of(TableDefinition table, Map<String, Literal> settings) {
    if (table.columns().stream().noneMatch(CheckedDefaults::needsCheck)
        || TypeKeys.COPPICE_FUNCTION_RULES.in(settings).equals(CorrectedCalls.FORMER)) {
      return table;
    }
    CorrectedCalls calls =
        CorrectedCalls.over(
            table.columns().stream()
                .collect(Collectors.toMap(ColumnDefinition::name, ColumnDefinition::type)));
    return table.with(
        table.columns().stream()
            .map(
                one ->
                    needsCheck(one) && mayChange(one, table)
                        ? new ColumnDefinition(
                            one.name(),
                            one.type(),
                            one.codec(),
                            one.defaultKind(),
                            one.expression()
                                .map(value -> calls.all(value, CheckedDefaults::givesSeconds)))
                        : one)
            .toList(),
        table.indexes());
  }

  /** Whether a mutation computes a column again that has such a check, or uses one. */
  public static boolean concern(
      TableDefinition table, List<Alter.Command> commands, Map<String, Literal> settings) {
    TableDefinition checking = of(table, settings);
    if (checking.equals(table)) {
      return false;
    }
    Set<String> named = new HashSet<>();
    commands.forEach(command -> RowRules.collect(command, named));
    Set<String> written = Footprint.of(commands, table).writes();
    TableDependencies dependencies = TableDependencies.of(table);
    named.addAll(written);
    Predicate<ColumnDefinition> computed =
        column -> column.defaultKind() == DefaultKind.ALIAS || written.contains(column.name());
    return dependencies.closure(named, any -> true).stream()
        .flatMap(name -> table.column(name).stream())
        .anyMatch(column -> computed.test(column) && !checking.columns().contains(column));
  }

  /** A projection names its columns by the expression of an ALIAS. */
  private static boolean mayChange(ColumnDefinition column, TableDefinition table) {
    return column.defaultKind() != DefaultKind.ALIAS || table.projections().isEmpty();
  }

  private static boolean needsCheck(ColumnDefinition column) {
    return column.expression().isPresent()
        && ExpressionRewriter.any(column.expression().get(), CheckedDefaults::givesSeconds);
  }

  private static boolean givesSeconds(Expression part) {
    return part instanceof Expression.FunctionCall call
        && CorrectedCalls.concernsTime(call)
        && !CorrectedCalls.castsToTime(call);
  }
}
