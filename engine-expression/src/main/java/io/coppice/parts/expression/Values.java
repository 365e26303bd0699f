package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberPicks;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.RangePicks;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.StringPicks;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.parts.value.TextBytes;
import java.lang.invoke.VarHandle;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.apache.arrow.vector.FieldVector;

/**
 * A column while it is computed with, by physical kind. A constant holds one row that stands for
 * all. Not shared while written; readable by any thread afterwards.
 *
 * <p>Rows are addressed through {@link #at(int)}, which is 0 for constants, so that loops need no
 * second form. Values of rows that are NULL are unspecified.
 */
public abstract sealed class Values {
  private final int size;
  private final boolean constant;
  private final boolean[] nulls;

  private Values(int size, boolean constant, boolean[] nulls) {
    this.size = size;
    this.constant = constant;
    this.nulls = nulls;
  }

  /** The values of a vector's rows, which are copied. */
  public static Values of(FieldVector vector, DataType type) {
    return ArrowValues.read(vector, type);
  }

  /** Row {@code row} alone, as a constant. */
  public final Values constantAt(int row) {
    return pick(new int[] {row}, 1).asConstant();
  }

  /** Rows held, 1 for a constant. */
  public final int size() {
    return size;
  }

  public final boolean constant() {
    return constant;
  }

  /** Which rows are NULL, or null if none is. Not to be changed. */
  @Internal
  public final boolean[] nulls() {
    return nulls;
  }

  public final boolean isNull(int row) {
    return nulls != null && nulls[constant ? 0 : row];
  }

  /** Where the value of {@code row} is. */
  @Internal
  public final int at(int row) {
    return constant ? 0 : row;
  }

  /** All ones, or 0 for a constant: {@code row & mask} is where the value is. */
  @Internal
  public final int mask() {
    return constant ? 0 : -1;
  }

  /** The same values with other nulls. */
  @Internal
  public abstract Values withNulls(boolean[] nulls);

  /** The rows {@code rows[0], rows[1], …}; never a constant. */
  @Internal
  public abstract Values pick(int[] rows, int count);

  /** The same row for all. */
  @Internal
  public abstract Values asConstant();

  /** The values repeated to {@code rows} if constant. */
  @Internal
  public final Values full(int rows) {
    return constant ? pick(new int[rows], rows) : this;
  }

  final boolean[] pickNulls(int[] rows, int count) {
    if (nulls == null) {
      return null;
    }
    boolean[] picked = new boolean[count];
    int mask = mask();
    for (int i = 0; i < count; i++) {
      picked[i] = nulls[rows[i] & mask];
    }
    return picked;
  }

  /** Integers of up to 64 bits; all kinds of time, enums, and decimals of up to 18 digits. */
  @Internal
  public static final class Longs extends Values {
    private NumberBuffer buffer;
    private long[] widened;

    @Internal
    public Longs(NumberBuffer buffer, boolean[] nulls) {
      super(buffer.size, buffer.constant(), nulls);
      this.buffer = buffer;
      this.widened =
          buffer.longs != null && buffer.longs.length == buffer.size ? buffer.longs : null;
    }

    @Internal
    public Longs(long[] values, boolean constant, boolean[] nulls) {
      this(NumberBuffer.of(values, constant), nulls);
    }

    @Internal
    public Longs(long[] values) {
      this(values, false, null);
    }

    @Internal
    public static Longs constant(long value) {
      return new Longs(new long[] {value}, true, null);
    }

    /** The numbers at their own width, as {@link Loops} reads them. */
    @Internal
    public NumberBuffer buffer() {
      return buffer;
    }

    /** The numbers in 64 bits each. The first call copies those that are held otherwise. */
    public long[] values() {
      long[] known = widened;
      return known != null ? known : widen();
    }

    /** The number of a row. */
    @Internal
    public long get(int row) {
      return values()[at(row)];
    }

    private long[] widen() {
      NumberBuffer wide = Loops.copy(buffer, NumberBuffer.allocate(NumberBuffer.INT64, size()));
      VarHandle.releaseFence(); // another thread sees the array filled, or makes its own
      buffer = wide;
      widened = wide.longs;
      return wide.longs;
    }

