package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.ArrayArguments;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The combinators ForEach and Resample: a group has a row of states of a function, and its result
 * is the array of theirs. A stored state has them one after another; that of ForEach begins with
 * their number in eight bytes.
 */
final class ForEachCombinator extends Combinator {
  private final List<DataType> arguments;

  /** Null for ForEach. */
  private final Intervals intervals;

  /** For each group, the function's group at each position. */
  private final LongArena positions = new LongArena();

  private int groupCount;

  private int innerCount;

  /**
   * The intervals into which Resample divides its last argument: steps from a start up to an end.
   */
  record Intervals(DataType key, long start, long end, long step) {
    int count() {
      return (int) ((end - start + step - 1) / step);
    }
  }

  ForEachCombinator(Aggregator of, List<DataType> arguments, Optional<Intervals> intervals) {
    super(of, new DataType.ArrayType(of.type()));
    this.arguments = arguments;
    this.intervals = intervals.orElse(null);
  }

  @Override
  void grow(int groups) {
    positions.grow(groups);
    for (; groupCount < groups; groupCount++) {
      widen(groupCount, intervals == null ? 0 : intervals.count());
    }
    of.grow(innerCount);
  }

  /** Gives a group at least so many positions. */
  private void widen(int group, int size) {
    int more = size - positions.size(group);
    if (more > 0) {
      int at = positions.extend(group, more);
      long[] array = positions.array(group);
      for (int i = 0; i < more; i++) {
        array[at + i] = innerCount;
        innerCount = Math.addExact(innerCount, 1);
      }
    }
  }

  /** The function's group at a position of a group. */
  private int inner(int group, int position) {
    return (int) positions.array(group)[positions.start(group) + position];
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (rows > 0 && intervals == null) {
      takeElements(ArrayArguments.of(columns, arguments, rows), groups, rows);
    } else if (rows > 0) {
      int last = columns.size() - 1;
      long[] keys = Heap.longs(rows);
      columns.get(last).numbers(intervals.key()).read(0, keys, rows);
      boolean unsigned = intervals.key() == PlainType.UINT64;
      int[] inner = Heap.ints(rows);
      for (int row = 0; row < rows; row++) {
        long key = keys[row];
        boolean inside =
            key >= intervals.start() && key < intervals.end() && !(unsigned && key < 0);
        inner[row] =
            groups[row] < 0 || !inside
                ? -1
                : inner(groups[row], (int) ((key - intervals.start()) / intervals.step()));
      }
      of.addColumns(columns.subList(0, last), inner, rows, innerCount);
    }
  }

  private void takeElements(ArrayArguments arrays, int[] groups, int rows) {
    int[] offsets = arrays.offsets();
    int[] inner = Heap.ints(offsets[rows]);
    Arrays.fill(inner, -1);
    for (int row = 0; row < rows; row++) {
      int size = offsets[row + 1] - offsets[row];
      if (groups[row] >= 0) {
        widen(groups[row], size);
        for (int i = 0; i < size; i++) {
          inner[offsets[row] + i] = inner(groups[row], i);
        }
      }
    }
    if (inner.length > 0) {
      of.addColumns(arrays.elements(), inner, inner.length, innerCount);
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    ForEachCombinator theirs = (ForEachCombinator) other;
    int[] inner = Heap.ints(theirs.innerCount);
    Arrays.fill(inner, -1);
    for (int group = 0; group < groups.length; group++) {
      if (groups[group] >= 0) {
        widen(groups[group], theirs.positions.size(group));
        for (int i = 0; i < theirs.positions.size(group); i++) {
          inner[theirs.inner(group, i)] = inner(groups[group], i);
        }
      }
    }
    of.merge(theirs.of, inner, innerCount);
  }

  @Override
  public boolean clear() {
    return false;
  }

  @Override
  public long heapBytes() {
    return of.heapBytes() + positions.heapBytes();
  }

  @Override
  void arrange(int groups) {
    of.arrange(innerCount);
  }

  @Override
  void save(int group, ByteWriter to) {
    if (intervals == null) {
      to.u64(positions.size(group));
    }
    for (int i = 0; i < positions.size(group); i++) {
      of.save(inner(group, i), to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    int size = intervals == null ? NumberVectors.count(from) : intervals.count();
    widen(group, size);
    of.grow(innerCount);
    for (int i = 0; i < size; i++) {
      of.load(inner(group, i), from);
    }
  }

  @Override
  Values results(int groups) {
    int[] order = Heap.ints(innerCount);
    int count = 0;
    for (int group = 0; group < groups; group++) {
      for (int i = 0; i < positions.size(group); i++) {
        order[count++] = inner(group, i);
      }
    }
    return Results.arrays(
        Results.offsets(groups, positions::size), of.finish(innerCount).pick(order, count));
  }
}
