package io.coppice.replicated.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Check;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.Backoff;
import io.coppice.base.time.TimeSource;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.replicated.log.Action;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a replica has yet to do, copied from the shared log and run out of order.
 *
 * <p>Thread-safe. Its lock comes before that of the set of parts; nothing waits under it.
 */
public final class ReplicationQueue {
  /*
   * Invariant: each block that the pulled log has added and not dropped is in an active part, or in
   * what an open entry produces. So a part becomes active before its entry is done. Virtual parts
   * are computed from the two, and never kept.
   *
   * An entry that is tried goes to the tail: one that keeps failing holds up no other. Entries
   * that are not about one part (drops, replacements, ALTERs) are barriers for what they touch.
   * Nothing that runs waits for another entry, so that there is no deadlock to be had.
   *
   * The znodes of entries that are done are deleted together, in the order in which they were
   * done: after a crash some run once more, which changes nothing.
   */
  private final PartSet parts;
  private final TimeSource time;
  private final Runnable changed;
  private final Predicate<PartName> hidden;

  /** Entries that are not done, by lane, in the order in which they are tried. */
  @GuardedBy("this")
  private final Map<Lane, Set<QueueEntry>> open = new EnumMap<>(Lane.class);

  @GuardedBy("this")
  private final EntriesByPartition byPartition = new EntriesByPartition();

  @GuardedBy("this")
  private final EntriesByPartition barriers = new EntriesByPartition();

  @GuardedBy("this")
  private final Map<Class<?>, Integer> openCounts = new HashMap<>();

  @GuardedBy("this")
  private Consumer<String> partitionListener = partition -> {};

  @GuardedBy("this")
  private final Set<QueueEntry> running = new LinkedHashSet<>();

  @GuardedBy("this")
  private final List<QueueEntry> done = new ArrayList<>();

  @GuardedBy("this")
  private long doneBarriers;

  /** How many open entries produce a part. */
  @GuardedBy("this")
  private final Map<PartName, Integer> awaited = new HashMap<>();

  /** Names that statements are working on. */
  @GuardedBy("this")
  private final List<PartName> claims = new ArrayList<>();

  /** Keeps entries away from some names until it is closed. */
  public interface Claim extends AutoCloseable {
    @Override
    void close();
  }

  /** An empty queue, which runs {@code changed}, without its lock, when entries come or end. */
  public ReplicationQueue(PartSet parts, TimeSource time, Runnable changed) {
    this(parts, time, changed, part -> false);
  }

  /** The same, which neither merges nor mutates the parts that are hidden from readers. */
  public ReplicationQueue(
      PartSet parts, TimeSource time, Runnable changed, Predicate<PartName> hidden) {
    this.hidden = hidden;
    this.parts = parts;
    this.time = time;
    this.changed = changed;
    for (Lane lane : Lane.values()) {
      open.put(lane, new LinkedHashSet<>());
    }
  }

  /**
   * Adds entries; a barrier only when it and all before it have znodes. What runs inside a range
   * that they drop is cancelled.
   */
  public void add(List<QueueEntry> entries) {
    synchronized (this) {
      for (QueueEntry entry : entries) {
        entry.notBeforeNanos = time.monotonicNanos();
        open.get(entry.lane()).add(entry);
        byPartition.add(entry);
        count(entry, 1);
        entry.produces().forEach(part -> awaited.merge(part, 1, Integer::sum));
        if (!entry.ofOnePart()) {
          barriers.add(entry);
        }
        if (entry.drops().isPresent()) {
          cancelWithin(entry.drops().get());
        }
      }
    }
    changed.run();
  }

  /** Has a listener told, under the lock, of each partition in which an entry comes or is done. */
  public synchronized void onPartitionChange(Consumer<String> listener) {
    partitionListener = listener;
  }

  @GuardedBy("this")
  private void count(QueueEntry entry, int change) {
    openCounts.merge(entry.action().getClass(), change, Integer::sum);
    entry.partitions().forEach(partitionListener);
  }