    @Internal
    @Override
    public Longs withNulls(boolean[] nulls) {
      return new Longs(buffer, nulls);
    }

    @Internal
    @Override
    public Longs pick(int[] rows, int count) {
      return new Longs(NumberPicks.of(buffer, rows, count), pickNulls(rows, count));
    }

    @Internal
    @Override
    public Longs asConstant() {
      return new Longs(values(), true, nulls());
    }
  }

  /** Floating point of any width. */
  @Internal
  public static final class Doubles extends Values {
    private NumberBuffer buffer;
    private double[] widened;

    public Doubles(NumberBuffer buffer, boolean[] nulls) {
      super(buffer.size, buffer.constant(), nulls);
      this.buffer = buffer;
      this.widened =
          buffer.doubles != null && buffer.doubles.length == buffer.size ? buffer.doubles : null;
    }

    public Doubles(double[] values, boolean constant, boolean[] nulls) {
      this(NumberBuffer.of(values, constant), nulls);
    }

    @Internal
    public static Doubles constant(double value) {
      return new Doubles(new double[] {value}, true, null);
    }

    /** The numbers at their own width, as {@link Loops} reads them. */
    public NumberBuffer buffer() {
      return buffer;
    }

    /** The numbers in 64 bits each. The first call copies those that are held otherwise. */
    public double[] values() {
      double[] known = widened;
      return known != null ? known : widen();
    }

    private double[] widen() {
      NumberBuffer wide = Loops.copy(buffer, NumberBuffer.allocate(NumberBuffer.FLOAT64, size()));
      VarHandle.releaseFence(); // another thread sees the array filled, or makes its own
      buffer = wide;
      widened = wide.doubles;
      return wide.doubles;
    }

    @Override
    public Doubles withNulls(boolean[] nulls) {
      return new Doubles(buffer, nulls);
    }

    @Override
    public Doubles pick(int[] rows, int count) {
      return new Doubles(NumberPicks.of(buffer, rows, count), pickNulls(rows, count));
    }

    @Override
    public Doubles asConstant() {
      return new Doubles(values(), true, nulls());
    }
  }

  /**
   * Integers and decimals of 128 and 256 bits. Where all fit into 128 bits with a sign, they may be
   * held as words. Where all fit into 64, they may be held as narrowly as {@link Longs} are. The
   * wider forms are made only on request. No array is ever lent.
   */
  @Internal
  public static final class Bigs extends Values {
    /** Null unless the numbers are held in up to 64 bits. */
    private final NumberBuffer narrow;

    private long[] words;

    /**
     * If not 0, negative words stand for what they wrap round to in so many bits without a sign.
     */
    private final int unsignedBits;

    private BigInteger[] objects;

    private Bigs(
        long[] words, int unsignedBits, BigInteger[] objects, boolean constant, boolean[] nulls) {
      super(words != null ? words.length / 2 : objects.length, constant, nulls);
      this.words = words;
      this.unsignedBits = unsignedBits;
      this.objects = objects;
      boolean small = constant && words != null && unsignedBits == 0 && words.length == 2;
      this.narrow =
          small && words[1] == words[0] >> 63 ? NumberBuffer.of(new long[] {words[0]}, true) : null;
    }

    private Bigs(NumberBuffer narrow, boolean[] nulls) {
      super(narrow.size, narrow.constant(), nulls);
      this.narrow = narrow;
      this.unsignedBits = 0;
    }

    /**
     * Numbers of up to 64 bits with a sign.
     *
     * @param numbers computes them in new arrays, or gives those of other {@code Bigs}
     */
    @Internal
    public static Bigs ofNarrow(Supplier<Values> numbers) {
      Longs own = (Longs) ScratchArrays.unlent(numbers);
      return new Bigs(own.buffer(), own.nulls());
    }

    /** The same numbers and NULLs in 64 bits with a sign; null unless they are held so. */
    @Internal
    public Longs narrow() {
      return narrow == null ? null : new Longs(narrow, nulls());
    }

    @Internal
    public Bigs(BigInteger[] values, boolean constant, boolean[] nulls) {
      this(values.length == 1 ? WideIntegers.words(values) : null, 0, values, constant, nulls);
    }

