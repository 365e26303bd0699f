package io.coppice.expression.function.text;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.scalar.Utf8;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;

/** Prints sizes, quantities and durations for people, and draws bars. Stateless. */
public final class ReadableFunctions {
  private static final List<String> UNITS =
      List.of(
          "year",
          "month",
          "day",
          "hour",
          "minute",
          "second",
          "millisecond",
          "microsecond",
          "nanosecond");
  private static final long[] UNIT_SECONDS = {365 * 86_400, 2_635_200, 86_400, 3600, 60, 1};
  private static final int SECONDS = 5;
  private static final int FULL_BLOCK = 0x2588;

  private ReadableFunctions() {}

  public static void register(Family family) {
    family.add(
        "formatReadableSize(UInt64)",
        "A number of bytes in KiB, MiB and so on.",
        "formatReadableSize(3500000) => '3.34 MiB'",
        scaled(1024, " B", " KiB", " MiB", " GiB", " TiB", " PiB", " EiB", " ZiB", " YiB"));
    family.add(
        "formatReadableDecimalSize(UInt64)",
        "A number of bytes in KB, MB and so on.",
        "formatReadableDecimalSize(3500000) => '3.50 MB'",
        scaled(1000, " B", " KB", " MB", " GB", " TB", " PB", " EB", " ZB", " YB"));
    family.add(
        "formatReadableQuantity(UInt64)",
        "A number in thousands, millions and so on.",
        "formatReadableQuantity(3500000) => '3.50 million'",
        scaled(
            1000,
            "",
            " thousand",
            " million",
            " billion",
            " trillion",
            " quadrillion",
            " quintillion",
            " sextillion",
            " septillion",
            " octillion",
            " nonillion",
            " decillion",
            " undecillion",
            " duodecillion",
            " tredecillion",
            " quattuordecillion",
            " quindecillion",
            " sexdecillion",
            " septendecillion",
            " octodecillion",
            " novemdecillion",
            " vigintillion"));
    family.add(
        "formatReadableTimeDelta(UInt32) | (Float64, const 'minutes', const 'milliseconds')",
        "Seconds in words, with an optional largest and smallest unit.",
        "formatReadableTimeDelta(3725) => '1 hour, 2 minutes and 5 seconds'",
        ReadableFunctions::duration);
    family.add(
        "bar(small, 0, 8, 10)",
        "A bar for a value between two bounds, of an optional width (80).",
        "bar(3, 0, 4, 8) => '██████'",
        ReadableFunctions::bar);
    family.add(
        "toDecimalString(Float64, 2)",
        "A number with so many digits behind the point.",
        "toDecimalString(2.5, 2) => '2.50'",
        ReadableFunctions::decimalString);
    family.add(
        "visibleWidth(word)",
        "The number of characters in the text of a value.",
        "visibleWidth('żółw') => 4",
        Formulas.of(1, "lengthUTF8(if(a IS NULL, 'NULL', assumeNotNull(toString(a))))"),
        HANDLES_NULLS,
        ZONE);
  }

  private static double[] numbers(Call call, Values[] args, int index) {
    return NumberColumns.doubles(args[index], call.type(index)).values();
  }

  private static void putFixed(double value, int digits, StringsBuilder out) {
    if (!(Math.abs(value) < 1e60)) {
      out.putDouble(value);
      return;
    }
    if (Double.compare(value, 0) < 0) {
      out.put('-');
    }
    FixedPoint.put(Math.abs(value), digits, RoundingMode.HALF_UP, out);
  }

  private static Function scaled(int step, String... units) {
    return call -> {
      call.requireCount(1, 2);
      call.requireNumbers(0, 1);
      long digits = call.count() == 2 ? call.constantLong(1) : 2;
      requireDigits(call, digits, 60);
      return new Resolved(
          PlainType.STRING,
          (args, rows) -> {
            double[] values = numbers(call, args, 0);
            return TextLoops.rows(
                args[0],
                (row, out) -> {
                  double value = values[row];
                  int unit = 0;
                  for (; unit + 1 < units.length && Math.abs(value) >= step; unit++) {
                    value /= step;
                  }
                  putFixed(value, (int) digits, out);
                  out.put(units[unit]);
                });
          });
    };
  }

  private static void requireDigits(Call call, long digits, int most) {
    if (digits < 0 || digits > most) {
      throw EngineException.of(
          ErrorCode.CANNOT_PRINT_FLOAT_OR_DOUBLE_NUMBER,
          "function %s: the number of digits is %d, expected 0 to %d",
          call.name(),
          digits,
          most);
    }
  }

