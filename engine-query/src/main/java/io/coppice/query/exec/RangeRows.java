package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.merge.run.KeyRanges.Range;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The rows of key ranges, one range after another. Other threads read the next ranges into buffers.
 * A range that outgrows its buffer is finished by the caller, and so are all when memory is short.
 */
public final class RangeRows implements Rows {
  private static final long MAX_BUFFER_BYTES = 128L << 20;

  private final List<OutputColumn> columns;
  private final List<Range> ranges;
  private final Opener opener;
  private final Workers workers;
  private final ReadProgress progress;
  private final BufferAllocator allocator;

  /** The first one is being returned. */
  private final Deque<Reader> readers = new ArrayDeque<>();

  private boolean hasRuns;
  private int begun;
  private int ahead = -1;
  private long bufferBytes;

  /** Granules that two ranges share count once. */
  private long uncountedRows;

  private VectorSchemaRoot batch;
  private volatile boolean closed;

  /** Opens a range. Any thread may call it. */
  public interface Opener {
    BatchStream open(Range range, BufferAllocator allocator) throws IOException;
  }

  public RangeRows(
      List<OutputColumn> columns,
      List<Range> ranges,
      Opener opener,
      Workers workers,
      ReadProgress progress,
      BufferAllocator allocator) {
    this.columns = List.copyOf(columns);
    this.ranges = List.copyOf(ranges);
    this.opener = opener;
    this.workers = workers;
    this.progress = progress;
    this.allocator = allocator;
    this.uncountedRows = ranges.stream().mapToLong(Range::rowCount).sum();
  }

  /** Lets each range be a run, if the ranges take little memory. */
  public RangeRows inRunsIf(boolean small) {
    hasRuns = small;
    return this;
  }

  @Override
  public Optional<RunSource> runs(int maxBatches) {
    if (!hasRuns) {
      return Optional.empty();
    }
    long rowCount = uncountedRows;
    return Optional.of(
        new RunSource() {
          @Override
          public Run next() {
            return begun < ranges.size() ? new RangeRun(ranges.get(begun++)) : null;
          }

          @Override
          public long rowCount() {
            return rowCount;
          }
        });
  }

  private final class RangeRun implements RunSource.Run {
    private final Range range;
    private ScanReport report;

    RangeRun(Range range) {
      this.range = range;
    }

    @Override
    public void giveTo(BatchSink sink) throws IOException {
      try (BatchStream stream = opener.open(range, allocator);
          BatchMemory memory = new BatchMemory(allocator)) {
        while (!sink.full() && stream.next()) {
          progress.cancellation().check();
          sink.addColumns(ColumnBatch.of(stream.batch(), memory));
          sink.endBatch();
          memory.release();
        }
        report = stream.report();
      }
    }

    @Override
    public void taken() {
      long rows = Math.min(uncountedRows, report.rowsRead());
      uncountedRows -= rows;
      progress.add(rows, report.uncompressedBytes());
    }
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
    // A query that is content with one batch reads nothing ahead.
    if (batch != null && ahead < 0) {
      planMemory(readers.getFirst());
    }
    release();
    while (begun < ranges.size() || !readers.isEmpty()) {
      while (begun < ranges.size() && readers.size() <= Math.max(0, ahead)) {
        Reader reader = new Reader(ranges.get(begun++));
        readers.add(reader);
        if (readers.size() > 1) {
          reader.filling = workers.begin(reader::fill);
        }
      }
      batch = readers.getFirst().take();
      if (batch != null) {
        return true;
      }
      readers.removeFirst().close();
    }
    return false;
  }

  /**
   * Reading ahead may take a quarter of the free memory. Half of that is for the open parts, whose
   * need is estimated from a range that was begun, and half is for the buffers.
   */
  private void planMemory(Reader sample) {
    long half = Math.max(0, Math.min(allocator.getHeadroom(), Heap.budgetBytes())) / 8;
    long partBytes = sample.own.getPeakMemoryAllocation() / sample.range.granules().size() + 1;
    int mostParts = ranges.stream().mapToInt(range -> range.granules().size()).max().orElseThrow();
    ahead = workers.several() ? (int) Math.min(workers.threads(), half / partBytes / mostParts) : 0;
    bufferBytes = Math.min(MAX_BUFFER_BYTES, half / (ahead + 1));
  }

  /** One range. It belongs to the thread that fills it, and then to the caller. */
  private final class Reader implements AutoCloseable {
    private final Range range;
    private final BufferAllocator own = allocator.newChildAllocator("range", 0, Long.MAX_VALUE);
    private final Deque<VectorSchemaRoot> buffer = new ArrayDeque<>();
    private FutureTask<Reader> filling;
    private BatchStream stream;
    private boolean ended;
    private long rowsRead;
    private long bytesRead;
    private long rowsCounted;
    private long bytesCounted;

    Reader(Range range) {
      this.range = range;
    }

    Reader fill() throws IOException {
      for (long bytes = 0; !closed && bytes < bufferBytes && read(); ) {
        progress.cancellation().check();
        for (FieldVector vector : buffer.getLast().getFieldVectors()) {
          bytes += vector.getBufferSize();
        }
      }
      return this;
    }

    /** Adds a batch to the buffer; false at the end. */
    private boolean read() throws IOException {
      if (ended) {
        return false;
      }
      if (stream == null) {
        stream = opener.open(range, own);
      }
      ended = !stream.next();
      rowsRead = stream.report().rowsRead();
      bytesRead = stream.report().uncompressedBytes();
      if (ended) {
        closeStream();
        return false;
      }
      VectorSchemaRoot rows = stream.batch();
      List<FieldVector> vectors = Batches.moved(rows.getFieldVectors(), allocator);
      buffer.add(new VectorSchemaRoot(rows.getSchema(), vectors, rows.getRowCount()));
      return true;
    }

    /** The next batch, which the caller closes; null at the end. */
    VectorSchemaRoot take() throws IOException {
      if (filling != null) {
        Workers.end(filling);
        filling = null;
      }
      if (buffer.isEmpty()) {
        read();
      }
      long rows = Math.min(uncountedRows, rowsRead - rowsCounted);
      uncountedRows -= rows;
      progress.add(rows, bytesRead - bytesCounted);
      rowsCounted = rowsRead;
      bytesCounted = bytesRead;
      return buffer.poll();
    }

    private void closeStream() throws IOException {
      BatchStream open = stream;
      stream = null;
      if (open != null) {
        open.close();
      }
    }

    @Override
    public void close() throws IOException {
      if (filling != null) {
        Workers.settle(filling);
      }
      buffer.forEach(VectorSchemaRoot::close);
      Closing.all(this::closeStream, own);
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  private void release() {
    if (batch != null) {
      batch.close();
      batch = null;
    }
  }

  @Override
  public void close() throws IOException {
    closed = true;
    release();
    List<Reader> open = List.copyOf(readers);
    readers.clear();
    Closing.all(open);
  }
}
