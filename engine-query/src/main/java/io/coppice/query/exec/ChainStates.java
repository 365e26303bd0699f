package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.parallel.RunReader;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.write.Workers;
import io.coppice.query.cost.GroupTrial;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The aggregation of any operator's rows, which it reads once.
 *
 * <p>While groups are few, each run has states of its own, and these are merged in the order of the
 * rows. Where no order matters, a run adds to the states of one that is done. Once the groups are
 * many or large, the further rows are {@linkplain PartitionedStates partitioned}. The run at which
 * that happens depends on the threads only if memory is short.
 */
final class ChainStates implements GroupRows.States, GroupingSink.Owner {
  /** So many short runs begin before anything is known of the groups. */
  private static final int TRIAL_RUNS = 2;

  /**
   * Runs with keys grow by so many batches, because a run holds its rows if its groups are many.
   */
  private static final int MORE_BATCHES = 8;

  private static final int MIN_ROWS_OF_KEPT_KEY = 16;

  /** Rows that are added at once where they may be large. */
  private static final int PIECE_ROWS = 8192;

  /** The threads of partitions make up for taking each row so often. */
  private static final int FEW_SETS = 3;

  /** A guess of the memory that a row adds for each grouping set. */
  private static final int SET_ROW_BYTES = 128;

  /** About what the runs of one thread hold at least, once they order their rows by partitions. */
  private static final long THREAD_BYTES = 32 << 20;

  private final Rows rows;
  private final Grouping grouping;
  private final boolean concurrent;
  private final GroupResources resources;
  private final Deque<GroupStates> idle = new ConcurrentLinkedDeque<>();
  private final Deque<Chunk.Maker> makers = new ConcurrentLinkedDeque<>();

  /** The size of the states of the runs that have not been taken. */
  private final AtomicLong runBytes = new AtomicLong();

  /** The binary logarithm of the number of partitions; 0 until a run needs them. */
  private final AtomicInteger bits = new AtomicInteger();

  /** Null unless the groups are the finest of several grouping sets. */
  private Subtotals subtotals;

  /** The states of the rows after those in {@link #many}; null if there are none. */
  private GroupStates few;

  /** Null while the groups are few. */
  private PartitionedStates many;

  /** Negative unless the rows come in runs. */
  private long expectedRows = -1;

  /**
   * Whether a table has kept its keys. Timing decides which later runs get one, so the states of
   * all of them are then copied alike: a copy may round or sample differently.
   */
  private boolean keepsKeys;

  private long limitBytes;
  private int pieceRows = Integer.MAX_VALUE;

  /**
   * The rows are taken over.
   *
   * @param concurrent whether any threads may compute the keys and arguments, in any order
   */
  ChainStates(Rows rows, Grouping grouping, boolean concurrent, GroupResources resources) {
    this.rows = rows;
    this.grouping = grouping;
    this.concurrent = concurrent;
    this.resources = resources;
  }

  ChainStates(Rows rows, Grouping grouping, GroupResources resources) {
    this(rows, grouping, grouping.isRepeatable(), resources);
  }

  ChainStates(Rows rows, Subtotals subtotals, GroupResources resources) {
    this(rows, subtotals.finest(), resources);
    this.subtotals = subtotals;
  }

  @Override
  public GroupStates take() throws IOException {
    GroupStates states = aggregate();
    return states != null ? states : many.next().orElseThrow();
  }

  @Override
  public Optional<GroupStates> more(GroupStates used) throws IOException {
    if (many == null) {
      return GroupRows.States.super.more(used);
    }
    many.giveBack(used);
    return many.next();
  }

  /** The groups, if {@link #aggregate} has given null. */
  PartitionedStates partitioned() {
    return many;
  }

  /** Reads all rows. It gives the states of few groups, or null if the groups are partitioned. */
  GroupStates aggregate() throws IOException {
    Optional<RunSource> runs =
        concurrent ? rows.runs(RunRequest.streamed(grouping.rowNanos())) : Optional.empty();
    limitBytes = resources.threshold().bytes();
    if (subtotals != null) {
      long affordable =
          Math.min(limitBytes / 16 / SET_ROW_BYTES, Threshold.GROUP_SUBTOTAL_MERGES.size());
      pieceRows = (int) Math.max(1, affordable / subtotals.setCount());
    }
    if (isMemoryShort() && grouping.keyed() && grouping.hasLongInputs()) {
      pieceRows = Math.min(pieceRows, PIECE_ROWS);
    }
    if (runs.isEmpty()) {
      addBatches();
    } else {
      expectedRows = runs.get().rowCount();
      Workers workers =
          grouping.keyed()
              ? resources.workers().atMost(Reserved.headroom(resources.allocator()) / THREAD_BYTES)
              : resources.workers();
      if (!mergeRuns(runs.get(), workers)) {
        partitionRuns(runs.get(), workers);
      }
    }
    if (many != null) {
      partitionStates();
      return null;
    }
    few = few != null ? few : newStates();
    return handOver();
  }

