package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ExpressionRewriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Takes resolved expressions apart and rewrites them. Stateless. */
public final class Expressions {

  private Expressions() {}

  /** The arguments of a chain of AND or OR; the expression itself if it is none. */
  public static List<Expression> operands(String function, Expression expression) {
    return expression instanceof FunctionCall call
            && call.name().equals(function)
            && call.arguments().size() > 1
        ? call.arguments().stream().flatMap(one -> operands(function, one).stream()).toList()
        : List.of(expression);
  }

  /** The AND or OR of expressions; empty if there are none. */
  public static Optional<Expression> chain(String function, List<Expression> operands) {
    return operands.size() < 2
        ? operands.stream().findFirst()
        : Optional.of(new FunctionCall(function, List.of(), operands, false));
  }

  /** Whether some part of an expression passes a test. */
  public static boolean any(Expression expression, Predicate<Expression> test) {
    return ExpressionRewriter.any(expression, test);
  }

  /**
   * Whether an expression gives the same for the same row, whenever a statement computes it.
   *
   * @deprecated use {@link Effects#isRepeatable}
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester") // the replacement is internal
  public static boolean deterministic(Expression expression) {
    return Effects.isRepeatable(expression);
  }

  /**
   * An expression whose outermost parts that have a replacement are replaced. What does not change
   * stays the same object, by which EXPLAIN knows the sets of subqueries.
   */
  public static Expression replace(
      Expression expression, Function<Expression, Optional<Expression>> replacement) {
    return ExpressionRewriter.replace(expression, replacement);
  }

  /** An expression with each child replaced; the same object if none changes. */
  public static Expression withChildren(Expression expression, UnaryOperator<Expression> change) {
    return ExpressionRewriter.withChildren(expression, change);
  }

  /**
   * An expression with columns under other names. Their subcolumns go with them.
   *
   * @param names the new name of each column that has one
   */
  public static Expression renamed(Expression expression, Map<String, Identifier> names) {
    return replace(
        expression,
        part -> {
          List<String> parts =
              part instanceof Identifier identifier ? identifier.parts() : List.of();
          for (int size = parts.size(); size > 0; size--) {
            Identifier other = names.get(String.join(".", parts.subList(0, size)));
            if (other != null) {
              return Optional.of(
                  new Identifier(
                      Stream.concat(other.parts().stream(), parts.stream().skip(size)).toList()));
            }
          }
          return Optional.empty();
        });
  }

  /**
   * An expression whose lambdas have parameters that no column is named like, so that other
   * expressions can be put into it.
   *
   * @param owner begins the new names
   */
  public static Expression withOwnParameters(Expression expression, String owner) {
    Expression inner = withChildren(expression, child -> withOwnParameters(child, owner));
    return inner instanceof Expression.Lambda lambda
        ? ExpressionRewriter.withParameters(lambda, name -> owner + "'" + name)
        : inner;
  }

  /** Whether an expression is a call of {@code arrayJoin}. */
  public static boolean joinsArray(Expression expression) {
    return expression instanceof FunctionCall call
        && (call.name().equals("arrayJoin") || call.name().equalsIgnoreCase("unnest"));
  }

  /** A name that is not taken: the wanted one, perhaps with a number behind it. */
  public static String free(String wanted, Predicate<String> taken) {
    String name = wanted;
    for (int i = 1; taken.test(name); i++) {
      name = wanted + " " + i;
    }
    return name;
  }
}