    /** Numbers with a sign, each as its low and its high word. */
    @Internal
    public static Bigs ofWords(long[] words, boolean constant) {
      return new Bigs(words, 0, null, constant, null);
    }

    /** The same as numbers of a type, round which negative ones wrap if it has no sign. */
    @Internal
    public static Bigs wrapped(long[] words, DataType type, boolean constant) {
      long signs = 0;
      for (int i = Types.signed(type) ? words.length : 1; i < words.length; i += 2) {
        signs |= words[i];
      }
      return new Bigs(words, signs < 0 ? 8 * type.widthBytes() : 0, null, constant, null);
    }

    /** Words whose sign extension gives the bytes of each number, or null if there are none. */
    @Internal
    public long[] storedWords() {
      long[] known = words;
      if (known == null && narrow != null) {
        known = WideIntegers.words(narrow, true);
        VarHandle.releaseFence(); // another thread sees the array filled, or makes its own
        words = known;
      }
      return known != null ? known : WideIntegers.words(objects);
    }

    /** The low and the high word of each number, or null if one needs more. */
    @Internal
    public long[] words() {
      return unsignedBits == 0 ? storedWords() : null;
    }

    /** Whether the numbers are held as words or narrower, so that {@link #storedWords} is quick. */
    @Internal
    public boolean hasWords() {
      return narrow != null || words != null;
    }

    /** If not 0, negative words stand for numbers of so many bits without a sign. */
    @Internal
    public int unsignedBits() {
      return unsignedBits;
    }

    /** Numbers as words, with their {@link #unsignedBits}. */
    @Internal
    public static Bigs ofStoredWords(long[] words, int unsignedBits) {
      return new Bigs(words, unsignedBits, null, false, null);
    }

    /** One of the first four words of a row in two's complement, from the lowest. */
    @Internal
    public long word(int row, int index) {
      if (narrow != null) {
        return narrow.get(row) >> (index == 0 ? 0 : 63);
      }
      if (words == null) {
        BigInteger value = objects[at(row)];
        return value == null ? 0 : value.shiftRight(Long.SIZE * index).longValue();
      }
      int low = 2 * at(row);
      return index < 2 ? words[low + index] : unsignedBits == 128 ? 0 : words[low + 1] >> 63;
    }

    public BigInteger[] values() {
      BigInteger[] known = objects;
      if (known == null) {
        known = WideIntegers.objects(storedWords(), unsignedBits);
        VarHandle.releaseFence(); // another thread sees the array filled, or makes its own
        objects = known;
      }
      return known;
    }

    @Internal
    @Override
    public Bigs withNulls(boolean[] nulls) {
      return narrow != null
          ? new Bigs(narrow, nulls)
          : new Bigs(words, unsignedBits, objects, constant(), nulls);
    }

    @Internal
    @Override
    public Bigs pick(int[] rows, int count) {
      if (narrow != null) {
        return ofNarrow(() -> narrow().pick(rows, count));
      }
      if (words != null) {
        long[] picked = Heap.longs(ValueSizes.elementCount(2L * count));
        for (int i = 0; i < count; i++) {
          picked[2 * i] = words[2 * at(rows[i])];
          picked[2 * i + 1] = words[2 * at(rows[i]) + 1];
        }
        return new Bigs(picked, unsignedBits, null, false, pickNulls(rows, count));
      }
      BigInteger[] picked = new BigInteger[count];
      for (int i = 0; i < count; i++) {
        picked[i] = objects[at(rows[i])];
      }
      return new Bigs(picked, false, pickNulls(rows, count));
    }

    @Internal
    @Override
    public Bigs asConstant() {
      return new Bigs(hasWords() ? storedWords() : null, unsignedBits, objects, true, nulls());
    }
  }

  /** String, FixedString, UUID and IPv6: row {@code i} is {@code bytes[ends[i-1]..ends[i])}. */
  @Internal
  public static final class Strings extends Values {
    public final byte[] bytes;

    /** One more than there are rows; the first is 0. */
    public final int[] offsets;

    /** Null until {@link #kept} is known. Threads that race here make equal ones. */
    private Strings kept;

    public Strings(byte[] bytes, int[] offsets, boolean constant, boolean[] nulls) {
      super(offsets.length - 1, constant, nulls);
      this.bytes = bytes;
      this.offsets = offsets;
    }

