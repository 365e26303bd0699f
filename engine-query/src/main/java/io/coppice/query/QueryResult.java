package io.coppice.query;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.engine.InsertResult;
import io.coppice.engine.Transaction;
import io.coppice.engine.access.UserLimits;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.arrow.JsonTextBatch;
import io.coppice.parts.row.RowCursor;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.write.Workers;
import io.coppice.query.context.Context;
import io.coppice.query.context.StatementSnapshot;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.Extremes;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.statement.StatementResult;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileSystemException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * What a statement gives: for a query its rows as Arrow batches, for an INSERT how many rows went
 * in, for other statements nothing.
 *
 * <pre>{@code
 * try (QueryResult result = session.execute("SELECT a FROM t")) {
 *   while (result.next()) { … result.batch() … }
 * }
 * }</pre>
 *
 * <p>Confined to one thread. The caller closes it; closing early is fine, and twice is harmless.
 */
public final class QueryResult implements AutoCloseable {
  private Rows rows;
  private final Context context;
  private final Optional<String> format;
  private final long writtenRows;
  private final Optional<InsertResult> inserted;
  private final NamedBatch named = new NamedBatch();
  private final BatchMemory memory;
  private ColumnBatch columns;
  private VectorSchemaRoot given;
  private long batchBytes;
  private Optional<Rows> totals = Optional.empty();
  private Optional<Extremes> extremes = Optional.empty();
  private JsonTextBatch texts;
  private Optional<QuotaCharge> charge = Optional.empty();
  private Optional<UserLimits.RunningStatement> running = Optional.empty();
  private boolean ended;
  private boolean closed;

  private QueryResult(
      Rows rows,
      Context context,
      Optional<String> format,
      long writtenRows,
      Optional<InsertResult> inserted) {
    this.rows = rows;
    this.context = context;
    this.memory = new BatchMemory(context == null ? null : context.allocator());
    this.format = format;
    this.writtenRows = writtenRows;
    this.inserted = inserted;
  }

  /** Rows and their running statement, both taken over. */
  static QueryResult of(
      Rows rows, Context context, Optional<String> format, UserLimits.RunningStatement running) {
    QueryResult result = new QueryResult(rows, context, format, 0, Optional.empty());
    result.running = Optional.of(running);
    rows.markAsOutput();
    return result;
  }

  /** Makes this result keep the extremes of its rows. */
  void keepExtremes() {
    extremes = Optional.of(new Extremes(rows.columns(), context.allocator()));
  }

  /** The result of a statement that gives no rows. */
  static QueryResult withoutRows(StatementResult outcome) {
    return new QueryResult(null, null, Optional.empty(), outcome.writtenRows(), outcome.inserted());
  }

  /** Has its rows, its errors and its end counted for quotas. */
  QueryResult chargedTo(QuotaCharge quotas) {
    inserted.ifPresent(result -> quotas.wrote(result));
    if (rows == null) {
      quotas.end();
    } else {
      charge = Optional.of(quotas);
    }
    return this;
  }

  /** The columns of the rows; none when the statement gives no rows. */
  public List<ResultColumn> columns() {
    return outputColumns().stream()
        .map(column -> new ResultColumn(column.name(), column.type()))
        .toList();
  }

  private List<OutputColumn> outputColumns() {
    return rows == null ? List.of() : rows.columns();
  }

  /** The Arrow schema of every batch; each field names its ClickHouse type in its metadata. */
  public Schema schema() {
    return Batches.schema(outputColumns());
  }

  /** The format that the statement asks its rows in, if it does. */
  public Optional<String> format() {
    return format;
  }

  /** The zone of times in the rows that name none. */
  public ZoneId zone() {
    return context == null ? ZoneOffset.UTC : context.surroundings().zone();
  }

  /** How the statement wants its rows written. */
  public FormatSettings formats() {
    return context == null ? FormatSettings.DEFAULT : context.formats();
  }

  /** The statement's threads, on which a writer may print its rows. */
  @Internal
  public Workers workers() {
    return context == null ? Workers.NONE : context.workers();
  }

  /** Whether the statement gives rows, be they none. */
  public boolean givesRows() {
    return rows != null;
  }

  /**
   * Rows that an INSERT or a query INTO OUTFILE wrote; in a session of JDBC also those of a DELETE
   * or UPDATE.
   */
  public long writtenRows() {
    return writtenRows;
  }

  /** Rows, parts and bytes that an INSERT, or CREATE TABLE AS SELECT, wrote. */
  public Optional<InsertResult> inserted() {
    return inserted;
  }

  /**
   * Moves to the next batch, which has a row at least; false at the end.
   *
   * @throws EngineException for what goes wrong while rows are computed
   */
  public boolean next() throws IOException {
    return next(false);
  }

  /**
   * As {@link #next}, for a writer: the columns of the next batch, which may have kept their codes.
   * They are null at the end, and valid until the next call.
   */
  @Internal
  public ColumnBatch nextColumns() throws IOException {
    return next(true) ? columns : null;
  }

  /** The size of the batch that {@link #nextColumns} has given, as Arrow vectors. */
  @Internal
  public long batchBytes() {
    return batchBytes;
  }

