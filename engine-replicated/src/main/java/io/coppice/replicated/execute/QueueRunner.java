package io.coppice.replicated.execute;

import io.coppice.base.check.Check;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.Backoff;
import io.coppice.language.statement.Alter;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.producer.HeldPositions;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.Tenure;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs the entries of a tenure's queue, as many at once as each lane is wide. A turn is one entry
 * or one {@link FetchBatch}, so that tables take turns. Thread-safe.
 */
public final class QueueRunner {
  private static final Duration FIRST_BACKOFF = Duration.ofMillis(100);

  private final Tenure tenure;
  private final Replica replica;
  private final SchemaFollower schema;
  private final FetchExecutor fetches;
  private final Downloads downloads;
  private final MergeExecutor merges;
  private final Ranges ranges;
  private final Map<Lane, List<Duty>> workers = new EnumMap<>(Lane.class);

  /** Workers that are in an entry. */
  private final Set<Duty> occupied = ConcurrentHashMap.newKeySet();

  /** A runner that tells {@code suspect} of parts that could not be read. */
  public QueueRunner(
      Tenure tenure, SchemaFollower schema, Downloads downloads, Consumer<PartName> suspect) {
    this(tenure, schema, downloads, suspect, new HeldPositions(tenure.replica()).znodes());
  }

  /** A runner that shares the positions of the replica's producers. */
  public QueueRunner(
      Tenure tenure,
      SchemaFollower schema,
      Downloads downloads,
      Consumer<PartName> suspect,
      ProducerZnodes producers) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.schema = schema;
    this.downloads = downloads;
    this.fetches = new FetchExecutor(tenure, schema, downloads, producers);
    this.merges = new MergeExecutor(tenure, schema, fetches, suspect);
    this.ranges = new Ranges(tenure, fetches);
    for (Lane lane : List.of(Lane.COORDINATION, Lane.FETCH, Lane.MERGE)) {
      Lane threads = lane == Lane.FETCH && replica.shared().isPresent() ? Lane.SHARED_FETCH : lane;
      int width = lane == Lane.COORDINATION ? 1 : replica.services().scheduler().width(threads);
      workers.put(
          lane,
          IntStream.range(0, width)
              .mapToObj(i -> tenure.duty("run the queue", threads, () -> turn(lane, i)))
              .toList());
    }
  }

  /** Runs entries from now on. */
  public void start() {
    tenure.onChange(() -> workers.keySet().forEach(this::wake));
  }

  private void wake(Lane lane) {
    if (tenure.queue().waiting(lane)) {
      workers.get(lane).stream()
          .filter(worker -> !occupied.contains(worker))
          .findFirst()
          .ifPresent(Duty::wake);
    }
  }

  private void turn(Lane lane, int index) {
    Duty worker = workers.get(lane).get(index);
    long now = replica.time().monotonicNanos();
    Optional<QueueEntry> next =
        tenure.queue().next(lane, replica.stopped(), fetches::mayHaveDetachedCopy);
    if (next.isEmpty()) {
      tenure.queue().nextTry(lane, now).ifPresent(worker::wakeIn);
      return;
    }
    QueueEntry entry = next.get();
    occupied.add(worker);
    Optional<Peer> source =
        lane == Lane.FETCH && replica.shared().isEmpty()
            ? fetches.likelySource()
            : Optional.empty();
    List<QueueEntry> together =
        source.isEmpty()
            ? List.of(entry)
            : tenure
                .queue()
                .withFollowers(
                    entry,
                    replica.stopped(),
                    FetchBatch.MAX_ENTRIES,
                    one -> FetchBatch.takes(one, fetches));
    wake(lane);
    if (together.size() > 1) {
      FetchBatch batch = new FetchBatch(tenure, fetches, downloads, together);
      attempt(() -> batch.run(source.get()))
          .ifPresent(
              why ->
                  replica.log(
                      why.code() == ErrorCode.LOGICAL_ERROR ? Level.WARNING : Level.DEBUG,
                      "%d parts are fetched one by one: %s",
                      together.size(),
                      why.getMessage()));
      occupied.remove(worker);
      tenure.queue().ended(together, batch::isDone);
      return;
    }
    Optional<EngineException> failure = attempt(() -> run(entry));
    occupied.remove(worker);
    if (failure.isPresent()) {
      EngineException why = failure.get();
      boolean usual =
          entry.cancelled()
              || tenure.ended()
              || why.code().kind() == ErrorCode.Kind.COORDINATION
              || why.code() == ErrorCode.DUPLICATE_DATA_PART // a covering part came faster
              || why.code() == ErrorCode.NO_SUCH_DATA_PART;
      replica.log(
          usual ? Level.DEBUG : Level.WARNING,
          "%s failed and is retried: %s",
          entry,
          why.getMessage());
      tenure.queue().failed(entry, why, new Backoff(FIRST_BACKOFF, longestBackoff(entry)));
      return;
    }
    for (QueueEntry dropped : tenure.queue().finished(entry)) {
      replica.hit(Probe.ENTRY_DROPPED);
      replica.log(Level.DEBUG, "%s is left out, as %s has dropped its rows", dropped, entry);
    }
  }

  private Duration longestBackoff(QueueEntry entry) {
    Duration longest =
        replica
            .settings()
            .time(
                entry.gets()
                    ? ReplicaSettings.FETCH_BACKOFF
                    : entry.sources().isEmpty()
                        ? ReplicaSettings.TASK_BACKOFF
                        : ReplicaSettings.MERGE_BACKOFF);
    Duration left = merges.leftToOne(entry).orElse(longest);
    return Collections.max(List.of(FIRST_BACKOFF, Collections.min(List.of(longest, left))));
  }

  private Optional<EngineException> attempt(Tenure.Work work) {
    try {
      work.run();
      return Optional.empty();
    } catch (IOException | RuntimeException | Error e) {
      return Optional.of(replica.typed(e));
    }
  }

  private void run(QueueEntry entry) throws IOException {
    Action action = entry.action();
    if (entry.gets()) {
      fetches.get(entry);
    } else if (!entry.sources().isEmpty()) {
      merges.make(entry);
    } else if (action instanceof Action.DropRange drop) {
      ranges.drop(drop);
    } else if (action instanceof Action.ReplaceRange) {
      ranges.replace(entry);
    } else if (action instanceof Action.AlterMetadata alter) {
      schema.follow(alter);
    } else if (action instanceof Action.ClearColumn clear) {
      schema.clear(clear.range(), Alter.Element.COLUMN, clear.column());
    } else if (action instanceof Action.ClearIndex clear) {
      schema.clear(clear.range(), Alter.Element.INDEX, clear.index());
    } else {
      // Parts are pinned while they move between shards, which parts without a UUID never do.
      Check.invariant(action instanceof Action.SyncPinnedPartUuids, "%s was not parked", entry);
    }
  }
}
