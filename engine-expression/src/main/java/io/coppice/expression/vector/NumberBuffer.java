package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.Objects;

/**
 * Numbers in one array. The layout says which field holds them and how wide they are. Integers may
 * be narrower than their type, and may be held as their distance from a base. An array may be
 * longer than the size.
 */
public final class NumberBuffer {
  static final int INT8 = 0;
  static final int UINT8 = 1;
  static final int INT16 = 2;
  static final int UINT16 = 3;
  static final int INT32 = 4;
  static final int UINT32 = 5;
  public static final int INT64 = 6;
  static final int FLOAT32 = 7;
  public static final int FLOAT64 = 8;

  /** An array of booleans, read as 0 and 1. */
  static final int FLAGS = 9;

  /** The first element of {@link #longs} for all rows. */
  static final int LONG_CONSTANT = 10;

  /** The first element of {@link #doubles} for all rows. */
  static final int DOUBLE_CONSTANT = 11;

  final int layout;
  public final int size;

  /** Added to each element of 8, 16 or 32 bits. */
  final long base;

  final byte[] bytes;
  final short[] shorts;
  final int[] ints;
  public final long[] longs;
  final float[] floats;
  public final double[] doubles;
  final boolean[] flags;

  /** Null until they are known. Threads that race here compute equal ones. */
  private Bounds bounds;

  /** The bounds of the integers other than 0, which is the value under a NULL; mostly null. */
  private Bounds withoutZero;

  /** Whether its array is known to be neither lent nor changed later. */
  private boolean lasting;

  private NumberBuffer(int layout, int size, long base, Object array) {
    this.layout = layout;
    this.size = size;
    this.base = base;
    this.bytes = array instanceof byte[] all ? all : null;
    this.shorts = array instanceof short[] all ? all : null;
    this.ints = array instanceof int[] all ? all : null;
    this.longs = array instanceof long[] all ? all : null;
    this.floats = array instanceof float[] all ? all : null;
    this.doubles = array instanceof double[] all ? all : null;
    this.flags = array instanceof boolean[] all ? all : null;
  }

  public static NumberBuffer of(long[] values, boolean constant) {
    return new NumberBuffer(constant ? LONG_CONSTANT : INT64, values.length, 0, values);
  }

  public static NumberBuffer of(double[] values, boolean constant) {
    return new NumberBuffer(constant ? DOUBLE_CONSTANT : FLOAT64, values.length, 0, values);
  }

  public static NumberBuffer of(float[] values) {
    return new NumberBuffer(FLOAT32, values.length, 0, values);
  }

  public static NumberBuffer of(int[] values) {
    return new NumberBuffer(INT32, values.length, 0, values);
  }

  /** The first numbers of an array. */
  public static NumberBuffer of(int[] values, int size) {
    return new NumberBuffer(INT32, Objects.checkIndex(size, values.length + 1), 0, values);
  }

  /** The first numbers of an array, without a sign. */
  public static NumberBuffer ofUnsigned(int[] values, int size) {
    return new NumberBuffer(UINT32, Objects.checkIndex(size, values.length + 1), 0, values);
  }

  static NumberBuffer ofUnsigned(short[] values, int size) {
    return new NumberBuffer(UINT16, Objects.checkIndex(size, values.length + 1), 0, values);
  }

  static NumberBuffer of(boolean[] flags) {
    return new NumberBuffer(FLAGS, flags.length, 0, flags);
  }

  /** A new array of a layout. */
  public static NumberBuffer allocate(int layout, int size) {
    return new NumberBuffer(layout, size, 0, newArray(layout, size));
  }

  /** A new array of a layout, for distances from a base. */
  static NumberBuffer allocate(int layout, int size, long base) {
    return new NumberBuffer(layout, size, base, newArray(layout, size));
  }

  private static Object newArray(int layout, int size) {
    return switch (layout) {
      case INT8, UINT8 -> Heap.bytes(size);
      case INT16, UINT16 -> new short[size];
      case INT32, UINT32 -> Heap.ints(size);
      case FLOAT32 -> Heap.floats(size);
      case FLOAT64 -> Heap.doubles(size);
      case FLAGS -> new boolean[size];
      default -> Heap.longs(size);
    };
  }

  /**
   * An array of a layout for results, which {@link ScratchArrays} may lend. The caller writes all
   * rows.
   */
  public static NumberBuffer forResults(int layout, int size) {
    return new NumberBuffer(layout, size, 0, lentArray(layout, size));
  }

  private static Object lentArray(int layout, int size) {
    return switch (layout) {
      case INT8, UINT8 -> ScratchArrays.bytes(size);
      case INT16, UINT16 -> ScratchArrays.shorts(size);
      case INT32, UINT32 -> ScratchArrays.ints(size);
      case INT64 -> ScratchArrays.longs(size);
      case FLOAT64 -> ScratchArrays.doubles(size);
      default -> newArray(layout, size);
    };
  }

  /** As {@link #forResults}, for some of these numbers: with their layout, base and bounds. */
  NumberBuffer forSome(int count) {
    NumberBuffer some = new NumberBuffer(flatLayout(), count, base, lentArray(flatLayout(), count));
    some.bounds = bounds;
    return some;
  }

