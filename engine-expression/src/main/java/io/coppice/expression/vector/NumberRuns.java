package io.coppice.expression.vector;

import static io.coppice.expression.vector.NumberBuffer.FLAGS;
import static io.coppice.expression.vector.NumberBuffer.INT16;
import static io.coppice.expression.vector.NumberBuffer.INT32;
import static io.coppice.expression.vector.NumberBuffer.INT8;
import static io.coppice.expression.vector.NumberBuffer.UINT16;
import static io.coppice.expression.vector.NumberBuffer.UINT32;
import static io.coppice.expression.vector.NumberBuffer.UINT8;

import io.coppice.base.check.Threshold;
import io.coppice.parts.expression.Values;
import java.util.Arrays;

/** Finds runs of equal integers, as a sorted column has them, and expands runs again. Stateless. */
public final class NumberRuns {

  /** So many runs more are allowed at the start, before the search gives up. */
  private static final int SPARE_RUNS = 4;

  private NumberRuns() {}

  /** Integers in runs, with a dictionary of one value for each; null if the runs are short. */
  public static CodedValues of(Values.Longs numbers) {
    int[] ends = numbers.nulls() == null && !numbers.constant() ? ends(numbers.buffer()) : null;
    if (ends == null) {
      return null;
    }
    long[] values = new long[ends.length];
    Arrays.setAll(values, run -> numbers.buffer().get(ends[run] - 1));
    return new CodedValues(new Values.Longs(values), RowCodes.ofRuns(ends));
  }

  /** The row before which each run ends; null if the runs are short. */
  static int[] ends(NumberBuffer numbers) {
    int most = (int) Threshold.VECTOR_RUN_ROWS.timesIn(numbers.size);
    int[] ends = new int[Math.min(most, 2 * SPARE_RUNS)];
    int count = 0;
    for (int row = 0; row < numbers.size; ) {
      if (count == most || (count - SPARE_RUNS) * Threshold.VECTOR_RUN_ROWS.size() > 2 * row) {
        return null;
      }
      int equal = equalToNext(numbers, row, numbers.size);
      row = equal < 0 ? numbers.size : row + equal + 1;
      ends = count < ends.length ? ends : Arrays.copyOf(ends, 2 * count);
      ends[count++] = row;
    }
    return count == 0 ? null : Arrays.copyOf(ends, count);
  }

  /** How many rows from one on equal the next; -1 if all before {@code end} are equal. */
  public static int equalToNext(NumberBuffer all, int row, int end) {
    return switch (all.layout) {
      case INT8, UINT8 -> Arrays.mismatch(all.bytes, row, end - 1, all.bytes, row + 1, end);
      case INT16, UINT16 -> Arrays.mismatch(all.shorts, row, end - 1, all.shorts, row + 1, end);
      case INT32, UINT32 -> Arrays.mismatch(all.ints, row, end - 1, all.ints, row + 1, end);
      case FLAGS -> Arrays.mismatch(all.flags, row, end - 1, all.flags, row + 1, end);
      default -> Arrays.mismatch(all.longs, row, end - 1, all.longs, row + 1, end);
    };
  }

  /** The integers of all rows of runs or sparse codes, at the width of their dictionary. */
  static NumberBuffer expand(NumberBuffer dictionary, RowCodes codes) {
    NumberBuffer all = dictionary.forSome(codes.size());
    int[] sparse = codes.sparseRows();
    if (sparse != null) {
      fill(all, 0, codes.size(), dictionary, sparse.length);
      for (int code = 0; code < sparse.length; code++) {
        fill(all, sparse[code], sparse[code] + 1, dictionary, code);
      }
      return all;
    }
    int[] ends = codes.runEnds();
    for (int run = 0; run < ends.length; run++) {
      fill(all, run == 0 ? 0 : ends[run - 1], ends[run], dictionary, codes.runCodes()[run]);
    }
    return all;
  }

  private static void fill(NumberBuffer all, int from, int to, NumberBuffer dictionary, int code) {
    switch (all.layout) {
      case INT8, UINT8 -> Arrays.fill(all.bytes, from, to, dictionary.bytes[code]);
      case INT16, UINT16 -> Arrays.fill(all.shorts, from, to, dictionary.shorts[code]);
      case INT32, UINT32 -> Arrays.fill(all.ints, from, to, dictionary.ints[code]);
      case FLAGS -> Arrays.fill(all.flags, from, to, dictionary.flags[code]);
      default -> Arrays.fill(all.longs, from, to, dictionary.longs[code]);
    }
  }
}
