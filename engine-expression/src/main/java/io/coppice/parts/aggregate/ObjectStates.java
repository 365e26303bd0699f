package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.ArrayElement;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.column.Vectors;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * States that are an object for each group, made when the group gets its first row. A result is
 * given as bytes, in the form that {@link ArrayElement} describes for values in memory.
 */
abstract class ObjectStates<S> extends Aggregator {
  /** The work that is counted for a row or a state, which may have to shift many values. */
  private static final long STEPS_PER_CALL = 64;

  private static final int PIECE_SIZE = 512;

  private static final int OBJECT_BYTES = 64;

  private final List<S> states = new ArrayList<>();
  private long heapBytes;

  ObjectStates(DataType type) {
    super(type);
  }

  /** The state of no rows. */
  abstract S empty();

  /** Reads a batch, whose rows are then added one by one. */
  abstract void read(List<BatchColumn> arguments, int rows);

  abstract void addRow(S state, int row);

  /** Adds another state, which stays as it is. */
  abstract void addState(S state, S other);

  abstract void result(S state, ByteWriter to);

  /** Appends a state in ClickHouse's bytes. Functions without a {@link StateLayout} have none. */
  void saveState(S state, ByteWriter to) {
    super.save(0, to);
  }

  /** The inverse of {@link #saveState}, into a state of no rows. */
  void loadState(S state, ByteReader from) {
    super.load(0, from);
  }

  /** Counts memory that a state has taken, or with a number below 0 given back. */
  final void took(long sizeBytes) {
    Heap.taking(Math.max(0, sizeBytes));
    heapBytes += sizeBytes;
  }

  private S state(int group) {
    S state = states.get(group);
    if (state == null) {
      took(OBJECT_BYTES);
      state = empty();
      states.set(group, state);
    }
    return state;
  }

  private S stateOrEmpty(int group) {
    return states.get(group) == null ? empty() : states.get(group);
  }

  @Override
  final void grow(int groups) {
    while (states.size() < groups) {
      states.add(null);
    }
  }

  @Override
  final void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (rows > 0) {
      read(columns, rows);
    }
    for (int from = 0; from < rows; from += PIECE_SIZE) {
      Cancellation.spend(STEPS_PER_CALL * Math.min(PIECE_SIZE, rows - from));
      for (int row = from, to = Math.min(rows, from + PIECE_SIZE); row < to; row++) {
        if (groups[row] >= 0) {
          addRow(state(groups[row]), row);
        }
      }
    }
  }

  @Override
  final void absorb(Aggregator other, int[] groups) {
    ObjectStates<?> theirs = (ObjectStates<?>) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.states.get(i) != null) {
        Cancellation.spend(STEPS_PER_CALL);
        addState(state(groups[i]), stateClass().cast(theirs.states.get(i)));
      }
    }
  }

  abstract Class<S> stateClass();

  @Override
  final void save(int group, ByteWriter to) {
    saveState(stateOrEmpty(group), to);
  }

  @Override
  final void load(int group, ByteReader from) {
    if (states.get(group) == null) {
      loadState(state(group), from);
      return;
    }
    long before = heapBytes;
    S read = empty();
    loadState(read, from);
    heapBytes = before;
    addState(state(group), read);
  }

  @Override
  final void write(FieldVector to, int groups) {
    NumberVectors.begin(to, groups);
    ByteWriter bytes = new ByteWriter();
    for (int group = 0; group < groups; group++) {
      bytes.clear();
      result(stateOrEmpty(group), bytes);
      Cancellation.spend(STEPS_PER_CALL + bytes.size());
      ArrayElement.take(
          type(), new ByteReader(bytes.array(), 0, bytes.size(), "a result", 0), to, group);
    }
    Vectors.finish(to, groups);
  }

  @Override
  public final long heapBytes() {
    return heapBytes + 8L * states.size();
  }

  /** A count of eight bytes, of elements that take one byte at least. */
  static int count(ByteReader from) {
    long count = from.u64();
    if (count < 0 || count > from.remaining()) {
      from.skip(Long.MAX_VALUE);
    }
    return (int) count;
  }

  /** Appends a string as a result. */
  static void text(byte[] bytes, int from, int to, ByteWriter result) {
    result.u64(to - from + 1L).bytes(bytes, from, to - from).u8(0);
  }

  static void real(double value, ByteWriter to) {
    to.u64(Double.doubleToRawLongBits(value));
  }

  /** The values of numbers of any kind. */
  static double[] reals(BatchColumn column, DataType type, int rows) {
    double[] values = Heap.doubles(rows);
    if (type.isFloat() || TypePredicates.whole(type)) {
      NumberVectors.asDoubles(column.numbers(type), type, 0, rows, Heap.longs(rows), values);
      return values;
    }
    OrderedValues ordered = new OrderedValues(type);
    ordered.read(column, rows);
    double unit = type.isDecimal() ? Math.pow(10, type.scale()) : 1;
    Arrays.setAll(values, row -> ordered.number(ordered.get(row)) / unit);
    return values;
  }

  /** The values of integers of up to eight bytes, and of Bool. */
  static long[] wholes(BatchColumn column, DataType type, int rows) {
    long[] values = Heap.longs(rows);
    column.numbers(type).read(0, values, rows);
    return values;
  }
}