  /**
   * As {@link #forResults}, for numbers of several buffers that are all integers or all floats. It
   * has the layout and the base of the largest, if those can hold the others.
   */
  static NumberBuffer forAll(int size, NumberBuffer... sources) {
    NumberBuffer largest = sources[0];
    for (NumberBuffer source : sources) {
      largest = source.size > largest.size ? source : largest;
    }
    boolean floats = floats(largest.flatLayout());
    boolean fits = true;
    boolean bounded = true;
    Bounds all = largest.knownBounds();
    for (NumberBuffer source : sources) {
      if (source.size > 0) {
        all = all.union(source.knownBounds());
        bounded &= source.bounds != null;
        fits &= !floats || source.layout == largest.layout;
      }
    }
    if (!fits || !largest.capacity().contains(all)) {
      return forResults(floats ? FLOAT64 : INT64, size);
    }
    NumberBuffer buffer = largest.forSome(size);
    buffer.bounds = bounded ? all : null;
    return buffer;
  }

  /** The array of the numbers. */
  Object array() {
    return switch (flatLayout()) {
      case INT8, UINT8 -> bytes;
      case INT16, UINT16 -> shorts;
      case INT32, UINT32 -> ints;
      case FLOAT32 -> floats;
      case FLOAT64 -> doubles;
      case FLAGS -> flags;
      default -> longs;
    };
  }

  /**
   * The integers in 64 bits each, in their own array or in one that {@link ScratchArrays} may lend.
   * Not to be changed.
   */
  public long[] asLongs() {
    return longs != null ? longs : Loops.copy(this, forResults(INT64, size)).longs;
  }

  /** As {@link #asLongs}, for floats. */
  public double[] asDoubles() {
    return doubles != null ? doubles : Loops.copy(this, forResults(FLOAT64, size)).doubles;
  }

  /**
   * The first numbers in an array {@link #forResults}. Those that do not fit are cut or rounded.
   */
  public NumberBuffer first(int count, int otherLayout) {
    NumberBuffer copy = forResults(otherLayout, count);
    NumberWidths.copy(this, 0, copy, 0, count);
    return copy;
  }

  /** The same numbers in an array that is neither lent nor changed later. */
  NumberBuffer kept() {
    if (lasting) {
      return this;
    }
    NumberBuffer copy = ScratchArrays.unlent(() -> forSome(size));
    NumberWidths.copy(this, 0, copy, 0, size);
    return copy;
  }

  /** A copy of the integers in a new array of the narrowest layout. Not to be changed. */
  NumberBuffer narrowed() {
    Bounds exact = NumberFolds.bounds(this);
    int narrowest = layout == FLAGS ? FLAGS : narrowest(exact);
    long least = narrowest == FLAGS || narrowest == INT64 ? 0 : exact.min();
    NumberBuffer copy = NumberWidths.narrow(this, allocate(narrowest, size, least)).within(exact);
    copy.lasting = true;
    return copy;
  }

  private static int narrowest(Bounds of) {
    long count = of.count();
    return count <= 1L << 8
        ? UINT8
        : count <= 1L << 16 ? UINT16 : count <= 1L << 32 ? UINT32 : INT64;
  }

  /**
   * As {@link #forResults}, in the narrowest layout for integers within bounds. The base is 0 where
   * that is as narrow, since buffers of one base are copied as they are.
   */
  static NumberBuffer forBounds(Bounds of, int size) {
    int layout = narrowest(of);
    boolean based =
        layout != INT64 && (of.min() < 0 || narrowest(new Bounds(0, of.max())) != layout);
    NumberBuffer buffer =
        new NumberBuffer(layout, size, based ? of.min() : 0, lentArray(layout, size));
    return buffer.having(of.equals(Bounds.ALL) ? null : of);
  }

  /** The same array, for a holder that changes its numbers. */
  NumberBuffer withoutBounds() {
    return new NumberBuffer(layout, size, base, array());
  }

  /** The bounds that were noted or computed; null if there are none. */
  Bounds notedBounds() {
    return bounds;
  }

  /** As {@link #notedBounds}, but rows that are 0 may lie outside. */
  Bounds notedBoundsWithoutZero() {
    return withoutZero != null ? withoutZero : bounds;
  }

  /** Finds the least integer after 0, in a buffer that no longer changes. */
  void noteBoundsWithoutZero() {
    if (bounds().min() != 0 || bounds.max() == 0) {
      return;
    }
    long[] block = new long[Math.min(size, 512)];
    long least = bounds.max();
    for (int first = 0; first < size && least > bounds.max() / 2; first += block.length) {
      int count = Math.min(block.length, size - first);
      read(first, block, count);
      for (int i = 0; i < count; i++) {
        least = Math.min(least - 1, (block[i] - 1) & Long.MAX_VALUE) + 1;
      }
    }
    withoutZero = least > bounds.max() / 2 ? new Bounds(least, bounds.max()) : null;
  }

  /** As {@link #within}, before the rows are written. Null stands for unknown bounds. */
  NumberBuffer having(Bounds proved) {
    bounds = proved;
    return this;
  }

