package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.aggregate.AggregateFunctions.Resolved;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The results of one function, which are computed when they are read. For a few groups, their
 * states are copied and only the copies are finished. Confined to one thread.
 */
@Internal
public final class DeferredResults implements BatchColumn.Deferred {
  /** Each copy passes over all groups, so few copies of few groups pay. */
  private static final int MAX_COPIES = 4;

  private static final int GROUPS_OF_COPIED_GROUP = 8;

  private final Resolved function;
  private final Resolved ownerFunction;

  /** The states from which the results follow; see {@link SharedStates}. */
  private final Aggregator owner;

  private final int groupCount;
  private final Supplier<Values> all;
  private final BufferAllocator allocator;
  private int copyCount;

  /**
   * @param index of the function among those of an aggregation
   * @param states of all those functions; borrowed
   * @param all finishes all groups
   */
  public DeferredResults(
      int index,
      List<Resolved> functions,
      List<Aggregator> states,
      int groupCount,
      Supplier<Values> all,
      BufferAllocator allocator) {
    SharedStates shared = states.get(index) instanceof SharedStates one ? one : null;
    int ownerIndex = shared == null ? index : shared.owner();
    this.function = shared == null ? functions.get(index) : shared.function();
    this.ownerFunction = functions.get(ownerIndex);
    this.owner = states.get(ownerIndex);
    this.groupCount = groupCount;
    this.all = all;
    this.allocator = allocator;
  }

  @Override
  public Values all() {
    return all.get();
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a function that shares no states is its own owner
  public Optional<Values> only(Selection groups) {
    if (groups.count() > groupCount / GROUPS_OF_COPIED_GROUP
        || !owner.mergesExactly()
        || copyCount++ >= MAX_COPIES) {
      return Optional.empty();
    }
    int[] places = Heap.ints(groupCount);
    Arrays.fill(places, -1);
    for (int i = 0; i < groups.count(); i++) {
      if (places[groups.rows()[i]] >= 0) {
        return Optional.empty(); // a join repeats rows
      }
      places[groups.rows()[i]] = i;
    }
    try (Aggregator copy = ownerFunction.create(allocator)) {
      copy.merge(owner, Arrays.copyOf(places, groupCount), groups.count());
      return Optional.of(
          function == ownerFunction
              ? copy.finish(groups.count())
              : SharedStates.read(function, copy, groups.count(), Threads.NONE, allocator));
    }
  }

  @Override
  public double rowBytes() {
    return Long.BYTES + (double) owner.resultBytes() / groupCount;
  }
}
