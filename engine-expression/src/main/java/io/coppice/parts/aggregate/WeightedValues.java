package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.OrderedValues;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The exact quantiles that weigh their values, or that choose or interpolate in a way of their own.
 * A state of {@code quantileExactWeighted} is a count, and each value with a weight of eight bytes.
 * The others have a count and the values.
 */
final class WeightedValues extends ObjectStates<WeightedValues.Weights> {
  private static final int ENTRY_BYTES = 90;

  private final List<DataType> arguments;
  private final String method;
  private final QuantileLevels levels;
  private final OrderedValues values;
  private long[] weights;

  static final class Weights {
    private final NavigableMap<Long, Long> byValue = new TreeMap<>();
    private long total;
  }

  /**
   * @param method what follows {@code quantileExact} in the function's name
   */
  WeightedValues(List<DataType> arguments, String method, QuantileLevels levels) {
    super(levels.type());
    this.arguments = arguments;
    this.method = method;
    this.levels = levels;
    this.values = new OrderedValues(arguments.get(0));
  }

  @Override
  Class<Weights> stateClass() {
    return Weights.class;
  }

  @Override
  Weights empty() {
    return new Weights();
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    values.read(columns.get(0), rows);
    weights = columns.size() > 1 ? wholes(columns.get(1), arguments.get(1), rows) : null;
  }

  @Override
  void addRow(Weights state, int row) {
    if (!values.isNaN(row)) {
      weigh(state, values.get(row), weights == null ? 1 : weights[row]);
    }
  }

  private void weigh(Weights state, long value, long weight) {
    int before = state.byValue.size();
    state.byValue.merge(value, weight, Long::sum);
    state.total += weight;
    took((long) (state.byValue.size() - before) * ENTRY_BYTES);
  }

  @Override
  void addState(Weights state, Weights other) {
    other.byValue.forEach((value, weight) -> weigh(state, value, weight));
  }

  /** The first value up to which the weights come to a sum, or else the last. */
  private static long reaching(Weights state, double sum) {
    long seen = 0;
    for (Map.Entry<Long, Long> entry : state.byValue.entrySet()) {
      seen += entry.getValue();
      if (seen >= sum) {
        return entry.getKey();
      }
    }
    return state.byValue.lastKey();
  }

  @Override
  void result(Weights state, ByteWriter to) {
    if (levels.several()) {
      to.u64(levels.levels().size());
    }
    int width = levels.element().widthBytes();
    long size = state.total;
    for (double level : levels.levels()) {
      if (state.byValue.isEmpty()) {
        if (!levels.element().isFloat() || levels.several()) {
          to.zeros(width);
        } else {
          NumberVectors.write(Double.NaN, width, to);
        }
      } else if (!levels.exact()) {
        real(between(state, level * (size - 1) + 1), to);
      } else if (method.equals("Weighted")) {
        values.save(reaching(state, Math.ceil(size * level)), to);
      } else {
        boolean lower = method.equals("Low") && level == 0.5 && size % 2 == 0;
        values.save(reaching(state, Math.floor(size * level) + (lower ? 0 : 1)), to);
      }
    }
  }

  /** The value at a rank from 1, which may lie between two. */
  private double between(Weights state, double rank) {
    double whole = Math.floor(rank);
    double low = values.number(reaching(state, whole));
    return whole < 1 || whole >= state.total
        ? low
        : low + (rank - whole) * (values.number(reaching(state, whole + 1)) - low);
  }

  @Override
  void saveState(Weights state, ByteWriter to) {
    boolean weighted = arguments.size() > 1;
    to.varUInt(weighted ? state.byValue.size() : state.total);
    state.byValue.forEach(
        (value, weight) -> {
          for (long left = weighted ? 1 : weight; left > 0; left--) {
            values.save(value, to);
          }
          if (weighted) {
            to.u64(weight);
          }
        });
  }

  @Override
  void loadState(Weights state, ByteReader from) {
    for (int left = from.count("values of a state", from.remaining()); left > 0; left--) {
      weigh(state, values.load(from), arguments.size() > 1 ? from.u64() : 1);
    }
  }
}
