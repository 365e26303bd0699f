package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The row of WITH TOTALS. It merges the states of an aggregation's groups as they go by. */
public final class Totals implements AutoCloseable {
  private final GroupRows groups;
  private final Rows named;
  private final Optional<TypedExpression> counted;
  private final GroupStates all;
  private final int keyCount;
  private final BufferAllocator allocator;
  private boolean ended;

  /**
   * @param groups taken over
   * @param columns the names of their columns
   * @param counted the groups that count, where not all do
   */
  public Totals(
      GroupRows groups,
      List<OutputColumn> columns,
      Optional<TypedExpression> counted,
      BufferAllocator allocator) {
    this.groups = groups;
    this.named = new NamedRows(groups, columns);
    this.counted = counted;
    this.all = new GroupStates(List.of(), groups.aggregates(), allocator);
    this.keyCount = columns.size() - groups.aggregates().size();
    this.allocator = allocator;
  }

  /** The groups. Closing them does nothing, because the totals may still need the rest. */
  public Rows groups() {
    return new Rows() {
      @Override
      public List<OutputColumn> columns() {
        return named.columns();
      }

      @Override
      public boolean next() throws IOException {
        return advance();
      }

      @Override
      public VectorSchemaRoot batch() {
        return named.batch();
      }

      @Override
      public ColumnBatch columnBatch(BatchMemory memory) {
        return named.columnBatch(memory);
      }

      @Override
      public void close() {}
    };
  }

  private boolean advance() throws IOException {
    ended = ended || !named.next();
    if (ended) {
      return false;
    }
    int[] mapping = Heap.ints(named.batchRows());
    if (counted.isPresent()) {
      try (BatchMemory memory = new BatchMemory(allocator)) {
        boolean[] holds = counted.get().truths(named.columnBatch(memory), allocator);
        Arrays.setAll(mapping, group -> holds[group] ? 0 : -1);
      }
    }
    all.merge(groups.states(), mapping);
    return true;
  }

  /** The one row, with default values for the keys; the caller closes it. */
  public Rows row() throws IOException {
    while (!ended) {
      advance(); // a LIMIT may have left groups unread
    }
    try (BatchMemory memory = new BatchMemory(allocator)) {
      List<DataType> types = Batches.types(named.columns());
      List<BatchColumn> row = Block.defaults(types.subList(0, keyCount)).open(memory);
      row.addAll(all.results().open(memory));
      Deque<Block> one = new ArrayDeque<>(List.of(Block.copyOf(types, row, 0, 1)));
      return BlockRows.of(named.columns(), one::poll, allocator);
    }
  }

  @Override
  public void close() throws IOException {
    Closing.all(all, groups);
  }
}
