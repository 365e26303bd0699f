package io.coppice.query.standard;

import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The functions of dates and times that take a unit or a width. */
final class TimeFunctions {
  private static final long DAY_MICROS = 86_400_000_000L;

  /** The Monday on which DuckDB's buckets begin, 2000-01-03. */
  private static final long ORIGIN_MICROS = 10_959 * DAY_MICROS;

  private static final Map<String, Long> MICROS =
      Map.of(
          "microsecond", 1L,
          "millisecond", 1_000L,
          "second", 1_000_000L,
          "minute", 60_000_000L,
          "hour", 3_600_000_000L,
          "day", DAY_MICROS,
          "week", 7 * DAY_MICROS);
  private static final Map<String, Integer> MONTHS =
      Map.of(
          "month",
          1,
          "quarter",
          3,
          "year",
          12,
          "decade",
          120,
          "century",
          1200,
          "millennium",
          12_000);

  /** Each unit with its other names. */
  private static final Map<String, String> UNITS =
      units(
          "microsecond microseconds us usec usecs",
          "millisecond milliseconds ms msec msecs",
          "second seconds s sec secs",
          "minute minutes m min mins",
          "hour hours h hr hrs",
          "day days d dayofmonth",
          "week weeks w weekofyear",
          "month months mon mons",
          "quarter quarters",
          "year years y yr yrs",
          "decade decades",
          "century centuries",
          "millennium millennia",
          "dow dayofweek weekday",
          "doy dayofyear");

  private final Calls calls;
  private final Conversions conversions;

  TimeFunctions(Calls calls) {
    this.calls = calls;
    this.conversions = new Conversions(calls);
  }

  private static Map<String, String> units(String... lines) {
    Map<String, String> all = new HashMap<>();
    for (String line : lines) {
      String[] names = line.split(" ", -1);
      for (String name : names) {
        all.put(name, names[0]);
      }
    }
    return Map.copyOf(all);
  }

  /** A unit by its main name. Another value stays as it is. */
  static Value unit(Value written) {
    return written
        .text()
        .map(name -> UNITS.get(name.toLowerCase(Locale.ROOT)))
        .map(Value::of)
        .orElse(written);
  }

  /** The translation of a call by its name in small letters; empty for another function. */
  Optional<Value> call(String name, List<Value> arguments) {
    Value first = arguments.get(0);
    Value last = arguments.get(arguments.size() - 1);
    return Optional.ofNullable(
        switch (name + "/" + arguments.size()) {
          case "date_diff/3", "datediff/3" -> difference(unit(first), arguments.get(1), last);
          case "time_bucket/2" -> bucket(first, last, Optional.empty());
          case "time_bucket/3", "date_bin/3" -> bucket(first, arguments.get(1), Optional.of(last));
          case "strftime/2", "to_char/2" ->
              new TimePatterns(calls).printed(name, timestamp(first), last.text().orElseThrow());
          case "strptime/2", "to_date/2", "to_timestamp/2" ->
              last.text()
                  .map(text -> new TimePatterns(calls).parsed(name, first, text))
                  .orElse(null);
          default -> null;
        });
  }

  private Value timestamp(Value value) {
    return value.type().isTimeOrTime64()
        ? TimesOfDay.onFirstDay(value)
        : ArgumentKind.TIMESTAMP.converted(value, conversions);
  }

  /** Two times in one type. It has a zone if one of them has. */
  private List<Value> unified(Value a, Value b) {
    if (a.type().isTimeOrTime64() != b.type().isTimeOrTime64()) {
      throw Refusals.types("a function of two times", a, b);
    }
    return conversions.unified(List.of(timestamp(a), timestamp(b)));
  }

  /** The number of boundaries of a unit between two times. Only weeks are whole spans. */
  private Value difference(Value written, Value start, Value end) {
    List<Value> times = unified(start, end);
    String unit = written.text().orElse("");
    if (!MICROS.containsKey(unit) && !MONTHS.containsKey(unit)) {
      return calls.any("dateDiff", List.of(), List.of(written, times.get(0), times.get(1)));
    }
    if (unit.equals("week") && Types.isWithoutZone(times.get(0).type())) {
      return calls.call("intDiv", difference(Value.of("day"), start, end), Value.of(7));
    }
    Value count = calls.call("minus", ordinal(unit, times.get(1)), ordinal(unit, times.get(0)));
    return unit.matches("hour|minute") ? calls.call("intDiv", count, seconds(unit)) : count;
  }

