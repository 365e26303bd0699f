package io.coppice.parts.scan;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CollectedBatch;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.OwnedBatch;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.parallel.CompactBatch;
import io.coppice.parts.stream.DirectMemory;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.arrow.vector.util.OversizedAllocationException;

/** A scan on the calling thread. Batches in Arrow fill one set of vectors again and again. */
final class SerialBatches implements BatchStream {
  private final BufferAllocator allocator;
  private final CompactBatch.Lender lender;
  private final AutoCloseable lease;
  private final GranuleReader reader;
  private final Iterator<GranuleReader.Task> tasks;
  private final VectorSchemaRoot root;
  private final ScanReport chosen;
  private final boolean stepping;
  private long rowsLeft;
  private long rowsReturned;
  private final DictionaryResults results = new DictionaryResults();
  private boolean closed;

  /** The present batch if it is on the heap, and else null. */
  private CompactBatch held;

  /**
   * @param allocator owned by the stream
   * @param lease released when the stream is closed
   * @param stepping whether batches without rows are given too
   */
  SerialBatches(
      BufferAllocator allocator,
      AutoCloseable lease,
      Schema schema,
      GranuleReader reader,
      Iterator<GranuleReader.Task> tasks,
      ScanReport chosen,
      long limit,
      boolean stepping) {
    this.stepping = stepping;
    this.allocator = allocator;
    this.lender = new CompactBatch.Lender(allocator);
    this.lease = lease;
    this.reader = reader;
    this.tasks = tasks;
    this.chosen = chosen;
    this.rowsLeft = limit;
    List<FieldVector> vectors =
        schema.getFields().stream().map(f -> f.createVector(allocator)).toList();
    this.root = new VectorSchemaRoot(schema, vectors, 0);
  }

  @Override
  public Schema schema() {
    return root.getSchema();
  }

  @Override
  public boolean next() throws IOException {
    OwnedBatch batch = read(task -> collect(task, false));
    if (batch != null) {
      root.setRowCount(batch.rows());
    }
    return batch != null;
  }

  @Override
  public ColumnBatch nextColumns(BatchMemory memory) throws IOException {
    OwnedBatch batch = read(task -> held = reader.compact(task, schema(), allocator));
    return batch == null ? null : batch.open(memory, results);
  }

  @Override
  public ColumnBatch nextLent(BatchMemory memory) throws IOException {
    OwnedBatch batch = read(task -> held = reader.lend(task, schema(), lender));
    return batch == null ? null : batch.open(memory, results);
  }

  @Override
  public ColumnBatch nextOutput(BatchMemory memory) throws IOException {
    OwnedBatch batch = read(task -> collect(task, true));
    return batch == null ? null : batch.open(memory, results);
  }

  private interface Reading {
    OwnedBatch read(GranuleReader.Task task) throws IOException;
  }

  /** The next batch; null at the end. */
  private OwnedBatch read(Reading reading) throws IOException {
    if (closed) {
      throw new IllegalStateException("the scan is closed");
    }
    release();
    while (rowsLeft > 0 && tasks.hasNext()) {
      OwnedBatch batch = read(tasks.next(), reading);
      if (batch.rows() > rowsLeft) {
        batch.finish((int) rowsLeft);
      }
      if (batch.rows() > 0 || stepping) {
        rowsLeft -= batch.rows();
        rowsReturned += batch.rows();
        return batch;
      }
      release();
      if (root.getRowCount() > 0) {
        root.setRowCount(0);
      }
    }
    return null;
  }

  private static OwnedBatch read(GranuleReader.Task task, Reading reading) throws IOException {
    try {
      return reading.read(task);
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "reading part " + task.part().name());
    }
  }

  private CollectedBatch collect(GranuleReader.Task task, boolean keepsCodes) throws IOException {
    return reader.collect(task, root.getSchema(), root.getFieldVectors(), keepsCodes);
  }

  private void release() {
    if (held != null) {
      held.close();
      held = null;
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return root;
  }

  @Override
  public SharedDictionaries shared(String column) {
    return reader.shared(column);
  }

  @Override
  public ScanReport report() {
    return ScanLimits.report(
        chosen,
        reader.rowsRead(),
        rowsReturned,
        reader.compressedBytes(),
        reader.uncompressedBytes());
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    Closing.all(this::release, root, reader, lease, allocator);
  }
}
