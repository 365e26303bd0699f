package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.math.BigInteger;

/** Values as the little-endian bytes that they have in ClickHouse's memory, and back. Stateless. */
public final class RawBytes {
  private RawBytes() {}

  /** Whether the values are numbers of up to 64 bits. */
  public static boolean fitWord(Values values) {
    return values instanceof Values.Longs || values instanceof Values.Doubles;
  }

  /** The bits of numbers that {@link #fitWord}, with zeros above their width. */
  public static Values.Longs bits(Values values, DataType type) {
    int width = type.widthBytes();
    if (values instanceof Values.Longs longs) {
      long mask = ByteScans.mask(width);
      return width >= Long.BYTES || width == 0
          ? longs
          : Loops.longs(values, PlainType.UINT64, x -> x & mask);
    }
    if (width == Long.BYTES) {
      return Loops.ofDoubles(values, PlainType.UINT64, Double::doubleToRawLongBits);
    }
    NumberBuffer floats = ((Values.Doubles) values).buffer();
    if (width == Float.BYTES && floats.floats != null) { // a double may lose a bit of a NaN
      return Loops.rows(
          floats.size,
          false,
          PlainType.UINT64,
          row -> Float.floatToRawIntBits(floats.floats[row]) & 0xFFFFFFFFL);
    }
    int shift = 32 - 8 * width;
    return Loops.ofDoubles(
        values,
        PlainType.UINT64,
        x -> (Float.floatToRawIntBits((float) x) & 0xFFFFFFFFL) >>> shift);
  }

  /** The bytes of each value. */
  public static Values.Strings of(Values values, DataType type) {
    if (values instanceof Values.Strings strings && !type.isSemiStructured()) {
      return strings;
    }
    int count = values.size();
    if (count == 0) {
      return new StringsBuilder(0).build(null);
    }
    if (!fitWord(values) && !(values instanceof Values.Bigs)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "a function that works on the bytes of its argument does not take a value of %s;"
              + " convert the argument to String",
          type.text());
    }
    int width = type.widthBytes();
    byte[] bytes = allocate(count, width);
    if (values instanceof Values.Bigs bigs) {
      putBigs(bigs, width, bytes);
    } else {
      long[] bits = bits(values, type).values();
      for (int i = 0; i < count; i++) {
        Memory.putLong(bytes, i * width, bits[i]);
      }
    }
    return Values.Strings.ofWidth(bytes, width, count, values.constant());
  }

  /** Zeros for so many values of a width, with a word to spare. */
  public static byte[] allocate(int count, int widthBytes) {
    return Heap.bytes(withSpareWord((long) count * widthBytes));
  }

  /** An array of {@link ScratchArrays} for so many bytes and a word, which may hold anything. */
  public static byte[] scratch(long sizeBytes) {
    return ScratchArrays.bytes(withSpareWord(sizeBytes));
  }

  private static int withSpareWord(long sizeBytes) {
    if (sizeBytes > Integer.MAX_VALUE - 32) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "strings of one batch exceed 2 GiB; use smaller batches, as with a lower max_block_size");
    }
    return (int) sizeBytes + Long.BYTES;
  }

  private static void putBigs(Values.Bigs bigs, int width, byte[] bytes) {
    long[] words = bigs.storedWords();
    for (int i = 0; i < bigs.size(); i++) {
      for (int k = 0; k < width / Long.BYTES; k++) {
        long word =
            words == null
                ? wordOf(bigs.values()[i], k)
                : k < 2 ? words[2 * i + k] : words[2 * i + 1] >> 63;
        Memory.putLong(bytes, i * width + k * Long.BYTES, word);
      }
    }
  }

  private static long wordOf(BigInteger value, int index) {
    return value == null ? 0 : value.shiftRight(64 * index).longValue(); // null lies under NULL
  }

  /** The first bytes of each value as a number. Those that it lacks are zeros. */
  public static Values asNumbers(Values values, DataType from, PlainType to) {
    if (Types.big(to) && fitWord(values)) {
      long[] bits = bits(values, from).values();
      long[] words = WideIntegers.allocate(bits.length);
      for (int i = 0; i < bits.length; i++) {
        words[2 * i] = bits[i];
      }
      return Values.Bigs.ofWords(words, values.constant());
    }
    if (Types.big(to)) {
      return to.widthBytes() == 16 ? asWords(of(values, from), to) : asBigs(of(values, from), to);
    }
    Values.Longs bits =
        fitWord(values)
            ? bits(values, from)
            : TextLoops.numbers(of(values, from), PlainType.UINT64, RawBytes::word);
    if (to == PlainType.FLOAT64) {
      return Loops.toDoubles(bits, to, Double::longBitsToDouble);
    }
    return to == PlainType.FLOAT32
        ? Loops.toDoubles(bits, to, x -> Float.intBitsToFloat((int) x))
        : Loops.longs(bits, to, x -> x);
  }

  /** The first eight bytes of a range as a number. Those that it lacks are zeros. */
  public static long word(byte[] bytes, int from, int to) {
    return ByteScans.word(bytes, from) & ByteScans.mask(Math.max(0, to - from));
  }

  private static Values asWords(Values.Strings strings, PlainType to) {
    long[] words = WideIntegers.allocate(strings.size());
    for (int i = 0; i < words.length; i++) {
      words[i] =
          word(
              strings.bytes,
              strings.offsets[i >> 1] + Long.BYTES * (i & 1),
              strings.offsets[(i >> 1) + 1]);
    }
    return Values.Bigs.wrapped(words, to, strings.constant());
  }

  private static Values asBigs(Values.Strings strings, PlainType to) {
    WideIntegersBuilder out = new WideIntegersBuilder(strings.size());
    int width = to.widthBytes();
    byte[] bytes = strings.bytes;
    for (int i = 0; i < strings.size(); i++) {
      int from = strings.offsets[i];
      int end = from + Math.min(width, strings.length(i));
      long high = word(bytes, from + 8, end);
      if (high >= 0 && (word(bytes, from + 16, end) | word(bytes, from + 24, end)) == 0) {
        out.set(i, word(bytes, from, end), high);
      } else {
        byte[] reversed = new byte[width];
        for (int at = from; at < end; at++) {
          reversed[width - 1 - at + from] = bytes[at];
        }
        out.set(i, to.signed() ? new BigInteger(reversed) : new BigInteger(1, reversed));
      }
    }
    return out.build(strings.constant());
  }

  /** Word {@code index} of a value's bytes. */
  public static long word(Values.Strings values, int row, int index) {
    int to = values.to(row);
    return word(values.bytes, Math.min(to, values.from(row) + Long.BYTES * index), to);
  }
}
