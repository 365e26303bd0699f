package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.MergeKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.FirstRows;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The states of one aggregate function for any number of groups, numbered from 0. Made by {@link
 * AggregateFunctions}.
 *
 * <p>Confined to one thread. Vectors given are borrowed; what {@link #finish} gives is the caller's
 * to close, as the aggregator itself is.
 */
public abstract class Aggregator implements AutoCloseable {
  /** Groups that are known to be all 0 without a look at them. */
  static final int[] ALL_OF_ONE = new int[1 << 17];

  private final DataType type;
  private long uncountedRows;

  Aggregator(DataType type) {
    this.type = type;
  }

  /** The groups of so many rows where there are no keys; nobody may change the array. */
  public static int[] oneGroup(int rows) {
    return rows <= ALL_OF_ONE.length ? ALL_OF_ONE : Heap.ints(rows);
  }

  /** The type of the results. */
  public final DataType type() {
    return type;
  }

  /**
   * Adds rows to the states.
   *
   * @param arguments a vector of {@code rows} rows for each argument
   * @param groups the group of each row, below {@code groupCount}; -1 leaves the row out
   * @param groupCount groups that there are by now
   */
  public final void add(List<FieldVector> arguments, int[] groups, int rows, int groupCount) {
    grow(groupCount);
    takeVectors(arguments, groups, rows);
  }

  /** As {@link #add(List, int[], int, int)}, for the columns of a batch. */
  @Internal
  public final void addColumns(
      List<BatchColumn> arguments, int[] groups, int rows, int groupCount) {
    grow(groupCount);
    takeUnlessNothing(arguments, groups, rows);
  }

  final void takeVectors(List<FieldVector> arguments, int[] groups, int rows) {
    try (BatchMemory memory =
        new BatchMemory(arguments.isEmpty() ? null : arguments.get(0).getAllocator())) {
      takeUnlessNothing(BatchColumn.of(arguments, rows, memory), groups, rows);
    }
  }

  /** Adds rows whose values the states of a function have kept. */
  final void takeKept(List<Values> arguments, List<DataType> types, int[] groups, int rows) {
    try (BatchMemory memory = BatchMemory.ofVectors()) {
      List<BatchColumn> columns = new ArrayList<>();
      for (Values values : arguments) {
        columns.add(BatchColumn.of(values, types.get(columns.size()), rows, memory));
      }
      takeUnlessNothing(columns, groups, rows);
    }
  }

  /** An argument of type Nothing is NULL in every row, and such rows are left out. */
  final void takeUnlessNothing(List<BatchColumn> arguments, int[] groups, int rows) {
    for (BatchColumn argument : arguments) {
      if (argument.isNothing()) {
        return;
      }
    }
    takeDistinct(arguments, groups, rows);
  }

  /** Whether a value that a group has had before leaves its state as it is. */
  boolean ignoresRepeats() {
    return false;
  }

  /** As {@link #take}, without the rows of a coded argument that it would ignore. */
  final void takeDistinct(List<BatchColumn> arguments, int[] groups, int rows) {
    FirstRows firsts =
        ignoresRepeats() && arguments.size() == 1
            ? FirstRows.of(arguments.get(0), groups, rows)
            : null;
    if (firsts == null) {
      take(arguments, groups, rows);
    } else if (firsts.rows().count() > 0) {
      take(List.of(arguments.get(0).pick(firsts.rows())), firsts.groups(), firsts.rows().count());
    }
  }

  /**
   * Adds the states of another aggregator of the same function and types, which keeps its own.
   *
   * @param groups for each group of the other its group here, or -1
   * @param groupCount groups that there are here by now
   */
  public final void merge(Aggregator other, int[] groups, int groupCount) {
    grow(groupCount);
    other.grow(groups.length);
    absorb(other, groups);
  }

  /**
   * Forgets all states and keeps their memory; false when it can't, and it must then be closed.
   *
   * <p>What it keeps spares the next states the way of growing.
   */
  public boolean clear() {
    return false;
  }

  /** Lets it work on these threads when it is finished or compacted. */
  public void use(Threads given) {}

  /** Shows it the states of all functions of its aggregation, for {@link SharedStates}. */
  @Internal
  public void linkTo(List<Aggregator> all) {}

  /**
   * Takes the states of another function as its own, if its results follow from them. Afterwards it
   * may only be written. The other function has the same last arguments, and no NULL in the rest.
   */
  boolean borrow(Aggregator other) {
    return false;
  }

  /** The number of rows in each group, if the states have it; else null. */
  long[] rowCounts() {
    return null;
  }

  /** Frees memory that was taken to put work off. The results stay the same. */
  public void compact() {}

  /** Moves what it can to temporary files, which it closes. The results stay the same. */
  @Internal
  public void spill(Supplier<ValueSet.TemporaryFile> files) {}

  /** Whether the results depend on the order in which rows are added or states merged. */
  public boolean ordered() {
    return true;
  }

  /** Whether the order of rows and of merges changes the results by rounding at most. */
  public boolean commutative() {
    return !ordered();
  }

  /** Whether a state gives the same result after it is merged into an empty one. */
  boolean mergesExactly() {
    return !ordered();
  }

  /**
   * Whether rows that are left out cost it no branch, so that nothing is gained by removing them.
   */
  boolean masksRows() {
    return false;
  }

  /** The results of groups [0, {@code groupCount}), in a new vector. */
  public final FieldVector finish(String name, int groupCount, BufferAllocator allocator) {
    Values results = finish(groupCount);
    FieldVector to = ArrowMapping.field(name, type).createVector(allocator);
    boolean done = false;
    try {
      ResultVectors.write(results, type, to, groupCount);
      done = true;
      return to;
    } finally {
      if (!done) {
        to.close();
      }
    }
  }

  /**
   * The results of groups [0, {@code groupCount}), in arrays that {@link ScratchArrays} may lend.
   * They do not change with the states.
   */
  @Internal
  public final Values finish(int groupCount) {
    grow(groupCount);
    return results(groupCount);
  }

  /** Memory that the states take besides that of the allocator they were made with. */
  public abstract long heapBytes();

  /** About how much more {@link #finish} takes, if the results hold the values that are kept. */
  @Internal
  public long resultBytes() {
    return 0;
  }

  /**
   * Notes added rows, and tells whether to add up the sizes of so many states again. That would
   * cost more than a small batch does.
   */
  final boolean isRecountDue(int rows, int stateCount) {
    uncountedRows += rows;
    boolean due = uncountedRows >= Math.min(stateCount, 1 << 16);
    uncountedRows = due ? 0 : uncountedRows;
    return due;
  }

  /** Makes room for the states of {@code groups} groups; new ones have seen nothing. */
  abstract void grow(int groups);

  abstract void take(List<BatchColumn> arguments, int[] groups, int rows);

  abstract void absorb(Aggregator other, int[] groups);

  /** A row for each of so many groups, in arrays that are not those of the states. */
  abstract Values results(int groups);

  /** Lets {@link #save} write a state of {@code avg} whose sum has wrapped. */
  void allowWrappedAverages() {}

  static EngineException wrappedAverage(DataType argument) {
    return EngineException.of(
        ErrorCode.DECIMAL_OVERFLOW,
        "the sum in a state of avg(%s) overflows; convert the argument to a wider type or"
            + " Float64. To accept wrong averages, set %s = 1 for the query (a materialized view"
            + " has its own SETTINGS), or %s = 1 for the merges of a table",
        argument.text(),
        ChangeKeys.COPPICE_ALLOW_VALUE_LOSS,
        MergeKeys.ALLOW_WRAPPED_AVERAGES);
  }

  /** Gets ready to {@link #save} the states of groups [0, {@code groups}). */
  void arrange(int groups) {}

  /** Appends the state of a group in ClickHouse's bytes. */
  void save(int group, ByteWriter to) {
    throw stateless();
  }

  /** Adds a state in ClickHouse's bytes to that of a group, and reads just that. */
  void load(int group, ByteReader from) {
    throw stateless();
  }

  /**
   * Reads a state for a group that has none. Sets are then as they were read, while one that is
   * added to an empty one may be put together anew.
   */
  void restore(int group, ByteReader from) {
    load(group, from);
  }

  /** Follows a batch of states that were loaded or restored, before the states are used. */
  void endLoading() {}

  private EngineException stateless() {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "states of an aggregate function whose result is %s are not supported yet; call it without -State and -Merge, and store its result",
        type.text());
  }

  /** Gives back memory; harmless a second time. */
  @Override
  public void close() {}

  /** The size of an array that is to hold {@code wanted} elements and may have to grow again. */
  static int capacity(int present, int wanted) {
    return wanted <= present ? present : Math.max(wanted, Math.max(64, 2 * present));
  }
}
