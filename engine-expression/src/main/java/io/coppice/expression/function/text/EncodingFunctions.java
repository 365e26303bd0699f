package io.coppice.expression.function.text;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;

import io.coppice.base.bytes.Digits;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.util.Arrays;

/** Hexadecimal digits and Base64. The JDK's Base64 takes only whole arrays. Stateless. */
public final class EncodingFunctions {
  private EncodingFunctions() {}

  private static final class Base64 {
    static final byte[] ALPHABET =
        ByteScans.ascii("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");

    /** The two characters of each twelve bits. */
    static final char[] PAIRS = new char[1 << 12];

    /** The six bits of each byte, or -1. */
    static final byte[] VALUES = new byte[256];

    static {
      for (int i = 0; i < PAIRS.length; i++) {
        PAIRS[i] = (char) (ALPHABET[i >>> 6] | ALPHABET[i & 63] << 8);
      }
      Arrays.fill(VALUES, (byte) -1);
      for (int i = 0; i < ALPHABET.length; i++) {
        VALUES[ALPHABET[i]] = (byte) i;
      }
    }
  }

  public static void register(Family family) {
    family.add(
        "hex(UInt64) | (String)",
        "A number or the bytes of a value in hexadecimal.",
        "hex(255) => 'FF'",
        EncodingFunctions::hex,
        EAGER);
    family.add(
        "unhex(hexadecimal)",
        "The bytes that hexadecimal digits stand for.",
        "unhex('4142') => 'AB'",
        TextArguments.toText(EncodingFunctions::unhex));
    family.add(
        "base64Encode(String)",
        "Encodes as Base64.",
        "base64Encode('hi') => 'aGk='",
        TextArguments.toText(EncodingFunctions::toBase64));
    family.add(
        "base64Decode(base64)",
        "Decodes Base64.",
        "base64Decode('aGk=') => 'hi'",
        TextArguments.toText(EncodingFunctions::fromBase64));
  }

