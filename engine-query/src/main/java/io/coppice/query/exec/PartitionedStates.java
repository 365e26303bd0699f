package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.parallel.OrderedTasks;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Aggregation of many groups. Rows are put into {@link Partitions} first. Then each partition is
 * aggregated by one thread, in a table that fits its cache, and nothing has to be merged.
 *
 * <p>Waiting rows are added to the states of their partitions when that saves memory, or when they
 * take too much memory. So the memory follows the groups, and not the input. When those take too
 * much, the rows go to disk instead. States are never written, so this serves every function. A
 * group gets its rows in their order in any case, so neither the results nor their order depend on
 * threads or memory.
 *
 * <p>Confined to one thread.
 */
final class PartitionedStates implements AutoCloseable {
  private static final int ROWS_OF_PARTITION = 1 << 15;
  private static final int FEWEST_BITS = 4;
  private static final int MAX_BITS = 10;
  private static final int LONG_ROW_BYTES = 256;

  /** For rows whose number is not known. */
  static final int USUAL_BITS = 8;

  /** What the functions of one partition may hold for work that they put off. */
  private static final long LOOSE_BYTES = 64 << 10;

  /** About the buffers of one function. Those of the keys are twice as large. */
  private static final long BUFFER_BYTES = 12 << 10;

  private final Grouping grouping;
  private final GroupResources resources;
  private final long limitBytes;
  private final Partitions partitions;

  /** The states of the rows that do not wait any more; null where there are none. */
  private final GroupStates[] states;

  private final AtomicLong stateBytes = new AtomicLong();
  private final AtomicLong heapBytes = new AtomicLong();
  private final AtomicLong bufferBytes = new AtomicLong();

  /** The states that were made without partitions, in the order of their rows. */
  private final List<StateShares> shares = new ArrayList<>();

  /** For each partition, how many rows it has got, and how many of them are in its states. */
  private final long[] addedRows;

  private final long[] aggregatedRows;

  /** The size of the waiting rows at which it next asks whether they should be aggregated. */
  private long dueBytes;

  private boolean drained;

  /** Null before the first partition is finished. */
  private OrderedTasks<GroupStates> running;

  private final Deque<GroupStates> idle = new ConcurrentLinkedDeque<>();
  private int ahead;
  private int next;
  private boolean spilled;
  private long rowCount;

  /** The rows of the input that are still expected; negative if that is not known. */
  private long comingRows;

  /**
   * @param expectedRows about the rows of the whole input; negative if that is not known
   * @param limitBytes the memory above which it spills
   */
  PartitionedStates(
      Grouping grouping, int bits, long expectedRows, long limitBytes, GroupResources resources) {
    this.comingRows = expectedRows;
    this.grouping = grouping;
    this.resources = resources;
    this.limitBytes = limitBytes;
    this.partitions = new Partitions(grouping.inputColumns(), bits, resources);
    this.states = new GroupStates[partitions.count()];
    this.addedRows = new long[states.length];
    this.aggregatedRows = new long[states.length];
  }

  /** The binary logarithm of a good number of partitions for so many rows. */
  static int bitsFor(long rows) {
    int bits = 64 - Long.numberOfLeadingZeros(rows / ROWS_OF_PARTITION);
    return Math.max(FEWEST_BITS, Math.min(MAX_BITS, bits));
  }

  /** The same, or more if the rows are so long that a partition would not fit. */
  static int bitsFor(long rows, long rowBytes, long limitBytes) {
    int bits = bitsFor(rows);
    while (bits < MAX_BITS
        && rowBytes >= LONG_ROW_BYTES
        && (rows >> bits) * rowBytes > limitBytes / 32) {
      bits++;
    }
    return bits;
  }

  /** Adds the states of the next rows, which are taken over. */
  void add(GroupStates next) {
    rowCount += next.count();
    comingRows -= next.rowCount();
    StateShares added = new StateShares(next, addedRows.clone(), resources);
    shares.add(added);
    stateBytes.addAndGet(added.sizeBytes());
    heapBytes.addAndGet(added.sizeBytes());
  }

