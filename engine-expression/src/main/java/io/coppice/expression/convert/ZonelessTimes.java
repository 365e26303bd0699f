package io.coppice.expression.convert;

import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;

/**
 * Stores an instant as a time without a zone, or such a time as an instant. Both show the same day
 * and time in the zone of the instant's type, or else of the session. Stateless.
 */
public final class ZonelessTimes {
  private ZonelessTimes() {}

  /** Whether one type has instants, and the other times without a zone. */
  public static boolean differ(DataType from, DataType to) {
    return from.isInstant() && to.isInstant() && from.isWithoutZone() != to.isWithoutZone();
  }

  /**
   * Whether the conversion between two types changes the ticks. It then need not keep the order.
   */
  public static boolean shifts(DataType from, DataType to, String sessionZone) {
    return differ(from, to) && !calendar(from, to, sessionZone).isUtc();
  }

  private static Calendar calendar(DataType from, DataType to, String sessionZone) {
    return Calendar.of((from.isWithoutZone() ? to : from).zone().orElse(sessionZone));
  }

  /** The type of the result of {@link #shifted}. */
  static DataType shiftedType(DataType from, DataType to) {
    return new DataType.DateTime64Type(from.scale(), to.zone());
  }

  /** The values as the other kind, with their own scale. */
  static Values shifted(Values.Longs values, DataType from, DataType to, String sessionZone) {
    Calendar calendar = calendar(from, to, sessionZone);
    long perSecond = NumberLimits.power10(from.scale()).longValueExact();
    long[] ticks = values.values().clone();
    for (int row = 0; row < values.size(); row++) {
      long second = Math.floorDiv(ticks[row], perSecond);
      long offset =
          from.isWithoutZone() ? calendar.laterUtc(second) - second : calendar.offset(second);
      long moved = ticks[row] + offset * perSecond;
      if (!values.isNull(row) && (moved < ticks[row]) != (offset < 0)) {
        throw TimeConversions.overflow(from);
      }
      ticks[row] = moved;
    }
    return new Values.Longs(ticks, values.constant(), values.nulls());
  }
}
