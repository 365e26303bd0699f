package io.coppice.jdbc;

import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.row.RowCursor;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.query.QueryResult;
import io.coppice.query.ResultColumn;
import java.io.IOException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The batches behind a result set. The first is computed at once, so that a query fails when it is
 * executed. Thread-safe, so that any thread may close it.
 */
final class ResultBatches implements RowCursor.Batches {
  final List<ResultColumn> columns;
  final ZoneId zone;
  final boolean empty;
  private final RowCursor.Batches source;
  private Optional<VectorSchemaRoot> first;
  private boolean ended;
  private boolean closed;

  private ResultBatches(
      List<ResultColumn> columns,
      ZoneId zone,
      Optional<VectorSchemaRoot> first,
      RowCursor.Batches rest) {
    this.columns = columns;
    this.zone = zone;
    this.first = first;
    source = rest;
    empty = first.isEmpty();
    ended = empty;
  }

  /** Takes a result over. */
  static ResultBatches of(QueryResult result) throws IOException {
    RowCursor.Batches all =
        new RowCursor.Batches() {
          @Override
          public Optional<VectorSchemaRoot> next() throws IOException {
            boolean more = false;
            try {
              more = result.next();
              return more ? Optional.of(result.batch()) : Optional.empty();
            } finally {
              if (!more) {
                result.close(); // lets go of parts and memory before the result set is closed
              }
            }
          }

          @Override
          public void close() throws IOException {
            result.close();
          }
        };
    return new ResultBatches(result.columns(), result.zone(), all.next(), all);
  }

  /** Rows of Java values. */
  static ResultBatches of(
      List<ResultColumn> columns, List<? extends List<?>> rows, BufferAllocator allocator) {
    RowBuffer buffer = new RowBuffer(schema(columns), ZoneOffset.UTC);
    for (List<?> row : rows) {
      row.forEach(buffer::add);
      buffer.endRow();
    }
    Optional<VectorSchemaRoot> batch =
        rows.isEmpty() ? Optional.empty() : Optional.of(buffer.toBatch(allocator));
    return new ResultBatches(
        columns,
        ZoneOffset.UTC,
        batch,
        new RowCursor.Batches() {
          @Override
          public Optional<VectorSchemaRoot> next() {
            return Optional.empty();
          }

          @Override
          public void close() {
            batch.ifPresent(VectorSchemaRoot::close);
          }
        });
  }

  static Schema schema(List<ResultColumn> columns) {
    return new Schema(columns.stream().map(c -> ArrowMapping.field(c.name(), c.type())).toList());
  }

  @Override
  public synchronized Optional<VectorSchemaRoot> next() throws IOException {
    if (closed) {
      throw new IllegalStateException("the result set is closed");
    }
    Optional<VectorSchemaRoot> batch = first.isPresent() || ended ? first : source.next();
    first = Optional.empty();
    ended = batch.isEmpty();
    return batch;
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    source.close();
  }
}
