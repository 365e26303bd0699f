package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Runs;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Supplier;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The states of groups over the runs of a scan.
 *
 * <p>While groups are few, each run has its own states, and these are put together in the order of
 * the rows. What was put together is cleared and serves another run, so that tables do not grow
 * anew in each. Where no order matters, a run adds to the states of one that is done.
 *
 * <p>When groups turn out to be many or large, the scan begins again and {@linkplain
 * PartitionedStates partitions} its rows. That mostly shows in the first batch. The number of
 * groups at which it happens does not depend on threads.
 */
public final class RunStates extends PartitioningStates implements GroupRows.States {

  private static final int FEWEST_ROWS_OF_GROUP = 5;

  /** Batches of a run whose rows are partitioned; they are held until the run is taken. */
  private static final int PARTITIONED_BATCHES = 4;

  /** Below this limit such runs have one batch. */
  private static final long AMPLE_BYTES = 512L << 20;

  /** Opens the runs of a scan, whose sinks it is given. */
  public interface Source {
    /** Empty when the source has no runs. */
    Optional<Runs<GroupStates>> open(Supplier<GroupStates> sinks) throws IOException;
  }

  private final Supplier<GroupStates> make;
  private final GroupResources resources;
  private final ReadProgress counter;
  private final Deque<GroupStates> idle = new ConcurrentLinkedDeque<>();

  private long limitBytes = Long.MAX_VALUE;
  private Runs<GroupStates> runs;
  private Runs<?> again;

  /** Null unless the groups of the runs are the finest of several grouping sets. */
  private Subtotals subtotals;

  private long rowsExpected;
  private long rowsCounted;
  private long bytesCounted;

  /** {@code resources} is null where groups are never partitioned. */
  private RunStates(Supplier<GroupStates> make, GroupResources resources, ReadProgress counter) {
    this.make = make;
    this.resources = resources;
    this.counter = counter;
  }

  /** The states over a source that has runs; empty when it has none. */
  public static Optional<RunStates> of(
      Source source, Supplier<GroupStates> make, GroupResources resources) throws IOException {
    return new RunStates(make, resources, resources.read()).open(source);
  }

  /** The same for grouping sets. */
  public static Optional<RunStates> ofSets(
      Source source, Subtotals subtotals, GroupResources resources) throws IOException {
    RunStates states = new RunStates(subtotals::finestStates, resources, resources.read());
    states.subtotals = subtotals;
    return states.open(source);
  }

  /** The same in memory, and without partitions. */
  public static Optional<RunStates> of(
      Source source, Supplier<GroupStates> make, ReadProgress counter) throws IOException {
    return new RunStates(make, null, counter).open(source);
  }

  private Optional<RunStates> open(Source source) throws IOException {
    Optional<Runs<GroupStates>> opened = source.open(this::sink);
    runs = opened.orElse(null);
    return opened.map(present -> this);
  }

  /** Rows that pass and are in no run, as only their number is wanted. */
  public long countedUnread() {
    return runs.report().rowsCounted();
  }

  /** Called by the threads that work off runs. */
  private GroupStates sink() {
    GroupStates states = idle.pollFirst();
    if (states != null) {
      return states;
    }
    states = make.get();
    if (resources != null) {
      states.use(resources, limitBytes / 32);
      if (states.grouping().keyed()) {
        states.expectFew(limitBytes / 8, runs.count() > 1);
      }
    }
    return states;
  }

  private <S extends BatchSink> Optional<S> next(Runs<S> from) throws IOException {
    Optional<S> next = from.next();
    // Rows that are read a second time count once.
    long rows = Math.max(rowsCounted, from.report().rowsRead());
    long bytes = Math.max(bytesCounted, from.report().uncompressedBytes());
    counter.expect(from.report().rowsChosen() - rowsExpected);
    rowsExpected = Math.max(rowsExpected, from.report().rowsChosen());
    try {
      counter.add(rows - rowsCounted, bytes - bytesCounted);
    } catch (RuntimeException e) { // the statement was killed, or its time is over
      next.ifPresent(BatchSink::close);
      throw e;
    }
    rowsCounted = rows;
    bytesCounted = bytes;
    return next;
  }

  @Override
  GroupStates aggregate() throws IOException {
    limitBytes = resources == null ? Long.MAX_VALUE : resources.threshold().bytes();
    Optional<GroupStates> first = next(runs);
    if (first.isEmpty()) {
      return make.get();
    }
    GroupStates states = first.get();
    boolean given = false;
    try {
      if (!states.full() && !isUnrepeated(states) && mergeRuns(states)) {
        given = subtotals == null;
        if (given) {
          return states;
        }
        if (subtotals.fit(states, limitBytes / 4)) {
          return subtotals.of(states, resources, limitBytes / 8);
        }
      }
    } finally {
      if (!given) {
        states.close();
      }
    }
    if (subtotals == null) {
      long groupCount = states.repeatsOften() ? runs.rowCount() / 4 : runs.rowCount();
      partition(
          states.grouping(),
          PartitionedStates.bitsFor(groupCount, states.inputBytes(), limitBytes));
    } else {
      partitionBySets();
    }
    return null;
  }

  /** A short first run has not had the whole trial of {@link GroupStates}. */
  private boolean isUnrepeated(GroupStates first) {
    return resources != null && runs.count() > 2 && first.hasFewRepeats();
  }

