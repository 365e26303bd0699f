package io.coppice.parts.scan;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CollectedBatch;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.parallel.OrderedTasks;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.FutureTask;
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
  private final AutoCloseable lease;
  private final Schema schema;
  private final Supplier<GranuleReader> readers;
  private final Iterator<GranuleReader.Task> tasks;
  private final Workers workers;
  private final int maxAhead;
  private int ahead;
  private final ScanReport chosen;
  private final Deque<FutureTask<CollectedBatch>> running = new ArrayDeque<>();
  private final ConcurrentLinkedDeque<GranuleReader> free = new ConcurrentLinkedDeque<>();
  private final ConcurrentLinkedDeque<GranuleReader> all = new ConcurrentLinkedDeque<>();
  private final DictionaryResults results = new DictionaryResults();
  private Optional<CollectedBatch> current = Optional.empty();

  /** The present batch, if {@link #next} has moved to it; and else null. */
  private VectorSchemaRoot root;

  private long rowsLeft;
  private long rowsReturned;
  private volatile boolean closed;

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
    this.lease = lease;
    this.schema = schema;
    this.readers = readers;
    this.tasks = tasks;
    this.workers = workers;
    this.ahead = ahead;
    this.maxAhead = ahead;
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

  private void submit(boolean keepsCodes) {
    while (running.size() < ahead && tasks.hasNext()) {
      GranuleReader.Task task = tasks.next();
      Callable<CollectedBatch> reading = () -> read(task, keepsCodes);
      boolean alone = running.isEmpty() && !tasks.hasNext(); // read by who waits for it
      running.add(alone ? new FutureTask<>(reading) : workers.begin(reading));
    }
  }

  private CollectedBatch read(GranuleReader.Task task, boolean keepsCodes) throws IOException {
    if (closed) {
      throw new CancellationException("the scan is closed");
    }
    GranuleReader reader = free.pollFirst();
    if (reader == null) {
      reader = readers.get();
      all.add(reader);
    }
    List<FieldVector> vectors =
        schema.getFields().stream().map(f -> f.createVector(allocator)).toList();
    boolean done = false;
    try {
      CollectedBatch batch = reader.collect(task, schema, vectors, keepsCodes);
      done = true;
      return batch;
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "reading part " + task.part().name());
    } finally {
      if (!done) {
        Vectors.close(vectors);
      }
      free.addFirst(reader);
    }
  }

  @Override
  public boolean next() throws IOException {
    root = advance(false).map(CollectedBatch::toArrow).orElse(null);
    return root != null;
  }

  @Override
  public ColumnBatch nextColumns(BatchMemory memory) throws IOException {
    return advance(true).map(batch -> batch.open(memory, results)).orElse(null);
  }

  private Optional<CollectedBatch> advance(boolean keepsCodes) throws IOException {
    if (closed) {
      throw new IllegalStateException("the scan is closed");
    }
    release();
    while (rowsLeft > 0) {
      submit(keepsCodes);
      FutureTask<CollectedBatch> first = running.peek();
      if (first == null) {
        break;
      }
      Workers.ensureBegun(first);
      CollectedBatch batch = OrderedTasks.await(first);
      running.remove();
      ahead = Math.min(maxAhead, ahead + 1);
      current = Optional.of(batch);
      if (batch.rows() > rowsLeft) {
        batch.finish((int) rowsLeft);
      }
      if (batch.rows() > 0) {
        rowsLeft -= batch.rows();
        rowsReturned += batch.rows();
        submit(keepsCodes);
        break;
      }
      release();
    }
    return current;
  }

  private void release() {
    current.ifPresent(CollectedBatch::close);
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
    current.ifPresent(CollectedBatch::close);
    for (FutureTask<CollectedBatch> reading : running) {
      try {
        reading.run(); // what nobody has begun ends at once
        Workers.end(reading).close(); // what is being read cannot be taken back, only waited for
      } catch (IOException | RuntimeException ignored) {
        // Its failure is of no interest any more; its vectors were closed where it failed.
      }
    }
    running.clear();
    List<AutoCloseable> owned = new ArrayList<>(all);
    owned.add(lease);
    owned.add(allocator);
    Closing.all(owned);
  }
}
