package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.quantile.Sketch;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.RowsByGroup;
import io.coppice.parts.aggregate.values.StateUse;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The quantile functions that keep a {@link Sketch} for each group. The first values of a group
 * wait in a plain list, so that a small group has a sketch only while its result is computed.
 */
final class Sketches extends Aggregator {
  private final QuantileLevels levels;
  private final Optional<DataType> weight;
  private final Supplier<Sketch> empty;
  private final OrderedValues incoming;
  private final int maxPendingLongs;

  /** Whether pending values have weights. Those of states that are read have. */
  private final boolean weighted;

  /** The functions of one kind have equal states. */
  private final String kind;

  /** Null for a group whose values are pending. */
  private Sketch[] sketches = new Sketch[0];

  /** The bits of each value, followed by its weight if there are weights. */
  private LongArena pending = new LongArena();

  private final RowsByGroup order = new RowsByGroup();
  private long sketchBytes;
  private Threads threads = Threads.NONE;

  /** With a weight, the function has a second argument of that type. */
  Sketches(
      QuantileLevels levels,
      Optional<DataType> weight,
      Supplier<Sketch> empty,
      String kind,
      StateUse states) {
    super(levels.type());
    this.levels = levels;
    this.weight = weight;
    this.empty = empty;
    this.kind = kind;
    this.weighted = weight.isPresent() || states != StateUse.NONE;
    this.maxPendingLongs = empty.get().maxPending() * (weighted ? 2 : 1);
    this.incoming = new OrderedValues(levels.argument());
  }

  @Override
  void grow(int groups) {
    pending.grow(groups);
    if (groups > sketches.length) {
      sketches = Heap.copyOf(sketches, capacity(sketches.length, groups));
    }
  }

  /** The sketch of a group, which takes over its pending values when it is made. */
  private Sketch sketch(int group) {
    if (sketches[group] == null) {
      sketches[group] = addPending(empty.get(), pending, group);
      pending.release(group);
    }
    return sketches[group];
  }

  /** The sketch of a group, or a temporary one of its pending values. */
  private Sketch current(int group) {
    return sketches[group] != null ? sketches[group] : addPending(empty.get(), pending, group);
  }

  private Sketch addPending(Sketch to, LongArena from, int group) {
    Cancellation.spend(from.size(group));
    long[] array = from.array(group);
    for (int at = from.start(group), end = from.end(group); at < end; ) {
      to.add(Double.longBitsToDouble(array[at++]), weighted ? array[at++] : 1);
    }
    return to;
  }

  private boolean hasRoom(int group, int longs) {
    return sketches[group] == null && pending.size(group) + longs <= maxPendingLongs;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    incoming.read(columns.get(0), rows);
    long[] weights = weight.isPresent() ? Heap.longs(rows) : null;
    weight.ifPresent(type -> columns.get(1).numbers(type).read(0, weights, rows));
    int objects = sketchBytes == 0 ? 0 : sketches.length; // pending values need no order
    for (int i = 0, taken = order.sort(groups, rows, objects); i < taken; i++) {
      int row = order.row(i);
      if (!incoming.isNaN(row)) {
        add(groups[row], incoming.number(incoming.get(row)), weights == null ? 1 : weights[row]);
      }
    }
    if (isRecountDue(rows, sketches.length)) {
      count();
    }
  }

  private void add(int group, double value, long count) {
    if (!hasRoom(group, 1)) {
      sketch(group).add(value, count);
      return;
    }
    int at = pending.extend(group, weighted ? 2 : 1);
    long[] array = pending.array(group);
    array[at] = Double.doubleToRawLongBits(value);
    if (weighted) {
      array[at + 1] = count;
    }
  }

  private void count() {
    sketchBytes = 0;
    for (Sketch sketch : sketches) {
      sketchBytes += sketch == null ? 0 : sketch.heapBytes();
    }
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof Sketches theirs
        && theirs.kind.equals(kind)
        && theirs.weighted == weighted) {
      sketches = theirs.sketches;
      pending = theirs.pending;
      sketchBytes = theirs.sketchBytes;
      return true;
    }
    return false;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Sketches theirs = (Sketches) other;
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      if (group < 0) {
        continue;
      }
      if (theirs.sketches[i] != null) {
        sketch(group).merge(theirs.sketches[i]);
      } else if (hasRoom(group, theirs.pending.size(i))) {
        pending.addAll(group, theirs.pending, i);
      } else {
        addPending(sketch(group), theirs.pending, i);
      }
    }
    count();
  }

  @Override
  void save(int group, ByteWriter to) {
    current(group).save(to);
  }

  private Sketch read(ByteReader from) {
    Sketch read = empty.get();
    read.read(from);

    return read;
  }

  @Override
  void load(int group, ByteReader from) {
    long before = sketches[group] == null ? 0 : sketches[group].heapBytes();
    Sketch read = read(from);
    if (sketches[group] != null || !read.giveValues((value, count) -> add(group, value, count))) {
      sketch(group).merge(read);
    }
    sketchBytes += sketches[group] == null ? 0 : sketches[group].heapBytes() - before;
  }

  @Override
  void restore(int group, ByteReader from) {
    sketches[group] = read(from);
    sketchBytes += sketches[group].heapBytes();
  }

  @Override
  public void use(Threads given) {
    threads = given;
  }

  @Override
  public boolean clear() {
    Arrays.fill(sketches, null);
    sketchBytes = 0;
    return pending.clear();
  }

  @Override
  public long heapBytes() {
    return 8L * sketches.length + sketchBytes + pending.heapBytes();
  }

  @Override
  Values results(int groups) {
    int count = levels.levels().size();
    double[] results = Heap.doubles(groups * count);
    long[] whole = Heap.longs(groups * count);
    threads
        .forBytes(heapBytes())
        .forRanges(
            groups,
            (first, end) -> {
              for (int group = first; group < end; group++) {
                Sketch sketch = current(group);
                for (int i = 0; i < count; i++) {
                  double value = sketch.quantile(levels.levels().get(i));
                  results[group * count + i] = value;
                  whole[group * count + i] = (long) value;
                }
              }
            });
    return levels.results(groups, whole, results);
  }
}
