package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.HashCounter;
import io.coppice.parts.aggregate.set.PendingHashes;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.RowHashes;
import io.coppice.parts.aggregate.values.RowsByGroup;
import io.coppice.parts.aggregate.values.ValueHashes;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** {@code uniqCombined}, {@code uniqCombined64} and {@code uniqHLL12}: a counter for each group. */
final class HashCounts extends Aggregator {
  /** Fewer rows of a group in a batch are not worth a loop of their own. */
  private static final int MIN_ROWS_OF_GROUP = 32;

  private final List<DataType> arguments;
  private final HashCounter.Form form;
  private final boolean rows;
  private final boolean values;
  private final RowHashes hashes;

  /** Whether the states are written, so that the order of their keys shows. */
  private final boolean states;

  /** Null for a group whose keys are pending. */
  private HashCounter[] counters = new HashCounter[0];

  private final PendingHashes pending;
  private long[] longs = new long[0];
  private final RowsByGroup order = new RowsByGroup();
  private long[] grouped = new long[0];
  private int groupCount;
  private long counterBytes;

  private HashCounts(
      List<DataType> arguments, HashCounter.Form form, boolean values, boolean states) {
    super(PlainType.UINT64);
    this.arguments = arguments;
    this.form = form;
    this.values = values;
    this.states = states;
    // A repeat turns a full set into an estimate, so repeats are removed only from shorter lists.
    int most = form.mostInSet() > 0 ? form.mostInSet() / 8 : PendingHashes.MAX_DISTINCT;
    // A set is needed only for the order in which a state has its keys.
    boolean listsAll = !states && form.mostInSet() > 2 * PendingHashes.MAX_DISTINCT;
    this.pending =
        new PendingHashes(
            listsAll ? form.mostInSet() - 1 : Math.min(most, PendingHashes.MAX_DISTINCT));
    this.rows = arguments.size() > 1 || !ValueHashes.takes(arguments.get(0));
    this.hashes = new RowHashes(arguments);
  }

  static HashCounts combined(
      List<DataType> arguments, int precision, int hashBits, boolean states) {
    return new HashCounts(arguments, HashCounter.Form.combined(precision, hashBits), false, states);
  }

  static HashCounts estimated(List<DataType> arguments, int keyBytes, boolean states) {
    boolean hashed = arguments.size() > 1 || !ValueHashes.takes(arguments.get(0));
    return new HashCounts(arguments, HashCounter.Form.estimated(keyBytes, hashed), true, states);
  }

  @Override
  void grow(int groups) {
    pending.grow(groups);
    groupCount = Math.max(groupCount, groups);
    if (groups > counters.length) {
      counters = Heap.copyOf(counters, capacity(counters.length, groups));
    }
  }

  /** The counter of a group, which takes over its pending keys when it is made. */
  private HashCounter counter(int group) {
    if (counters[group] == null) {
      counters[group] = new HashCounter(form);
      pending.addTo(counters[group], group);
      pending.remove(group);
    }
    return counters[group];
  }

