package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.ValueCounters;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.ValueLongs;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** {@code entropy}: Shannon's, in bits, of the values or their combinations. No stored states. */
final class Entropy extends Aggregator {
  private final ValueLongs values;
  private final ValueCounters counts;

  /** Null unless the only argument is a float, of which NaN does not count. */
  private final OrderedValues numbers;

  Entropy(List<DataType> arguments) {
    super(PlainType.FLOAT64);
    this.values = ValueLongs.ofKeys(arguments);
    this.counts = new ValueCounters(values, 1);
    this.numbers =
        arguments.size() == 1 && arguments.get(0).isFloat()
            ? new OrderedValues(arguments.get(0))
            : null;
  }

  @Override
  void grow(int groups) {
    counts.grow(groups);
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (rows == 0) {
      return;
    }
    values.read(columns, rows);
    counts.countAll(
        numbers == null ? groups : numbers.withoutNaN(columns.get(0), groups, rows),
        values.words(),
        null,
        rows);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    counts.merge(((Entropy) other).counts, groups);
  }

  @Override
  Values results(int groups) {
    double[] results = Heap.doubles(groups);
    Arrays.setAll(results, this::bits);
    return Results.of(results, groups, type());
  }

  private double bits(int group) {
    Cancellation.spend(counts.size(group));
    long[] array = counts.array(group);
    int end = counts.end(group);
    long total = 0;
    for (int entry = counts.start(group); entry < end; entry = counts.next(array, entry)) {
      total += array[entry];
    }
    double bits = 0;
    for (int entry = counts.start(group); entry < end; entry = counts.next(array, entry)) {
      double share = (double) array[entry] / total;
      bits -= share * Math.log(share) / Math.log(2);
    }
    return bits + 0.0;
  }

  @Override
  public boolean clear() {
    return counts.clear();
  }

  @Override
  public long heapBytes() {
    return counts.heapBytes() + values.heapBytes();
  }
}
