package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.language.type.PlainType;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/** {@code sum} and {@code avg} of floats, added in the order of the rows. */
final class DoubleSums extends Aggregator {
  private final boolean average;
  private double[] sums = new double[0];
  private long[] counts = new long[0];
  private final double[] values = new double[KeyColumns.BLOCK];

  /** Whether there are several groups; the rows of a single one are added up in a register. */
  private boolean several;

  DoubleSums(boolean average) {
    super(PlainType.FLOAT64);
    this.average = average;
  }

  /** An unsigned number as the nearest float. */
  static double unsigned(long value) {
    // The lowest bit is kept in what is halved, so that it is rounded once.
    return value >= 0 ? value : ((value >>> 1) | (value & 1)) * 2.0;
  }

  @Override
  void grow(int groups) {
    several |= groups > 1;
    if (groups > sums.length) {
      int size = capacity(sums.length, groups);
      sums = Heap.copyOf(sums, size);
      counts = average ? Heap.copyOf(counts, size) : counts;
    }
  }

  @Override
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    for (int first = 0; first < rows && sums.length > 0; first += KeyColumns.BLOCK) {
      int size = Math.min(KeyColumns.BLOCK, rows - first);
      Numbers.doubles(arguments.get(0), first, size, values);
      int only = several ? onlyGroup(groups, first, size) : 0;
      if (only < 0) {
        add(values, size, groups, first, sums);
      } else {
        sums[only] = sum(sums[only], values, size, groups, first);
      }
    }
    if (average) {
      Counts.count(groups, rows, several, counts);
    }
  }

  private static void add(double[] values, int size, int[] groups, int first, double[] sums) {
    for (int i = 0; i < size; i++) {
      if (groups[first + i] >= 0) {
        sums[groups[first + i]] += values[i];
      }
    }
  }

  private static double sum(double before, double[] values, int size, int[] groups, int first) {
    double sum = before;
    for (int i = 0; i < size; i++) {
      if (groups[first + i] >= 0) {
        sum += values[i];
      }
    }
    return sum;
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
  public long heapBytes() {
    return 8L * sums.length + 8L * counts.length;
  }

  @Override
  void write(FieldVector to, int groups) {
    double[] results = sums;
    if (average) {
      results = Heap.doubles(groups);
      for (int i = 0; i < groups; i++) {
        results[i] = sums[i] / counts[i];
      }
    }
    Numbers.write(results, groups, to);
  }
}
