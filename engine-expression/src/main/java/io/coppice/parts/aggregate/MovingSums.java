package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.LongList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * {@code groupArrayMovingSum} and {@code groupArrayMovingAvg}. A state is a count, and the sum up
 * to each row in eight bytes.
 */
final class MovingSums extends ObjectStates<LongList> {
  private final DataType argument;
  private final long window;
  private final boolean average;

  /** Whether the sums are the bits of floats. */
  private final boolean floats;

  private long[] values;

  MovingSums(DataType argument, long window, boolean average) {
    super(type(argument, average));
    this.argument = argument;
    this.window = window;
    this.average = average;
    this.floats = average || argument.isFloat();
  }

  static DataType type(DataType argument, boolean average) {
    return new DataType.ArrayType(average ? PlainType.FLOAT64 : BaseFunctions.sumType(argument));
  }

  @Override
  Class<LongList> stateClass() {
    return LongList.class;
  }

  @Override
  LongList empty() {
    return new LongList();
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    values =
        floats
            ? Arrays.stream(reals(columns.get(0), argument, rows))
                .mapToLong(Double::doubleToRawLongBits)
                .toArray()
            : wholes(columns.get(0), argument, rows);
  }

  private long plus(long a, long b, int sign) {
    return floats
        ? Double.doubleToRawLongBits(Double.longBitsToDouble(a) + sign * Double.longBitsToDouble(b))
        : a + sign * b;
  }

  private static long last(LongList state) {
    return state.size() == 0 ? 0 : state.get(state.size() - 1);
  }

  @Override
  void addRow(LongList state, int row) {
    took(state.add(plus(last(state), values[row], 1)));
  }

  @Override
  void addState(LongList state, LongList other) {
    long before = last(state);
    for (int i = 0; i < other.size(); i++) {
      took(state.add(plus(before, other.get(i), 1)));
    }
  }

  @Override
  void result(LongList state, ByteWriter to) {
    to.u64(state.size());
    long width = window == Long.MAX_VALUE ? state.size() : window;
    for (int i = 0; i < state.size(); i++) {
      long sum = i < width ? state.get(i) : plus(state.get(i), state.get((int) (i - width)), -1);
      to.u64(average ? Double.doubleToRawLongBits(Double.longBitsToDouble(sum) / width) : sum);
    }
  }

  @Override
  void saveState(LongList state, ByteWriter to) {
    to.varUInt(state.size());
    IntStream.range(0, state.size()).forEach(i -> to.u64(state.get(i)));
  }

  @Override
  void loadState(LongList state, ByteReader from) {
    for (int left = from.count("sums of a state", from.remaining()); left > 0; left--) {
      took(state.add(from.u64()));
    }
  }
}
