package io.coppice.expression.function.text;

import static io.coppice.parts.function.FunctionDeclaration.Trait.SIZED_BY_NUMBERS;

import io.coppice.base.bytes.Digits;
import io.coppice.base.bytes.Heap;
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
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import io.coppice.parts.value.EightBytes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Replaces, cuts and compares the characters of strings. Stateless. */
public final class TextEdits {
  private static final Map<String, Character> ENTITIES =
      Map.of("lt", '<', "gt", '>', "amp", '&', "quot", '"', "apos", '\'');
  private static final int MAX_COMPARED = 1 << 16;

  private TextEdits() {}

  /** A number of the bytes, or of the code points, of two strings. */
  private interface Comparison {
    long of(int[] a, int[] b);
  }

  public static void register(Family family) {
    family.add(
        "ascii(word)",
        "The first byte, or 0.",
        "ascii('A') => 65",
        TextArguments.toNumber(
            PlainType.INT32, (bytes, from, to) -> from < to ? bytes[from] & 0xFF : 0));
    family.add(
        "char(small, 65)",
        "A string of the given bytes.",
        "char(104, 105) => 'hi'",
        call -> {
          call.requireCount(1, Integer.MAX_VALUE);
          call.requireNumbers(0, call.count());
          return Formulas.of(
              call,
              call.count(),
              "concat("
                  + Formulas.list(call.count(), "reinterpretAsFixedString(toUInt8(#))")
                  + ")");
        });
    family.add(
        "space(small)",
        "So many spaces.",
        "space(2) => '  '",
        Formulas.of(1, "repeat(' ', a)"),
        SIZED_BY_NUMBERS);
    family.add(
        "firstLine(String)",
        "The text before the first line break.",
        "firstLine('a\\nb') => 'a'",
        TextArguments.toSlice(
            (bytes, from, to) -> Slices.of(from, ByteScans.indexOf(bytes, from, to, '\n', '\r'))));
    family.add(
        "toStringCutToZero(String)",
        "The text before the first zero byte.",
        "toStringCutToZero('a\\0b') => 'a'",
        TextArguments.toSlice(
            (bytes, from, to) -> Slices.of(from, ByteScans.indexOf(bytes, from, to, '\0'))));
    family.add(
        "appendTrailingCharIfAbsent(word, const 'd')",
        "Appends a byte, unless the string is empty or ends with it.",
        "appendTrailingCharIfAbsent('a', '/') => 'a/'",
        call -> {
          TextArguments.strings(call, 2);
          if (call.constantBytes(1).length != 1) {
            throw EngineException.of(
                ErrorCode.BAD_ARGUMENTS,
                "function %s: the second argument must be a single byte",
                call.name());
          }
          byte last = call.constantBytes(1)[0];
          return new Resolved(
              PlainType.STRING,
              (args, rows) ->
                  TextLoops.strings(
                      args[0],
                      (bytes, from, to, out) -> {
                        out.append(bytes, from, to);
                        out.putWord(last, from < to && bytes[to - 1] != last ? 1 : 0);
                      }));
        });
    family.add(
        "initcap(String)",
        "The first ASCII letter of each word in upper case, the others in lower case.",
        "initcap('ab cD') => 'Ab Cd'",
        call ->
            new Resolved(
                call.resolveAs("lower").type(),
                (args, rows) -> TextLoops.strings(args[0], TextEdits::capitalize)));
    family.add(
        "regexpQuoteMeta(String)",
        "Escapes what has a meaning in a regular expression.",
        "regexpQuoteMeta('a.b') => 'a\\\\.b'",
        TextArguments.toText(
            new ByteReplacements(
                one -> ("\0\\|()^$.[]?*+{:-".indexOf(one) >= 0 ? "\\" : "") + (char) one)));
    family.add(
        "encodeXMLComponent(String)",
        "Escapes the five special characters of XML.",
        "encodeXMLComponent('a<b') => 'a&lt;b'",
        TextArguments.toText(
            new ByteReplacements(
                one ->
                    switch (one) {
                      case '<' -> "&lt;";
                      case '>' -> "&gt;";
                      case '&' -> "&amp;";
                      case '"' -> "&quot;";
                      case '\'' -> "&apos;";
                      default -> Character.toString(one);
                    })));
    family.add(
        "decodeXMLComponent(String)",
        "Resolves the five entities and the numeric references of XML.",
        "decodeXMLComponent('a&lt;&#65;') => 'a<A'",
        TextArguments.toText(TextEdits::decodeXml));
    for (String variant : List.of("", "UTF8")) {
      boolean characters = !variant.isEmpty();
      String unit = characters ? "characters" : "bytes";
      family.add(
          "translate" + variant + "(String, const 'ae', const 'X')",
          "Replaces the "
              + unit
              + " of the second argument by those of the third, or removes them.",
          "translate" + variant + "('abc', 'ab', 'X') => 'Xc'",
          call -> translate(call, characters));
      family.add(
          "substringIndex" + variant + "(String, const ' ', 2)",
          "The text before the n-th delimiter; for a negative n, behind the n-th from the end.",
          "substringIndex" + variant + "('a.b.c', '.', 2) => 'a.b'",
          call -> delimited(call, characters));
      family.add(
          "overlay" + variant + "(String, word, 3)",
          "Replaces "
              + unit
              + " from a position on, as many as the replacement has or a fourth argument says.",
          "overlay" + variant + "('hello', 'XY', 2) => 'hXYlo'",
          call -> overlay(call, characters));
      family.add(
          "editDistance" + variant + "(word, word)",
          "The Levenshtein distance, in " + unit + ".",
          "editDistance" + variant + "('kitten', 'sitting') => 3",
          call -> compared(call, PlainType.UINT64, TextEdits::editDistance));
      for (String name :
          List.of("hasSubsequence" + variant, "hasSubsequenceCaseInsensitive" + variant)) {
        family.add(
            name + "(String, 'rdn')",
            "Whether the "
                + unit
                + " of the second string occur in the first, in their order"
                + (name.contains("Case") ? ", ignoring case." : "."),
            name + "('hello', 'hlo') => 1",
            call ->
                compared(
                    call,
                    PlainType.UINT8,
                    (text, wanted) -> {
                      int found = 0;
                      for (int one : text) {
                        found += found < wanted.length && wanted[found] == one ? 1 : 0;
                      }
                      return found == wanted.length ? 1 : 0;
                    }));
      }
    }
    family.add(
        "byteHammingDistance(word, word)",
        "Counts the places at which two strings differ.",
        "byteHammingDistance('abc', 'ax') => 2",
        TextEdits::hammingDistance);
  }