  private static Resolved decimalString(Call call) {
    call.requireCount(2, 2);
    call.requireNumbers(0, 1);
    TextArguments.integer(call, 1);
    DataType type = call.type(0);
    return new Resolved(
        PlainType.STRING,
        (args, rows) ->
            TextLoops.rows(
                args,
                rows,
                (row, out) -> {
                  long digits = ((Values.Longs) args[1]).get(row);
                  requireDigits(call, digits, type.isFloat() ? 60 : 77);
                  if (args[0] instanceof Values.Doubles floats) {
                    putFixed(floats.values()[floats.at(row)], (int) digits, out);
                  } else {
                    BigDecimal exact =
                        new BigDecimal(Types.bigAt(args[0], type, row), type.scale());
                    out.put(
                        (exact.signum() < 0 ? "-" : "")
                            + exact
                                .abs()
                                .setScale((int) digits, RoundingMode.HALF_UP)
                                .toPlainString());
                  }
                }));
  }

  private static int unit(Call call, int index, int otherwise) {
    String name = index < call.count() ? call.constantText(index) : "";
    int unit =
        name.isEmpty()
            ? otherwise
            : name.endsWith("s") ? UNITS.indexOf(name.substring(0, name.length() - 1)) : -1;
    if (unit < 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s: unknown unit '%s'; the units are years to nanoseconds, without weeks",
          call.name(),
          name);
    }
    return unit;
  }

  private static Resolved duration(Call call) {
    call.requireCount(1, 3);
    call.requireNumbers(0, 1);
    int largest = unit(call, 1, 0);
    int smallest = unit(call, 2, largest > SECONDS ? UNITS.size() - 1 : SECONDS);
    if (smallest < largest) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s: the smallest unit is larger than the largest",
          call.name());
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          double[] values = numbers(call, args, 0);
          return TextLoops.rows(
              args[0], (row, out) -> duration(values[row], largest, smallest, out));
        });
  }

  private static void duration(double seconds, int largest, int smallest, StringsBuilder out) {
    if (!Double.isFinite(seconds)) {
      out.putDouble(seconds);
      return;
    }
    out.put(seconds < 0 ? "-" : "");
    double rest = Math.abs(seconds);
    if (rest + 1 == rest) {
      out.putDouble(
          largest > SECONDS
              ? rest * Math.pow(1000, largest - SECONDS)
              : Math.floor(rest / UNIT_SECONDS[largest]));
      out.put(" " + UNITS.get(largest) + "s");
      return;
    }
    long whole = (long) rest;
    long nanos = smallest > SECONDS ? Math.min(999_999_999, Math.round((rest - whole) * 1e9)) : 0;
    long[] counts = new long[smallest + 1];
    int last = largest > SECONDS ? smallest : Math.min(smallest, SECONDS);
    for (int unit = largest; unit <= smallest; unit++) {
      if (unit <= SECONDS) {
        counts[unit] = whole / UNIT_SECONDS[unit];
        whole %= UNIT_SECONDS[unit];
      } else {
        long size = NumberLimits.power10(3 * (UNITS.size() - 1 - unit)).longValue();
        counts[unit] = whole * (1_000_000_000 / size) + nanos / size;
        whole = 0;
        nanos %= size;
      }
      last = counts[unit] != 0 ? unit : last;
    }
    boolean any = false;
    for (int unit = largest; unit <= last; unit++) {
      if (counts[unit] != 0 || unit == last || (unit == SECONDS && !any)) {
        out.put(!any ? "" : unit == last ? " and " : ", ");
        out.putLong(counts[unit]);
        out.put(' ');
        out.put(UNITS.get(unit));
        out.put(counts[unit] == 1 ? "" : "s");
        any = true;
      }
    }
  }

  private static Resolved bar(Call call) {
    call.requireCount(3, 4);
    call.requireNumbers(0, call.count());
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          double[] values = numbers(call, args, 0);
          double[] lows = numbers(call, args, 1);
          double[] highs = numbers(call, args, 2);
          double[] widths = args.length == 4 ? numbers(call, args, 3) : null;
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                double most = widths == null ? 80 : widths[args[3].at(row)];
                if (!(most >= 1 && most <= 1000)) {
                  throw EngineException.of(
                      ErrorCode.ARGUMENT_OUT_OF_BOUND,
                      "function bar: the width is %s, expected 1 to 1000",
                      most);
                }
                double value = values[args[0].at(row)];
                double low = lows[args[1].at(row)];
                double high = highs[args[2].at(row)];
                double width =
                    value <= low ? 0 : value >= high ? most : (value - low) / (high - low) * most;
                for (int eighths = (int) (width * 8); eighths > 0; eighths -= 8) {
                  Utf8.append(FULL_BLOCK + Math.max(0, 8 - eighths), out);
                }
              });
        });
  }
}
