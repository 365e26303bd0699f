package io.coppice.query.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.InsertBlocks;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.source.ReaderRows;
import io.coppice.rowformat.read.NullDefaults;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * The {@link InsertBlocks} of one INSERT, checked against its columns and counted. Blocks can be
 * read ahead, to see whether the INSERT is small. Confined to one thread; the owner closes it.
 */
final class ReceivedBlocks implements AutoCloseable {
  private final Context context;
  private final InsertBlocks from;
  private final List<String> names;
  private final Deque<VectorSchemaRoot> ahead = new ArrayDeque<>();
  private long sizeBytes;
  private boolean ended;
  private Optional<NullDefaults> defaults = Optional.empty();

  /** Takes a block, which is borrowed. */
  @FunctionalInterface
  interface Receiver {
    void add(VectorSchemaRoot block) throws IOException;
  }

  /** Tells the sender which of a table's columns are expected. */
  ReceivedBlocks(
      Context context,
      InsertBlocks from,
      List<ColumnDefinition> expected,
      List<ColumnDefinition> table)
      throws IOException {
    this.context = context;
    this.from = from;
    this.names = expected.stream().map(ColumnDefinition::name).toList();
    for (ColumnDefinition column : expected) {
      if (column.defaultKind() == DefaultKind.MATERIALIZED
          || column.defaultKind() == DefaultKind.ALIAS) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_COLUMN,
            "column %s is %s: it is computed and cannot be inserted; leave it out of the INSERT",
            column.name(),
            column.defaultKind());
      }
    }
    from.readTextAs(context.formats(), context.surroundings().zone());
    from.begin(
        Batches.schema(expected.stream().map(c -> new OutputColumn(c.name(), c.type())).toList()),
        table);
  }

  /** Lets a NULL in the blocks stand for the default of a table's column. */
  void withDefaultsOf(TableDefinition table) {
    defaults =
        NullDefaults.ofFormat(table, ReaderRows.options(context, names), context.allocator());
  }

  /** Reads ahead; true if all blocks have come and take no more than this in memory. */
  boolean endWithin(long maxBytes) throws IOException {
    while (!ended && sizeBytes <= maxBytes) {
      receive();
    }
    return ended;
  }

  /** The memory of the blocks received so far. */
  long sizeBytes() {
    return sizeBytes;
  }

  /** Hands the blocks that were read ahead to the caller, in memory that outlasts the statement. */
  List<VectorSchemaRoot> takeAll() {
    List<VectorSchemaRoot> all = new ArrayList<>();
    while (!ahead.isEmpty()) {
      try (VectorSchemaRoot block = ahead.remove()) {
        context.read().add(block.getRowCount(), sizeBytes(block));
        List<FieldVector> moved = new ArrayList<>();
        for (FieldVector vector : block.getFieldVectors()) {
          FieldVector target = vector.getField().createVector(context.engine().allocator());
          vector.makeTransferPair(target).transfer();
          moved.add(target);
        }
        all.add(SentBatch.ofCopy(moved, block, 0, block.getRowCount()));
      }
    }
    return all;
  }

  /** Gives each remaining block to a receiver; returns the number of rows. */
  long forEach(Receiver to) throws IOException {
    long rows = 0;
    for (Optional<VectorSchemaRoot> next = take(); next.isPresent(); next = take()) {
      try (VectorSchemaRoot block = next.get()) {
        context.read().add(block.getRowCount(), sizeBytes(block));
        rows += block.getRowCount();
        to.add(block);
      }
    }
    return rows;
  }

  /** The next block, which the caller closes and counts; empty at the end. */
  Optional<VectorSchemaRoot> take() throws IOException {
    while (!ended && ahead.isEmpty()) {
      receive();
    }
    context.read().refuseIfCancelled();
    return Optional.ofNullable(ahead.poll());
  }

  private static long sizeBytes(VectorSchemaRoot block) {
    return block.getFieldVectors().stream().mapToLong(FieldVector::getBufferSize).sum();
  }

  private void receive() throws IOException {
    Optional<VectorSchemaRoot> next = from.next();
    ended = next.isEmpty();
    if (ended) {
      return;
    }
    VectorSchemaRoot block = next.get();
    if (block.getRowCount() == 0) {
      block.close();
      return;
    }
    ahead.add(block);
    List<String> given = block.getSchema().getFields().stream().map(Field::getName).toList();
    if (given.size() != names.size() || !Set.copyOf(given).containsAll(names)) {
      throw EngineException.of(
          ErrorCode.NOT_FOUND_COLUMN_IN_BLOCK,
          "a block of the INSERT has the columns %s, expected %s",
          given,
          names);
    }
    sizeBytes += sizeBytes(block);
    defaults.ifPresent(nulls -> ahead.add(nulls.filled(ahead.removeLast())));
  }

  @Override
  public void close() {
    ahead.forEach(VectorSchemaRoot::close);
    ahead.clear();
  }
}
