package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.PartStreams;
import io.coppice.parts.scan.Scan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * All rows of parts, each in the order of some keys, merged to that order. The workers read the
 * parts ahead, and merge ranges of keys. Equal rows stay in the order of the parts.
 */
public final class MergedPartRows extends ColumnRows {
  private final PartStreams parts;
  private final List<OutputColumn> columns;
  private final Schema schema;
  private final RunMerge merge;

  private final DictionaryResults results = new DictionaryResults();

  /** The parts are taken over. */
  public MergedPartRows(
      PartStreams parts,
      List<OutputColumn> columns,
      List<SortKey> keys,
      SortRows.Resources resources,
      ReadProgress counter) {
    super(resources.allocator());
    this.parts = parts;
    this.columns = List.copyOf(columns);
    this.schema = Batches.schema(columns);

    List<SortedRun> runs = new ArrayList<>();
    for (BatchStream stream : parts.streams()) {
      Rows part = new ScanRows(columns, stream, counter);
      runs.add(
          new SortedRun(
              () ->
                  part.next()
                      ? new Block(
                          Block.moved(part.batch().getFieldVectors(), memory.allocator()),
                          part.batchRows())
                      : null));
    }
    this.merge =
        new RunMerge(
            runs,
            new BlockSorter(this.columns, keys, Long.MAX_VALUE, memory.allocator()),
            SortSizes.of(resources.threshold().bytes(), Long.MAX_VALUE),
            resources.workers(),
            resources.cancellation());
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  ColumnBatch nextBatch() throws IOException {
    Block block = merge.next();
    if (block == null) {
      return null;
    }
    block.vectors().forEach(memory::own);
    return new ColumnBatch(
        schema, BatchColumn.of(block.vectors(), block.rows(), memory), block.rows(), results);
  }

  @Override
  public Optional<RunSource> runs(int maxBatches) {
    return Optional.of(
        merge.asRuns(schema, 2 * Scan.DEFAULT_BATCH_ROWS, parts.report(0).rowsChosen()));
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, merge, parts);
  }
}
