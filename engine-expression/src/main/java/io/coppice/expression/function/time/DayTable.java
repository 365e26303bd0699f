package io.coppice.expression.function.time;

import io.coppice.base.check.Threshold;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.WallClock;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.function.LongUnaryOperator;

/**
 * Remembers a function of a date or time that is the same throughout a day. Each day of the range
 * of a Date is computed when a row first has it, and one compiled loop then serves all such
 * functions. Thread-safe: two threads that miss one day store the same value.
 */
final class DayTable implements Kernel {

  private static final int DAYS = 1 << 16;

  private final DataType result;
  private final WallClock clock;
  private final LongUnaryOperator function;

  /** The result for each day with its top bit flipped, or 0 if it is not known. */
  private int[] table;

  DayTable(DataType type, DataType result, Calendar calendar, TimeFunctions.Part part) {
    this.result = result;
    this.clock = new WallClock(type, calendar);
    this.function = part.on(clock);
  }

  @Override
  public Values run(Values[] arguments, int rows) {
    if (!Threshold.VECTOR_DAY_TABLE_ROWS.isReachedBy(arguments[0].size())
        || result.widthBytes() > Integer.BYTES) {
      return Loops.longs(arguments[0], result, function);
    }
    int[] known = table;
    int[] days = known != null ? known : new int[DAYS];
    table = days;
    return Loops.longs(
        arguments[0],
        result,
        value -> {
          // West of Greenwich, 1970 begins on day -1. Before it, some functions depend on the time.
          long slot = (clock.day(value) + 1) | value >> 63;
          int stored = slot >>> 16 == 0 ? days[(int) slot] : 0;
          return stored != 0 ? stored ^ Integer.MIN_VALUE : missed(days, slot, value);
        });
  }

  private long missed(int[] days, long slot, long value) {
    long computed = function.applyAsLong(value);
    if (slot >>> 16 == 0) {
      days[(int) slot] = (int) computed ^ Integer.MIN_VALUE;
    }
    return computed;
  }
}
