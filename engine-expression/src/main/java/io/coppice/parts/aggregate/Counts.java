package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.language.type.PlainType;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/** {@code count}: rows. */
final class Counts extends Aggregator {
  private long[] counts = new long[0];

  /** Whether there are several groups; the rows of a single one are added up in a register. */
  private boolean several;

  Counts() {
    super(PlainType.UINT64);
  }

  @Override
  void grow(int groups) {
    several |= groups > 1;
    if (groups > counts.length) {
      counts = Heap.copyOf(counts, capacity(counts.length, groups));
    }
  }

  @Override
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    count(groups, rows, several, counts);
  }

  /** Adds to the count of each row's group. Rows are left out without a branch. */
  static void count(int[] groups, int rows, boolean several, long[] counts) {
    if (counts.length == 0) {
      return;
    }
    if (groups == ALL_OF_ONE) {
      counts[0] += rows;
      return;
    }
    if (!several) {
      int leftOut = 0;
      for (int row = 0; row < rows; row++) {
        leftOut -= groups[row];
      }
      counts[0] += rows - leftOut;
      return;
    }
    for (int first = 0; first < rows; first += KeyColumns.BLOCK) {
      int size = Math.min(KeyColumns.BLOCK, rows - first);
      int only = onlyGroup(groups, first, size);
      if (only >= 0) {
        counts[only] += size;
      } else {
        countEach(groups, first, first + size, counts);
      }
    }
  }

  private static void countEach(int[] groups, int from, int to, long[] counts) {
    for (int row = from; row < to; row++) {
      int taken = ~groups[row] >> 31;
      counts[groups[row] & taken] -= taken;
    }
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
  void write(FieldVector to, int groups) {
    Numbers.write(counts, groups, to);
  }
}
