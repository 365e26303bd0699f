package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.parallel.RunReader;
import io.coppice.parts.parallel.RunSink;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * The states of groups over the batches or the runs of a chain. They are in one table until they
 * are many or large, and {@linkplain PartitionedStates partitioned} from then on.
 */
final class ChainStates extends PartitioningStates {

  // One thread merges the states of runs. That is too much work if runs have many groups of few
  // rows.
  private static final int MAX_RUN_GROUPS = 1000;
  private static final int MIN_ROWS_OF_GROUP = 5;

  // The groups are judged after the first runs, and then after ever more runs.
  private static final int FIRST_ROUND_RUNS = 2;
  private static final int MAX_ROUND_RUNS = 256;

  /** Rows that are added at once where they may be large. */
  private static final int PIECE_ROWS = 8192;

  private final Rows rows;
  private final Grouping grouping;
  private final GroupResources resources;
  private final Deque<GroupStates> idle = new ConcurrentLinkedDeque<>();
  private GroupStates few;

  /** Negative if the number is not known. */
  private long expectedRows = -1;

  private int bits;

  /** The rows are taken over. */
  ChainStates(Rows rows, Grouping grouping, GroupResources resources) {
    this.rows = rows;
    this.grouping = grouping;
    this.resources = resources;
  }

  @Override
  GroupStates aggregate() throws IOException {
    few = new GroupStates(grouping, resources.allocator());
    Optional<RunSource> runs =
        grouping.isRepeatable()
            ? RunStages.within(resources.threshold().bytes(), rows)
            : Optional.empty();
    long limit = resources.threshold().bytes();
    few.use(resources, limit / 16);
    if (runs.isPresent()) {
      addRuns(runs.get(), limit);
    } else {
      addBatches(limit);
    }
    return handOver();
  }

  private boolean areMany(long limit) {
    return grouping.keyed()
        && few.count() > 0
        && (Threshold.GROUP_MANY_IN_CHAIN.isExceededBy(few.count()) || few.sizeBytes() > limit / 4);
  }

  private void chooseBits(long limit) {
    bits =
        expectedRows < 0
            ? PartitionedStates.USUAL_BITS
            : PartitionedStates.bitsFor(expectedRows, few.inputBytes(), limit);
  }

  private void beginPartitions(long limit) {
    many = new PartitionedStates(grouping, bits, limit, resources);
    many.begin(handOver());
  }

  private void addBatches(long limit) throws IOException {
    try (Overflowing sink = new Overflowing(limit, limit / 4);
        BatchMemory memory = new BatchMemory(resources.allocator())) {
      while (rows.next()) {
        if (many == null && areMany(limit)) {
          sink.overflow();
        }
        sink.addColumns(rows.columnBatch(memory));
        memory.release();
        sink.handOn();
      }
      sink.endBatch();
      sink.handOn();
    }
  }

  /** Whether the groups of one batch may take all memory. */
  private boolean mayOutgrow(long limit) {
    return limit < RunReader.UNMEASURED_RUN_BYTES && grouping.keyed() && grouping.hasLongInputs();
  }

  /** Adds rows to the few groups until those are large, and orders further rows by partitions. */
  private final class Overflowing extends RunSink {
    private final long limit;
    private final long mostBytes;

    /** Null until it overflows. */
    private ScatteredRows rest;

    Overflowing(long limit, long mostBytes) {

      this.limit = limit;
      this.mostBytes = mostBytes;
    }

    void overflow() {
      chooseBits(limit);
      rest = scattering(grouping, bits, limit, resources);
    }

    @Override
    public void addColumns(ColumnBatch batch) throws IOException {
      if (!mayOutgrow(limit)) {
        (rest == null ? few : rest).addColumns(batch);
        return;
      }
      for (int from = 0; from < batch.rows(); from += PIECE_ROWS) {
        try (BatchMemory memory = new BatchMemory(resources.allocator())) {
          int to = Math.min(batch.rows(), from + PIECE_ROWS);
          ColumnBatch piece =
              to - from == batch.rows() ? batch : batch.pick(Selection.range(from, to), memory);
          (rest == null ? few : rest).addColumns(piece);
        }
        if (rest == null && few.sizeBytes() > mostBytes) {
          overflow();
        }
      }
    }

    @Override
    public void endBatch() {
      if (rest != null) {
        rest.endBatch();
      }
    }

