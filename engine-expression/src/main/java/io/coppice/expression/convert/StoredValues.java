package io.coppice.expression.convert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.FloatText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Converts scalar values for the column that will store them: in INSERT, UPDATE and MODIFY COLUMN.
 * It is CAST, with these differences:
 *
 * <ul>
 *   <li>A value outside the range of the column is refused. Only an integer wraps round into a
 *       narrower integer, as in ClickHouse.
 *   <li>An instant and a time without a zone become each other as {@link ZonelessTimes} says.
 *   <li>A float becomes the decimal that it prints as.
 *   <li>An element of an enum keeps its name, if the column has that name.
 * </ul>
 *
 * <p>Stateless.
 */
final class StoredValues {
  private static final long DAY_SECONDS = 86_400;

  /** Below the last second of a DateTime64 of any scale. */
  private static final double SAFE_NUMBER = 9e9;

  private StoredValues() {}

  /** Converts between two different types, neither of them Nullable. */
  static Values convert(Values values, DataType from, DataType to, Call call) {
    if (from instanceof EnumType names && to instanceof EnumType others) {
      return Conversions.inner(
          byName((Values.Longs) values, names, others), PlainType.INT16, to, call);
    }
    if (from.isFloat() && to instanceof DecimalType decimal) {
      return decimals((Values.Doubles) values, from, decimal);
    }
    if (ZonelessTimes.shifts(from, to, call.defaultZone())) {
      Values shifted = ZonelessTimes.shifted((Values.Longs) values, from, to, call.defaultZone());
      DataType type = ZonelessTimes.shiftedType(from, to);
      return type.equals(to) ? shifted : convert(shifted, type, to, call);
    }
    Values converted = Conversions.inner(values, from, to, call);
    IntPredicate kept;
    if (from.isDateOrInstant() && to.isDateOrInstant()) {
      return times((Values.Longs) values, from, (Values.Longs) converted, to, call);
    } else if (from.isStringOrFixedString() && to.isInteger()) {
      Values read = Conversions.orNull((Values.Strings) values, from, to, call);
      kept = row -> !read.isNull(row);
    } else if (to.isFloat() && counts(from)) {
      double[] given = NumberColumns.doubles(values, from).values();
      double[] made = ((Values.Doubles) converted).values();
      kept = row -> Double.isFinite(made[row]) || !Double.isFinite(given[row]);
    } else if (to.isDateOrDate32() && from.isNumber()) {
      kept = keptAsDay(values, from, (Values.Longs) converted, call);
    } else if (counts(from)
        && counts(to)
        && to != PlainType.BOOL
        && !to.isDecimal()
        && !(from.isIntegerOrBool() && to.isIntegerOrBool())) {
      // Digits after the last one of the column may be lost. Numbers near an end of a range are
      // compared exactly.
      BigDecimal unit = BigDecimal.ONE.movePointLeft(to.scale());
      double[] given = NumberColumns.doubles(values, from).values();
      double[] made = NumberColumns.doubles(converted, to).values();
      kept =
          row ->
              Double.isFinite(given[row])
                  && ((Math.abs(given[row] - made[row]) < 0.999
                          && Math.abs(given[row]) < SAFE_NUMBER)
                      || NumberColumns.printed(values, from, row)
                              .subtract(NumberColumns.decimal(converted, to, row))
                              .abs()
                              .compareTo(unit)
                          < 0);
    } else {
      return converted;
    }
    for (int row = 0; row < values.size(); row++) {
      if (!values.isNull(row) && !kept.test(row)) {
        throw outside(values, row, from, to, call);
      }
    }
    return converted;
  }

  private static boolean counts(DataType type) {
    return type.isNumber()
        || type.isDateOrInstant()
        || type.isTimeOrTime64()
        || type == PlainType.IPV4
        || type.isEnum();
  }

  /** A number counts days, or seconds if it is too large for that. */
  private static IntPredicate keptAsDay(
      Values numbers, DataType from, Values.Longs days, Call call) {
    double[] given = NumberColumns.doubles(numbers, from).values();
    Calendar zone = Calendar.of(call.defaultZone());
    return row ->
        (long) given[row] == days.values()[row]
            || (given[row] > 0
                && given[row] < 0x1p40
                && Calendar.floorDay(zone.local((long) given[row])) == days.values()[row]);
  }

  /** The default value of one type becomes that of the other where a zone moves it before 1970. */
  private static Values times(
      Values.Longs given, DataType from, Values.Longs made, DataType to, Call call) {
    Calendar source = TimeConversions.calendar(from, call);
    Calendar target = TimeConversions.calendar(to, call);
    long ticksFrom = NumberLimits.power10(from.scale()).longValueExact();
    long ticksTo = NumberLimits.power10(to.scale()).longValueExact();
    for (int row = 0; row < given.size(); row++) {
      long whole = Math.floorDiv(given.values()[row], ticksFrom);
      long wanted =
          from.isDateOrDate32() == to.isDateOrDate32()
              ? whole
              : to.isDateOrDate32()
                  ? Math.floorDiv(source.local(whole), DAY_SECONDS)
                  : target.startOfDay(whole);
      if (!given.isNull(row) && Math.floorDiv(made.values()[row], ticksTo) != wanted) {
        if (given.values()[row] != 0) {
          throw outside(given, row, from, to, call);
        }
        made.values()[row] = 0;
      }
    }
    return made;
  }

  private static Values byName(Values.Longs values, EnumType from, EnumType to) {
    Map<String, Integer> numbers = new HashMap<>();
    to.entries().forEach(entry -> numbers.put(entry.name(), entry.value()));
    Map<Long, Integer> moved = new HashMap<>();
    for (EnumType.Entry entry : from.entries()) {
      if (numbers.getOrDefault(entry.name(), entry.value()) != entry.value()) {
        moved.put((long) entry.value(), numbers.get(entry.name()));
      }
    }
    if (moved.isEmpty()) {
      return values;
    }
    long[] out =
        Arrays.stream(values.values())
            .map(value -> moved.getOrDefault(value, (int) value))
            .toArray();
    return new Values.Longs(out, values.constant(), values.nulls());
  }

  private static Values decimals(Values.Doubles values, DataType from, DecimalType to) {
    Optional<Values> quick =
        from == PlainType.FLOAT64 && !Types.big(to)
            ? NumberColumns.scaledQuickly(values, to)
            : Optional.empty();
    if (quick.isPresent()) {
      return quick.get();
    }
    BigInteger[] out = ValueSizes.bigs(values.size());
    for (int row = 0; row < out.length; row++) {
      boolean finite = Double.isFinite(values.values()[row]);
      out[row] =
          finite && !values.isNull(row)
              ? NumberColumns.scaled(values, from, row, to.scale())
              : BigInteger.ZERO;
      if (!values.isNull(row) && !(finite && NumberLimits.fits(out[row], to))) {
        throw EngineException.of(
            ErrorCode.DECIMAL_OVERFLOW,
            "%s is too large for %s; use a wider type",
            FloatText.of(values.values()[row]),
            to.text());
      }
    }
    return NumberColumns.ofBigs(out, to, values.constant()).withNulls(values.nulls());
  }

  private static EngineException outside(
      Values values, int row, DataType from, DataType to, Call call) {
    return EngineException.of(
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        "%s of %s is outside the range of %s; use a wider type, or convert it with CAST",
        ByteText.of(Conversions.toText(values.constantAt(row), from, call.defaultZone()).get(0)),
        from.text(),
        to.text());
  }
}
