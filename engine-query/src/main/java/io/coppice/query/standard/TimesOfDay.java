package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;

/** TIME, which lies within one day. ClickHouse's Time is a duration, and reads 10:20 as minutes. */
final class TimesOfDay {
  private static final String TEXT = "^([01]?\\d|2[0-3]):[0-5]\\d(:[0-5]\\d(\\.\\d{1,9})?)?$";

  /** Where the time begins in the text of a timestamp. */
  private static final int TIME_POSITION = 12;

  private final Calls calls;

  TimesOfDay(Calls calls) {
    this.calls = calls;
  }

  /** The time in a text that is not Nullable. */
  Value parsed(Value value, DataType type) {
    if (value.text().isPresent()) {
      return Value.constant(Value.cast(literal(value.text().get()), type), type);
    }
    Value text = calls.call("trimBoth", value);
    Value checked =
        calls.failingIf(
            calls.test("not", calls.test("match", text, Value.of(TEXT))),
            ErrorCode.CANNOT_PARSE_DATETIME,
            "a text is no time of day like 03:04:05",
            text);
    return Calls.cast(
        "CAST",
        calls.call("replaceRegexpOne", checked, Value.of("^(\\d+:\\d+)$"), Value.of("\\1:00")),
        type);
  }

  /** A written time with its seconds, and two digits for its hour. */
  static String literal(String written) {
    String text = written.strip();
    if (!text.matches(TEXT)) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_DATETIME,
          "'%s' is not a time of day; expected one like 03:04:05",
          written);
    }
    return (text.indexOf(':') == 1 ? "0" : "")
        + text
        + (text.indexOf(':') == text.lastIndexOf(':') ? ":00" : "");
  }

  /** A time with another precision, or that of a timestamp. */
  Value of(Value value, DataType type) {
    if (!value.type().isInstant() && !value.type().isTimeOrTime64()) {
      throw Refusals.types("a conversion to " + type.text(), value);
    }
    return Calls.cast(
        "CAST",
        value.type().isInstant()
            ? calls.call("substring", calls.call("toString", value), Value.of(TIME_POSITION))
            : value,
        type);
  }

  /** A time as a timestamp on the first day of 1970. */
  static Value onFirstDay(Value time) {
    int scale = time.type().scale();
    return Calls.cast(
        "CAST",
        Calls.cast("CAST", time, new DataType.DecimalType(18, scale)),
        Types.timestamp(scale));
  }

  /** The difference of two times, or a time plus or minus an interval, which wraps at midnight. */
  Value shifted(String function, Value left, Value right) {
    if (function.equals("minus") && left.type().isTimeOrTime64() && right.type().isTimeOrTime64()) {
      return new Intervals(calls).between(onFirstDay(right), onFirstDay(left));
    }
    boolean swaps = function.equals("plus") && !left.type().isTimeOrTime64();
    Value time = swaps ? right : left;
    Value interval = swaps ? left : right;
    if (!function.matches("plus|minus")
        || !time.type().isTimeOrTime64()
        || !interval.type().contains(DataType::isInterval)) {
      throw Refusals.types(function, left, right);
    }
    Value shifted = new Times(calls).shifted(function, onFirstDay(time), interval);
    return of(shifted, new DataType.Time64Type(shifted.type().scale()));
  }
}
