package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.Compactor;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The right side of a hash join. The statement's thread builds it, and then any thread may probe
 * it. Behind its rows stands one of default values, the partner of rows that have none. A side that
 * is too large for the memory is {@linkplain #spilled split into partitions} on disk.
 */
public final class JoinTable implements AutoCloseable {
  /** The hash tables of more rows would not fit in arrays. */
  private static final int MAX_ROWS = 1 << 29;

  /** Rows that are still too many after so many splits have few different keys. */
  private static final int MAX_LEVELS = 4;

  /** Strings of one column must stay below 2 GiB. */
  private static final long MAX_STRING_BYTES = 1L << 30;

  private static final long MAX_COMPACTED_BYTES = 16 << 20;
  private static final int PIECE_ROWS = 1 << 16;

  private final JoinSpec spec;
  private final Map<Integer, Optional<CompactColumn>> compacted = new ConcurrentHashMap<>();
  private final GroupResources resources;
  private final int level;
  private final Feed feed;
  private final Limits limits;
  private final Workers workers;
  private final ReadProgress read;
  private final BufferAllocator allocator;
  private final Reserved reserved;
  private SpillFiles files;
  private JoinPartitions spilled;
  private long rowsRead;
  private long bytesRead;

  /** The size of each column that may hold strings. */
  private final long[] stringBytes;

  private Block block;
  private long rowBytes;
  private JoinIndex index;
  private final GuardedKeys guarded;

  /** In place of {@link #index} for ASOF. */
  private AsofIndex asof;

  /** The values of {@code max_rows_in_join} and {@code max_bytes_in_join}; 0 for no limit. */
  public record Limits(long rows, long bytes) {}

  /**
   * @param feed the stored columns; taken over
   */
  public JoinTable(JoinSpec spec, Feed feed, Limits limits, GroupResources resources) {
    this(spec, new GuardedKeys(spec), feed, limits, resources, 0);
  }

  private JoinTable(
      JoinSpec spec,
      GuardedKeys guarded,
      Feed feed,
      Limits limits,
      GroupResources resources,
      int level) {
    this.guarded = guarded;
    this.resources = resources;
    this.level = level;
    this.stringBytes = new long[spec.stored().size()];
    this.spec = spec;
    this.feed = feed;
    this.limits = limits;
    this.workers = resources.workers();
    this.read = resources.read();
    this.allocator = resources.allocator();
    this.reserved = new Reserved(allocator, "JOIN");
  }

  public JoinSpec spec() {
    return spec;
  }

  /** The further keys, which are added before the table is built. */
  public GuardedKeys guardedKeys() {
    return guarded;
  }

  /**
   * Reads the right side, unless that has been done.
   *
   * @throws EngineException MEMORY_LIMIT_EXCEEDED, SET_SIZE_LIMIT_EXCEEDED
   */
  public void build() throws IOException {
    if (block != null || spilled != null) {
      return;
    }
    try (Slice all = new Slice()) {
      for (Block next; (next = feed.take(allocator)) != null; ) {
        try (Block some = next) {
          add(some, all);
        }
      }
      feed.close();
      if (spilled != null) {
        spilled.finish();
        return;
      }
      all.add(Block.defaults(Batches.types(spec.stored())), 0, 1);
      block = all.join(spec.stored(), workers, allocator);
      rowBytes = block.rowBytes();
    }
    reserved.growTo(indexBytes(rows()));
    if (spec.closest().isPresent()) {
      asof = new AsofIndex(spec, block, rows(), resources);
    } else if (!spec.keys().isEmpty()) {
      index =
          new JoinIndex(
              JoinKeys.ofRight(spec, block, new BatchMemory(allocator)),
              rows(),
              workers,
              read.cancellation());
      if (!guarded.isEmpty() && !index.unique()) {
        guarded.build(block, rows(), resources);
      }
    }
  }

  private void add(Block some, Slice all) {
    rowsRead += some.rows();
    bytesRead += some.sizeBytes();
    for (int i = 0; i < stringBytes.length; i++) {
      DataType type = some.types().get(i).bare();
      stringBytes[i] +=
          TypePredicates.heldAsLongs(type) || type.isFloat() ? 0 : some.column(i).flatBytes();
    }
    if (spilled == null && mustSpill()) {
      files = resources.files().get();
      spilled = partitionsOf(spec.stored());
      all.moveTo((held, from, to) -> spill(held));
    }
    check();
    if (spilled == null) {
      all.add(some, 0, some.rows());
    } else {
      spill(some);
    }
  }

  private void spill(Block rows) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      spilled.add(rows, JoinKeys.ofRight(spec, rows, memory));
    }
  }

  private long indexBytes(long rowCount) {
    return JoinIndex.heapBytes(rowCount) * (guarded.isEmpty() ? 1 : 2);
  }

  private boolean mustSpill() {
    if (spec.keys().isEmpty() || level == MAX_LEVELS) {
      return false;
    }
    long longestStrings = Arrays.stream(stringBytes).max().orElse(0);
    long indexBytes = indexBytes(Math.min(rowsRead, MAX_ROWS));
    // The rows are there twice while they are put together.

    return rowsRead > MAX_ROWS
        || longestStrings > MAX_STRING_BYTES
        || resources.threshold().exceeded(2 * bytesRead + indexBytes)
            && (level == 0 || Threshold.SPILL_SPLIT_BYTES.isExceededBy(2 * bytesRead + indexBytes));
  }

  /** The partitions of a table that did not fit in memory. Its other methods are of no use then. */
  Optional<JoinPartitions> spilled() {
    return Optional.ofNullable(spilled);
  }

  /** Whether it has been built, and did not fit in memory. */
  public boolean hasSpilled() {
    return spilled != null;
  }

  /** Empty partitions that split rows as this table's are split. The caller closes them. */
  JoinPartitions partitionsOf(List<OutputColumn> columns) {
    return new JoinPartitions(columns, level, files, resources);
  }

  /** The table of one partition, whose rows are taken over. */
  JoinTable ofPartition(Rows rows) {
    return new JoinTable(
        spec, guarded.copy(), Feed.of(rows, read), new Limits(0, 0), resources, level + 1);
  }

  private void check() {
    if (limits.rows() > 0 && rowsRead > limits.rows()
        || limits.bytes() > 0 && bytesRead > limits.bytes()) {
      throw new EngineException(
          ErrorCode.SET_SIZE_LIMIT_EXCEEDED,
          "JOIN: the side that is held in memory exceeds max_rows_in_join or"
              + " max_bytes_in_join; filter that side (usually the smaller or the right one), or"
              + " raise these settings");
    }
    if (spilled == null && rowsRead > MAX_ROWS) {
      throw EngineException.of(
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          "JOIN: the side that is held in memory has more than %d rows; filter that side (usually the smaller or the right one)",
          MAX_ROWS);
    }
  }

  /** How many rows there are, which is the number of the row of default values. */
  public int rows() {
    return block.rows() - 1;
  }

  long rowBytes() {
    return rowBytes;
  }

  /** The row with the least or the greatest value of a column. There must be a row. */
  public int extreme(int column, boolean greatest) {
    RowKeys values = new RowKeys(block, List.of(new SortKey(column, greatest, false)));
    int[] candidates =
        asof != null && spec.keys().stream().anyMatch(key -> key.right() == column)
            ? asof.firstRows()
            : null;
    int count = candidates == null ? rows() : candidates.length;
    int[] best = new int[(count + PIECE_ROWS - 1) / PIECE_ROWS];
    resources
        .threads()
        .forEach(
            best.length,
            piece ->
                best[piece] =
                    first(
                        values,
                        candidates,
                        piece * PIECE_ROWS,
                        Math.min(count, (piece + 1) * PIECE_ROWS)));
    return best.length == 0 ? 0 : first(values, best, 0, best.length);
  }

  /** The first in an order of the rows [from, to), or of those at these places of a list. */
  private static int first(RowKeys order, int[] rows, int from, int to) {
    int best = rows == null ? from : rows[from];
    for (int at = from + 1; at < to; at++) {
      int row = rows == null ? at : rows[at];
      best = order.compare(0, row, order, best) < 0 ? row : best;
    }
    return best;
  }

  /** A column. Its last row is that of default values. */
  public CompactColumn column(int column) {
    return block.column(column);
  }

  /** Some rows of a column, as a type that may add Nullable to the column's. */
  BatchColumn pick(int column, Selection rows, DataType type, BatchMemory memory) {
    Optional<CompactColumn> compact = compacted.computeIfAbsent(column, this::compact);
    return compact.isPresent()
        ? compact.get().pick(rows, type, memory)
        : block.column(column).open(type, memory).pick(rows);
  }

  /**
   * The narrowest copy of a small column. It stays in a core's cache, and strings that repeat get
   * codes.
   */
  private Optional<CompactColumn> compact(int number) {
    CompactColumn column = block.column(number);
    Values values = column.values();
    boolean pays =
        column.dictionary() == null
            && (values instanceof Values.Longs || values instanceof Values.Strings)
            && column.flatBytes()
                <= Math.min(MAX_COMPACTED_BYTES, resources.threshold().bytes() / 64);
    return pays ? Optional.of(new Compactor().withoutRuns(values)) : Optional.empty();
  }

  /**
   * Puts the first partner of each row into {@code first}, or {@link JoinIndex#NONE}. For ASOF it
   * is the number of the row's keys, until {@link #findClosest}.
   */
  void find(JoinKeys probe, int rows, int[] first, Workers threads) throws IOException {
    if (asof != null) {
      asof.findKeys(probe, rows, first, threads);
    } else if (index == null) {
      Arrays.fill(first, 0, rows, rows() == 0 ? JoinIndex.NONE : 0);
    } else {
      index.find(probe, rows, first, threads);
    }
  }

  /** Whether a left row has one partner at most. */
  boolean unique() {
    return asof != null || (index != null && index.unique());
  }

  /** Whether no more than so many rows have the same keys. */
  boolean hasChainsOfAtMost(int rowCount) {
    return index == null ? rows() <= rowCount : index.hasChainsOfAtMost(rowCount);
  }

  /** The next row with the same keys, or {@link JoinIndex#NONE}. */
  int next(int row) {
    return index != null ? index.next(row) : row + 1 < rows() ? row + 1 : JoinIndex.NONE;
  }

  /**
   * Turns what {@link #find} gave into the closest partners, by the left side of the inequality.
   */
  void findClosest(BatchColumn left, int[] found) {
    asof.findClosest(left, found);
  }

  @Override
  public void close() throws IOException {
    if (block != null) {
      block.close();
    }
    Closing.all(
        Stream.<AutoCloseable>of(asof, guarded, reserved, feed, spilled, files)
            .filter(Objects::nonNull)
            .toList());
  }
}
