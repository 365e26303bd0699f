package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.sort.RadixSort;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.event.EventMeasure;
import io.coppice.parts.aggregate.values.ConditionSets;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/**
 * The timed events of {@code windowFunnel}, {@code sequenceMatch} and {@code sequenceCount}. A
 * state is a byte that says whether they are sorted, a count of eight bytes, and each event's time
 * and kind.
 *
 * <p>A group keeps the time of each row and the set of its conditions. They share a long, with the
 * time in the upper half, unless times have 64 bits. A set becomes steps when the events are
 * sorted.
 */
final class Events extends BlockAggregator {
  private static final long SET_BITS = 0xFFFFFFFFL;

  private final DataType timeType;
  private final int conditionCount;
  private final Kind kind;
  private final Supplier<EventMeasure> measures;
  private final boolean wide;
  private final ConditionSets conditions;
  private LongArena rows = new LongArena();

  private final long[] blockTimes = new long[NumberVectors.BLOCK];
  private long[] blockSets;
  private final int[] picked = new int[NumberVectors.BLOCK];

  private Threads threads = Threads.NONE;

  /** Null until states are saved. */
  private Sorter saving;

  /** The kinds of events. */
  enum Kind {
    /** The number of one condition that a row fulfils, from 1. */
    STEP,
    /** The number of a step, or 0 for a row that fulfils none. */
    STEP_OR_NONE,
    /** A bit for each condition that a row fulfils. */
    SET
  }

  /**
   * @param arguments the time, then the conditions
   */
  Events(DataType result, List<DataType> arguments, Kind kind, Supplier<EventMeasure> measures) {
    super(result);
    this.timeType = arguments.get(0);
    this.conditionCount = arguments.size() - 1;
    this.kind = kind;
    this.measures = measures;
    this.wide = timeType.widthBytes() > Integer.BYTES;
    this.conditions = new ConditionSets(arguments.subList(1, arguments.size()));
  }

  @Override
  void grow(int groups) {
    rows.grow(groups);
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    arguments.get(0).numbers(timeType).read(first, blockTimes, size);
    blockSets = conditions.read(arguments.subList(1, arguments.size()), first, size);
  }

  /** Lists the rows of [from, to) that are events, without a branch. Returns how many they are. */
  private int pick(int from, int to) {
    long always = kind == Kind.STEP_OR_NONE ? 1 : 0;
    int count = 0;
    for (int i = from; i < to; i++) {
      picked[count] = i;
      count += (int) Bits.nonZero(blockSets[i] | always);
    }
    return count;
  }

  @Override
  void addRun(int group, int from, int to) {
    int count = pick(from, to);
    int at = rows.extend(group, wide ? 2 * count : count);
    long[] array = rows.array(group);
    for (int i = 0; i < count; i++) {
      at = put(array, at, blockTimes[picked[i]], blockSets[picked[i]]);
    }
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    for (int i = 0, count = pick(from, to); i < count; i++) {
      int row = picked[i];
      if (groups[first + row] >= 0) {
        append(groups[first + row], blockTimes[row], blockSets[row]);
      }
    }
  }

  private void append(int group, long time, long set) {
    int at = rows.extend(group, wide ? 2 : 1);
    put(rows.array(group), at, time, set);
  }

