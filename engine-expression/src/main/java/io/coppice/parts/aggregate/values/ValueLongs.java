package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.IntHash;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.GrowingColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * Encodes values of any type as longs, so that states keep them in a {@link LongArena}. Values are
 * equal if their bytes are.
 *
 * <pre>
 *   a number of up to 64 bits   one long: its bits, with zeros above them
 *   any other value             a long with a hash in the upper half and the size in the lower,
 *                               then the bytes, filled up with zeros
 * </pre>
 *
 * <p>It holds the values of one batch at a time. Confined to one thread.
 */
public final class ValueLongs {
  private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

  private final List<DataType> types;
  private final boolean oneWord;
  private final boolean floats;

  /** Null if values are only compared. */
  private final ArrayElement element;

  private final ByteWriter bytes = new ByteWriter();
  private long[] words = new long[0];
  private int used;
  private int[] starts = new int[0];

  private ValueLongs(List<DataType> types, ArrayElement element) {
    DataType first = types.get(0);
    this.types = types;
    this.element = element;
    this.oneWord =
        types.size() == 1
            && !first.nullable()
            && (first.isFloat() || TypePredicates.heldAsLongs(first));
    this.floats = oneWord && first.isFloat();
  }

  /** For values that are written again. Their bytes are those of {@link ArrayElement#members}. */
  public static ValueLongs of(DataType type) {
    return new ValueLongs(List.of(type), ArrayElement.of(type));
  }

  /** For combinations of values that are only compared. */
  public static ValueLongs ofKeys(List<DataType> types) {
    return new ValueLongs(types, null);
  }

  /** Encodes the rows of a batch, of which the first columns have the values. */
  public void read(List<BatchColumn> columns, int rows) {
    used = 0;
    if (rows == 0) {
      return;
    }
    DataType type = types.get(0);
    if (oneWord) {
      reserve(rows);
      readNumbers(columns.get(0), type, rows);
      return;
    }
    if (starts.length < rows) {
      starts = Heap.ints(rows);
    }
    if (types.size() == 1 && (type == PlainType.STRING || type.isFixedString())) {
      readStrings(columns.get(0).indexedValues(type), rows);
      return;
    }
    MemoryBytes[] parts = new MemoryBytes[types.size()];
    Arrays.setAll(
        parts,
        i ->
            element == null
                ? MemoryBytes.of(types.get(i), columns.get(i))
                : element.members(columns.get(i)));
    for (int row = 0; row < rows; row++) {
      bytes.clear();
      for (MemoryBytes part : parts) {
        part.write(row, bytes);
      }
      starts[row] = append(bytes.array(), 0, bytes.size());
    }
  }

  private void readNumbers(BatchColumn column, DataType type, int rows) {
    long[] to = words;
    (type.isFloat() ? RawBytes.bits(column.values(type), type).buffer() : column.numbers(type))
        .read(0, to, rows);
    long mask = ByteScans.mask(type.widthBytes());
    for (int row = 0; mask != -1 && row < rows; row++) {
      to[row] &= mask;
    }
  }

  private void readStrings(IndexedValues indexed, int rows) {
    Values.Strings strings = (Values.Strings) indexed.values();
    if (!indexed.repeatIn(rows)) {
      for (int row = 0; row < rows; row++) {
        int at = indexed.place(row);
        starts[row] = append(strings.bytes, strings.from(at), strings.to(at));
      }
      return;
    }
    int[] once = Heap.ints(strings.size());
    Arrays.setAll(once, at -> append(strings.bytes, strings.from(at), strings.to(at)));
    for (int row = 0; row < rows; row++) {
      starts[row] = once[indexed.place(row)];
    }
  }

  /** Replaces the batch by one value with these bytes. Returns its longs, which begin at 0. */
  public long[] encode(byte[] source, int from, int to) {
    used = 0;
    if (oneWord) {
      reserve(1);
      words[0] = RawBytes.word(source, from, to);
    } else {
      append(source, from, to);
    }
    return words;
  }

  private int append(byte[] source, int from, int to) {
    reserve(2 + (to - from) / Long.BYTES);
    long[] all = words;
    int start = used;
    int next = start + 1;
    long hash = (long) to - from;
    for (int at = from; at < to; at += Long.BYTES) {
      long word = RawBytes.word(source, at, to);
      all[next++] = word;
      hash = (Long.rotateLeft(hash, 29) ^ word) * MULTIPLIER;
    }
    all[start] = (hash ^ hash >>> 32) * MULTIPLIER & -1L << 32 | to - from;
    used = next;
    return start;
  }

  private void reserve(int more) {
    if (more > words.length - used) {
      words = Heap.copyOf(words, Math.max(Math.addExact(used, more), 2 * words.length));
    }
  }

