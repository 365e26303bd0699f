package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.MemoryBytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** {@code entropy}: Shannon's, in bits, of the values or their combinations. No stored states. */
final class Entropy extends ObjectStates<Entropy.Counts> {
  private final List<DataType> arguments;
  private final ByteWriter key = new ByteWriter();
  private final List<MemoryBytes> values = new ArrayList<>();

  static final class Counts {
    private final Map<ByteBuffer, Long> byValue = new LinkedHashMap<>();
  }

  Entropy(List<DataType> arguments) {
    super(PlainType.FLOAT64);
    this.arguments = arguments;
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
    values.clear();
    columns.forEach(column -> values.add(MemoryBytes.of(arguments.get(values.size()), column)));
  }

  @Override
  void addRow(Counts state, int row) {
    key.clear();
    for (MemoryBytes value : values) {
      value.write(row, key);
    }
    count(state, ByteBuffer.wrap(key.toByteArray()), 1);
  }

  private void count(Counts state, ByteBuffer value, long count) {
    if (state.byValue.merge(value, count, Long::sum) == count) {
      took(130L + value.limit());
    }
  }

  @Override
  void addState(Counts state, Counts other) {
    other.byValue.forEach((value, count) -> count(state, value, count));
  }

  @Override
  void result(Counts state, ByteWriter to) {
    double total = (double) state.byValue.values().stream().mapToLong(Long::longValue).sum();
    double bits = 0;
    for (long count : state.byValue.values()) {
      bits -= count / total * Math.log(count / total) / Math.log(2);
    }
    real(bits + 0.0, to);
  }
}
