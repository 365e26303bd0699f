package io.coppice.query.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.AsyncInserts;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.Storage;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.Insert;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.context.Context;
import io.coppice.query.settings.InsertSetting;
import io.coppice.query.settings.ReplicationSettings;
import io.coppice.query.source.ReaderRows;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * An INSERT of data with {@code async_insert = 1}. Its rows are parsed at once, so that errors in
 * the text are reported at once. Then they wait to be written together with other inserts.
 */
public final class QueuedInsert {
  private static final System.Logger LOG = System.getLogger(QueuedInsert.class.getName());

  private final Context context;

  QueuedInsert(Context context) {
    this.context = context;
  }

  /** Whether an INSERT is gathered with others: one whose data comes with it. */
  static boolean wanted(Insert insert, Context context) {
    return InsertKeys.ASYNC_INSERT.in(context.settings())
        && insert.source() instanceof Insert.Source.Data
        && insert.infile().isEmpty()
        && !ReplicationSettings.deduplicationDisabled(context.settings());
  }

  /** The most data that is gathered; an INSERT of more is large enough by itself. */
  int maxBytes() {
    return (int)
        Math.min(
            Integer.MAX_VALUE - 16,
            Math.max(1, InsertKeys.ASYNC_INSERT_MAX_DATA_SIZE.in(context.settings())));
  }

  /**
   * Carries it out.
   *
   * @param data all of it
   * @param token by which the rows are deduplicated
   */
  InsertResult insert(
      Insert insert,
      InsertRoute table,
      List<ColumnDefinition> columns,
      DataFormat format,
      byte[] data,
      Optional<String> token)
      throws IOException {
    List<String> names = columns.stream().map(ColumnDefinition::name).toList();
    return insert(
        insert, table, columns, format, read(table, names, format, data), data.length, token);
  }

  /** Carries it out with rows that were read, which are taken over. */
  InsertResult insert(
      Insert insert,
      InsertRoute table,
      List<ColumnDefinition> columns,
      DataFormat format,
      List<VectorSchemaRoot> batches,
      long sizeBytes,
      Optional<String> token)
      throws IOException {
    List<String> names = columns.stream().map(ColumnDefinition::name).toList();
    long rows = batches.stream().mapToLong(VectorSchemaRoot::getRowCount).sum();
    if (rows == 0) {
      return new InsertResult(0, List.of(), 0, 0, 0);
    }
    long heldBytes =
        batches.stream()
            .flatMap(batch -> batch.getFieldVectors().stream())
            .mapToLong(FieldVector::getBufferSize)
            .sum();
    // Writing refuses such rows, so their client must wait for the error.
    boolean givesComputed =
        columns.stream()
            .filter(
                column ->
                    column.defaultKind() == DefaultKind.MATERIALIZED
                        || column.defaultKind() == DefaultKind.ALIAS)
            .anyMatch(column -> batches.get(0).getVector(column.name()) != null);
    if (RestrictedInsert.hasHiddenValues(context, table)) {
      context.read().noteHiddenValues();
    }
    AsyncInserts queue = context.engine().asyncInserts();
    AsyncInserts.Taken taken =
        queue.add(
            table,
            new AsyncInserts.Origin(names, insert.text(), format.text()),
            batches,
            sizeBytes,
            token,
            Inserts.settings(context, table),
            InsertSetting.async(context.settings()));
    if (taken.queued() && !InsertKeys.WAIT_FOR_ASYNC_INSERT.in(context.settings())) {
      if (!givesComputed && !table.mayAwaitRestore() && announced(table)) {
        queue.noteAcknowledged(table, taken.result());
        reportFailure(queue, taken.result(), table.table(), rows);
        return new InsertResult(rows, List.of(), heldBytes, 0, 0);
      }
      queue.flush(table.table().table());
    }
    return queue.await(
        taken.result(), InsertKeys.WAIT_FOR_ASYNC_INSERT_TIMEOUT.in(context.settings()));
  }

  /** False if a replica is read-only. Writing the rows tells their client why. */
  private static boolean announced(InsertRoute table) {
    try {
      table.announceQueuedRows();
      return true;
    } catch (EngineException readOnly) {
      return false;
    }
  }

  /** Reports a failure in the log and the status, because the client already has its answer. */
  private static void reportFailure(
      AsyncInserts queue, CompletableFuture<InsertResult> result, Storage table, long rows) {
    CompletableFuture<InsertResult> unused =
        result.whenComplete(
            (done, failure) -> {
              if (failure != null) {
                if (!(failure instanceof EngineException e
                    && e.code() == ErrorCode.UNKNOWN_TABLE)) {
                  queue.noteLost(table.name(), rows);
                }
                LOG.log(
                    System.Logger.Level.ERROR,
                    "an acknowledged asynchronous insert of {0} rows into {1} has failed: {2}",
                    Long.toString(rows),
                    table.name().text(),
                    IoFailures.describe(failure));
              }
            });
  }

  /** The rows, in memory of the engine, as they outlast the statement. */
  private List<VectorSchemaRoot> read(
      InsertRoute table, List<String> names, DataFormat format, byte[] data) throws IOException {
    List<VectorSchemaRoot> batches = new ArrayList<>();
    boolean done = false;
    try (BatchReader reader =
        BatchReader.open(
            format,
            new ByteArrayInputStream(data),
            Inserts.DATA,
            table.definition(context.settings()),
            ReaderRows.options(context, names),
            context.engine().allocator())) {
      for (Optional<VectorSchemaRoot> next = reader.next();
          next.isPresent();
          next = reader.next()) {
        batches.add(next.get());
      }
      done = true;
    } finally {
      if (!done) {
        batches.forEach(VectorSchemaRoot::close);
      }
    }
    return batches;
  }
}
