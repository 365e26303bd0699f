package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** {@code sum} and {@code avg} of floats, added in the order of the rows. */
final class DoubleSums extends BlockAggregator {
  private final boolean average;
  private double[] sums = new double[1];
  private long[] counts = new long[1];
  private final double[] values = new double[NumberVectors.BLOCK];

  DoubleSums(boolean average) {
    super(PlainType.FLOAT64);
    this.average = average;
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
  void read(List<BatchColumn> arguments, int first, int size) {
    arguments.get(0).numbers(PlainType.FLOAT64).read(first, values, size);
  }

  @Override
  void addRun(int group, int from, int to) {
    double sum = sums[group];
    for (int i = from; i < to; i++) {
      sum += values[i];
    }
    sums[group] = sum;
    if (average) {
      counts[group] += to - from;
    }
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    double[] all = sums;
    if (!average) {
      for (int i = from; i < to; i++) {
        int group = groups[first + i];
        if (group >= 0) {
          all[group] += values[i];
        }
      }
      return;
    }
    long[] rows = counts;
    for (int i = from; i < to; i++) {
      int group = groups[first + i];
      if (group >= 0) {
        all[group] += values[i];
        rows[group]++;
      }
    }
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof DoubleSums theirs && (theirs.average || !average)) {
      sums = theirs.sums;
      counts = theirs.counts;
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
    DoubleSums theirs = (DoubleSums) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        sums[groups[i]] += theirs.sums[i];
        if (average) {
          counts[groups[i]] += theirs.counts[i];
        }
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.u64(Double.doubleToRawLongBits(sums[group]));
    if (average) {
      to.varUInt(counts[group]);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    sums[group] += Double.longBitsToDouble(from.u64());
    if (average) {
      counts[group] += from.varUInt();
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(sums, 0);
    Arrays.fill(counts, 0);
    return true;
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    return 8L * sums.length + 8L * counts.length;
  }

  @Override
  Values results(int groups) {
    double[] results = sums;
    if (average) {
      results = Heap.doubles(groups);
      for (int i = 0; i < groups; i++) {
        results[i] = sums[i] / counts[i];
      }
    }
    return Results.of(results, groups, type());
  }
}
