package io.coppice.parts.skip;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.format.SingleValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/**
 * Values of a type one behind the other, as in a block of a set index.
 *
 * <pre>
 *   8 bytes          1, per LowCardinality in the type at any depth
 *   numbers          as they are
 *   String           each with its size before it
 *   Nullable         a byte per row, 1 for NULL; then what all slots hold
 *   Array, Map       where each ends, 8 bytes; then all elements, of a Map all keys and all values
 *   Tuple            element after element; one without elements a byte '0' per row
 *   LowCardinality   nothing if there are no rows; else 8 bytes: 0x600 + log2 of the width of an index; 8
 *                    bytes: count of keys; keys, in order of appearance behind NULL's and the default; 8
 *                    bytes: count of rows; an index per row
 * </pre>
 *
 * <p>Stateless; vectors are borrowed, of the type's Arrow mapping without dictionaries.
 */
final class BulkValues {
  private static final int DICTIONARY_FLAGS = 0x600;
  private static final int EMPTY_TUPLE = '0';

  private BulkValues() {}

  /** Appends the rows of these numbers. */
  static void write(ByteWriter out, DataType type, FieldVector vector, int[] rows) {
    if (type.contains(DataType::isSemiStructured)) {
      EncodedValues.write(out, type, vector, rows);
      return;
    }
    for (int i = dictionaries(type); i > 0; i--) {
      out.u64(1);
    }
    writeValues(out, type, vector, rows);
  }

