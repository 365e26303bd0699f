package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.Arrays;
import java.util.List;

/** {@code retention}. A state has four bytes, with a bit for each condition that has held. */
final class Retention extends ObjectStates<int[]> {
  private final List<DataType> arguments;
  private long[][] conditions;

  Retention(List<DataType> arguments) {
    super(new DataType.ArrayType(PlainType.UINT8));
    this.arguments = arguments;
  }

  @Override
  Class<int[]> stateClass() {
    return int[].class;
  }

  @Override
  int[] empty() {
    return new int[1];
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    conditions = new long[columns.size()][];
    Arrays.setAll(conditions, i -> wholes(columns.get(i), arguments.get(i), rows));
  }

  @Override
  void addRow(int[] state, int row) {
    for (int i = 0; i < conditions.length; i++) {
      state[0] |= conditions[i][row] != 0 ? 1 << i : 0;
    }
  }

  @Override
  void addState(int[] state, int[] other) {
    state[0] |= other[0];
  }

  @Override
  void result(int[] state, ByteWriter to) {
    to.u64(arguments.size());
    for (int i = 0; i < arguments.size(); i++) {
      to.u8(state[0] & state[0] >>> i & 1);
    }
  }

  @Override
  void saveState(int[] state, ByteWriter to) {
    to.u32(state[0]);
  }

  @Override
  void loadState(int[] state, ByteReader from) {
    state[0] = from.u32();
  }
}
