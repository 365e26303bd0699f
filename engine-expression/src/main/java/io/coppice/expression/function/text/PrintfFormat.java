package io.coppice.expression.function.text;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.scalar.Utf8;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * A format of {@code printf}, with the conversions d, i, u, x, X, o, c, f, e, E and s. Immutable.
 */
public final class PrintfFormat {
  private static final java.util.regex.Pattern CONVERSION =
      java.util.regex.Pattern.compile("%([-+ 0]*)(\\d{0,6})(?:\\.(\\d{1,3}))?([diuxXocfeEs])");

  /** The text before a conversion, and the conversion. The precision is -1 if there is none. */
  private record Piece(String before, Flags flags, int width, int precision, char letter) {}

  /** The sign is what stands before a signed number that is not negative. */
  private record Flags(boolean left, boolean zeros, String sign) {
    static Flags of(String flags) {
      boolean left = flags.contains("-");
      String sign = flags.contains("+") ? "+" : flags.contains(" ") ? " " : "";
      return new Flags(left, !left && flags.contains("0"), sign);
    }
  }

  private final List<Piece> pieces = new ArrayList<>();
  private final String rest;

  private PrintfFormat(Call call) {
    String format = new String(call.constantBytes(0), StandardCharsets.ISO_8859_1);
    java.util.regex.Matcher conversion = CONVERSION.matcher(format);
    StringBuilder text = new StringBuilder();
    for (int at = 0; at < format.length(); at++) {
      if (format.charAt(at) != '%' || format.startsWith("%%", at)) {
        text.append(format.charAt(at));
        at += format.charAt(at) == '%' ? 1 : 0;
      } else if (conversion.region(at, format.length()).lookingAt()) {
        pieces.add(
            new Piece(
                text.toString(),
                Flags.of(conversion.group(1)),
                Integer.parseInt("0" + conversion.group(2)),
                conversion.group(3) == null ? -1 : Integer.parseInt(conversion.group(3)),
                conversion.group(4).charAt(0)));
        text.setLength(0);
        at = conversion.end() - 1;
      } else {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "function printf: the format specifier at position %d is not supported; expected"
                + " one such as %%d, %%5.2f or %%s, or %%%% for a percent sign",
            at + 1);
      }
    }
    rest = text.toString();
    call.requireCount(pieces.size() + 1, pieces.size() + 1);
    for (int i = 0; i < pieces.size(); i++) {
      DataType type = call.type(i + 1);
      char letter = pieces.get(i).letter;
      if (letter == 's'
          ? !type.isStringOrFixedString()
          : "feE".indexOf(letter) >= 0 ? !type.isFloat() : !type.isNativeInteger()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS, "function printf: %%%s does not take %s", letter, type.text());
      }
    }
  }

  public static void register(Family family) {
    family.add(
        "printf(const '%s: %05d, %.2f', word, Int32, Float64)",
        "Formats as C does, with `%d`, `%u`, `%x`, `%o`, `%c`, `%f`, `%e` and `%s`.",
        "printf('%03d%s', 7, 'a') => '007a'",
        call -> {
          call.requireCount(1, Integer.MAX_VALUE);
          PrintfFormat format = new PrintfFormat(call);
          return new Resolved(
              PlainType.STRING,
              (args, rows) ->
                  TextLoops.rows(
                      args,
                      rows,
                      (row, out) -> {
                        for (int i = 0; i < format.pieces.size(); i++) {
                          out.put(format.pieces.get(i).before);
                          print(format.pieces.get(i), args[i + 1], row, out);
                        }
                        out.put(format.rest);
                      }));
        });
  }

  private static void print(Piece piece, Values values, int row, StringsBuilder out) {
    int start = out.size();
    if (values instanceof Values.Strings strings) {
      int from = strings.from(row);
      int to =
          piece.precision < 0
              ? strings.to(row)
              : Utf8Functions.skip(strings.bytes, from, strings.to(row), piece.precision);
      out.append(strings.bytes, from, to);
      if (piece.width > 0) {
        addBlanks(piece, start, Utf8.count(strings.bytes, from, to), out);
      }
      return;
    }
    int digits;
    boolean takesZeros;
    if (values instanceof Values.Doubles floats) {
      double value = floats.values()[floats.at(row)];
      out.put(Double.compare(value, 0) < 0 ? "-" : piece.flags.sign);
      digits = out.size();
      putFloat(piece, Math.abs(value), out);
      takesZeros = Double.isFinite(value);
    } else {
      // An integer has 64 bits, and the conversion says whether it has a sign.
      long value = ((Values.Longs) values).get(row);
      boolean signed = piece.letter == 'd' || piece.letter == 'i';
      out.put(!signed ? "" : value < 0 ? "-" : piece.flags.sign);
      digits = out.size();
      putInteger(piece, signed ? Math.abs(value) : value, out);
      takesZeros = piece.precision < 0;
    }
    if (takesZeros && piece.flags.zeros) {
      insert('0', piece.width - (out.size() - start), digits, out);
    } else {
      addBlanks(piece, start, out.size() - start, out);
    }
  }

  private static void addBlanks(Piece piece, int start, long characters, StringsBuilder out) {
    insert(' ', (int) (piece.width - characters), piece.flags.left ? out.size() : start, out);
  }

  /** Puts a character so many times at a place of the text, if that is more than none. */
  private static void insert(char filler, int count, int at, StringsBuilder out) {
    if (count > 0) {
      int end = out.reserve(count);
      System.arraycopy(out.array(), at, out.array(), at + count, end - at);
      Arrays.fill(out.array(), at, at + count, (byte) filler);
      out.truncate(end + count);
    }
  }

  private static void putInteger(Piece piece, long unsigned, StringsBuilder out) {
    int start = out.size();
    switch (piece.letter) {
      case 'c' -> {
        out.put((int) unsigned);
        return;
      }
      case 'o' -> out.put(Long.toOctalString(unsigned));
      case 'x' -> out.put(Long.toHexString(unsigned));
      case 'X' -> out.put(Long.toHexString(unsigned).toUpperCase(Locale.ROOT));
      default -> out.putUnsigned(unsigned);
    }
    insert('0', piece.precision - (out.size() - start), start, out);
  }

  private static void putFloat(Piece piece, double magnitude, StringsBuilder out) {
    int precision = piece.precision < 0 ? 6 : piece.precision;
    String digits;
    if (!Double.isFinite(magnitude)) {
      digits = Double.isNaN(magnitude) ? "nan" : "inf";
    } else if (piece.letter == 'f') {
      FixedPoint.put(magnitude, precision, RoundingMode.HALF_EVEN, out);
      return;
    } else {
      digits =
          String.format(
              Locale.ROOT,
              "%." + precision + "e",
              new BigDecimal(magnitude)
                  .round(new java.math.MathContext(precision + 1, RoundingMode.HALF_EVEN)));
    }
    out.put(piece.letter == 'E' ? digits.toUpperCase(Locale.ROOT) : digits);
  }
}
