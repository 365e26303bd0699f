package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * A column that grows by single rows or by a few, and whose rows can be read meanwhile: the keys of
 * groups, and the values that aggregate functions keep. A {@link ColumnBuffer} is for whole batches
 * that are read only at the end. Confined to one thread at a time.
 */
public abstract class GrowingColumn {
  private static final int MIN_CAPACITY = 16;

  final DataType type;
  int size;
  int capacity;

  /** Null unless the type has NULL. */
  private boolean[] nulls;

  private boolean anyNull;
  private Values view;

  private GrowingColumn(DataType type) {
    this.type = type.bare();
    this.nulls = type.withoutLowCardinality().nullable() ? new boolean[0] : null;
  }

  /** An empty column of a type. */
  public static GrowingColumn of(DataType type) {
    Values sample = DefaultValues.of(type.bare());
    if (RawBytes.fitWord(sample)) {
      return new OfNumbers(type);
    }
    if (sample instanceof Values.Strings) {
      return new OfStrings(type);
    }
    if (sample instanceof Values.Bigs) {
      return new OfBigs(type);
    }
    if (sample instanceof Values.Lists) {
      return new OfLists(type);
    }
    return sample instanceof Values.Tuples ? new OfTuples(type) : new OfNothing(type);
  }

  /** How many rows there are. */
  public final int size() {
    return size;
  }

  /** Copies the first {@code count} of some rows of values, which are borrowed. */
  public final void add(Values from, int[] rows, int count) {
    if (from instanceof Values.Nothings) {
      for (int i = 0; i < count; i++) {
        addDefault();
      }
    } else if (count > 0) {
      reserve(count);
      copy(from, rows, count);
      if (nulls != null && from.nulls() != null) {
        anyNull = true;
        copyNulls(from, rows, count);
      }
      size += count;
    }
  }

  private void copyNulls(Values from, int[] rows, int count) {
    for (int i = 0; i < count; i++) {
      nulls[size + i] = from.isNull(rows[i]);
    }
  }

  /** Copies the first rows of a column, which is borrowed. */
  public final void add(IndexedValues from, int count) {
    add(from.values(), from.places() != null ? from.places() : Offsets.first(count), count);
  }

  /** Adds NULL, or the default value of a type that has no NULL. */
  public final void addDefault() {
    reserve(1);
    copy(DefaultValues.of(type), new int[1], 1);
    if (nulls != null) {
      nulls[size] = true;
      anyNull = true;
    }
    size++;
  }

  /** Adds a number or a string, which is given as its {@link RawBytes}. */
  public final void addBytes(byte[] bytes, int from, int to) {
    reserve(1);
    putBytes(bytes, from, to);
    size++;
  }

  /** The elements of all arrays, or one element of all tuples. {@link #endRow} takes new ones. */
  public GrowingColumn child(int index) {
    throw new IllegalStateException(type.text() + " has no elements");
  }

  /** Adds an array or a tuple of what was added to the children. */
  public final void endRow() {
    reserve(1);
    putChildren();
    size++;
  }

  /** Whether {@link #replace} can be called. */
  public final boolean isReplaceable() {
    return this instanceof OfNumbers && nulls == null;
  }

  /** Overwrites a row with a row of some values. */
  public final void replace(int row, Values from, int place) {
    ((OfNumbers) this).put(row, from, place);
    view = null;
  }

  /**
   * The rows without a copy, valid until the next change. Rows of no meaning follow them, so only
   * single rows may be read or picked.
   */
  public final Values view() {
    if (view == null) {
      view = wrap(anyNull ? nulls : null);
    }
    return view;
  }

  /** A copy of all rows, in arrays that {@link ScratchArrays} may lend. */
  public final Values copy() {
    return Concatenation.narrow(List.of(new Concatenation.Range(view(), 0, size)));
  }

  /** The same of the first {@code count} of some rows. */
  public final Values pick(int[] rows, int count) {
    return view().pick(rows, count);
  }

