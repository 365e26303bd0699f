package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code quantile}, {@code quantiles}, {@code quantileExact} and {@code quantilesExact} of numbers
 * and times. All values are kept: where ClickHouse's {@code quantile} has more than 8192 it chooses
 * some of them by chance, so that its result is near this one, not equal to it. States are those of
 * the exact functions: how many values, and the values as they came.
 */
final class Quantiles extends Aggregator {
  private final QuantileLevels levels;
  private final OrderedValues incoming;

  /** Values in the order of signed longs. */
  private long[] values = new long[0];

  private int[] groupOf = new int[0];
  private int used;

  /** Values by groups, and where each group ends, from the second element on. */
  private long[] arranged = new long[0];

  private int[] ends = new int[1];

  Quantiles(QuantileLevels levels) {
    super(levels.type());
    this.levels = levels;
    this.incoming = new OrderedValues(levels.argument());
  }

  @Override
  void grow(int groups) {}

  @Override
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    reserve(used + rows);
    incoming.read(arguments.get(0), rows);
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0 && !incoming.isNaN(row)) {
        add(groups[row], incoming.get(row));
      }
    }
  }

  private void reserve(int wanted) {
    if (wanted > values.length) {
      int size = capacity(values.length, wanted);
      values = Heap.copyOf(values, size);
      groupOf = Heap.copyOf(groupOf, size);
    }
  }

  private void add(int group, long value) {
    values[used] = value;
    groupOf[used++] = group;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Quantiles theirs = (Quantiles) other;
    reserve(used + theirs.used);
    for (int i = 0; i < theirs.used; i++) {
      if (groups[theirs.groupOf[i]] >= 0) {
        add(groups[theirs.groupOf[i]], theirs.values[i]);
      }
    }
  }

  @Override
  void arrange(int groups) {
    ends = Heap.ints(groups + 1);
    for (int i = 0; i < used; i++) {
      ends[groupOf[i] + 1]++;
    }
    for (int group = 0; group < groups; group++) {
      ends[group + 1] += ends[group];
    }
    arranged = Heap.longs(used);
    int[] next = Heap.copyOf(ends, groups);
    for (int i = 0; i < used; i++) {
      arranged[next[groupOf[i]]++] = values[i];
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.varUInt(ends[group + 1] - ends[group]);
    for (int i = ends[group]; i < ends[group + 1]; i++) {
      incoming.save(arranged[i], to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    int count = from.count("values of a state", from.remaining() / levels.argument().widthBytes());
    reserve(used + count);
    for (int i = 0; i < count; i++) {
      add(group, incoming.load(from));
    }
  }

  @Override
  public long heapBytes() {
    return 12L * values.length;
  }

  @Override
  void write(FieldVector to, int groups) {
    arrange(groups);
    levels.write(to, groups, arranged, ends);
  }
}
