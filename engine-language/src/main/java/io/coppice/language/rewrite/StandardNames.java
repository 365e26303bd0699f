package io.coppice.language.rewrite;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Column;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Words that standard SQL reserves and ClickHouse does not, such as {@code CURRENT_DATE} and {@code
 * ARRAY}. They have their standard meaning where nothing else has the name. Stateless.
 */
public final class StandardNames {
  private static final Map<String, String> FUNCTIONS =
      Map.of(
          "CURRENT_DATE", "today",
          "CURRENT_TIMESTAMP", "now",
          "LOCALTIMESTAMP", "now",
          "CURRENT_USER", "currentUser",
          "SESSION_USER", "currentUser",
          "CURRENT_SCHEMA", "currentDatabase");

  private StandardNames() {}

  /** The call that an expression stands for, if it is such a word or {@code ARRAY[x]}. */
  public static Optional<Expression> call(Expression written, Predicate<Identifier> isKnown) {
    if (written instanceof Identifier name) {
      return Optional.ofNullable(FUNCTIONS.get(name.name().toUpperCase(Locale.ROOT)))
          .filter(function -> !isKnown.test(name))
          .map(FunctionCall::of);
    }
    return written instanceof FunctionCall element
            && element.operator()
            && element.name().equals("arrayElement")
            && element.arguments().get(0) instanceof Identifier name
            && name.name().equalsIgnoreCase("ARRAY")
            && !isKnown.test(name)
        ? Optional.of(FunctionCall.operator("array", element.arguments().get(1)))
        : Optional.empty();
  }

  /** The number that a name such as {@code inf} stands for. */
  public static Optional<Expression> number(Identifier name) {
    return switch (name.name().toLowerCase(Locale.ROOT)) {
      case "nan" -> Optional.of(new Literal.FloatLiteral(Double.NaN));
      case "inf", "infinity" -> Optional.of(new Literal.FloatLiteral(Double.POSITIVE_INFINITY));
      default -> Optional.empty();
    };
  }

  /** An expression with calls in the place of all those words that are no columns. */
  public static Expression replaced(Expression written, Predicate<String> isColumn) {
    return ExpressionRewriter.replace(
        written,
        part ->
            call(part, name -> isColumn.test(name.name())).map(made -> replaced(made, isColumn)));
  }

  /** The same for the default of a column. */
  public static Column replaced(Column column, Predicate<String> isColumn) {
    return new Column(
        column.name(),
        column.type(),
        column
            .defaults()
            .map(
                given ->
                    new Column.Default(
                        given.kind(), given.expression().map(one -> replaced(one, isColumn)))),
        column.comment(),
        column.codecs(),
        column.statistics(),
        column.ttl(),
        column.settings(),
        column.saysNotNull());
  }
}
