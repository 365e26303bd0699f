package io.coppice.parts.aggregate;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.parts.aggregate.AggregateFunctions.Resolved;
import io.coppice.parts.expression.Values;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/**
 * A function that keeps no states, because its results follow from those of another function of the
 * aggregation: {@code sum} and {@code count} beside {@code avg}, or several quantiles of one
 * column.
 */
@Internal
public final class SharedStates extends Aggregator {
  private final Resolved function;
  private final int owner;
  private final BufferAllocator allocator;
  private List<Aggregator> all;
  private Threads threads = Threads.NONE;

  private SharedStates(Resolved function, int owner, BufferAllocator allocator) {
    super(function.type());
    this.function = function;
    this.owner = owner;
    this.allocator = allocator;
  }

  /**
   * Whether the results of a function follow from the states of an owner. The function's arguments
   * must be the last ones of the owner, whose further arguments cannot be NULL.
   */
  public static boolean follows(Resolved function, Resolved owner, BufferAllocator allocator) {
    try (Aggregator reading = function.create(allocator);
        Aggregator kept = owner.create(allocator)) {
      return reading.borrow(kept);
    }
  }

  /**
   * A function as one without arguments. Its aggregators must be {@linkplain #linkTo linked}.
   *
   * @param owner the index of the function that it {@link #follows}
   */
  public static Resolved reading(Resolved function, int owner) {
    return new Resolved(
        function.name(),
        function.type(),
        allocator -> new SharedStates(function, owner, allocator));
  }

  @Override
  public void linkTo(List<Aggregator> given) {
    all = given;
  }

  @Override
  public void use(Threads given) {
    threads = given;
  }

  @Override
  void grow(int groups) {}

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {}

  @Override
  void absorb(Aggregator other, int[] groups) {}

  @Override
  Values results(int groups) {
    return read(function, all.get(owner), groups, threads, allocator);
  }

  int owner() {
    return owner;
  }

  Resolved function() {
    return function;
  }

  /** The results of a function that {@link #follows} from some states. */
  static Values read(
      Resolved function,
      Aggregator states,
      int groups,
      Threads threads,
      BufferAllocator allocator) {
    states.grow(groups);
    try (Aggregator reading = function.create(allocator)) {
      boolean borrowed = reading.borrow(states);
      Check.invariant(borrowed, "%s cannot read the states of its owner", function.name());
      reading.use(threads);
      return reading.results(groups);
    }
  }

  @Override
  public boolean clear() {
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 0;
  }
}