  /** Forgets all rows and keeps the memory. */
  public final void clear() {
    truncate(0);
  }

  /** Forgets all rows but the first ones. */
  public void truncate(int rows) {
    if (anyNull) {
      Arrays.fill(nulls, rows, size, false);
    }
    anyNull &= rows > 0;
    size = rows;
    view = null;
  }

  public final long heapBytes() {
    return valueBytes() + (nulls == null ? 0 : capacity);
  }

  private void reserve(int more) {
    view = null;
    if (more > capacity - size) {
      int wanted = grown(capacity, (long) size + more);
      resize(wanted);
      nulls = nulls == null ? null : Heap.copyOf(nulls, wanted);
      capacity = wanted;
    }
  }

  private static int grown(int present, long wanted) {
    int doubled = (int) Math.min(Math.max(MIN_CAPACITY, 2L * present), Integer.MAX_VALUE - 64);
    return Math.max(doubled, ValueSizes.elementCount(wanted));
  }

  abstract void resize(int rows);

  /** Writes values behind the last row. There is room for so many. */
  abstract void copy(Values from, int[] rows, int count);

  void putBytes(byte[] bytes, int from, int to) {
    throw new IllegalStateException(type.text() + " has no bytes of its own");
  }

  void putChildren() {
    throw new IllegalStateException(type.text() + " has no elements");
  }

  /** All rows up to the capacity. */
  abstract Values wrap(boolean[] flags);

  abstract long valueBytes();

  private static final class OfNumbers extends GrowingColumn {
    private static final int CHUNK_ROWS = 1024;

    private final int layout;
    private long[] chunk = new long[0];
    private NumberBuffer numbers;

    OfNumbers(DataType declared) {
      super(declared);
      layout = NumberBuffer.layoutOf(type);
      numbers = NumberBuffer.allocate(layout, 0);
    }

    @Override
    void resize(int rows) {
      Heap.taking((long) rows * numbers.widthBytes());
      NumberBuffer larger = NumberBuffer.allocate(layout, rows);
      NumberWidths.copy(numbers, 0, larger, 0, size);
      numbers = larger;
    }

    @Override
    void copy(Values from, int[] rows, int count) {
      if (count < MIN_CAPACITY || !(from instanceof Values.Longs longs)) {
        for (int i = 0; i < count; i++) {
          put(size + i, from, rows[i]);
        }
        return;
      }
      int most = Math.min(count, CHUNK_ROWS);
      chunk = chunk.length < most ? new long[Math.min(2 * most, CHUNK_ROWS)] : chunk;
      for (int first = 0; first < count; first += CHUNK_ROWS) {
        int some = Math.min(CHUNK_ROWS, count - first);
        NumberPicks.widen(
            longs.buffer(),
            first == 0 ? rows : Arrays.copyOfRange(rows, first, first + some),
            0,
            some,
            chunk);
        NumberWidths.write(chunk, numbers, size + first, some);
      }
    }

    void put(int row, Values from, int place) {
      if (from instanceof Values.Longs longs) {
        numbers.set(row, longs.buffer().get(place));
        return;
      }
      NumberBuffer source = ((Values.Doubles) from).buffer();
      if (numbers.floats == null) {
        numbers.doubles[row] = source.getDouble(place);
      } else { // a double may lose a bit of a NaN
        numbers.floats[row] =
            source.floats != null ? source.floats[place] : (float) source.getDouble(place);
      }
    }

    @Override
    void putBytes(byte[] bytes, int from, int to) {
      long bits = RawBytes.word(bytes, from, to);
      int unused = Long.SIZE - Byte.SIZE * type.widthBytes();
      if (!type.isFloat()) {
        numbers.set(size, bits << unused >> unused);
      } else if (numbers.floats != null) {
        numbers.floats[size] = Float.intBitsToFloat((int) bits);
      } else {
        numbers.doubles[size] =
            unused == 0 ? Double.longBitsToDouble(bits) : Float.intBitsToFloat((int) bits << 16);
      }
    }