    /** Gives the partitions what has overflowed. Called on the statement's thread. */
    void handOn() throws IOException {
      if (rest != null) {
        if (many == null) {
          beginPartitions(limit);
        }
        rest.moveTo(many);
      }
    }

    @Override
    public void close() {
      if (rest != null) {
        rest.close();
      }
    }
  }

  /** Aggregates the first run alone, because its size is not known. False if there is none. */
  private boolean addSample(RunSource runs, long limit) throws IOException {

    expectedRows = runs.rowCount();
    try (RunReader<Overflowing> reader =
        new RunReader<>(
            runs,
            () -> new Overflowing(limit, limit / 16),
            Overflowing::endBatch,
            Workers.NONE,
            resources.read().cancellation())) {
      reader.allow(1);
      try (Overflowing sample = reader.next()) {
        if (sample != null) {
          sample.handOn();
        }
        return sample != null;
      }
    }
  }

  private void addRuns(RunSource runs, long limit) throws IOException {
    Workers workers = RunStages.affordable(resources.workers(), limit);
    boolean sampled = mayOutgrow(limit);
    if (sampled && !addSample(runs, limit)
        || many == null && mergeRuns(runs, sampled, workers, limit)) {
      return;
    }

    if (many == null) {
      expectedRows = runs.rowCount();
      chooseBits(limit);
      beginPartitions(limit);
    }
    try (RunReader<ScatteredRows> reader =
        new RunReader<>(
                runs,
                () -> scattering(grouping, bits, limit, resources),
                ScatteredRows::endBatch,
                workers,
                resources.read().cancellation())
            .within(() -> Reserved.headroom(resources.allocator()), ScatteredRows::sizeBytes)) {
      for (ScatteredRows next; (next = reader.next()) != null; ) {
        try (ScatteredRows scattered = next) {
          scattered.moveTo(many);
        }
      }
    }
  }

  /**
   * Aggregates each run alone, and merges their states; false if the rest should be partitioned.
   * That is decided while no run is under way, so the run at which it happens does not depend on
   * threads.
   */
  private boolean mergeRuns(RunSource runs, boolean sampled, Workers workers, long limit)
      throws IOException {
    try (RunReader<GroupStates> reader =
        new RunReader<>(
            runs, this::runStates, states -> {}, workers, resources.read().cancellation())) {
      int first = grouping.keyed() ? FIRST_ROUND_RUNS : Integer.MAX_VALUE;
      for (int round = first; ; round = Math.min(MAX_ROUND_RUNS, 8 * round)) {
        // The sample is the first run of the first round.
        boolean continued = sampled && round == first;
        reader.allow(continued ? round - 1 : round);
        long rowsBefore = continued ? 0 : few.rowCount();
        long groups = continued ? few.count() : 0;
        for (GroupStates next; (next = reader.next()) != null; ) {
          groups += next.count();
          merge(next, limit);
          if (grouping.keyed() && few.sizeBytes() > limit / 4) {
            reader.allow(0);
          }
        }
        if (reader.hasEnded()) {
          return true;
        }
        boolean mergesMuch =
            Threshold.GROUP_MANY_IN_CHAIN.isExceededBy(runs.rowCount())
                && Threshold.GROUP_UNREPEATED.isExceededBy(few.count())
                && groups > (long) MAX_RUN_GROUPS * round
                && groups > (few.rowCount() - rowsBefore) / MIN_ROWS_OF_GROUP;
        if (mergesMuch || areMany(limit)) {
          return false;
        }
      }
    } finally {
      idle.forEach(GroupStates::close);
      idle.clear();
    }
  }

  /** Called on any thread. */
  private GroupStates runStates() {
    GroupStates used = idle.pollFirst();
    return used != null ? used : new GroupStates(grouping, resources.allocator());
  }

  /** Takes over the states of a run, whose tables then serve another one. */
  private void merge(GroupStates later, long limit) {
    if (few.rowCount() == 0) {
      few.close();
      few = later;
      few.use(resources, limit / 16);
      return;
    }
    try {
      few.add(later);
      later.clear();
    } catch (RuntimeException | Error e) {
      later.close();
      throw e;
    }
    idle.addFirst(later);
  }

  private GroupStates handOver() {
    GroupStates states = few;
    few = null;
    return states;
  }

  @Override
  public void close() throws IOException {
    Optional.ofNullable(handOver()).ifPresent(GroupStates::close);
    Closing.all(many == null ? List.of(rows) : List.of(many, rows));
  }
}
