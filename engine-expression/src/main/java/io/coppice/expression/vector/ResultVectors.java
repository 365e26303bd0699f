package io.coppice.expression.vector;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.List;
import java.util.Objects;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/** Writes {@link Values} into Arrow vectors. Stateless. */
public final class ResultVectors {
  private static final int CHUNK_ROWS = 1024;

  private ResultVectors() {}

  /** Fills {@code vector}, empty and of the kind that {@code type} maps to, with {@code rows}. */
  public static void write(Values values, DataType type, FieldVector vector, int rows) {
    if (vector instanceof BaseFixedWidthVector fixed) {
      writeFixed(values, type.bare(), fixed, rows);
      return;
    }
    append(values, type, vector, 0, rows);
    Vectors.finish(vector, rows);
    if (values.nulls() != null && !(vector instanceof NullVector || vector instanceof ListVector)) {
      validity(NullFlags.of(values, rows), vector, rows); // also where the field has no NULLs
    }
  }

  /** Puts so many rows at row {@code at} of a vector that is being filled. */
  static void append(Values values, DataType type, FieldVector vector, int at, int rows) {
    if (rows == 0 || vector instanceof NullVector) {
      return;
    }
    Vectors.reserve(vector, at + rows);
    if (vector instanceof ListVector list) {
      Values.Lists lists = ((Values.Lists) values).packed(rows);
      int end = appendOffsets(lists.offsets, vector, at, rows);
      DataType element = LeafTypes.element(type.bare());
      append(lists.elements, element, list.getDataVector(), end, lists.offsets[rows]);
    } else if (vector instanceof StructVector struct) {
      List<DataType> types = type.bare().children();
      for (int i = 0; i < types.size(); i++) {
        FieldVector child = (FieldVector) struct.getChildByOrdinal(i);
        append(((Values.Tuples) values).elements.get(i), types.get(i), child, at, rows);
      }
    } else if (vector instanceof BaseVariableWidthVector strings) {
      appendStrings((Values.Strings) values, strings, at, rows);
    } else {
      writeData(values, type.bare(), (BaseFixedWidthVector) vector, at, rows);
    }
    if (vector.getField().isNullable()) {
      boolean[] nulls = NullFlags.of(values, rows);
      appendValidity(nulls == null ? new boolean[rows] : nulls, vector, at, rows);
    }
  }

  static void appendValidity(boolean[] nulls, FieldVector vector, int at, int rows) {
    long bits = ArrowValues.address(vector.getValidityBuffer(), (at + 7L + rows) / 8);
    NullFlags.appendBits(nulls, bits, at, rows, true);
  }

  /** The values under NULL are written too, as in ClickHouse's parts. */
  private static void appendStrings(
      Values.Strings values, BaseVariableWidthVector vector, int at, int rows) {
    if (values.constant()) {
      appendConstant(values, vector, at, rows);
      return;
    }
    int first = values.offsets[0];
    int sizeBytes = values.offsets[rows] - first;
    Vectors.reserveBytes(
        vector, (long) Vectors.endBefore(vector, at) + sizeBytes, vector.getName());
    int end = appendOffsets(values.offsets, vector, at, rows);
    vector.getDataBuffer().setBytes(end, values.bytes, first, sizeBytes);
  }

  private static void appendConstant(
      Values.Strings value, BaseVariableWidthVector vector, int at, int rows) {
    int length = value.length(0);
    int start = Vectors.endBefore(vector, at);
    long end = start + (long) length * rows;
    Vectors.reserveBytes(vector, end, vector.getName());
    long offsets = ArrowValues.address(vector.getOffsetBuffer(), 4L * (at + rows + 1)) + 4L * at;
    for (int i = 1; i <= rows; i++) {
      Memory.putInt(offsets + 4L * i, start + length * i);
    }
    writeFixedStrings(
        value, ArrowValues.address(vector.getDataBuffer(), end) + start, length, rows);
  }

