package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** {@code count}: rows. */
final class Counts extends BlockAggregator {
  private long[] counts = new long[1];

  Counts() {
    super(PlainType.UINT64);
  }

  @Override
  void grow(int groups) {
    if (groups > counts.length) {
      counts = Heap.copyOf(counts, capacity(counts.length, groups));
    }
  }

  @Override
  boolean masksRows() {
    return true;
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {}

  @Override
  void addRun(int group, int from, int to) {
    counts[group] += to - from;
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    countEach(groups, first + from, first + to, counts);
  }

  /** Adds to the count of each row's group. Rows are left out without a branch. */
  static void countEach(int[] groups, int from, int to, long[] counts) {
    if (counts.length == 1) { // each group is 0 or -1
      int taken = to - from;
      for (int row = from; row < to; row++) {
        taken += groups[row];
      }
      counts[0] += taken;
      return;
    }
    for (int row = from; row < to; row++) {
      int taken = ~groups[row] >> 31;
      counts[groups[row] & taken] -= taken;
    }
  }

  @Override
  boolean borrow(Aggregator other) {
    long[] theirs = other.rowCounts();
    counts = theirs == null ? counts : theirs;
    return theirs != null;
  }

  @Override
  long[] rowCounts() {
    return counts;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    long[] theirs = ((Counts) other).counts;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        counts[groups[i]] += theirs[i];
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.varUInt(counts[group]);
  }

  @Override
  void load(int group, ByteReader from) {
    counts[group] += from.varUInt();
  }

  @Override
  public boolean clear() {
    Arrays.fill(counts, 0);
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 8L * counts.length;
  }

  @Override
  Values results(int groups) {
    return Results.of(counts, groups, type());
  }
}
