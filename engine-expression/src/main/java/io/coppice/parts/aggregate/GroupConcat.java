package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;

/** {@code groupConcat} of strings. It has no stored states. */
final class GroupConcat extends ObjectStates<GroupConcat.Text> {
  private final byte[] delimiter;
  private final long most;
  private IndexedValues values;

  static final class Text {
    private final List<byte[]> pieces = new ArrayList<>();
  }

  GroupConcat(byte[] delimiter, long most) {
    super(PlainType.STRING);
    this.delimiter = delimiter;
    this.most = most;
  }

  @Override
  Class<Text> stateClass() {
    return Text.class;
  }

  @Override
  Text empty() {
    return new Text();
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    values = columns.get(0).indexedValues(PlainType.STRING);
  }

  @Override
  void addRow(Text state, int row) {
    append(state, ((Values.Strings) values.values()).get(values.place(row)));
  }

  private void append(Text state, byte[] piece) {
    if (state.pieces.size() < most) {
      state.pieces.add(piece);
      took(32L + piece.length);
    }
  }

  @Override
  void addState(Text state, Text other) {
    other.pieces.forEach(piece -> append(state, piece));
  }

  @Override
  void result(Text state, ByteWriter to) {
    ByteWriter all = new ByteWriter();
    for (int i = 0; i < state.pieces.size(); i++) {
      (i == 0 ? all : all.bytes(delimiter)).bytes(state.pieces.get(i));
    }
    text(all.array(), 0, all.size(), to);
  }
}
