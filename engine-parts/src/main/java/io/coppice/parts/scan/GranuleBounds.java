package io.coppice.parts.scan;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberFolds;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.List;
import java.util.function.Supplier;

/**
 * The least and the greatest value of each granule of a stored column, as far as scans have read
 * it. They describe the part's files: deleted rows count, and patches do not. Thread-safe.
 */
final class GranuleBounds {
  private final boolean floats;

  /** Makes the order of the integers a signed one. */
  private final long flip;

  /** For each granule the {@link BlockExtremes#contents}, which are 0 until it has been read. */
  private final byte[] contents;

  /** Two for each granule. A float is held as its bits. */
  private final long[] ends;

  GranuleBounds(DataType type, int granuleCount) {
    this.floats = type.bare().isFloat();
    this.flip = type.bare() == PlainType.UINT64 ? Long.MIN_VALUE : 0;
    this.contents = Heap.bytes(granuleCount);
    this.ends = Heap.longs(2 * granuleCount);
  }

  static long sizeBytes(int granuleCount) {
    return granuleCount * (1L + 2 * Long.BYTES);
  }

  /** Whether a type is a number or a time of at most 64 bits. */
  static boolean supports(DataType type) {
    DataType bare = type.bare();
    return !type.isLowCardinality()
        && ExtremesFilter.isOrdered(bare)
        && bare.widthBytes() > 0
        && bare.widthBytes() <= Long.BYTES
        && bare != PlainType.BFLOAT16;
  }

  /**
   * Notes the bounds of a task's granules.
   *
   * @param column all rows of the task; not asked for if the bounds are known
   */
  void note(GranuleReader.Task task, Supplier<Values> column) {
    if (areKnown(task.ranges())) {
      return;
    }
    Values values = column.get().full(task.rows());
    int from = 0;
    for (GranuleRange range : task.ranges()) {
      for (int granule = range.from(); granule < range.to(); granule++) {
        int to = from + task.part().rowsIn(granule);
        if (values instanceof Values.Longs longs && !floats) {
          noteIntegers(granule, longs.buffer(), values.nulls(), from, to);
        } else if (values instanceof Values.Doubles doubles && floats) {
          noteFloats(granule, doubles.buffer(), values.nulls(), from, to);
        }
        from = to;
      }
    }
  }

  private synchronized boolean areKnown(List<GranuleRange> ranges) {
    for (GranuleRange range : ranges) {
      for (int granule = range.from(); granule < range.to(); granule++) {
        if (contents[granule] == 0) {
          return false;
        }
      }
    }
    return true;
  }

  private void noteIntegers(int granule, NumberBuffer numbers, boolean[] nulls, int from, int to) {
    if (from < to && !hasNull(nulls, from, to)) {
      Bounds signed = NumberFolds.bounds(numbers, from, to);
      if (flip == 0 || (signed.min() < 0) == (signed.max() < 0)) {
        set(granule, BlockExtremes.VALUES, signed.min(), signed.max());
        return;
      }
    }
    long[] block = Heap.longs(to - from);
    numbers.read(from, block, block.length);
    long min = Long.MAX_VALUE;
    long max = Long.MIN_VALUE;
    for (int i = 0; i < block.length; i++) {
      boolean isNull = nulls != null && nulls[from + i];
      min = Math.min(min, isNull ? Long.MAX_VALUE : block[i] ^ flip);
      max = Math.max(max, isNull ? Long.MIN_VALUE : block[i] ^ flip);
    }
    int found = hasNull(nulls, from, to) ? BlockExtremes.NULLS : 0;
    if (min <= max) {
      set(granule, found | BlockExtremes.VALUES, min ^ flip, max ^ flip);
    } else {
      set(granule, found, 0, 0);
    }
  }

  private void noteFloats(int granule, NumberBuffer numbers, boolean[] nulls, int from, int to) {
    double[] block = Heap.doubles(to - from);
    numbers.read(from, block, block.length);
    double min = Double.POSITIVE_INFINITY;
    double max = Double.NEGATIVE_INFINITY;
    int found = 0;
    for (int i = 0; i < block.length; i++) {
      if (nulls != null && nulls[from + i]) {
        found |= BlockExtremes.NULLS;
      } else if (Double.isNaN(block[i])) {
        found |= BlockExtremes.VALUES | BlockExtremes.NANS;
      } else {
        found |= BlockExtremes.VALUES;
        min = block[i] < min ? block[i] : min;
        max = block[i] > max ? block[i] : max;
      }
    }
    // If all values are NaN, the two infinities have changed places.
    set(
        granule,
        found,
        Double.doubleToLongBits(Math.min(min, max)),
        Double.doubleToLongBits(Math.max(min, max)));
  }

  private static boolean hasNull(boolean[] nulls, int from, int to) {
    for (int row = from; nulls != null && row < to; row++) {
      if (nulls[row]) {
        return true;
      }
    }
    return false;
  }

  private synchronized void set(int granule, int found, long min, long max) {
    ends[2 * granule] = min;
    ends[2 * granule + 1] = max;
    contents[granule] = (byte) found;
  }

  /** What is known of some granules, each of which is a block. */
  synchronized BlockExtremes of(List<GranuleRange> ranges) {
    int count = GranuleRange.count(ranges);
    byte[] found = Heap.bytes(count);
    long[] some = Heap.longs(2 * count);
    int at = 0;
    for (GranuleRange range : ranges) {
      System.arraycopy(contents, range.from(), found, at, range.size());
      System.arraycopy(ends, 2 * range.from(), some, 2 * at, 2 * range.size());
      at += range.size();
    }
    if (!floats) {
      return new BlockExtremes(new Values.Longs(some), found);
    }
    double[] reals = Heap.doubles(some.length);
    for (int i = 0; i < some.length; i++) {
      reals[i] = Double.longBitsToDouble(some[i]);
    }
    return new BlockExtremes(new Values.Doubles(reals, false, null), found);
  }
}
