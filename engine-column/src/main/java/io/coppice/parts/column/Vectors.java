package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;
import org.apache.arrow.vector.ipc.message.ArrowFieldNode;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;

/**
 * What the encodings need of Arrow vectors: room for rows, raw addresses, and closing a vector that
 * was filled by address. A vector being filled is used like an array: rows [0, n) hold values,
 * {@link #finish} makes it a readable vector of n rows.
 *
 * <p>Stateless; a vector belongs to one thread while it is filled.
 */
public final class Vectors {
  /** Most bytes that one variable-width vector can hold: its offsets are 32 bit. */
  public static final long MOST_BYTES = Integer.MAX_VALUE - 8L;

  /** Arrow makes the first buffers of a vector for so many rows at most, and fills them slowly. */
  private static final int MAX_FIRST_ROWS = 64;

  private Vectors() {}

  /** Makes room for {@code rows} rows, keeping those that are there. */
  public static void reserve(FieldVector vector, int rows) {
    if (vector instanceof NullVector) {
      return;
    }
    if (vector instanceof StructVector struct) {
      reserveOwn(struct, rows);
      for (FieldVector child : struct.getChildrenFromFields()) {
        reserve(child, rows);
      }
      return;
    }
    if (vector instanceof ListVector list) {
      if (list.getOffsetBuffer().capacity() == 0) {
        list.setInitialCapacity(Math.min(Math.max(rows, 1), MAX_FIRST_ROWS), 1);
        list.allocateNew();
      }
      if (list.getOffsetBuffer().capacity() < (rows + 1L) * 4
          || list.getValidityBuffer().capacity() < (rows + 7L) / 8) {
        growList(list, rows);
      }
      return;
    }
    if (vector instanceof BaseFixedWidthVector fixed && vector.getValueCapacity() < rows) {
      reserveFixed(fixed, rows);
      return;
    }
    if (vector instanceof BaseVariableWidthVector variable && variable.getValueCapacity() == 0) {
      int first = variable.getField().isNullable() ? rows : Math.min(rows, MAX_FIRST_ROWS);
      variable.allocateNew(Math.max(rows, 8) * 8L, Math.max(first, 8));
    }
    if (vector instanceof BaseVariableWidthVector variable
        && variable.getValueCapacity() < rows
        && !variable.getField().isNullable()) {
      growOffsets(variable, rows);
      return;
    }
    while (vector.getValueCapacity() < rows) {
      if (vector instanceof BaseVariableWidthVector variable) {
        variable.reallocValidityAndOffsetBuffers();
      } else {
        vector.reAlloc();
      }
    }
  }

  /**
   * Arrow fills what is new with zeros. Where no row can be NULL all rows are written anyway, and
   * filling costs as much as reading them.
   */
  private static void reserveFixed(BaseFixedWidthVector vector, int rows) {
    int before = vector.getValueCapacity();
    int width = vector.getTypeWidth();
    if (vector.getField().isNullable() || width == 0 || vector.getNullCount() > 0) {
      long grown = Math.max(Math.max(rows, 8), 2L * before);
      if (width > 0 && grown * width <= MOST_BYTES) {
        growZeroed(vector, (int) grown);
      } else if (before == 0) {
        vector.allocateNew(Math.max(rows, 8));
      }
      while (vector.getValueCapacity() < rows) {
        vector.reAlloc();
      }
      return;
    }
    long capacity = Math.max(Math.max(rows, 8), 2L * before);
    if (capacity * width > MOST_BYTES) {
      capacity = rows;
    }
    BufferAllocator allocator = vector.getAllocator();
    int valueCount = vector.getValueCount();
    ArrowBuf validity = allocator.buffer((capacity + 7) / 8);
    try (ArrowBuf data = allocator.buffer(capacity * width)) {
      validity.setOne(0, (capacity + 7) / 8);
      if (before > 0) {
        Memory.copy(
            vector.getDataBuffer().memoryAddress(), data.memoryAddress(), (long) before * width);
      }
      // Neither all rows nor none are said to be NULL: then Arrow takes the buffer as it is.
      vector.loadFieldBuffers(new ArrowFieldNode(Math.max(rows, 8), 1), List.of(validity, data));
      vector.setValueCount(valueCount);
    } finally {
      validity.close();
    }
  }

  /** As Arrow's reallocation, which fills several times more slowly. */
  private static void growZeroed(BaseFixedWidthVector vector, int rows) {
    int valueCount = vector.getValueCount();
    BufferAllocator allocator = vector.getAllocator();
    try (ArrowBuf validity = allocator.buffer((rows + 7L) / 8);
        ArrowBuf data = allocator.buffer((long) rows * vector.getTypeWidth())) {
      copyAndZero(vector.getValidityBuffer(), validity);
      copyAndZero(vector.getDataBuffer(), data);
      vector.loadFieldBuffers(new ArrowFieldNode(rows, 1), List.of(validity, data));
      vector.setValueCount(valueCount);
    }
  }