  /**
   * The number of the unit that a time is in. For an hour or a minute, that is its first second.
   */
  private Value ordinal(String unit, Value time) {
    if (MONTHS.containsKey(unit)) {
      return calls.call("intDiv", month(time), Value.of(MONTHS.get(unit)));
    }
    boolean zoned = !Types.isWithoutZone(time.type());
    Value local = zoned ? conversions.to(time, Types.TIMESTAMP) : time;
    return switch (unit) {
      case "week" ->
          floorDivided(calls.call("minus", micros(local), Value.of(ORIGIN_MICROS)), 7 * DAY_MICROS);
      case "day" -> floorDivided(micros(local), DAY_MICROS);
      case "hour", "minute" ->
          calls.call(
              "minus",
              ordinal("second", time),
              calls.call("positiveModulo", ordinal("second", local), seconds(unit)));
      default -> floorDivided(micros(time), MICROS.get(unit));
    };
  }

  private static Value seconds(String unit) {
    return Value.of(MICROS.get(unit) / MICROS.get("second"));
  }

  /** The months since the year 0. */
  private Value month(Value time) {
    Value years = Calls.cast("CAST", calls.call("toYear", time), PlainType.INT64);
    return calls.call(
        "plus",
        calls.call("multiply", years, Value.of(12)),
        calls.call("minus", calls.call("toMonth", time), Value.of(1)));
  }

  private Value micros(Value time) {
    return calls.call("toUnixTimestamp64Micro", time);
  }

  private Value floorDivided(Value number, long divisor) {
    return calls.call("intDiv", lastMultiple(number, Value.of(divisor)), signed(Value.of(divisor)));
  }

  private static Value signed(Value number) {
    return Calls.cast("CAST", number, PlainType.INT64);
  }

  private Value lastMultiple(Value number, Value step) {
    return calls.call("minus", number, signed(calls.call("positiveModulo", number, signed(step))));
  }

  /** The start of the bucket that a time is in. The buckets of an instant are those of UTC. */
  private Value bucket(Value written, Value given, Optional<Value> origin) {
    Value width =
        written
            .text()
            .map(text -> new Intervals(calls).literal(IntervalText.parse(text)))
            .orElse(written);
    String unit =
        width.type() instanceof DataType.IntervalType interval
            ? interval.unit().name().toLowerCase(Locale.ROOT)
            : "";
    if (!MICROS.containsKey(unit) && !MONTHS.containsKey(unit)
        || !ArgumentKind.TIMESTAMP.takes(given)
        || origin.filter(one -> !ArgumentKind.TIMESTAMP.takes(one)).isPresent()) {
      throw Refusals.unsupported(
          "a time bucket with a width of several units, or for a value or an origin that"
              + " is not a date or a timestamp,");
    }
    List<Value> times = unified(given, origin.orElse(given));
    Value amount = calls.call("toInt64", width);
    Value positive =
        calls.failingIf(
            calls.test("less", amount, Value.of(1)),
            ErrorCode.ARGUMENT_OUT_OF_BOUND,
            "the width of a bucket must be positive",
            amount);
    Value micros =
        MONTHS.containsKey(unit)
            ? micros(
                ofMonths(
                    calls.call("multiply", positive, Value.of(MONTHS.get(unit))),
                    month(inUtc(times.get(0))),
                    origin.isEmpty() ? Value.of(2000 * 12) : month(inUtc(times.get(1)))))
            : first(
                calls.call("multiply", positive, Value.of(MICROS.get(unit))),
                micros(times.get(0)),
                origin.isEmpty() ? Value.of(ORIGIN_MICROS) : micros(times.get(1)));
    Value start = calls.call("fromUnixTimestamp64Micro", micros);
    DataType type = times.get(0).type();
    boolean date = given.type().isDateOrDate32() && origin.orElse(given).type().isDateOrDate32();
    Value time =
        Calls.cast(
            "CAST",
            start,
            Types.isWithoutZone(type)
                ? Types.TIMESTAMP
                : new DataType.DateTime64Type(Types.TIMESTAMP.scale(), type.zone()));
    return date ? conversions.to(time, PlainType.DATE32) : time;
  }

  private static Value inUtc(Value time) {
    return Calls.cast("CAST", time, Types.TIMESTAMP);
  }

  private Value first(Value step, Value number, Value origin) {
    Value base = signed(origin);
    return calls.call("plus", base, lastMultiple(calls.call("minus", number, base), step));
  }

  private Value ofMonths(Value step, Value month, Value origin) {
    Value epoch = Value.constant(Value.cast("1970-01-01", Types.TIMESTAMP), Types.TIMESTAMP);
    return calls.call(
        "addMonths", epoch, calls.call("minus", first(step, month, origin), Value.of(1970 * 12)));
  }
}
