package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.ValueVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/** Reads Arrow vectors as {@link Values}. Stateless. */
public final class ArrowValues {
  private ArrowValues() {}

  /** The values of {@code vector}, whose ClickHouse type is {@code type}, copied. */
  public static Values read(ValueVector vector, DataType type) {
    return read(vector, type, vector.getValueCount(), true);
  }

  /** The first rows of a vector, with numbers at their own width in {@link ScratchArrays}. */
  public static Values readNarrow(ValueVector vector, DataType type, int rows) {
    return read(vector, type, rows, false);
  }

  private static Values read(ValueVector vector, DataType type, int rows, boolean widened) {
    DataType bare = type.withoutLowCardinality();
    if (vector instanceof NullVector) {
      return Values.Nothings.of(rows, false);
    }
    Heap.taking(ValueSizes.ofRows(bare, rows));
    boolean[] nulls = bare.nullable() ? nulls(vector, rows) : null;
    DataType inner = bare.withoutNullable();
    if (vector instanceof BitVector bits) {
      boolean[] values = flags(bits.getDataBuffer(), rows, false);
      boolean[] missing = nulls != null ? nulls : nulls(vector, rows);
      for (int i = 0; missing != null && i < rows; i++) {
        values[i] &= !missing[i];
      }
      return NullFlags.column(values, false).withNulls(nulls);
    }
    if (vector instanceof BaseVariableWidthVector strings) {
      return strings(strings, rows, nulls);
    }
    if (vector instanceof ListVector list) {
      FieldVector elements = list.getDataVector();
      Values all = read(elements, LeafTypes.element(inner), elements.getValueCount(), widened);
      return new Values.Lists(offsets(list, rows), all, false, nulls);
    }
    if (vector instanceof StructVector struct && inner instanceof TupleType tuple) {
      List<Values> elements = new ArrayList<>();
      for (int i = 0; i < tuple.elements().size(); i++) {
        elements.add(
            read(struct.getChildByOrdinal(i), tuple.elements().get(i).type(), rows, widened));
      }
      return new Values.Tuples(rows, elements, false, nulls);
    }
    if (vector instanceof BaseFixedWidthVector fixed) {
      return fixed(fixed, inner, rows, widened).withNulls(nulls);
    }
    throw EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "the Arrow vector %s cannot be read as %s; give a vector of the Arrow type that corresponds to that SQL type",
        vector.getField(),
        type.text());
  }

  /** Which of the first rows are NULL, or null if none is. */
  static boolean[] nulls(ValueVector vector, int rows) {
    if (vector instanceof NullVector) {
      return Values.Nothings.of(rows, false).nulls();
    }
    return vector.getNullCount() == 0 ? null : flags(vector.getValidityBuffer(), rows, true);
  }

  private static boolean[] flags(ArrowBuf bits, int rows, boolean inverted) {
    return NullFlags.ofBits(address(bits, (rows + 7L) / 8), rows, inverted);
  }

  /** The address of a buffer that must have so many bytes. */
  static long address(ArrowBuf buffer, long sizeBytes) {
    Objects.checkFromIndexSize(0, sizeBytes, buffer.capacity());
    return buffer.memoryAddress();
  }

  /** Strings or lists without their contents, for functions of their sizes. */
  public static Values offsetsOnly(FieldVector vector) {
    int[] offsets = offsets(vector, vector.getValueCount());
    return vector instanceof ListVector
        ? new Values.Lists(offsets, Values.Nothings.of(0, false), false, null)
        : new Values.Strings(new byte[0], offsets, false, null);
  }

  private static int[] offsets(FieldVector vector, int rows) {
    int[] offsets = Heap.ints(rows + 1);
    if (rows > 0) {
      vector.getOffsetBuffer().checkBytes(0, 4L * offsets.length);
      Memory.copy(Vectors.offsets(vector), offsets, offsets.length);
    }
    return offsets;
  }

  private static Values strings(BaseVariableWidthVector vector, int rows, boolean[] nulls) {
    int[] offsets = offsets(vector, rows);
    int first = offsets[0];
    for (int i = 0; first != 0 && i <= rows; i++) {
      offsets[i] -= first;
    }
    // With room after them, the last strings too are read as whole words.
    byte[] bytes = ScratchArrays.bytes(Math.max(offsets[rows], offsets[rows] + Slices.SHORT_BYTES));
    vector.getDataBuffer().getBytes(first, bytes, 0, offsets[rows]);
    return new Values.Strings(bytes, offsets, false, nulls);
  }

  private static Values fixed(
      BaseFixedWidthVector vector, DataType type, int rows, boolean widened) {
    int stride = vector.getTypeWidth();
    return fixed(
        address(vector.getDataBuffer(), (long) rows * stride), stride, type, rows, widened);
  }

  /** Values that lie in memory one after another, each as wide as its type. */
  public static Values ofFixedWidth(long address, DataType type, int rows) {
    return fixed(address, type.widthBytes(), type, rows, false);
  }

  private static Values fixed(long address, int stride, DataType type, int rows, boolean widened) {
    if (Types.big(type)) {
      return bigs(address, stride, rows, type);
    }
    if (Types.bytes(type)) {
      byte[] bytes = Heap.bytes(Math.multiplyExact(rows, stride));
      Memory.copy(address, bytes, 0, bytes.length);
      int[] offsets = Heap.ints(rows + 1);
      for (int i = 0; i <= rows; i++) {
        offsets[i] = i * stride;
      }
      return new Values.Strings(bytes, offsets, false, null);
    }
    if (type.isFloat() && stride == 2) {
      return Loops.doubleRows(
          rows,
          false,
          PlainType.FLOAT64,
          i -> Float.intBitsToFloat(Memory.getShort(address + 2L * i) << 16));
    }
    NumberBuffer numbers = NumberMemory.buffer(type, stride, rows);
    if (stride > Long.BYTES) {
      NumberMemory.loadLowWords(address, stride, numbers);
    } else {
      NumberMemory.load(address, numbers, 0, rows);
    }
    if (widened) {
      int wide = type.isFloat() ? NumberBuffer.FLOAT64 : NumberBuffer.INT64;
      numbers = Loops.copy(numbers, NumberBuffer.allocate(wide, rows));
    }
    return type.isFloat() ? new Values.Doubles(numbers, null) : new Values.Longs(numbers, null);
  }

  private static Values bigs(long address, int stride, int rows, DataType type) {
    long[] words = WideIntegers.allocate(rows);
    long beyond = 0;
    for (int i = 0; i < rows; i++) {
      long at = address + (long) stride * i;
      long high = Memory.getLong(at + 8);
      words[2 * i] = Memory.getLong(at);
      words[2 * i + 1] = high;

      if (stride > 16) {
        beyond |= (Memory.getLong(at + 16) ^ high >> 63) | (Memory.getLong(at + 24) ^ high >> 63);
      }
    }
    if (beyond == 0) {
      return Values.Bigs.wrapped(words, type, false);
    }
    BigInteger[] values = new BigInteger[rows];
    for (int i = 0; i < rows; i++) {
      values[i] = big(address + (long) stride * i, stride, Types.signed(type));
    }
    return new Values.Bigs(values, false, null);
  }

  /** Whether what is stored in a few bytes has a sign. */
  public static boolean signed(DataType type) {
    return type instanceof PlainType
        ? type.isSignedInteger() || type == PlainType.DATE32 || type == PlainType.TIME
        : !type.isDateTime();
  }

  private static BigInteger big(long address, int size, boolean signed) {
    byte[] bytes = Heap.bytes(size);
    for (int i = 0; i < size; i++) {
      bytes[size - 1 - i] = Memory.getByte(address + i);
    }
    return signed ? new BigInteger(bytes) : new BigInteger(1, bytes);
  }
}
