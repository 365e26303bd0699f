package io.coppice.expression.function.text;

import static io.coppice.parts.function.FunctionDeclaration.Trait.SIZED_BY_NUMBERS;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Utf8;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;

/** Functions of strings that count in characters of UTF-8. Stateless. */
public final class Utf8Functions {
  private static final int MAX_MARKS = 1000;

  private static final int REPLACEMENT = 0xFFFD;
  private static final int FILLER_BYTES = 64;

  private Utf8Functions() {}

  public static void register(Family family) {
    family.add(
        "substringUTF8(String, 2, 5)",
        "As `substring`, in characters.",
        "substringUTF8('żółw', 2, 2) => 'ół'",
        TextArguments.takingEnums(Utf8Functions::substring));
    family.add(
        "leftUTF8(String, 3)",
        "The first characters.",
        "leftUTF8('żółw', 1) => 'ż'",
        Formulas.of(2, "substringUTF8(a, 1, b)"));
    family.add(
        "rightUTF8(String, 3)",
        "The last characters.",
        "rightUTF8('żółw', 2) => 'łw'",
        Utf8Functions::right);
    family.add(
        "reverseUTF8(String)",
        "The characters in reverse order.",
        "reverseUTF8('żółw') => 'włóż'",
        TextArguments.toText(Utf8Functions::reverse));
    family.add(
        "leftPadUTF8(word, 10, const 'ä')",
        "As `leftPad`, in characters.",
        "leftPadUTF8('ż', 3, 'ó') => 'óóż'",
        call -> padded(call, true),
        SIZED_BY_NUMBERS);
    family.add(
        "rightPadUTF8(word, 10, const 'ä')",
        "As `rightPad`, in characters.",
        "rightPadUTF8('ż', 3, 'ó') => 'żóó'",
        call -> padded(call, false),
        SIZED_BY_NUMBERS);
    family.add(
        "isValidUTF8(String)",
        "Whether the bytes are valid UTF-8.",
        "isValidUTF8(unhex('C3')) => 0",
        TextArguments.toNumber(
            PlainType.UINT8, (bytes, from, to) -> endOfValid(bytes, from, to) == to ? 1 : 0));
    family.add(
        "isValidASCII(String)",
        "Whether all bytes are ASCII.",
        "isValidASCII('ä') => 0",
        TextArguments.toNumber(
            PlainType.UINT8,
            (bytes, from, to) -> ByteScans.endOfAscii(bytes, from, to) == to ? 1 : 0));
    family.add(
        "toValidUTF8(String)",
        "Replaces each run of invalid bytes by U+FFFD.",
        "hex(toValidUTF8(unhex('61C3'))) => '61EFBFBD'",
        TextArguments.toText(Utf8Functions::repair));
    for (Normalizer.Form form : Normalizer.Form.values()) {
      family.add(
          "normalizeUTF8" + form + "(String)",
          "The text in the normal form "
              + form
              + ", by the JVM's version of Unicode. It takes at most 1,000 combining marks in a row.",
          "length(normalizeUTF8" + form + "('ä')) => " + (form.name().endsWith("C") ? 2 : 3),
          TextArguments.toText(
              (bytes, from, to, out) -> {
                if (ByteScans.endOfAscii(bytes, from, to) == to) {
                  out.append(bytes, from, to);
                } else if (endOfValid(bytes, from, to) < to) {
                  throw EngineException.of(
                      ErrorCode.CANNOT_NORMALIZE_STRING,
                      "normalizeUTF8%s: the text is not valid UTF-8; see toValidUTF8",
                      form);
                } else {
                  byte[] normal =
                      normalized(new String(bytes, from, to - from, StandardCharsets.UTF_8), form)
                          .getBytes(StandardCharsets.UTF_8);
                  out.append(normal, 0, normal.length);
                }
              }));
    }
  }

  /** The index after so many characters, or {@code to}. The first byte always begins one. */
  static int skip(byte[] bytes, int from, int to, long characters) {
    if (characters <= 0 || characters >= to - from) {
      return characters <= 0 ? from : to;
    }
    int left = (int) characters;
    for (int at = from + 1; at < to; at += Long.BYTES) {
      long word = ByteScans.word(bytes, at);
      long starts = (~word | word << 1) & ByteScans.HIGH_BITS;
      int count = Long.bitCount(starts);
      if (count >= left) {
        // Each byte of the product counts the starts up to it.
        long reached = (starts >>> 7) * ByteScans.ONES + (0x80 - left) * ByteScans.ONES;
        return Math.min(to, at + ByteScans.first(reached & ByteScans.HIGH_BITS));
      }
      left -= count;
    }
    return to;
  }

  private static int endOfValid(byte[] bytes, int from, int to) {
    int at = ByteScans.endOfAscii(bytes, from, to);
    while (at < to && Utf8.length(bytes, at, to) > 0) {
      at = ByteScans.endOfAscii(bytes, Utf8.next(bytes, at, to), to);
    }
    return at;
  }

