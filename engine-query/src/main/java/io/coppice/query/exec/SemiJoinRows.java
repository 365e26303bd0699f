package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.keys.KeyLookup;
import io.coppice.expression.keys.SpilledIn;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NullFlags;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Rows with the value of an {@code IN} whose set did not fit in memory. The rows keep their order
 * and their batches. Confined to one thread.
 */
public final class SemiJoinRows extends ColumnRows {
  /*
   * The set's keys are split into partitions once. The input is taken in rounds, so that a LIMIT
   * can end an endless one. A round writes its batches to a file as they come, and splits their keys
   * with the numbers of their rows. Each pair of partitions is then joined, which sets a bit for each
   * row that is a member. The batches are read back and given with those bits.
   */

  /** Each round reads the whole set, so it takes several rows for each member. */
  private static final int ROUND_ROWS_PER_MEMBER = 4;

  private static final int MIN_ROUND_ROWS = 1 << 16;

  /** The hash table of a partition of so many members stays in the processor's cache. */
  private static final int PARTITION_ROWS = 1 << 17;

  /** The rows that wait to be written to so many partitions take little memory. */
  private static final int FEW_BITS = 8;

  private static final int MAX_BITS = 12;

  /** A hash table may take so much, however low the threshold is. */
  private static final long MIN_TABLE_BYTES = 4 << 20;

  private static final long MAX_TABLE_BYTES = 512 << 20;

  private final Rows from;
  private final List<OutputColumn> columns;
  private final Schema schema;
  private final TypedExpression left;
  private final SpilledIn test;
  private final GroupResources resources;
  private final BufferAllocator allocator;
  private final SpillFiles files;
  private final Reserved reserved;

  private final int partitionBits;

  /** Null until a row may be a member. */
  private KeyPartitions members;

  private FutureTask<Void> splittingMembers;
  private volatile boolean closed;

  /** A bit for each row of the round, which is set if its left side is a member. */
  private long[] found = new long[0];

  /** The rows of the round whose left side is NULL. */
  private final BitSet nulls = new BitSet();

  /** The batches of the round; null before the first. */
  private SpillFile held;

  private int batchesGiven;
  private int rowsGiven;
  private boolean ended;
  private final DictionaryResults results = new DictionaryResults();

  /**
   * @param columns some of the input's, and last the value of the test
   * @param left the left side of the test
   */
  public SemiJoinRows(
      Rows from,
      List<OutputColumn> columns,
      TypedExpression left,
      SpilledIn test,
      GroupResources resources) {
    super(resources.allocator());
    this.from = from;
    this.columns = columns;
    this.schema = Batches.schema(columns);
    this.left = left;
    this.test = test;
    this.resources = resources;
    this.allocator = resources.allocator();
    long affordable = resources.threshold().bytes() / KeyPartitions.AMPLE_BYTES;
    this.partitionBits =
        Math.min(
            Math.min(MAX_BITS, Math.max(FEW_BITS, bitLength(affordable) - 1)),
            Math.max(2, bitLength(test.members().maxCount() / PARTITION_ROWS)));
    this.files = resources.files().get();
    this.reserved = new Reserved(allocator, "IN (SELECT …)");
  }

  private static int bitLength(long number) {
    return Long.SIZE - Long.numberOfLeadingZeros(number);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    while (held == null || batchesGiven == held.batchCount()) {
      if (ended) {
        return null;
      }
      joinRound();
    }
    try (Block read = held.readBlock(batchesGiven++)) {
      int rows = read.rows();
      List<BatchColumn> all = read.open(0, rows, memory);
      all.add(BatchColumn.of(marks(rows), columns.get(all.size()).type(), rows, memory));
      rowsGiven += rows;
      return new ColumnBatch(schema, all, rows, results);
    }
  }

  private Values marks(int rows) {
    boolean[] holds = new boolean[rows];
    long wanted = test.isNegated() ? 0 : 1;
    for (int i = 0, row = rowsGiven; i < rows; i++, row++) {
      holds[i] = (found[row >>> 6] >>> row & 1) == wanted;
    }
    boolean[] isNull = nulls.isEmpty() ? null : new boolean[rows];
    for (int i = 0; isNull != null && i < rows; i++) {
      isNull[i] = nulls.get(rowsGiven + i);
    }
    return NullFlags.column(NullFlags.without(holds, isNull), false).withNulls(isNull);
  }

