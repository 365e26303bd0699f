package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.ProducerSequence;
import java.io.Serializable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;

/**
 * The driver's side of a streaming write. The query is an idempotent producer, and the number of a
 * micro-batch is the sequence number of its parts. So a batch that Spark repeats adds nothing.
 */
final class StreamWrite implements StreamingWrite {
  private final PartsWrite batch;
  private final String producer;
  private boolean open;

  private record Factory(DataWriterFactory tasks)
      implements StreamingDataWriterFactory, Serializable {
    @Override
    public DataWriter<InternalRow> createWriter(int partitionId, long taskId, long epochId) {
      return tasks.createWriter(partitionId, taskId);
    }
  }

  /**
   * @param queryId is in the query's checkpoint, so it stays the same through restarts
   */
  StreamWrite(PartsWrite batch, String queryId) {
    this.batch = batch;
    this.producer = "spark-" + queryId;
  }

  @Override
  public StreamingDataWriterFactory createStreamingWriterFactory(PhysicalWriteInfo info) {
    Factory factory = new Factory(batch.createBatchWriterFactory(info));
    open = true;
    return factory;
  }

  @Override
  public boolean useCommitCoordinator() {
    return batch.useCommitCoordinator();
  }

  @Override
  public void commit(long epochId, WriterCommitMessage[] messages) {
    if (!open) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED, "continuous processing is not supported; use micro-batches");
    }
    open = false;
    batch.commit(messages, ProducerSequence.of(producer, 0, epochId));
  }

  @Override
  public void abort(long epochId, WriterCommitMessage[] messages) {
    open = false;
    batch.abort(messages);
  }
}
