package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import java.util.function.IntUnaryOperator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/** Numbers of up to eight bytes between arrays and columns, results or states. Stateless. */
public final class NumberVectors {
  private NumberVectors() {}

  /** The bits of values of up to eight bytes, those of negative zero as those of zero. */
  public static void bits(BatchColumn column, DataType type, int rows, long[] to) {
    Values values = column.values(type);
    if (values instanceof Values.Strings strings) {
      for (int row = 0; row < rows; row++) {
        to[row] = RawBytes.word(strings, row, 0);
      }
      return;
    }
    RawBytes.bits(values, type).buffer().read(0, to, rows);
    long negativeZero = 1L << type.widthBytes() * 8 - 1;
    for (int row = 0; type.isFloat() && row < rows; row++) {
      to[row] = to[row] == negativeZero ? 0 : to[row];
    }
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

  /** Fills an empty vector with {@code count} values, cut or widened to its width. */
  public static void write(long[] values, int count, FieldVector to) {
    begin(to, count);
    long data = Vectors.data(to);
    if (to instanceof BitVector bits) {
      for (int i = 0; i < count; i++) {
        bits.set(i, values[i] == 0 ? 0 : 1);
      }
    } else {
      int width = ((BaseFixedWidthVector) to).getTypeWidth();
      for (int i = 0; i < count; i++) {
        switch (width) {
          case 1 -> Memory.putByte(data + i, (byte) values[i]);
          case 2 -> Memory.putShort(data + i * 2L, (short) values[i]);
          case 4 -> Memory.putInt(data + i * 4L, (int) values[i]);
          case 16 -> {
            Memory.putLong(data + i * 16L, values[i]);
            Memory.putLong(data + i * 16L + 8, values[i] >> 63);
          }
          default -> Memory.putLong(data + i * 8L, values[i]);
        }
      }
    }
    Vectors.finish(to, count);
  }

  /** Fills an empty vector of floats with {@code count} values. */
  public static void write(double[] values, int count, FieldVector to) {
    begin(to, count);
    long data = Vectors.data(to);
    int width = ((BaseFixedWidthVector) to).getTypeWidth();
    for (int i = 0; i < count; i++) {
      switch (width) {
        case 2 ->
            Memory.putShort(
                data + i * 2L, (short) (Float.floatToRawIntBits((float) values[i]) >>> 16));
        case 4 -> Memory.putInt(data + i * 4L, Float.floatToRawIntBits((float) values[i]));
        default -> Memory.putLong(data + i * 8L, Double.doubleToRawLongBits(values[i]));
      }
    }
    Vectors.finish(to, count);
  }

  /** Writes averages. Those of dates and times are rounded, half to even. */
  public static void writeAverages(double[] values, int count, DataType type, FieldVector to) {
    if (type.isFloat()) {
      write(values, count, to);
      return;
    }
    long[] nearest = Heap.longs(count);
    for (int i = 0; i < count; i++) {
      nearest[i] = (long) Math.rint(values[i]);
    }
    write(nearest, count, to);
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

  /** Room for {@code count} rows, none of them NULL. */
  public static void begin(FieldVector to, int count) {
    Vectors.reserve(to, count);
    if (count > 0) {
      to.getValidityBuffer().setOne(0, (count + 7L) / 8);
    }
  }

  /** Makes an empty vector arrays of the given sizes. Returns the vector for their elements. */
  public static FieldVector beginArrays(FieldVector to, int count, IntUnaryOperator sizeOf) {
    begin(to, count);
    long offsets = Vectors.offsets(to);
    Memory.putInt(offsets, 0);
    for (int row = 0, end = 0; row < count; row++) {
      end = ValueSizes.elementCount((long) end + sizeOf.applyAsInt(row));
      Memory.putInt(offsets + (row + 1) * 4L, end);
    }
    return ((ListVector) to).getDataVector();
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