  private void joinRound() throws IOException {
    if (held != null) {
      held.close();
    }
    held = files.create();
    batchesGiven = 0;
    rowsGiven = 0;
    nulls.clear();
    long wanted = ROUND_ROWS_PER_MEMBER * test.members().maxCount();
    long roundRows = Threshold.SPILL_ROUND_ROWS.cap(Math.max(MIN_ROUND_ROWS, wanted));
    try (KeyPartitions keys = partitions(true)) {
      int rows = 0;
      while (rows < roundRows && !ended) {
        resources.read().refuseIfCancelled();
        ended = !from.next();
        if (!ended) {
          ColumnBatch input = from.columnBatch(memory);
          split(input, rows, keys);
          rows += input.rows();
          memory.release();
        }
      }
      held.finish();
      keys.finish();
      reserved.growTo((rows + nulls.size()) / Byte.SIZE);
      found = Heap.longs(rows / Long.SIZE + 1);
      if (members != null) {
        Workers.end(splittingMembers);
        long available = resources.threshold().bytes();
        Workers workers = resources.workers().atMost(available / (4 * MIN_TABLE_BYTES));
        long tableBytes =
            Math.max(MIN_TABLE_BYTES, Math.min(MAX_TABLE_BYTES, available / 4 / workers.threads()));
        AtomicInteger next = new AtomicInteger();
        workers.each(workers.threads(), thread -> join(keys, next, tableBytes));
      }
    }
  }

  private KeyPartitions partitions(boolean hasRows) {
    return new KeyPartitions(test.hasLongKeys(), hasRows, partitionBits, files, resources);
  }

  private void split(ColumnBatch rows, int firstRow, KeyPartitions to) {
    List<OutputColumn> kept = columns.subList(0, columns.size() - 1);
    List<BatchColumn> all = kept.stream().map(one -> rows.column(one.name())).toList();
    held.write(Block.copyOf(Batches.types(kept), all, 0, rows.rows()));
    Values values =
        Batches.evaluate(List.of(left), rows, memory).get(0).values(left.type()).full(rows.rows());
    for (int row = 0; values.nulls() != null && row < values.size(); row++) {
      nulls.set(firstRow + row, values.isNull(row));
    }
    int[] candidates = test.candidates(values);
    if (candidates.length == 0) {
      return;
    }
    if (members == null) {
      members = partitions(false);
      splittingMembers = resources.workers().begin(this::splitMembers);
    }
    int count = candidates.length;
    to.add(
        test.keys(count == values.size() ? values : values.pick(candidates, count)),
        candidates,
        firstRow);
  }

  private Void splitMembers() {
    test.members()
        .readKeys(
            keys -> {
              resources.read().cancellation().check();
              if (closed) {
                throw new EngineException(
                    ErrorCode.QUERY_WAS_CANCELLED,
                    "the query was cancelled or closed while the subquery of IN was being read");
              }
              members.add(keys, new int[0], 0);
            });
    members.finish();
    return null;
  }

  /** Joins partitions until none is left, all with one hash table. */
  private void join(KeyPartitions keys, AtomicInteger next, long tableBytes) throws IOException {
    KeyLookup table = new KeyLookup();
    long evenShare = test.members().maxCount() / keys.count();
    int longCount = test.hasLongKeys() ? (int) Math.min(evenShare, tableBytes / 32) : 0;
    try (Reserved heap = new Reserved(allocator, "IN (SELECT …)")) {
      for (int partition; (partition = next.getAndIncrement()) < keys.count(); ) {
        int pieces = keys.pieceCount(partition) == 0 ? 0 : members.pieceCount(partition);
        // Members that are too many for the table are taken some at a time.
        for (int piece = 0; piece < pieces; ) {
          table.clear(longCount);
          for (; piece < pieces && table.usedBytes() < tableBytes; piece++) {
            table.addAll(members.read(partition, piece).keys());
            heap.growTo(table.heapBytes());
          }
          for (int probed = 0; probed < keys.pieceCount(partition); probed++) {
            probe(table, keys.read(partition, probed));
          }
        }
      }
    }
  }

  /**
   * Sets the bits of the rows that are members. Each is a cache miss, so the others are left out.
   */
  private void probe(KeyLookup table, KeyPartitions.Piece piece) {
    boolean[] isMember = table.containsEach(piece.keys());
    int[] rows = piece.rows();
    int count = 0;
    for (int i = 0; i < isMember.length; i++) {
      rows[count] = rows[i];
      count += isMember[i] ? 1 : 0;
    }
    synchronized (this) {
      for (int i = 0; i < count; i++) {
        found[rows[i] >>> 6] |= 1L << rows[i];
      }
    }
  }

  @Override
  public void close() throws IOException {
    closed = true;
    memory.close();
    if (splittingMembers != null) {
      Workers.settle(splittingMembers);
    }
    Closing.all(members == null ? () -> {} : members, files, reserved, from);
  }
}
