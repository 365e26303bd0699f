package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.hash.IntHash;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.ArrayElement;
import io.coppice.parts.aggregate.values.MemoryBytes;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.state.StateLayout;
import io.coppice.parts.table.ArrowMapping;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code topK} and its kin, by filtered space-saving. Counts are exact while a group has up to
 * {@value #FEWEST_KEPT} different values. Beyond that the rarer half is dropped from time to time,
 * and a table by hash remembers how often a dropped value may have been seen.
 *
 * <p>A state is a count, each value with its count and error, and that table. ClickHouse finds its
 * places by a hash of its own, so a stored state has zeros there, and those of others are not used.
 */
final class FrequentValues extends ObjectStates<FrequentValues.Counters> {
  private static final int FEWEST_KEPT = 1024;
  private static final int COUNTER_BYTES = 130;
  private static final int RECENT_COUNTERS = 4096;

  /** Equal counts stay in the order in which their values came. */
  private static final Comparator<Map.Entry<ByteBuffer, Counter>> FREQUENT_FIRST =
      Comparator.<Map.Entry<ByteBuffer, Counter>>comparingLong(one -> -one.getValue().count)
          .thenComparingLong(one -> one.getValue().error);

  private final List<DataType> arguments;
  private final int wanted;
  private final int capacity;
  private final boolean withCounts;
  private final ArrayElement element;
  private final BufferAllocator allocator;
  private final ByteWriter key = new ByteWriter();
  private MemoryBytes values;

  /** The codes of the present batch; null unless its rows repeat their values. */
  private IndexedValues repeated;

  /** Counters that rows of this batch have had, by a hash of their state and code. */
  private Recent[] recent;

  private long[] weights;

  private static final class Counter {
    long count;
    long error;
    boolean dropped;
  }

  private record Recent(Counters state, int code, Counter counter) {}

  static final class Counters {
    private final Map<ByteBuffer, Counter> byValue = new LinkedHashMap<>();

    /** Null until a value is dropped. */
    private long[] dropped;
  }

  /**
   * @param arguments the values, and perhaps their weights
   * @param capacity how many values a stored state has at most
   */
  FrequentValues(
      List<DataType> arguments,
      int wanted,
      int capacity,
      boolean withCounts,
      BufferAllocator allocator) {
    super(type(arguments.get(0), withCounts));
    this.arguments = arguments;
    this.wanted = wanted;
    this.capacity = capacity;
    this.withCounts = withCounts;
    this.element = ArrayElement.of(arguments.get(0));
    this.allocator = allocator;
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
  Class<Counters> stateClass() {
    return Counters.class;
  }

  @Override
  Counters empty() {
    return new Counters();
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    values = element.members(columns.get(0));
    IndexedValues indexed = columns.get(0).indexedValues(arguments.get(0));
    repeated = indexed.repeatIn(rows) ? indexed : null;
    recent =
        repeated == null
            ? null
            : new Recent[Math.min(RECENT_COUNTERS, Integer.highestOneBit(rows))];
    weights = columns.size() > 1 ? wholes(columns.get(1), arguments.get(1), rows) : null;
  }

  @Override
  void addRow(Counters state, int row) {
    long weight = weights == null ? 1 : weights[row];
    if (recent == null) {
      counter(state, row).count += weight;
      return;
    }
    int code = repeated.place(row);
    int slot = System.identityHashCode(state) + code & recent.length - 1;
    Recent known = recent[slot];
    if (known == null
        || known.code != code
        || !known.state.equals(state)
        || known.counter.dropped) {
      known = new Recent(state, code, counter(state, row));
      recent[slot] = known;
    }
    known.counter.count += weight;
  }

  private Counter counter(Counters state, int row) {
    key.clear();
    values.write(row, key);
    return counter(state, ByteBuffer.wrap(key.array(), 0, key.size()));
  }

  private static int place(ByteBuffer value, long[] table) {
    return (int) IntHash.murmurFinalizer(value.hashCode()) & table.length - 1;
  }

  private void count(Counters state, ByteBuffer value, long count, long error) {
    Counter counter = counter(state, value);
    counter.count += count;
    counter.error += error;
  }

  private Counter counter(Counters state, ByteBuffer value) {
    Counter counter = state.byValue.get(value);
    if (counter == null) {
      if (state.byValue.size() >= Math.max(FEWEST_KEPT, 2L * capacity)) {
        dropRare(state);
      }
      counter = new Counter();
      counter.error = state.dropped == null ? 0 : state.dropped[place(value, state.dropped)];
      counter.count = counter.error;
      state.byValue.put(ByteBuffer.wrap(Arrays.copyOf(value.array(), value.limit())), counter);
      took(COUNTER_BYTES + (long) value.limit());
    }
    return counter;
  }

  private void dropRare(Counters state) {
    List<Map.Entry<ByteBuffer, Counter>> all = first(state, Integer.MAX_VALUE);
    if (state.dropped == null) {
      state.dropped = Heap.longs(4 * Integer.highestOneBit(all.size()));
      took(8L * state.dropped.length);
    }
    for (Map.Entry<ByteBuffer, Counter> rare : all.subList(all.size() / 2, all.size())) {
      int place = place(rare.getKey(), state.dropped);
      state.dropped[place] = Math.max(state.dropped[place], rare.getValue().count);
      took(-COUNTER_BYTES - (long) rare.getKey().limit());
      rare.getValue().dropped = true;
      state.byValue.remove(rare.getKey());
    }
  }

  private static List<Map.Entry<ByteBuffer, Counter>> first(Counters state, int most) {
    return state.byValue.entrySet().stream().sorted(FREQUENT_FIRST).limit(most).toList();
  }

  @Override
  void addState(Counters state, Counters other) {
    other.byValue.forEach((value, counter) -> count(state, value, counter.count, counter.error));
  }

  @Override
  void result(Counters state, ByteWriter to) {
    List<Map.Entry<ByteBuffer, Counter>> top = first(state, wanted);
    to.u64(top.size());
    if (top.isEmpty()) {
      return;
    }
    DataType type = arguments.get(0);
    try (FieldVector items = ArrowMapping.field("item", type).createVector(allocator)) {
      for (int i = 0; i < top.size(); i++) {
        key.clear();
        member(top.get(i).getKey(), key);
        element.readMember(new ByteReader(key.array(), 0, key.size(), "a value", 0), items, i);
      }
      Vectors.finish(items, top.size());
      MemoryBytes bytes = MemoryBytes.of(type, ArrowValues.read(items, type));
      for (int i = 0; i < top.size(); i++) {
        bytes.write(i, to);
        if (withCounts) {
          to.u64(top.get(i).getValue().count).u64(top.get(i).getValue().error);
        }
      }
    }
  }

  private void member(ByteBuffer value, ByteWriter to) {
    if (!StateLayout.keptPlain(arguments.get(0))) {
      to.varUInt(value.limit());
    }
    to.bytes(value.array(), 0, value.limit());
  }

  @Override
  void saveState(Counters state, ByteWriter to) {
    List<Map.Entry<ByteBuffer, Counter>> kept = first(state, capacity);
    to.varUInt(kept.size());
    for (Map.Entry<ByteBuffer, Counter> one : kept) {
      member(one.getKey(), to);
      to.varUInt(one.getValue().count).varUInt(one.getValue().error);
    }
    int places = kept.isEmpty() ? 0 : 2 * Integer.highestOneBit(6 * capacity);
    to.varUInt(places).zeros(places);
  }

  @Override
  void loadState(Counters state, ByteReader from) {
    DataType type = arguments.get(0);
    for (int left = from.count("values of a state", from.remaining()); left > 0; left--) {
      byte[] value =
          StateLayout.keptPlain(type)
              ? from.bytes(type.widthBytes())
              : from.stringBytes(from.remaining());
      count(state, ByteBuffer.wrap(value), from.varUInt(), from.varUInt());
    }
    for (int left = from.count("places of a state", from.remaining()); left > 0; left--) {
      from.varUInt();
    }
  }
}
