package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.Selection;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.Arrays;

/**
 * {@code count}, {@code sum}, {@code avg}, {@code min} and {@code max} over the frame of each row,
 * in constant time for a row. It takes numbers. For a partition on disk, it takes only counts of
 * rows, and sums of a type without NULL from the first row up to the current one.
 */
final class SlidingAggregation {
  /**
   * The floats of so short a frame are added from its start, as ClickHouse adds those of any frame.
   */
  private static final int MAX_SHORT_ROWS = 16;

  private final WindowCall call;
  private final WindowInput input;
  private final String function;

  /** The sum of the earlier pieces of a partition on disk. */
  private long integerCarry;

  private double floatCarry;

  SlidingAggregation(WindowCall call, WindowInput input) {
    this.call = call;
    this.input = input;
    this.function = call.aggregate().orElseThrow().name();
  }

  /**
   * The result for the rows [starts[i], ends[i]) of each row i of a piece; null if it cannot tell.
   * Neither bound moves back from row to row.
   */
  CompactColumn compute(WindowInput.Piece piece, int[] starts, int[] ends) {
    int rows = starts.length;
    if (function.equals("count") && call.arguments().isEmpty()) {
      int[] counts = Heap.ints(rows);
      Arrays.setAll(counts, row -> Math.max(0, ends[row] - starts[row]));
      return CompactColumn.ofOwn(new Values.Longs(NumberBuffer.of(counts), null));
    }
    if (call.arguments().size() != 1) {
      return null;
    }
    DataType type = input.type(call.arguments().get(0)).withoutLowCardinality();
    CompactColumn column = piece.block().column(call.arguments().get(0));
    if (type.nullable() || function.equals("count")) {
      return input.spilled() || column.codes() != null || type.isVariantOrDynamic()
          ? null
          : skippingNulls(column, type, starts, ends);
    } else if (call.type().nullable()) {
      return null;
    }
    if (function.equals("min") || function.equals("max")) {
      return input.spilled() ? null : extremes(column, type, starts, ends);
    }
    boolean runs =
        call.frame().rows()
            && call.frame().start() == WindowCall.Frame.FIRST
            && call.frame().end() == 0;
    Values results =
        (function.equals("sum") || function.equals("avg")) && (runs || !input.spilled())
            ? sums(column.values(), type, piece.first(), starts, ends, null)
            : null;
    return results == null ? null : CompactColumn.ofOwn(results);
  }

  /** As {@link #compute}, in memory. A frame without a value gives NULL, or a count of 0. */
  private CompactColumn skippingNulls(
      CompactColumn column, DataType type, int[] starts, int[] ends) {
    if (function.equals("min") || function.equals("max")) {
      return extremes(column, type, starts, ends);
    }
    boolean counts = function.equals("count");
    if (call.type().nullable() == counts
        || !(counts || function.equals("sum") || function.equals("avg"))) {
      return null;
    }
    Values values = column.values();
    int[] sizes = valueCounts(type.nullable() ? values.nulls() : null, starts, ends);
    if (counts) {
      return CompactColumn.ofOwn(new Values.Longs(NumberBuffer.of(sizes), null));
    }
    Values numbers =
        values instanceof Values.Bigs wide && type.bare() == PlainType.INT128
            ? narrowed(wide)
            : withZeros(values);
    Values results =
        numbers instanceof Values.Nothings
            ? null
            : sums(numbers, type.bare(), 0, starts, ends, sizes);
    return results == null ? null : CompactColumn.ofOwn(results.withNulls(emptyFrames(sizes)));
  }

  private static int[] valueCounts(boolean[] nulls, int[] starts, int[] ends) {
    int[] before = Heap.ints(starts.length + 1);
    for (int row = 0; row < starts.length; row++) {
      before[row + 1] = before[row] + (nulls != null && nulls[row] ? 0 : 1);
    }
    int[] counts = Heap.ints(starts.length);
    for (int row = 0; row < counts.length; row++) {
      counts[row] = starts[row] < ends[row] ? before[ends[row]] - before[starts[row]] : 0;
    }
    return counts;
  }

