package io.coppice.expression.convert;

import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;

/**
 * Converts between numbers, dates and times for {@code ExactConversion}, and refuses a value that
 * would change. Only a float rounds: it takes the nearest value for a fraction. Immutable.
 *
 * <p>It is no {@link ConversionPolicy}, because its rules are stricter than any of ClickHouse: it
 * cuts off no digit, holds a decimal to its precision, and never takes a number of days for
 * seconds. It also tells which row it refuses, and why.
 */
public final class ExactNumbers {
  private static final long FIRST_DAY = LocalDate.of(0, 1, 1).toEpochDay();
  private static final long LAST_DAY = LocalDate.of(9999, 12, 31).toEpochDay();
  private static final long DAY_SECONDS = 86_400;
  private static final long MAX_TIME_SECONDS = 3_599_999;
  private static final int MAX_DIGITS = 400;

  private final DataType from;
  private final DataType to;
  private final int fromScale;
  private final int toScale;
  private final BigInteger min;
  private final BigInteger max;

  /** Both types are without Nullable. */
  public ExactNumbers(DataType from, DataType to) {
    this.from = from;
    this.to = to;
    boolean spans = span(from) && span(to);
    fromScale = scale(from, spans);
    toScale = scale(to, spans);
    min = limit(to, false);
    max = limit(to, true);
  }

  /** Whether this class converts from one type to the other. */
  public static boolean converts(DataType from, DataType to) {
    if (from.isStringOrFixedString()) {
      return (to.isIntegerOrBool() && to != PlainType.BOOL) || to.isDecimal();
    }
    if (from.isInterval() && from.equals(to)) {
      return true;
    }
    return (number(from) && (number(to) || to.isDateOrInstant() || span(to) || to.isInterval()))
        || (number(to) && (from.isDateOrInstant() || span(from) || from.isInterval()))
        || (from.isDateOrInstant() && to.isDateOrInstant())
        || (span(from) && span(to));
  }

  private static boolean number(DataType type) {
    return type.isNumber() || type == PlainType.IPV4 || type.isEnum();
  }

  /** Whether the type counts seconds, or their parts, from no fixed point. */
  private static boolean span(DataType type) {
    return type.isTimeOrTime64()
        || (type instanceof IntervalType t && t.unit().compareTo(IntervalType.Unit.SECOND) <= 0);
  }

  private static int scale(DataType type, boolean spans) {
    if (type instanceof IntervalType t) {
      return !spans
          ? 0
          : switch (t.unit()) {
            case NANOSECOND -> 9;
            case MICROSECOND -> 6;
            case MILLISECOND -> 3;
            default -> 0;
          };
    }
    return type.scale();
  }

  /** The least or greatest stored integer of a type. */
  private static BigInteger limit(DataType type, boolean upper) {
    if (type instanceof DecimalType t) {
      BigInteger most = NumberLimits.power10(t.precision()).subtract(BigInteger.ONE);
      return upper ? most : most.negate();
    }
    if (type == PlainType.BOOL) {
      return upper ? BigInteger.ONE : BigInteger.ZERO;
    }
    if (type == PlainType.DATE32) {
      return BigInteger.valueOf(upper ? LAST_DAY : FIRST_DAY);
    }
    if (type.isDateTime64() || type.isTimeOrTime64()) {
      long first = type.isInstant() ? FIRST_DAY * DAY_SECONDS : -MAX_TIME_SECONDS;
      long end = type.isInstant() ? (LAST_DAY + 1) * DAY_SECONDS : MAX_TIME_SECONDS + 1;
      BigInteger ticks =
          BigInteger.valueOf(upper ? end : first)
              .multiply(NumberLimits.power10(scale(type, false)));
      return BigInteger.valueOf(clamped(upper ? ticks.subtract(BigInteger.ONE) : ticks));
    }
    DataType integer =
        type.isIntegerOrBool()
            ? type
            : Types.integerOf(ArrowValues.signed(type), type.widthBytes());
    return upper ? NumberLimits.max(integer) : NumberLimits.min(integer);
  }

  private static long clamped(BigInteger value) {
    return value.bitLength() < 64
        ? value.longValue()
        : value.signum() < 0 ? Long.MIN_VALUE : Long.MAX_VALUE;
  }

  /**
   * The converted values.
   *
   * @throws RefusedValue for the first that would change
   */
  public Values convert(Values values) {
    int size = values.size();
    if (to.isFloat()) {
      return floats(values);
    }
    if (Types.big(to)) {
      BigInteger[] out = ValueSizes.bigs(size);
      for (int i = 0; i < size; i++) {
        out[i] = values.isNull(i) ? BigInteger.ZERO : stored(values, i);
      }
      return new Values.Bigs(out, false, values.nulls());
    }
    long[] out = new long[size];
    boolean calendar =
        (from.isDateOrDate32() && to.isInstant()) || (from.isInstant() && to.isDateOrDate32());
    int shift = toScale - fromScale;
    long[] longs =
        values instanceof Values.Longs l && !calendar && Math.abs(shift) <= 18 ? l.values() : null;
    long factor = longs == null ? 1 : NumberLimits.power10(Math.max(shift, 0)).longValue();
    long divisor = longs == null ? 1 : NumberLimits.power10(Math.max(-shift, 0)).longValue();
    long least = clamped(min) / factor;
    long most = clamped(max) / factor;
    for (int i = 0; i < size; i++) {
      if (values.isNull(i)) {
        continue;
      }
      if (longs != null && (longs[i] >= 0 || from != PlainType.UINT64)) {
        long whole = divisor == 1 ? longs[i] : longs[i] / divisor;
        if (whole * divisor == longs[i] && whole >= least && whole <= most) {
          out[i] = whole * factor;
          continue;
        }
      }
      out[i] = stored(values, i).longValue();
    }
    return new Values.Longs(out, false, values.nulls());
  }

