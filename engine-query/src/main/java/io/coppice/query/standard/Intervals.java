package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.IntervalType.Unit;
import io.coppice.language.type.PlainType;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Intervals as values. One of months, of days or of clock time is ClickHouse's interval of a unit.
 * One that has several of these spans is a tuple of such intervals, the longest first. But days and
 * clock time that are no constants become microseconds, because a tuple cannot be NULL.
 *
 * <p>Where lengths are compared, a month has 30 days and a day 24 hours.
 */
final class Intervals {
  private static final long MAX_DAYS = 10_000L * 366;

  /** The groups of units that convert exactly, in the order in which they are added to a time. */
  enum Span {
    MONTHS,
    DAYS,
    CLOCK;

    static Span of(Unit unit) {
      return unit.compareTo(Unit.MONTH) >= 0
          ? MONTHS
          : unit.compareTo(Unit.DAY) >= 0 ? DAYS : CLOCK;
    }
  }

  private final Calls calls;
  private final Conversions conversions;

  Intervals(Calls calls) {
    this.calls = calls;
    this.conversions = new Conversions(calls);
  }

  static boolean isOne(DataType type) {
    return type.isInterval()
        || (type.isTuple()
            && !type.children().isEmpty()
            && type.children().stream().allMatch(part -> part.bare().isInterval()));
  }

  /** Whether it is a tuple of intervals. Such an interval is NULL if a part is. */
  static boolean hasParts(DataType type) {
    return type.isTuple() && isOne(type);
  }

  private static List<Unit> units(DataType interval) {
    return (interval.isTuple() ? interval.children().stream() : Stream.of(interval))
        .map(Intervals::unit)
        .toList();
  }

  static Unit unit(DataType interval) {
    return ((IntervalType) interval.bare()).unit();
  }

  private static long nanos(Unit unit) {
    return switch (unit) {
      case NANOSECOND -> 1;
      case MICROSECOND -> 1000;
      case MILLISECOND -> 1_000_000;
      case SECOND -> 1_000_000_000;
      case MINUTE -> 60 * nanos(Unit.SECOND);
      case HOUR -> 60 * nanos(Unit.MINUTE);
      case DAY -> 24 * nanos(Unit.HOUR);
      case WEEK -> 7 * nanos(Unit.DAY);
      case MONTH -> 30 * nanos(Unit.DAY);
      case QUARTER -> 3 * nanos(Unit.MONTH);
      case YEAR -> 12 * nanos(Unit.MONTH);
    };
  }

  /** How many of a unit a longer one has. */
  static long count(Unit longer, Unit shorter) {
    return nanos(longer) / nanos(shorter);
  }

  /** The type that holds the intervals of two. It is a tuple only for months beside less. */
  static DataType common(DataType a, DataType b) {
    Map<Span, Unit> units = new EnumMap<>(Span.class);
    Stream.concat(units(a).stream(), units(b).stream())
        .sorted()
        .forEach(unit -> units.putIfAbsent(Span.of(unit), unit));
    if (units.size() == 1) {
      return new IntervalType(units.values().iterator().next());
    } else if (!units.containsKey(Span.MONTHS)) {
      return new IntervalType(finest(units.get(Span.CLOCK)));
    }
    if (units.containsKey(Span.DAYS) && units.containsKey(Span.CLOCK)) {
      units.remove(Span.DAYS);
      units.put(Span.CLOCK, finest(units.get(Span.CLOCK)));
    }
    return new DataType.TupleType(
        units.values().stream()
            .map(
                unit ->
                    new DataType.Element(
                        Optional.empty(), new DataType.NullableType(new IntervalType(unit))))
            .toList());
  }

  private static Unit finest(Unit clock) {
    return clock == Unit.NANOSECOND ? clock : Unit.MICROSECOND;
  }

  // Making intervals

  /** An amount of a unit. It is an error from about 10,000 years, where ClickHouse would wrap. */
  Value of(Unit unit, Value amount) {
    String function = "toInterval" + unit.text();
    long max =
        unit == Unit.NANOSECOND
            ? Long.MAX_VALUE / 2
            : Span.of(unit) == Span.CLOCK
                ? MAX_DAYS * count(Unit.DAY, unit)
                : MAX_DAYS / count(unit, Unit.DAY);
    if (amount.number().filter(number -> Math.abs(number.doubleValue()) <= max).isPresent()) {
      return calls.call(function, amount);
    }
    return calls.call(
        function,
        calls.failingIf(
            calls.test("greater", calls.call("abs", amount), Value.of(max)),
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            "an interval is too long",
            amount));
  }

  /** {@code INTERVAL amount unit}. A fraction of a day or less becomes microseconds. */
  Value written(Unit unit, Value amount) {
    Optional<String> text = amount.text().or(() -> amount.number().map(one -> one.toPlainString()));
    if (text.isPresent()) {
      return literal(IntervalText.parse(text.get(), unit, unit));
    } else if (amount.isNull() || amount.type().isInteger()) {
      return of(unit, amount.isNull() ? conversions.to(amount, PlainType.INT64) : amount);
    }
    return scaled("multiply", of(unit, Value.of(1)), amount);
  }

