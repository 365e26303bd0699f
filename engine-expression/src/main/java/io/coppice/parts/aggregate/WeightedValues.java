package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.sort.RadixSort;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.ValueCounters;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.ValueLongs;
import io.coppice.parts.expression.Values;
import java.util.List;

/**
 * {@code quantileExactWeighted}: the distinct values of a group and the sums of their weights. A
 * state is a count, and each value with a weight of eight bytes.
 */
final class WeightedValues extends Aggregator {
  private final DataType weight;
  private final QuantileLevels levels;
  private final OrderedValues values;
  private ValueCounters weights = new ValueCounters(ValueLongs.ofKeys(List.of(PlainType.INT64)), 1);
  private long[] incoming = new long[0];

  /** Null until the states are written. */
  private RadixSort sort;

  WeightedValues(DataType weight, QuantileLevels levels) {
    super(levels.type());
    this.weight = weight;
    this.levels = levels;
    this.values = new OrderedValues(levels.argument());
  }

  @Override
  void grow(int groups) {
    weights.grow(groups);
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (rows == 0) {
      return;
    }
    if (incoming.length < rows) {
      incoming = Heap.longs(rows);
    }
    columns.get(1).numbers(weight).read(0, incoming, rows);
    int[] counting = values.withoutNaN(columns.get(0), groups, rows);
    weights.countAll(counting, values.all(), incoming, rows);
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof WeightedValues theirs) {
      weights = theirs.weights;
      return true;
    }
    return false;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    weights.merge(((WeightedValues) other).weights, groups);
  }

  /** The indexes of a group's values in its array, ascending by value. Each follows its weight. */
  private int[] sorted(int group) {
    Cancellation.spend(weights.size(group));
    int[] order = weights.entries(group);
    for (int i = 0; i < order.length; i++) {
      order[i]++;
    }
    sort = sort == null ? new RadixSort() : sort;
    sort.sortAll(order, order.length, weights.array(group));
    return order;
  }

  @Override
  Values results(int groups) {
    int count = levels.levels().size();
    long[] whole = Heap.longs(Math.multiplyExact(groups, count));
    double[] fractions = Heap.doubles(whole.length);
    for (int group = 0; group < groups; group++) {
      long[] array = weights.array(group);
      int[] order = sorted(group);
      long[] sums = Heap.longs(order.length);
      long total = 0;
      for (int i = 0; i < order.length; i++) {
        total += array[order[i] - 1];
        sums[i] = total;
      }
      for (int i = 0; i < count; i++) {
        int place = group * count + i;
        if (order.length == 0) {
          fractions[place] = levels.ofNothing();
        } else {
          long value = array[order[reaching(sums, Math.ceil(total * levels.levels().get(i)))]];
          whole[place] = values.plain(value);
          fractions[place] = values.number(value);
        }
      }
    }
    return levels.results(groups, whole, fractions);
  }

  /** The first place up to which the weights come to a sum, or else the last. */
  private static int reaching(long[] sums, double wanted) {
    int place = 0;
    while (place < sums.length - 1 && sums[place] < wanted) {
      place++;
    }
    Cancellation.spend(place);
    return place;
  }

  @Override
  void save(int group, ByteWriter to) {
    long[] array = weights.array(group);
    to.varUInt(weights.size(group));
    for (int at : sorted(group)) {
      values.save(array[at], to);
      to.u64(array[at - 1]);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    long[] value = new long[1];
    for (int left = from.count("values of a state", from.remaining()); left > 0; left--) {
      value[0] = values.load(from);
      weights.count(group, value, 0, from.u64());
    }
  }

  @Override
  public boolean clear() {
    return weights.clear();
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return weights.heapBytes();
  }
}
