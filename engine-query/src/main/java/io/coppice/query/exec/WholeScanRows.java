package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.Runs;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** A scan whose rows are all wanted. It always has runs, however small it is. */
public final class WholeScanRows extends ColumnRows {
  private final List<OutputColumn> columns;
  private final Runs<?> scan;
  private final ReadProgress.OfScan progress;

  private WholeScanRows(List<OutputColumn> columns, Runs<?> scan, GroupResources resources) {
    super(resources.allocator());
    this.columns = columns;
    this.scan = scan;
    this.progress = new ReadProgress.OfScan(resources.read());
  }

  /** The rows of a scan, which is taken over. Its own sinks are not used. */
  public static Rows of(List<OutputColumn> columns, Runs<?> scan, GroupResources resources) {
    return new RunRows(
        new WholeScanRows(columns, scan, resources),
        false,
        resources.workers(),
        resources.read(),
        resources.allocator());
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public long unreadRowCount() {
    return scan.report().rowsCounted();
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    return Optional.of(scan.asSource(request, () -> progress.count(scan.report())));
  }

  @Override
  protected ColumnBatch nextBatch() {
    throw new IllegalStateException("RunRows makes the batches of these runs");
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, scan);
  }
}
