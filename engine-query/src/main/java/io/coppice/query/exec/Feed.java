package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.parallel.RunReader;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Runs;
import io.coppice.parts.scan.ScanReport;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Rows that are all wanted at once, so that the threads of a scan may compute them ahead. */
public final class Feed implements AutoCloseable {
  /** One of the two is null. */
  private final Rows rows;

  private final Runs<Collected> runs;
  private final ReadProgress read;

  /** What is left of the present run. */
  private final Deque<Block> taken = new ArrayDeque<>();

  /** Null unless the rows are those of a chain's runs. */
  private RunReader<Collected> reader;

  /** Null unless it may read a chain's runs. */
  private GroupResources resources;

  private boolean asked;
  private long rowCount;

  private long rowsExpected;
  private ScanReport counted;
  private boolean closed;

  private Feed(Rows rows, Runs<Collected> runs, ReadProgress read) {
    this.rows = rows;
    this.runs = runs;
    this.read = read;
  }

  /** The rows of a chain, which is taken over. */
  public static Feed of(Rows rows, ReadProgress read) {
    return new Feed(rows, null, read);
  }

  /** The rows of a chain, which is taken over. If it has runs, the workers compute them. */
  public static Feed of(Rows rows, GroupResources resources) {
    Feed feed = new Feed(rows, null, resources.read());
    feed.resources = resources;
    return feed;
  }

  /** The rows of a scan's runs, which are taken over. */
  public static Feed of(Runs<Collected> runs, ReadProgress read) {
    return new Feed(null, runs, read);
  }

  /** The rows of one run. */
  public static final class Collected implements BatchSink {

    private final List<DataType> types;
    private final BufferAllocator allocator;
    private final Deque<Block> blocks = new ArrayDeque<>();
    private final RowBuffer open;

    public Collected(List<OutputColumn> columns, BufferAllocator allocator) {
      this.types = Batches.types(columns);
      this.allocator = allocator;
      this.open = new RowBuffer(columns, allocator);
    }

    @Override
    public boolean takesColumns() {
      return true;
    }

    @Override
    public void add(VectorSchemaRoot batch) {
      try (BatchMemory memory = BatchMemory.ofVectors()) {
        open.append(ColumnBatch.of(batch, memory).columns(), batch.getRowCount());
      }
      endBatch();
    }

    @Override
    public void addColumns(ColumnBatch piece) {
      if (Threshold.SORT_WHOLE_PIECE_ROWS.isReachedBy(piece.rows())) {
        endBatch();
        blocks.add(Block.copyOf(types, piece.columns(), 0, piece.rows()).countedBy(allocator));
        return;
      }
      open.append(piece.columns(), piece.rows());
      // A join may make any number of rows of a batch.
      if (Threshold.SCAN_BATCH_ROWS.isReachedBy(open.rows())) {
        endBatch();
      }
    }

    @Override
    public void endBatch() {
      if (open.rows() > 0) {

        blocks.add(open.take());
      }
    }

    private long sizeBytes() {
      return blocks.stream().mapToLong(Block::heapBytes).sum();
    }

    @Override
    public void close() {
      open.close();
      blocks.forEach(Block::close);
      blocks.clear();
    }
  }

  /**
   * Whether the rows of a chain come in runs. The first call may do the work that precedes the
   * first row.
   */
  boolean divides() throws IOException {
    if (!asked && resources != null) {
      asked = true;
      Optional<RunSource> source = RunStages.within(resources.threshold().bytes(), rows);
      if (source.isPresent()) {
        List<OutputColumn> columns = rows.columns();
        rowCount = source.get().rowCount();
        reader =
            new RunReader<>(
                    source.get(),
                    () -> new Collected(columns, resources.allocator()),
                    Collected::endBatch,
                    RunStages.affordable(resources.workers(), resources.threshold().bytes()),
                    read.cancellation())
                .startingSlowly()
                .within(() -> Reserved.headroom(resources.allocator()), Collected::sizeBytes);
      }
    }
    return reader != null;
  }

  /** About how many rows it has, if it {@link #divides}. */
  long rowCount() {
    return rowCount;
  }

  /** The next rows, which the caller closes; null at the end. */
  Block take(BufferAllocator allocator) throws IOException {
    if (runs != null || divides()) {
      return nextCollected();
    }
    read.refuseIfCancelled();
    while (rows.next()) {
      if (rows.batchRows() > 0) {
        return Block.copyOf(rows, allocator);
      }
    }
    return null;
  }

  private Block nextCollected() throws IOException {
    while (taken.isEmpty()) {
      ScanReport before = runs == null || counted != null ? counted : runs.report();
      try (Collected run = runs == null ? reader.next() : runs.next().orElse(null)) {
        if (run == null) {
          return null;
        }
        taken.addAll(run.blocks);
        run.blocks.clear();
      }
      if (runs != null) {
        counted = runs.report();
        read.expect(counted.rowsChosen() - rowsExpected);
        rowsExpected = counted.rowsChosen();
        read.add(
            counted.rowsRead() - before.rowsRead(),
            counted.uncompressedBytes() - before.uncompressedBytes());
      }
    }
    return taken.remove();
  }

  /** Its rows as a chain, which takes it over. */
  public Rows asRows(List<OutputColumn> columns, BufferAllocator allocator) {
    return new BlockRows(columns, allocator) {
      @Override
      Block nextBlock() throws IOException {
        return take(allocator);
      }

      @Override
      public void close() throws IOException {
        release();
        Feed.this.close();
      }
    };
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      taken.forEach(Block::close);

      Closing.all(Stream.<AutoCloseable>of(reader, rows, runs).filter(Objects::nonNull).toList());
    }
  }
}