  /** Whether it should get only rows from now on, because states cannot be spilled. */
  boolean isCrowdedByStates() {
    return stateBytes.get() > limitBytes / 8;
  }

  /** Adds rows of the {@linkplain Grouping#inputs inputs}, which are taken over. */
  void add(Chunk chunk) throws IOException {
    rowCount += chunk.block().rows();
    comingRows -= chunk.block().rows();
    partitions.add(chunk);
    for (int partition = 0; partition < addedRows.length; partition++) {
      addedRows[partition] += chunk.start(partition + 1) - chunk.start(partition);
    }
    if (partitions.due(limitBytes / 3)) {
      flush();
    } else if (Threshold.GROUP_WAITING_BYTES.isExceededBy(partitions.heldBytes())
        && partitions.heldBytes() > dueBytes) {
      if (drained || statesSaveMemory()) {
        flush();
      } else {
        dueBytes = partitions.heldBytes() / 4 * 5;
      }
    }
  }

  /**
   * Judges by the states of one partition. Tables that all exist at once miss the processor's
   * caches, so rows should wait unless their states are smaller. The states are made while the rows
   * are still held, so they must also be smaller than the rows that are yet to come.
   */
  private boolean statesSaveMemory() throws IOException {
    long savedBytes = partitions.heldBytes();
    if (comingRows >= 0) {
      double share = (double) comingRows / Arrays.stream(addedRows).sum();
      savedBytes = (long) (savedBytes * Math.min(1, share));
    }
    try (GroupStates sample = newLastingStates()) {
      partitions.read(usualPartition(), sample::addInputs);
      return sample.heapBytes() * states.length < savedBytes;
    }
  }

  /** The partition with the median of rows. Another may have a key that most rows share. */
  private int usualPartition() {
    return IntStream.range(0, states.length)
        .boxed()
        .sorted(Comparator.comparingLong(partition -> addedRows[partition]))
        .toList()
        .get(states.length / 2);
  }

  /** States for a partition, which are held beside those of all others. */
  private GroupStates newLastingStates() {
    GroupStates lasting = new GroupStates(grouping, resources.allocator());
    lasting.use(resources, LOOSE_BYTES);
    lasting.expectCacheMisses();
    return lasting;
  }

  /** Each flush visits all states, so the next one waits for rows in proportion to them. */
  private void flush() throws IOException {
    partitions.flush(partition -> roomForStates(), this::drain);
    for (StateShares used : shares.stream().filter(StateShares::isUsedUp).toList()) {
      shares.remove(used);
      stateBytes.addAndGet(-used.sizeBytes());
      heapBytes.addAndGet(-used.sizeBytes());
      used.close();
    }
    drained = true;
    dueBytes = stateBytes.get() / 2;
  }

  private boolean roomForStates() {
    long held = stateBytes.get();
    return held + partitions.heldBytes() < limitBytes / 3 * 2
        && !resources
            .threshold()
            .exceeded(held + partitions.heldBytes(), heapBytes.get() + partitions.heldBytes());
  }

  /** Adds the rows that wait in memory to the states of their partition. */
  private void drain(int partition) throws IOException {
    GroupStates into = states[partition];
    long before = into == null ? 0 : into.sizeBytes();
    long heapBefore = into == null ? 0 : into.heapBytes();
    if (into == null) {
      reserveBuffers();
      into = newLastingStates();
      states[partition] = into;
    }
    aggregate(partition, into);
    stateBytes.addAndGet(into.sizeBytes() - before);
    heapBytes.addAndGet(into.heapBytes() - heapBefore);
  }

  /** The buffers of a partition's states matter only here, where up to 1,024 are held at once. */
  private void reserveBuffers() {
    long sizeBytes = BUFFER_BYTES * (2 + grouping.aggregates().size());
    Heap.reserve(sizeBytes, bufferBytes.get() + sizeBytes, "GROUP BY");
    bufferBytes.addAndGet(sizeBytes);
    heapBytes.addAndGet(sizeBytes);
  }