  private void add(int group, long key) {
    if (counters[group] != null) {
      counters[group].add(key);
    } else if (pending.add(group, key)) {
      counter(group);
    }
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @SuppressWarnings("ReferenceEquality")
  @Override
  void take(List<BatchColumn> columns, int[] groups, int count) {
    if (longs.length < count) {
      longs = Heap.longs(count);
    }
    if (rows) {
      hashes.of(columns, count, longs);
    } else {
      DataType type = arguments.get(0);
      if (values || ValueHashes.string(type)) {
        ValueHashes.of(columns.get(0), type, count, longs);
      } else {
        ValueHashes.mixed(columns.get(0), type, count, longs);
      }
      if (values && type.isFloat()) {
        asNumbers(type, count);
      }
    }
    long mask = form.keyBytes() >= 8 ? -1 : (1L << form.keyBytes() * 8) - 1;
    if (groups == ALL_OF_ONE && count > 0) {
      counter(0).addAll(longs, 0, count, mask);
    } else if (counterBytes > 0 && groupCount <= count / MIN_ROWS_OF_GROUP) {
      addByGroup(groups, count, mask);
    } else {
      int objects = counterBytes == 0 ? 0 : counters.length; // pending keys need no order
      for (int i = 0, taken = order.sort(groups, count, objects); i < taken; i++) {
        int row = order.row(i);
        add(groups[row], longs[row] & mask);
      }
    }
    if (isRecountDue(count, counters.length)) {
      count();
    }
  }

  /**
   * Puts the keys of each group together, in their order, so that its counter takes them at once.
   */
  private void addByGroup(int[] groups, int count, long mask) {
    int first = 0;
    for (int end;
        first < count
            && (end = BlockAggregator.endOfRun(groups, first, count)) - first >= MIN_ROWS_OF_GROUP;
        first = end) {
      if (groups[first] >= 0) {
        addAll(groups[first], longs, first, end, mask);
      }
    }
    grouped = grouped.length < count ? Heap.longs(count) : grouped;
    long[] from = longs;
    long[] keys = grouped;
    int[] next =
        Heap.ints(groupCount + 2); // by group plus one; the rows that are left out come first
    for (int row = first; row < count; row++) {
      next[groups[row] + 2]++;
    }
    for (int place = 1; place < next.length; place++) {
      next[place] += next[place - 1];
    }
    for (int row = first; row < count; row++) {
      keys[next[groups[row] + 1]++] = from[row];
    }
    for (int group = 0; group < groupCount; group++) {
      addAll(group, keys, next[group], next[group + 1], mask);
    }
  }

  private void addAll(int group, long[] keys, int from, int to, long mask) {
    int at = from;
    while (at < to && counters[group] == null) {
      add(group, keys[at++] & mask);
    }
    if (at < to) {
      counters[group].addAll(keys, at, to, mask);
    }
  }

  /** The bits of a float, taken for an integer, as a float again: so ClickHouse keeps them. */
  private void asNumbers(DataType type, int count) {
    for (int row = 0; row < count; row++) {
      longs[row] =
          type == PlainType.FLOAT64
              ? Double.doubleToRawLongBits(NumberVectors.unsigned(longs[row]))
              : Float.floatToRawIntBits((float) longs[row]);
    }
  }

  private void count() {
    counterBytes = 0;
    for (HashCounter counter : counters) {
      counterBytes += counter == null ? 0 : counter.heapBytes();
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    HashCounts theirs = (HashCounts) other;
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      if (group < 0) {
        continue;
      }
      if (theirs.counters[i] != null) {
        counter(group).merge(theirs.counters[i]);
      } else if (counters[group] != null) {
        theirs.pending.addTo(counters[group], i);
      } else if (pending.addAll(group, theirs.pending, i)) {
        counter(group);
      }
    }
    count();
  }

  @Override
  void save(int group, ByteWriter to) {
    (counters[group] != null ? counters[group] : pending.addTo(new HashCounter(form), group))
        .save(to);
  }

  @Override
  void load(int group, ByteReader from) {
    long before = counters[group] == null ? 0 : counters[group].heapBytes();
    if (!HashCounter.readKeys(form, from, states, key -> add(group, key))) {
      counter(group).merge(HashCounter.read(form, from));
    }
    counterBytes += counters[group] == null ? 0 : counters[group].heapBytes() - before;
  }

  @Override
  public boolean clear() {
    Arrays.fill(counters, null);
    counterBytes = 0;
    groupCount = 0;
    return pending.clear();
  }

  @Override
  void restore(int group, ByteReader from) {
    counters[group] = HashCounter.read(form, from);
    counterBytes += counters[group].heapBytes();
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    return 8L * counters.length + counterBytes + pending.heapBytes();
  }

  @Override
  Values results(int groups) {
    long[] counts = Heap.longs(groups);
    for (int i = 0; i < groups; i++) {
      counts[i] = counters[i] != null ? counters[i].size() : pendingCount(i);
    }
    return Results.of(counts, groups, type());
  }

  private long pendingCount(int group) {
    Cancellation.spend(pending.size(group));
    // Repeats count once a set is full, so they must stay in a list that could fill one.
    return form.countsExactly(form.mostInSet() > 0 ? pending.size(group) : pending.minCount(group))
            && form.countsExactly(pending.count(group))
        ? pending.count(group)
        : pending.addTo(new HashCounter(form), group).size();
  }
}