  /** Null if there is none. */
  private static boolean[] emptyFrames(int[] sizes) {
    boolean[] empty = new boolean[sizes.length];
    for (int row = 0; row < sizes.length; row++) {
      empty[row] = sizes[row] == 0;
    }
    return NullFlags.count(empty, empty.length) == 0 ? null : empty;
  }

  /** Integers as longs, with 0 for NULL. They stay wide if a sum may need more than 64 bits. */
  private static Values narrowed(Values.Bigs wide) {
    long[] words = wide.words();
    long[] all = Heap.longs(wide.size());
    long most = Long.MAX_VALUE / Math.max(1, all.length);
    for (int row = 0; row < all.length; row++) {
      if (wide.isNull(row)) {
        continue;
      }
      if (words == null
          || words[2 * row + 1] != words[2 * row] >> 63
          || words[2 * row] > most
          || words[2 * row] < -most) {
        return wide;
      }
      all[row] = words[2 * row];
    }
    return new Values.Longs(all);
  }

  /** Numbers with 0 in the place of NULL. */
  private static Values withZeros(Values values) {
    boolean[] nulls = values.nulls();
    if (nulls != null && values instanceof Values.Longs numbers) {
      long[] all = Heap.longs(values.size());
      Arrays.setAll(all, row -> nulls[row] ? 0 : numbers.get(row));
      return new Values.Longs(all);
    } else if (nulls != null && values instanceof Values.Doubles numbers) {
      double[] all = Heap.doubles(values.size());
      Arrays.setAll(all, row -> nulls[row] ? 0 : numbers.buffer().getDouble(row));
      return new Values.Doubles(all, false, null);
    }
    return values;
  }

  /**
   * The sums or the averages; null for other types, and where a sum may need more than 64 bits.
   *
   * @param sizes the number of values in each frame; null if each row has one
   */
  private Values sums(
      Values column, DataType type, int first, int[] starts, int[] ends, int[] sizes) {
    boolean mean = function.equals("avg");
    int rows = starts.length;
    double[] means;
    if (type == PlainType.FLOAT64 || type == PlainType.FLOAT32) {
      double[] values = ((Values.Doubles) column).buffer().asDoubles();
      means = input.spilled() ? runningSums(values, rows) : floatSums(values, starts, ends);
    } else {
      boolean decimal =
          type.isDecimal() && type.widthBytes() <= Long.BYTES && !mean && !input.spilled();
      boolean narrowed = type == PlainType.INT128 && column instanceof Values.Longs;
      if (!decimal
          && !narrowed
          && !(type.isNativeInteger() && (!mean || type.widthBytes() < Long.BYTES))) {
        return null;
      }
      NumberBuffer numbers = ((Values.Longs) column).buffer();
      if (decimal
          && Math.max(-numbers.bounds().min(), numbers.bounds().max()) > Long.MAX_VALUE / rows) {
        return null;
      }
      long[] sums = integerSums(numbers.asLongs(), first, starts, ends);
      if (!mean) {
        Values.Longs all = new Values.Longs(sums);
        return Types.big(call.type().bare()) ? WideIntegers.of(all, PlainType.INT64) : all;
      }
      means = Heap.doubles(rows);
      Arrays.setAll(means, row -> (double) sums[row]);
    }
    for (int row = 0; mean && row < rows; row++) {
      means[row] /= sizes != null ? sizes[row] : Math.max(0, ends[row] - starts[row]);
    }
    return new Values.Doubles(means, false, null);
  }

  /** Sums wrap round, so the difference of two is exact. */
  private long[] integerSums(long[] values, int first, int[] starts, int[] ends) {
    long[] sums = Heap.longs(starts.length);
    long sum = integerCarry;
    for (int row = 0, start = 0, end = first; row < sums.length; row++) {
      for (int stop = Math.max(starts[row], ends[row]); end < stop; end++) {
        sum += values[end - first];
      }
      for (; start < starts[row]; start++) {
        sum -= values[start];
      }
      sums[row] = sum;
    }
    integerCarry = sum;
    return sums;
  }

