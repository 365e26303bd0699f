package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.parts.aggregate.quantile.LongSegment;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.expression.Values;
import java.util.List;

/**
 * {@code quantile} and the exact quantiles without weights, of numbers and times. All values are
 * kept: where ClickHouse's {@code quantile} has more than 8192 it chooses some of them at random,
 * so that its result is near this one, not equal to it. States are those of the exact functions:
 * how many values, and the values as they came.
 */
final class Quantiles extends BlockAggregator {

  private final QuantileLevels levels;
  private final OrderedValues incoming;

  /** For each group its latest values. */
  private LongArena open = new LongArena();

  /** For each group its sealed lists, or null. The array ends after the last group that has any. */
  private LongSegment[] sealed = new LongSegment[0];

  private long sealedBytes;
  private boolean blockHasNaN;
  private Threads threads = Threads.NONE;

  Quantiles(QuantileLevels levels) {
    super(levels.type());
    this.levels = levels;
    this.incoming = new OrderedValues(levels.argument());
  }

  @Override
  void grow(int groups) {
    open.grow(groups);
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    incoming.read(arguments.get(0), first, size);
    blockHasNaN = incoming.anyNaN(size);
  }

  @Override
  void addRun(int group, int from, int to) {
    if (!blockHasNaN) {
      addAll(group, incoming.all(), from, to);
      return;
    }
    for (int i = from; i < to; i++) {
      if (!incoming.isNaN(i)) {
        add(group, incoming.get(i));
      }
    }
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    long[] values = incoming.all();
    for (int i = from; i < to; i++) {
      if (groups[first + i] >= 0 && !(blockHasNaN && incoming.isNaN(i))) {
        add(groups[first + i], values[i]);
      }
    }
  }

  private void add(int group, long value) {
    open.add(group, value);
    if (Threshold.STATE_OPEN_VALUES.isReachedBy(open.size(group))) {
      seal(group);
    }
  }

  private void addAll(int group, long[] values, int from, int to) {
    for (int at = from; at < to; ) {
      int count = Math.min(to - at, Threshold.STATE_OPEN_VALUES.size() - open.size(group));
      open.addAll(group, values, at, count);
      at += count;
      if (Threshold.STATE_OPEN_VALUES.isReachedBy(open.size(group))) {
        seal(group);
      }
    }
  }

  private void seal(int group) {
    int size = open.size(group);
    keep(group, open.detach(group), size);
  }

  private void keep(int group, long[] values, int size) {
    if (group >= sealed.length) {
      sealed = Heap.copyOf(sealed, capacity(sealed.length, group + 1));
    }
    sealed[group] = new LongSegment(values, 0, size, sealed[group]);
    sealedBytes += 8L * values.length;
  }

  private LongSegment sealed(int group) {
    return group < sealed.length ? sealed[group] : null;
  }

  private LongSegment all(int group) {
    return LongSegment.of(open, group, sealed(group));
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof Quantiles theirs) {
      open = theirs.open;
      sealed = theirs.sealed;
      sealedBytes = theirs.sealedBytes;
      return true;
    }
    return false;
  }

  /** Sealed lists are shared, and not copied. */
  @Override
  void absorb(Aggregator other, int[] groups) {
    Quantiles theirs = (Quantiles) other;
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      if (group < 0) {
        continue;
      }
      if (theirs.sealed(i) != null) {
        seal(group);
        for (LongSegment segment : LongSegment.inOrder(theirs.sealed(i))) {
          keep(group, segment.values(), segment.size());
        }
      }
      addAll(group, theirs.open.array(i), theirs.open.start(i), theirs.open.end(i));
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    List<LongSegment> segments = LongSegment.inOrder(all(group));
    to.varUInt(segments.stream().mapToLong(LongSegment::size).sum());
    for (LongSegment segment : segments) {
      for (int i = segment.start(); i < segment.end(); i++) {
        incoming.save(segment.values()[i], to);
      }
    }
  }

  @Override
  void load(int group, ByteReader from) {
    int count = from.count("values of a state", from.remaining() / levels.argument().widthBytes());
    for (int i = 0; i < count; i++) {
      add(group, incoming.load(from));
    }
  }

  @Override
  public void use(Threads given) {
    threads = given;
  }

  @Override
  public boolean clear() {
    sealed = new LongSegment[0];
    sealedBytes = 0;
    return open.clear();
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return open.heapBytes() + 4L * sealed.length + sealedBytes;
  }

  @Override
  Values results(int groups) {
    return levels.results(groups, this::all, threads.forBytes(heapBytes()));
  }
}
