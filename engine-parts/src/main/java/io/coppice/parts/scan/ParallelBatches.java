package io.coppice.parts.scan;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CollectedBatch;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.OwnedBatch;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.parallel.CompactBatch;
import io.coppice.parts.parallel.OrderedTasks;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * A scan on the threads of an executor: some tasks ahead are read at once, batches come in the
 * order of a serial scan. A reader keeps to one thread at a time; free readers are taken again.
 */
final class ParallelBatches implements BatchStream {
  private final BufferAllocator allocator;
  private final CompactBatch.Lender lender;
  private final AutoCloseable lease;
  private final Schema schema;
  private final Supplier<GranuleReader> readers;
  private final Iterator<GranuleReader.Task> tasks;
  private final OrderedTasks<OwnedBatch> running;
  private long ahead = Integer.MAX_VALUE;
  private final ScanReport chosen;

  private final ConcurrentLinkedDeque<GranuleReader> free = new ConcurrentLinkedDeque<>();
  private final ConcurrentLinkedDeque<GranuleReader> all = new ConcurrentLinkedDeque<>();
  private final DictionaryResults results = new DictionaryResults();
  private Optional<OwnedBatch> current = Optional.empty();

  /** The present batch, if {@link #next} has moved to it; and else null. */
  private VectorSchemaRoot root;

  private long rowsLeft;
  private long rowsReturned;
  private boolean closed;

  /**
   * @param ahead most tasks that are being read or wait to be taken
   */
  ParallelBatches(
      BufferAllocator allocator,
      AutoCloseable lease,
      Schema schema,
      Supplier<GranuleReader> readers,
      Iterator<GranuleReader.Task> tasks,
      Workers workers,
      int ahead,
      ScanReport chosen,
      long limit) {
    this.allocator = allocator;
    this.lender = new CompactBatch.Lender(allocator);
    this.lease = lease;
    this.schema = schema;
    this.readers = readers;
    this.tasks = tasks;
    this.running = new OrderedTasks<>(workers, ahead);
    this.chosen = chosen;
    this.rowsLeft = limit;
  }

  /**
   * Reads ahead no more batches than have been taken, because the caller may need only the first.
   */
  ParallelBatches startingSlowly() {
    ahead = 1;
    return this;
  }

  @Override
  public Schema schema() {
    return schema;
  }

  private interface Reading {
    OwnedBatch read(GranuleReader reader, GranuleReader.Task task) throws IOException;
  }

  private void submit(Reading reading) {
    while (running.hasRoom() && running.count() < ahead && tasks.hasNext()) {
      GranuleReader.Task task = tasks.next();
      running.add(() -> read(task, reading), () -> {});
      if (tasks.hasNext()) {
        running.start();
      }
    }
  }

  private OwnedBatch read(GranuleReader.Task task, Reading reading) throws IOException {
    GranuleReader reader = free.pollFirst();
    if (reader == null) {
      reader = readers.get();
      all.add(reader);
    }
    try {
      return reading.read(reader, task);
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "reading part " + task.part().name());
    } finally {
      free.addFirst(reader);
    }
  }

  private CollectedBatch collect(GranuleReader reader, GranuleReader.Task task, boolean keepsCodes)
      throws IOException {
    List<FieldVector> vectors =
        schema.getFields().stream().map(f -> f.createVector(allocator)).toList();
    try {
      return reader.collect(task, schema, vectors, keepsCodes);
    } catch (IOException | RuntimeException | Error e) {
      Vectors.close(vectors);
      throw e;
    }
  }

  @Override
  public boolean next() throws IOException {
    root =
        advance((reader, task) -> collect(reader, task, false))
            .map(batch -> ((CollectedBatch) batch).toArrow())
            .orElse(null);
    return root != null;
  }

  @Override
  public ColumnBatch nextColumns(BatchMemory memory) throws IOException {
    return advance((reader, task) -> reader.compact(task, schema, allocator))
        .map(batch -> batch.open(memory, results))
        .orElse(null);
  }

  @Override
  public ColumnBatch nextLent(BatchMemory memory) throws IOException {
    return advance((reader, task) -> reader.lend(task, schema, lender))
        .map(batch -> batch.open(memory, results))
        .orElse(null);
  }

  @Override
  public ColumnBatch nextOutput(BatchMemory memory) throws IOException {
    return advance((reader, task) -> collect(reader, task, true))
        .map(batch -> batch.open(memory, results))
        .orElse(null);
  }

  private Optional<OwnedBatch> advance(Reading reading) throws IOException {
    if (closed) {
      throw new IllegalStateException("the scan is closed");
    }
    release();
    while (rowsLeft > 0) {
      submit(reading);
      if (running.isEmpty()) {
        break;
      }
      OwnedBatch batch = running.take();
      ahead++;
      current = Optional.of(batch);
      if (batch.rows() > rowsLeft) {
        batch.finish((int) rowsLeft);
      }
      if (batch.rows() > 0) {
        rowsLeft -= batch.rows();
        rowsReturned += batch.rows();
        submit(reading);
        break;
      }
      release();
    }
    return current;
  }

  private void release() {
    current.ifPresent(OwnedBatch::close);
    current = Optional.empty();
    root = null;
  }

  @Override
  public VectorSchemaRoot batch() {
    if (root == null) {
      throw new IllegalStateException("no batch: call next first");
    }
    return root;
  }

  @Override
  public ScanReport report() {
    long rows = 0;
    long compressed = 0;
    long uncompressed = 0;
    for (GranuleReader reader : all) {
      rows += reader.rowsRead();
      compressed += reader.compressedBytes();
      uncompressed += reader.uncompressedBytes();
    }
    return ScanLimits.report(chosen, rows, rowsReturned, compressed, uncompressed);
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    all.forEach(GranuleReader::stop);
    release();
    running.close();
    List<AutoCloseable> owned = new ArrayList<>(all);
    owned.add(lease);
    owned.add(allocator);
    Closing.all(owned);
  }
}
