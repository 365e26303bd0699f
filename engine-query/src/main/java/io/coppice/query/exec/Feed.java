package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.Compactor;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.parallel.RunReader;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Runs;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Rows that are all wanted at once, so that the threads of a scan may compute them ahead. */
public final class Feed implements AutoCloseable {
  /** Closes the rows, or the runs of a scan. */
  private final AutoCloseable input;

  /** Null if the feed was made of a scan's runs. */
  private final Rows rows;

  /** Null unless the rows come in runs. */
  private CollectedRuns runs;

  private boolean mayEndEarly = true;

  private final ReadProgress read;

  /** What is left of the present run. */
  private final Deque<Block> taken = new ArrayDeque<>();

  /** Null unless the rows are those of a chain's runs. */
  private RunReader<Collected> reader;

  /** Null unless it may read a chain's runs. */
  private GroupResources resources;

  private boolean asked;
  private long rowCount;

  private boolean closed;

  private interface CollectedRuns {
    /** Null at the end. */
    Collected next() throws IOException;
  }

  private Feed(Rows rows, AutoCloseable input, ReadProgress read) {
    this.rows = rows;
    this.input = input;
    this.read = read;
  }

  /** The rows of a chain, which is taken over. */
  public static Feed of(Rows rows, ReadProgress read) {
    return new Feed(rows, rows, read);
  }

  /** The rows of a chain, which is taken over. If it has runs, the workers compute them. */
  public static Feed of(Rows rows, GroupResources resources) {
    Feed feed = new Feed(rows, rows, resources.read());
    feed.resources = resources;
    return feed;
  }

  /** As {@link #of(Rows, GroupResources)}, for a reader that never ends early. */
  public static Feed ofAll(Rows rows, GroupResources resources) {
    Feed feed = of(rows, resources);
    feed.mayEndEarly = false;
    return feed;
  }

  /**
   * The rows of a scan's runs, which are taken over.
   *
   * @deprecated use {@link #ofAll}
   */
  @Deprecated
  public static Feed of(Runs<Collected> runs, ReadProgress read) {
    Feed feed = new Feed(null, runs, read);
    ReadProgress.OfScan progress = new ReadProgress.OfScan(read);
    feed.runs =
        () -> {
          progress.count(runs.report());
          return runs.next().orElse(null);
        };
    return feed;
  }

  /** The rows of one run. */
  public static final class Collected implements BatchSink {
    private static final int MIN_ROWS_OF_CODE = 8;

    private final List<DataType> types;
    private final BufferAllocator allocator;
    private final Deque<Block> blocks = new ArrayDeque<>();
    private final RowBuffer open;

    /** For each column, what gives codes to its strings; null once they have proved to differ. */
    private final Compactor[] coders;

    public Collected(List<OutputColumn> columns, BufferAllocator allocator) {
      this.types = Batches.types(columns);
      this.allocator = allocator;
      this.open = new RowBuffer(columns, allocator);
      this.coders = new Compactor[types.size()];
    }

    /** Codes take less memory than strings that repeat, and a probe misses the cache less often. */
    private Collected codingStringsIf(boolean wanted) {
      Arrays.setAll(
          coders, i -> wanted && types.get(i).bare() == PlainType.STRING ? new Compactor() : null);
      return this;
    }

    private Block copy(ColumnBatch piece) {
      List<CompactColumn> copies = new ArrayList<>();
      for (int i = 0; i < coders.length; i++) {
        CompactColumn copy =
            CompactColumn.copyOf(piece.columns().get(i), types.get(i), 0, piece.rows());
        if (coders[i] != null && copy.dictionary() == null) {
          CompactColumn coded = coders[i].withoutRuns(copy.values());
          if (coded.dictionary() != null
              && coded.dictionary().size() <= piece.rows() / MIN_ROWS_OF_CODE) {
            copy =
                CompactColumn.copyOf(
                    coded.open(types.get(i), BatchMemory.ofVectors()),
                    types.get(i),
                    0,
                    piece.rows());
          } else {
            coders[i] = null;
          }
        }
        copies.add(copy);
      }
      return new Block(types, copies, piece.rows());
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
        blocks.add(copy(piece).countedBy(allocator));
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
        boolean large = !mayEndEarly && Threshold.JOIN_CODED_ROWS.isExceededBy(rowCount);
        reader =
            new RunReader<>(
                    source.get(),
                    () -> new Collected(columns, resources.allocator()).codingStringsIf(large),
                    Collected::endBatch,
                    RunStages.affordable(resources.workers(), resources.threshold().bytes()),
                    read.cancellation())
                .within(() -> Reserved.headroom(resources.allocator()), Collected::sizeBytes);
        runs = (mayEndEarly ? reader.startingSlowly() : reader)::next;
      }
    }
    return runs != null;
  }

  /** About how many rows it has, if it {@link #divides}. */
  long rowCount() {
    return rowCount;
  }

  /** The next rows, which the caller closes; null at the end. */
  Block take(BufferAllocator allocator) throws IOException {
    if (divides()) {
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
      try (Collected run = runs.next()) {
        if (run == null) {
          return null;
        }
        taken.addAll(run.blocks);
        run.blocks.clear();
      }
    }
    return taken.remove();
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      taken.forEach(Block::close);

      Closing.all(Stream.<AutoCloseable>of(reader, input).filter(Objects::nonNull).toList());
    }
  }
}