  /** Looks at eight bytes at a time, of which each letter and digit gets its top bit set. */
  private static void capitalize(byte[] bytes, int from, int to, StringsBuilder out) {
    long before = 0;
    for (int at = from; at < to; at += Long.BYTES) {
      long word = ByteScans.word(bytes, at);
      long letters = Digits.between(word | 0x20 * ByteScans.ONES, 'a', 'z');
      long inWords = letters | Digits.between(word, '0', '9');
      long firsts = letters & ~(inWords << 8 | before);
      out.putWord((word | letters >>> 2) ^ firsts >>> 2, Math.min(Long.BYTES, to - at));
      before = inWords >>> 56;
    }
  }

  private static Resolved hammingDistance(Call call) {
    TextArguments.strings(call, 2);
    return Resolved.byColumns(
        PlainType.UINT64,
        (args, rows) -> {
          Values.Strings a = (Values.Strings) args[0];
          Values.Strings b = (Values.Strings) args[1];
          return Loops.rows(
              rows,
              false,
              PlainType.UINT64,
              row -> {
                int common = Math.min(a.length(row), b.length(row));
                int distance = Math.max(a.length(row), b.length(row));
                for (int i = 0; i < common; i += Long.BYTES) {
                  long other =
                      ByteScans.word(a.bytes, a.from(row) + i)
                          ^ ByteScans.word(b.bytes, b.from(row) + i);
                  distance -=
                      Long.bitCount(EightBytes.equal(other, '\0') & ByteScans.mask(common - i));
                }
                return distance;
              });
        });
  }