  private static void copyAndZero(ArrowBuf from, ArrowBuf to) {
    long copied = Math.min(from.capacity(), to.capacity());
    Memory.copy(from.memoryAddress(), to.memoryAddress(), copied);
    Memory.fill(to.memoryAddress() + copied, to.capacity() - copied, (byte) 0);
  }

  /** As {@link #reserveFixed}: what is new of the offsets is written before it is read. */
  private static void growOffsets(BaseVariableWidthVector vector, int rows) {
    int before = vector.getValueCapacity();
    long capacity = Math.max(rows, Math.min(2L * before, Integer.MAX_VALUE / 8));
    BufferAllocator allocator = vector.getAllocator();
    int valueCount = vector.getValueCount();
    int lastSet = vector.getLastSet();
    ArrowBuf validity = allocator.buffer((capacity + 7) / 8);
    try (ArrowBuf offsets = allocator.buffer((capacity + 1) * 4);
        ArrowBuf data = vector.getDataBuffer()) {
      data.getReferenceManager().retain(); // the vector lets go of it before it takes it again
      validity.setOne(0, (capacity + 7) / 8);
      Memory.copy(
          vector.getOffsetBuffer().memoryAddress(), offsets.memoryAddress(), (before + 1L) * 4);
      vector.loadFieldBuffers(new ArrowFieldNode(rows, 1), List.of(validity, offsets, data));
      vector.setLastSet(valueCount - 1);
      vector.setValueCount(valueCount);
      vector.setLastSet(lastSet);
    } finally {
      validity.close();
    }
  }

  /**
   * Makes room for {@code rows} rows in what a struct has besides its children. To be called before
   * its children are filled for the first time: a struct's first allocation empties them.
   */
  static void reserveOwn(FieldVector vector, int rows) {
    StructVector struct = (StructVector) vector;
    if (struct.getValidityBuffer().capacity() == 0) {
      struct.setInitialCapacity(Math.min(Math.max(rows, 8), MAX_FIRST_ROWS));
      struct.allocateNew();
    }
    if (struct.getValidityBuffer().capacity() < (rows + 7L) / 8) {
      try (ArrowBuf validity = grownValidity(struct, rows)) {
        struct.loadFieldBuffers(keepingBuffers(struct), List.of(validity));
      }
    }
  }

  /** Unlike Arrow's reallocation, it leaves the elements alone and the new offsets unwritten. */
  private static void growList(ListVector list, int rows) {
    int lastSet = list.getLastSet();
    try (ArrowBuf validity = grownValidity(list, rows);
        ArrowBuf offsets = grown(list, list.getOffsetBuffer(), (rows + 1L) * 4)) {
      list.loadFieldBuffers(keepingBuffers(list), List.of(validity, offsets));
      list.setLastSet(lastSet);
    }
  }

  /** Neither all rows nor none are said to be NULL, so Arrow takes a validity buffer as it is. */
  private static ArrowFieldNode keepingBuffers(FieldVector vector) {
    return new ArrowFieldNode(vector.getValueCount(), -1);
  }

  private static ArrowBuf grownValidity(FieldVector vector, int rows) {
    long before = vector.getValidityBuffer().capacity();
    ArrowBuf validity = grown(vector, vector.getValidityBuffer(), (rows + 7L) / 8);
    Memory.fill(validity.memoryAddress() + before, validity.capacity() - before, (byte) 0);
    return validity;
  }

  /** A copy of a vector's buffer with room for so many bytes. The caller closes it. */
  private static ArrowBuf grown(FieldVector vector, ArrowBuf buffer, long sizeBytes) {
    long before = buffer.capacity();
    ArrowBuf larger =
        vector
            .getAllocator()
            .buffer(sizeBytes <= before ? before : Math.max(sizeBytes, 2 * before));
    Memory.copy(buffer.memoryAddress(), larger.memoryAddress(), before);
    return larger;
  }

