package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.ColumnBuffer;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.Selection;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import org.apache.arrow.memory.BufferAllocator;

/**
 * {@code count}, {@code sum}, {@code avg}, {@code min} and {@code max} over the frame of each row,
 * in constant time for a row. Extremes take any scalar. For a partition on disk, it takes only
 * counts of rows, and sums of a type without NULL from the first row up to the current one.
 */
final class SlidingAggregation {
  /**
   * The floats of so short a frame are added from its start, as ClickHouse adds those of any frame.
   */
  private static final int MAX_SHORT_ROWS = 16;

  private final WindowCall call;
  private final WindowInput input;
  private final String function;
  private final BufferAllocator allocator;

  /** The sum of the earlier pieces of a partition on disk. */
  private long integerCarry;

  private double floatCarry;

  SlidingAggregation(WindowCall call, WindowInput input, BufferAllocator allocator) {
    this.allocator = allocator;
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
      return input.spilled() || type.isVariantOrDynamic()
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
    int[] sizes = valueCounts(type.nullable() ? nulls(column) : null, starts, ends);
    if (counts) {
      return CompactColumn.ofOwn(new Values.Longs(NumberBuffer.of(sizes), null));
    }
    Values results =
        column.codes() != null || column.values() instanceof Values.Nothings
            ? null
            : sums(Choices.zerosUnderNull(column.values()), type.bare(), 0, starts, ends, sizes);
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

  /** Which rows are NULL; null if none is. */
  private static boolean[] nulls(CompactColumn column) {
    boolean[] ofValues = column.values().nulls();
    NumberBuffer codes = column.codes();
    if (ofValues == null || codes == null) {
      return ofValues;
    }
    boolean[] nulls = Heap.booleans(column.rows());
    for (int row = 0; row < nulls.length; row++) {
      nulls[row] = ofValues[(int) codes.get(row)];
    }
    return nulls;
  }

  /**
   * The sums or the averages; null for other types, and where a sum needs more than 128 bits.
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
      Values sums = exactSums(column, type, first, starts, ends);
      if (sums == null || !mean) {
        return sums;
      }
      double[] whole = NumberColumns.doubles(sums, PlainType.INT128).buffer().asDoubles();
      double divisor = Math.pow(10, type.scale());
      means = Heap.doubles(rows);
      for (int row = 0; row < rows; row++) {
        means[row] = whole[row] / divisor;
      }
    }
    for (int row = 0; mean && row < rows; row++) {
      means[row] /= sizes != null ? sizes[row] : Math.max(0, ends[row] - starts[row]);
    }
    return new Values.Doubles(means, false, null);
  }

  /** The sums of integers or decimals; null as for {@link #sums}. */
  private Values exactSums(Values column, DataType type, int first, int[] starts, int[] ends) {
    if (type.isNativeInteger() && (function.equals("sum") || type.widthBytes() < Long.BYTES)) {
      long[] values = ((Values.Longs) column).buffer().asLongs();
      return new Values.Longs(integerSums(values, first, starts, ends));
    }
    if (input.spilled() || !(type.isInteger() || type.isDecimal())) {
      return null;
    }
    try {
      Values.Bigs numbers = WideIntegers.of(column, type);
      Values.Longs narrow = numbers.narrow();
      if (narrow != null && narrow.buffer().bounds().sumFits(starts.length)) {
        return Values.Bigs.ofNarrow(
            () -> new Values.Longs(integerSums(narrow.buffer().asLongs(), first, starts, ends)));
      }
      // Whether a mean of 64 bits wraps round is for the function to say.
      return type.isNativeInteger() ? null : wideSums(numbers.words(), starts, ends);
    } catch (ArithmeticException e) {
      return null;
    }
  }

  private static Values wideSums(long[] words, int[] starts, int[] ends) {
    long[] sums = WideIntegers.allocate(starts.length);
    long[] sum = new long[2];
    for (int row = 0, start = 0, end = 0; row < starts.length; row++) {
      for (int stop = Math.max(starts[row], ends[row]); end < stop; end++) {
        WideIntegers.add(sum[0], sum[1], words[2 * end], words[2 * end + 1], sum, 0);
      }
      for (; start < starts[row]; start++) {
        WideIntegers.subtract(sum[0], sum[1], words[2 * start], words[2 * start + 1], sum, 0);
      }
      sums[2 * row] = sum[0];
      sums[2 * row + 1] = sum[1];
    }
    return Values.Bigs.ofWords(sums, false);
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

  /** Null for containers and for NaN. */
  private CompactColumn extremes(CompactColumn column, DataType type, int[] starts, int[] ends) {
    if (!KeyColumn.hasWords(type) || type.bare() == PlainType.BFLOAT16) {
      return null;
    }
    int rows = starts.length;
    // NULL comes last, so it is the best only of a frame without a value.
    KeyColumn key = KeyColumn.of(column, type, new SortKey(0, function.equals("max"), false));
    int[] best = Selection.fillWithAll(Heap.ints(rows), rows);
    long[] words = Heap.longs(rows);
    key.words(0, best, 0, rows, words);
    for (int row = type.bare().isFloat() ? 0 : rows; row < rows; row++) {
      if (words[row] == Long.MAX_VALUE - 1) {
        return null;
      }
    }
    boolean anyEmpty =
        call.frame().start() == WindowCall.Frame.FIRST
            ? findLeastSoFar(key, words, starts, ends, best)
            : findLeast(key, words, starts, ends, best);
    return anyEmpty ? withEmptyFrames(column, type, best) : take(column, best);
  }

  /** One long string may be the result of all rows, so its copies count before they are made. */
  private CompactColumn take(CompactColumn column, int[] rows) {
    try (Reserved copies = new Reserved(allocator, "a window function")) {
      if (column.codes() == null && column.values() instanceof Values.Strings strings) {
        copies.growTo(Arrays.stream(rows).mapToLong(strings::length).sum());
      }
      return column.take(rows, rows.length);
    }
  }

  /** The rows of a column, or the result for no row in place of a negative one. */
  private CompactColumn withEmptyFrames(CompactColumn column, DataType type, int[] rows) {
    ColumnBuffer all = new ColumnBuffer(type);
    all.add(column, 0, rows.length);
    try (Aggregator empty = call.aggregate().orElseThrow().create(allocator)) {
      all.add(empty.finish(1), 0, 1);
    }
    for (int i = 0; i < rows.length; i++) {
      rows[i] = rows[i] < 0 ? rows.length : rows[i];
    }
    return take(all.take(), rows);
  }

  /** Whether a row comes before another. Mostly their first words decide. */
  private static boolean precedes(KeyColumn key, long[] words, int row, int other) {
    return words[row] == words[other]
        ? !key.isLast(0, words[row]) && key.compare(row, other) < 0
        : words[row] < words[other];
  }

  /** As {@link #findLeast}, for frames that begin with their partition. */
  private static boolean findLeastSoFar(
      KeyColumn key, long[] words, int[] starts, int[] ends, int[] best) {
    boolean anyEmpty = false;
    for (int row = 0, least = -1, end = 0; row < best.length; row++) {
      if (starts[row] >= ends[row]) {
        best[row] = -1;
        anyEmpty = true;
        continue;
      }
      least = Math.max(least, starts[row]);
      for (end = Math.max(end, least); end < ends[row]; end++) {
        least = precedes(key, words, end, least) ? end : least;
      }
      best[row] = least;
    }
    return anyEmpty;
  }

  /**
   * Finds the first of the least rows of each frame, or -1. It keeps the rows that no later one
   * beats.
   *
   * @return whether a frame is empty
   */
  private static boolean findLeast(
      KeyColumn key, long[] words, int[] starts, int[] ends, int[] best) {
    boolean anyEmpty = false;
    int rows = best.length;
    int[] kept = Heap.ints(rows);
    for (int row = 0, first = 0, last = 0, end = 0; row < rows; row++) {
      if (starts[row] >= ends[row]) {
        best[row] = -1;
        anyEmpty = true;
        continue;
      }
      for (; end < ends[row]; end++) {
        while (last > first && precedes(key, words, end, kept[last - 1])) {
          last--;
        }
        kept[last++] = end;
      }
      while (kept[first] < starts[row]) {
        first++;
      }
      best[row] = kept[first];
    }
    return anyEmpty;
  }
}