  /**
   * Partitions would take each row once for each grouping set, so subtotals go on while they fit.
   * That changes the order of the groups, which must stay for rows that go into a table.
   */
  private boolean avoidsPartitions() {
    return subtotals != null && subtotals.setCount() > FEW_SETS && !resources.read().mayStoreRows();
  }

  private GroupTrial trial(long inputRows, boolean leading) {
    return avoidsPartitions()
        ? GroupTrial.lenient()
        : new GroupTrial(inputRows, leading, fittingGroups(inputRows));
  }

  /**
   * Tables of narrow keys that last from run to run beat partitions up to so many groups. Rows that
   * go into a table keep the order of groups that they had in earlier releases.
   */
  private long fittingGroups(long inputRows) {
    return grouping.hasNarrowKeys() && subtotals == null && !resources.read().mayStoreRows()
        ? Math.min(Threshold.GROUP_MANY.size(), inputRows / MIN_ROWS_OF_KEPT_KEY)
        : 0;
  }

  private boolean isMemoryShort() {
    return limitBytes < RunReader.UNMEASURED_RUN_BYTES;
  }

  private void addBatches() throws IOException {
    try (GroupingSink sink = new GroupingSink(newStates(), trial(0, false), this);
        BatchMemory memory = new BatchMemory(resources.allocator())) {
      while (rows.next()) {
        sink.addColumns(rows.columnBatch(memory));
        memory.release();
        if (sink.rest() != null) {
          add(sink);
        }
      }
      sink.endBatch();
      add(sink);
    }
  }

  /**
   * Aggregates each run alone; false if the further runs should be partitioned. Each run that is
   * judged lets a fixed number of later ones begin, whatever the number of threads.
   */
  private boolean mergeRuns(RunSource runs, Workers workers) throws IOException {
    boolean large =
        grouping.keyed() && !avoidsPartitions() && Threshold.GROUP_MANY.isExceededBy(expectedRows);
    try (RunReader<GroupingSink> reader =
        RunReader.numbering(
            runs,
            run ->
                new GroupingSink(
                    runStates(), trial(expectedRows, grouping.keyed() && run < TRIAL_RUNS), this),
            GroupingSink::endBatch,
            workers,
            resources.read().cancellation())) {
      if (grouping.keyed()) {
        reader.sizedBy(
            run -> run < TRIAL_RUNS ? GroupTrial.batches(expectedRows) : MORE_BATCHES * run);
        reader.allow(TRIAL_RUNS);
      }
      boolean merging = true;
      int taken = 0;
      for (GroupingSink next; (next = reader.next()) != null; taken++) {
        try (GroupingSink run = next) {
          runBytes.addAndGet(-run.reportedBytes());
          add(run);
        }
        if (!grouping.keyed()) {
          continue;
        }
        if (few != null && !fits(few, limitBytes / 4)) {
          partitionStates();
        }
        merging &= many == null && !(large && paysToPartition(taken == 0));
        if (merging) {
          reader.allowMore(
              !Threshold.GROUP_VERY_FEW.isExceededBy(few.count()) && few.rowCount() > 0 ? 32 : 3);
        } else if (many != null && many.isCrowdedByStates()) {
          reader.allow(0);
        }
      }
      // States that are kept in order have been merged and cleared.
      for (GroupStates used; (used = idle.pollFirst()) != null; ) {
        try (GroupStates states = used) {
          if (!states.ordered()) {
            few.add(states);
          }
        }
      }
      return reader.hasEnded();
    }
  }

  private boolean isEarly() {
    return few.rowCount() <= expectedRows / 4;
  }

  /**
   * Rows that go into a table keep the samples and roundings of earlier releases. The size of the
   * states of {@code uniqExact} depends on the numbers of their groups, which timing decides in a
   * table with kept keys, and early on that size may start the partitions.
   */
  private boolean mayKeepKeys() {
    return !resources.read().mayStoreRows()
        && !(isEarly()
            && grouping.aggregates().stream()
                .anyMatch(one -> one.function().name().startsWith("uniqExact")));
  }

  /** One thread merges the states of runs. That is too much work if they are many or large. */
  private boolean paysToPartition(boolean firstRun) {
    boolean early = isEarly();
    return Threshold.GROUP_TOO_MANY.isExceededBy(few.count())
        || (firstRun
            && GroupTrial.seldomRepeat(few.count(), few.rowCount())
            && !GroupTrial.areAmong(fittingGroups(expectedRows), few.count(), few.rowCount()))
        || (early && GroupTrial.areMany(few.count(), few.rowCount()))
        || (early
            && Threshold.GROUP_VERY_FEW.isExceededBy(few.count())
            && Threshold.GROUP_LARGE_BYTES.isExceededBy(few.sizeBytes()));
  }

