package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.language.type.DataType;
import io.coppice.merge.run.KeyRanges.Range;
import io.coppice.parts.parallel.CompactBatch;
import io.coppice.parts.parallel.RunRequest;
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

/**
 * The rows of key ranges, one range after another. Other threads read the next ranges into buffers.
 * A range that outgrows its buffer is finished by the caller, and so are all when memory is short.
 */
public final class RangeRows extends ColumnRows {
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

  private final DictionaryResults results = new DictionaryResults();
  private boolean hasGiven;

  /** The present batch if it is from a buffer, and else null. */
  private CompactBatch buffered;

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
    super(allocator);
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
  public Optional<RunSource> runs(RunRequest request) {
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
          BatchMemory lent = new BatchMemory(allocator)) {
        for (ColumnBatch batch; !sink.full() && (batch = stream.nextColumns(lent)) != null; ) {
          progress.cancellation().check();
          sink.addColumns(batch);
          sink.endBatch();
          lent.release();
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
  protected ColumnBatch nextBatch() throws IOException {
    // A query that is content with one batch reads nothing ahead.
    if (hasGiven && ahead < 0 && !readers.isEmpty()) {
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
      ColumnBatch batch = readers.getFirst().take();
      if (batch != null) {
        hasGiven = true;
        return batch;
      }
      memory.release();
      readers.removeFirst().close();
    }
    return null;
  }

  /**
   * Reading ahead may take a quarter of the free memory. Half of that is for the open parts, whose
   * need is estimated from a range that was begun, and half is for the buffers.
   */
  private void planMemory(Reader sample) {
    long half = Math.max(0, Math.min(allocator.getHeadroom(), Heap.limitBytes())) / 8;
    long partBytes = sample.own.getPeakMemoryAllocation() / sample.range.granules().size() + 1;
    int mostParts = ranges.stream().mapToInt(range -> range.granules().size()).max().orElseThrow();
    ahead = workers.several() ? (int) Math.min(workers.threads(), half / partBytes / mostParts) : 0;
    bufferBytes = Math.min(MAX_BUFFER_BYTES, half / (ahead + 1));
  }

  /** One range. It belongs to the thread that fills it, and then to the caller. */
  private final class Reader implements AutoCloseable {
    private final Range range;
    private final BufferAllocator own = allocator.newChildAllocator("range", 0, Long.MAX_VALUE);
    private final Deque<CompactBatch> buffer = new ArrayDeque<>();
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
      List<DataType> types = columns.stream().map(OutputColumn::type).toList();
      try (BatchMemory lent = new BatchMemory(own)) {
        long bytes = 0;
        for (ColumnBatch batch; !closed && bytes < bufferBytes && (batch = read(lent)) != null; ) {
          progress.cancellation().check();
          CompactBatch copy = new CompactBatch(batch.schema(), types, allocator);
          copy.add(batch);
          copy.finish(batch.rows());
          buffer.add(copy);
          bytes += copy.sizeBytes();
          lent.release();
        }
      }
      return this;
    }

    /** The next batch of the stream; null at the end. */
    private ColumnBatch read(BatchMemory lent) throws IOException {
      if (ended) {
        return null;
      }
      if (stream == null) {
        stream = opener.open(range, own);
      }
      ColumnBatch batch = stream.nextColumns(lent);
      ended = batch == null;
      rowsRead = stream.report().rowsRead();
      bytesRead = stream.report().uncompressedBytes();
      if (ended) {
        closeStream();
      }
      return batch;
    }

    /** The next batch; null at the end. */
    ColumnBatch take() throws IOException {
      if (filling != null) {
        Workers.end(filling);
        filling = null;
      }
      buffered = buffer.poll();
      ColumnBatch batch = buffered != null ? buffered.open(memory, results) : read(memory);
      long rows = Math.min(uncountedRows, rowsRead - rowsCounted);
      uncountedRows -= rows;
      progress.add(rows, bytesRead - bytesCounted);
      rowsCounted = rowsRead;
      bytesCounted = bytesRead;
      return batch;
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
      buffer.forEach(CompactBatch::close);
      Closing.all(this::closeStream, own);
    }
  }

  private void release() {
    if (buffered != null) {
      buffered.close();
      buffered = null;
    }
  }

  @Override
  public void close() throws IOException {
    closed = true;
    memory.close();
    release();
    List<Reader> open = List.copyOf(readers);
    readers.clear();
    Closing.all(open);
  }
}
