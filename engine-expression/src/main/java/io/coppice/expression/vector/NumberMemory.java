package io.coppice.expression.vector;

import static io.coppice.expression.vector.NumberBuffer.FLAGS;
import static io.coppice.expression.vector.NumberBuffer.FLOAT32;
import static io.coppice.expression.vector.NumberBuffer.FLOAT64;
import static io.coppice.expression.vector.NumberBuffer.INT16;
import static io.coppice.expression.vector.NumberBuffer.INT32;
import static io.coppice.expression.vector.NumberBuffer.INT8;
import static io.coppice.expression.vector.NumberBuffer.UINT16;
import static io.coppice.expression.vector.NumberBuffer.UINT32;
import static io.coppice.expression.vector.NumberBuffer.UINT8;

import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.Objects;

/**
 * Copies numbers between a buffer and memory outside the heap, where they lie at the width of a
 * file or of an Arrow vector. The caller has checked the memory's bounds. Stateless.
 */
public final class NumberMemory {
  private static final int CHUNK_ROWS = 512;

  private NumberMemory() {}

  /** A buffer for so many numbers of a type, at the width that they have in memory. */
  public static NumberBuffer buffer(DataType type, int widthBytes, int rows) {
    int layout =
        type.isFloat()
            ? widthBytes == Float.BYTES ? FLOAT32 : FLOAT64
            : type == PlainType.BOOL
                ? FLAGS
                : NumberBuffer.layoutOf(Math.min(widthBytes, Long.BYTES), ArrowValues.signed(type));
    return NumberBuffer.forResults(layout, rows);
  }

  /** Fills rows of a {@link #buffer} from a stream of numbers of its width. */
  public static void read(Source source, NumberBuffer to, int at, int count) throws IOException {
    int width = to.widthBytes();
    for (int done = 0; done < count; ) {
      int some = (int) Math.min(count - done, source.available() / width);
      if (some > 0) {
        load(source.take((long) some * width), to, at + done, some);
        done += some;
        continue;
      }
      long one = Memory.allocate(width); // the number lies across two windows, or is missing
      try {
        source.read(one, width);
        load(one, to, at + done++, 1);
      } finally {
        Memory.free(one);
      }
    }
  }

  /** Fills rows of a {@link #buffer} with numbers of its width. Any flag but 0 is true. */
  static void load(long from, NumberBuffer to, int at, int count) {
    Objects.checkFromIndexSize(at, count, to.size);
    switch (to.layout) {
      case INT8, UINT8 -> Memory.copy(from, to.bytes, at, count);
      case INT16, UINT16 -> Memory.copy(from, to.shorts, at, count);
      case INT32, UINT32 -> Memory.copy(from, to.ints, at, count);
      case FLOAT32 -> Memory.copy(from, to.floats, at, count);
      case FLOAT64 -> Memory.copy(from, to.doubles, at, count);
      case FLAGS -> NullFlags.ofBytes(from, to.flags, at, count);
      default -> Memory.copy(from, to.longs, at, count);
    }
  }

  /** Fills a buffer of 64 bits with the first eight bytes of wider numbers. */
  static void loadLowWords(long from, int widthBytes, NumberBuffer to) {
    long[] words = to.longs;
    for (int i = 0; i < to.size; i++) {
      words[i] = Memory.getLong(from + (long) widthBytes * i);
    }
  }

  /** Writes the first numbers of a buffer at a width of up to 16 bytes. Integers may wrap round. */
  static void store(NumberBuffer from, long to, int widthBytes, int count) {
    if (from.widthBytes() == widthBytes && from.base == 0) {
      storeAsTheyAre(from, to, count);
      return;
    }
    boolean floats = NumberBuffer.floats(from.flatLayout());
    long[] longs = floats ? null : new long[Math.min(count, CHUNK_ROWS)];
    double[] doubles = floats ? new double[Math.min(count, CHUNK_ROWS)] : null;
    for (int first = 0; first < count; first += CHUNK_ROWS) {
      int size = Math.min(CHUNK_ROWS, count - first);
      long at = to + (long) first * widthBytes;
      if (floats) {
        from.read(first, doubles, size);
        store(doubles, at, widthBytes, size);
      } else {
        from.read(first, longs, size);
        store(longs, at, widthBytes, size);
      }
    }
  }

  private static void storeAsTheyAre(NumberBuffer from, long to, int count) {
    Objects.checkFromIndexSize(0, count, from.size);
    switch (from.layout) {
      case INT8, UINT8 -> Memory.copy(from.bytes, 0, to, count);
      case INT16, UINT16 -> Memory.copy(from.shorts, to, count);
      case INT32, UINT32 -> Memory.copy(from.ints, to, count);
      case FLOAT32 -> Memory.copy(from.floats, to, count);
      case FLOAT64 -> Memory.copy(from.doubles, to, count);
      case FLAGS -> Memory.copy(from.flags, to, count);
      default -> Memory.copy(from.longs, to, count);
    }
  }

  private static void store(double[] from, long to, int widthBytes, int count) {
    if (widthBytes == Double.BYTES) {
      Memory.copy(from, to, count);
      return;
    }
    for (int i = 0; i < count; i++) {
      Memory.putInt(to + 4L * i, Float.floatToRawIntBits((float) from[i]));
    }
  }

  private static void store(long[] from, long to, int widthBytes, int count) {
    switch (widthBytes) {
      case 1 -> store8(from, to, count);
      case 2 -> store16(from, to, count);
      case 4 -> store32(from, to, count);
      case 8 -> Memory.copy(from, to, count);
      case 16 -> store128(from, to, count);
      default -> throw new IllegalArgumentException("no integer has " + widthBytes + " bytes");
    }
  }

  private static void store8(long[] from, long to, int count) {
    for (int i = 0; i < count; i++) {
      Memory.putByte(to + i, (byte) from[i]);
    }
  }

  private static void store16(long[] from, long to, int count) {
    for (int i = 0; i < count; i++) {
      Memory.putShort(to + 2L * i, (short) from[i]);
    }
  }

  private static void store32(long[] from, long to, int count) {
    for (int i = 0; i < count; i++) {
      Memory.putInt(to + 4L * i, (int) from[i]);
    }
  }

  private static void store128(long[] from, long to, int count) {
    for (int i = 0; i < count; i++) {
      Memory.putLong(to + 16L * i, from[i]);
      Memory.putLong(to + 16L * i + 8, from[i] >> 63);
    }
  }
}