  private void partitionRuns(RunSource runs, Workers workers) throws IOException {
    partitionStates();
    int batches =
        isMemoryShort()
                || subtotals != null
                || Threshold.SCAN_BATCH_ROWS.timesIn(expectedRows) < 4 * RunStages.BATCHES
            ? 1
            : RunStages.BATCHES;
    try (RunReader<ScatteredRows> reader =
        new RunReader<>(
            runs,
            this::scattering,
            ScatteredRows::endBatch,
            workers,
            resources.read().cancellation())) {
      reader.sizedBy(run -> batches);
      for (ScatteredRows next; (next = reader.next()) != null; ) {
        try (ScatteredRows scattered = next) {
          scattered.moveTo(many);
        }
      }
    }
  }

  /** Takes the states of a sink, and the rows that it has ordered so far. */
  private void add(GroupingSink sink) throws IOException {
    Optional.ofNullable(sink.takeStates()).ifPresent(this::merge);
    if (sink.rest() != null) {
      partitionStates();
      sink.rest().moveTo(many);
    }
  }

  /** Takes over the states of a run, whose tables then serve another one. */
  private void merge(GroupStates later) {
    if (few == null && !keepsKeys) {
      few = later;
      few.use(resources, limitBytes / 8);
      return;
    }
    try {
      if (few == null) {
        few = newStates();
        few.use(resources, limitBytes / 8);
      }
      if (later.ordered()) {
        few.takeRun(later, mayKeepKeys());
        keepsKeys |= later.hasKeptKeys();
      }
    } catch (RuntimeException | Error e) {
      later.close();
      throw e;
    }
    idle.addFirst(later);
  }

  /** Gives the merged states to the partitions. */
  private void partitionStates() throws IOException {
    if (many == null) {
      chooseBits(few);
      many =
          new PartitionedStates(
              subtotals == null ? grouping : subtotals.all(),
              bits.get(),
              expectedRows,
              limitBytes,
              resources);
    }
    if (few != null) {
      many.add(handOver());
    }
  }

  /** The merged states, for all grouping sets. The caller closes them. */
  private GroupStates handOver() {
    GroupStates states = few;
    few = null;
    if (subtotals == null) {
      return states;
    }
    try (states) {
      return subtotals.of(states, resources, limitBytes / 8);
    }
  }

  /** Called on any thread. */
  private GroupStates runStates() {
    GroupStates used = idle.pollFirst();
    return used != null ? used : newStates();
  }

  private GroupStates newStates() {
    GroupStates states = new GroupStates(grouping, resources.allocator());
    states.use(resources, limitBytes / 32);
    return states;
  }

  private boolean fits(GroupStates states, long maxBytes) {
    return subtotals == null ? states.sizeBytes() <= maxBytes : subtotals.fit(states, maxBytes);
  }

  @Override
  public boolean isTooLarge(GroupStates states, long grownBytes) {
    if (expectedRows < 0) {
      return (!avoidsPartitions() && Threshold.GROUP_MANY.isExceededBy(states.count()))
          || !fits(states, limitBytes / 4);
    }
    return runBytes.addAndGet(grownBytes) > limitOfSet() / 2 || !fits(states, limitBytes / 8);
  }

  /** The states of runs are later copied for each grouping set. */
  private long limitOfSet() {
    return subtotals == null ? limitBytes : limitBytes / subtotals.setCount();
  }

  @Override
  public long pieceBytes() {
    return grouping.keyed() && limitOfSet() < RunReader.UNMEASURED_RUN_BYTES
        ? limitOfSet() / 16
        : Long.MAX_VALUE;
  }

  @Override
  public int pieceRows() {
    return pieceRows;
  }

  @Override
  public ScatteredRows scattering(GroupStates before) {
    chooseBits(before);
    return scattering();
  }

  private ScatteredRows scattering() {
    return new ScatteredRows(
        grouping, Optional.ofNullable(subtotals), bits.get(), makers, limitBytes, resources);
  }

  private void chooseBits(GroupStates sample) {
    long rowCount = expectedRows * (subtotals == null ? 1 : 2);
    bits.compareAndSet(
        0,
        expectedRows < 0
            ? PartitionedStates.USUAL_BITS
            : PartitionedStates.bitsFor(rowCount, sample.rowBytes(), limitBytes));
  }

  @Override
  public void close() throws IOException {
    List<AutoCloseable> owned = new ArrayList<>(idle);
    idle.clear();
    Stream.<AutoCloseable>of(few, many, rows).filter(Objects::nonNull).forEach(owned::add);
    few = null;
    Closing.all(owned);
  }
}
