package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.Arrays;

/**
 * Numbers and times of up to 64 bits as longs that are in the order of the values. Confined to one
 * thread.
 */
public final class OrderedValues {
  private final DataType type;
  private final boolean floating;
  private final long flip;
  private long[] longs = new long[0];
  private double[] doubles = new double[0];

  public OrderedValues(DataType type) {
    this.type = type;
    this.floating = type.isFloat();
    this.flip = type == PlainType.UINT64 ? Long.MIN_VALUE : 0;
  }

  public static boolean takes(DataType type) {
    return TypePredicates.integer(type)
        || type.isFloat()
        || type == PlainType.DATE
        || type.isInstant()
        || type.isDecimal() && type.widthBytes() <= 8;
  }

  /** Takes the values of rows; {@link #get} gives them. */
  public void read(BatchColumn column, int rows) {
    read(column, 0, rows);
  }

  /** Reads the rows from {@code first} on, which are then counted from 0. */
  public void read(BatchColumn column, int first, int rows) {
    if (longs.length < rows) {
      longs = Heap.longs(rows);
    }
    if (floating) {
      if (doubles.length < rows) {
        doubles = Heap.doubles(rows);
      }
      column.numbers(type).read(first, doubles, rows);
      for (int row = 0; row < rows; row++) {
        longs[row] = ordered(Double.doubleToRawLongBits(doubles[row]));
      }
    } else {
      column.numbers(type).read(first, longs, rows);
      for (int row = 0; flip != 0 && row < rows; row++) {
        longs[row] ^= flip;
      }
    }
  }

  /**
   * Reads rows as keys. The least key is that of the least value, or of the greatest. NaN has the
   * greatest key, and both zeros have one.
   */
  public long[] ranks(BatchColumn column, int first, int rows, boolean greatest) {
    read(column, first, rows);
    long[] keys = longs;
    long order = greatest ? -1 : 0;
    if (floating) {
      for (int row = 0; row < rows; row++) {
        keys[row] =
            Double.isNaN(doubles[row]) ? Long.MAX_VALUE : (keys[row] == -1 ? 0 : keys[row]) ^ order;
      }
    } else if (greatest) {
      for (int row = 0; row < rows; row++) {
        keys[row] = ~keys[row];
      }
    }
    return keys;
  }

  /** The values that were read, from the start of an array. Not to be changed. */
  public long[] all() {
    return longs;
  }

  /** Whether one of the first rows is no number. */
  public boolean anyNaN(int rows) {
    for (int row = 0; floating && row < rows; row++) {
      if (Double.isNaN(doubles[row])) {
        return true;
      }
    }
    return false;
  }

  /** Reads rows, and returns their groups with -1 for those that are no number. */
  public int[] withoutNaN(BatchColumn column, int[] groups, int rows) {
    read(column, rows);
    if (!anyNaN(rows)) {
      return groups;
    }
    int[] others = Heap.ints(rows);
    Arrays.setAll(others, row -> isNaN(row) ? -1 : groups[row]);
    return others;
  }

  public long get(int row) {
    return longs[row];
  }

  /** Whether the value of a row is no number. */
  public boolean isNaN(int row) {
    return floating && Double.isNaN(doubles[row]);
  }

  /** The bits of a float as a long in the same order; its own inverse. */
  private static long ordered(long bits) {
    return bits ^ (bits >> 63 & Long.MAX_VALUE);
  }

  /** The value as it lies in vectors; of floats, cut to an integer. */
  public long plain(long value) {
    return floating ? (long) number(value) : value ^ flip;
  }

  public double number(long value) {
    if (floating) {
      return Double.longBitsToDouble(ordered(value));
    }
    return flip != 0 ? NumberVectors.unsigned(value ^ flip) : value;
  }

  /** Appends a value with the bytes of its type. */
  public void save(long value, ByteWriter to) {
    if (floating) {
      NumberVectors.write(number(value), type.widthBytes(), to);
    } else {
      NumberVectors.write(value ^ flip, type.widthBytes(), to);
    }
  }

  public long load(ByteReader from) {
    return floating
        ? ordered(Double.doubleToRawLongBits(NumberVectors.readFloat(from, type.widthBytes())))
        : NumberVectors.read(from, type.widthBytes(), TypePredicates.signed(type)) ^ flip;
  }
}