  /** The bytes or the code points of a text. A byte that begins no character is negative. */
  private static int[] units(byte[] bytes, int from, int to, boolean characters) {
    int[] units = Heap.ints(to - from);
    int count = 0;
    for (int at = from; at < to; ) {
      int length = characters ? Utf8.length(bytes, at, to) : 0;
      units[count++] = length > 1 ? Utf8.codePoint(bytes, at, length) : bytes[at];
      at += Math.max(1, length);
    }
    return count == units.length ? units : Arrays.copyOf(units, count);
  }

  private static Resolved compared(Call call, DataType type, Comparison comparison) {
    TextArguments.strings(call, 2);
    boolean characters = call.name().endsWith("UTF8");
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          Values.Strings a = NeedleFunctions.cased(args[0], call);
          Values.Strings b = NeedleFunctions.cased(args[1], call);
          return Loops.rows(
              rows,
              false,
              type,
              row ->
                  comparison.of(
                      units(a.bytes, a.from(row), a.to(row), characters),
                      units(b.bytes, b.from(row), b.to(row), characters)));
        });
  }

  private static long editDistance(int[] a, int[] b) {
    if (Math.max(a.length, b.length) > MAX_COMPARED) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "editDistance can compare only strings of a length of up to %d",
          MAX_COMPARED);
    }
    int[] costs = Offsets.first(b.length + 1);
    int unspent = 0;
    for (int one : a) {
      unspent += b.length;
      if (unspent > MAX_COMPARED) {
        Cancellation.spend(unspent);
        unspent = 0;
      }
      int diagonal = costs[0]++;
      for (int j = 0; j < b.length; j++) {
        int changed = diagonal + (one == b[j] ? 0 : 1);
        diagonal = costs[j + 1];
        costs[j + 1] = Math.min(changed, Math.min(costs[j], diagonal) + 1);
      }
    }
    Cancellation.spend(unspent);
    return costs[b.length];
  }

  private static Resolved translate(Call call, boolean characters) {
    TextArguments.strings(call, 3);
    byte[] first = call.constantBytes(1);
    byte[] second = call.constantBytes(2);
    int[] old = units(first, 0, first.length, characters);
    int[] fresh = units(second, 0, second.length, characters);
    if (fresh.length > old.length
        || IntStream.concat(Arrays.stream(old), Arrays.stream(fresh)).anyMatch(unit -> unit < 0)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s: the last two arguments must be %s, and the last must not be longer"
              + " than the one before it",
          call.name(),
          characters ? "UTF-8" : "ASCII");
    }
    int[] table = Offsets.first(Arrays.stream(old).max().orElse(0) + 1);
    for (int i = 0; i < old.length; i++) {
      table[old[i]] = i < fresh.length ? fresh[i] : -1;
    }
    DataType type = !characters && old.length == fresh.length ? call.type(0) : PlainType.STRING;
    if (table.length <= 0x80) { // only ASCII is replaced
      ByteReplacements replacements =
          new ByteReplacements(
              one ->
                  one >= table.length
                      ? Character.toString(one)
                      : table[one] < 0
                          ? ""
                          : new String(
                              Character.toString(table[one]).getBytes(StandardCharsets.UTF_8),
                              StandardCharsets.ISO_8859_1));
      return new Resolved(type, (args, rows) -> TextLoops.strings(args[0], replacements));
    }
    return new Resolved(
        type,
        (args, rows) ->
            TextLoops.strings(
                args[0],
                (bytes, from, to, out) -> {
                  for (int at = from; at < to; ) {
                    int length = Math.max(1, Utf8.length(bytes, at, to));
                    int unit = length > 1 ? Utf8.codePoint(bytes, at, length) : bytes[at];
                    if (unit < 0 || unit >= table.length) {
                      out.put(bytes, at, length);
                    } else if (table[unit] >= 0) {
                      Utf8.append(table[unit], out);
                    }
                    at += length;
                  }
                }));
  }

  private static Resolved delimited(Call call, boolean characters) {
    call.requireCount(3, 3);
    TextArguments.plainString(call, 0);
    TextArguments.integer(call, 2);
    byte[] delimiter = call.constantBytes(1);
    if (units(delimiter, 0, delimiter.length, characters).length != 1) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "function %s: the delimiter must be one character", call.name());
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings texts = (Values.Strings) args[0];
          return TextLoops.slices(
              args,
              rows,
              row -> {
                long left = ((Values.Longs) args[2]).get(row);
                int step = Long.signum(left);
                int from = texts.from(row);
                int to = texts.to(row);
                for (int at = step > 0 ? from : to - 1;
                    step != 0 && at >= from && at < to;
                    at += step) {
                  if (step > 0) {
                    at = ByteScans.indexOf(texts.bytes, at, to, (char) (delimiter[0] & 0xFF));
                  }
                  left -= ByteScans.startsWith(texts.bytes, at, to, delimiter) ? step : 0;
                  if (left == 0) {
                    return step > 0 ? Slices.of(from, at) : Slices.of(at + delimiter.length, to);
                  }
                }
                return Slices.of(from, step == 0 ? from : to);
              });
        });
  }

  private static Resolved overlay(Call call, boolean characters) {
    call.requireCount(3, 4);
    TextArguments.plainString(call, 0);
    TextArguments.plainString(call, 1);
    IntStream.range(2, call.count()).forEach(i -> TextArguments.integer(call, i));
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings texts = (Values.Strings) args[0];
          Values.Strings pieces = (Values.Strings) args[1];
          Values.Longs lengths = TextArguments.integers(args, 3, -1);
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                int from = texts.from(row);
                int to = texts.to(row);
                long size = characters ? Utf8.count(texts.bytes, from, to) : to - from;
                long position = ((Values.Longs) args[2]).get(row);
                long before =
                    Math.max(0, Math.min(size, position > 0 ? position - 1 : size + position));
                long length =
                    Math.min(
                        size - before,
                        lengths.get(row) >= 0
                            ? lengths.get(row)
                            : characters
                                ? Utf8.count(pieces.bytes, pieces.from(row), pieces.to(row))
                                : pieces.length(row));
                int start =
                    characters
                        ? Utf8Functions.skip(texts.bytes, from, to, before)
                        : from + (int) before;
                out.append(texts.bytes, from, start);
                out.append(pieces, row);
                out.append(
                    texts.bytes,
                    characters
                        ? Utf8Functions.skip(texts.bytes, start, to, length)
                        : start + (int) length,
                    to);
              });
        });
  }

  private static void decodeXml(byte[] bytes, int from, int to, StringsBuilder out) {
    for (int at = from; at < to; ) {
      int start = ByteScans.indexOf(bytes, at, to, '&');
      int limit = Math.min(to, start + "&#x10FFFF; ".length());
      int end = ByteScans.indexOf(bytes, start, limit, ';');
      int point =
          end < limit
              ? referenced(
                  new String(bytes, start + 1, end - start - 1, StandardCharsets.ISO_8859_1))
              : -1;
      out.append(bytes, at, point < 0 ? Math.min(to, start + 1) : start);
      if (point >= 0) {
        Utf8.append(point, out);
      }
      at = point < 0 ? start + 1 : end + 1;
    }
  }

  /** The code point of what stands between {@code &} and {@code ;}, or -1. */
  private static int referenced(String name) {
    if (ENTITIES.containsKey(name)) {
      return ENTITIES.get(name);
    }
    int point =
        name.matches("#\\d{1,7}")
            ? Integer.parseInt(name.substring(1))
            : name.matches("#[xX]\\p{XDigit}{1,6}") ? Integer.parseInt(name.substring(2), 16) : -1;
    return point <= Character.MAX_CODE_POINT ? point : -1;
  }
}
