package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Runs;
import io.coppice.parts.scan.Scan;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;

/** The rows of a table's scan. */
public final class ScanRows extends ColumnRows {

  private final List<OutputColumn> columns;
  private final BatchStream stream;
  private final ReadProgress counter;
  private final ReadProgress.OfScan progress;

  /** Null if the scan is a stream only. */
  private Supplier<Runs<BatchSink>> divided;

  /** Null unless the rows come in runs. */
  private Runs<BatchSink> runs;

  private boolean isOutput;

  /** A stream of batches with these columns, which is taken over. */
  public ScanRows(
      List<OutputColumn> columns,
      BatchStream stream,
      ReadProgress counter,
      BufferAllocator allocator) {
    super(allocator);
    this.counter = counter;
    this.progress = new ReadProgress.OfScan(counter);
    this.columns = List.copyOf(columns);
    this.stream = stream;
  }

  /** The rows of a scan with these columns, which can also come in runs. */
  public static ScanRows open(
      List<OutputColumn> columns, Scan scan, ReadProgress counter, BufferAllocator allocator)
      throws IOException {
    Scan.Divisible opened = scan.openDivisible(allocator);
    ScanRows rows = new ScanRows(columns, opened.stream(), counter, allocator);
    rows.divided = opened.runs();
    return rows;
  }

  /** As the other constructor, for a caller that reads only Arrow batches. */
  public ScanRows(List<OutputColumn> columns, BatchStream stream, ReadProgress counter) {
    this(columns, stream, counter, null);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public void markAsOutput() {
    isOutput = true;
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    if (counter.exhausted()) {
      return null;
    }
    ColumnBatch batch = read();
    progress.count(stream.report());
    return batch;
  }

  private ColumnBatch read() throws IOException {
    if (memory.allocator() == null) {
      return stream.next() ? ColumnBatch.of(stream.batch(), memory) : null;
    }
    if (isOutput) {
      return stream.nextOutput(memory);
    }
    // An operator that holds the rows of a whole table takes them in runs.
    return divided != null ? stream.nextLent(memory) : stream.nextColumns(memory);
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (divided == null
        || counter.mayBreak()
        || !Threshold.SCAN_UNDIVIDED_ROWS.isExceededBy(stream.report().rowsChosen())) {
      return Optional.empty();
    }
    runs = divided.get();
    return Optional.of(runs.asSource(request, () -> progress.count(runs.report())));
  }

  @Override
  public void close() throws IOException {
    Closing.all(runs == null ? List.of(memory, stream) : List.of(memory, runs, stream));
  }
}
