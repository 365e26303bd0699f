package io.coppice.parts.row;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.column.Vectors;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.math.BigInteger;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.apache.arrow.vector.FieldVector;

/** Values of equal width, in the little-endian bytes of their vector. */
abstract class FixedWidthValues extends ColumnValues {
  private static final VarHandle SHORTS = view(short[].class);
  private static final VarHandle INTS = view(int[].class);
  private static final VarHandle LONGS = view(long[].class);

  final int width;
  byte[] data = new byte[0];

  FixedWidthValues(int width) {
    this.width = width;
  }

  private static VarHandle view(Class<?> array) {
    return MethodHandles.byteArrayViewVarHandle(array, ByteOrder.LITTLE_ENDIAN);
  }

  @Override
  final void grow(int rows) {
    if ((long) rows * width > Vectors.MOST_BYTES) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          "%d values of %s are too many for one batch; use smaller batches",
          rows,
          type().text());
    }
    data = Heap.copyOf(data, rows * width);
  }

  @Override
  void loadValues(FieldVector vector, int from, int count) {
    vector.getDataBuffer().getBytes((long) from * width, data, 0, count * width);
  }

  @Override
  void storeValues(FieldVector vector, int rows) {
    vector.getDataBuffer().setBytes(0, data, 0, (long) rows * width);
  }

  @Override
  final int loadValue(int row, byte[] bytes, int at) {
    int size = type().bare().widthBytes();
    // A vector has a Date and a small Decimal in more bytes; only the Decimal has a sign.
    byte filling = (byte) (size > Short.BYTES && bytes[at + size - 1] < 0 ? -1 : 0);
    System.arraycopy(bytes, at, data, row * width, size);
    Arrays.fill(data, row * width + size, (row + 1) * width, filling);
    return at + size;
  }

  @Override
  final void storeValue(int row, ByteWriter out) {
    out.bytes(data, row * width, type().bare().widthBytes());
  }

  @Override
  public final long sizeBytes(int rows) {
    return (long) rows * width;
  }

  @Override
  void putDefault(int row) {
    Arrays.fill(data, row * width, (row + 1) * width, (byte) 0);
  }

  /** A value of at most 8 bytes, with its sign extended. */
  final long signed(int row) {
    return switch (width) {
      case 8 -> (long) LONGS.get(data, row * 8);
      case 4 -> (int) INTS.get(data, row * 4);
      case 2 -> (short) SHORTS.get(data, row * 2);
      default -> data[row];
    };
  }

  /** Stores the low bytes as a value of at most 8 bytes. */
  final void putBits(int row, long bits) {
    switch (width) {
      case 8 -> LONGS.set(data, row * 8, bits);
      case 4 -> INTS.set(data, row * 4, (int) bits);
      case 2 -> SHORTS.set(data, row * 2, (short) bits);
      default -> data[row] = (byte) bits;
    }
  }

  /** Eight bytes of a wider value. */
  final long word(int row, int index) {
    return (long) LONGS.get(data, row * width + index * 8);
  }

  final void putWord(int row, int index, long bits) {
    LONGS.set(data, row * width + index * 8, bits);
  }

  final byte[] bytes(int row) {
    return Arrays.copyOfRange(data, row * width, (row + 1) * width);
  }

  final BigInteger big(int row, boolean signed) {
    byte[] bigEndian = new byte[width];
    for (int i = 0; i < width; i++) {
      bigEndian[i] = data[(row + 1) * width - 1 - i];
    }
    return signed ? new BigInteger(bigEndian) : new BigInteger(1, bigEndian);
  }

  final void putBig(int row, BigInteger value) {
    byte[] bigEndian = value.toByteArray();
    byte sign = (byte) (value.signum() < 0 ? -1 : 0);
    for (int i = 0; i < width; i++) {
      data[row * width + i] = i < bigEndian.length ? bigEndian[bigEndian.length - 1 - i] : sign;
    }
  }
}
