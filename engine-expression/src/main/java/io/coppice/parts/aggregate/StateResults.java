package io.coppice.parts.aggregate;

import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.aggregate.values.StateUse;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Turns each state of an aggregate function into its result. Stateless; any thread may call it. */
public final class StateResults {
  private StateResults() {}

  /** The type of the results of states. */
  public static DataType type(AggregateType type) {
    return AggregateFunctions.ofStates(type).type();
  }

  /** The result of a function over each row by itself; the vector is the caller's. */
  public static FieldVector ofRows(
      AggregateFunctions.Resolved function,
      List<FieldVector> arguments,
      int rows,
      BufferAllocator allocator) {
    try (Aggregator each = function.create(allocator)) {
      each.add(arguments, IntStream.range(0, rows).toArray(), rows, rows);
      return each.finish("results", rows, allocator);
    }
  }

  /** The result of each state; those given are borrowed, the vector is the caller's. */
  public static FieldVector of(FieldVector states, AggregateType type, BufferAllocator allocator) {
    int rows = states.getValueCount();
    try (Aggregator each = AggregateFunctions.restoring(type, StateUse.READ, allocator)) {
      each.add(List.of(states), IntStream.range(0, rows).toArray(), rows, rows);
      return each.finish(states.getName(), rows, allocator);
    }
  }
}
