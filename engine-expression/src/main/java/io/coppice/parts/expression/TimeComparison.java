package io.coppice.parts.expression;

import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.Time64Type;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Argument;
import io.coppice.parts.expression.Function.Call;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Dates and times compared with each other and with numbers. Neither side is converted to a type
 * that cannot hold it, so nothing wraps round: a Date of 2140 is greater than any DateTime.
 */
final class TimeComparison {
  private static final long NANOS = 1_000_000_000L;

  private TimeComparison() {}

  /**
   * The type that holds all values of two date or time types. A date stands for the start of its
   * day in that type's zone.
   */
  static DataType common(DataType a, DataType b) {
    DataType time = Types.day(a) ? b : a;
    return Types.day(a) != Types.day(b) && time instanceof DateTimeType seconds
        ? new DateTime64Type(0, seconds.zone())
        : Types.common(List.of(a, b), "a comparison");
  }

  /** Whether one side is a DateTime64 and the other a date, a time or an exact number. */
  static boolean needsFractions(DataType a, DataType b) {
    return !a.equals(b)
        && ((a instanceof DateTime64Type && exact(b)) || (b instanceof DateTime64Type && exact(a)));
  }

  private static boolean exact(DataType type) {
    return Types.dateLike(type) || Types.integer(type) || type instanceof DecimalType;
  }

  /** The order of two columns for which {@link #needsFractions} holds. */
  static ComparisonFunctions.Order order(Values x, DataType a, Values y, DataType b, Call call) {
    DataType whole = new DateTime64Type(0, Types.zone(a instanceof DateTime64Type ? a : b));
    Values left = Types.day(a) ? Conversions.convert(x, a, whole, call, x.size()) : x;
    Values right = Types.day(b) ? Conversions.convert(y, b, whole, call, y.size()) : y;
    if (!fitsLong(a) || !fitsLong(b)) {
      return row -> seconds(left, a, row).compareTo(seconds(right, b, row));
    }
    long[] leftTicks = ((Values.Longs) left).values;
    long[] rightTicks = ((Values.Longs) right).values;
    long perLeft = Numbers.power10(Types.scale(a)).longValueExact();
    long perRight = Numbers.power10(Types.scale(b)).longValueExact();
    return row -> {
      long l = leftTicks[left.at(row)];
      long r = rightTicks[right.at(row)];
      int order = Long.compare(Math.floorDiv(l, perLeft), Math.floorDiv(r, perRight));
      return order != 0
          ? order
          : Long.compare(
              Math.floorMod(l, perLeft) * (NANOS / perLeft),
              Math.floorMod(r, perRight) * (NANOS / perRight));
    };
  }

  private static boolean fitsLong(DataType type) {
    return !Types.big(type) && type != PlainType.UINT64 && Types.scale(type) <= 9;
  }

  private static BigDecimal seconds(Values values, DataType type, int row) {
    return new BigDecimal(Types.bigAt(values, type, row), Types.scale(type));
  }

  /**
   * The call with a time, an enum, an IPv4 or an interval seen as the number that it is stored as,
   * if the other side is a number. A date is not compared with a number, as in ClickHouse.
   */
  static Optional<Call> asNumbers(Call call) {
    for (int i = 0; i < 2; i++) {
      DataType other = call.type(1 - i);
      Optional<DataType> stored = storedAs(call.type(i), other);
      if (stored.isPresent() && Types.number(other)) {
        List<Argument> arguments = new ArrayList<>(call.arguments());
        arguments.set(i, new Argument(stored.get(), arguments.get(i).constant()));
        return Optional.of(call.withArguments(arguments));
      }
    }
    return Optional.empty();
  }

  private static Optional<DataType> storedAs(DataType type, DataType other) {
    if (type instanceof Time64Type || (type instanceof DateTime64Type && Types.floating(other))) {
      return Optional.of(new DecimalType(18, Types.scale(type)));
    }
    if (other instanceof DecimalType) {
      return Optional.empty();
    }
    if (type instanceof DateTimeType || type == PlainType.IPV4) {
      return Optional.of(PlainType.UINT32);
    }
    if (type instanceof EnumType || type == PlainType.TIME || type instanceof IntervalType) {
      return Optional.of(Types.integerOf(true, type.widthBytes()));
    }
    return Optional.empty();
  }
}
