package io.coppice.language.rewrite;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The units of EXTRACT, in terms of ClickHouse's functions. Stateless. */
public final class TimeFields {
  /** The functions that EXTRACT calls with its operand alone. */
  private static final Map<String, String> EXTRACTED =
      Map.ofEntries(
          Map.entry("epoch", "toUnixTimestamp"),
          Map.entry("year", "toYear"),
          Map.entry("isoyear", "toISOYear"),
          Map.entry("quarter", "toQuarter"),
          Map.entry("month", "toMonth"),
          Map.entry("week", "toISOWeek"),
          Map.entry("day", "toDayOfMonth"),
          Map.entry("doy", "toDayOfYear"),
          Map.entry("isodow", "toDayOfWeek"),
          Map.entry("hour", "toHour"),
          Map.entry("minute", "toMinute"),
          Map.entry("second", "toSecond"),
          Map.entry("millisecond", "toMillisecond"),
          Map.entry("microsecond", "toMicrosecond"),
          Map.entry("nanosecond", "toNanosecond"));

  private TimeFields() {}

  /** A field of a date or a timestamp; empty for an unknown unit. */
  public static Optional<Expression> of(String unit, Expression time) {
    String word = unit.toLowerCase(Locale.ROOT);
    Expression year = FunctionCall.of("toYear", time);
    Expression offset = FunctionCall.of("timezoneOffset", time);
    return Optional.ofNullable(
        switch (word) {
          case "dow" -> with("toDayOfWeek", time, 2);
          case "decade" -> with("intDiv", year, 10);
          case "century" -> with("plus", with("intDiv", with("minus", year, 1), 100), 1);
          case "millennium" -> with("plus", with("intDiv", with("minus", year, 1), 1000), 1);
          case "timezone_hour" -> with("intDiv", offset, 3600);
          case "timezone_minute" -> with("intDiv", with("modulo", offset, 3600), 60);
          default ->
              EXTRACTED.containsKey(word) ? FunctionCall.of(EXTRACTED.get(word), time) : null;
        });
  }

  private static Expression with(String function, Expression first, long second) {
    return FunctionCall.of(function, first, Literal.IntegerLiteral.of(second));
  }
}