  private double[] runningSums(double[] values, int rows) {
    double[] sums = Heap.doubles(rows);
    for (int row = 0; row < rows; row++) {
      floatCarry += values[row];
      sums[row] = floatCarry;
    }
    return sums;
  }

  /**
   * A float cannot be taken out of a sum again. So a frame is split at {@code middle}: the sums
   * from each row up to there are kept, and the sum of the later rows grows.
   */
  private static double[] floatSums(double[] values, int[] starts, int[] ends) {
    double[] sums = Heap.doubles(starts.length);
    double[] upToMiddle = null;
    int middle = 0;
    int end = 0;
    double later = 0;
    for (int row = 0; row < sums.length; row++) {
      int start = starts[row];
      int stop = Math.max(start, ends[row]);
      if (start >= end || (start != middle && stop - start <= MAX_SHORT_ROWS)) {
        middle = start;
        end = start;
        later = 0;
      } else if (start > middle) {
        upToMiddle = upToMiddle == null ? Heap.doubles(sums.length) : upToMiddle;
        double sum = 0;
        for (int at = stop - 1; at >= start; at--) {
          sum += values[at];
          upToMiddle[at] = sum;
        }
        middle = stop;
        end = stop;
        later = 0;
      }
      for (; end < stop; end++) {
        later += values[end];
      }
      sums[row] = start < middle ? upToMiddle[start] + later : later;
    }
    return sums;
  }

  /** Null for NaN and for an empty frame. */
  private CompactColumn extremes(CompactColumn column, DataType type, int[] starts, int[] ends) {
    DataType bare = type.withoutNullable();
    if (!(TypePredicates.heldAsLongs(bare)
        || bare == PlainType.FLOAT64
        || bare == PlainType.FLOAT32)) {
      return null;
    }
    int rows = starts.length;
    KeyColumn key = KeyColumn.of(column, type, new SortKey(0, function.equals("max"), false));
    int[] best = Selection.fillWithAll(Heap.ints(rows), rows);
    long[] words = Heap.longs(rows);
    key.words(0, best, 0, rows, words);
    // NULL has the last word, so it is the best only of a frame without a value.
    for (int row = 0; row < rows; row++) {
      long word = words[row];
      if ((word >= Long.MAX_VALUE - 1 || word == Long.MIN_VALUE)
          && !(type.nullable() && column.values().isNull(row))) { // NaN, or a saturated word
        return null;
      }
    }
    boolean found =
        call.frame().start() == WindowCall.Frame.FIRST
            ? findLeastSoFar(words, starts, ends, best)
            : findLeast(words, starts, ends, best);
    return found ? column.take(best, rows) : null;
  }

  /** As {@link #findLeast}, for frames that begin with their partition. */
  private static boolean findLeastSoFar(long[] words, int[] starts, int[] ends, int[] best) {
    for (int row = 0, least = -1, end = 0; row < best.length; row++) {
      if (starts[row] >= ends[row]) {
        return false;
      }
      least = Math.max(least, starts[row]);
      for (end = Math.max(end, least); end < ends[row]; end++) {
        least = words[end] < words[least] ? end : least;
      }
      best[row] = least;
    }
    return true;
  }

  /**
   * Finds the first row with the least word of each frame. It keeps the rows that no later one
   * beats.
   */
  private static boolean findLeast(long[] words, int[] starts, int[] ends, int[] best) {
    int rows = best.length;
    int[] kept = Heap.ints(rows);
    for (int row = 0, first = 0, last = 0, end = 0; row < rows; row++) {
      if (starts[row] >= ends[row]) {
        return false;
      }
      for (; end < ends[row]; end++) {
        while (last > first && words[kept[last - 1]] > words[end]) {
          last--;
        }
        kept[last++] = end;
      }
      while (kept[first] < starts[row]) {
        first++;
      }
      best[row] = kept[first];
    }
    return true;
  }
}