  /** Adds all further runs to the first; false if the groups are many or large. */
  private boolean mergeRuns(GroupStates states) throws IOException {
    boolean ordered = states.ordered();
    if (resources != null) {
      states.use(resources, limitBytes / 8);
    }
    int merged = 1;
    for (Optional<GroupStates> more = next(runs); more.isPresent(); more = next(runs)) {
      if (more.get().full()) {
        more.get().close();
        return false;
      }
      if (!ordered) {
        idle.addFirst(more.get());
        continue;
      }
      merge(states, more.get());
      if (++merged < runs.count() && tooMany(states, merged)) {
        return false;
      }
    }
    // With an order, what is idle is cleared and of no more use.
    while (!ordered && !idle.isEmpty()) {
      merge(states, idle.removeFirst());
    }
    dropIdle();
    return true;
  }

  private boolean tooMany(GroupStates states, int mergedRuns) {
    int groups = states.count();
    boolean early = 4 * mergedRuns <= runs.count();
    return resources != null
        && states.grouping().keyed()
        && (states.sizeBytes() > limitBytes / 2
            || Threshold.GROUP_MANY_IN_SCAN.isExceededBy(groups)
            || (early
                && Threshold.GROUP_EARLY_IN_SCAN.isExceededBy(groups)
                && groups > states.rowCount() / FEWEST_ROWS_OF_GROUP));
  }

  private void merge(GroupStates states, GroupStates later) {
    boolean kept = false;
    try {
      states.add(later);
      kept = later.ordered() && later.clear();
    } finally {
      if (kept) {
        idle.addFirst(later);
      } else {
        later.close();
      }
    }
  }

  /** Reads all rows into two to the power of {@code bits} partitions. */
  private void partition(Grouping grouping, int bits) throws IOException {
    boolean brief = limitBytes < AMPLE_BYTES || runs.count() < 2 * PARTITIONED_BATCHES;
    Runs<ScatteredRows> anew =
        runs.again(
            () -> scattering(grouping, bits, limitBytes, resources),
            brief ? 1 : PARTITIONED_BATCHES);
    again = anew;
    dropIdle();
    many = new PartitionedStates(grouping, bits, limitBytes, resources);
    for (Optional<ScatteredRows> run = next(anew); run.isPresent(); run = next(anew)) {
      try (ScatteredRows scattered = run.get()) {
        scattered.moveTo(many);
      }
    }
  }

  /**
   * The same of the rows once for each set. A batch is repeated here, where memory can be freed.
   */
  private void partitionBySets() throws IOException {
    Grouping grouping = subtotals.all();
    int bits = PartitionedStates.bitsFor(runs.rowCount() * 2);
    Runs<Copied> copies = runs.again(Copied::new, 1);
    again = copies;
    dropIdle();
    many = new PartitionedStates(grouping, bits, limitBytes, resources);
    for (Optional<Copied> run = next(copies); run.isPresent(); run = next(copies)) {
      try (Copied copied = run.get();
          ScatteredRows scattered = scattering(grouping, bits, limitBytes, resources)) {
        for (Block batch : copied.batches) {
          repeat(copied.schema, batch, scattered);
        }
      }
    }
  }

  private void repeat(Schema schema, Block batch, ScatteredRows scattered) throws IOException {
    try (BatchMemory memory = new BatchMemory(resources.allocator());
        Rows repeated =
            subtotals.repeated(
                new ColumnBatch(
                    schema, batch.open(memory), batch.rows(), new DictionaryResults()))) {
      while (repeated.next()) {
        scattered.addColumns(repeated.columnBatch(memory));
        scattered.endBatch();
        scattered.moveTo(many);
      }
    }
  }

  /** The batches of a run. */
  private final class Copied implements BatchSink {
    private final List<Block> batches = new ArrayList<>();

    /** Both are null before the first rows. */
    private Schema schema;

    private RowBuffer present;

    @Override
    public boolean takesColumns() {
      return true;
    }

    @Override
    public void add(VectorSchemaRoot batch) {
      try (BatchMemory memory = new BatchMemory(resources.allocator())) {
        addColumns(ColumnBatch.of(batch, memory));
      }
      endBatch();
    }

    @Override
    public void addColumns(ColumnBatch piece) {
      if (present == null) {
        schema = piece.schema();
        present = new RowBuffer(BorrowedRows.columns(schema), resources.allocator());
      }
      present.append(piece.columns(), piece.rows());
      if (Threshold.SCAN_BATCH_ROWS.isReachedBy(present.rows())) {
        endBatch();
      }
    }

    @Override
    public void endBatch() {
      if (present != null && present.rows() > 0) {
        batches.add(present.take());
      }
    }

    @Override
    public void close() {
      Optional.ofNullable(present).ifPresent(RowBuffer::close);
      batches.forEach(Block::close);
      batches.clear();
    }
  }

  private void dropIdle() {
    idle.forEach(GroupStates::close);
    idle.clear();
  }

  @Override
  public void close() throws IOException {
    List<AutoCloseable> owned = new ArrayList<>();
    Optional.ofNullable(many).ifPresent(owned::add);
    Optional.ofNullable(again).ifPresent(owned::add);
    owned.add(runs);
    owned.add(this::dropIdle);
    Closing.all(owned);
  }
}
