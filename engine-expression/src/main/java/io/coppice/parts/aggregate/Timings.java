package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.quantile.LongSegment;
import io.coppice.parts.aggregate.quantile.RankSelection;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * {@code quantileTiming}: integers from 0 to 30,000. A few are kept as they are. Many are counted,
 * exactly below 1,024 and in steps of 16 above.
 *
 * <p>A state is a byte for its form. Forms 1 and 2 have a count of two or eight bytes, and values
 * of two. Form 3 has the total, and then all counters, or the places and counts of those above 0.
 */
final class Timings extends BlockAggregator {
  private static final int EXACT = 1024;
  private static final int MAX_VALUE = 30_000;
  private static final int STEP = 16;
  private static final int COUNTERS = EXACT + (MAX_VALUE - EXACT) / STEP;
  private static final int FEW = 31;
  private static final int MAX_KEPT = 5672;

  private final List<DataType> arguments;
  private final QuantileLevels levels;

  /**
   * For each group its values, or its counters. A further counter takes the values from {@link
   * #MAX_VALUE} on.
   */
  private LongArena lists = new LongArena();

  private boolean[] counted = new boolean[0];

  /** For each group that is counted, the sum of its weights. */
  private long[] totals = new long[0];

  /** The values of the block; -1 for those that do not count. */
  private final long[] values = new long[NumberVectors.BLOCK];

  private final double[] doubles;
  private final long[] weights = new long[NumberVectors.BLOCK];
  private final int[] picked = new int[NumberVectors.BLOCK];

  Timings(List<DataType> arguments, QuantileLevels levels) {
    super(levels.type());
    this.arguments = arguments;
    this.levels = levels;
    this.doubles = new double[arguments.get(0).isFloat() ? NumberVectors.BLOCK : 0];
    Arrays.fill(weights, 1);
  }

  @Override
  void grow(int groups) {
    lists.grow(groups);
    if (groups > totals.length) {
      totals = Heap.copyOf(totals, capacity(totals.length, groups));
      counted = Heap.copyOf(counted, totals.length);
    }
  }

  @Override
  void read(List<BatchColumn> columns, int first, int size) {
    DataType type = arguments.get(0);
    if (type.isFloat()) {
      columns.get(0).numbers(type).read(first, doubles, size);
      for (int i = 0; i < size; i++) {
        long missing = Bits.lessFloat(doubles[i], 0) | Bits.nan(doubles[i]);
        values[i] = Bits.min(MAX_VALUE, (long) doubles[i]) | -missing;
      }
    } else {
      columns.get(0).numbers(type).read(first, values, size);
      long ofNegative = type == PlainType.UINT64 ? MAX_VALUE : -1;
      for (int i = 0; i < size; i++) {
        values[i] = Bits.select(values[i] >>> 63, ofNegative, Bits.min(MAX_VALUE, values[i]));
      }
    }
    if (arguments.size() > 1) {
      columns.get(1).numbers(arguments.get(1)).read(first, weights, size);
    }
  }

  /** Lists the rows of [from, to) that count, without a branch. Returns how many they are. */
  private int pick(int from, int to) {
    int count = 0;
    for (int i = from; i < to; i++) {
      picked[count] = i;
      count += (int) (~values[i] >>> 63);
    }
    return count;
  }

  @Override
  void addRun(int group, int from, int to) {
    int count = pick(from, to);
    int i = 0;
    for (; i < count && !counted[group]; i++) {
      addRow(group, picked[i]);
    }
    long[] array = lists.array(group);
    int start = lists.start(group);
    long total = 0;
    for (; i < count; i++) {
      array[start + counter(values[picked[i]])] += weights[picked[i]];
      total += weights[picked[i]];
    }
    totals[group] += total;
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    for (int i = 0, count = pick(from, to); i < count; i++) {
      if (groups[first + picked[i]] >= 0) {
        addRow(groups[first + picked[i]], picked[i]);
      }
    }
  }

  private void addRow(int group, int row) {
    long weight = weights[row];
    if (arguments.size() > 1
        && !counted[group]
        && (Long.compareUnsigned(weight, FEW) >= 0 || lists.size(group) + weight > FEW)) {
      toCounters(group);
    }
    insert(group, values[row], weight);
  }

  private static int counter(long value) {
    return (int) Bits.select(Bits.less(value, EXACT), value, EXACT + (value - EXACT) / STEP);
  }

  private void insert(int group, long value, long weight) {
    if (counted[group]) {
      totals[group] += weight;
      lists.array(group)[lists.start(group) + Math.min(COUNTERS, counter(value))] += weight;
      return;
    }
    for (long i = 0; i < weight; i++) {
      lists.add(group, value);
    }
    if (lists.size(group) > MAX_KEPT) {
      toCounters(group);
    }
  }

