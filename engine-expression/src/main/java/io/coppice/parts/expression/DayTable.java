package io.coppice.parts.expression;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Kernel;
import java.util.function.LongUnaryOperator;

/**
 * Remembers a function of a date or time that is the same throughout a day. Each day of the range
 * of a Date is computed when a row first has it, and one compiled loop then serves all such
 * functions. Thread-safe: two threads that miss one day store the same value.
 */
final class DayTable implements Kernel {
  /** A smaller batch does not pay for the table. */
  private static final int LEAST_ROWS = 1024;

  /** Earlier days may begin before 1970, where some functions depend on the time. */
  private static final int FIRST_DAY = 2;

  private static final int DAYS = 1 << 16;

  private final DataType result;
  private final WallClock clock;
  private final LongUnaryOperator ofValue;
  private final LongUnaryOperator ofDay;

  /** The result for each day with its top bit flipped, or 0 if it is not known. */
  private int[] table;

  DayTable(DataType type, DataType result, Calendar calendar, TimeFunctions.Part part) {
    this.result = result;
    this.clock = new WallClock(type, calendar);
    this.ofValue = part.on(clock);
    this.ofDay = part.on(new WallClock(PlainType.DATE32, calendar));
  }

  @Override
  public Values run(Values[] arguments, int rows) {
    if (arguments[0].size() < LEAST_ROWS || result.widthBytes() > Integer.BYTES) {
      return Loops.longs(arguments[0], result, ofValue);
    }
    int[] known = table;
    int[] days = known != null ? known : new int[DAYS];
    table = days;
    return Loops.longs(
        arguments[0],
        result,
        value -> {
          long day = clock.day(value);
          int stored = day >>> 16 == 0 ? days[(int) day] : 0;
          return stored != 0 ? stored ^ Integer.MIN_VALUE : missed(days, day, value);
        });
  }

  private long missed(int[] days, long day, long value) {
    if (day < FIRST_DAY || day >= DAYS) {
      return ofValue.applyAsLong(value);
    }
    int computed = (int) ofDay.applyAsLong(day);
    days[(int) day] = computed ^ Integer.MIN_VALUE;
    return computed;
  }
}
