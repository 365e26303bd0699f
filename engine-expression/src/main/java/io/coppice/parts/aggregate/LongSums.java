package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberFolds;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * {@code sum} and {@code avg} of integers of up to 64 bits, {@code avg} of dates and times. Sums
 * wrap round as in ClickHouse. Averages do not, and a state that cannot hold its sum is refused.
 */
final class LongSums extends BlockAggregator {

  /** A sum of such values cannot wrap before 2^31 rows. */
  private static final Bounds SMALL_SIGNED = new Bounds(-1L << 32, 1L << 32);

  private static final Bounds SMALL_UNSIGNED = new Bounds(0, 1L << 32);

  /** After so many rows, the rough sums take in the small values too. */
  private static final long MAX_UNCOUNTED_ROWS = 1L << 29;

  private final DataType argument;
  private final boolean signed;
  private final boolean average;
  private long[] sums = new long[1];
  private long[] counts = new long[1];

  /** Rounded sums of large values, which tell how often an exact sum has wrapped. */
  private double[] roughSums = new double[0];

  private long rowsSinceRoughSums;
  private boolean savesWrapped;

  private final long[] values = new long[NumberVectors.BLOCK];

  /** The column of the present block, and the block's first row. */
  private NumberBuffer numbers;

  private int start;

  private LongSums(DataType argument, DataType result, boolean average) {
    super(result);
    this.argument = argument;
    this.average = average;
    this.signed = TypePredicates.signed(argument);
  }

  static LongSums sum(DataType argument) {
    DataType result = TypePredicates.signed(argument) ? PlainType.INT64 : PlainType.UINT64;
    return new LongSums(argument, result, false);
  }

  static LongSums average(DataType argument) {
    return new LongSums(
        argument, TypePredicates.integer(argument) ? PlainType.FLOAT64 : argument, true);
  }

  @Override
  void grow(int groups) {
    if (groups > sums.length) {
      int size = capacity(sums.length, groups);
      sums = Heap.copyOf(sums, size);
      counts = average ? Heap.copyOf(counts, size) : counts;
    }
  }

  @Override
  boolean masksRows() {
    return true;
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    numbers = arguments.get(0).numbers(argument);
    start = first;
    countRows(size);
  }

  /** Keeps each rough sum within 2^62 of the true one. */
  private void countRows(long rows) {
    rowsSinceRoughSums += rows;
    if (average && rowsSinceRoughSums > MAX_UNCOUNTED_ROWS) {
      Arrays.setAll(roughSums(), this::wholeSum);
      rowsSinceRoughSums = 0;
    }
  }

  private double wraps(int group) {
    double rough = group < roughSums.length ? roughSums[group] : 0;
    return rough == 0 ? 0 : Math.rint((rough - number(sums[group])) / 0x1p64);
  }

  private double wholeSum(int group) {
    return number(sums[group]) + wraps(group) * 0x1p64;
  }

  @Override
  void addRun(int group, int from, int to) {
    sums[group] += NumberFolds.sum(numbers, start + from, start + to);
    if (average) {
      counts[group] += to - from;
    }
    if (averagesLargeValues()) {
      numbers.read(start + from, values, to - from);
      long high = 0;
      for (int i = 0; i < to - from; i++) {
        high += signed ? values[i] >> 16 : values[i] >>> 16;
      }
      roughSums()[group] += high * 0x1p16;
    }
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    numbers.read(start + from, values, to - from);
    addEach(values, groups, first + from, to - from, sums);
    if (average) {
      Counts.countEach(groups, first + from, first + to, counts);
    }
    if (averagesLargeValues()) {
      double[] rough = roughSums();
      for (int i = from; i < to; i++) {
        if (groups[first + i] >= 0) {
          rough[groups[first + i]] += number(values[i - from]);
        }
      }
    }
  }

  private boolean averagesLargeValues() {
    Bounds small = signed ? SMALL_SIGNED : SMALL_UNSIGNED;
    return average
        && argument.widthBytes() == Long.BYTES
        && !small.contains(numbers.knownBounds())
        && !small.contains(numbers.bounds());
  }

  private double[] roughSums() {
    if (roughSums.length < sums.length) {
      roughSums = Heap.copyOf(roughSums, sums.length);
    }
    return roughSums;
  }

  private double number(long value) {
    return signed ? (double) value : NumberVectors.unsigned(value);
  }

  /** Adds each value {@code i} to the sum of {@code groups[first + i]}, unless that is -1. */
  private static void addEach(long[] values, int[] groups, int first, int count, long[] sums) {
    if (sums.length == 1) { // each group is 0 or -1
      long sum = 0;
      for (int i = 0; i < count; i++) {
        sum += values[i] & ~groups[first + i];
      }
      sums[0] += sum;
      return;
    }
    for (int i = 0; i < count; i++) {
      int taken = ~groups[first + i] >> 31;
      sums[groups[first + i] & taken] += values[i] & taken;
    }
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof LongSums theirs && (theirs.average || !average)) {
      sums = theirs.sums;
      counts = theirs.counts;
      roughSums = theirs.roughSums;
      return true;
    }
    return false;
  }

  @Override
  long[] rowCounts() {
    return average ? counts : null;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    LongSums theirs = (LongSums) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        sums[groups[i]] += theirs.sums[i];
        if (average) {
          counts[groups[i]] += theirs.counts[i];
        }
        if (i < theirs.roughSums.length) {
          roughSums()[groups[i]] += theirs.roughSums[i];
        }
      }
    }
    countRows(theirs.rowsSinceRoughSums);
  }

  @Override
  void allowWrappedAverages() {
    savesWrapped = true;
  }

  @Override
  void save(int group, ByteWriter to) {
    if (!savesWrapped && wraps(group) != 0) {
      throw wrappedAverage(argument);
    }
    to.u64(sums[group]);
    if (average) {
      to.varUInt(counts[group]);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    long sum = from.u64();
    sums[group] += sum;
    if (average) {
      roughSums()[group] += number(sum);
      counts[group] += from.varUInt();
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(sums, 0);
    Arrays.fill(counts, 0);
    Arrays.fill(roughSums, 0);
    rowsSinceRoughSums = 0;
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 8L * sums.length + 8L * counts.length + 8L * roughSums.length;
  }

  @Override
  Values results(int groups) {
    if (!average) {
      return Results.of(sums, groups, type());
    }
    double[] averages = Heap.doubles(groups);
    for (int i = 0; i < groups; i++) {
      averages[i] = wholeSum(i) / counts[i];
    }
    return Results.ofAverages(averages, groups, type());
  }
}
