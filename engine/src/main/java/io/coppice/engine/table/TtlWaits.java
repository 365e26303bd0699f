package io.coppice.engine.table;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlRule;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Lets a TTL wait whose time is in an unknown zone, until that time has come in every zone.
 * Stateless.
 */
public final class TtlWaits {
  /** No zone is further behind UTC. */
  public static final long WAIT_SECONDS = 12 * 3600;

  private TtlWaits() {}

  /**
   * A definition with the waits of its rules.
   *
   * @param ambiguous the columns that may hold times without a zone, though their type has one
   */
  static TableDefinition applied(TableDefinition table, Set<String> ambiguous) {
    Predicate<String> lacksZone =
        name ->
            table
                .column(name)
                .filter(one -> one.type().contains(DataType::isWithoutZone))
                .isPresent();
    return table.ttl().isEmpty()
        ? table
        : table.withTtl(
            table.ttl().stream()
                .map(
                    rule ->
                        reads(table, rule, ambiguous::contains)
                                || (reads(table, rule, lacksZone)
                                    && zone(rule.expression()).isEmpty())
                            ? rule.waiting(WAIT_SECONDS)
                            : rule)
                .toList());
  }

  /** Whether a rule reads some columns, or others that are computed from them. */
  private static boolean reads(TableDefinition table, TtlRule rule, Predicate<String> columns) {
    Set<String> read = new HashSet<>();
    addColumns(table, rule.expression(), read);
    return read.stream().anyMatch(columns);
  }

  private static void addColumns(TableDefinition table, Expression expression, Set<String> read) {
    for (Expression.Identifier name : ExpressionRewriter.freeNames(expression)) {
      for (String column : List.of(name.name(), name.parts().get(0))) {
        if (read.add(column)) {
          table
              .column(column)
              .flatMap(ColumnDefinition::expression)
              .ifPresent(value -> addColumns(table, value, read));
        }
      }
    }
  }

  /** The zone of a time that is cast to an instant at last, as standard SQL writes a TTL. */
  public static Optional<String> zone(Expression time) {
    return time.bare() instanceof FunctionCall call
            && call.name().equals("CAST")
            && call.arguments().size() == 2
            && call.arguments().get(1) instanceof Literal.StringLiteral type
        ? Optional.of(Parser.type(type.value()))
            .filter(one -> !one.isWithoutZone())
            .flatMap(DataType::zone)
        : Optional.empty();
  }
}
