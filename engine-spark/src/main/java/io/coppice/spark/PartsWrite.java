package io.coppice.spark;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.PartRecipe;
import io.coppice.engine.ProducerSequence;
import io.coppice.engine.RequiredValues;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.BlockLimits;
import io.coppice.parts.write.PartitionLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.SupportsDynamicOverwrite;
import org.apache.spark.sql.connector.write.SupportsTruncate;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.types.StructType;

/**
 * The driver's side of a write. Every attempt of a task builds parts in a directory of its own.
 * Spark reports one successful attempt for each partition of the rows, and only the parts of these
 * are committed. So it does not matter how many others fail, die or go on running.
 */
final class PartsWrite implements BatchWrite {
  private final Builder request;
  private final List<AutoCloseable> owned = new ArrayList<>();
  private Destination.Opened destination;

  /** What is to be written. Nothing is opened before the job starts. */
  record Builder(
      Options options,
      StructType schema,
      String queryId,
      boolean partitioningKnown,
      Overwrite overwrite)
      implements SupportsTruncate, SupportsDynamicOverwrite {
    /** An append. */
    Builder(Options options, StructType schema, String queryId, boolean partitioningKnown) {
      this(options, schema, queryId, partitioningKnown, Overwrite.NOTHING);
    }

    @Override
    public WriteBuilder truncate() {
      return new Builder(
          options,
          schema,
          queryId,
          partitioningKnown,
          Overwrite.ofTruncate(options, partitioningKnown));
    }

    @Override
    public WriteBuilder overwriteDynamicPartitions() {
      return new Builder(options, schema, queryId, partitioningKnown, Overwrite.ofDynamic(options));
    }

    @Override
    public Write build() {
      return new Write() {
        @Override
        public BatchWrite toBatch() {
          return new PartsWrite(Builder.this);
        }

        @Override
        public StreamingWrite toStreaming() {
          options.refuse(List.of("loadId"), "a stream, whose batches have numbers");
          if (overwrite != Overwrite.NOTHING) {
            throw new EngineException(
                ErrorCode.NOT_IMPLEMENTED, "a stream can only append; use the output mode append");
          }
          return new StreamWrite(new PartsWrite(Builder.this), queryId);
        }
      };
    }
  }

  private PartsWrite(Builder request) {
    this.request = request;
  }

  @Override
  public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
    Options options = request.options();
    long blockRows =
        options.number("blockRows", 1, Integer.MAX_VALUE, BlockLimits.DEFAULT.maxRows());
    long mostPartitions =
        options.number(
            "maxPartitionsPerBlock", 0, Integer.MAX_VALUE, PartitionLimit.DEFAULT.most());
    Destination target =
        options.text("tablePath").isPresent()
            ? new ReplicatedDestination(options, request.overwrite())
            : new DirectoryDestination(options, request.overwrite());
    boolean opened = false;
    try {
      destination = target.open(owned);
      PartRecipe recipe = destination.parts().recipe();
      TableDefinition table = recipe.definition();
      RowValues.check(
          request.schema(), table, options.flag("requireValues", RequiredValues.expectedBy(table)));
      ZoneId zone = DateTimeUtils.getZoneId(SQLConf.get().sessionLocalTimeZone());
      opened = true;
      return new TaskWriter.Factory(
          recipe,
          request.schema(),
          zone,
          destination.staging().toString(),
          blockRows,
          mostPartitions);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      if (!opened) {
        release();
      }
    }
  }

  /**
   * With the coordinator, the death of an attempt that was allowed to commit would fail the job.
   */
  @Override
  public boolean useCommitCoordinator() {
    return false;
  }

  @Override
  public void commit(WriterCommitMessage[] messages) {
    commit(messages, destination.commit());
  }

  /** Commits the parts as a micro-batch of a stream. */
  void commit(WriterCommitMessage[] messages, ProducerSequence sequence) {
    commit(messages, () -> destination.batchCommit().run(sequence));
  }

  private void commit(WriterCommitMessage[] messages, Destination.Commit commit) {
    try {
      for (WriterCommitMessage message : messages) {
        add((TaskWriter.Built) message);
      }
      commit.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      release();
    }
  }

  private void add(TaskWriter.Built built) throws IOException {
    long rowCount = 0;
    for (String part : built.parts()) {
      rowCount +=
          destination.parts().add(destination.staging().resolve(built.directory()).resolve(part));
    }
    if (rowCount != built.rowCount()) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "the parts that a Spark task wrote to %s have %d rows, expected %d; nothing was"
              + " committed. Check that the driver and all executors share the staging"
              + " directory, and run the write again",
          built.directory(),
          rowCount,
          built.rowCount());
    }
  }

  @Override
  public void abort(WriterCommitMessage[] messages) {
    release();
  }

  /** It does not throw: a job whose rows are committed must not fail, or it would be run again. */
  private void release() {
    Collections.reverse(owned);
    try {
      Closing.all(owned);
    } catch (IOException | RuntimeException e) {
      System.getLogger(PartsWrite.class.getName())
          .log(System.Logger.Level.WARNING, "a write could not clean up after itself", e);
    } finally {
      owned.clear();
    }
  }
}
