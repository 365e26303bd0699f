package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.LongList;
import io.coppice.parts.aggregate.values.NumberVectors;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The timed events of {@code windowFunnel}, {@code sequenceMatch} and {@code sequenceCount}. A
 * state is a byte that says whether they are sorted, a count of eight bytes, and each event's time
 * and kind.
 */
final class Events extends ObjectStates<LongList> {
  private final List<DataType> arguments;
  private final Kind kind;
  private final Measure measure;
  private long[] times;
  private long[][] conditions;

  /** The kinds of events. */
  enum Kind {
    /** The number of one condition that a row fulfils, from 1. */
    STEP,
    /** The number of a step, or 0 for a row that fulfils none. */
    STEP_OR_NONE,
    /** A bit for each condition that a row fulfils. */
    SET
  }

  /** Gives the result for sorted events. */
  interface Measure {
    long of(long[] times, long[] kinds);
  }

  /**
   * @param arguments the time, then the conditions
   */
  Events(DataType result, List<DataType> arguments, Kind kind, Measure measure) {
    super(result);
    this.arguments = arguments;
    this.kind = kind;
    this.measure = measure;
  }

  @Override
  Class<LongList> stateClass() {
    return LongList.class;
  }

  /** The list has each event's time, and then its kind. */
  @Override
  LongList empty() {
    return new LongList();
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    times = wholes(columns.get(0), arguments.get(0), rows);
    conditions = new long[columns.size() - 1][];
    Arrays.setAll(conditions, i -> wholes(columns.get(i + 1), arguments.get(i + 1), rows));
  }

  private void append(LongList state, long time, long what) {
    took((long) state.add(time) + state.add(what));
  }

  @Override
  void addRow(LongList state, int row) {
    long set = 0;
    for (int i = conditions.length - 1; i >= 0; i--) {
      if (conditions[i][row] != 0) {
        set |= 1L << i;
        if (kind != Kind.SET) {
          append(state, times[row], i + 1L);
        }
      }
    }
    if (set != 0 ? kind == Kind.SET : kind == Kind.STEP_OR_NONE) {
      append(state, times[row], set);
    }
  }

  @Override
  void addState(LongList state, LongList other) {
    for (int i = 0; i < other.size(); i += 2) {
      append(state, other.get(i), other.get(i + 1));
    }
  }

  /** The places of the events in the order of their times; steps of one time in their own. */
  private int[] order(LongList state) {
    Comparator<Integer> byTime = (a, b) -> Long.compareUnsigned(state.get(a), state.get(b));
    return IntStream.range(0, state.size() / 2)
        .mapToObj(i -> 2 * i)
        .sorted(kind == Kind.SET ? byTime : byTime.thenComparingLong(i -> state.get(i + 1)))
        .mapToInt(Integer::intValue)
        .toArray();
  }

  @Override
  void result(LongList state, ByteWriter to) {
    int[] order = order(state);
    NumberVectors.write(
        measure.of(
            Arrays.stream(order).mapToLong(state::get).toArray(),
            Arrays.stream(order).mapToLong(i -> state.get(i + 1)).toArray()),
        type().widthBytes(),
        to);
  }

  @Override
  void saveState(LongList state, ByteWriter to) {
    to.u8(1).u64(state.size() / 2);
    for (int i : order(state)) {
      NumberVectors.write(state.get(i), arguments.get(0).widthBytes(), to);
      NumberVectors.write(state.get(i + 1), kind == Kind.SET ? 8 : 1, to);
    }
  }

  @Override
  void loadState(LongList state, ByteReader from) {
    from.skip(1);
    for (int left = count(from); left > 0; left--) {
      long time = NumberVectors.read(from, arguments.get(0).widthBytes(), false);
      long what = kind == Kind.SET ? from.u64() : from.u8();
      if (kind != Kind.SET && what >= arguments.size()) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA, "a state of windowFunnel has the step %d", what);
      }
      append(state, time, what);
    }
  }
}
