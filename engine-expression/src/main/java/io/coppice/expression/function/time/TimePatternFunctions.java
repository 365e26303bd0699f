package io.coppice.expression.function.time;

import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_DATES;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_NUMBERS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.PerZoneCalls;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.scalar.WallClock;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** Reads and prints times by a {@link TimePattern}. Stateless. */
public final class TimePatternFunctions {
  private TimePatternFunctions() {}

  public static void register(Family family) {
    Family zoned = family.with(ZONE);
    for (String width : List.of("", "64")) {
      for (String syntax : List.of("", "InJodaSyntax")) {
        boolean joda = !syntax.isEmpty();
        String base = "parseDateTime" + width + syntax;
        String signature =
            joda
                ? "(Text(DateTime), const 'yyyy-MM-dd HH:mm:ss')"
                : "(Text(DateTime), const '%Y-%m-%d %H:%i:%s')";
        String example =
            "('17.05.2024', "
                + (joda ? "'dd.MM.yyyy'" : "'%d.%m.%Y'")
                + ") => '2024-05-17 00:00:00"
                + (joda || width.isEmpty() ? "'" : ".000000'");
        for (String end : List.of("", "OrNull", "OrZero")) {
          zoned.add(
              base + end + signature,
              end.isEmpty()
                  ? "Reads a DateTime"
                      + width
                      + " by a format of "
                      + (joda ? "Joda" : "MySQL")
                      + ", in an optional zone."
                  : "As `"
                      + base
                      + "`, but invalid text gives "
                      + (end.equals("OrNull") ? "NULL." : "zero."),
              base + end + example,
              call -> parse(call, joda, !width.isEmpty()),
              PASSES_NULLS);
        }
      }
    }
    zoned.add(
        "formatDateTimeInJodaSyntax(DateTime, const 'yyyy-MM-dd HH:mm')",
        "Formats a date or time with Joda's letters.",
        "formatDateTimeInJodaSyntax(toDate('2024-05-17'), 'd MMM yy') => '17 May 24'",
        PerZoneCalls.of(2, TimePatternFunctions::print),
        ZONE_FOR_DATES);
    zoned.add(
        "fromUnixTimestampInJodaSyntax(UInt32, const 'yyyy-MM-dd HH')",
        "As `fromUnixTimestamp`, with Joda's letters.",
        "fromUnixTimestampInJodaSyntax(86400, 'yyyy-MM-dd') => '1970-01-02'",
        call -> {
          call.requireCount(1, 3);
          return call.count() == 1
              ? call.resolveAs("fromUnixTimestamp")
              : call.type(0).isDateOrInstant()
                  ? print(call)
                  : Formulas.of(
                      call,
                      call.count(),
                      "formatDateTimeInJodaSyntax(fromUnixTimestamp(a), b"
                          + (call.count() == 3 ? ", c)" : ")"));
        },
        ZONE_FOR_DATES,
        ZONE_FOR_NUMBERS);
  }

  private static String format(Call call) {
    return new String(call.constantBytes(1), StandardCharsets.ISO_8859_1);
  }

  private static Resolved print(Call call) {
    call.requireCount(2, 3);
    TimeFunctions.moment(call);
    TimePattern pattern = new TimePattern(call, format(call), true);
    WallClock clock = new WallClock(call.type(0), TimeFunctions.calendar(call, 2));
    String zone =
        CalendarFunctions.zoneName(CalendarFunctions.zone(call, 2).or(call.type(0)::zone), call);
    return new Resolved(
        PlainType.STRING,
        (args, rows) ->
            TextLoops.rows(
                args[0],
                (row, out) ->
                    pattern.print(
                        clock,
                        ((Values.Longs) args[0]).get(row),
                        call.type(0).scale(),
                        zone,
                        out)));
  }

  private static Resolved parse(Call call, boolean joda, boolean fine) {
    call.requireCount(1, 3);
    if (Types.isNothing(call.type(0))) {
      return new Resolved(call.type(0), (args, rows) -> args[0]);
    }
    if (call.type(0).withoutNullable() != PlainType.STRING) {
      throw call.illegalType(0);
    }
    String format =
        call.count() > 1
            ? format(call)
            : joda ? "yyyy-MM-dd HH:mm:ss" : fine ? "%Y-%m-%d %H:%i:%s.%f" : "%Y-%m-%d %H:%i:%s";
    TimePattern pattern = new TimePattern(call, format, joda);
    int scale = !fine ? 0 : joda ? pattern.scale() : 6;
    if (scale > 6) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_DATETIME,
          "function %s reads at most 6 digits of a fraction",
          call.name());
    }
    Optional<String> zone =
        Optional.of(CalendarFunctions.zoneName(CalendarFunctions.zone(call, 2), call));
    DataType type = fine ? new DateTime64Type(scale, zone) : new DateTimeType(zone);
    Calendar calendar = Calendar.of(zone.get());
    long ticks = TimeFunctions.ticks(type);
    boolean orNull = call.name().endsWith("OrNull");
    boolean lenient = orNull || call.name().endsWith("OrZero");
    return Resolved.byColumns(
        orNull || call.type(0).nullable() ? new NullableType(type) : type,
        (args, rows) -> {
          Values.Strings texts = (Values.Strings) args[0];
          TimePattern.Reader reader = pattern.new Reader(calendar);
          boolean[] invalid = new boolean[rows];
          Values times =
              Loops.rows(
                  rows,
                  false,
                  type,
                  row -> {
                    invalid[row] =
                        !reader.read(texts.bytes, texts.from(row), texts.to(row))
                            || (!fine && reader.second >>> 32 != 0);
                    if (invalid[row] && !lenient && !texts.isNull(row)) {
                      throw EngineException.of(
                          ErrorCode.CANNOT_PARSE_DATETIME,
                          "function %s: '%.100s' cannot be read as %s with the format '%s'",
                          call.name(),
                          ByteText.of(texts.get(row)),
                          type.text(),
                          format);
                    }
                    return invalid[row]
                        ? 0
                        : reader.second * ticks + reader.nanos / (1_000_000_000 / ticks);
                  });
          return times.withNulls(
              NullFlags.either(orNull ? invalid : null, NullFlags.of(texts, rows)));
        });
  }
}
