package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import java.util.Arrays;
import java.util.List;

/** Functions whose state is a few floats. Those that have stored states write them as they are. */
final class FloatFolds extends ObjectStates<double[]> {
  private final Fold fold;
  private final List<DataType> arguments;
  private double[][] values;

  /** The functions. */
  enum Fold {
    /** The sum, and what rounding has added to it. */
    KAHAN(2),
    /** The sum of products, and that of weights. */
    WEIGHTED(2),
    /** The count, and the sums of the first three powers. */
    SKEW_POP(4),
    SKEW_SAMP(4),
    /** The count, and the sums up to the fourth power. */
    KURT_POP(5),
    KURT_SAMP(5);

    private final int size;

    Fold(int size) {
      this.size = size;
    }
  }

  FloatFolds(Fold fold, List<DataType> arguments) {
    super(PlainType.FLOAT64);
    this.fold = fold;
    this.arguments = arguments;
  }

  @Override
  Class<double[]> stateClass() {
    return double[].class;
  }

  @Override
  double[] empty() {
    return new double[fold.size];
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    values = new double[columns.size()][];
    Arrays.setAll(values, i -> reals(columns.get(i), arguments.get(i), rows));
  }

  @Override
  void addRow(double[] state, int row) {
    double value = values[0][row];
    switch (fold) {
      case KAHAN -> compensated(state, value);
      case WEIGHTED -> {
        state[0] += value * values[1][row];
        state[1] += values[1][row];
      }
      default -> {
        double power = 1;
        for (int i = 0; i < state.length; i++, power *= value) {
          state[i] += power;
        }
      }
    }
  }

  private static void compensated(double[] state, double value) {
    double corrected = value - state[1];
    double sum = state[0] + corrected;
    state[1] = Double.isFinite(sum) ? sum - state[0] - corrected : 0;
    state[0] = sum;
  }

  @Override
  void addState(double[] state, double[] other) {
    if (fold == Fold.KAHAN) {
      compensated(state, other[0]);
      compensated(state, -other[1]);
    } else {
      Arrays.setAll(state, i -> state[i] + other[i]);
    }
  }

  @Override
  void result(double[] state, ByteWriter to) {
    real(
        switch (fold) {
          case KAHAN -> state[0];
          case WEIGHTED -> state[0] / state[1];
          default -> shape(state);
        },
        to);
  }

  /** The third or fourth central moment over that power of the standard deviation. */
  private double shape(double[] sums) {
    double count = sums[0];
    double mean = sums[1] / count;
    boolean sample = fold == Fold.SKEW_SAMP || fold == Fold.KURT_SAMP;
    double variance = (sums[2] - sums[1] * mean) / (sample ? count - 1 : count);
    double moment =
        sums.length == 4
            ? sums[3] - (3 * sums[2] - 2 * sums[1] * mean) * mean
            : sums[4] - (4 * sums[3] - (6 * sums[2] - 3 * sums[1] * mean) * mean) * mean;
    return variance > 0 ? moment / count / Math.pow(variance, (sums.length - 1) / 2.0) : Double.NaN;
  }

  @Override
  void saveState(double[] state, ByteWriter to) {
    Arrays.stream(state).forEach(value -> real(value, to));
  }

  @Override
  void loadState(double[] state, ByteReader from) {
    Arrays.setAll(state, i -> NumberVectors.readFloat(from, Double.BYTES));
  }
}
