package io.coppice.merge.run;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.arrow.memory.BufferAllocator;

/** A column of numbers that are summed. */
final class SummedColumn implements FoldedColumn {
  private final int column;
  private final DataType type;
  private final Sums sums;
  private final boolean defaultGoes;
  private final BufferAllocator allocator;

  /**
   * @param column number of it
   * @param defaultGoes whether a sum that is the default of the column is not worth a row
   */
  SummedColumn(int column, DataType type, boolean defaultGoes, BufferAllocator allocator) {
    this.allocator = allocator;
    this.column = column;
    this.type = type;
    this.sums = Sums.of(type);
    this.defaultGoes = defaultGoes;
  }

  @Override
  public List<Integer> columns() {
    return List.of(column);
  }

  @Override
  public void add(GroupedRows rows, int groupCount) {
    sums.grow(groupCount);
    if (rows.rows() > 0) {
      try (BatchMemory memory = new BatchMemory(allocator)) {
        sums.add(rows.values(column, memory).values(type), 0, rows.rows(), rows.groups(), 0);
      }
    }
  }

  @Override
  public void mark(BitSet worth, int groupCount) {
    int from = worth.nextClearBit(0);
    for (int group = from; defaultGoes && group < groupCount; group++) {
      if (sums.isDefault(group)) {
        worth.set(from, group);
        from = group + 1;
      }
    }
    worth.set(Math.min(from, groupCount), groupCount);
  }

  @Override
  public List<BatchColumn> results(int[] groups, IntPredicate wanted, BatchMemory memory) {
    return List.of(BatchColumn.of(sums.results(groups), type, groups.length, memory));
  }

  @Override
  public void forget(int groupCount) {
    sums.forget(groupCount);
  }

  @Override
  public void close() {}
}
