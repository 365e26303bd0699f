package io.coppice.query.standard;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Dialect;
import io.coppice.language.parse.Script;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.parts.expression.ConstantText;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** {@code generate_series} of all that the table function does not take, as a query. Stateless. */
final class Series {
  /** The distance of two BIGINTs needs more than 64 bits. */
  private static final String OF_INTEGERS =
      """
      SELECT CAST(a + step * n AS BIGINT) AS generate_series
      FROM (
        SELECT a, step, unnest(range(CAST(
          CASE WHEN sign(b - a) = -sign(step) AND step <> 0 THEN 0 ELSE intDiv(b - a, step) + 1 END
          AS BIGINT))) AS n
        FROM (
          SELECT CAST(a AS HUGEINT) AS a, CAST(b AS HUGEINT) AS b, CAST(step AS HUGEINT) AS step
          FROM arguments) AS wide) AS numbered""";

  /**
   * A month has up to 31 / 28 of the first one's length, so some values too many are computed. Each
   * must be the one before plus the step. So a step of months keeps the day to which a short month
   * has moved it.
   */
  private static final String OF_TIMES =
      """
      SELECT v AS generate_series
      FROM (
        SELECT v, lag(v) OVER (ORDER BY n) AS earlier, n, a, b, step
        FROM (
          SELECT CASE WHEN extract(DAY FROM step) = 0 AND (extract(MONTH FROM step) <> 0 OR extract(YEAR FROM step) <> 0)
            THEN v - INTERVAL '1' DAY * (extract(DAY FROM v) - min(extract(DAY FROM v)) OVER (ORDER BY n))
            ELSE v END AS v, n, a, b, step
          FROM (
            SELECT a + step * n AS v, n, a, b, step
            FROM (
              SELECT a, b, step, unnest(range(CAST(greatest(
                floor((epoch(b) - epoch(a)) / (epoch(a + step) - epoch(a)) * 1.125) + 2, 0) AS BIGINT))) AS n
              FROM arguments) AS numbered) AS multiples) AS moved) AS times
      WHERE CASE WHEN n > 0 AND earlier + step <> v AND (earlier < b) = (a + step > a) AND earlier <> b
        THEN throwIf(n > 0, 'generate_series: a step has moved the day or the hour of the first value; add a multiple of the interval to it instead') = 0
        WHEN a + step > a THEN v <= b ELSE v >= b END""";

  private Series() {}

  static boolean isOne(FunctionCall call) {
    return call.name().equalsIgnoreCase("generate_series")
        && (call.arguments().size() == 2 || call.arguments().size() == 3);
  }

  /** Whether the table function takes these arguments. It does not hold its rows in memory. */
  static boolean areUnsigned(Binding binding, List<Value> arguments) {
    return arguments.stream().allMatch(one -> one.type().isInteger() && isUnsigned(binding, one));
  }

  private static boolean isUnsigned(Binding binding, Value argument) {
    Expression sql = argument.sql();
    if (argument.number().isPresent()) {
      return argument.number().get().signum() >= 0;
    } else if (!argument.constant()) {
      return !Expressions.any(sql, Expression.Subquery.class::isInstance);
    }
    return binding.ask(
        context ->
            ConstantText.of(
                    context.compiler(Map.of()).compile(sql), context.surroundings().zone().getId())
                .flatMap(ConstantText::whole)
                .filter(number -> number.signum() >= 0)
                .isPresent());
  }

  /**
   * The query of a call, which is still to be bound.
   *
   * @param bound its arguments
   */
  static Select query(FunctionCall call, List<Value> bound) {
    boolean ofTimes = bound.size() == 3 && Intervals.isOne(bound.get(2).type());
    if (!ofTimes && !bound.stream().allMatch(one -> one.type().isInteger() || one.isNull())) {
      throw Refusals.types(call.name(), bound.toArray(Value[]::new));
    }
    List<Expression> items = new ArrayList<>();
    for (String name : List.of("a", "b", "step")) {
      int place = items.size();
      Expression value =
          place < bound.size() ? call.arguments().get(place) : Literal.IntegerLiteral.of(1);
      if (ofTimes && place < 2 && !bound.get(place).type().isInstant()) {
        Select cast = parsed("SELECT CAST(x AS TIMESTAMP)");
        Expression written = value;
        value = ExpressionRewriter.replaceNames(cast.items().get(0), any -> written);
      }
      items.add(new Expression.Aliased(value, "_" + name));
    }
    Select one = parsed("SELECT 1");
    Select.With arguments =
        new Select.With.Table(
            "arguments", one.withItems(List.of(), items), List.of("a", "b", "step"), false);
    Select series = parsed(ofTimes ? OF_TIMES : OF_INTEGERS);
    return series.withItems(List.of(arguments), series.items());
  }

  private static Select parsed(String query) {
    return (Select) ((Query) Script.one(query, Dialect.STANDARD).statement()).body();
  }
}