  private void toCounters(int group) {
    if (!counted[group]) {
      long[] kept = Arrays.copyOfRange(lists.array(group), lists.start(group), lists.end(group));
      lists.reset(group, COUNTERS + 1);
      counted[group] = true;
      totals[group] += kept.length;
      long[] array = lists.array(group);
      int start = lists.start(group);
      for (long value : kept) {
        array[start + Math.min(COUNTERS, counter(value))]++;
      }
    }
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof Timings theirs && theirs.arguments.size() == arguments.size()) {
      lists = theirs.lists;
      counted = theirs.counted;
      totals = theirs.totals;
      return true;
    }
    return false;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Timings theirs = (Timings) other;
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      if (group < 0) {
        continue;
      }
      Cancellation.spend(theirs.lists.size(i));
      long[] from = theirs.lists.array(i);
      int first = theirs.lists.start(i);
      if (theirs.counted[i]) {
        toCounters(group);
        totals[group] += theirs.totals[i];
        long[] array = lists.array(group);
        for (int place = 0, start = lists.start(group); place < COUNTERS; place++) {
          array[start + place] += from[first + place];
        }
      } else if (!counted[group] && lists.size(group) + theirs.lists.size(i) <= MAX_KEPT) {
        lists.addAll(group, theirs.lists, i);
      } else {
        for (int at = first; at < theirs.lists.end(i); at++) {
          insert(group, from[at], 1);
        }
      }
    }
  }

  @Override
  Values results(int groups) {
    int count = levels.levels().size();
    double[] results = Heap.doubles(Math.multiplyExact(groups, count));
    RankSelection selection = new RankSelection();

    for (int group = 0; group < groups; group++) {
      int size = lists.size(group);
      Cancellation.spend((long) size * count);
      if (!counted[group]) {
        selection.among(LongSegment.of(lists, group, null));
      }
      for (int i = 0; i < count; i++) {
        double level = levels.levels().get(i);
        results[group * count + i] =
            (counted[group] ? totals[group] : size) == 0
                ? Double.NaN
                : counted[group]
                    ? fromCounters(group, level)
                    : (double) selection.at((long) Math.min(size - 1, level * size));
      }
    }
    return levels.results(groups, null, results);
  }

  private int fromCounters(int group, double level) {
    double wanted = Math.ceil(unsigned(totals[group]) * level);
    long[] array = lists.array(group);
    int start = lists.start(group);
    long seen = 0;
    for (int i = 0; i < COUNTERS; i++) {
      seen += array[start + i];
      if (unsigned(seen) >= wanted && array[start + i] != 0) {
        return i < EXACT ? i : EXACT + (i - EXACT) * STEP + jitter(i - EXACT);
      }
    }
    return MAX_VALUE;
  }

  /** Weights and their sums are UInt64. */
  private static double unsigned(long count) {
    return count >= 0 ? count : count + 0x1p64;
  }

  /** ClickHouse moves a rounded value by a hash of its step, so that it does not look exact. */
  private static int jitter(int step) {
    long hash = ~(long) step + ((long) step << 18);
    hash = (hash ^ Long.rotateRight(hash, 31)) * 21;
    hash = (hash ^ Long.rotateRight(hash, 11)) * 65;
    return (int) ((hash ^ Long.rotateRight(hash, 22)) & STEP - 1) - STEP / 2;
  }

  @Override
  void save(int group, ByteWriter to) {
    long[] array = lists.array(group);
    int start = lists.start(group);
    if (!counted[group]) {
      int size = lists.size(group);
      to.u8(size <= FEW ? 1 : 2);
      NumberVectors.write(size, size <= FEW ? 2 : 8, to);
      for (int i = 0; i < size; i++) {
        to.u16((int) array[start + i]);
      }
      return;
    }
    to.u8(3).u64(totals[group]);
    boolean dense = totals[group] * 2 > COUNTERS;
    for (int i = 0; i < COUNTERS; i++) {
      if (dense || array[start + i] != 0) {
        (dense ? to : to.u16(i)).u64(array[start + i]);
      }
    }
    if (!dense) {
      to.u16(MAX_VALUE);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    int form = from.u8();
    if (form != 3) {
      loadValues(group, form == 1 ? from.u16() : NumberVectors.count(from), from);
      return;
    }
    toCounters(group);
    long[] array = lists.array(group);
    int start = lists.start(group);
    long total = from.u64();
    totals[group] += total;
    if (total * 2 > COUNTERS) {
      for (int place = 0; place < COUNTERS; place++) {
        array[start + place] += from.u64();
      }
      return;
    }
    for (int place = from.u16(); place != MAX_VALUE; place = from.u16()) {
      if (place >= COUNTERS) {
        throw new EngineException(
            ErrorCode.INCORRECT_DATA,
            "a state of quantileTiming is damaged; compute the state again from the original rows");
      }
      array[start + place] += from.u64();
    }
  }

  private void loadValues(int group, int count, ByteReader from) {
    if (!counted[group] && count <= MAX_KEPT - lists.size(group)) {
      int at = lists.extend(group, count);
      long[] array = lists.array(group);
      for (int i = 0; i < count; i++) {
        array[at + i] = from.u16();
      }
      return;
    }
    toCounters(group);
    long[] array = lists.array(group);
    int start = lists.start(group);
    totals[group] += count;
    for (int i = 0; i < count; i++) {
      array[start + Math.min(COUNTERS, counter(from.u16()))]++;
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(counted, false);
    Arrays.fill(totals, 0);
    return lists.clear();
  }

  @Override
  public long heapBytes() {
    return lists.heapBytes() + 9L * totals.length;
  }
}
