package io.coppice.expression.call;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.function.FunctionDeclaration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** The functions that the program has registered beside the built-in ones. Thread-safe. */
public final class AddedFunctions {
  private static final Map<String, Added> ALL = new ConcurrentHashMap<>();
  private static final AtomicLong GENERATION = new AtomicLong();

  private AddedFunctions() {}

  /** A registered function. */
  public sealed interface Added {
    FunctionDeclaration declaration();
  }

  /** A function of single rows. It handles NULL itself. */
  public record Scalar(FunctionDeclaration declaration, Function function) implements Added {
    /**
     * Resolves a call. A table may keep the result for longer than the function is registered, so
     * each batch looks the function up.
     */
    @SuppressWarnings("ReferenceEquality") // each registration has an object of its own
    public Function.Resolved resolve(Call call) {
      Function.Resolved own = function.resolve(call);
      return own.withKernel(
          (args, rows) ->
              (ALL.get(call.name()) == this ? own : successor(call, own.type()))
                  .kernel()
                  .run(args, rows));
    }

    private static Function.Resolved successor(Call call, DataType type) {
      return scalar(call.name())
          .map(other -> other.function().resolve(call))
          .filter(other -> other.type().equals(type))
          .orElseThrow(
              () ->
                  EngineException.of(
                      ErrorCode.UNKNOWN_FUNCTION,
                      "the Java function %s with a result of type %s is no longer registered; register it again",
                      call.name(),
                      type.text()));
    }
  }

  /** An aggregate function. It gets no NULL. */
  public record Aggregate(FunctionDeclaration declaration, DataType type, StatesMaker maker)
      implements Added {}

  /** Checks the types of the arguments, and makes states for them. */
  public interface StatesMaker {
    Supplier<States> of(List<DataType> types);
  }

  /**
   * The states of an aggregate function, by the numbers of their groups. Confined to one thread.
   */
  public interface States {
    /** Makes the states of so many groups, where they are missing. */
    void grow(int groups);

    /** Adds rows. One whose group is -1 is left out. */
    void add(Values[] arguments, int[] groups, int rows);

    /** Adds each state of others to that of its group here, unless that is -1. */
    void merge(States others, int[] groups);

    Values results(int groups);

    long heapBytes();
  }

  /** Adds a function whose name is free. */
  public static void add(Added function) {
    Check.invariant(
        ALL.putIfAbsent(function.declaration().name(), function) == null,
        "%s is taken",
        function.declaration());
    GENERATION.incrementAndGet();
  }

  /** Removes a function, unless another has its name by now. */
  public static void remove(Added function) {
    if (ALL.remove(function.declaration().name(), function)) {
      GENERATION.incrementAndGet();
    }
  }

  /** A number that changes with each registration and removal, for the keys of caches. */
  public static long generation() {
    return GENERATION.get();
  }

  public static boolean has(String name) {
    return ALL.containsKey(name);
  }

  public static Optional<Scalar> scalar(String name) {
    return ALL.get(name) instanceof Scalar found ? Optional.of(found) : Optional.empty();
  }

  public static Optional<Aggregate> aggregate(String name) {
    return ALL.get(name) instanceof Aggregate found ? Optional.of(found) : Optional.empty();
  }

  /** Sorted by name. */
  public static List<FunctionDeclaration> declarations() {
    return ALL.values().stream()
        .map(Added::declaration)
        .sorted(Comparator.comparing(FunctionDeclaration::name))
        .toList();
  }
}
