package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.RunSink;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * The batches of a run, each ordered by partitions. A run waits until those before it are taken,
 * and a function may make rows of any size. So what is beyond its share of the memory waits on
 * disk.
 */
final class ScatteredRows extends RunSink {

  private final Grouping grouping;
  private final Optional<Subtotals> subtotals;
  private final int bits;
  private final Deque<Chunk.Maker> makers;
  private final GroupResources resources;
  private final long shareBytes;
  private final long chunkBytes = Heap.batchBytes(Threshold.GROUP_SCATTERED_BYTES.size());

  /** The rows of the present batch. */
  private final RowBuffer inputs;

  private final Deque<Chunk> chunks = new ArrayDeque<>();
  private long heldBytes;

  /** For each batch on disk, where its partitions begin. These batches come behind the others. */
  private final List<int[]> spilled = new ArrayList<>();

  /** Both are null unless batches are on disk. */
  private SpillFiles files;

  private SpillFile file;

  /**
   * @param subtotals present if each row is repeated for grouping sets
   * @param makers shared by the sinks of one aggregation
   * @param limitBytes the memory of the whole aggregation
   */
  ScatteredRows(
      Grouping finest,
      Optional<Subtotals> subtotals,
      int bits,
      Deque<Chunk.Maker> makers,
      long limitBytes,
      GroupResources resources) {
    this.grouping = subtotals.map(Subtotals::all).orElse(finest);
    this.subtotals = subtotals;
    this.bits = bits;
    this.makers = makers;
    this.resources = resources;
    this.shareBytes = Math.max(chunkBytes, limitBytes / 4 / (2L * resources.workers().threads()));
    this.inputs = new RowBuffer(grouping.inputColumns(), resources.allocator());
  }

  @Override
  public void addColumns(ColumnBatch piece) throws IOException {
    if (subtotals.isEmpty()) {
      append(piece);
      return;
    }
    try (Rows repeated = subtotals.get().repeated(piece);
        BatchMemory memory = new BatchMemory(resources.allocator())) {
      while (repeated.next()) {
        append(repeated.columnBatch(memory));
        memory.release();
      }
    }
  }

  /** A piece has too few rows for each partition, so those of a batch are put together. */
  private void append(ColumnBatch piece) {
    try (BatchMemory memory = new BatchMemory(resources.allocator())) {
      List<BatchColumn> columns = grouping.inputs(piece, memory);
      double rowBytes = 1;
      for (BatchColumn column : columns) {
        rowBytes += column.rowBytes();
      }
      int step = (int) Math.max(1, chunkBytes / rowBytes);
      for (int from = 0; from < piece.rows(); from += step) {
        inputs.append(columns, from, Math.min(piece.rows(), from + step));
        // A join may make any number of rows of a batch.
        if (Threshold.SCAN_BATCH_ROWS.isReachedBy(inputs.rows())
            || Threshold.GROUP_SCATTERED_BYTES.isExceededBy(inputs.sizeBytes() * 4 / 3)
            || inputs.sizeBytes() > chunkBytes) {
          endBatch();
        }
      }
    }
  }

  @Override
  public void endBatch() {
    if (inputs.rows() > 0) {
      Chunk.Maker maker = makers.pollFirst();
      maker = maker == null ? new Chunk.Maker(grouping.keyTypes(), bits) : maker;
      try (BatchMemory memory = new BatchMemory(resources.allocator())) {
        keep(maker.of(inputs.lend(memory), grouping.keyPlaces(), resources.allocator()));
      }
      inputs.close();
      makers.addFirst(maker);
    }
  }

  private void keep(Chunk chunk) {
    if (heldBytes < shareBytes) {
      chunks.add(chunk);
      heldBytes += chunk.sizeBytes();
      return;
    }
    try (chunk) {
      files = files == null ? resources.files().get() : files;
      file = file == null ? files.create() : file;
      file.write(chunk.block());
      spilled.add(chunk.starts());
    }
  }

  /** The memory of the finished batches. */
  long sizeBytes() {
    return heldBytes;
  }

  /** Hands the finished batches over. */
  void moveTo(PartitionedStates partitions) throws IOException {
    while (!chunks.isEmpty()) {
      partitions.add(chunks.remove());
    }
    heldBytes = 0;
    if (file != null) {
      file.finish();
      for (int i = 0; i < spilled.size(); i++) {
        partitions.add(new Chunk(file.readBlock(i), spilled.get(i)));
      }
      dropFile();
    }
  }

  private void dropFile() throws IOException {
    SpillFiles used = files;
    files = null;
    file = null;
    spilled.clear();
    if (used != null) {
      used.close();
    }
  }

  @Override
  public void close() {
    inputs.close();
    chunks.forEach(Chunk::close);
    chunks.clear();
    try {
      dropFile();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