  /** Writes offsets, moved to where the rows before {@code at} end. Returns that place. */
  private static int appendOffsets(int[] offsets, FieldVector vector, int at, int rows) {
    long address = ArrowValues.address(vector.getOffsetBuffer(), 4L * (at + rows + 1)) + 4L * at;
    int end = Vectors.endBefore(vector, at);
    int shift = end - offsets[0];
    if ((long) offsets[rows] + shift > Vectors.MOST_BYTES) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "column %s: more than %d elements in one block; use smaller blocks, as with a lower max_block_size",
          vector.getName(),
          Vectors.MOST_BYTES);
    }
    if (shift == 0) {
      Memory.copy(offsets, address, rows + 1);
      return end;
    }
    // The JIT adds in wide registers only on the heap, and only at one index.
    int[] moved = new int[Math.min(rows, CHUNK_ROWS)];
    for (int first = 0; first < rows; first += moved.length) {
      int count = Math.min(moved.length, rows - first);
      System.arraycopy(offsets, first + 1, moved, 0, count);
      for (int i = 0; i < count; i++) {
        moved[i] += shift;
      }
      Memory.copy(moved, address + 4L * (first + 1), count);
    }
    return end;
  }

  private static void validity(boolean[] nulls, FieldVector vector, int rows) {
    long sizeBytes = (rows + 7L) / 8;
    long bits = ArrowValues.address(vector.getValidityBuffer(), sizeBytes);
    if (nulls == null) {
      Memory.fill(bits, sizeBytes, (byte) -1);
    } else {
      NullFlags.appendBits(nulls, bits, 0, rows, true);
    }
  }

  private static void writeFixed(
      Values values, DataType type, BaseFixedWidthVector vector, int rows) {
    if (vector instanceof BitVector || rows == 0) {
      vector.allocateNew(rows);
    } else {
      Vectors.reserve(vector, rows); // every value is written, so nothing is filled with zeros
    }
    vector.setValueCount(rows);
    validity(NullFlags.of(values, rows), vector, rows);
    if (rows > 0) {
      writeData(values, type, vector, 0, rows);
    }
  }

  private static void writeData(
      Values values, DataType type, BaseFixedWidthVector vector, int at, int rows) {
    if (vector instanceof BitVector) {
      long bits = ArrowValues.address(vector.getDataBuffer(), (at + 7L + rows) / 8);
      // As for other numbers, the values under NULL stay: parts hold them.
      Values bare = values instanceof Values.Longs ? values.withNulls(null) : values;
      NullFlags.appendBits(Choices.truths(bare, rows), bits, at, rows, false);
      return;
    }
    int stride = vector.getTypeWidth();
    long address =
        ArrowValues.address(vector.getDataBuffer(), ((long) at + rows) * stride)
            + (long) at * stride;
    if (values instanceof Values.Bigs bigs) {
      writeBigs(bigs, address, stride, rows);
    } else if (values instanceof Values.Strings strings) {
      writeFixedStrings(strings, address, stride, rows);
    } else if (values instanceof Values.Doubles doubles && stride == 2) {
      for (int i = 0; i < rows; i++) {
        int bits = Float.floatToRawIntBits((float) doubles.values()[doubles.at(i)]);
        Memory.putShort(address + 2L * i, (short) (bits >>> 16));
      }
    } else if (values instanceof Values.Doubles doubles) {
      NumberMemory.store(doubles.buffer(), address, stride, rows);
    } else if (stride > 16 || (stride == 16 && !type.isDecimal())) {
      writeWide((Values.Longs) values, type.isDecimal() ? -1 : 0, address, stride, rows);
    } else {
      NumberMemory.store(((Values.Longs) values).buffer(), address, stride, rows);
    }
  }

  /** Values of 16 bytes or more; {@code signs} is -1 to extend their signs, else 0. */
  private static void writeWide(
      Values.Longs values, long signs, long address, int stride, int rows) {
    for (int i = 0; i < rows; i++) {
      long value = values.values()[values.at(i)];
      long at = address + (long) stride * i;
      Memory.putLong(at, value);
      for (int word = 8; word < stride; word += 8) {
        Memory.putLong(at + word, value >> 63 & signs);
      }
    }
  }

  private static void writeBigs(Values.Bigs values, long address, int stride, int rows) {
    long[] words = stride < 16 ? null : values.storedWords();
    if (words != null && stride == 16 && !values.constant()) {
      Memory.copy(words, address, 2 * rows);
      return;
    }
    for (int i = 0; i < rows; i++) {
      long at = address + (long) stride * i;
      if (words == null) {
        BigInteger value = values.values()[values.at(i)];
        writeBig(value == null ? BigInteger.ZERO : value, at, stride); // null lies under NULL
        continue;
      }
      long high = words[2 * values.at(i) + 1];
      Memory.putLong(at, words[2 * values.at(i)]);
      Memory.putLong(at + 8, high);
      if (stride > 16) {
        Memory.putLong(at + 16, high >> 63);
        Memory.putLong(at + 24, high >> 63);
      }
    }
  }

  private static void writeBig(BigInteger value, long address, int size) {
    byte[] bytes = value.toByteArray();
    byte fill = (byte) (value.signum() < 0 ? -1 : 0);
    for (int j = 0; j < size; j++) {
      Memory.putByte(address + j, j < bytes.length ? bytes[bytes.length - 1 - j] : fill);
    }
  }

  private static void writeFixedStrings(Values.Strings values, long address, int stride, int rows) {
    int uneven = values.constant() ? 1 : 0;
    for (int i = 0; i < rows && !values.constant(); i++) {
      uneven |= values.offsets[i + 1] - values.offsets[i] - stride;
    }
    if (uneven == 0) {
      Objects.checkFromIndexSize(values.offsets[0], rows * stride, values.bytes.length);
      Memory.copy(values.bytes, values.offsets[0], address, rows * stride);
      return;
    }
    for (int i = 0; i < rows; i++) {
      long at = address + (long) stride * i;
      int length = Math.min(stride, values.length(i));
      Objects.checkFromIndexSize(values.from(i), length, values.bytes.length);
      Memory.copy(values.bytes, values.from(i), at, length);
      if (length < stride) {
        Memory.fill(at + length, stride - length, (byte) 0);
      }
    }
  }
}
