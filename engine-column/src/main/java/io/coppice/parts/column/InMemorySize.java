package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import io.coppice.base.table.BytesTable;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.DataType.LowCardinalityType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * Bytes that ClickHouse counts for a column in its memory, by which it sizes granules and chooses
 * Wide or Compact: fixed widths as they are, a string with 8 bytes for its offset, an array
 * likewise, a byte per row for NULL flags, LowCardinality as its indexes and dictionary.
 *
 * <p>Stateless; any thread may call it.
 */
public final class InMemorySize {
  private InMemorySize() {}

  /**
   * Bytes of a column of a part, whose rows are some of those of a block. Parts of one block share
   * the block's dictionaries of LowCardinality, but for those within arrays; what is shared is not
   * counted.
   *
   * @param rows of the part
   * @param block the column before the block was split
   * @param indexBytes filled with what was found out about the block's dictionaries, which are
   *     looked at once for all its parts; threads may share it if it is made for that
   */
  public static long ofSplit(
      FieldVector vector,
      DataType given,
      int rows,
      FieldVector block,
      int blockRows,
      Map<FieldVector, Long> indexBytes) {
    DataType type = given.storage();
    if (rows == blockRows) {
      return of(vector, type, rows);
    }
    if (type instanceof TupleType t) {
      long sum = 0;
      for (int i = 0; i < t.elements().size(); i++) {
        sum +=
            ofSplit(
                vector.getChildrenFromFields().get(i),
                t.elements().get(i).type(),
                rows,
                block.getChildrenFromFields().get(i),
                blockRows,
                indexBytes);
      }
      return sum;
    }
    if (type instanceof LowCardinalityType t) {
      return rows
          * indexBytes.computeIfAbsent(block, b -> dictionary(b, t, 0, blockRows).indexBytes());
    }
    return of(vector, type, rows);
  }

  /** Bytes of rows [0, rows) of a finished vector. */
  public static long of(FieldVector vector, DataType type, int rows) {
    return of(vector, type, rows, SharedDictionaries.NONE);
  }

  /** The same of a column some of whose dictionaries are shared, which are not counted. */
  public static long of(FieldVector vector, DataType type, int rows, SharedDictionaries shared) {
    return ofFiltered(vector, type, rows, vector, rows, shared);
  }

  /** Bytes of the rows that a filter has left of a column. They keep its dictionaries. */
  public static long ofFiltered(
      FieldVector vector,
      DataType type,
      int rows,
      FieldVector whole,
      int wholeRows,
      SharedDictionaries shared) {
    return of(
        new Rows(vector, 0, rows),
        new Rows(whole, 0, wholeRows),
        type,
        new SharedDictionaries.Cursor(shared));
  }

  private record Rows(FieldVector vector, int from, int to) {
    Rows element(int index) {
      return new Rows(vector.getChildrenFromFields().get(index), from, to);
    }

    /** The elements of lists, of which there is at least one. */
    Rows ofLists() {
      ListVector list = (ListVector) vector;
      long offsets = Vectors.offsets(list);
      return new Rows(
          list.getDataVector(),
          Memory.getInt(offsets + from * 4L),
          Memory.getInt(offsets + to * 4L));
    }
  }