  /** The array that has the values of the batch. */
  public long[] words() {
    return words;
  }

  /** Where the value of a row begins in {@link #words}. */
  public int start(int row) {
    return oneWord ? row : starts[row];
  }

  /** How many longs the value at an index has. */
  public int length(long[] from, int at) {
    return oneWord ? 1 : 1 + ((int) from[at] + 7 >>> 3);
  }

  /** How many bytes the value at an index has. */
  public int sizeBytes(long[] from, int at) {
    return oneWord ? types.get(0).widthBytes() : (int) from[at];
  }

  /** One byte of the value at an index. */
  public byte byteAt(long[] from, int at, int index) {
    return (byte) (from[at + (oneWord ? 0 : 1) + (index >>> 3)] >>> 8 * index);
  }

  public int hash(long[] from, int at) {
    long first = from[at];
    // Sixteen numbers in a row differ in the lowest bits, so that a small range has no collisions.
    return (int)
        (oneWord ? IntHash.murmurFinalizer(first >>> 4) + first * MULTIPLIER : first >>> 32);
  }

  /** As {@link #equal}, except that two floats are compared as numbers. */
  public boolean equalAsNumbers(long[] left, int leftAt, long[] right, int rightAt) {
    return floats
        ? number(left[leftAt]) == number(right[rightAt])
        : equal(left, leftAt, right, rightAt);
  }

  private double number(long bits) {
    int width = types.get(0).widthBytes();
    return width == Double.BYTES
        ? Double.longBitsToDouble(bits)
        : Float.intBitsToFloat((int) bits << Integer.SIZE - 8 * width);
  }

  public boolean equal(long[] left, int leftAt, long[] right, int rightAt) {
    if (left[leftAt] != right[rightAt]) {
      return false;
    }
    for (int i = length(left, leftAt) - 1; i > 0; i--) {
      if (left[leftAt + i] != right[rightAt + i]) {
        return false;
      }
    }
    return true;
  }

  /** Appends the value at an index to a group's list. */
  public void copy(long[] from, int at, LongArena to, int group) {
    int length = length(from, at);
    int start = to.extend(group, length);
    long[] array = to.array(group);
    array[start] = from[at];
    for (int i = 1; i < length; i++) {
      array[start + i] = from[at + i];
    }
  }

  /** Appends the bytes of the value at an index. */
  public void decode(long[] from, int at, ByteWriter to) {
    int size = sizeBytes(from, at);
    int whole = oneWord ? 0 : size / Long.BYTES;
    for (int i = 1; i <= whole; i++) {
      to.u64(from[at + i]);
    }
    for (int i = whole * Long.BYTES; i < size; i++) {
      to.u8(byteAt(from, at, i));
    }
  }

  /** Appends the value at an index as states of sets have it: its size unless it is plain. */
  public void save(long[] from, int at, ByteWriter to) {
    decode(from, at, element.sized() ? to.varUInt(sizeBytes(from, at)) : to);
  }

  /** The inverse of {@link #save}, with the result of {@link #encode}. */
  public long[] load(ByteReader from) {
    int width = types.get(0).widthBytes();
    byte[] value = element.sized() ? from.stringBytes(from.remaining()) : from.bytes(width);
    if (oneWord && value.length != width) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a state of %s is damaged: a value in it has %s bytes, expected %s; compute the state again from the original rows",
          from.name(),
          value.length,
          width);
    }
    return encode(value, 0, value.length);
  }

  /** Replaces the batch by the default of the type. Returns its longs, which begin at 0. */
  public long[] encodeDefault() {
    DataType type = types.get(0);
    try (BatchMemory memory = BatchMemory.ofVectors()) {
      read(List.of(BatchColumn.of(DefaultValues.of(type), type, 1, memory)), 1);
    }
    return words;
  }

  /** The values of a {@linkplain LongArena#ofOne single list}. */
  public Values decodeAll(LongArena values) {
    DataType type = types.get(0);
    long[] from = values.array(0);
    if (oneWord) {
      return Results.ofBits(Arrays.copyOfRange(from, values.start(0), values.end(0)), type);
    }
    GrowingColumn all = GrowingColumn.of(type);
    for (int at = values.start(0); at < values.end(0); at += length(from, at)) {
      Cancellation.spend(length(from, at));
      bytes.clear();
      if (type == PlainType.STRING) {
        decode(from, at, bytes);
        all.addBytes(bytes.array(), 0, bytes.size());
      } else {
        save(from, at, bytes);
        element.readMember(new ByteReader(bytes.array(), 0, bytes.size(), "a value", 0), all);
      }
    }
    return all.copy();
  }

  public long heapBytes() {
    return 8L * words.length + 4L * starts.length;
  }
}