  /** Makes room for {@code sizeBytes} bytes of values in all. */
  public static void reserveBytes(BaseVariableWidthVector vector, long sizeBytes, String place) {
    if (sizeBytes > MOST_BYTES) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "%s: the strings of one batch take %d bytes, but at most %d fit; read fewer rows"
              + " at once, as with a lower max_block_size",
          place,
          sizeBytes,
          MOST_BYTES);
    }
    if (vector.getDataBuffer().capacity() < sizeBytes) {
      vector.reallocDataBuffer(sizeBytes);
    }
  }

  /** Where the strings or elements of the rows before {@code row} end, in a vector being filled. */
  public static int endBefore(FieldVector vector, int row) {
    if (row == 0) {
      Memory.putInt(offsets(vector), 0);
    }
    return Memory.getInt(offsets(vector) + row * 4L);
  }

  /**
   * Writes the offsets of so many sizes of 64 bits, which follow the offset {@code start}. False if
   * they do not fit into a vector; the offsets mean nothing then.
   */
  static boolean addSizes(byte[] sizes, int count, long start, long offsets) {
    Objects.checkFromIndexSize(0, count * 8L, sizes.length);
    long end = start;
    long bits = 0;
    for (int i = 0; i < count; i++) {
      long size = Memory.getLong(sizes, i * 8);
      bits |= size;
      end += size;
      Memory.putInt(offsets + i * 4L, (int) end);
    }
    return bits >>> 31 == 0 && end <= MOST_BYTES;
  }

  /** Puts {@code bytes[from, to)} at a row of a vector of strings being filled. */
  public static void putBytes(byte[] bytes, int from, int to, FieldVector vector, int row) {
    Objects.checkFromToIndex(from, to, bytes.length);
    BaseVariableWidthVector strings = (BaseVariableWidthVector) vector;
    if (strings.getValueCapacity() <= row) {
      reserve(vector, row + 1);
    }
    int start = endBefore(vector, row);
    long end = (long) start + to - from;
    if (end > Math.min(MOST_BYTES, strings.getDataBuffer().capacity())) {
      reserveBytes(strings, Math.max(end, Math.min(MOST_BYTES, 2 * end)), vector.getName());
    }
    Memory.copy(bytes, from, data(vector) + start, to - from);
    Memory.putInt(offsets(vector) + (row + 1) * 4L, (int) end);
  }

  /** A new vector of a type, whose rows {@code fill} puts there. The caller closes it. */
  public static FieldVector filled(
      DataType type, int rows, BufferAllocator allocator, Consumer<FieldVector> fill) {
    return filled(ArrowMapping.field("value", type), rows, allocator, fill);
  }

  static FieldVector filled(
      Field field, int rows, BufferAllocator allocator, Consumer<FieldVector> fill) {
    FieldVector vector = field.createVector(allocator);
    try {
      fill.accept(vector);
      finish(vector, rows);
      return vector;
    } catch (Throwable e) {
      vector.close();
      throw e;
    }
  }

  /** Makes {@code vector}, filled by address, a vector of {@code rows} readable rows. */
  public static void finish(FieldVector vector, int rows) {
    if (vector instanceof NullVector) {
      vector.setValueCount(rows);
      return;
    }
    reserve(vector, rows);
    if (!vector.getField().isNullable()) {
      setAllValid(vector, rows);
    }
    if (vector instanceof BaseVariableWidthVector variable) {
      variable.setLastSet(rows - 1);
    } else if (vector instanceof ListVector list) {
      list.setLastSet(rows - 1);
      finish(list.getDataVector(), rows == 0 ? 0 : list.getOffsetBuffer().getInt(rows * 4L));
    } else if (vector instanceof StructVector struct) {
      for (FieldVector child : struct.getChildrenFromFields()) {
        finish(child, rows);
      }
    }
    vector.setValueCount(rows);
  }

  /**
   * Makes {@code vector}, which is empty, arrays as long as those of {@code like}, their elements
   * the default of their type.
   */
  public static void fillArrays(FieldVector vector, DataType element, ListVector like, int rows) {
    ListVector list = (ListVector) vector;
    reserve(list, rows);
    long offsets = offsets(list);
    int end = 0;
    Memory.putInt(offsets, 0);
    for (int row = 0; row < rows; row++) {
      end += like.getElementEndIndex(row) - like.getElementStartIndex(row);
      Memory.putInt(offsets + (row + 1) * 4L, end);
    }
    Defaults.of(element).appendMissing(list.getDataVector(), 0, end);
    finish(list, rows);
  }

  /** Sets the validity bits of rows [0, rows). */
  static void setAllValid(FieldVector vector, int rows) {
    ArrowBuf validity = vector.getValidityBuffer();
    long bytes = (rows + 7L) / 8;
    if (bytes > 0) {
      validity.checkBytes(0, bytes);
      Memory.fill(validity.memoryAddress(), bytes, (byte) 0xFF);
    }
  }

  /** Sets the validity bits of rows [from, to), without touching others. */
  static void setValid(FieldVector vector, int from, int to) {
    fillBits(vector.getValidityBuffer().memoryAddress(), from, to, true);
  }

  /** Whether a row in [from, to) may be NULL. Arrow's count would read the flags of all rows. */
  static boolean mayHaveNulls(FieldVector vector, int from, int to) {
    if (to > vector.getValueCount() || !hasValidityOf(vector, to)) {
      return vector.getNullCount() > 0;
    }
    long bits = vector.getValidityBuffer().memoryAddress();
    for (int row = from; row < to; ) {
      boolean word = (row & 7) == 0 && to - row >= Long.SIZE;
      if (word ? Memory.getLong(bits + (row >>> 3)) != -1 : !bit(bits, row)) {
        return true;
      }
      row += word ? Long.SIZE : 1;
    }
    return false;
  }

  /** Whether the vector has a validity bit for each of so many rows. */
  static boolean hasValidityOf(FieldVector vector, int rows) {
    return !(vector instanceof NullVector) && vector.getValidityBuffer().capacity() * 8 >= rows;
  }

  /** Sets or clears the bits [from, to). */
  static void fillBits(long bits, int from, int to, boolean set) {
    int row = from;
    while (row < to && (row & 7) != 0) {
      putBit(bits, row++, set);
    }
    int whole = (to - row) / 8;
    if (whole > 0) {
      Memory.fill(bits + row / 8, whole, (byte) (set ? 0xFF : 0));
      row += whole * 8;
    }
    while (row < to) {
      putBit(bits, row++, set);
    }
  }

  private static void putBit(long bits, int index, boolean set) {
    if (set) {
      setBit(bits, index);
    } else {
      clearBit(bits, index);
    }
  }

  static void setBit(long bits, int index) {
    long at = bits + (index >>> 3);
    Memory.putByte(at, (byte) (Memory.getByte(at) | 1 << (index & 7)));
  }

  static void clearBit(long bits, int index) {
    long at = bits + (index >>> 3);
    Memory.putByte(at, (byte) (Memory.getByte(at) & ~(1 << (index & 7))));
  }

  static boolean bit(long bits, int index) {
    return (Memory.getByte(bits + (index >>> 3)) >>> (index & 7) & 1) != 0;
  }

  /** Address of the values of a fixed-width vector, or of its bits. */
  public static long data(FieldVector vector) {
    // Asked by its class, a vector answers without a call; parsers and printers ask for every
    // value.
    return (vector instanceof BaseFixedWidthVector fixed
            ? fixed.getDataBuffer()
            : vector instanceof BaseVariableWidthVector variable
                ? variable.getDataBuffer()
                : vector.getDataBuffer())
        .memoryAddress();
  }

  /** Address of the 32-bit offsets of a variable-width or list vector. */
  public static long offsets(FieldVector vector) {
    return (vector instanceof BaseVariableWidthVector variable
            ? variable.getOffsetBuffer()
            : vector.getOffsetBuffer())
        .memoryAddress();
  }

  /** Whether row {@code row} of a vector that was finished or made elsewhere is NULL. */
  public static boolean isNull(FieldVector vector, int row) {
    return vector.isNull(row);
  }

  /** A new empty vector of the same field, in {@code allocator}. */
  public static FieldVector emptyLike(FieldVector vector, BufferAllocator allocator) {
    // A null vector forgets that it is not nullable, which Arrow demands of a map's keys.
    return withRequiredKeys(vector.getField()).createVector(allocator);
  }

  /** As {@link #emptyLike(FieldVector, BufferAllocator)}, under another name. */
  public static FieldVector emptyLike(FieldVector vector, String name, BufferAllocator allocator) {
    Field field = withRequiredKeys(vector.getField());
    return new Field(name, field.getFieldType(), field.getChildren()).createVector(allocator);
  }

  private static Field withRequiredKeys(Field field) {
    List<Field> children = new ArrayList<>(field.getChildren());
    children.replaceAll(Vectors::withRequiredKeys);
    if (field.getType() instanceof ArrowType.Map) {
      Field entries = children.get(0);
      Field key = entries.getChildren().get(0);
      Field required =
          new Field(
              key.getName(),
              new FieldType(false, key.getType(), null, key.getMetadata()),
              key.getChildren());
      children.set(
          0,
          new Field(
              entries.getName(),
              entries.getFieldType(),
              List.of(required, entries.getChildren().get(1))));
    }
    return children.isEmpty() ? field : new Field(field.getName(), field.getFieldType(), children);
  }

  /** Closes all, also when one fails. */
  public static void close(List<? extends FieldVector> vectors) {
    for (FieldVector vector : vectors) {
      vector.close();
    }
  }
}