  /** How many entries of a kind are not done. */
  public synchronized int openCount(Class<? extends Action> kind) {
    return openCounts.getOrDefault(kind, 0);
  }

  /** The entries that are not done and touch a partition or its patches. */
  public synchronized List<QueueEntry> openIn(String partition) {
    return List.copyOf(byPartition.in(partition));
  }

  /** Cancels fetches, merges and mutations inside a range; what waits there looks again at once. */
  public synchronized void cancelWithin(PartName range) {
    retryAll(
        byPartition
            .beside(range)
            .filter(
                entry ->
                    entry.produces().stream().anyMatch(part -> VirtualParts.holds(range, part)))
            .toList());
  }

  /** Cancels some entries if they run, and ends their back-off. */
  public synchronized void retry(Predicate<QueueEntry> which) {
    retryAll(open(which));
  }

  @GuardedBy("this")
  private void retryAll(List<QueueEntry> entries) {
    for (QueueEntry entry : entries) {
      entry.cancelled = entry.executing;
      entry.failure = Optional.empty();
      entry.notBeforeNanos = time.monotonicNanos();
    }
  }

  /** Keeps entries from beginning to work on names; some may be at it already. */
  public Claim claim(List<PartName> names) {
    synchronized (this) {
      claims.addAll(names);
    }
    return () -> {
      synchronized (this) {
        names.forEach(claims::remove);
      }
      changed.run();
    };
  }

  /** Whether no running entry touches a range. */
  public synchronized boolean idle(PartName range) {
    return running.stream().noneMatch(entry -> meet(entry.claimed, List.of(range)));
  }

  /**
   * Lets a running entry bring a part that covers what it is about.
   *
   * @return false if another is at it, or rows that it spans or replaces have to be dropped first
   */
  public synchronized boolean widen(QueueEntry entry, PartName cover) {
    List<PartName> wanted = List.of(cover);
    boolean brought =
        running.stream()
            .filter(other -> other != entry)
            .flatMap(other -> other.claimed.stream())
            .anyMatch(name -> name.covers(cover));
    boolean free =
        !meet(claims, wanted)
            && barriers
                .beside(cover)
                .noneMatch(
                    other ->
                        other != entry
                            && (other.drops().isPresent()
                                || (other.executing && other.clears().isPresent()))
                            && meet(other.touches(), wanted)
                            && !takesOver(entry, other))
            && !brought;
    if (free) {
      entry.claimed.add(cover);
    } else if (brought) {
      entry.cancelled = true; // no failure: it waits in the queue until the other has ended
    }
    return free;
  }

  /**
   * Whether a replacement carries out a drop, which may be waiting for it. A part that reaches
   * beyond the drop was merged after it, and has none of its rows. As the drop would, it waits for
   * ALTERs and for entries that work on the same blocks.
   */
  private synchronized boolean takesOver(QueueEntry entry, QueueEntry drop) {
    return entry.action() instanceof Action.ReplaceRange
        && drop.action() instanceof Action.DropRange
        && openCount(Action.AlterMetadata.class) == 0
        && running.stream()
            .noneMatch(other -> other != entry && meet(other.claimed, drop.touches()))
        && barriers.firstBeside(drop, first -> before(first, drop)).isPresent();
  }

  /** Whether a replacement drops all that an earlier one brings or drops. */
  private static boolean supersedes(QueueEntry later, QueueEntry entry) {
    return entry.action() instanceof Action.ReplaceRange
        && later.action() instanceof Action.ReplaceRange replace
        && replace.drops()
        && entry.precedes(later)
        && entry.touches().stream().allMatch(name -> VirtualParts.holds(replace.dropRange(), name));
  }