  private static void repair(byte[] bytes, int from, int to, StringsBuilder out) {
    boolean replaced = false;
    for (int at = from; at < to; at++) {
      int end = endOfValid(bytes, at, to);
      out.append(bytes, at, end);
      if (end < to && (end > at || !replaced)) {
        Utf8.append(REPLACEMENT, out);
        replaced = true;
      }
      at = end;
    }
  }

  private static void reverse(byte[] bytes, int from, int to, StringsBuilder out) {
    for (int end = to; end > from; ) {
      long word = Long.reverseBytes(ByteScans.word(bytes, end - Long.BYTES));
      int ascii = Math.min(end - from, ByteScans.first(word & ByteScans.HIGH_BITS));
      out.putWord(word, ascii);
      end -= ascii;
      if (ascii < Long.BYTES && end > from) {
        int at = end - 1;
        while (at > from && Utf8.continues(bytes[at])) {
          at--;
        }
        out.append(bytes, at, end);
        end = at;
      }
    }
  }

  private static Resolved substring(Call call) {
    call.resolveAs("substring");
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Values.Longs starts = (Values.Longs) args[1];
          Values.Longs lengths = TextArguments.integers(args, 2, Integer.MAX_VALUE);
          return TextLoops.slices(
              args,
              rows,
              row -> {
                long start = starts.get(row);
                long length = Math.min(lengths.get(row), Long.MAX_VALUE / 2);
                int end = strings.to(row);
                long size =
                    start < 0 || length < 0 ? Utf8.count(strings.bytes, strings.from(row), end) : 0;
                long from =
                    Math.min(Integer.MAX_VALUE, start > 0 ? start - 1 : Math.max(0, size + start));
                long to = start == 0 ? 0 : length < 0 ? size + length : from + length;
                int first = skip(strings.bytes, strings.from(row), end, from);
                return Slices.of(
                    first, skip(strings.bytes, first, end, Math.max(0, to) - Math.max(0, from)));
              });
        });
  }

  private static Resolved right(Call call) {
    call.resolveAs("right");
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          return TextLoops.slices(
              args,
              rows,
              row -> {
                long wanted = Math.max(-Long.MAX_VALUE, ((Values.Longs) args[1]).get(row));
                int to = strings.to(row);
                long skipped =
                    wanted < 0
                        ? -wanted
                        : Utf8.count(strings.bytes, strings.from(row), to) - wanted;
                return Slices.of(skip(strings.bytes, strings.from(row), to, skipped), to);
              });
        });
  }

  private static Resolved padded(Call call, boolean left) {
    call.resolveAs("leftPad");
    byte[] given = call.count() == 3 ? call.constantBytes(2) : new byte[0];
    byte[] piece = Utf8.count(given, 0, given.length) == 0 ? new byte[] {' '} : given;
    // Repeated, it fills most rows with one copy.
    byte[] filler = new byte[piece.length * (1 + FILLER_BYTES / piece.length)];
    for (int at = 0; at < filler.length; at++) {
      filler[at] = piece[at % piece.length];
    }
    long perFiller = Utf8.count(filler, 0, filler.length);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                int wanted = StringFunctions.paddedLength(call, ((Values.Longs) args[1]).get(row));
                int from = strings.from(row);
                int to = skip(strings.bytes, from, strings.to(row), wanted);
                out.append(strings.bytes, from, left ? from : to);
                for (long lacking = wanted - Utf8.count(strings.bytes, from, to);
                    lacking > 0;
                    lacking -= perFiller) {
                  out.append(filler, 0, skip(filler, 0, filler.length, lacking));
                }
                out.append(strings.bytes, from, left ? to : from);
              });
        });
  }

  /** The JDK sorts each run of combining marks in quadratic time. */
  private static String normalized(String text, Normalizer.Form form) {
    long steps = 0;
    for (int at = 0, run = 0; at < text.length(); at = text.offsetByCodePoints(at, 1)) {
      int point = text.codePointAt(at);
      int type = Character.getType(point);
      // The two half-width voicing marks are letters that decompose into combining marks.
      boolean mark =
          type == Character.NON_SPACING_MARK
              || type == Character.COMBINING_SPACING_MARK
              || point == 0xFF9E
              || point == 0xFF9F;
      run = mark ? run + 1 : 0;
      steps += run;
      if (run > MAX_MARKS) {
        throw EngineException.of(
            ErrorCode.CANNOT_NORMALIZE_STRING,
            "normalizeUTF8%s: the text has more than %d combining marks in a row, which is"
                + " the limit; remove them, or filter out such texts",
            form,
            MAX_MARKS);
      }
    }
    Cancellation.spend(text.length() + steps);
    return Normalizer.normalize(text, form);
  }
}