  private Values floats(Values values) {
    double[] out = new double[values.size()];
    for (int i = 0; i < out.length; i++) {
      if (!values.isNull(i)) {
        out[i] =
            values instanceof Values.Doubles d
                ? d.values()[i]
                : small(values, i)
                    ? (double) ((Values.Longs) values).values()[i]
                    : number(values, i).doubleValue();
      }
    }
    double[] wide = out.clone();
    NumberColumns.round(out, to);
    for (int i = 0; i < out.length; i++) {
      if (values.isNull(i) || !Double.isFinite(wide[i])) {
        continue;
      }
      if (Double.isInfinite(out[i]) || (out[i] == 0 && wide[i] != 0)) {
        throw refused(i, wide[i] + " is outside the range of " + to.text() + "; use a wider type");
      }
      boolean whole = !from.isFloat() && fromScale == 0;
      if (whole
          && !(small(values, i) && out[i] == wide[i])
          && new BigDecimal(out[i]).compareTo(number(values, i)) != 0) {
        throw refused(i, number(values, i) + " has more digits than " + to.text() + " keeps");
      }
    }
    return new Values.Doubles(out, false, values.nulls());
  }

  /** Whether a value is an integer that a double holds. */
  private boolean small(Values values, int row) {
    return fromScale == 0
        && values instanceof Values.Longs l
        && l.values()[row] <= 1L << 53
        && l.values()[row] >= (from == PlainType.UINT64 ? 0 : -(1L << 53));
  }

  private BigDecimal number(Values values, int row) {
    if (values instanceof Values.Doubles doubles) {
      double value = doubles.values()[row];
      if (!Double.isFinite(value)) {
        throw outside(row, String.valueOf(value));
      }
      return NumberColumns.printed(values, from, row);
    }
    if (values instanceof Values.Strings strings) {
      String text = Conversions.string(strings, row, from != PlainType.STRING).strip();
      try {
        BigDecimal parsed = text.length() > MAX_DIGITS ? null : new BigDecimal(text);
        if (parsed != null && Math.abs((long) parsed.scale()) <= MAX_DIGITS) {
          return parsed;
        }
      } catch (NumberFormatException e) {
        throw notNumber(row, text);
      }
      throw notNumber(row, text);
    }
    return new BigDecimal(Types.bigAt(values, from, row), fromScale);
  }

  private RefusedValue notNumber(int row, String text) {
    return new RefusedValue(
        ErrorCode.CANNOT_PARSE_TEXT,
        row,
        "'"
            + text.substring(0, Math.min(text.length(), 60))
            + "' is not a number of type "
            + to.text());
  }

  /** The integer that the target type stores for a value. */
  private BigInteger stored(Values values, int row) {
    BigDecimal given = number(values, row);
    BigDecimal value = given;
    if (from.isDateOrDate32() && to.isInstant()) {
      value =
          BigDecimal.valueOf(
              LocalDate.ofEpochDay(given.longValue()).atStartOfDay(zone(to)).toEpochSecond());
    } else if (from.isInstant() && to.isDateOrDate32()) {
      if (given.abs().compareTo(BigDecimal.valueOf((LAST_DAY + 2) * DAY_SECONDS)) > 0) {
        throw outside(row, shown(given, from));
      }
      ZonedDateTime time = instantOf(given).atZone(zone(from));
      if (!time.isEqual(time.toLocalDate().atStartOfDay(zone(from)))) {
        throw refused(
            row, shown(given, from) + " has a time of day, which " + to.text() + " does not keep");
      }
      value = BigDecimal.valueOf(time.toLocalDate().toEpochDay());
    }
    BigDecimal scaled = value.movePointRight(toScale);
    BigInteger whole = scaled.toBigInteger();
    if (whole.compareTo(min) < 0 || whole.compareTo(max) > 0) {
      throw outside(row, shown(given, from));
    }
    if (scaled.compareTo(new BigDecimal(whole)) != 0) {
      throw refused(
          row,
          shown(given, from)
              + " has more digits after the point than the "
              + toScale
              + " of "
              + to.text());
    }
    return whole;
  }

  private static ZoneId zone(DataType type) {
    return ZoneId.of(type.zone().orElse("UTC"));
  }

  private static Instant instantOf(BigDecimal seconds) {
    BigDecimal whole = seconds.setScale(0, RoundingMode.FLOOR);
    return Instant.ofEpochSecond(
        whole.longValue(), seconds.subtract(whole).movePointRight(9).longValue());
  }

  private static String shown(BigDecimal value, DataType type) {
    if (type.isDateOrDate32()) {
      return LocalDate.ofEpochDay(value.longValue()).toString();
    }
    return type.isInstant() && Math.abs(value.doubleValue()) < 1e15
        ? instantOf(value).toString()
        : value.toPlainString();
  }

  /** The refusal of a stored integer of the target type itself. */
  public RefusedValue outside(int row, BigInteger stored) {
    return outside(row, shown(new BigDecimal(stored, toScale), to));
  }

  private RefusedValue outside(int row, String value) {
    return new RefusedValue(
        to.isDecimal() ? ErrorCode.DECIMAL_OVERFLOW : ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        row,
        value
            + " is outside the range of "
            + to.text()
            + ", "
            + shown(new BigDecimal(min, toScale), to)
            + " to "
            + shown(new BigDecimal(max, toScale), to));
  }

  private static RefusedValue refused(int row, String reason) {
    return new RefusedValue(
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        row,
        reason + "; convert it first, for example by CAST in INSERT SELECT");
  }
}