  /**
   * @param whole the rows whose values are in the dictionaries
   */
  private static long of(Rows some, Rows whole, DataType type, SharedDictionaries.Cursor shared) {
    long rows = (long) some.to - some.from;
    return switch (type.structure()) {
      // Not ClickHouse's count, which grows with the paths that a row lacks.
      case VARIANT, DYNAMIC, JSON -> rows == 0 ? 0 : rows * 8 + stringBytes(some);
      case SCALAR, AGGREGATE, OPAQUE ->
          type == PlainType.STRING && rows > 0
              ? rows * 8 + stringBytes(some)
              : rows * type.widthBytes() + lengthBytes(type);
      case ALIAS -> of(some, whole, type.storage(), shared);
      case NULLABLE -> rows + of(some, whole, type.withoutNullable(), shared);
      case LOW_CARDINALITY -> {
        int indexBytes = shared.next();
        if (indexBytes > 0) {
          yield rows * indexBytes;
        }
        Dictionary dictionary =
            dictionary(whole.vector, (LowCardinalityType) type, whole.from, whole.to);
        yield rows * dictionary.indexBytes() + dictionary.sizeBytes();
      }
      case TUPLE -> {
        List<DataType.Element> elements = ((TupleType) type).elements();
        long sum = 0;
        for (int i = 0; i < elements.size(); i++) {
          sum += of(some.element(i), whole.element(i), elements.get(i).type(), shared);
        }
        yield sum;
      }
      case ARRAY -> ofLists(some, whole, ((ArrayType) type).element(), shared);
      case MAP -> ofLists(some, whole, ((MapType) type).entry(), shared);
    };
  }

  /** A column of FixedString holds the length of its values. */
  private static int lengthBytes(DataType type) {
    return type instanceof FixedStringType ? Long.BYTES : 0;
  }

  private static long ofLists(
      Rows some, Rows whole, DataType element, SharedDictionaries.Cursor shared) {
    return some.from == some.to
        ? 0
        : (some.to - some.from) * 8L + of(some.ofLists(), whole.ofLists(), element, shared);
  }

  private static long stringBytes(Rows rows) {
    long offsets = Vectors.offsets(rows.vector);
    return Memory.getInt(offsets + rows.to * 4L) - (long) Memory.getInt(offsets + rows.from * 4L);
  }

  /** Bytes of the dictionary of some values, and of each index into it. */
  private record Dictionary(long sizeBytes, long indexBytes) {}

  private static Dictionary dictionary(
      FieldVector vector, LowCardinalityType type, int from, int to) {
    int fixed = type.bare().widthBytes();
    boolean floating = type.bare().isFloat();
    BytesTable keys = new BytesTable();
    RecentKeys recent = new RecentKeys();
    long data = Vectors.data(vector);
    long end = data + vector.getDataBuffer().capacity();
    long offsets = fixed == 0 ? Vectors.offsets(vector) : 0;
    int stride = vector instanceof BaseFixedWidthVector f ? f.getTypeWidth() : 0;
    boolean nulls = vector.getField().isNullable() && vector.getNullCount() > 0;
    for (int row = from; row < to; row++) {
      if (nulls && vector.isNull(row)) {
        continue;
      }
      long at;
      int size;
      if (fixed == 0) {
        int begin = Memory.getInt(offsets + row * 4L);
        at = data + begin;
        size = Memory.getInt(offsets + row * 4L + 4) - begin;
      } else if (stride > 0) {
        at = data + (long) row * stride;
        size = Math.min(fixed, stride);
      } else {
        return new Dictionary(2, 1);
      }
      long packed = RecentKeys.packed(at, size, end);
      if (packed != 0 && recent.find(packed) >= 0) {
        continue;
      }
      if (isDefault(at, size) || floating && LowCardinality.isMinusZero(at, size)) {
        continue; // a key that is always there
      }
      keys.number(at, size);
      if (packed != 0) {
        recent.put(packed, 0);
      }
    }
    // The default, and NULL before it.
    int always = type.nullable() ? 2 : 1;
    long count = (long) keys.count() + always;
    long index = count < 1 << 8 ? 1 : count < 1 << 16 ? 2 : 4;
    long size = keys.offset(keys.count()) + (fixed == 0 ? count * 8L : (long) always * fixed);
    return new Dictionary(size + lengthBytes(type.bare()), index);
  }

  private static boolean isDefault(long at, int size) {
    for (int i = 0; i < size; i++) {
      if (Memory.getByte(at + i) != 0) {
        return false;
      }
    }
    return true;
  }
}