  /** Writes a row, and returns the index after it. */
  private int put(long[] array, int at, long time, long set) {
    if (!wide) {
      array[at] = time << 32 | set;
      return at + 1;
    }
    array[at] = set;
    array[at + 1] = time;
    return at + 2;
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof Events theirs
        && theirs.kind == kind
        && theirs.conditionCount == conditionCount) {
      rows = theirs.rows;
      return true;
    }
    return false;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    LongArena theirs = ((Events) other).rows;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        Cancellation.spend(theirs.size(i));
        rows.addAll(groups[i], theirs, i);
      }
    }
  }

  /** Sorts the events of one group after another. Confined to one thread. */
  private final class Sorter {
    // The events of the group that was sorted last.
    private long[] times = new long[0];
    private long[] kinds = new long[0];

    private final RadixSort sort = new RadixSort();

    private long[] keys = new long[0];
    private int[] order = new int[0];

    /**
     * Puts a group's events into {@link #times} and {@link #kinds}, and returns how many they are.
     * Sets of one time stay as they came, and steps of one time ascend.
     */
    int sortEvents(int group) {
      int stride = wide ? 2 : 1;
      int count = rows.size(group) / stride;
      Cancellation.spend(1L + count);
      if (keys.length < count) {
        keys = Heap.longs(capacity(keys.length, count));
        order = Heap.ints(keys.length);
      }
      long[] array = rows.array(group);
      int start = rows.start(group);
      long events = 0;
      for (int i = 0, at = start; i < count; i++, at += stride) {
        keys[i] = (wide ? array[at + 1] : array[at] >>> 32) ^ Long.MIN_VALUE;
        order[i] = i;
        events += Math.max(1, Integer.bitCount((int) array[at]));
      }
      int room = kind == Kind.SET ? count : Math.toIntExact(events);
      if (times.length < room) {
        times = Heap.longs(capacity(times.length, room));
        kinds = Heap.longs(times.length);
      }

      sort.sortAll(order, count, keys);
      for (int i = 0; i < count; i++) {
        int at = start + order[i] * stride;
        times[i] = wide ? array[at + 1] : array[at] >>> 32;
        kinds[i] = array[at] & SET_BITS;
      }
      if (kind != Kind.SET) {
        toSteps(count, room);
      }
      return room;
    }

    /**
     * Replaces sorted sets by their steps. It goes backward, as there may be more steps than sets.
     */
    private void toSteps(int setCount, int stepCount) {
      int next = stepCount;
      for (int i = setCount - 1; i >= 0; ) {
        long time = times[i];
        int end = next;
        int first = i;
        for (; i >= 0 && times[i] == time; i--) {
          int set = (int) kinds[i];
          do {
            times[--next] = time;
            kinds[next] = (long) Integer.SIZE - Integer.numberOfLeadingZeros(set);
            set ^= Integer.highestOneBit(set);
          } while (set != 0);
        }
        if (first - i > 1) {
          Arrays.sort(kinds, next, end);
        }
      }
    }
  }

  @Override
  Values results(int groups) {
    long[] results = Heap.longs(groups);
    threads
        .forBytes(heapBytes())
        .forRanges(
            groups,
            (first, end) -> {
              Sorter sorter = new Sorter();
              EventMeasure measure = measures.get();
              for (int group = first; group < end; group++) {
                int count = sorter.sortEvents(group);
                results[group] = measure.of(sorter.times, sorter.kinds, count);
              }
            });
    return Results.of(results, groups, type());
  }

  @Override
  void save(int group, ByteWriter to) {
    saving = saving == null ? new Sorter() : saving;
    int count = saving.sortEvents(group);
    to.u8(1).u64(count);
    for (int i = 0; i < count; i++) {
      NumberVectors.write(saving.times[i], timeType.widthBytes(), to);
      NumberVectors.write(saving.kinds[i], kind == Kind.SET ? 8 : 1, to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    from.skip(1);
    for (int left = NumberVectors.count(from); left > 0; left--) {
      long time = NumberVectors.read(from, timeType.widthBytes(), false);
      append(group, time, kind == Kind.SET ? from.u64() & SET_BITS : setOfStep(from.u8()));
    }
  }

  private long setOfStep(int step) {
    if (step > conditionCount) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a state of windowFunnel is damaged: it refers to condition %s, which the function does not have; compute the state again from the original rows",
          step);
    }
    return 1L << step >>> 1;
  }

  @Override
  public void use(Threads given) {
    threads = given;
  }

  @Override
  public boolean clear() {
    return rows.clear();
  }

  /** Sets of one time stay as they came. */
  @Override
  public boolean ordered() {
    return kind == Kind.SET;
  }

  @Override
  public long heapBytes() {
    return rows.heapBytes()
        + (saving == null ? 0 : 16L * saving.times.length + 12L * saving.keys.length);
  }
}
