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
import java.util.List;

/**
 * {@code quantileTiming}: integers from 0 to 30,000. A few are kept as they are. Many are counted,
 * exactly below 1,024 and in steps of 16 above.
 *
 * <p>A state is a byte for its form. Forms 1 and 2 have a count of two or eight bytes, and values
 * of two. Form 3 has the total, and then all counters, or the places and counts of those above 0.
 */
final class Timings extends ObjectStates<Timings.Counts> {
  private static final int EXACT = 1024;
  private static final int MAX_VALUE = 30_000;
  private static final int STEP = 16;
  private static final int COUNTERS = EXACT + (MAX_VALUE - EXACT) / STEP;
  private static final int FEW = 31;
  private static final int MAX_KEPT = 5672;

  private final List<DataType> arguments;
  private final QuantileLevels levels;
  private double[] values;
  private long[] weights;

  static final class Counts {
    private LongList kept = new LongList();

    /** Null while values are kept. */
    private long[] counters;

    private long total;
  }

  Timings(List<DataType> arguments, QuantileLevels levels) {
    super(levels.type());
    this.arguments = arguments;
    this.levels = levels;
  }

  @Override
  Class<Counts> stateClass() {
    return Counts.class;
  }

  @Override
  Counts empty() {
    return new Counts();
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    values = reals(columns.get(0), arguments.get(0), rows);
    weights = columns.size() > 1 ? wholes(columns.get(1), arguments.get(1), rows) : null;
  }

  @Override
  void addRow(Counts state, int row) {
    if (!(values[row] >= 0)) {
      return;
    }
    long value = (long) Math.min(MAX_VALUE, values[row]);
    long weight = weights == null ? 1 : weights[row];
    if (weights != null && (Long.compareUnsigned(weight, FEW) >= 0 || state.total + weight > FEW)) {
      count(state);
    }
    insert(state, value, weight);
  }

  private void insert(Counts state, long value, long weight) {
    state.total += weight;
    if (state.counters == null) {
      for (long i = 0; i < weight; i++) {
        took(state.kept.add(value));
      }
      if (state.total > MAX_KEPT) {
        count(state);
      }
    } else if (value < MAX_VALUE) {
      state.counters[(int) (value < EXACT ? value : EXACT + (value - EXACT) / STEP)] += weight;
    }
  }

  /** Turns the kept values into counts. */
  private void count(Counts state) {
    if (state.counters == null) {
      took(8L * COUNTERS);
      state.counters = new long[COUNTERS];
      state.total = 0;
      for (int i = 0; i < state.kept.size(); i++) {
        insert(state, state.kept.get(i), 1);
      }
      state.kept = new LongList();
    }
  }

  @Override
  void addState(Counts state, Counts other) {
    for (int i = 0; i < other.kept.size(); i++) {
      insert(state, other.kept.get(i), 1);
    }
    if (other.counters != null) {
      count(state);
      state.total += other.total;
      Arrays.setAll(state.counters, i -> state.counters[i] + other.counters[i]);
    }
  }

  @Override
  void result(Counts state, ByteWriter to) {
    if (levels.several()) {
      to.u64(levels.levels().size());
    }
    long[] sorted = state.kept.sorted();
    for (double level : levels.levels()) {
      double value =
          state.total == 0
              ? Double.NaN
              : state.counters != null
                  ? counted(state, level)
                  : sorted[(int) Math.min(sorted.length - 1, level * sorted.length)];
      NumberVectors.write(value, Float.BYTES, to);
    }
  }

  private static int counted(Counts state, double level) {
    double wanted = Math.ceil(unsigned(state.total) * level);
    long seen = 0;
    for (int i = 0; i < COUNTERS; i++) {
      seen += state.counters[i];
      if (state.counters[i] != 0 && unsigned(seen) >= wanted) {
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
  void saveState(Counts state, ByteWriter to) {
    if (state.counters == null) {
      to.u8(state.total <= FEW ? 1 : 2);
      NumberVectors.write(state.total, state.total <= FEW ? 2 : 8, to);
      for (int i = 0; i < state.kept.size(); i++) {
        to.u16((int) state.kept.get(i));
      }
      return;
    }
    to.u8(3).u64(state.total);
    boolean dense = state.total * 2 > COUNTERS;
    for (int i = 0; i < COUNTERS; i++) {
      if (dense || state.counters[i] != 0) {
        (dense ? to : to.u16(i)).u64(state.counters[i]);
      }
    }
    if (!dense) {
      to.u16(MAX_VALUE);
    }
  }

  @Override
  void loadState(Counts state, ByteReader from) {
    int form = from.u8();
    if (form != 3) {
      for (int left = form == 1 ? from.u16() : count(from); left > 0; left--) {
        insert(state, from.u16(), 1);
      }
      return;
    }
    count(state);
    state.total = from.u64();
    if (state.total * 2 > COUNTERS) {
      Arrays.setAll(state.counters, i -> from.u64());
      return;
    }
    for (int place = from.u16(); place != MAX_VALUE; place = from.u16()) {
      if (place >= COUNTERS) {
        throw new EngineException(ErrorCode.INCORRECT_DATA, "a state of quantileTiming is damaged");
      }
      state.counters[place] = from.u64();
    }
  }
}
