package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.MemoryBytes;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;

/** Functions that keep some values of a group, each in its bytes, and have no stored states. */
final class ValueLists extends ObjectStates<ValueLists.Kept> {
  private static final int VALUE_BYTES = 32;

  private final Keep keep;
  private final DataType argument;
  private final long most;
  private final ByteWriter bytes = new ByteWriter();
  private MemoryBytes values;

  /** Which values are kept, and what the result is. */
  enum Keep {
    /** The last ones, as an array. */
    LAST,
    /** The value if there is just one; else NULL. */
    SINGLE,
    /** One that more than half of the rows have, if there is one, by Boyer and Moore's vote. */
    MAJORITY
  }

  static final class Kept {
    private final Deque<byte[]> values = new ArrayDeque<>(1);
    private long votes;
  }

  ValueLists(Keep keep, DataType argument, long most) {
    super(type(keep, argument));
    TypePredicates.requireSerializable(argument);
    this.keep = keep;
    this.argument = argument;
    this.most = most;
  }

  static DataType type(Keep keep, DataType argument) {
    return switch (keep) {
      case LAST -> new DataType.ArrayType(argument);
      case SINGLE -> TypePredicates.nullable(argument);
      case MAJORITY -> argument;
    };
  }

  @Override
  Class<Kept> stateClass() {
    return Kept.class;
  }

  @Override
  Kept empty() {
    return new Kept();
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    values = MemoryBytes.of(argument, columns.get(0));
  }

  @Override
  void addRow(Kept state, int row) {
    bytes.clear();
    values.write(row, bytes);
    offer(state, bytes.toByteArray(), 1);
  }

  private void offer(Kept state, byte[] value, long votes) {
    boolean same = Arrays.equals(state.values.peekFirst(), value);
    boolean keeps =
        switch (keep) {
          case LAST -> true;
          case SINGLE -> !same && state.values.size() < 2;
          case MAJORITY -> !same && (state.values.isEmpty() || votes > state.votes);
        };
    state.votes = same ? state.votes + votes : Math.abs(state.votes - votes);
    if (keeps) {
      state.values.add(value);
      took(VALUE_BYTES + (long) value.length);
    }
    if (state.values.size() > most) {
      took(-VALUE_BYTES - (long) state.values.remove().length);
    }
  }

  @Override
  void addState(Kept state, Kept other) {
    other.values.forEach(value -> offer(state, value, other.votes));
  }

  @Override
  void result(Kept state, ByteWriter to) {
    boolean one = state.values.size() == 1;
    if (keep == Keep.LAST) {
      to.u64(state.values.size());
      state.values.forEach(to::bytes);
    } else if (type().nullable() && !one) {
      to.u8(1);
    } else if (one) {
      (type().nullable() ? to.u8(0) : to).bytes(state.values.element());
    } else {
      try (BufferAllocator allocator = new RootAllocator();
          FieldVector empty = ArrowMapping.field("default", argument).createVector(allocator)) {
        Defaults.of(argument).appendMissing(empty, 0, 1);
        Vectors.finish(empty, 1);
        MemoryBytes.of(argument, ArrowValues.read(empty, argument)).write(0, to);
      }
    }
  }
}
