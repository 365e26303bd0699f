package io.coppice.expression.vector;

import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A monotonic function of the integers within some bounds, as the places at which its result
 * changes. It gives each row the code of its step without computing the function. Immutable.
 */
public final class Steps {
  /** More steps would not stay in the processor's cache. */
  private static final int MAX_STEPS = 4096;

  /** A round of the search evaluates about so many points, or four in each interval. */
  private static final int ROUND_POINTS = 256;

  private static final int MIN_POINTS = 4;

  /** Steps so uneven that they need more blocks than this for each are not used. */
  private static final int MAX_BLOCKS_OF_STEP = 16;

  private static final int CHUNK_ROWS = 512;

  private final Bounds range;

  /** The result of each step. */
  private final Values results;

  /** The last number of each step, as its distance from the start of the range. */
  private final long[] lasts;

  /** No block of two to this power numbers has more than two steps. */
  private final int shift;

  /** The step in which each block begins. */
  private final int[] blocks;

  private Steps(Bounds range, long[] results, long[] lasts, int shift) {
    this.range = range;
    this.results = new Values.Longs(results);
    this.lasts = lasts;
    this.shift = shift;
    this.blocks = new int[(int) (range.max() - range.min() >>> shift) + 1];
    int step = 0;
    for (int block = 0; block < blocks.length; block++) {
      while (lasts[step] < (long) block << shift) {
        step++;
      }
      blocks[block] = step;
    }
  }

  /**
   * About how many results {@link #find} computes, judged by the width of the first steps; {@link
   * Long#MAX_VALUE} if there are too many steps.
   */
  public static long cost(UnaryOperator<long[]> function, Bounds range) {
    if (range.count() > 1L << 60) {
      return Long.MAX_VALUE;
    }
    long span = range.max() - range.min();
    long[] points = new long[Long.SIZE + 1 - Long.numberOfLeadingZeros(span)];
    Arrays.setAll(points, i -> range.min() + Math.min(span, (1L << i) - 1));
    long[] values = function.apply(points);
    int bits = 0;
    for (int changes = 0; bits < points.length - 1 && changes < 2; bits++) {
      changes += values[bits] != values[bits + 1] ? 1 : 0;
    }
    long steps = 1 + (2 * span >> bits);
    return steps > MAX_STEPS ? Long.MAX_VALUE : steps * MIN_POINTS * (2 + bits / 2);
  }

  /**
   * Searches for the steps of a function that is monotonic within a range, whose {@link #cost} is
   * finite. They are null if they are too many or too uneven.
   */
  public static Steps find(UnaryOperator<long[]> function, Bounds range) {
    long[] ends = function.apply(new long[] {range.min(), range.max()});
    List<Change> changes =
        ends[0] == ends[1]
            ? List.of()
            : List.of(new Change(range.min(), range.max(), ends[0], ends[1]));
    while (changes.stream().anyMatch(change -> change.high - change.low > 1)) {
      changes = narrowed(changes, function);
      if (changes.size() >= MAX_STEPS) {
        return null;
      }
    }
    long[] results = new long[changes.size() + 1];
    long[] lasts = new long[results.length];
    long span = range.max() - range.min();
    long narrowest = Math.max(1, span);
    for (int step = 0; step < changes.size(); step++) {
      results[step] = changes.get(step).before;
      lasts[step] = changes.get(step).low - range.min();
      narrowest = step == 0 ? narrowest : Math.min(narrowest, lasts[step] - lasts[step - 1]);
    }
    results[changes.size()] = ends[1];
    lasts[changes.size()] = span;
    int shift = Long.SIZE - 1 - Long.numberOfLeadingZeros(narrowest);
    return span >>> shift > (long) MAX_BLOCKS_OF_STEP * results.length
        ? null
        : new Steps(range, results, lasts, shift);
  }

  /** Two numbers, and their different results. */
  private record Change(long low, long high, long before, long after) {}

  /** Divides the interval of each change, and keeps the pieces whose ends differ. */
  private static List<Change> narrowed(List<Change> changes, UnaryOperator<long[]> function) {
    int pieces = Math.max(MIN_POINTS, ROUND_POINTS / changes.size());
    long[] points = new long[changes.size() * pieces];
    for (int i = 0; i < changes.size(); i++) {
      Change change = changes.get(i);
      long stride = (change.high - change.low + pieces - 1) / pieces;
      for (int piece = 0; piece < pieces; piece++) {
        points[i * pieces + piece] =
            change.low + Math.min(change.high - change.low, stride * (piece + 1));
      }
    }
    long[] values = function.apply(points);
    List<Change> narrower = new ArrayList<>(changes.size());
    for (int i = 0; i < changes.size(); i++) {
      long low = changes.get(i).low;
      long before = changes.get(i).before;
      for (int at = i * pieces; at < (i + 1) * pieces; at++) {
        if (values[at] != before) {
          narrower.add(new Change(low, points[at], before, values[at]));
        }
        low = points[at];
        before = values[at];
      }
    }
    return narrower;
  }

  /** Whether the steps are known for all numbers within some bounds. */
  public boolean cover(Bounds bounds) {
    return range.contains(bounds);
  }

  /** The results for numbers that they {@link #cover}. */
  public CodedValues of(NumberBuffer numbers) {
    int rows = numbers.size;
    int first = code(numbers.bounds().min() - range.min());
    if (first == code(numbers.bounds().max() - range.min())) {
      return new CodedValues(results, RowCodes.ofOneRun(first, rows));
    }
    int[] codes = ScratchArrays.ints(rows);
    long[] chunk = new long[CHUNK_ROWS];
    for (int at = 0; at < rows; at += CHUNK_ROWS) {
      int count = Math.min(CHUNK_ROWS, rows - at);
      numbers.read(at, chunk, count);
      encode(chunk, count, codes, at);
    }
    return new CodedValues(results, RowCodes.of(codes, rows).inRuns());
  }

  private void encode(long[] numbers, int count, int[] codes, int at) {
    long least = range.min();
    for (int i = 0; i < count; i++) {
      codes[at + i] = code(numbers[i] - least);
    }
  }

  private int code(long distance) {
    int step = blocks[(int) (distance >>> shift)];
    return step + (int) (lasts[step] - distance >>> 63);
  }
}
