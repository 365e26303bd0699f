package io.coppice.expression.compare;

import io.coppice.expression.call.ArgumentTest;
import io.coppice.expression.scalar.Sign;
import io.coppice.language.type.DataType;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.LongToIntFunction;

/**
 * Turns the comparison of a decimal or a time with a constant into a range of the integers that it
 * is stored as. The bounds are found by bisection with the comparison itself, so both agree on
 * scales and rounding. Stateless.
 */
final class StoredBounds {
  private StoredBounds() {}

  /**
   * The test, or empty if the constant is NaN or lies outside the type's range.
   *
   * @param sign with the column on its left
   * @param order of a stored integer and the constant, which never falls as the integer grows. It
   *     is asked of the type's extremes first, so it throws here if any value would overflow
   */
  static Optional<ArgumentTest> of(
      int argument, Sign sign, DataType type, LongToIntFunction order) {
    boolean unsigned = type.isDateTime();
    long least =
        unsigned ? 0 : type.widthBytes() == Integer.BYTES ? Integer.MIN_VALUE : Long.MIN_VALUE;
    long most = unsigned ? 0xffffffffL : ~least;
    int atLeast = order.applyAsInt(least);
    int atMost = order.applyAsInt(most);
    if (atLeast >= 0 || atMost <= 0) {
      return Optional.empty();
    }
    long equal = first(least, most, value -> order.applyAsInt(value) >= 0);
    long greater = first(equal - 1, most, value -> order.applyAsInt(value) > 0);
    boolean any = equal < greater;
    return Optional.of(
        switch (sign) {
          case LESS -> range(argument, least, equal - 1, false);
          case LESS_OR_EQUALS -> range(argument, least, greater - 1, false);
          case GREATER -> range(argument, greater, most, false);
          case GREATER_OR_EQUALS -> range(argument, equal, most, false);
          case EQUALS ->
              any ? range(argument, equal, greater - 1, false) : range(argument, least, most, true);
          case NOT_EQUALS ->
              any ? range(argument, equal, greater - 1, true) : range(argument, least, most, false);
        });
  }

  private static ArgumentTest range(int argument, long from, long to, boolean others) {
    return new ArgumentTest.Longs(argument, from, to, others);
  }

  /** The least value for which a test holds that fails at {@code low} and holds at {@code high}. */
  private static long first(long low, long high, LongPredicate test) {
    long failing = low;
    long holding = high;
    while (failing + 1 != holding) {
      long middle = failing + ((holding - failing) >>> 1);
      if (test.test(middle)) {
        holding = middle;
      } else {
        failing = middle;
      }
    }
    return holding;
  }
}