    @Override
    Values wrap(boolean[] flags) {
      NumberBuffer same = numbers.withoutBounds();
      return type.isFloat() ? new Values.Doubles(same, flags) : new Values.Longs(same, flags);
    }

    @Override
    long valueBytes() {
      return (long) capacity * numbers.widthBytes();
    }
  }

  /** Two words for each number, until one needs more. */
  private static final class OfBigs extends GrowingColumn {
    private long[] words = new long[0];
    private int unsignedBits;
    private BigInteger[] objects;

    OfBigs(DataType declared) {
      super(declared);
    }

    @Override
    void resize(int rows) {
      if (objects == null) {
        words = Heap.copyOf(words, ValueSizes.elementCount(2L * rows));
      } else {
        objects = Heap.copyOf(objects, rows);
      }
    }

    @Override
    void copy(Values from, int[] rows, int count) {
      Values.Bigs bigs = (Values.Bigs) from;
      boolean wide = type.widthBytes() > 16;
      for (int i = 0; i < count; i++) {
        int row = rows[i];
        long high = bigs.word(row, 1);
        put(
            size + i,
            bigs.word(row, 0),
            high,
            wide ? bigs.word(row, 2) : high >> 63,
            wide ? bigs.word(row, 3) : high >> 63);
      }
    }

    @Override
    void putBytes(byte[] bytes, int from, int to) {
      long high = RawBytes.word(bytes, from + 8, to);
      boolean wide = type.widthBytes() > 16;
      put(
          size,
          RawBytes.word(bytes, from, to),
          high,
          wide ? RawBytes.word(bytes, from + 16, to) : high >> 63,
          wide ? RawBytes.word(bytes, from + 24, to) : high >> 63);
    }

    private void put(int row, long low, long high, long third, long fourth) {
      if (objects == null && third == high >> 63 && fourth == third) {
        words[2 * row] = low;
        words[2 * row + 1] = high;
        unsignedBits = high < 0 && !Types.signed(type) ? 8 * type.widthBytes() : unsignedBits;
        return;
      }
      if (objects == null) {
        objects = WideIntegers.objects(words, unsignedBits);
        words = null;
      }
      byte[] bytes =
          ByteBuffer.allocate(32).putLong(fourth).putLong(third).putLong(high).putLong(low).array();
      objects[row] = Types.signed(type) ? new BigInteger(bytes) : new BigInteger(1, bytes);
    }

    @Override
    Values wrap(boolean[] flags) {
      return objects == null
          ? Values.Bigs.ofStoredWords(words, unsignedBits).withNulls(flags)
          : new Values.Bigs(objects, false, flags);
    }

    @Override
    long valueBytes() {
      return objects == null ? 16L * capacity : ValueSizes.ofRows(type, size) + 4L * capacity;
    }
  }

  private static final class OfStrings extends GrowingColumn {
    /** Always has room for a short string behind the last, so that words can be copied. */
    private byte[] bytes = new byte[Slices.SHORT_BYTES];

    private int[] offsets = new int[1];

    OfStrings(DataType declared) {
      super(declared);
    }

    @Override
    void resize(int rows) {
      offsets = Heap.copyOf(offsets, rows + 1);
    }

    private void reserveBytes(long more) {
      long wanted = offsets[size] + more + Slices.SHORT_BYTES;
      if (wanted > Integer.MAX_VALUE - 64) {
        throw EngineException.of(
            ErrorCode.TOO_LARGE_STRING_SIZE,
            "the strings that an aggregation keeps of one column exceed 2 GiB; aggregate"
                + " fewer rows or groups");
      }
      if (wanted > bytes.length) {
        bytes = Heap.copyOf(bytes, grown(bytes.length, wanted));
      }
    }

