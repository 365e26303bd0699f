package io.coppice.expression.compile;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.List;

/**
 * Stands for the outer values and the result of a correlated subquery until its plan is unnested. A
 * placeholder is a name that holds its type, so an expression with one can be typed anywhere. It is
 * never computed. Stateless.
 */
public final class Placeholders {
  /** No UTF-8 text has this unpaired surrogate. */
  private static final String PREFIX = "\uD800outer ";

  private static final String CALL = "__subquery\uD800";

  private Placeholders() {}

  /**
   * An outer value inside a subquery.
   *
   * @param subquery its number in the statement
   * @param index the place of the value among the arguments of its {@link #call}, from 0
   */
  public static Identifier value(int subquery, int index, DataType type) {
    return Identifier.of(PREFIX + subquery + " " + index + " " + type.text());
  }

  /** The result of a subquery, as a function of the outer values that it uses. */
  public static FunctionCall call(int subquery, DataType type, List<Expression> values) {
    List<Expression> arguments = new ArrayList<>(List.of(value(subquery, -1, type)));
    arguments.addAll(values);
    return new FunctionCall(CALL, List.of(), arguments, false);
  }

  /** Whether an expression is a placeholder's name, as that with which a call begins. */
  public static boolean isName(Expression expression) {
    return expression instanceof Identifier name && name.parts().get(0).startsWith(PREFIX);
  }

  /** Whether an expression is an outer value of any subquery. */
  public static boolean isValue(Expression expression) {
    return isName(expression) && index(expression) >= 0;
  }

  public static boolean isCall(Expression expression) {
    return expression instanceof FunctionCall call && call.name().equals(CALL);
  }

  /** Whether an expression holds an outer value or a call. */
  public static boolean in(Expression expression) {
    return ExpressionRewriter.any(expression, Placeholders::isName);
  }

  /** The number of the subquery of a value or a call. */
  public static int subquery(Expression placeholder) {
    return Integer.parseInt(field(placeholder, 0));
  }

  public static int index(Expression value) {
    return Integer.parseInt(field(value, 1));
  }

  /** The type of a value or a call. */
  public static DataType type(Expression placeholder) {
    return Parser.type(field(placeholder, 2));
  }

  /** The outer values of a call. */
  public static List<Expression> values(Expression call) {
    return call.children().subList(1, call.children().size());
  }

  private static String field(Expression placeholder, int place) {
    Identifier name =
        (Identifier) (isCall(placeholder) ? placeholder.children().get(0) : placeholder);
    return name.name().substring(PREFIX.length()).split(" ", 3)[place];
  }
}
