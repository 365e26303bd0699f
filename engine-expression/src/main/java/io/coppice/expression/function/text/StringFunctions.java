package io.coppice.expression.function.text;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.NEVER_FAILS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_FOR_STRINGS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_ON_TEXT;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SIZED_BY_NUMBERS;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.regex.CaseFolding;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.scalar.Utf8;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.util.Objects;

/** The sizes, case and parts of strings, in bytes unless a name ends in UTF8. Stateless. */
public final class StringFunctions {
  private static final int MAX_REPEATED = 1 << 28;
  private static final int MAX_PADDED = 1 << 24;

  private StringFunctions() {}

  public static void register(Family family) {
    family.add(
        "length(String) | (Array(Int32))",
        "The bytes of a string, or the elements of an array or map.",
        "length('héllo') => 6",
        StringFunctions::length,
        EAGER,
        NEVER_FAILS);
    family.add(
        "lengthUTF8(String)",
        "The number of code points.",
        "lengthUTF8('héllo') => 5",
        TextArguments.toNumber(PlainType.UINT64, Utf8::count),
        SAFE_FOR_STRINGS);
    family.add(
        "empty(String) | (Array(Int32))",
        "Whether a string, array or map is empty, or a UUID or address is zero.",
        "empty('') => 1",
        call -> emptiness(call, true),
        EAGER,
        NEVER_FAILS);
    family.add(
        "notEmpty(String) | (Array(Int32))",
        "The opposite of `empty`.",
        "notEmpty('') => 0",
        call -> emptiness(call, false),
        EAGER,
        NEVER_FAILS);
    family.add(
        "lower(String)",
        "ASCII letters in lower case.",
        "lower('Ab') => 'ab'",
        call -> mapped(call, (args, rows) -> CaseFolding.lowerAscii(args[0])),
        SAFE_FOR_STRINGS);
    family.add(
        "upper(String)",
        "ASCII letters in upper case.",
        "upper('Ab') => 'AB'",
        call -> mapped(call, (args, rows) -> CaseFolding.upperAscii(args[0])),
        SAFE_FOR_STRINGS);
    family.add(
        "lowerUTF8(String)",
        "All letters in lower case, by the JVM's version of Unicode.",
        "lowerUTF8('Äb') => 'äb'",
        call -> inCase(call, false));
    family.add(
        "upperUTF8(String)",
        "All letters in upper case, by the JVM's version of Unicode.",
        "upperUTF8('äß') => 'ÄSS'",
        call -> inCase(call, true));
    family.add(
        "reverse(String)",
        "The bytes, or the elements of an array, in reverse order.",
        "reverse('abc') => 'cba'",
        call ->
            call.count() == 1 && call.type(0).isArray()
                ? call.resolveAs("arrayReverse")
                : mapped(call, (args, rows) -> reversed((Values.Strings) args[0])));
    family.add(
        "substring(String, 2, 5)",
        "The bytes from a position, of an optional length. Negative numbers count from the end.",
        "substring('hello', 2, 3) => 'ell'",
        TextArguments.takingEnums(StringFunctions::substring),
        SAFE_ON_TEXT);
    family.add(
        "left(String, 3)",
        "The first bytes.",
        "left('hello', 2) => 'he'",
        call -> side(call, true),
        SAFE_ON_TEXT);
    family.add(
        "right(String, 3)",
        "The last bytes.",
        "right('hello', 2) => 'lo'",
        call -> side(call, false),
        SAFE_ON_TEXT);
    family.add(
        "trimLeft(String)",
        "Removes leading spaces, or the bytes of a second argument.",
        "trimLeft(' a ') => 'a '",
        call -> trim(call, true, false),
        SAFE_ON_TEXT);
    family.add(
        "trimRight(String)",
        "Removes trailing spaces, or the bytes of a second argument.",
        "trimRight(' a ') => ' a'",
        call -> trim(call, false, true),
        SAFE_ON_TEXT);
    family.add(
        "trimBoth(String) | (String, const 'r7')",
        "Trims both ends.",
        "trimBoth(' a ') => 'a'",
        call -> trim(call, true, true),
        SAFE_ON_TEXT);
    family.add(
        "repeat(word, small)",
        "Repeats a string.",
        "repeat('ab', 2) => 'abab'",
        StringFunctions::repeat,
        SIZED_BY_NUMBERS);
    family.add(
        "leftPad(word, 10, const '*')",
        "Pads on the left, or cuts, to a length in bytes.",
        "leftPad('7', 3, '0') => '007'",
        call -> padded(call, true),
        SIZED_BY_NUMBERS);
    family.add(
        "rightPad(word, 10, const '*')",
        "Pads on the right, or cuts, to a length in bytes.",
        "rightPad('7', 3, '0') => '700'",
        call -> padded(call, false),
        SIZED_BY_NUMBERS);
  }

