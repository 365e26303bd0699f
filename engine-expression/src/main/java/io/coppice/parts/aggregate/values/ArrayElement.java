package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.state.StateLayout;
import io.coppice.parts.table.ArrowMapping;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * An element of a state of {@code groupArray}.
 *
 * <pre>
 *   most numbers and dates   their bytes
 *   String                   size (variable length), bytes
 *   all else                 size (variable length), then as ClickHouse has values in its memory:
 *     strings                UInt64 size with the zero byte after them, bytes, 0
 *     arrays, maps           UInt64 count, elements
 *     Nullable               1 byte, 1 for NULL; the value only if it is 0
 *     tuples                 elements
 * </pre>
 *
 * <p>Confined to one thread.
 */
public final class ArrayElement {
  private final DataType type;
  private final boolean sized;
  private final ByteWriter memory = new ByteWriter();

  private ArrayElement(DataType type, boolean sized) {
    this.type = type;
    this.sized = sized;
  }

  public static ArrayElement of(DataType type) {
    TypePredicates.requireSerializable(type);
    return new ArrayElement(type, !StateLayout.keptPlain(type));
  }

  /** Whether an element begins with its size. */
  boolean sized() {
    return sized;
  }

  /** Writes the rows of a column as elements. */
  public MemoryBytes elements(BatchColumn column) {
    MemoryBytes values =
        type == PlainType.STRING
            ? MemoryBytes.withoutSize(type, column)
            : MemoryBytes.of(type, column);
    if (!sized) {
      return values;
    }
    return (row, to) -> {
      memory.clear();
      values.write(row, memory);
      to.varUInt(memory.size()).bytes(memory.array(), 0, memory.size());
    };
  }

  /** Writes the bytes that the rows of a column are known by in a set, without their size. */
  public MemoryBytes members(BatchColumn column) {
    return type == PlainType.STRING || uncounted()
        ? MemoryBytes.withoutSize(type, column)
        : MemoryBytes.of(type, column);
  }

  /** Whether values are arrays of fixed-size elements: in a set their size tells their count. */
  private boolean uncounted() {
    return type instanceof ArrayType array
        && !array.element().nullable()
        && array.element().bare() != PlainType.NOTHING
        && array.element().bare().widthBytes() > 0;
  }

  /** As {@link #read}, of a member of a set: its size, and what {@link #members} has given. */
  public void readMember(ByteReader from, FieldVector vector, int row) {
    if (!uncounted()) {
      read(from, vector, row);
      return;
    }
    int size = from.count("bytes of an element", from.remaining());
    DataType element = ArrowMapping.listElement(type).withoutLowCardinality();
    memory.clear();
    memory.u64(size / element.widthBytes()).bytes(from.bytes(size), 0, size);
    take(type, new ByteReader(memory.array(), 0, memory.size(), "an element", 0), vector, row);
  }

  /** Reads an element to row {@code row} of a vector that has been filled up to there. */
  public void read(ByteReader from, FieldVector vector, int row) {
    if (!sized) {
      take(type, from, vector, row);
      return;
    }
    int size = from.count("bytes of an element", from.remaining());
    if (type == PlainType.STRING) {
      string(from, size, vector, row);
    } else {
      take(type, from, vector, row);
    }
  }

  public void skip(ByteReader from) {
    from.skip(sized ? from.count("bytes of an element", from.remaining()) : type.widthBytes());
  }

  /** The inverse of {@link MemoryBytes}, to a vector that has been filled up to that row. */
  private static void take(DataType given, ByteReader from, FieldVector vector, int row) {
    DataType type = given.storage();
    Vectors.reserve(vector, row + 1);
    if (type instanceof DataType.LowCardinalityType low) {
      take(low.inner(), from, vector, row);
    } else if (type instanceof NullableType nullable) {
      if (from.u8() != 0) {
        Defaults.of(type).append(vector, row);
      } else {
        take(nullable.inner(), from, vector, row);
        BitVectorHelper.setBit(vector.getValidityBuffer(), row);
      }
    } else if (vector instanceof BitVector) {
      BitVectorHelper.setValidityBit(vector.getDataBuffer(), row, from.u8() & 1);
    } else if (vector instanceof BaseFixedWidthVector fixed) {
      fixed(type, from, fixed, row);
    } else if (vector instanceof BaseVariableWidthVector) {
      long size = from.u64();
      if (size <= 0 || size > from.remaining()) {
        from.skip(Long.MAX_VALUE);
      }
      string(from, (int) size - 1, vector, row);
      from.skip(1);
    } else if (vector instanceof ListVector list) {
      long count = from.u64();
      if (count < 0 || count > from.remaining()) {
        from.skip(Long.MAX_VALUE);
      }
      int begin = row == 0 ? 0 : Memory.getInt(Vectors.offsets(vector) + row * 4L);
      for (int i = 0; i < count; i++) {
        take(ArrowMapping.listElement(type), from, list.getDataVector(), begin + i);
      }
      Memory.putInt(Vectors.offsets(vector) + row * 4L, begin);
      Memory.putInt(Vectors.offsets(vector) + row * 4L + 4, begin + (int) count);
    } else {
      List<FieldVector> children = vector.getChildrenFromFields();
      for (int i = 0; i < children.size(); i++) {
        take(((TupleType) type).elements().get(i).type(), from, children.get(i), row);
      }
    }
  }

  private static void fixed(DataType type, ByteReader from, BaseFixedWidthVector vector, int row) {
    int width = type.widthBytes();
    int stride = vector.getTypeWidth();
    byte[] bytes = from.bytes(width);
    long at = Vectors.data(vector) + (long) row * stride;
    Memory.copy(bytes, 0, at, width);
    if (width < stride) { // decimals are wider in vectors, and dates
      boolean negative = type.isDecimal() && bytes[width - 1] < 0;
      Memory.fill(at + width, stride - width, (byte) (negative ? -1 : 0));
    }
  }

  private static void string(ByteReader from, int size, FieldVector vector, int row) {
    byte[] bytes = from.bytes(size);
    Vectors.reserve(vector, row + 1);
    int begin = row == 0 ? 0 : Memory.getInt(Vectors.offsets(vector) + row * 4L);
    Vectors.reserveBytes((BaseVariableWidthVector) vector, begin + (long) size, "a state");
    Memory.copy(bytes, 0, Vectors.data(vector) + begin, size);
    Memory.putInt(Vectors.offsets(vector) + row * 4L, begin);
    Memory.putInt(Vectors.offsets(vector) + row * 4L + 4, begin + size);
  }
}
