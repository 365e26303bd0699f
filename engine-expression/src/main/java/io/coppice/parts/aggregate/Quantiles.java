package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.parts.aggregate.quantile.LongSegment;
import io.coppice.parts.aggregate.values.OrderedValues;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code quantile} and the exact quantiles without weights, of numbers and times. All values are
 * kept: where ClickHouse's {@code quantile} has more than 8192 it chooses some of them at random,
 * so that its result is near this one, not equal to it. States are those of the exact functions:
 * how many values, and the values as they came.
 */
final class Quantiles extends BlockAggregator {
  private static final int FIRST_VALUES = 2;
  private static final int MAX_VALUES = 1 << 14;

  /** A segment and the header of its array. */
  private static final int SEGMENT_BYTES = 40;

  /** Fewer values are selected from sooner than another thread wakes up. */
  private static final long PARALLEL_BYTES = 1 << 19;

  private static final long[] NONE = new long[0];

  private final QuantileLevels levels;
  private final OrderedValues incoming;

  /** For each group the array that is being filled, how much of it is, and what came before. */
  private long[][] open = new long[0][];

  private int[] sizes = new int[0];
  private LongSegment[] earlier = new LongSegment[0];
  private long valueBytes;
  private boolean blockHasNaN;
  private Threads threads = Threads.NONE;

  Quantiles(QuantileLevels levels) {
    super(levels.type());
    this.levels = levels;
    this.incoming = new OrderedValues(levels.argument());
  }

  @Override
  void grow(int groups) {
    int before = open.length;
    if (groups > before) {
      int size = capacity(before, groups);
      open = Heap.copyOf(open, size);
      Arrays.fill(open, before, size, NONE);
      sizes = Heap.copyOf(sizes, size);
      earlier = Heap.copyOf(earlier, size);
    }
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    incoming.read(arguments.get(0), first, size);
    blockHasNaN = incoming.anyNaN(size);
  }

  @Override
  void addRun(int group, int from, int to) {
    for (int i = from; i < to; ) {
      if (blockHasNaN || sizes[group] == open[group].length) {
        if (!incoming.isNaN(i)) {
          add(group, incoming.get(i));
        }
        i++;
      } else {
        int count = Math.min(to - i, open[group].length - sizes[group]);
        System.arraycopy(incoming.all(), i, open[group], sizes[group], count);
        sizes[group] += count;
        i += count;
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
    if (sizes[group] == open[group].length) {
      int length = Math.max(FIRST_VALUES, Math.min(MAX_VALUES, 2 * sizes[group]));
      seal(group);
      open[group] = Heap.longs(length);
      valueBytes += SEGMENT_BYTES + 8L * length;
    }
    open[group][sizes[group]++] = value;
  }

  private void seal(int group) {
    earlier[group] = all(group);
    open[group] = NONE;
    sizes[group] = 0;
  }

  private LongSegment all(int group) {
    return sizes[group] == 0
        ? earlier[group]
        : new LongSegment(open[group], sizes[group], earlier[group]);
  }

  /** Values are not copied: arrays are shared, as far as they are filled. */
  @Override
  void absorb(Aggregator other, int[] groups) {
    Quantiles theirs = (Quantiles) other;
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      if (group >= 0) {
        seal(group);
        for (LongSegment segment : LongSegment.inOrder(theirs.all(i))) {
          earlier[group] = new LongSegment(segment.values(), segment.size(), earlier[group]);
          valueBytes += SEGMENT_BYTES + 8L * segment.values().length;
        }
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    List<LongSegment> segments = LongSegment.inOrder(all(group));
    to.varUInt(segments.stream().mapToLong(LongSegment::size).sum());
    for (LongSegment segment : segments) {
      for (int i = 0; i < segment.size(); i++) {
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
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 12L * open.length + valueBytes;
  }

  @Override
  void write(FieldVector to, int groups) {
    levels.write(to, groups, this::all, valueBytes < PARALLEL_BYTES ? Threads.NONE : threads);
  }
}