  private static int[] offsets(Values values) {
    return values instanceof Values.Lists lists ? lists.offsets : ((Values.Strings) values).offsets;
  }

  private static Resolved length(Call call) {
    call.requireCount(1, 1);
    if (!call.type(0).isArray() && !call.type(0).isMap()) {
      TextArguments.string(call, 0);
    }
    return new Resolved(
        PlainType.UINT64,
        (args, rows) -> {
          int[] offsets = offsets(args[0]);
          return Loops.rows(
              args[0].size(),
              args[0].constant(),
              PlainType.UINT64,
              i -> (long) offsets[i + 1] - offsets[i]);
        });
  }

  private static Resolved emptiness(Call call, boolean empty) {
    call.requireCount(1, 1);
    DataType type = call.type(0);
    int flip = empty ? 1 : 0;
    if (type.isJson() && !type.declaredTypes().isEmpty()) { // a typed path is always there
      return new Resolved(PlainType.UINT8, (args, rows) -> Values.Longs.constant(1 - flip));
    }
    if (type.isArray() || type.isMap() || type == PlainType.STRING || type.isJson()) {
      return new Resolved(
          PlainType.UINT8,
          (args, rows) -> {
            int[] offsets = offsets(args[0]);
            return Loops.rows(
                args[0].size(),
                args[0].constant(),
                PlainType.UINT8,
                i -> (offsets[i] - offsets[i + 1]) >>> 31 ^ flip);
          });
    }
    if (!Types.bytes(type) && type != PlainType.IPV4) {
      throw call.illegalType(0);
    }
    return new Resolved(
        PlainType.UINT8,
        (args, rows) ->
            TextLoops.numbers(
                RawBytes.of(args[0], type),
                PlainType.UINT8,
                (bytes, from, to) ->
                    (from - ByteScans.startOfPadding(bytes, from, to)) >>> 31 ^ flip));
  }

  /** A FixedString stays what it is. */
  private static Resolved inCase(Call call, boolean upper) {
    call.requireCount(1, 1);
    TextArguments.plainString(call, 0);
    return mapped(call, (args, rows) -> CaseFolding.whole(args[0], upper));
  }

  private static Resolved mapped(Call call, Kernel kernel) {
    TextArguments.strings(call, 1);
    return new Resolved(call.type(0), kernel);
  }

  /** Each string is written in whole words, whose excess the next one overwrites. */
  private static Values reversed(Values.Strings strings) {
    int[] offsets = strings.offsets;
    byte[] out = RawBytes.scratch(strings.end());
    for (int row = 0; row < strings.size(); row++) {
      int end = offsets[row + 1];
      for (int at = offsets[row]; at < offsets[row + 1]; at += Long.BYTES) {
        end -= Long.BYTES;
        Memory.putLong(
            out,
            Objects.checkIndex(at, out.length - 7),
            Long.reverseBytes(ByteScans.word(strings.bytes, end)));
      }
    }
    return strings.withBytes(out);
  }

