package io.coppice.expression.vector;

import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;

/**
 * Walks over columns of numbers in chunks that stay in the processor's first cache. Each of two
 * slots holds a chunk of one column in 64 bits. The results are written from slot 0.
 *
 * <p>A small result of 64 bits is one chunk. Slot 0 is then its own array, and arguments of 64 bits
 * are read where they lie. Confined to one thread.
 */
final class Chunks {
  private static final int ROWS = 512;

  private final NumberBuffer out;
  private final boolean constant;
  private final boolean whole;
  private final int chunkRows;
  private final long[][] longs = new long[2][];
  private final double[][] doubles = new double[2][];
  private int first;
  private int count;

  /** Chunks of all rows of a result. */
  Chunks(NumberBuffer out, boolean constant) {
    this(out, constant, Integer.MAX_VALUE);
  }

  /** Chunks of at most so many rows. */
  Chunks(NumberBuffer out, boolean constant, int chunkRows) {
    Cancellation.spend(out.size);
    this.whole =
        out.size <= Threshold.VECTOR_WHOLE_ROWS.cap(chunkRows) && out.widthBytes() == Long.BYTES;
    this.chunkRows = whole ? out.size : Math.min(ROWS, chunkRows);
    this.longs[0] = whole ? out.longs : null;
    this.doubles[0] = whole ? out.doubles : null;
    this.out = out;
    this.constant = constant;
  }

  /** Chunks for a new result of so many rows as every argument has. */
  static Chunks of(DataType type, Values... arguments) {
    int rows = -1;
    for (Values argument : arguments) {
      if (!argument.constant() && (rows < 0 || argument.size() < rows)) {
        rows = argument.size();
      }
    }
    return new Chunks(
        NumberBuffer.forResults(NumberBuffer.layoutOf(type), rows < 0 ? 1 : rows), rows < 0);
  }

  int rows() {
    return out.size;
  }

  /** Moves to the next chunk; false at the end. */
  boolean next() {
    first += count;
    count = Math.min(chunkRows, out.size - first);
    return count > 0;
  }

  int first() {
    return first;
  }

  int count() {
    return count;
  }

  long[] longs(int slot) {
    if (longs[slot] == null) {
      longs[slot] = ScratchArrays.longs(count);
    }
    return longs[slot];
  }

  double[] doubles(int slot) {
    if (doubles[slot] == null) {
      doubles[slot] = ScratchArrays.doubles(count);
    }
    return doubles[slot];
  }

  /** This chunk of a column, in a slot or in the column's own array. Not to be changed. */
  long[] longs(int slot, Values values) {
    return longs(slot, ((Values.Longs) values).buffer());
  }

  long[] longs(int slot, NumberBuffer numbers) {
    if (first == 0 && numbers.layout == NumberBuffer.INT64 && numbers.size >= count) {
      return numbers.longs;
    }
    if (!kept(slot, numbers)) {
      NumberWidths.read(numbers, first, longs(slot), count);
    }
    return longs[slot];
  }

  double[] doubles(int slot, Values values) {
    return doubles(
        slot,
        values instanceof Values.Doubles floats
            ? floats.buffer()
            : ((Values.Longs) values).buffer());
  }

  double[] doubles(int slot, NumberBuffer numbers) {
    if (first == 0 && numbers.layout == NumberBuffer.FLOAT64 && numbers.size >= count) {
      return numbers.doubles;
    }
    if (!kept(slot, numbers)) {
      boolean integers =
          !NumberBuffer.floats(numbers.layout) && numbers.layout != NumberBuffer.DOUBLE_CONSTANT;
      NumberWidths.read(numbers, first, doubles(slot), count, integers ? longs(1) : null);
    }
    return doubles[slot];
  }

  /** Only slot 0 is overwritten, so a constant stays in the other. */
  private boolean kept(int slot, NumberBuffer numbers) {
    return slot > 0 && first > 0 && numbers.constant();
  }

  void writeLongs() {
    if (!whole) {
      NumberWidths.write(longs[0], out, first, count);
    }
  }

  void writeDoubles() {
    if (!whole) {
      NumberWidths.write(doubles[0], out, first, count);
    }
  }

  Values.Longs longResult() {
    Values.Longs values = new Values.Longs(out, null);
    return constant ? values.asConstant() : values;
  }

  Values.Doubles doubleResult(DataType type) {
    if (type == PlainType.BFLOAT16) {
      NumberColumns.round(out.doubles, type);
    }
    Values.Doubles values = new Values.Doubles(out, null);
    return constant ? values.asConstant() : values;
  }
}
