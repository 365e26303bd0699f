package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.PartStreams;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * All rows of parts, each in the order of some keys, merged to that order. The workers read the
 * parts ahead, and merge ranges of keys. Equal rows stay in the order of the parts.
 */
public final class MergedPartRows extends BlockRows {
  private final PartStreams parts;

  private final RunMerge merge;

  /** The parts are taken over. */
  public MergedPartRows(
      PartStreams parts,
      List<OutputColumn> columns,
      List<SortKey> keys,
      SortRows.Resources resources,
      ReadProgress counter) {
    super(columns, resources.allocator());
    this.parts = parts;
    List<SortedRun> runs = new ArrayList<>();
    for (BatchStream stream : parts.streams()) {
      Rows part = new ScanRows(columns, stream, counter, resources.allocator());
      runs.add(new SortedRun(() -> part.next() ? Block.copyOf(part, resources.allocator()) : null));
    }
    this.merge =
        new RunMerge(
            runs,
            new BlockSorter(columns(), keys, Long.MAX_VALUE, memory.allocator()),
            SortSizes.of(resources.threshold().bytes(), Long.MAX_VALUE),
            resources.workers(),
            resources.cancellation());
  }

  @Override
  Block nextBlock() throws IOException {
    return merge.next();
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) {
    return Optional.of(
        merge.asRuns(schema, 2 * Threshold.SCAN_BATCH_ROWS.size(), parts.report(0).rowsChosen()));
  }

  @Override
  public void close() throws IOException {
    Closing.all(this::release, merge, parts);
  }
}