    @Override
    void copy(Values from, int[] rows, int count) {
      Values.Strings strings = (Values.Strings) from;
      long total = 0;
      for (int i = 0; i < count; i++) {
        total += strings.length(rows[i]);
      }
      reserveBytes(total);
      int end = offsets[size];
      for (int i = 0; i < count; i++) {
        int length = strings.length(rows[i]);
        Slices.copy(strings.bytes, strings.from(rows[i]), bytes, end, length);
        end += length;
        offsets[size + i + 1] = end;
      }
    }

    @Override
    void putBytes(byte[] source, int from, int to) {
      reserveBytes(to - from);
      Slices.copy(source, from, bytes, offsets[size], to - from);
      offsets[size + 1] = offsets[size] + to - from;
    }

    @Override
    Values wrap(boolean[] flags) {
      offsets[capacity] = offsets[size]; // where the strings end
      return new Values.Strings(bytes, offsets, false, flags);
    }

    @Override
    long valueBytes() {
      return bytes.length + 4L * offsets.length;
    }
  }

  private static final class OfLists extends GrowingColumn {
    private final GrowingColumn elements;
    private int[] offsets = new int[1];

    OfLists(DataType declared) {
      super(declared);
      elements = of(LeafTypes.element(type));
    }

    @Override
    public GrowingColumn child(int index) {
      return elements;
    }

    @Override
    void resize(int rows) {
      offsets = Heap.copyOf(offsets, rows + 1);
    }

    @Override
    void copy(Values from, int[] rows, int count) {
      Values.Lists lists = (Values.Lists) from;
      long total = 0;
      for (int i = 0; i < count; i++) {
        total += lists.length(rows[i]);
        offsets[size + i + 1] = ValueSizes.elementCount(offsets[size] + total);
      }
      int[] places = Heap.ints((int) total);
      for (int i = 0, filled = 0; i < count; i++) {
        for (int at = lists.from(rows[i]), end = at + lists.length(rows[i]); at < end; at++) {
          places[filled++] = at;
        }
      }
      elements.add(lists.elements, places, places.length);
    }

    @Override
    void putChildren() {
      offsets[size + 1] = elements.size;
    }

    @Override
    Values wrap(boolean[] flags) {
      return new Values.Lists(offsets, elements.view(), false, flags);
    }

    @Override
    public void truncate(int rows) {
      super.truncate(rows);
      elements.truncate(offsets[rows]);
    }

    @Override
    long valueBytes() {
      return 4L * offsets.length + elements.heapBytes();
    }
  }

  private static final class OfTuples extends GrowingColumn {
    private final List<GrowingColumn> elements;

    OfTuples(DataType declared) {
      super(declared);
      elements = type.children().stream().map(GrowingColumn::of).toList();
    }

    @Override
    public GrowingColumn child(int index) {
      return elements.get(index);
    }

    @Override
    void resize(int rows) {}

    @Override
    void copy(Values from, int[] rows, int count) {
      int[] places = from.constant() ? Heap.ints(count) : rows;
      for (int i = 0; i < elements.size(); i++) {
        elements.get(i).add(((Values.Tuples) from).elements.get(i), places, count);
      }
    }

    @Override
    void putChildren() {}

    @Override
    Values wrap(boolean[] flags) {
      List<Values> views = elements.stream().map(GrowingColumn::view).toList();
      return new Values.Tuples(capacity, views, false, flags);
    }

    @Override
    public void truncate(int rows) {
      super.truncate(rows);
      elements.forEach(element -> element.truncate(rows));
    }

    @Override
    long valueBytes() {
      return elements.stream().mapToLong(GrowingColumn::heapBytes).sum();
    }
  }

  private static final class OfNothing extends GrowingColumn {
    private Values all = Values.Nothings.of(0, false);

    OfNothing(DataType declared) {
      super(declared);
    }

    @Override
    void resize(int rows) {
      all = Values.Nothings.of(rows, false);
    }

    @Override
    void copy(Values from, int[] rows, int count) {}

    @Override
    Values wrap(boolean[] flags) {
      return all;
    }

    @Override
    long valueBytes() {
      return capacity;
    }
  }
}