  private static Resolved substring(Call call) {
    call.requireCount(2, 3);
    TextArguments.string(call, 0);
    for (int i = 1; i < call.count(); i++) {
      TextArguments.integer(call, i);
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Values.Longs starts = (Values.Longs) args[1];
          Values.Longs lengths = TextArguments.integers(args, 2, Long.MAX_VALUE);
          return TextLoops.slices(
              args,
              rows,
              row -> {
                int size = strings.length(row);
                long start = starts.get(row);
                long length = lengths.get(row);
                long from = start > 0 ? start - 1 : start < 0 ? size + start : size;
                long to =
                    length < 0
                        ? size + length
                        : from + Math.min(length, Long.MAX_VALUE - Math.max(0, from));
                int first = (int) Math.max(0, Math.min(size, from));
                int end = (int) Math.max(first, Math.min(size, to));
                return Slices.of(strings.from(row) + first, strings.from(row) + end);
              });
        });
  }

  private static Resolved side(Call call, boolean left) {
    call.requireCount(2, 2);
    TextArguments.string(call, 0);
    TextArguments.integer(call, 1);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Values.Longs lengths = (Values.Longs) args[1];
          return TextLoops.slices(
              args,
              rows,
              row -> {
                int size = strings.length(row);
                long wanted = lengths.get(row);
                int length = (int) Math.max(0, Math.min(size, wanted < 0 ? size + wanted : wanted));
                int from = left ? strings.from(row) : strings.to(row) - length;
                return Slices.of(from, from + length);
              });
        });
  }

  private static Resolved trim(Call call, boolean left, boolean right) {
    call.requireCount(1, 2);
    TextArguments.string(call, 0);
    boolean[] trimmed = new boolean[256];
    for (byte b : call.count() == 2 ? call.constantBytes(1) : new byte[] {' '}) {
      trimmed[b & 0xff] = true;
    }
    TextLoops.Measure function =
        (bytes, from, to) -> {
          int start = from;
          int end = to;
          while (left && start < end && trimmed[bytes[start] & 0xff]) {
            start++;
          }
          while (right && end > start && trimmed[bytes[end - 1] & 0xff]) {
            end--;
          }
          return Slices.of(start, end);
        };
    return new Resolved(PlainType.STRING, (args, rows) -> TextLoops.slices(args[0], function));
  }

  private static Resolved repeat(Call call) {
    call.requireCount(2, 2);
    TextArguments.plainString(call, 0);
    TextArguments.integer(call, 1);
    boolean unsigned = call.type(1) == PlainType.UINT64;
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Values.Longs counts = (Values.Longs) args[1];
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                long times = unsigned ? counts.get(row) : Math.max(0, counts.get(row));
                if (Long.compareUnsigned(times, 1000000) > 0
                    || times * strings.length(row) > MAX_REPEATED) {
                  throw EngineException.of(
                      ErrorCode.TOO_LARGE_STRING_SIZE,
                      "function repeat: the count %s is too large; the limits are 1000000 repetitions and 256 MiB for a result",
                      Long.toUnsignedString(times));
                }
                cycle(
                    strings.bytes,
                    strings.from(row),
                    strings.length(row),
                    (int) times * strings.length(row),
                    out);
              });
        });
  }

  /** Appends a piece again and again, up to so many bytes. */
  private static void cycle(byte[] bytes, int from, int length, int sizeBytes, StringsBuilder out) {
    int left = sizeBytes;
    for (; left > length; left -= length) {
      out.put(bytes, from, length);
    }
    out.put(bytes, from, left);
  }

  private static Resolved padded(Call call, boolean left) {
    call.requireCount(2, 3);
    TextArguments.string(call, 0);
    TextArguments.integer(call, 1);
    byte[] given = call.count() == 3 ? call.constantBytes(2) : new byte[0];
    byte[] piece = given.length == 0 ? new byte[] {' '} : given;
    byte[] filler = new byte[piece.length * (1 + 64 / piece.length)];
    for (int i = 0; i < filler.length; i++) {
      filler[i] = piece[i % piece.length];
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Values.Longs lengths = (Values.Longs) args[1];
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                int wanted = paddedLength(call, lengths.get(row));
                int kept = Math.min(strings.length(row), wanted);
                if (left) {
                  cycle(filler, 0, filler.length, wanted - kept, out);
                }
                out.put(strings.bytes, strings.from(row), kept);
                if (!left) {
                  cycle(filler, 0, filler.length, wanted - kept, out);
                }
              });
        });
  }

  static int paddedLength(Call call, long wanted) {
    if (wanted < 0 || wanted > MAX_PADDED) {
      throw EngineException.of(
          wanted < 0
              ? ErrorCode.INDEX_OF_POSITIONAL_ARGUMENT_IS_OUT_OF_RANGE
              : ErrorCode.TOO_LARGE_STRING_SIZE,
          "function %s: the length is %d, expected 0 to %d",
          call.name(),
          wanted,
          MAX_PADDED);
    }
    return (int) wanted;
  }
}
