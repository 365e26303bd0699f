package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.statement.Join;
import io.coppice.parts.expression.TypedExpression;
import java.io.IOException;
import java.util.List;
import java.util.function.BiFunction;
import org.apache.arrow.memory.BufferAllocator;

/**
 * A grace hash join, for a {@link JoinTable} that has spilled. The left side is split as the right
 * one was, and each pair of partitions is joined by itself. A partition that is too large spills
 * again.
 */
final class SpilledJoinRows implements AutoCloseable {
  private final Rows from;
  private final JoinTable table;
  private final BiFunction<Rows, JoinTable, Rows> joining;
  private final Runnable check;
  private final BufferAllocator allocator;

  private final JoinSpec spec;
  private JoinPartitions left;
  private int partition;

  /** The right batches of the partition that have been joined. */
  private int done;

  private JoinTable partTable;
  private Rows part;

  /**
   * @param from stays with its owner, as the table does
   * @param joining joins two partitions
   */
  SpilledJoinRows(
      Rows from,
      JoinTable table,
      BiFunction<Rows, JoinTable, Rows> joining,
      Runnable check,
      BufferAllocator allocator) {
    this.from = from;
    this.table = table;
    this.joining = joining;
    this.check = check;
    this.allocator = allocator;
    this.spec = table.spec();
  }

  /** The next batch, which is valid until the next call; null at the end. */
  ColumnBatch next(BatchMemory memory) throws IOException {
    if (left == null) {
      splitLeft();
    }
    while (part == null || !part.next()) {
      closePart();
      check.run();
      if (!openPart()) {
        return null;
      }
    }
    return part.columnBatch(memory);
  }

  private void splitLeft() throws IOException {
    left = table.partitionsOf(from.columns());
    while (from.next()) {
      check.run();
      try (BatchMemory memory = new BatchMemory(allocator)) {
        ColumnBatch batch = from.columnBatch(memory);
        List<TypedExpression> expressions = spec.keys().stream().map(JoinSpec.Key::left).toList();
        JoinKeys keys = JoinKeys.ofLeft(spec, Batches.evaluate(expressions, batch, memory));
        left.add(
            Block.copyOf(Batches.types(from.columns()), batch.columns(), 0, batch.rows()), keys);
      }
    }
    left.finish();
  }

  /** Begins to join the next pair of partitions that can give rows; false if there is none. */
  private boolean openPart() {
    JoinPartitions right = table.spilled().orElseThrow();
    for (; partition < JoinPartitions.COUNT; partition++, done = 0) {
      int lefts = left.batchCount(partition);
      int rights = right.batchCount(partition);
      if (lefts > 0) {
        open(left.open(partition, 0, lefts), right.open(partition, 0, rights));
        partition++;
        return true;
      }
      // Rows that cannot have a partner need not be in memory together.
      if (done < rights && spec.keepsUnmatched(Join.Kind.RIGHT)) {
        open(left.open(partition, 0, 0), right.open(partition, done, done + 1));
        done++;
        return true;
      }
    }
    return false;
  }

  private void open(Rows leftRows, Rows rightRows) {
    partTable = table.ofPartition(rightRows);
    part = joining.apply(leftRows, partTable);
  }

  private void closePart() throws IOException {
    if (part != null) {
      List<AutoCloseable> owned = List.of(part, partTable);
      part = null;
      Closing.all(owned);
    }
  }

  @Override
  public void close() throws IOException {
    Closing.all(this::closePart, left == null ? () -> {} : left);
  }
}