    /** So many strings of one width, one behind another. */
    public static Strings ofWidth(byte[] bytes, int widthBytes, int count, boolean constant) {
      int[] offsets = new int[count + 1];
      for (int i = 0; i <= count; i++) {
        offsets[i] = i * widthBytes;
      }
      return new Strings(bytes, offsets, constant, null);
    }

    public static Strings constant(byte[] value) {
      return new Strings(value, new int[] {0, value.length}, true, null);
    }

    public int from(int row) {
      return offsets[at(row)];
    }

    public int to(int row) {
      return offsets[at(row) + 1];
    }

    public int length(int row) {
      int at = at(row);
      return offsets[at + 1] - offsets[at];
    }

    /** These strings. A constant gets room behind its bytes, so that they are copied as words. */
    @Internal
    public Strings padded() {
      return constant() ? withBytes(Heap.copyOf(bytes, end() + Slices.SHORT_BYTES)) : this;
    }

    /**
     * These strings in arrays that are not lent. Each call gives the same object, so all that hold
     * rows of one dictionary share one copy of it.
     */
    @Internal
    public Strings kept() {
      Strings known = kept;
      if (known == null) {
        byte[] own = Heap.bytes(end() + Slices.SHORT_BYTES);
        System.arraycopy(bytes, 0, own, 0, end());
        boolean[] nulls = nulls() == null ? null : nulls().clone();
        known = new Strings(own, offsets.clone(), constant(), nulls).notLent();
        kept = known;
      }
      return known;
    }

    /** Notes that no array of these strings is lent, so that {@link #kept} makes no copy. */
    @Internal
    public Strings notLent() {
      kept = this;
      return this;
    }

    /** Where the last string ends. */
    public int end() {
      return offsets[size()];
    }

    /** These strings with other bytes in the same places. */
    @Internal
    public Strings withBytes(byte[] other) {
      return new Strings(other, offsets, constant(), null);
    }

    @Internal
    public byte[] get(int row) {
      return Arrays.copyOfRange(bytes, from(row), to(row));
    }

    @Override
    public Strings withNulls(boolean[] nulls) {
      return new Strings(bytes, offsets, constant(), nulls);
    }

    @Override
    public Strings pick(int[] rows, int count) {
      return StringPicks.of(padded(), rows, count).withNulls(pickNulls(rows, count));
    }

    @Override
    public Strings asConstant() {
      return new Strings(bytes, offsets, true, nulls());
    }
  }

  /** Array and Map, the latter an array of pairs. */
  @Internal
  public static final class Lists extends Values {
    public final int[] offsets;
    public final Values elements;

    public Lists(int[] offsets, Values elements, boolean constant, boolean[] nulls) {
      super(offsets.length - 1, constant, nulls);
      this.offsets = offsets;
      this.elements = elements;
    }

    @Override
    public Lists withNulls(boolean[] nulls) {
      return new Lists(offsets, elements, constant(), nulls);
    }

    @Override
    public Lists pick(int[] rows, int count) {
      if (constant()
          && elements instanceof Strings strings
          && !strings.constant()
          && strings.nulls() == null
          && strings.size() == length(0)) { // such as the keys of map('a', x, 'b', y)
        int[] even = Offsets.even(count, strings.size());
        return new Lists(even, RangePicks.repeated(strings, count), false, pickNulls(rows, count));
      }
      int[] starts = ScratchArrays.ints(count);
      int[] picked = new int[count + 1];
      int mask = mask();
      long total = 0;
      for (int i = 0; i < count; i++) {
        int row = rows[i] & mask;
        starts[i] = offsets[row];
        total += offsets[row + 1] - offsets[row];
        picked[i + 1] = (int) total;
      }
      ValueSizes.elementCount(total);
      return new Lists(
          picked, RangePicks.of(elements, starts, picked, count), false, pickNulls(rows, count));
    }

    @Internal
    public int from(int row) {
      return offsets[at(row)];
    }

    @Internal
    public int length(int row) {
      return offsets[at(row) + 1] - offsets[at(row)];
    }

