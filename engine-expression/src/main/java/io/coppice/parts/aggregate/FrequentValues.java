package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.hash.IntHash;
import io.coppice.base.sort.RadixSort;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Offsets;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.ValueCounters;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.ValueLongs;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * {@code topK} and its kin, by filtered space-saving. Counts are exact while a group has up to
 * {@value #MIN_KEPT} different values. Beyond that the rarer half is dropped from time to time, and
 * a table by hash remembers how often a dropped value may have been seen.
 *
 * <p>A state is a count, each value with its count and error, and that table. ClickHouse finds its
 * places by a hash of its own, so a stored state has zeros there, and those of others are not used.
 */
final class FrequentValues extends Aggregator {
  private static final int MIN_KEPT = 1024;

  // The parts of an entry.
  private static final int COUNT = 0;
  private static final int ERROR = 1;
  private static final int VALUE = 2;

  private final List<DataType> arguments;
  private final int wanted;
  private final int capacity;
  private final boolean withCounts;
  private final ValueLongs values;
  private final ValueCounters counters;

  /** For each group the table of dropped values; empty until a value is dropped. */
  private final LongArena dropped = new LongArena();

  private long[] weights = new long[0];

  /** Null until entries are sorted. */
  private RadixSort sort;

  /**
   * @param arguments the values, and perhaps their weights
   * @param capacity how many values a stored state has at most
   */
  FrequentValues(List<DataType> arguments, int wanted, int capacity, boolean withCounts) {
    super(type(arguments.get(0), withCounts));
    this.arguments = arguments;
    this.wanted = wanted;
    this.capacity = capacity;
    this.withCounts = withCounts;
    this.values = ValueLongs.of(arguments.get(0));
    this.counters = new ValueCounters(values, VALUE);
  }

  static DataType type(DataType value, boolean withCounts) {
    return new DataType.ArrayType(
        withCounts
            ? new DataType.TupleType(
                List.of(
                    new DataType.Element(Optional.of("item"), value),
                    new DataType.Element(Optional.of("count"), PlainType.UINT64),
                    new DataType.Element(Optional.of("error"), PlainType.UINT64)))
            : value);
  }

  @Override
  void grow(int groups) {
    counters.grow(groups);
    dropped.grow(groups);
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    values.read(columns, rows);
    boolean weighted = arguments.size() > 1;
    if (weighted && rows > 0) {
      weights = weights.length < rows ? Heap.longs(rows) : weights;
      columns.get(1).numbers(arguments.get(1)).read(0, weights, rows);
    }
    long[] words = values.words();
    long[] given = weighted ? weights : null;
    for (int row = 0; (row = counters.countKnown(groups, words, given, row, rows)) < rows; row++) {
      count(groups[row], words, values.start(row), weighted ? weights[row] : 1, 0);
    }
  }

  private void count(int group, long[] value, int at, long count, long error) {
    int entry = counters.find(group, value, at);
    if (entry < 0) {
      entry = add(group, value, at);
    }
    long[] array = counters.array(group);
    array[entry + COUNT] += count;
    array[entry + ERROR] += error;
  }

  private int add(int group, long[] value, int at) {
    if (counters.size(group) >= Math.max(MIN_KEPT, 2L * capacity)) {
      dropRare(group);
    }
    int entry = counters.add(group, value, at);
    if (dropped.size(group) > 0) {
      long error = dropped.array(group)[droppedPlace(group, value, at)];
      counters.array(group)[entry + COUNT] = error;
      counters.array(group)[entry + ERROR] = error;
    }
    return entry;
  }

  /** The index of a value in the array of the dropped ones. The estimates depend on this hash. */
  private int droppedPlace(int group, long[] value, int at) {
    int hash = 1;
    for (int i = values.sizeBytes(value, at) - 1; i >= 0; i--) {
      hash = 31 * hash + values.byteAt(value, at, i);
    }
    return dropped.start(group) + ((int) IntHash.murmurFinalizer(hash) & dropped.size(group) - 1);
  }

  private void dropRare(int group) {
    int[] entries = counters.entries(group);
    int[] order = frequentFirst(group, entries);
    if (dropped.size(group) == 0) {
      dropped.reset(group, 4 * Integer.highestOneBit(entries.length));
    }
    long[] array = counters.array(group);
    long[] table = dropped.array(group);
    for (int i = order.length / 2; i < order.length; i++) {
      int entry = entries[order[i]];
      int place = droppedPlace(group, array, entry + VALUE);
      table[place] = Math.max(table[place], array[entry + COUNT]);
      entries[order[i]] = -1;
    }
    int kept = 0;
    for (int entry : entries) {
      entries[kept] = entry;
      kept += ~entry >>> 31;
    }
    counters.retain(group, Arrays.copyOf(entries, kept));
  }

  /** The places of entries by falling count, then by rising error, then as their values came. */
  private int[] frequentFirst(int group, int[] entries) {
    Cancellation.spend(entries.length);
    sort = sort == null ? new RadixSort() : sort;
    long[] array = counters.array(group);
    int[] order = Offsets.first(entries.length);
    long[] keys = Heap.longs(entries.length);
    Arrays.setAll(keys, i -> array[entries[i] + ERROR]);
    sort.sortAll(order, entries.length, keys);
    Arrays.setAll(keys, i -> -array[entries[i] + COUNT]);
    sort.sortAll(order, entries.length, keys);
    return order;
  }

  /** The most frequent entries of a group. */
  private int[] top(int group, int most) {
    int[] entries = counters.entries(group);
    int[] order = frequentFirst(group, entries);
    int[] top = Heap.ints(Math.min(most, entries.length));
    Arrays.setAll(top, i -> entries[order[i]]);
    return top;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    ValueCounters theirs = ((FrequentValues) other).counters;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        addAll(groups[i], theirs, i);
      }
    }
  }

  private void addAll(int group, ValueCounters other, int otherGroup) {
    Cancellation.spend(other.size(otherGroup));
    long[] array = other.array(otherGroup);
    int end = other.end(otherGroup);
    for (int entry = other.start(otherGroup); entry < end; entry = other.next(array, entry)) {
      count(group, array, entry + VALUE, array[entry + COUNT], array[entry + ERROR]);
    }
  }

  @Override
  Values results(int groups) {
    int[] offsets = Results.offsets(groups, g -> Math.min(wanted, counters.size(g)));
    int total = offsets[groups];
    LongArena items = LongArena.ofOne();
    long[] counts = Heap.longs(total);
    long[] errors = Heap.longs(total);
    for (int group = 0, filled = 0; group < groups; group++) {
      long[] array = counters.array(group);
      for (int entry : top(group, wanted)) {
        values.copy(array, entry + VALUE, items, 0);
        counts[filled] = array[entry + COUNT];
        errors[filled++] = array[entry + ERROR];
      }
    }
    Values found = values.decodeAll(items);
    return Results.arrays(
        offsets,
        withCounts
            ? Results.tuples(
                found,
                Results.of(counts, total, PlainType.UINT64),
                Results.of(errors, total, PlainType.UINT64))
            : found);
  }

  @Override
  void save(int group, ByteWriter to) {
    int[] kept = top(group, capacity);
    long[] array = counters.array(group);
    to.varUInt(kept.length);
    for (int entry : kept) {
      values.save(array, entry + VALUE, to);
      to.varUInt(array[entry + COUNT]).varUInt(array[entry + ERROR]);
    }
    int places = kept.length == 0 ? 0 : 2 * Integer.highestOneBit(6 * capacity);
    to.varUInt(places).zeros(places);
  }

  @Override
  void load(int group, ByteReader from) {
    for (int left = from.count("values of a state", from.remaining()); left > 0; left--) {
      count(group, values.load(from), 0, from.varUInt(), from.varUInt());
    }
    for (int left = from.count("places of a state", from.remaining()); left > 0; left--) {
      from.varUInt();
    }
  }

  @Override
  public boolean clear() {
    return counters.clear() && dropped.clear();
  }

  @Override
  public long heapBytes() {
    return counters.heapBytes() + dropped.heapBytes() + values.heapBytes();
  }
}
