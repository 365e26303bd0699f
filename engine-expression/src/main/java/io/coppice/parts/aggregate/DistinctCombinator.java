package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.keys.GroupTable;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Gives a function each value of a group once: the combinator Distinct. The group and the arguments
 * are the keys of one table.
 */
final class DistinctCombinator extends Aggregator {
  private final Aggregator of;
  private final List<DataType> arguments;
  private final BufferAllocator allocator;
  private final GroupTable seen;

  DistinctCombinator(Aggregator of, List<DataType> arguments, BufferAllocator allocator) {
    super(of.type());
    this.of = of;
    this.arguments = arguments;
    this.allocator = allocator;
    this.seen =
        new GroupTable(Stream.concat(Stream.of(PlainType.INT32), arguments.stream()).toList());
  }

  @Override
  void grow(int count) {
    of.grow(count);
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    int[] taken = Heap.ints(rows);
    int[] ofTaken = Heap.ints(rows);
    int count = 0;
    for (int row = 0; row < rows; row++) {
      taken[count] = row;
      ofTaken[count] = groups[row];
      count += ~groups[row] >>> 31;
    }
    int fresh = count == 0 ? 0 : keepNew(columns, taken, ofTaken, count);
    if (fresh > 0) {
      Selection selection = Selection.ascending(taken, fresh);
      of.take(columns.stream().map(column -> column.pick(selection)).toList(), ofTaken, fresh);
    }
  }

  /** Keeps the rows, and their groups, that have not been seen before; returns how many. */
  private int keepNew(List<BatchColumn> columns, int[] rows, int[] groups, int count) {
    int before = seen.count();
    int[] numbers;
    try (BatchMemory memory = new BatchMemory(allocator)) {
      Selection selection = Selection.ascending(rows, count);
      List<BatchColumn> keys = new ArrayList<>();
      Values ofRows = new Values.Longs(NumberBuffer.of(groups, count), null);
      keys.add(BatchColumn.of(ofRows, PlainType.INT32, count, memory));
      for (int i = 0; i < columns.size(); i++) {
        keys.add(columns.get(i).pick(selection, arguments.get(i), memory));
      }
      numbers = seen.of(keys, count);
    }
    int fresh = 0;
    for (int i = 0; i < count; i++) {
      if (numbers[i] == before + fresh) {
        rows[fresh] = rows[i];
        groups[fresh++] = groups[i];
      }
    }
    return fresh;
  }

  @Override
  void absorb(Aggregator other, int[] mapping) {
    GroupTable theirs = ((DistinctCombinator) other).seen;
    if (theirs.count() > 0) {
      NumberBuffer groups = ((Values.Longs) theirs.key(0)).buffer();
      int[] mapped = Heap.ints(theirs.count());
      Arrays.setAll(mapped, row -> mapping[(int) groups.get(row)]);
      takeKept(
          IntStream.rangeClosed(1, arguments.size()).mapToObj(theirs::key).toList(),
          arguments,
          mapped,
          mapped.length);
    }
  }

  @Override
  public long heapBytes() {
    return of.heapBytes() + seen.heapBytes();
  }

  @Override
  Values results(int count) {
    return of.results(count);
  }

  @Override
  public void close() {

    of.close();
  }
}