  private boolean next(boolean asColumns) throws IOException {
    if (closed) {
      throw new IllegalStateException("the result is closed");
    }
    try {
      while (rows != null && advance()) {
        columns = asColumns ? rows.columnBatch(memory) : null;
        given = asColumns ? null : rows.batch();
        int count = asColumns ? columns.rows() : given.getRowCount();
        if (count > 0) {
          batchBytes = asColumns ? prepare(columns) : Batches.sizeBytes(rows.batch());
          charge.ifPresent(quotas -> quotas.gave(count, batchBytes));
          extremes.ifPresent(kept -> kept.add(asColumns ? columns.toArrow() : rows.batch()));
          return true;
        }
      }
      if (rows != null && !ended) {
        ended = true;
        totals = rows.totals();
        if (totals.isPresent()) {
          totals.get().next();
        }
        context.snapshot().release();
      }
      return false;
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      charge.ifPresent(QuotaCharge::failed);
      throw Failures.counted(
          context.engine().statistics(),
          DirectMemory.lacking(e, "the query"),
          context.access(),
          context.read());
    } catch (OutOfMemoryError e) {
      throw Failures.counted(
          context.engine().statistics(), Heap.exhausted(e), context.access(), context.read());
    } catch (EngineException | FileSystemException | InterruptedIOException e) {
      charge.ifPresent(QuotaCharge::failed);
      throw Failures.counted(context.engine().statistics(), e, context.access(), context.read());
    }
  }

  /** Makes the vectors that a writer reads, and returns the size of the rows. */
  private static long prepare(ColumnBatch batch) {
    batch.indexed();
    return BatchColumn.vectorBytes(batch.columns());
  }

  private void release() {
    memory.release();
    named.close();
    if (texts != null) {
      texts.root().clear();
    }
  }

  private boolean advance() throws IOException {
    release();
    context.read().refuseIfCancelled();
    try (Cancellation.Binding bound = context.read().cancellation().bind();
        Transaction.Use use = context.snapshot().transaction().map(Transaction::use).orElse(null)) {
      return rows.next();
    }
  }

  /**
   * The batch moved to, which stays owned by the result and is valid until the next call of next.
   *
   * @throws IllegalStateException before the first call of next, and where a statement gave no rows
   */
  public VectorSchemaRoot batch() {
    VectorSchemaRoot batch = current();
    return closed ? batch : named.of(batch, context.allocator());
  }

  /**
   * As {@link #batch}, with Variant, Dynamic and JSON as JSON text in Arrow's extension {@code
   * arrow.json}. {@code batch} has them in the engine's own form, which is for inserts and writers.
   */
  public VectorSchemaRoot jsonTextBatch() {
    if (closed) {
      throw new IllegalStateException("the result is closed");
    }
    VectorSchemaRoot batch = current();
    texts = texts != null ? texts : new JsonTextBatch(schema(), context.allocator());
    return texts.load(batch);
  }

  private VectorSchemaRoot current() {
    VectorSchemaRoot batch = rows == null ? null : rows.batch();
    if (batch == null) {
      throw new IllegalStateException("there is no batch: next() has not returned true");
    }
    return batch;
  }

  /**
   * The one row of WITH TOTALS, which stays owned by the result. It is there once {@link #next} has
   * returned false.
   */
  public Optional<VectorSchemaRoot> totals() {
    return totals.filter(row -> !closed).map(row -> named.of(row.batch(), context.allocator()));
  }

  /**
   * Under the setting {@code extremes}, a row with the least value of each column and one with the
   * greatest. They stay owned by the result, and are there once {@link #next} has returned false.
   */
  public Optional<VectorSchemaRoot> extremes() {
    return extremes.filter(any -> ended).flatMap(Extremes::rows);
  }

  /**
   * How many rows the query has at least without its LIMIT; empty if it has none. It is there once
   * {@link #next} has returned false.
   */
  public OptionalLong rowsBeforeLimit() {
    return rows == null ? OptionalLong.empty() : rows.rowsBeforeLimit();
  }

  /** The rows as Java values, instead of {@link #next}. Closing the cursor closes this result. */
  public RowCursor rows() {
    return new RowCursor(
        outputColumns().stream().map(OutputColumn::name).toList(),
        outputColumns().stream().map(OutputColumn::type).toList(),
        zone(),
        new RowCursor.Batches() {
          @Override
          public Optional<VectorSchemaRoot> next() throws IOException {
            return QueryResult.this.next() ? Optional.of(current()) : Optional.empty();
          }

          @Override
          public void close() throws IOException {
            QueryResult.this.close();
          }
        });
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    if (rows != null) {
      OptionalLong beforeLimit = ended ? rows.rowsBeforeLimit() : OptionalLong.empty();
      try (StatementSnapshot snapshot = context.snapshot()) {
        release();
        extremes.ifPresent(Extremes::close);
        Closing.all(Stream.concat(totals.stream(), Stream.of(rows)).toList());
      } finally {
        rows = new ClosedRows(rows.columns(), given, beforeLimit);
        totals = Optional.empty();
        columns = null;
        running.orElseThrow().close();
        charge.ifPresent(QuotaCharge::end);
      }
    }
  }

  /**
   * Replaces the operators, whose hash tables a program would keep alive with its closed result.
   */
  private record ClosedRows(
      List<OutputColumn> columns, VectorSchemaRoot batch, OptionalLong rowsBeforeLimit)
      implements Rows {
    @Override
    public boolean next() {
      return false;
    }

    @Override
    public void close() {}
  }
}