  /** Adds the waiting rows of a partition, and its shares of states in their places among those. */
  private void aggregate(int partition, GroupStates into) throws IOException {
    partitions.read(
        partition,
        (inputs, rows) -> {
          for (int from = 0; from < rows; ) {
            int count = (int) Math.min(rows - from, addShares(partition, into));
            into.addInputs(count == rows ? inputs : slice(inputs, from, from + count), count);
            aggregatedRows[partition] += count;
            from += count;
          }
        });
    addShares(partition, into);
  }

  private static List<BatchColumn> slice(List<BatchColumn> columns, int from, int to) {
    Selection range = Selection.range(from, to);
    return columns.stream().map(column -> column.pick(range)).toList();
  }

  /** Adds the shares that are next, and tells how many rows come before another one. */
  private long addShares(int partition, GroupStates into) {
    long rowsBeforeNext = Long.MAX_VALUE;
    for (StateShares some : shares) {
      long rows = some.rowsBefore(partition) - aggregatedRows[partition];
      if (rows == 0) {
        some.addTo(into, partition);
      } else {
        rowsBeforeNext = Math.min(rowsBeforeNext, rows);
      }
    }
    return rowsBeforeNext;
  }

  /** The finished states of the next partition, to be {@linkplain #giveBack given back}. */
  Optional<GroupStates> next() throws IOException {
    if (running == null) {
      endInput();
      running = new OrderedTasks<>(resources.workers(), ahead);
    }
    while (running.hasRoom() && next < states.length) {
      int partition = next++;
      running.add(() -> finish(partition, false), () -> {});
    }
    return running.isEmpty() ? Optional.empty() : Optional.of(running.take());
  }

  private void endInput() {
    if (ahead == 0) {
      spilled = partitions.finish();
      ahead = resources.workers().threads() * (spilled ? 1 : 3);
    }
  }

  /**
   * A run for each partition, in place of {@link #next}. It is empty if rows are on disk, because a
   * reader of runs takes more partitions at once than fit then.
   *
   * @param defers whether results are computed only when they are read
   */
  Optional<RunSource> runs(Schema schema, boolean defers) {
    endInput();
    if (spilled) {
      return Optional.empty();
    }
    return Optional.of(
        new RunSource() {
          @Override
          public Run next() {
            resources.read().refuseIfCancelled();
            int partition = next++;
            return partition >= states.length
                ? null
                : sink -> give(partition, schema, defers, sink);
          }

          @Override
          public long rowCount() {
            return rowCount;
          }
        });
  }

  private void give(int partition, Schema schema, boolean defers, BatchSink sink)
      throws IOException {
    GroupStates finished = finish(partition, defers);
    try {
      int count = finished.count();
      if (count > 0 && defers) {
        finished.giveDeferred(sink, schema);
      } else if (count > 0) {
        finished.results().giveTo(sink, schema, 0, count, count, resources.allocator());
      }
    } finally {
      giveBack(finished);
    }
  }

  private GroupStates finish(int partition, boolean defers) throws IOException {
    GroupStates into = states[partition];
    states[partition] = null;
    boolean fresh = into == null;
    boolean done = false;
    try {
      if (fresh) {
        into = idle.pollFirst();
        into = into == null ? new GroupStates(grouping, resources.allocator()) : into;
        into.clear();
      }
      into.use(resources, limitBytes / 32);
      aggregate(partition, into);
      if (into.count() > 0 && !defers) {
        into.results();
      }
      done = true;
      return into;
    } finally {
      if (!done && into != null) {
        into.close();
      }
    }
  }

  /** Takes states back, whose tables serve another partition. */
  void giveBack(GroupStates used) {
    if (idle.isEmpty() || !spilled && idle.size() < ahead) {
      idle.addFirst(used);
    } else {
      used.close();
    }
  }

  @Override
  public void close() throws IOException {
    if (running != null) {
      running.close();
    }
    idle.forEach(GroupStates::close);
    idle.clear();
    for (int partition = 0; partition < states.length; partition++) {
      Optional.ofNullable(states[partition]).ifPresent(GroupStates::close);
      states[partition] = null;
    }
    shares.forEach(StateShares::close);
    shares.clear();
    Heap.release(bufferBytes.getAndSet(0));
    partitions.close();
  }
}