  /** The bounds of integers. If they are not known, the first call reads all rows. */
  public Bounds bounds() {
    Bounds known = bounds;
    if (known == null) {
      known = NumberFolds.bounds(this);
      bounds = known;
    }
    return known;
  }

  /** The bounds of integers that are known without reading them: at least those of the layout. */
  public Bounds knownBounds() {
    Bounds known = bounds;
    return known != null ? known : layout == LONG_CONSTANT ? bounds() : capacity();
  }

  /**
   * The integers that the layout can hold with the base. Empty if the base lets them wrap round.
   */
  Bounds capacity() {
    return switch (layout) {
      case INT8 -> new Bounds(Byte.MIN_VALUE, Byte.MAX_VALUE);
      case INT16 -> new Bounds(Short.MIN_VALUE, Short.MAX_VALUE);
      case INT32 -> new Bounds(Integer.MIN_VALUE, Integer.MAX_VALUE);
      case UINT8, UINT16, UINT32 -> new Bounds(base, base + mask());
      case FLAGS -> new Bounds(0, 1);
      default -> Bounds.ALL;
    };
  }

  /** Notes bounds that the caller has proved, once all rows are written. */
  public NumberBuffer within(Bounds proved) {
    assert size == 0 || proved.contains(NumberFolds.bounds(this)) : "wrong bounds " + proved;
    bounds = proved;
    return this;
  }

  /** The integer of a row. Loops read whole blocks instead. */
  public long get(int row) {
    return switch (layout) {
      case INT8, UINT8 -> (bytes[row] & mask()) + base;
      case INT16, UINT16 -> (shorts[row] & mask()) + base;
      case INT32, UINT32 -> (ints[row] & mask()) + base;
      case FLAGS -> flags[row] ? 1 : 0;
      default -> longs[layout == LONG_CONSTANT ? 0 : row];
    };
  }

  /** The float of a row. Loops read whole blocks instead. */
  public double getDouble(int row) {
    return layout == FLOAT32 ? floats[row] : doubles[layout == DOUBLE_CONSTANT ? 0 : row];
  }

  /** Changes a row to an integer that the layout can hold. */
  void set(int row, long value) {
    switch (layout) {
      case INT8, UINT8 -> bytes[row] = (byte) (value - base);
      case INT16, UINT16 -> shorts[row] = (short) (value - base);
      case INT32, UINT32 -> ints[row] = (int) (value - base);
      case FLAGS -> flags[row] = value != 0;
      default -> longs[row] = value;
    }
  }

  /** Puts the integers of rows [first, first + count) at the start of an array. */
  public void read(int first, long[] to, int count) {
    NumberWidths.read(this, first, to, count);
  }

  /** Puts the floats of rows [first, first + count) at the start of an array. */
  public void read(int first, double[] to, int count) {
    NumberWidths.read(this, first, to, count, null);
  }

  /** The bits of an element that count, once it has been widened with its sign. */
  long mask() {
    return switch (layout) {
      case UINT8 -> 0xFFL;
      case UINT16 -> 0xFFFFL;
      case UINT32 -> 0xFFFFFFFFL;
      default -> -1;
    };
  }

  /** The layout of results of a type. Storing a value in it wraps the value as C++ does. */
  public static int layoutOf(DataType type) {
    if (!(type instanceof PlainType plain)) {
      return type.isDateTime() ? UINT32 : INT64;
    }
    return switch (plain) {
      case INT8 -> INT8;
      case UINT8 -> UINT8;
      case BOOL -> FLAGS;
      case INT16 -> INT16;
      case UINT16, DATE -> UINT16;
      case INT32, DATE32, TIME -> INT32;
      case UINT32, IPV4 -> UINT32;
      case FLOAT32 -> FLOAT32;
      case FLOAT64, BFLOAT16 -> FLOAT64;
      default -> INT64;
    };
  }

  /** The layout of integers of 1, 2, 4 or 8 bytes. */
  static int layoutOf(int widthBytes, boolean signed) {
    return switch (widthBytes) {
      case 1 -> signed ? INT8 : UINT8;
      case 2 -> signed ? INT16 : UINT16;
      case 4 -> signed ? INT32 : UINT32;
      case 8 -> INT64;
      default -> throw new IllegalArgumentException("no integer has " + widthBytes + " bytes");
    };
  }

  static boolean floats(int layout) {
    return layout == FLOAT32 || layout == FLOAT64;
  }

  public boolean constant() {
    return layout == LONG_CONSTANT || layout == DOUBLE_CONSTANT;
  }

  /** The layout of an array that holds such numbers for each row. */
  int flatLayout() {
    return layout == LONG_CONSTANT ? INT64 : layout == DOUBLE_CONSTANT ? FLOAT64 : layout;
  }

  /** The bytes of one number; 0 for a constant. */
  public int widthBytes() {
    return switch (layout) {
      case INT8, UINT8, FLAGS -> 1;
      case INT16, UINT16 -> 2;
      case INT32, UINT32, FLOAT32 -> 4;
      case INT64, FLOAT64 -> 8;
      default -> 0;
    };
  }
}
