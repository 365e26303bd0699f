package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.ValueComparator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * {@code groupArraySorted}: the smallest values of a group, in order. Values are kept as those of
 * {@code groupArray} are, and the greater ones are dropped whenever they have become many.
 */
final class SmallestValues extends Aggregator {
  private static final int FEWEST_DROPPED = 1 << 16;

  private final DataType element;
  private final long most;
  private final BufferAllocator allocator;
  private GroupArrays all;
  private int groupCount;
  private long added;
  private long kept;

  SmallestValues(DataType element, long most, BufferAllocator allocator) {
    super(new DataType.ArrayType(element));
    this.element = element;
    this.most = most;
    this.allocator = allocator;
    this.all = new GroupArrays(element, Long.MAX_VALUE, allocator);
  }

  @Override
  void grow(int groups) {
    groupCount = Math.max(groupCount, groups);
    all.grow(groups);
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    all.take(arguments, groups, rows);
    added(rows);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    SmallestValues theirs = (SmallestValues) other;
    all.absorb(theirs.all, groups);
    added(theirs.kept + theirs.added);
  }

  private void added(long count) {
    added += count;
    if (added > FEWEST_DROPPED + kept + groupCount) {
      sortAndCut();
    }
  }

  private void sortAndCut() {
    try (FieldVector arrays = all.finish("values", groupCount, allocator)) {
      ListVector lists = (ListVector) arrays;
      FieldVector values = lists.getDataVector();
      int[] rows = Heap.ints(values.getValueCount());
      int[] groups = Heap.ints(rows.length);
      int count = 0;
      for (int group = 0; group < groupCount; group++) {
        List<Integer> smallest =
            IntStream.range(lists.getElementStartIndex(group), lists.getElementEndIndex(group))
                .boxed()
                .sorted((a, b) -> ValueComparator.compare(values, a, values, b, element))
                .limit(most)
                .toList();
        for (int row : smallest) {
          groups[count] = group;
          rows[count++] = row;
        }
      }
      all.close();
      all = new GroupArrays(element, Long.MAX_VALUE, allocator);
      try (FieldVector sorted = Gather.take(values, rows, count, allocator)) {
        all.add(List.of(sorted), groups, count, groupCount);
      }
      kept = count;
      added = 0;
    }
  }

  @Override
  void write(FieldVector to, int groups) {
    sortAndCut();
    all.write(to, groups);
  }

  @Override
  public long heapBytes() {
    return all.heapBytes();
  }

  @Override
  public void close() {
    all.close();
  }
}