  /**
   * The later replacement with which an entry is done, so that the old rows are read until then.
   * There is none behind a drop of the partition, which waits for the entry. Nor is there one if a
   * new part is active, because readers may see it beside the old rows.
   */
  private synchronized Optional<QueueEntry> successor(QueueEntry entry) {
    if (!(entry.action() instanceof Action.ReplaceRange replace) || !replace.drops()) {
      return Optional.empty();
    }
    return entry
        .blocker
        .filter(other -> barriers.contains(other) && supersedes(other, entry))
        .or(
            () ->
                barriers
                    .beside(replace.dropRange())
                    .takeWhile(
                        other ->
                            !(other.action() instanceof Action.DropRange drop) || drop.onePart())
                    .filter(other -> supersedes(other, entry))
                    .findFirst())
        .filter(any -> entry.produces().stream().allMatch(part -> parts.covering(part).isEmpty()));
  }

  /** Such an entry stays open although its part is here, so that the CLEAR leaves that part out. */
  @GuardedBy("this")
  private boolean followsClear(QueueEntry entry) {
    return !entry.sources().isEmpty()
        && barriers
            .firstBeside(entry, other -> other.clears().isPresent() && before(other, entry))
            .isPresent();
  }

  private static boolean meet(List<PartName> some, List<PartName> others) {
    for (PartName one : some) {
      for (PartName other : others) {
        if (!one.disjoint(other)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Whether a lane has entries that do not run. */
  public synchronized boolean waiting(Lane lane) {
    return open.get(lane).stream().anyMatch(entry -> !entry.executing);
  }

  /**
   * Takes the next entry of a lane that may run; the caller tells what became of it. Entries that
   * it finds to have nothing left to do are done.
   */
  public Optional<QueueEntry> next(Lane lane, Set<Activity> stopped) {
    return next(lane, stopped, entry -> false);
  }

  /** The same, where some entries have work left although their part is there. */
  public Optional<QueueEntry> next(
      Lane lane, Set<Activity> stopped, Predicate<QueueEntry> runsAnyway) {
    Optional<QueueEntry> chosen = Optional.empty();
    List<QueueEntry> needless = new ArrayList<>();
    synchronized (this) {
      for (QueueEntry entry : open.get(lane)) {
        if (entry.executing) {
          continue;
        }
        if (entry.ofOnePart()
            && !stopped.contains(Activity.REPLICATION_QUEUES)
            && parts.covering(entry.produces().get(0)).isPresent()
            && !followsClear(entry)
            && !runsAnyway.test(entry)) {
          needless.add(entry);
          continue;
        }
        Optional<String> reason = against(entry, stopped);
        if (reason.isEmpty()) {
          chosen = Optional.of(entry);
          break;
        }
        entry.postponed++;
        entry.postponeReason = reason.get();
        entry.postponeMillis = time.wallMillis();
      }
      for (QueueEntry entry : needless) {
        close(entry);
      }
      if (chosen.isPresent()) {
        begin(chosen.get());
      }
    }
    if (!needless.isEmpty()) {
      changed.run();
    }
    return chosen;
  }

  /**
   * A running entry, and the next entries of its lane that may run with it. All are tried for the
   * first time. The caller tells what became of each.
   */
  public synchronized List<QueueEntry> withFollowers(
      QueueEntry first, Set<Activity> stopped, int maxCount, Predicate<QueueEntry> fits) {
    List<QueueEntry> together = new ArrayList<>(List.of(first));
    if (first.tries > 1 || !fits.test(first)) {
      return together;
    }
    while (together.size() < maxCount) {
      Optional<QueueEntry> next =
          open.get(first.lane()).stream()
              .filter(entry -> !entry.executing)
              .findFirst()
              .filter(
                  entry ->
                      entry.tries == 0
                          && fits.test(entry)
                          && parts.covering(entry.produces().get(0)).isEmpty()
                          && against(entry, stopped).isEmpty());
      if (next.isEmpty()) {
        break;
      }
      begin(next.get());
      together.add(next.get());
    }
    return together;
  }

  /** Ends entries that ran together. Those that are not done may run again at once. */
  public void ended(List<QueueEntry> together, Predicate<QueueEntry> isDone) {
    synchronized (this) {
      for (QueueEntry entry : together) {
        if (isDone.test(entry)) {
          close(entry);
        } else {
          end(entry);
        }
      }
    }
    changed.run();
  }

  @GuardedBy("this")
  private Optional<String> against(QueueEntry entry, Set<Activity> stopped) {
    if (entry.action() instanceof Action.Unknown unknown) {
      return Optional.of(
          "this release cannot run the entry, but a newer one may: " + unknown.why());
    }
    if (stopped.contains(Activity.REPLICATION_QUEUES)) {
      return Optional.of("the queue is stopped; run SYSTEM START REPLICATION QUEUES");
    }
    if (entry.gets() && stopped.contains(Activity.FETCHES)) {
      return Optional.of("fetches are stopped; run SYSTEM START FETCHES");
    }
    if (!entry.sources().isEmpty() && stopped.contains(Activity.MERGES)) {
      return Optional.of("merges and mutations are stopped; run SYSTEM START MERGES");
    }
    if (entry.notBeforeNanos - time.monotonicNanos() > 0) {
      return Optional.of("its last try failed, and it waits before the next one");
    }
    List<PartName> touched = entry.touches();
    if (meet(claims, touched)) {
      return Optional.of("a statement is working on the same parts");
    }
    for (QueueEntry other : running) {
      if (meet(other.claimed, touched)) {
        return Optional.of("an entry for the same parts is running: " + other.node());
      }
    }
    Optional<QueueEntry> earlier = successor(entry);
    if (earlier.isEmpty()) {
      // A replacement with a successor brings no part that would have to be dropped.
      boolean dropsPart = entry.action() instanceof Action.DropRange drop && drop.onePart();
      Predicate<QueueEntry> blocks =
          other ->
              other != entry
                  && before(other, entry)
                  && !(dropsPart && successor(other).isPresent());
      EntriesByPartition others = entry.clears().isPresent() ? byPartition : barriers;
      earlier =
          entry
              .blocker
              .filter(others::contains)
              .filter(blocks)
              .or(() -> others.firstBeside(entry, blocks));
    }
    entry.blocker = earlier;
    if (earlier.isPresent()) {
      return earlier.map(other -> "waits for " + other.action().type() + " " + other.node());
    }
    return entry.sources().stream()
        .filter(source -> awaits(source) && parts.covering(source).isEmpty())
        .findFirst()
        .map(source -> "its source " + source + " is not there yet")
        .or(
            () ->
                entry.sources().stream()
                    .filter(hidden)
                    .findFirst()
                    .map(
                        source ->
                            "its source "
                                + source
                                + " waits for the other parts of a transaction"));
  }

  /** Whether one entry has to be done before another, of which at least one is a barrier. */
  private static boolean before(QueueEntry first, QueueEntry second) {
    boolean older = first.precedes(second);
    if (first.action() instanceof Action.AlterMetadata) {
      return older;
    }
    if (second.ofOnePart() && meet(first.drops().stream().toList(), second.touches())) {
      return true;
    }
    if (second.action() instanceof Action.AttachPart
        && first.action() instanceof Action.DropRange drop
        && drop.detach()) {
      return older; // it makes the copy that the attach deletes
    }
    if (first.clears().isPresent() && second.drops().isPresent()) {
      return false; // it may be waiting for what the drop takes away
    }
    return older && meet(first.touches(), second.touches()) && !supersedes(second, first);
  }

  @GuardedBy("this")
  private void begin(QueueEntry entry) {
    open.get(entry.lane()).remove(entry);
    open.get(entry.lane()).add(entry);
    running.add(entry);
    entry.executing = true;
    entry.cancelled = false;
    entry.claimed.addAll(entry.touches());
    entry.tries++;
    entry.lastAttemptMillis = time.wallMillis();
  }

  @GuardedBy("this")
  private void end(QueueEntry entry) {
    running.remove(entry);
    entry.executing = false;
    entry.claimed.clear();
  }

  @GuardedBy("this")
  private void close(QueueEntry entry) {
    end(entry);
    open.get(entry.lane()).remove(entry);
    if (byPartition.remove(entry)) {
      count(entry, -1);
    }
    doneBarriers += barriers.remove(entry) ? 1 : 0;
    for (PartName part : entry.produces()) {
      awaited.computeIfPresent(part, (name, count) -> count == 1 ? null : count - 1);
    }
    done.add(entry);
  }

  /**
   * An entry is done.
   *
   * @return entries that are done with it, as it dropped what they would bring
   */
  public List<QueueEntry> finished(QueueEntry entry) {
    List<QueueEntry> dropped;
    synchronized (this) {
      dropped =
          entry.drops().isEmpty()
              ? List.of()
              : byPartition
                  .beside(entry.drops().get())
                  .filter(
                      other ->
                          other.ofOnePart()
                              ? VirtualParts.holds(entry.drops().get(), other.produces().get(0))
                              : supersedes(entry, other))
                  .toList();
      for (QueueEntry other : dropped) {
        close(other);
      }
      close(entry);
    }
    changed.run();
    return dropped;
  }

  /** An entry could not be done, and waits: longer each time, not at all if it was cancelled. */
  public void failed(QueueEntry entry, EngineException why, Backoff backoff) {
    synchronized (this) {
      end(entry);
      if (!entry.cancelled) {
        entry.failure = Optional.of(why);
        entry.failureMillis = time.wallMillis();
        entry.notBeforeNanos = time.monotonicNanos() + backoff.after(++entry.failures).toNanos();
      }
    }
    changed.run();
  }

  /** How long after a moment the first entry of a lane that backed off then may be tried again. */
  public synchronized Optional<Duration> nextTry(Lane lane, long nanos) {
    return open.get(lane).stream()
        .map(entry -> entry.notBeforeNanos - nanos)
        .filter(left -> left > 0)
        .min(Long::compare)
        .map(Duration::ofNanos);
  }

  /** Entries that are done and still have znodes, in the order in which they were done. */
  public synchronized List<QueueEntry> done() {
    return List.copyOf(done);
  }

  /**
   * What the znodes do not tell yet.
   *
   * @param done in the order in which they were done
   * @param unstored open entries without a znode, in the order of the log
   */
  public record Changes(List<QueueEntry> done, List<QueueEntry> unstored) {}

  /** The changes of this moment. */
  public synchronized Changes changes() {
    return new Changes(
        List.copyOf(done),
        open(entry -> !entry.stored()).stream()
            .sorted(Comparator.comparing(QueueEntry::node))
            .toList());
  }

  /** Whether a barrier is done and still has its znode. Statements elsewhere may wait for it. */
  public synchronized boolean barrierDone() {
    return doneBarriers > 0;
  }

  /** The znodes of the first so many of {@link #done} are gone. */
  public void forget(int count) {
    synchronized (this) {
      doneBarriers -= done.stream().limit(count).filter(entry -> !entry.ofOnePart()).count();
      done.subList(0, count).clear();
    }
    changed.run();
  }

  /** Some of the entries that are not done. */
  public synchronized List<QueueEntry> open(Predicate<QueueEntry> which) {
    return open.values().stream().flatMap(Set::stream).filter(which).toList();
  }

  /** Whether such an entry is open, or done without the znodes telling so. */
  public synchronized boolean has(Predicate<QueueEntry> which) {
    return hasOpen(which) || done.stream().anyMatch(which);
  }

  /** Whether such an entry is not done. */
  public synchronized boolean hasOpen(Predicate<QueueEntry> which) {
    return open.values().stream().anyMatch(lane -> lane.stream().anyMatch(which));
  }

  /** Whether an entry is running that has not failed before. */
  public synchronized boolean working() {
    return running.stream().anyMatch(entry -> entry.failures == 0);
  }

  /** The name of the last znode; empty if there is none. */
  public synchronized String newest() {
    return Stream.concat(done.stream(), open(any -> true).stream())
        .filter(QueueEntry::stored)
        .map(QueueEntry::node)
        .max(Comparator.naturalOrder())
        .orElse("");
  }

  /** Whether an open entry produces this very part. */
  public synchronized boolean awaits(PartName part) {
    return awaited.containsKey(part);
  }

  /**
   * The parts that are neither here nor awaited, among the sources of an entry and of the entries
   * that are to make those.
   */
  public synchronized Set<PartName> missingSources(QueueEntry entry) {
    Set<PartName> missing = new LinkedHashSet<>();
    Set<PartName> seen = new HashSet<>();
    Deque<PartName> needed = new ArrayDeque<>(entry.sources());
    while (!needed.isEmpty()) {
      PartName source = needed.remove();
      if (!seen.add(source) || parts.covering(source).isPresent()) {
        continue;
      }
      List<QueueEntry> bringing =
          byPartition.beside(source).filter(other -> other.produces().contains(source)).toList();
      if (bringing.isEmpty()) {
        missing.add(source);
      } else if (bringing.stream().noneMatch(other -> other.sources().isEmpty())) {
        needed.addAll(bringing.get(0).sources());
      }
    }
    return missing;
  }

  /** Whether an open entry drops a part. */
  public synchronized boolean drops(PartName part) {
    return barriers
        .beside(part)
        .anyMatch(
            entry -> entry.drops().filter(range -> VirtualParts.holds(range, part)).isPresent());
  }

  /** The last of the parts that open merges and mutations make of a part; else that part. */
  public synchronized PartName future(PartName part) {
    PartName widest = part;
    if (open.get(Lane.MERGE).isEmpty()) {
      return widest;
    }
    for (QueueEntry entry : byPartition.in(EntriesByPartition.partition(part))) {
      for (PartName made : entry.produces()) {
        widest = entry.lane() == Lane.MERGE && made.covers(widest) ? made : widest;
      }
    }
    return widest;
  }

  /** The active parts and what open entries make of them. */
  public synchronized VirtualParts virtualParts() {
    return virtualParts(parts.active(), open(any -> true));
  }

  /** The same for some partitions. */
  public synchronized VirtualParts virtualParts(Collection<String> partitions) {
    return virtualParts(
        partitions.stream().flatMap(id -> parts.activeIn(id).stream()).toList(),
        partitions.stream()
            .flatMap(id -> openIn(id).stream())
            .sorted(Comparator.comparing(QueueEntry::lane))
            .toList());
  }

  private static VirtualParts virtualParts(List<Part> active, List<QueueEntry> entries) {
    VirtualParts virtual = VirtualParts.of(active.stream().map(Part::name).toList());
    for (QueueEntry entry : entries) {
      entry.produces().forEach(virtual::add);
      entry.drops().ifPresent(virtual::add);
    }
    return virtual;
  }

  /** The entries that are not done, in the order of their znodes. */
  public synchronized List<QueueInfo> info() {
    return open(any -> true).stream()
        .map(QueueEntry::info)
        .sorted(
            Comparator.comparing((QueueInfo info) -> info.node().startsWith("log-"))
                .thenComparing(QueueInfo::node))
        .toList();
  }

  /** Fails unless parts and what entries produce are nested or apart, and the books agree. */
  public synchronized void checkInvariants() {
    Map<PartName, Integer> counted = new HashMap<>();
    for (QueueEntry entry : open(any -> true)) {
      entry.produces().forEach(part -> counted.merge(part, 1, Integer::sum));
      Check.invariant(entry.executing == running.contains(entry), "%s runs and does not", entry);
    }
    Check.invariant(counted.equals(awaited), "awaited %s, produced %s", awaited, counted);
    VirtualParts virtual = virtualParts();
    Stream.concat(parts.active().stream().map(Part::name), counted.keySet().stream())
        .forEach(
            part ->
                Check.invariant(
                    drops(part) || virtual.holding(part).isPresent(),
                    "%s overlaps with one of %s",
                    part,
                    virtual.names()));
  }
}
