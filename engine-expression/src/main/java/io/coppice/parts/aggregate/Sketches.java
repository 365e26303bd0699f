package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.quantile.Sketch;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.RowsByGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.arrow.vector.FieldVector;

/** The quantile functions that keep a {@link Sketch} for each group. */
final class Sketches extends Aggregator {
  private final QuantileLevels levels;
  private final Optional<DataType> weight;
  private final Supplier<Sketch> empty;
  private final OrderedValues incoming;
  private final List<Sketch> sketches = new ArrayList<>();
  private final RowsByGroup order = new RowsByGroup();
  private long sketchBytes;

  /** With a weight, the function has a second argument of that type. */
  Sketches(QuantileLevels levels, Optional<DataType> weight, Supplier<Sketch> empty) {
    super(levels.type());
    this.levels = levels;
    this.weight = weight;
    this.empty = empty;
    this.incoming = new OrderedValues(levels.argument());
  }

  @Override
  void grow(int groups) {
    Heap.taking(8L * Math.max(0, groups - sketches.size()));
    while (sketches.size() < groups) {
      sketches.add(null);
    }
  }

  private Sketch sketch(int group) {
    if (sketches.get(group) == null) {
      sketches.set(group, empty.get());
    }
    return sketches.get(group);
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    incoming.read(columns.get(0), rows);
    long[] weights = weight.isPresent() ? Heap.longs(rows) : null;
    weight.ifPresent(type -> columns.get(1).numbers(type).read(0, weights, rows));
    for (int i = 0, taken = order.sort(groups, rows, sketches.size()); i < taken; i++) {
      int row = order.row(i);
      if (!incoming.isNaN(row)) {
        sketch(groups[row])
            .add(incoming.number(incoming.get(row)), weights == null ? 1 : weights[row]);
      }
    }
    if (isRecountDue(rows, sketches.size())) {
      count();
    }
  }

  private void count() {
    sketchBytes = 0;
    for (Sketch sketch : sketches) {
      sketchBytes += sketch == null ? 0 : sketch.heapBytes();
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Sketches theirs = (Sketches) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.sketches.get(i) != null) {
        sketch(groups[i]).merge(theirs.sketches.get(i));
      }
    }
    count();
  }

  @Override
  void save(int group, ByteWriter to) {
    sketch(group).save(to);
  }

  private Sketch read(ByteReader from) {
    Sketch read = empty.get();
    read.read(from);
    sketchBytes += read.heapBytes();
    return read;
  }

  @Override
  void load(int group, ByteReader from) {
    sketch(group).merge(read(from));
  }

  @Override
  void restore(int group, ByteReader from) {
    sketches.set(group, read(from));
  }

  @Override
  public long heapBytes() {
    return 8L * sketches.size() + sketchBytes;
  }

  @Override
  void write(FieldVector to, int groups) {
    int count = levels.levels().size();
    double[] results = Heap.doubles(groups * count);
    long[] whole = Heap.longs(groups * count);
    for (int group = 0; group < groups; group++) {
      for (int i = 0; i < count; i++) {
        double value = sketch(group).quantile(levels.levels().get(i));
        results[group * count + i] = value;
        whole[group * count + i] = (long) value;
      }
    }
    levels.write(to, groups, whole, results);
  }
}
