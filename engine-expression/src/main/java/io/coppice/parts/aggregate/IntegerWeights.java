package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.TypePredicates;
import java.util.Arrays;
import java.util.List;

/**
 * The stored states of {@code avgWeighted} with integer weights. ClickHouse keeps the sum of
 * products and that of weights as integers with the weight's sign, so values lose their fractions.
 */
final class IntegerWeights extends ObjectStates<long[]> {
  private final DataType value;
  private final DataType weight;
  private final boolean signed;
  private long[] values;
  private long[] weights;

  IntegerWeights(DataType value, DataType weight) {
    super(PlainType.FLOAT64);
    this.value = value;
    this.weight = weight;
    this.signed = TypePredicates.signed(weight);
  }

  @Override
  Class<long[]> stateClass() {
    return long[].class;
  }

  @Override
  long[] empty() {
    return new long[2];
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    values =
        value.isFloat()
            ? Arrays.stream(reals(columns.get(0), value, rows)).mapToLong(v -> (long) v).toArray()
            : wholes(columns.get(0), value, rows);
    weights = wholes(columns.get(1), weight, rows);
  }

  @Override
  void addRow(long[] state, int row) {
    state[0] += values[row] * weights[row];
    state[1] += weights[row];
  }

  @Override
  void addState(long[] state, long[] other) {
    state[0] += other[0];
    state[1] += other[1];
  }

  @Override
  void result(long[] state, ByteWriter to) {
    real(number(state[0]) / number(state[1]), to);
  }

  private double number(long sum) {
    return signed || sum >= 0 ? (double) sum : 2.0 * (sum >>> 1 | sum & 1);
  }

  @Override
  void saveState(long[] state, ByteWriter to) {
    to.u64(state[0]);
    if (signed) {
      to.u64(state[1]);
    } else {
      to.varUInt(state[1]);
    }
  }

  @Override
  void loadState(long[] state, ByteReader from) {
    state[0] = from.u64();
    state[1] = signed ? from.u64() : from.varUInt();
  }
}