  /**
   * Reads {@code count} rows and sets the value count.
   *
   * @throws EngineException INCORRECT_DATA and those of {@link ByteReader}
   */
  static void read(ByteReader in, DataType type, FieldVector vector, int count) {
    if (type.contains(DataType::isSemiStructured)) {
      EncodedValues.read(in, type, vector, count);
      return;
    }
    for (int i = dictionaries(type); i > 0; i--) {
      long version = in.u64();
      if (version != 1) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "%s has a dictionary of version %s before offset %s, expected version 1; the file is damaged, so restore the part from a replica or a backup",
            in.name(),
            version,
            in.offset());
      }
    }
    readValues(in, type, vector, count);
  }

  /** How many LowCardinality there are in a type. */
  private static int dictionaries(DataType given) {
    DataType type = given.storage();
    return type.isLowCardinality()
        ? 1
        : type.children().stream().mapToInt(BulkValues::dictionaries).sum();
  }

  private static void writeValues(ByteWriter out, DataType type, FieldVector vector, int[] rows) {
    Runnable write =
        switch (type.structure()) {
          case ALIAS -> () -> writeValues(out, type.storage(), vector, rows);
          case LOW_CARDINALITY ->
              () -> writeLowCardinality(out, (DataType.LowCardinalityType) type, vector, rows);
          case NULLABLE -> () -> writeNullable(out, type.withoutNullable(), vector, rows);
          case ARRAY ->
              () ->
                  writeList(out, ((DataType.ArrayType) type).element(), (ListVector) vector, rows);
          case MAP ->
              () -> writeList(out, ((DataType.MapType) type).entry(), (ListVector) vector, rows);
          case TUPLE -> () -> writeTuple(out, type.children(), (StructVector) vector, rows);
          case SCALAR, AGGREGATE, OPAQUE, VARIANT, DYNAMIC, JSON ->
              () -> writeLeaves(out, SingleValue.of(type, vector), rows);
        };
    write.run();
  }

  private static void writeNullable(
      ByteWriter out, DataType inner, FieldVector vector, int[] rows) {
    for (int row : rows) {
      out.u8(vector.isNull(row) ? 1 : 0);
    }
    writeValues(out, inner, vector, rows); // what the slots under NULL hold, too
  }

  private static void writeList(ByteWriter out, DataType element, ListVector list, int[] rows) {
    writeValues(out, element, list.getDataVector(), writeEnds(out, list, rows));
  }

  private static void writeTuple(
      ByteWriter out, List<DataType> elements, StructVector struct, int[] rows) {
    for (int i = 0; i < rows.length && elements.isEmpty(); i++) {
      out.u8(EMPTY_TUPLE);
    }
    for (int i = 0; i < elements.size(); i++) {
      writeValues(out, elements.get(i), (FieldVector) struct.getChildByOrdinal(i), rows);
    }
  }

  private static void writeLeaves(ByteWriter out, SingleValue value, int[] rows) {
    for (int row : rows) {
      value.write(out, row);
    }
  }

  /** Writes where the lists end, and returns the numbers of their elements. */
  private static int[] writeEnds(ByteWriter out, ListVector list, int[] rows) {
    int size = 0;
    for (int row : rows) {
      size += list.getElementEndIndex(row) - list.getElementStartIndex(row);
      out.u64(size);
    }
    int[] all = Heap.ints(size);
    int at = 0;
    for (int row : rows) {
      for (int i = list.getElementStartIndex(row); i < list.getElementEndIndex(row); i++) {
        all[at++] = i;
      }
    }
    return all;
  }

  private static void writeLowCardinality(
      ByteWriter out, DataType.LowCardinalityType low, FieldVector vector, int[] rows) {
    if (rows.length == 0) {
      return;
    }
    boolean nullable = low.nullable();
    DataType type = low.bare();
    SingleValue value = SingleValue.of(type, vector);
    byte[] zero = type.widthBytes() > 0 ? new byte[type.widthBytes()] : new byte[] {0};
    Map<ByteBuffer, Integer> indexes = new LinkedHashMap<>();
    indexes.put(ByteBuffer.wrap(zero), nullable ? 1 : 0);
    int[] index = Heap.ints(rows.length);
    ByteWriter key = new ByteWriter();
    for (int i = 0; i < rows.length; i++) {
      if (vector.isNull(rows[i])) {
        continue; // index 0
      }
      key.clear();
      value.write(key, rows[i]);
      int next = indexes.size() + (nullable ? 1 : 0);
      Integer known = indexes.putIfAbsent(ByteBuffer.wrap(key.toByteArray()), next);
      index[i] = known == null ? next : known;
    }
    int keyCount = indexes.size() + (nullable ? 1 : 0);
    int log = keyCount <= 1 << 8 ? 0 : keyCount <= 1 << 16 ? 1 : 2;
    out.u64(DICTIONARY_FLAGS + log).u64(keyCount);
    if (nullable) {
      out.bytes(zero);
    }
    indexes.keySet().forEach(each -> out.bytes(each.array()));
    out.u64(rows.length);
    for (int each : index) {
      switch (log) {
        case 0 -> out.u8(each);
        case 1 -> out.u16(each);
        default -> out.u32(each);
      }
    }
  }

  /** Reads keys and indexes into a vector of values. */
  private static void readLowCardinality(
      ByteReader in, DataType.LowCardinalityType low, FieldVector vector, int count) {
    if (count == 0) {
      return;
    }
    boolean nullable = low.nullable();
    DataType type = low.bare();
    long flags = in.u64();
    long keyCount = in.u64();
    boolean known = (flags & ~0xffL) == DICTIONARY_FLAGS && (flags & 0xff) <= 2;
    if (!known || keyCount <= 0 || keyCount > in.remaining()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "%s has an invalid dictionary, with flags %x and %s keys, before offset %s; the file is damaged, so restore the part from a replica or a backup",
          in.name(),
          flags,
          Long.toUnsignedString(keyCount),
          in.offset());
    }
    List<byte[]> keys = new ArrayList<>((int) keyCount);
    for (long i = 0; i < keyCount; i++) {
      keys.add(
          type.widthBytes() > 0
              ? in.bytes(type.widthBytes())
              : new ByteWriter().string(in.stringBytes(in.remaining())).toByteArray());
    }
    long rowCount = in.u64();
    SingleValue value = SingleValue.of(type, vector);
    for (int row = 0; row < count; row++) {
      int index = (flags & 0xff) == 0 ? in.u8() : (flags & 0xff) == 1 ? in.u16() : in.u32();
      if (rowCount != count || index < 0 || index >= keyCount) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "%s: the dictionary index %s is beyond the %s keys, at row %s of %s; the file is damaged, so restore the part from a replica or a backup",
            in.name(),
            index,
            keyCount,
            row,
            rowCount);
      }
      value.read(new ByteReader(keys.get(index), in.name()), row);
      if (nullable && index == 0) {
        BitVectorHelper.unsetBit(vector.getValidityBuffer(), row);
      }
    }
    vector.setValueCount(count);
  }

  private static void readValues(ByteReader in, DataType type, FieldVector vector, int count) {
    Runnable read =
        switch (type.structure()) {
          case ALIAS -> () -> readValues(in, type.storage(), vector, count);
          case LOW_CARDINALITY ->
              () -> readLowCardinality(in, (DataType.LowCardinalityType) type, vector, count);
          case NULLABLE -> () -> readNullable(in, type.withoutNullable(), vector, count);
          case ARRAY ->
              () -> readList(in, ((DataType.ArrayType) type).element(), (ListVector) vector, count);
          case MAP ->
              () -> readList(in, ((DataType.MapType) type).entry(), (ListVector) vector, count);
          case TUPLE -> () -> readTuple(in, type.children(), (StructVector) vector, count);
          case SCALAR, AGGREGATE, OPAQUE, VARIANT, DYNAMIC, JSON ->
              () -> readLeaves(in, type, vector, count);
        };
    read.run();
  }

  private static void readNullable(ByteReader in, DataType inner, FieldVector vector, int count) {
    byte[] nulls = in.bytes(count);
    readValues(in, inner, vector, count);
    for (int row = 0; row < count; row++) {
      if (nulls[row] != 0) {
        BitVectorHelper.unsetBit(vector.getValidityBuffer(), row);
      }
    }
  }

  private static void readList(ByteReader in, DataType element, ListVector list, int count) {
    readValues(in, element, list.getDataVector(), readEnds(in, list, count));
    list.setValueCount(count);
  }

  private static void readTuple(
      ByteReader in, List<DataType> elements, StructVector struct, int count) {
    for (int i = 0; i < elements.size(); i++) {
      readValues(in, elements.get(i), (FieldVector) struct.getChildByOrdinal(i), count);
    }
    if (elements.isEmpty()) {
      in.bytes(count);
    }
    define(struct, count);
    struct.setValueCount(count);
  }

  private static void readLeaves(ByteReader in, DataType type, FieldVector vector, int count) {
    SingleValue value = SingleValue.of(type, vector);
    for (int row = 0; row < count; row++) {
      value.read(in, row);
    }
    vector.setValueCount(count);
  }

  private static void define(StructVector struct, int count) {
    while (count > struct.getValueCapacity()) {
      struct.reAlloc();
    }
    for (int row = 0; row < count; row++) {
      struct.setIndexDefined(row);
    }
  }

  /** Reads where lists end into the vector, and returns the count of elements. */
  private static int readEnds(ByteReader in, ListVector list, int count) {
    long before = 0;
    for (int row = 0; row < count; row++) {
      long end = in.u64();
      if (end < before || end > in.remaining()) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "%s has an array with the impossible end %s, after one that ends at element %s; the file is damaged, so restore the part from a replica or a backup",
            in.name(),
            Long.toUnsignedString(end),
            before);
      }
      list.startNewValue(row);
      list.endValue(row, (int) (end - before));
      before = end;
    }
    return (int) before;
  }
}
