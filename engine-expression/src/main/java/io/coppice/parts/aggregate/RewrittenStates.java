package io.coppice.parts.aggregate;

import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * States that were read, with the bytes that they have when they are written again. A set is
 * written in the order of its hash table, and the table that is made by reading need not be the one
 * that was written: so a state that goes from part to part can change its bytes each time, as in
 * ClickHouse.
 *
 * <p>Stateless; any thread may call it.
 */
public final class RewrittenStates {
  private static final Pattern SETS = Pattern.compile("(uniq|groupUniqArray).*");

  private RewrittenStates() {}

  /** Whether states of a column can have other bytes when they are written again. */
  public static boolean differ(DataType type) {
    return type instanceof AggregateType states && SETS.matcher(states.function()).matches();
  }

  /** The states with their new bytes; those given are borrowed, the result is the caller's. */
  public static FieldVector of(FieldVector states, AggregateType type, BufferAllocator allocator) {
    int rows = states.getValueCount();
    try (Aggregator each = AggregateFunctions.rewriting(type, allocator)) {
      each.add(List.of(states), IntStream.range(0, rows).toArray(), rows, rows);
      return each.finish(states.getName(), rows, allocator);
    }
  }
}
