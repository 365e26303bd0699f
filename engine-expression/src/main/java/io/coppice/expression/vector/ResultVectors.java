package io.coppice.expression.vector;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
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
  private ResultVectors() {}

  /** Fills {@code vector}, empty and of the kind that {@code type} maps to, with {@code rows}. */
  public static void write(Values values, DataType type, FieldVector vector, int rows) {
    DataType inner = type.bare();
    if (vector instanceof NullVector nothing) {
      nothing.setValueCount(rows);
    } else if (vector instanceof ListVector list) {
      writeList((Values.Lists) values, inner, list, rows);
    } else if (vector instanceof StructVector struct) {
      writeStruct((Values.Tuples) values, (TupleType) inner, struct, rows);
    } else if (vector instanceof BaseVariableWidthVector strings) {
      writeStrings((Values.Strings) values, strings, rows);
    } else {
      writeFixed(values, inner, (BaseFixedWidthVector) vector, rows);
    }
  }

  /** Puts so many rows at row {@code at} of a vector that is being filled. */
  static void append(Values values, DataType type, FieldVector vector, int at, int rows) {
    if (rows == 0) {
      return;
    }
    if (vector instanceof BaseFixedWidthVector fixed) {
      Vectors.reserve(vector, at + rows);
      writeData(values, type.bare(), fixed, at, rows);
    } else if (vector instanceof BaseVariableWidthVector strings && !values.constant()) {
      Vectors.reserve(vector, at + rows);
      appendStrings((Values.Strings) values, strings, at, rows);
    } else {
      try (FieldVector all = Vectors.emptyLike(vector, vector.getAllocator())) {
        write(values, type, all, rows);
        Gather.appendRange(all, 0, rows, vector, at);
      }
      return;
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

  private static void appendStrings(
      Values.Strings values, BaseVariableWidthVector vector, int at, int rows) {
    int[] offsets = values.offsets;
    int first = offsets[0];
    int end = Vectors.endBefore(vector, at);
    Vectors.reserveBytes(vector, (long) end + offsets[rows] - first, vector.getName());
    vector.getDataBuffer().setBytes(end, values.bytes, first, offsets[rows] - first);
    long address = ArrowValues.address(vector.getOffsetBuffer(), 4L * (at + rows + 1)) + 4L * at;
    for (int i = 1; i <= rows; i++) {
      Memory.putInt(address + 4L * i, offsets[i] - first + end);
    }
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
      NullFlags.appendBits(Choices.truths(values, rows), bits, at, rows, false);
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

  private static void writeStrings(
      Values.Strings values, BaseVariableWidthVector vector, int rows) {
    // The values under NULL are written too, as in ClickHouse's parts.
    int first = values.offsets[0];
    long total = values.constant() ? (long) values.length(0) * rows : values.offsets[rows] - first;
    if (total > Integer.MAX_VALUE) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "strings of one batch exceed 2 GiB; use smaller batches");
    }
    vector.allocateNew(total, rows);
    if (values.constant()) {
      long offsets = ArrowValues.address(vector.getOffsetBuffer(), 4L * (rows + 1));
      int length = values.length(0);
      for (int i = 1; i <= rows; i++) {
        Memory.putInt(offsets + 4L * i, length * i);
      }
      writeFixedStrings(values, ArrowValues.address(vector.getDataBuffer(), total), length, rows);
    } else {
      writeOffsets(values.offsets, vector, rows);
      vector.getDataBuffer().setBytes(0, values.bytes, first, total);
    }
    vector.setLastSet(rows - 1);
    vector.setValueCount(rows);
    validity(NullFlags.of(values, rows), vector, rows);
  }

  /** Offsets from 0 on. */
  private static void writeOffsets(int[] offsets, FieldVector vector, int rows) {
    long address = ArrowValues.address(vector.getOffsetBuffer(), 4L * (rows + 1));
    int first = offsets[0];
    if (first == 0) {
      Memory.copy(offsets, address, rows + 1);
    }
    for (int i = 0; first != 0 && i <= rows; i++) {
      Memory.putInt(address + 4L * i, offsets[i] - first);
    }
  }

  private static void writeList(Values.Lists values, DataType type, ListVector vector, int rows) {
    Values.Lists full = values.packed(rows);
    vector.setInitialTotalCapacity(Math.max(rows, 1), 1);
    vector.allocateNew();
    writeOffsets(full.offsets, vector, rows);
    validity(null, vector, rows);
    write(full.elements, LeafTypes.element(type), vector.getDataVector(), full.offsets[rows]);
    vector.setLastSet(rows - 1);
    vector.setValueCount(rows);
  }

  private static void writeStruct(
      Values.Tuples values, TupleType type, StructVector vector, int rows) {
    vector.setInitialCapacity(1);
    vector.allocateNew();
    while (vector.getValidityBuffer().capacity() < (rows + 7L) / 8) {
      vector.reAlloc();
    }
    for (int i = 0; i < type.elements().size(); i++) {
      FieldVector child = (FieldVector) vector.getChildByOrdinal(i);
      write(values.elements.get(i), type.elements().get(i).type(), child, rows);
    }
    validity(NullFlags.of(values, rows), vector, rows);
    vector.setValueCount(rows);
  }
}
