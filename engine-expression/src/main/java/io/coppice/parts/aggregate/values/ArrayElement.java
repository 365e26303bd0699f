package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.GrowingColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.state.StateLayout;
import io.coppice.parts.table.ArrowMapping;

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
  public void readMember(ByteReader from, GrowingColumn to) {
    if (!uncounted()) {
      read(from, to);
      return;
    }
    int size = from.count("bytes of an element", from.remaining());
    DataType element = ArrowMapping.listElement(type).withoutLowCardinality();
    memory.clear();
    memory.u64(size / element.widthBytes()).bytes(from.bytes(size), 0, size);
    take(type, new ByteReader(memory.array(), 0, memory.size(), "an element", 0), to);
  }

  /** Reads an element to the end of a column. */
  public void read(ByteReader from, GrowingColumn to) {
    if (!sized) {
      take(type, from, to);
      return;
    }
    int size = from.count("bytes of an element", from.remaining());
    if (type == PlainType.STRING) {
      bytes(from, size, to);
    } else {
      take(type, from, to);
    }
  }

  public void skip(ByteReader from) {
    from.skip(sized ? from.count("bytes of an element", from.remaining()) : type.widthBytes());
  }

  /** The inverse of {@link MemoryBytes}. */
  private static void take(DataType given, ByteReader from, GrowingColumn to) {
    DataType type = given.bare();
    if (given.withoutLowCardinality().nullable() && from.u8() != 0 || type == PlainType.NOTHING) {
      to.addDefault();
    } else if (type.isTuple()) {
      for (int i = 0; i < type.children().size(); i++) {
        take(type.children().get(i), from, to.child(i));
      }
      to.endRow();
    } else if (type.isContainer()) {
      for (int left = NumberVectors.count(from); left > 0; left--) {
        take(ArrowMapping.listElement(type), from, to.child(0));
      }
      to.endRow();
    } else if (type.widthBytes() > 0) {
      bytes(from, type.widthBytes(), to);
    } else {
      long size = from.u64();
      if (size <= 0 || size > from.remaining()) {
        from.skip(Long.MAX_VALUE);
      }
      bytes(from, (int) size - 1, to);
      from.skip(1);
    }
  }

  private static void bytes(ByteReader from, int size, GrowingColumn to) {
    to.addBytes(from.bytes(size), 0, size);
  }
}
