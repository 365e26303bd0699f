package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.parallel.OrderedTasks;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import java.io.IOException;
import java.util.Arrays;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Aggregation of many groups. Rows are put into {@link Partitions} first. Then each partition is
 * aggregated by one thread, in a table that fits its cache, and nothing has to be merged.
 *
 * <p>When the waiting rows take too much memory, they are added to the states of their partitions.
 * When those take too much, the rows go to disk instead. States are never written, so this serves
 * every function. A group gets its rows in their order in any case, so neither the results nor
 * their order depend on threads or memory.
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

  /** The states of the first rows, from before there were partitions; may be null. */
  private GroupStates head;

  private Block headKeys;
  private int[] headOrder;
  private int[] headStarts;
  private int[] headMapping;
  private final Object headLock = new Object();

  /** Null before the first partition is finished. */
  private OrderedTasks<GroupStates> running;

  private final Deque<GroupStates> idle = new ConcurrentLinkedDeque<>();
  private int ahead;
  private int next;
  private boolean spilled;
  private long rowCount;

  /**
   * @param limitBytes the memory above which it spills
   */
  PartitionedStates(Grouping grouping, int bits, long limitBytes, GroupResources resources) {
    this.grouping = grouping;
    this.resources = resources;
    this.limitBytes = limitBytes;
    this.partitions = new Partitions(grouping.inputColumns(), bits, resources);
    this.states = new GroupStates[partitions.count()];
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

  /** Takes over the states of the rows before all others. */
  void begin(GroupStates first) {
    head = first;
    rowCount = first.count();
    Chunk.Maker maker = new Chunk.Maker(grouping.keyTypes(), partitions.bits());
    headKeys = first.keys();
    headStarts = maker.sort(headKeys);
    headOrder = maker.order();
    headMapping = Heap.ints(first.count());
    Arrays.fill(headMapping, -1);
    stateBytes.addAndGet(first.sizeBytes());
    heapBytes.addAndGet(first.heapBytes());
  }

  /** Adds rows of the {@linkplain Grouping#inputs inputs}, which are taken over. */
  void add(Chunk chunk) throws IOException {
    rowCount += chunk.block().rows();
    partitions.add(chunk);
    if (partitions.due(limitBytes / 3)) {
      partitions.flush(partition -> roomForStates(), this::drain);
    }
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
      into = new GroupStates(grouping, resources.allocator());
      states[partition] = into;
      into.use(resources, LOOSE_BYTES);
      addHead(partition, into);
    }
    partitions.read(partition, into::addInputs);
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

  private void addHead(int partition, GroupStates into) {
    if (head != null && headStarts[partition] < headStarts[partition + 1]) {
      int[] chosen =
          Arrays.copyOfRange(headOrder, headStarts[partition], headStarts[partition + 1]);
      synchronized (headLock) {
        into.add(head, headKeys, chosen, headMapping);
      }
    }
  }

  /** The finished states of the next partition, to be {@linkplain #giveBack given back}. */
  Optional<GroupStates> next() throws IOException {
    if (running == null) {
      endInput();
      running = new OrderedTasks<>(resources.workers(), ahead);
    }
    while (running.hasRoom() && next < states.length) {
      int partition = next++;
      running.add(() -> finish(partition), () -> {});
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
   */
  Optional<RunSource> runs(Schema schema) {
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
            return partition >= states.length ? null : sink -> give(partition, schema, sink);
          }

          @Override
          public long rowCount() {
            return rowCount;
          }
        });
  }

  private void give(int partition, Schema schema, BatchSink sink) throws IOException {
    GroupStates finished = finish(partition);
    try {
      int count = finished.count();
      if (count > 0) {
        finished.results().giveTo(sink, schema, 0, count, count, resources.allocator());
      }
    } finally {
      giveBack(finished);
    }
  }

  private GroupStates finish(int partition) throws IOException {
    GroupStates into = states[partition];
    states[partition] = null;
    boolean fresh = into == null;
    boolean done = false;
    try {
      if (fresh) {
        into = idle.pollFirst();
        into = into == null ? new GroupStates(grouping, resources.allocator()) : into;
        into.clear();
        addHead(partition, into);
      }
      into.use(resources, limitBytes / 32);
      partitions.read(partition, into::addInputs);
      if (into.count() > 0) {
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
    Optional.ofNullable(head).ifPresent(GroupStates::close);
    head = null;
    Heap.release(bufferBytes.getAndSet(0));
    partitions.close();
  }
}
