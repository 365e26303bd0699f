package io.coppice.parts.scan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;

/**
 * Keeps pruning away from partition values that an earlier release may have computed otherwise. Up
 * to ba281d02, {@code toStartOfInterval} counted months from the year 0, and minutes and seconds
 * from the local epoch. The minmax index still prunes such partitions. Stateless.
 */
final class FormerIntervals {
  /** For each unit, a distance between the former and the present origin that counts can divide. */
  private static final Map<String, Integer> ORIGIN_DISTANCES =
      Map.of(
          "toIntervalQuarter", 1900 * 4,
          "toIntervalMonth", 1900 * 12,
          "toIntervalMinute", 15,
          "toIntervalSecond", 15 * 60);

  private static final Expression HIDDEN = Expression.Identifier.of("\0former interval");

  private FormerIntervals() {}

  /** A partition key in which no filter finds the elements whose values have changed. */
  static KeySpace hidden(KeySpace key) {
    List<Expression> elements =
        key.expressions().stream()
            .map(element -> hasMovedInterval(element) ? HIDDEN : element)
            .toList();
    return KeySpace.of(elements, key.types(), key.ends());
  }

  static boolean hasMovedInterval(Expression expression) {
    if (expression instanceof FunctionCall call
        && call.name().matches("(?i)toStartOfInterval|date_bin|time_bucket|tumble\\w*")
        && call.arguments().stream().anyMatch(FormerIntervals::dependsOnOrigin)) {
      return true;
    }
    return expression.children().stream().anyMatch(FormerIntervals::hasMovedInterval);
  }

  private static boolean dependsOnOrigin(Expression argument) {
    return argument.bare() instanceof FunctionCall interval
        && ORIGIN_DISTANCES.containsKey(interval.name())
        && interval
            .arguments()
            .get(0)
            .integerValue()
            .filter(count -> count.signum() > 0)
            .map(
                count ->
                    BigInteger.valueOf(ORIGIN_DISTANCES.get(interval.name())).mod(count).signum()
                        != 0)
            .orElse(true);
  }
}
