package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.parallel.RunReader;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSink;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Drops rows that cannot be among the first of their partition, before they are sorted. Further
 * rows may remain. The rows of a partition stay in their order.
 *
 * <p>If the input has runs, each drops what it can, with the bounds that earlier runs have left.
 * The rest is divided by the hashes of the partitions, and each such share is a run of the result.
 */
public final class PartitionTopRows extends ColumnRows {

  private final Rows from;
  private final Schema schema;
  private final List<SortKey> partition;
  private final List<SortKey> order;
  private final Top top;
  private final GroupResources resources;
  private final long shareBytes;
  private final DictionaryResults results = new DictionaryResults();

  /** Null before the first batch. */
  private PartitionTops tops;

  /** Null unless the rows come in runs. */
  private Partitions shares;

  /** The bounds of finished runs, for later ones. */
  private final Queue<PartitionTops> idle = new ConcurrentLinkedQueue<>();

  private boolean ended;

  /**
   * How many rows of each partition are wanted, with those that tie with them.
   *
   * @param distinct whether equal rows count once, as for {@code dense_rank}
   */
  public record Top(int count, boolean distinct) {
    /** Each partition takes a word for each wanted row. */
    public static final int MAX_COUNT = 128;
  }

  /**
   * @param order not empty
   */
  public PartitionTopRows(
      Rows from, List<SortKey> partition, List<SortKey> order, Top top, GroupResources resources) {
    super(resources.allocator());
    this.from = from;
    this.schema = Batches.schema(from.columns());
    this.partition = partition;
    this.order = order;
    this.top = top;
    this.resources = resources;
    this.shareBytes = resources.threshold().bytes() / 8;
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  private PartitionTops newTops() {
    return new PartitionTops(columns(), partition, order, top, shareBytes, resources.allocator());
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    tops = tops == null ? newTops() : tops;
    while (!ended) {
      boolean passes = tops.passesAll();
      ended = !from.next();
      if (passes) {
        return ended ? null : from.columnBatch(memory);
      }
      boolean due = ended || tops.add(from.columnBatch(memory));
      memory.release();
      if (due) {
        try (Block rows = tops.take()) {
          if (rows.rows() > 0) {
            return new ColumnBatch(schema, rows.open(memory), rows.rows(), results);
          }
        }
      }
    }
    return null;
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    long limit = resources.threshold().bytes();
    Optional<RunSource> input = RunStages.within(limit, from);
    if (input.isEmpty()) {
      return input;
    }
    long rowCount = input.get().rowCount();
    shares = new Partitions(from.columns(), PartitionedStates.bitsFor(rowCount / 4), resources);
    try (RunReader<Thinned> reader =
        new RunReader<>(
                input.get(),
                () -> new Thinned(rowCount),
                Thinned::finish,
                RunStages.affordable(resources.workers(), limit),
                resources.read().cancellation())
            .within(() -> Reserved.headroom(resources.allocator()), Thinned::sizeBytes)) {
      for (Thinned next; (next = reader.next()) != null; ) {
        try (Thinned run = next) {
          while (!run.chunks.isEmpty()) {
            shares.add(run.chunks.remove());
          }
        }
        if (shares.due(limit / 3)) {
          shares.flush();
        }
      }
    }
    closeIdle();
    shares.finish();
    return Optional.of(
        new RunSource() {
          private int next;

          @Override
          public Run next() {
            int share = next++;
            return share >= shares.count() ? null : sink -> give(share, sink);
          }

          @Override
          public long rowCount() {
            return rowCount;
          }
        });
  }

  /** The rows that one run keeps. */
  private final class Thinned extends RunSink {
    private final Deque<Chunk> chunks = new ArrayDeque<>();
    private final long allRows;

    /** Null unless it is taking rows. */
    private PartitionTops kept;

    Thinned(long allRows) {
      this.allRows = allRows;
    }

    @Override
    public void addColumns(ColumnBatch piece) {
      kept = kept != null ? kept : Objects.requireNonNullElseGet(idle.poll(), () -> newTops());
      kept.add(piece);
      if (kept.isLarge()) {
        scatter();
      }
      kept.giveUpUnlessThinning(allRows);
    }

    void finish() {
      if (kept != null) {
        scatter();
        idle.add(kept);
        kept = null;
      }
    }

    long sizeBytes() {
      return chunks.stream().mapToLong(Chunk::sizeBytes).sum();
    }

    private void scatter() {
      try (Block rows = kept.take()) {
        if (rows.rows() > 0) {
          int[] keys = partition.stream().mapToInt(SortKey::column).toArray();
          List<DataType> types = Arrays.stream(keys).mapToObj(rows.types()::get).toList();
          chunks.add(new Chunk.Maker(types, shares.bits()).of(rows, keys, resources.allocator()));
        }
      }
    }

    @Override
    public void close() {
      if (kept != null) {
        kept.close();
        kept = null;
      }
      chunks.forEach(Chunk::close);
      chunks.clear();
    }
  }

  private void closeIdle() {
    while (!idle.isEmpty()) {
      idle.remove().close();
    }
  }

  private void give(int share, BatchSink sink) throws IOException {
    try (PartitionTops kept = newTops()) {
      DictionaryResults own = new DictionaryResults();
      shares.read(
          share,
          (columns, rows) -> {
            if (kept.add(new ColumnBatch(schema, columns, rows, own))) {
              give(kept, sink);
            }
          });
      give(kept, sink);
    }
  }

  private void give(PartitionTops kept, BatchSink sink) throws IOException {
    try (Block rows = kept.take()) {
      rows.giveTo(
          sink, schema, 0, rows.rows(), Threshold.SCAN_BATCH_ROWS.size(), resources.allocator());
    }
  }

  @Override
  public void close() throws IOException {
    Closing.all(
        Stream.<AutoCloseable>of(memory, tops, this::closeIdle, shares, from)
            .filter(Objects::nonNull)
            .toList());
  }
}