  private static Resolved hex(Call call) {
    call.requireCount(1, 1);
    DataType type = call.type(0);
    boolean whole =
        (type.isIntegerOrBool() || type.isDateOrInstant() || type == PlainType.IPV4)
            && !type.isDateTime64();
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          if (whole && RawBytes.fitWord(args[0])) {
            return hexOfWords(RawBytes.bits(args[0], type));
          }
          Values.Strings raw = RawBytes.of(args[0], type);
          if (whole) {
            return TextLoops.strings(raw, EncodingFunctions::hexOfWide);
          }
          return type == PlainType.UUID
              ? TextLoops.strings(raw, EncodingFunctions::hexOfUuid)
              : hexOfBytes(raw);
        });
  }

  private static int significantBytes(long value) {
    return Long.BYTES - (Long.numberOfLeadingZeros(value | 1) >>> 3);
  }

  /** The lowest 1 to 8 bytes of a number, the highest of them first. */
  private static void hex(long value, int count, StringsBuilder out) {
    long bytes = Long.reverseBytes(value << 64 - 8 * count);
    int first = Math.min(Long.BYTES, 2 * count);
    out.putWord(Digits.hex((int) bytes, 'A'), first);
    out.putWord(Digits.hex((int) (bytes >>> 32), 'A'), 2 * count - first);
  }

  private static Values hexOfWords(Values.Longs numbers) {
    byte[] digits = RawBytes.scratch(2L * Long.BYTES * numbers.size());
    int[] offsets = Heap.ints(numbers.size() + 1);
    hexOfWords(numbers.buffer().asLongs(), digits, offsets);
    return new Values.Strings(digits, offsets, numbers.constant(), null);
  }

  private static void hexOfWords(long[] words, byte[] digits, int[] offsets) {
    for (int row = 0, at = 0; row < offsets.length - 1; row++) {
      int count = significantBytes(words[row]);
      long bytes = Long.reverseBytes(words[row] << (64 - 8 * count));
      Memory.putLong(digits, at, Digits.hex((int) bytes, 'A'));
      if (count > Integer.BYTES) {
        Memory.putLong(digits, at + Long.BYTES, Digits.hex((int) (bytes >>> 32), 'A'));
      }
      at += 2 * count;
      offsets[row + 1] = at;
    }
  }

  private static void hexOfWide(byte[] bytes, int from, int to, StringsBuilder out) {
    int top =
        from + (Math.max(0, ByteScans.startOfPadding(bytes, from, to) - 1 - from) & -Long.BYTES);
    for (int at = top; at >= from; at -= Long.BYTES) {
      long word = ByteScans.word(bytes, at);
      hex(word, at == top ? significantBytes(word) : Long.BYTES, out);
    }
  }

  private static void hexOfUuid(byte[] bytes, int from, int to, StringsBuilder out) {
    for (int at = from; at < to; at += Long.BYTES) {
      hex(ByteScans.word(bytes, at), Long.BYTES, out);
    }
  }

  private static Values hexOfBytes(Values.Strings strings) {
    int end = strings.end();
    byte[] digits = RawBytes.scratch(2L * end);
    for (int at = 0; at < end; at += Integer.BYTES) {
      Memory.putLong(digits, 2 * at, Digits.hex((int) ByteScans.word(strings.bytes, at), 'A'));
    }
    int[] offsets = strings.offsets.clone();
    for (int i = 0; i < offsets.length; i++) {
      offsets[i] *= 2;
    }
    return new Values.Strings(digits, offsets, strings.constant(), null);
  }

  /** As in ClickHouse, a byte that is no digit counts as -1. */
  private static void unhex(byte[] bytes, int from, int to, StringsBuilder out) {
    int at = from;
    if ((to - from) % 2 != 0) {
      out.put(ByteScans.hexDigit(bytes[at++]));
    }
    for (; at < to; at += Long.BYTES) {
      int count = Math.min(Long.BYTES, to - at);
      long mask = ByteScans.mask(count);
      long four = Digits.unhex(ByteScans.word(bytes, at) & mask | '0' * ByteScans.ONES & ~mask);
      if (four >= 0) {
        out.putWord(four, count / 2);
      } else {
        for (int i = at; i < at + count; i += 2) {
          out.put(16 * ByteScans.hexDigit(bytes[i]) + ByteScans.hexDigit(bytes[i + 1]));
        }
      }
    }
  }

  private static void toBase64(byte[] bytes, int from, int to, StringsBuilder out) {
    int at = from;
    for (; to - at > 6; at += 6) {
      out.putWord(base64(ByteScans.word(bytes, at)), Long.BYTES);
    }
    int count = to - at;
    long used = ByteScans.mask((4 * count + 2) / 3);
    long text = base64(ByteScans.word(bytes, at) & ByteScans.mask(count));
    out.putWord(text & used | '=' * ByteScans.ONES & ~used, (count + 2) / 3 * 4);
  }

  /** The characters of the first six bytes of a word. */
  private static long base64(long word) {
    char[] pairs = Base64.PAIRS;
    long bits = Long.reverseBytes(word);
    return pairs[(int) (bits >>> 52)]
        | (long) pairs[(int) (bits >>> 40) & 0xFFF] << 16
        | (long) pairs[(int) (bits >>> 28) & 0xFFF] << 32
        | (long) pairs[(int) (bits >>> 16) & 0xFFF] << 48;
  }

  private static void fromBase64(byte[] bytes, int from, int to, StringsBuilder out) {
    if ((to - from) % 4 != 0) {
      throw notBase64("its length " + (to - from) + " is no multiple of 4");
    }
    byte[] values = Base64.VALUES;
    int padding = from == to || bytes[to - 1] != '=' ? 0 : bytes[to - 2] != '=' ? 1 : 2;
    int end = to - padding;
    for (int at = from; at < end; at += Long.BYTES) {
      int count = Math.min(Long.BYTES, end - at);
      long used = ByteScans.mask(count);
      long text = ByteScans.word(bytes, at) & used | 'A' * ByteScans.ONES & ~used;
      long bits = 0;
      for (int i = 0; i < Long.BYTES; i++) {
        bits |= (long) values[(int) (text >>> 8 * i) & 0xFF] << 42 - 6 * i;
      }
      if (bits < 0) {
        throw notBase64("it has a byte that is not in the alphabet");
      }
      out.putWord(Long.reverseBytes(bits << 16), 3 * count / 4);
    }
  }

  private static EngineException notBase64(String reason) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA, "function base64Decode: this is not Base64: %s", reason);
  }
}
