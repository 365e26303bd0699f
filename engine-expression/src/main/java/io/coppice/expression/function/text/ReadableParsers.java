package io.coppice.expression.function.text;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.vector.Loops;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Reads sizes and durations that are written for people. Stateless. */
public final class ReadableParsers {
  private static final java.util.regex.Pattern SIZE =
      java.util.regex.Pattern.compile(
          "(?i)\\+?((?:\\d{1,40}\\.?\\d{0,40}|\\.\\d{1,40})(?:e[-+]?\\d{1,3})?) *(?:([kmgtpe])(i?))?b");
  private static final java.util.regex.Pattern SPAN =
      java.util.regex.Pattern.compile(
          " *(\\d{1,40}(?:\\.\\d{1,40})?) *([a-zμµ]+) *(?:[,;+:-] *|and +)?");
  private static final Map<String, Double> UNIT_SECONDS = new HashMap<>();

  static {
    unit("years year yr y", 365 * 86_400);
    unit("months month mo", 30.5 * 86_400);
    unit("weeks week w", 7 * 86_400);
    unit("days day d", 86_400);
    unit("hours hour hr h", 3600);
    unit("minutes minute min m", 60);
    unit("seconds second sec s", 1);
    unit("milliseconds millisecond millisec ms", 1e-3);
    unit("microseconds microsecond microsec μs µs us", 1e-6);
    unit("nanoseconds nanosecond nanosec ns", 1e-9);
  }

  private ReadableParsers() {}

  private static void unit(String names, double seconds) {
    Stream.of(names.split(" ", -1)).forEach(name -> UNIT_SECONDS.put(name, seconds));
  }

  public static void register(Family family) {
    family.add(
        "parseReadableSize('1.5 KiB')",
        "The bytes of a size with a unit, rounded up.",
        "parseReadableSize('1.5 KiB') => 1536",
        ReadableParsers::size);
    family.add(
        "parseReadableSizeOrNull(size)",
        "As `parseReadableSize`, but invalid text gives NULL.",
        "parseReadableSizeOrNull('x') => NULL",
        ReadableParsers::size);
    family.add(
        "parseReadableSizeOrZero(size)",
        "As `parseReadableSize`, but invalid text gives 0.",
        "parseReadableSizeOrZero('x') => 0",
        ReadableParsers::size);
    family.add(
        "parseTimeDelta('1h 30m')",
        "The seconds of a duration with units.",
        "parseTimeDelta('1h 30m') => 5400",
        call -> {
          TextArguments.strings(call, 1);
          return Resolved.byColumns(
              PlainType.FLOAT64,
              (args, rows) ->
                  Loops.doubleRows(
                      rows, false, PlainType.FLOAT64, row -> seconds(text(args[0], row))));
        });
  }

  private static String text(Values strings, int row) {
    return new String(((Values.Strings) strings).get(row), StandardCharsets.UTF_8);
  }

  private static Resolved size(Call call) {
    TextArguments.strings(call, 1);
    boolean orNull = call.name().endsWith("OrNull");
    boolean lenient = orNull || call.name().endsWith("OrZero");
    return Resolved.byColumns(
        orNull ? new NullableType(PlainType.UINT64) : PlainType.UINT64,
        (args, rows) -> {
          boolean[] invalid = new boolean[rows];
          return Loops.rows(
                  rows,
                  false,
                  PlainType.UINT64,
                  row -> {
                    java.util.regex.Matcher size = SIZE.matcher(text(args[0], row));
                    double bytes =
                        !size.matches()
                            ? Double.NaN
                            : Double.parseDouble(size.group(1))
                                * (size.group(2) == null
                                    ? 1
                                    : Math.pow(
                                        size.group(3).isEmpty() ? 1000 : 1024,
                                        "kmgtpe".indexOf(size.group(2).toLowerCase(Locale.ROOT))
                                            + 1));
                    invalid[row] = !(bytes < 0x1p64);
                    if (invalid[row] && !lenient) {
                      throw EngineException.of(
                          ErrorCode.CANNOT_PARSE_TEXT,
                          "function %s: '%.100s' is not a size of less than 16 EiB, such as 1.5 KiB",
                          call.name(),
                          text(args[0], row));
                    }
                    return invalid[row] ? 0 : new BigDecimal(Math.ceil(bytes)).longValue();
                  })
              .withNulls(orNull ? invalid : null);
        });
  }

  private static double seconds(String text) {
    java.util.regex.Matcher span = SPAN.matcher(text);
    double seconds = 0;
    int at = 0;
    do {
      if (!span.region(at, text.length()).lookingAt() || !UNIT_SECONDS.containsKey(span.group(2))) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "function parseTimeDelta: '%.100s' is not a duration, such as 1h 30m",
            text);
      }
      seconds += Double.parseDouble(span.group(1)) * UNIT_SECONDS.get(span.group(2));
      at = span.end();
    } while (at < text.length());
    return seconds;
  }
}