    /** So many arrays, never a constant, with just their elements and those from 0 on. */
    public Lists packed(int rows) {
      if (size() != rows
          || offsets[0] != 0
          || elements.size() != offsets[rows]
          || elements.constant()) {
        return pick(Offsets.first(rows), rows);
      }
      return constant() ? new Lists(offsets, elements, false, nulls()) : this;
    }

    @Override
    public Lists asConstant() {
      return new Lists(offsets, elements, true, nulls());
    }
  }

  /** Tuple: columns side by side, each of as many rows or constant. */
  @Internal
  public static final class Tuples extends Values {
    public final List<Values> elements;

    public Tuples(int size, List<Values> elements, boolean constant, boolean[] nulls) {
      super(size, constant, nulls);
      this.elements = List.copyOf(elements);
    }

    @Override
    public Tuples withNulls(boolean[] nulls) {
      return new Tuples(size(), elements, constant(), nulls);
    }

    @Override
    public Tuples pick(int[] rows, int count) {
      int[] at = rows;
      if (constant()) {
        at = new int[count];
      }
      int[] picked = at;
      return new Tuples(
          count,
          elements.stream().map(e -> e.pick(picked, count)).toList(),
          false,
          pickNulls(rows, count));
    }

    @Override
    public Tuples asConstant() {
      return new Tuples(1, elements.stream().map(Values::asConstant).toList(), true, nulls());
    }
  }

  /** The column of NULLs that is nothing else. */
  @Internal
  public static final class Nothings extends Values {
    private Nothings(boolean[] nulls, boolean constant) {
      super(nulls.length, constant, nulls);
    }

    public static Nothings of(int size, boolean constant) {
      boolean[] nulls = new boolean[size];
      Arrays.fill(nulls, true);
      return new Nothings(nulls, constant);
    }

    @Override
    public Values withNulls(boolean[] nulls) {
      return this;
    }

    @Override
    public Values pick(int[] rows, int count) {
      return of(count, false);
    }

    @Override
    public Values asConstant() {
      return of(1, true);
    }
  }

  /** Strings one after the other. What is appended belongs to the current string. */
  @Internal
  public static final class StringsBuilder extends TextBytes {
    /** The most that the array grows beyond the need on an estimate alone. */
    private static final long MAX_GUESSED_BYTES = 16 << 20;

    /** The first array. The strings that fill it tell the size of the next. */
    private static final long SAMPLE_BYTES = 1 << 13;

    private int[] offsets;
    private int rows;

    public StringsBuilder(int rows) {
      this(rows, Math.min(rows * 16L, SAMPLE_BYTES));
    }

    /** A builder with room for so many strings and bytes. It grows beyond both. */
    public StringsBuilder(int rows, long sizeBytes) {
      super(ScratchArrays.bytes((int) Math.min(sizeBytes + Slices.SHORT_BYTES, 1 << 30)));
      this.offsets = new int[rows + 1];
    }

    @Override
    protected byte[] allocate(int sizeBytes) {
      Cancellation.spend(sizeBytes / Long.BYTES);
      return ScratchArrays.bytes(sizeBytes);
    }

    /** Expects the strings to come to be as long as those so far. */
    @Override
    protected long grownBytes(long neededBytes) {
      long expected = neededBytes * offsets.length / (rows + 1);
      return Math.max(
          neededBytes + neededBytes / 2,
          Math.min(expected + expected / 8, neededBytes + MAX_GUESSED_BYTES));
    }

    @Internal
    public void append(byte[] from, int start, int end) {
      put(from, start, end - start);
    }

    @Internal
    public void append(Strings strings, int row) {
      append(strings.bytes, strings.from(row), strings.to(row));
    }

    /** Ends the current string. */
    public void end() {
      if (++rows == offsets.length) {
        offsets = Heap.copyOf(offsets, ValueSizes.elementCount(rows * 2L));
      }
      offsets[rows] = size();
    }

    /** How many strings have been ended. */
    public int count() {
      return rows;
    }

    public void add(byte[] from, int start, int end) {
      append(from, start, end);
      end();
    }

    @Internal
    public void add(byte[] value) {
      add(value, 0, value.length);
    }

    public Strings build(boolean[] nulls) {
      int[] ends = offsets.length == rows + 1 ? offsets : Arrays.copyOf(offsets, rows + 1);
      return new Strings(array(), ends, false, nulls);
    }
  }
}