  Value literal(Map<Unit, BigInteger> amounts) {
    Map<Span, Unit> units = new EnumMap<>(Span.class);
    amounts.keySet().forEach(unit -> units.putIfAbsent(Span.of(unit), unit)); // the shortest
    List<Value> parts = new ArrayList<>();
    units.forEach(
        (span, shortest) -> {
          BigInteger sum =
              amounts.keySet().stream()
                  .filter(unit -> Span.of(unit) == span)
                  .map(
                      unit -> amounts.get(unit).multiply(BigInteger.valueOf(count(unit, shortest))))
                  .reduce(BigInteger.ZERO, BigInteger::add);
          parts.add(of(shortest, Value.of(sum)));
        });
    return joined(parts);
  }

  /** The interval that has some parts, of different spans and the longest first. */
  Value joined(List<Value> parts) {
    if (parts.size() == 1) {
      return parts.get(0);
    }
    boolean constant = parts.stream().allMatch(one -> one.constant() && !one.nullable());
    if (constant || Span.of(unit(parts.get(0).type())) == Span.MONTHS) {
      return calls.call("tuple", parts);
    }
    Unit unit = finest(unit(parts.get(1).type()));
    return of(unit, checked("plus", amount(parts.get(0), unit), amount(parts.get(1), unit)));
  }

  /** The time from one timestamp or time of day to another of the same kind. */
  Value between(Value from, Value to) {
    boolean fine = Math.max(from.type().scale(), to.type().scale()) > 6;
    UnaryOperator<Value> ticks =
        time ->
            calls.call(
                fine ? "toUnixTimestamp64Nano" : "toUnixTimestamp64Micro",
                new Zones(calls).in(time, time.actual().bare().zone()));
    return fine
        ? of(Unit.NANOSECOND, checked("minus", ticks.apply(to), ticks.apply(from)))
        : calls.call(
            "toIntervalMicrosecond", calls.call("minus", ticks.apply(to), ticks.apply(from)));
  }

  // Taking intervals apart

  /** The parts of an interval by their spans. */
  Map<Span, Value> parts(Value interval) {
    Map<Span, Value> parts = new EnumMap<>(Span.class);
    if (interval.type().isInterval()) {
      parts.put(Span.of(unit(interval.type())), interval);
    }
    for (int i = 1; i <= interval.type().children().size(); i++) {
      Value part = calls.call("tupleElement", interval, Value.of(i));
      parts.merge(Span.of(unit(part.type())), part, sum("plus"));
    }
    return parts;
  }

  /** An interval of one unit as a number of that unit or a shorter one. */
  Value amount(Value interval, Unit unit) {
    Value amount = calls.call("toInt64", interval);
    long factor = count(unit(interval.type()), unit);
    return factor == 1
        ? amount
        : unit == Unit.NANOSECOND
            ? checked("multiply", amount, Value.of(factor))
            : calls.call("multiply", amount, Value.of(factor));
  }

  /** The nanoseconds by which intervals are compared. */
  Value length(Value interval) {
    return parts(interval).values().stream()
        .map(
            part ->
                calls.call(
                    "multiply",
                    calls.call("toInt128", calls.call("toInt64", part)),
                    Value.of(nanos(unit(part.type())))))
        .reduce((a, b) -> calls.call("plus", a, b))
        .orElseThrow();
  }

  /** A value of any type as one that is NULL and equal as it is: a tuple becomes its length. */
  Value whole(Value value) {
    return hasParts(value.type()) ? length(value) : value;
  }

  /** The type in which equal intervals look alike. Months stay apart, since they are no days. */
  static DataType grouped(DataType type) {
    return hasParts(type) ? common(type, type) : type;
  }

  /** An interval in a type of one unit. It is an error if that unit does not hold it exactly. */
  Value to(Value interval, DataType type) {
    Unit unit = unit(type);
    if (interval.text().isPresent()) {
      return of(unit, Value.of(IntervalText.amount(interval.text().get(), unit)));
    } else if (Types.isText(interval.type())) {
      throw Refusals.unsupported(
          "an interval from a text that is not a literal, instead of a product such as n *"
              + " INTERVAL '1' DAY,");
    } else if (!isOne(interval.type())) {
      throw Refusals.types("a conversion to an interval", interval);
    }
    parts(interval).values().forEach(part -> requireConvertible(unit(part.type()), unit));
    if (interval.type().isInterval() && unit(interval.type()).compareTo(unit) >= 0) {
      return interval.type().equals(type) ? interval : of(unit, amount(interval, unit));
    }
    Value length = length(interval);
    Value step = Value.of(nanos(unit));
    return of(
        unit,
        calls.failingIf(
            calls.test("notEquals", calls.call("modulo", length, step), Value.of(0)),
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            "an interval is no whole " + type.text(),
            conversions.to(calls.call("intDiv", length, step), PlainType.INT64)));
  }

