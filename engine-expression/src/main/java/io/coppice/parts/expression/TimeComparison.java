package io.coppice.parts.expression;

import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DecimalType;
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
    DataType time = a.isDateOrDate32() ? b : a;
    return a.isDateOrDate32() != b.isDateOrDate32() && time.isDateTime()
        ? new DateTime64Type(0, time.zone())
        : Types.common(List.of(a, b), "a comparison");
  }

  /** Whether one side is a DateTime64 and the other a date, a time or an exact number. */
  static boolean needsFractions(DataType a, DataType b) {
    return !a.equals(b) && ((a.isDateTime64() && exact(b)) || (b.isDateTime64() && exact(a)));
  }

  private static boolean exact(DataType type) {
    return type.isDateOrInstant() || type.isIntegerOrBool() || type.isDecimal();
  }

  /** The order of two columns for which {@link #needsFractions} holds. */
  static ComparisonFunctions.Order order(Values x, DataType a, Values y, DataType b, Call call) {
    DataType whole = new DateTime64Type(0, (a.isDateTime64() ? a : b).zone());
    Values left = a.isDateOrDate32() ? Conversions.convert(x, a, whole, call, x.size()) : x;
    Values right = b.isDateOrDate32() ? Conversions.convert(y, b, whole, call, y.size()) : y;
    if (!fitsLong(a) || !fitsLong(b)) {
      return row -> seconds(left, a, row).compareTo(seconds(right, b, row));
    }
    long[] leftTicks = ((Values.Longs) left).values();
    long[] rightTicks = ((Values.Longs) right).values();
    long perLeft = Numbers.power10(a.scale()).longValueExact();
    long perRight = Numbers.power10(b.scale()).longValueExact();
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
    return !Types.big(type) && type != PlainType.UINT64 && type.scale() <= 9;
  }

  private static BigDecimal seconds(Values values, DataType type, int row) {
    return new BigDecimal(Types.bigAt(values, type, row), type.scale());
  }

  /**
   * The call with a time, an enum, an IPv4 or an interval seen as the number that it is stored as,
   * if the other side is a number. A date is not compared with a number, as in ClickHouse.
   */
  static Optional<Call> asNumbers(Call call) {
    for (int i = 0; i < 2; i++) {
      DataType other = call.type(1 - i);
      Optional<DataType> stored = storedAs(call.type(i), other);
      if (stored.isPresent() && other.isNumber()) {
        List<Argument> arguments = new ArrayList<>(call.arguments());
        arguments.set(i, new Argument(stored.get(), arguments.get(i).constant()));
        return Optional.of(call.withArguments(arguments));
      }
    }
    return Optional.empty();
  }

  private static Optional<DataType> storedAs(DataType type, DataType other) {
    return Optional.ofNullable(
        switch (type.kind()) {
          case TIME64 -> new DecimalType(18, type.scale());
          case DATE_TIME64 -> other.isFloat() ? new DecimalType(18, type.scale()) : null;
          case DATE_TIME, IPV4 -> other.isDecimal() ? null : PlainType.UINT32;
          case ENUM, TIME, INTERVAL ->
              other.isDecimal() ? null : Types.integerOf(true, type.widthBytes());
          case UINT8,
              UINT16,
              UINT32,
              UINT64,
              UINT128,
              UINT256,
              INT8,
              INT16,
              INT32,
              INT64,
              INT128,
              INT256,
              FLOAT32,
              FLOAT64,
              BFLOAT16,
              BOOL,
              STRING,
              DATE,
              DATE32,
              UUID,
              IPV6,
              NOTHING,
              DECIMAL,
              FIXED_STRING,
              AGGREGATE,
              NULLABLE,
              LOW_CARDINALITY,
              ARRAY,
              TUPLE,
              MAP,
              ALIAS,
              OPAQUE ->
              null;
        });
  }
}
