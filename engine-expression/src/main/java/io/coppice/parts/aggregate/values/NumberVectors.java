package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;

/** Numbers of up to eight bytes between arrays and columns or states. Stateless. */
public final class NumberVectors {
  /** Rows of a block: what is worked out for them stays in the first-level cache. */
  public static final int BLOCK = 1024;

  private NumberVectors() {}

  /** The bits of values of up to eight bytes. */
  public static void bits(BatchColumn column, DataType type, int rows, long[] to) {
    Values values = column.values(type);
    if (values instanceof Values.Strings strings) {
      for (int row = 0; row < rows; row++) {
        to[row] = RawBytes.word(strings, row, 0);
      }
      return;
    }
    RawBytes.bits(values, type).buffer().read(0, to, rows);
  }

  /** Reads floats or integers as doubles. Integers pass through {@code spare}. */
  public static void asDoubles(
      NumberBuffer numbers, DataType type, int first, int size, long[] spare, double[] to) {
    if (type.isFloat()) {
      numbers.read(first, to, size);
      return;
    }
    numbers.read(first, spare, size);
    boolean unsigned = type == PlainType.UINT64;
    for (int i = 0; i < size; i++) {
      to[i] = unsigned ? unsigned(spare[i]) : (double) spare[i];
    }
  }

  /** Appends an integer of 1, 2, 4 or 8 bytes. */
  public static void write(long value, int width, ByteWriter to) {
    switch (width) {
      case 1 -> to.u8((int) value);
      case 2 -> to.u16((int) value);
      case 4 -> to.u32((int) value);
      default -> to.u64(value);
    }
  }

  /** An integer of 1, 2, 4 or 8 bytes, widened by sign if it has one. */
  public static long read(ByteReader from, int width, boolean signed) {
    return switch (width) {
      case 1 -> signed ? (byte) from.u8() : from.u8();
      case 2 -> signed ? (short) from.u16() : from.u16();
      case 4 -> signed ? from.u32() : from.u32() & 0xFFFFFFFFL;
      default -> from.u64();
    };
  }

  /** Appends a float of 2, 4 or 8 bytes. */
  public static void write(double value, int width, ByteWriter to) {
    switch (width) {
      case 2 -> to.u16(Float.floatToRawIntBits((float) value) >>> 16);
      case 4 -> to.u32(Float.floatToRawIntBits((float) value));
      default -> to.u64(Double.doubleToRawLongBits(value));
    }
  }

  /** A float of 2, 4 or 8 bytes. */
  public static double readFloat(ByteReader from, int width) {
    return switch (width) {
      case 2 -> Float.intBitsToFloat(from.u16() << 16);
      case 4 -> Float.intBitsToFloat(from.u32());
      default -> Double.longBitsToDouble(from.u64());
    };
  }

  /** A count of eight bytes, of elements that take one byte at least. */
  public static int count(ByteReader from) {
    long count = from.u64();
    if (count < 0 || count > from.remaining()) {
      from.skip(Long.MAX_VALUE);
    }
    return (int) count;
  }

  /** An unsigned number as the nearest float. */
  public static double unsigned(long value) {
    // The lowest bit is kept in what is halved, so that it is rounded once.
    return value >= 0 ? value : ((value >>> 1) | (value & 1)) * 2.0;
  }
}