  /** An interval in a tuple that can hold it. */
  Value toParts(Value interval, DataType type) {
    Map<Span, Value> parts = parts(interval);
    Value first = calls.call("toInt64", parts.values().iterator().next());
    Value zeroOrNull = calls.call("multiply", first, Value.of(0));
    List<Value> all = new ArrayList<>();
    for (Unit unit : units(type)) {
      // A type without days has them in its clock time.
      all.add(
          Stream.of(
                  Span.of(unit) == Span.CLOCK ? parts.remove(Span.DAYS) : null,
                  parts.remove(Span.of(unit)))
              .filter(Objects::nonNull)
              .map(part -> to(part, new IntervalType(unit)))
              .reduce(sum("plus"))
              .orElseGet(() -> calls.call("toInterval" + unit.text(), zeroOrNull)));
    }
    if (!parts.isEmpty()) {
      throw Refusals.types("a conversion to " + type.text(), interval);
    }
    return Calls.cast("CAST", calls.call("tuple", all), type);
  }

  static void requireConvertible(Unit from, Unit to) {
    if ((Span.of(from) == Span.MONTHS) != (Span.of(to) == Span.MONTHS)) {
      throw EngineException.of(
          ErrorCode.CANNOT_CONVERT_TYPE,
          "an interval of %ss cannot become one of %ss, because months differ in length. INTERVAL YEAR TO MONTH holds months, and INTERVAL holds days and less",
          from.text().toLowerCase(Locale.ROOT),
          to.text().toLowerCase(Locale.ROOT));
    }
  }

  // Arithmetic

  /** An operator of which an operand is an interval, and none a time. */
  Value binary(String function, Value left, Value right) {
    boolean first = isOne(left.type());
    if (function.matches("plus|minus") && first && isOne(right.type())) {
      Map<Span, Value> parts = parts(left);
      parts(right)
          .forEach(
              (span, part) ->
                  parts.put(
                      span,
                      parts.containsKey(span)
                          ? sum(function).apply(parts.get(span), part)
                          : function.equals("plus") ? part : negated(part)));
      return joined(List.copyOf(parts.values()));
    } else if (function.equals("multiply") || (function.equals("divide") && first)) {
      return scaled(function, first ? left : right, first ? right : left);
    }
    throw Refusals.types(function, left, right);
  }

  private BinaryOperator<Value> sum(String function) {
    return (a, b) -> {
      Unit unit = unit(common(a.type(), b.type()));
      return of(unit, checked(function, amount(a, unit), amount(b, unit)));
    };
  }

  Value negated(Value interval) {
    return scaled("multiply", interval, Value.of(-1));
  }

  /** A fraction of a month becomes days, and a fraction of a day microseconds. */
  private Value scaled(String function, Value interval, Value factor) {
    if (!factor.type().isNumber()) {
      throw Refusals.types(function, interval, factor);
    }
    return scaled(function, parts(interval), factor);
  }

  private Value scaled(String function, Map<Span, Value> parts, Value factor) {
    if (function.equals("multiply") && factor.type().isInteger()) {
      return joined(
          parts.values().stream()
              .map(
                  part ->
                      of(unit(part.type()), checked(function, calls.call("toInt64", part), factor)))
              .toList());
    }
    List<Value> scaled = new ArrayList<>();
    Value micros = Value.of(0.0);
    for (Map.Entry<Span, Value> part : parts.entrySet()) {
      Unit unit = part.getKey() == Span.MONTHS ? Unit.MONTH : finest(unit(part.getValue().type()));
      Value real = conversions.to(amount(part.getValue(), unit), PlainType.FLOAT64);
      Value result = checked(function, real, conversions.to(factor, PlainType.FLOAT64));
      if (unit == Unit.MONTH) {
        Value whole = calls.call("trunc", result);
        scaled.add(of(unit, conversions.to(whole, PlainType.INT64)));
        result = calls.call("minus", result, whole);
      }
      double perUnit = (double) nanos(unit) / nanos(Unit.MICROSECOND);
      micros = calls.call("plus", micros, calls.call("multiply", result, Value.of(perUnit)));
    }
    scaled.add(of(Unit.MICROSECOND, conversions.to(micros, PlainType.INT64)));
    return joined(scaled);
  }

  private Value checked(String function, Value a, Value b) {
    return new Arithmetic(calls).binary(function, a, b);
  }

  /**
   * The sum or the mean of intervals.
   *
   * @param sum adds up some integers
   * @param count the divisor of a mean
   */
  Value total(Value interval, UnaryOperator<Value> sum, Optional<Value> count) {
    Map<Span, Value> parts = parts(interval);
    parts.replaceAll(
        (span, part) -> {
          Value total = conversions.to(sum.apply(calls.call("toInt64", part)), PlainType.INT64);
          Unit unit = unit(part.type());
          return count.isPresent()
              ? calls.call("toInterval" + unit.text(), total)
              : of(unit, total);
        });
    return count
        .map(rows -> scaled("divide", parts, rows))
        .orElseGet(() -> joined(List.copyOf(parts.values())));
  }
}
