package io.coppice.parts.set;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Removals.Kind;
import io.coppice.parts.set.Removals.Removal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The parts of a table's directory and which of them count.
 *
 * <pre>{@code
 * PartSet parts = PartSet.load(disk, PartSetSettings.of(table), allocator, executor, time);
 * parts.add("tmp_insert_1/all_1_1_0", PartName.parse("all_1_1_0"));
 * try (PartSnapshot snapshot = parts.snapshot()) {
 *   …
 * }
 * }</pre>
 *
 * <p>Thread-safe. Borrows the disk and the allocator. There is one set for a directory at a time;
 * nobody else renames or deletes parts in it.
 */
public final class PartSet {
  /*
   * Invariants:
   *   - No two active parts have a block in common, so that a row is read once.
   *   - An active part and a part about to be are opened: their small files fit together.
   *   - A part that a snapshot holds keeps its files under its name.
   *   - Nothing but a whole part ever lies under a part's name: it gets there by a rename, and
   *     leaves by one that is durable before the first of its files goes (PartCleaner).
   *
   * A part that is deleted without another covering it could come back by a crash, as long as the
   * rename is not durable. Hence `remove` only begins; who must be sure waits until the cleaner
   * has deleted the part.
   *
   * Locks: `lock` guards all fields and the leases of parts; no disk is touched while it is held.
   * A name is reserved under the lock (TEMPORARY) before the disk is touched, so that two threads
   * never rename to the same name.
   */

  /** What a part that is being deleted is called, before its name. */
  static final String DELETING_PREFIX = "delete_tmp_";

  /** What the new files of a part are called while they take the place of the old ones. */
  static final String REWRITTEN_PREFIX = "rewritten_";

  /** A file in a replica's dropped part. A copy of that part loses it when it enters a table. */
  @Internal public static final String DROPPED_MARK = "delete-on-destroy.txt";

  /** What {@link #expired} reads at most. It leaves larger parts to the cleaner. */
  private static final long QUICK_CHECK_BYTES = 4 << 20;

  private static final System.Logger LOG = System.getLogger(PartSet.class.getName());

  private final Disk disk;
  private final PartSetSettings settings;
  private final PartOpener opener;
  private final SharedSync renames;
  private final TimeSource time;
  private final LoadReport loadReport;
  private final ReentrantLock lock = new ReentrantLock();
  private final ReplacementChecks replacements = new ReplacementChecks(this);
  private volatile Listener listener = Listener.NONE;
  private volatile Commit commit = names -> false;
  private volatile Duration oldPartsLifetime;
  private volatile boolean withdrawalFailed;
  private volatile boolean stale;
  private volatile Runnable onHalfChange = () -> {};
  private volatile Predicate<PartName> kept = name -> false;

  /** All parts but those that are gone. */
  @GuardedBy("lock")
  private final TreeMap<PartName, Part> parts = new TreeMap<>();

  /** The active ones, never changed, replaced whole. */
  @GuardedBy("lock")
  private List<Part> active = List.of();

  @GuardedBy("lock")
  private final ActiveIndex index = new ActiveIndex();

  /** The outdated parts that may have some of their lifetime left, the oldest first. */
  @GuardedBy("lock")
  private final Set<Part> young = new LinkedHashSet<>();

  /** The other outdated parts, and those that are being deleted. */
  @GuardedBy("lock")
  private final Set<Part> aged = new TreeSet<>(Comparator.comparing(Part::name));

  private final List<Consumer<PartName>> watchers = new CopyOnWriteArrayList<>();
  private final AtomicLong revision = new AtomicLong();

  /**
   * Those that are PRE_ACTIVE: adding a part must not take a walk through all that are outdated.
   */
  @GuardedBy("lock")
  private final Set<Part> arriving = new LinkedHashSet<>();

  /** For {@link #uncoveredInactive}, by partition. */
  @GuardedBy("lock")
  private final Map<String, List<Part>> uncovered = new HashMap<>();

  /** The partitions from which a part has left without a successor since. */
  @GuardedBy("lock")
  private final Set<String> coverMayBeLost = new HashSet<>();

  /** Counts the parts that have gone to another disk, and so orders snapshots and moves. */
  @GuardedBy("lock")
  private long relocations;

  /** Counts the parts that have got other files under their names. */
  @GuardedBy("lock")
  private long rewrites;

  @GuardedBy("lock")
  private Consumer<Version> observer = version -> {};

  @GuardedBy("lock")
  private long change;

  /** The end of the log. */
  @GuardedBy("lock")
  private Removals removals = new Removals();

  @GuardedBy("lock")
  private long lastDrop;

  /** Written under the lock. */
  private volatile long highestVersion;

  private volatile Predicate<Part> pinned = part -> false;

  /**
   * The active parts of one moment. Nothing holds them.
   *
   * @param change grows whenever parts come or go
   * @param removals all that leaves afterwards
   */
  @Internal
  public record Version(List<Part> parts, long rewrites, long change, Removals removals) {
    public boolean has(Part part) {
      int at = place(parts, part.name());
      return at < parts.size() && parts.get(at).equals(part);
    }
  }

  /**
   * Reads a table's directory, which is made if it is not there. Parts are opened on {@code
   * executor}; {@code Runnable::run} opens them here, one after another. Leftovers of a crash are
   * deleted; broken parts are moved to {@code detached/}; not so if the settings say to read only.
   *
   * @throws EngineException TOO_MANY_UNEXPECTED_DATA_PARTS when too many are broken, LOGICAL_ERROR
   *     when two parts have blocks in common and neither covers the other
   */
  public static PartSet load(
      Disk disk,
      PartSetSettings settings,
      BufferAllocator allocator,
      Executor executor,
      TimeSource time)
      throws IOException {
    return load(disk, settings, allocator, executor, time, Progress.NONE);
  }

  /** As {@link #load}, telling how far it has come. */
  public static PartSet load(
      Disk disk,
      PartSetSettings settings,
      BufferAllocator allocator,
      Executor executor,
      TimeSource time,
      Progress progress)
      throws IOException {
    TreeMap<PartName, LoadedPart> active = new TreeMap<>();
    TreeSet<PartName> outdated = new TreeSet<>();
    LoadReport report =
        new PartDirectory(disk, settings, allocator, executor, progress).load(active, outdated);
    for (LoadReport.Broken broken : report.broken()) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0}: part {1} is broken{2}: {3}",
          disk.describe(""),
          broken.part(),
          broken.movedTo().map(name -> ", moved to detached/" + name).orElse(" and left out"),
          broken.reason());
    }
    return new PartSet(disk, settings, allocator, time, report, active, outdated);
  }

  private PartSet(
      Disk disk,
      PartSetSettings settings,
      BufferAllocator allocator,
      TimeSource time,
      LoadReport loadReport,
      Map<PartName, LoadedPart> loaded,
      Collection<PartName> outdated) {
    this.disk = disk;
    this.settings = settings;
    this.oldPartsLifetime = settings.oldPartsLifetime();
    this.renames = new SharedSync(disk);
    this.opener = new PartOpener(settings.hints(), allocator);
    this.time = time;
    this.loadReport = loadReport;
    long now = time.monotonicNanos();
    for (Map.Entry<PartName, LoadedPart> one : loaded.entrySet()) {
      Part part = new Part(one.getKey(), PartState.ACTIVE);
      part.loaded(one.getValue());
      index.add(part);
      highestVersion = Math.max(highestVersion, part.name().mutation());
      parts.put(part.name(), part);
    }
    for (PartName name : outdated) {
      Part part = new Part(name, PartState.OUTDATED);
      part.outdatedNanos = now;
      young.add(part);
      coverMayBeLost.add(name.partition());
      parts.put(name, part);
    }
    publish();
  }

  /** Who wants to know how far loading has come. */
  @FunctionalInterface
  public interface Progress {
    /** Nobody. */
    Progress NONE = (loaded, total) -> {};

    /**
     * So many parts were looked at, by the thread that loads. Called once for some dozens of them.
     *
     * @param total of which it is known so far that they are to be opened; it grows when broken
     *     parts are found
     */
    void loaded(long loaded, long total);
  }

  /** Who wants to know what becomes of parts. Called by the thread that does it, without locks. */
  public interface Listener {
    /** Nobody. */
    Listener NONE =
        new Listener() {
          @Override
          public void activated(Part part) {}

          @Override
          public void deleted(Part part) {}
        };

    /** A part became active. */
    void activated(Part part);

    /** The files of a part are gone. */
    void deleted(Part part);
  }

  /** A quicker way to give some new parts their names. */
  @Internal
  public interface Commit {
    /** Makes all renames, durably if the settings ask for it. Returns false if it has made none. */
    boolean rename(Map<String, String> names) throws IOException;
  }

  /** Lets {@link #prepare} try a commit first. */
  @Internal
  public void committingBy(Commit given) {
    commit = given;
  }

  /** Tells {@code other} from now on, and nobody else. */
  public void listener(Listener other) {
    listener = other;
  }

  /** Sets what runs, without the set's lock, after a full heap has left it half changed. */
  @Internal
  public void onHalfChange(Runnable step) {
    onHalfChange = step;
  }

  /**
   * Says that only the disk knows the parts. The set then takes no new part, deletes none, and
   * keeps showing its last version.
   */
  @Internal
  public void markStale() {
    stale = true;
  }

  @Internal
  public boolean isStale() {
    return stale;
  }

  /** Throws after {@link #markStale}. */
  @Internal
  public void requireNotStale() {
    if (stale) {
      throw new EngineException(
          ErrorCode.UNKNOWN_TABLE,
          "the table is closed, because a change of its parts has failed; DETACH and ATTACH it to open it again");
    }
  }

  /** What was found when the directory was loaded. */
  public LoadReport loadReport() {
    return loadReport;
  }

  Disk disk() {
    return disk;
  }

  /** All parts that are not gone, in the order of their names. */
  public List<Part> parts() {
    lock.lock();
    try {
      return List.copyOf(parts.values());
    } finally {
      lock.unlock();
    }
  }

  /** The active parts of now, in the order of their names; nothing holds them. */
  public List<Part> active() {
    lock.lock();
    try {
      return active;
    } finally {
      lock.unlock();
    }
  }

  /** The parts of one partition that are not gone, in order. */
  @Internal
  public List<Part> partsIn(String partition) {
    lock.lock();
    try {
      List<Part> found = new ArrayList<>();
      for (Part part : parts.tailMap(new PartName(partition, 0, 0, 0)).values()) {
        if (!part.name().partition().equals(partition)) {
          break;
        }
        found.add(part);
      }
      return found;
    } finally {
      lock.unlock();
    }
  }

  /** The active parts of one partition, in order. */
  @Internal
  public List<Part> activeIn(String partition) {
    lock.lock();
    try {
      return index.in(partition);
    } finally {
      lock.unlock();
    }
  }

  /** The active parts of the partition that has most. */
  @Internal
  public List<Part> fullestPartition() {
    lock.lock();
    try {
      return index.fullestPartition();
    } finally {
      lock.unlock();
    }
  }

  /** The active parts without rows. */
  @Internal
  public List<Part> emptyParts() {
    lock.lock();
    try {
      return index.empty();
    } finally {
      lock.unlock();
    }
  }

  /** Whether a patch part is active. */
  @Internal
  public boolean hasPatches() {
    lock.lock();
    try {
      return index.hasPatches();
    } finally {
      lock.unlock();
    }
  }

  /** The partitions whose rows active patch parts update. */
  @Internal
  public List<String> patchedPartitions() {
    lock.lock();
    try {
      return index.patchedPartitions();
    } finally {
      lock.unlock();
    }
  }

  /** The active patch parts that update rows of a partition. */
  @Internal
  public List<Part> patchesOf(String partition) {
    lock.lock();
    try {
      return index.patchesOf(partition);
    } finally {
      lock.unlock();
    }
  }

  /** The number of parts that wait for their deletion. */
  @Internal
  public int outdatedCount() {
    lock.lock();
    try {
      return young.size() + aged.size();
    } finally {
      lock.unlock();
    }
  }

  /** Whether an outdated part has had its lifetime. */
  @Internal
  public boolean hasAged() {
    lock.lock();
    try {
      return !aged(time.monotonicNanos()).isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Whether such a part waits for its deletion. It is asked under a lock. */
  @Internal
  public boolean anyOutdated(Predicate<PartName> which) {
    lock.lock();
    try {
      return Stream.concat(aged.stream(), young.stream()).map(Part::name).anyMatch(which);
    } finally {
      lock.unlock();
    }
  }

  /** Whether a part covers another that is not gone. */
  @Internal
  public boolean coversAny(PartName name) {
    lock.lock();
    try {
      return coveredBy(name).stream().anyMatch(other -> !other.name().equals(name));
    } finally {
      lock.unlock();
    }
  }

  /** The parts that a name covers and that are not gone, in order. */
  @Internal
  public List<Part> within(PartName name) {
    lock.lock();
    try {
      return coveredBy(name);
    } finally {
      lock.unlock();
    }
  }

  /** Sums over the active parts. */
  @Internal
  public Totals totals() {
    lock.lock();
    try {
      return index.totals();
    } finally {
      lock.unlock();
    }
  }

  /** See {@link #totals}. The rows of patch parts do not count. */
  @Internal
  public record Totals(int parts, int mostInPartition, long rowCount, long sizeBytes) {}

  /** The highest mutation or patch that the name of an active part has had. */
  @Internal
  public long highestVersion() {
    return highestVersion;
  }

  /** Whether the part of a name is active. */
  @Internal
  public boolean isActive(PartName name) {
    lock.lock();
    try {
      Part part = parts.get(name);
      return part != null && part.state() == PartState.ACTIVE;
    } finally {
      lock.unlock();
    }
  }

  /**
   * A number that grows whenever a part becomes active, gets other files, or is deleted or
   * outdated.
   */
  @Internal
  public long revision() {
    return revision.get();
  }

  /**
   * Reports each part that becomes or stops being active, or gets other files. The watcher runs
   * under the set's lock.
   */
  @Internal
  public void watch(Consumer<PartName> watcher) {
    watchers.add(watcher);
  }

  private void changed(Part part) {
    revision.incrementAndGet();
    watchers.forEach(watcher -> watcher.accept(part.name()));
  }

  @GuardedBy("lock")
  private void enter(Part part) {
    index.add(part);
    highestVersion = Math.max(highestVersion, part.name().mutation());
    changed(part);
  }

  @GuardedBy("lock")
  private void reload(Part part, LoadedPart files) {
    index.remove(part);
    part.loaded(files);
    enter(part);
  }

  @GuardedBy("lock")
  private void forget(Part part) {
    part.move(PartState.GONE);
    parts.remove(part.name());
    aged.remove(part);
    revision.incrementAndGet();
    if (aged.isEmpty() && young.isEmpty()) {
      uncovered.clear();
      coverMayBeLost.clear();
    }
  }

  /** The parts in any state that begin within some blocks. */
  @GuardedBy("lock")
  private Collection<Part> between(String partition, long minBlock, long maxBlock) {
    return parts
        .subMap(
            new PartName(partition, minBlock, minBlock, 0),
            true,
            new PartName(partition, maxBlock, Long.MAX_VALUE, PartName.MAX_LEVEL),
            true)
        .values();
  }

  @GuardedBy("lock")
  private List<Part> coveredBy(PartName name) {
    return between(name.partition(), name.minBlock(), name.maxBlock()).stream()
        .filter(other -> name.covers(other.name()))
        .toList();
  }

  @GuardedBy("lock")
  private Set<Part> aged(long now) {
    while (!young.isEmpty()) {
      Part oldest = young.iterator().next();
      if (nanosToWait(oldest, now) > 0) {
        break;
      }
      young.remove(oldest);
      aged.add(oldest);
    }
    return aged;
  }

  @GuardedBy("lock")
  private void endLifetime(Part part) {
    part.waitsForLifetime = false;
    if (young.remove(part)) {
      aged.add(part);
    }
  }

  /**
   * The names of merged or mutated parts that are not active and may lie in a gap between active
   * ones. Most outdated parts are covered, and are neither listed nor looked at.
   */
  public List<PartName> uncoveredInactive() {
    lock.lock();
    try {
      Set<String> partitions = new TreeSet<>(coverMayBeLost);
      partitions.addAll(uncovered.keySet());
      arriving.forEach(part -> partitions.add(part.name().partition()));
      return partitions.stream().flatMap(one -> uncoveredInactive(one).stream()).toList();
    } finally {
      lock.unlock();
    }
  }

  /** As {@link #uncoveredInactive()}, in one partition. */
  @Internal
  public List<PartName> uncoveredInactive(String partition) {
    lock.lock();
    try {
      Stream<Part> found =
          coverMayBeLost.remove(partition)
              ? between(partition, 0, Long.MAX_VALUE).stream()
                  .filter(part -> isDerived(part.name()) && covering(part.name()).isEmpty())
              : uncovered.getOrDefault(partition, List.of()).stream();
      List<Part> left =
          found
              .filter(part -> part.state() != PartState.ACTIVE && part.state() != PartState.GONE)
              .toList();
      uncovered.compute(partition, (id, old) -> left.isEmpty() ? null : left);
      return Stream.concat(left.stream(), arriving.stream())
          .map(Part::name)
          .filter(name -> isDerived(name) && name.partition().equals(partition))
          .toList();
    } finally {
      lock.unlock();
    }
  }

  private static boolean isDerived(PartName part) {
    return part.level() > 0 || part.mutation() > 0;
  }

  /** The part of a name, unless it is gone or was never here. */
  public Optional<Part> part(PartName name) {
    lock.lock();
    try {
      return Optional.ofNullable(parts.get(name));
    } finally {
      lock.unlock();
    }
  }

  /** The active parts of now, held until the caller closes the snapshot. */
  public PartSnapshot snapshot() {
    lock.lock();
    try {
      active.forEach(p -> p.leases++);
      return new PartSnapshot(this, relocations, active);
    } finally {
      lock.unlock();
    }
  }

  /** Some parts, held until the caller closes the snapshot; empty unless all of them are active. */
  public Optional<PartSnapshot> snapshot(Collection<PartName> names) {
    lock.lock();
    try {
      List<Part> held = new ArrayList<>();
      for (PartName name : names) {
        Part part = parts.get(name);
        if (part == null || part.state() != PartState.ACTIVE) {
          return Optional.empty();
        }
        held.add(part);
      }
      held.forEach(part -> part.leases++);
      return Optional.of(new PartSnapshot(this, relocations, List.copyOf(held)));
    } finally {
      lock.unlock();
    }
  }

  /** Reports the present version and each later one, under the set's lock. */
  @Internal
  public void observe(Consumer<Version> given) {
    lock.lock();
    try {
      observer = given;
      publish();
    } finally {
      lock.unlock();
    }
  }

  /** Holds the parts of a version; empty if one of them has been deleted or rewritten since. */
  @Internal
  public Optional<PartSnapshot> hold(Version version) {
    lock.lock();
    try {
      for (Part part : version.parts()) {
        if (part.state() == PartState.DELETING
            || part.state() == PartState.GONE
            || part.rewrite > version.rewrites()) {
          return Optional.empty();
        }
      }
      version.parts().forEach(part -> part.leases++);
      return Optional.of(new PartSnapshot(this, relocations, version.parts()));
    } finally {
      lock.unlock();
    }
  }

  /** The active part that has the rows of a name: that part itself, or one that was made of it. */
  public Optional<Part> covering(PartName name) {
    List<Part> now = active();
    int at = place(now, name);
    return at < now.size() && now.get(at).name().covers(name)
        ? Optional.of(now.get(at))
        : Optional.empty();
  }

  /**
   * Among disjoint parts in order, the index of the first that does not lie wholly before a name.
   */
  private static int place(List<Part> sorted, PartName name) {
    int from = 0;
    int to = sorted.size();
    while (from < to) {
      int middle = (from + to) >>> 1;
      PartName there = sorted.get(middle).name();
      if (there.disjoint(name) && there.compareTo(name) < 0) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }

  /** Holds the files of a part, active or not, until the caller closes the snapshot. */
  public Optional<PartSnapshot> lend(PartName name) {
    lock.lock();
    try {
      Part part = parts.get(name);
      if (part == null
          || part.state() == PartState.TEMPORARY
          || part.state() == PartState.DELETING) {
        return Optional.empty();
      }
      part.leases++;
      return Optional.of(new PartSnapshot(this, relocations, List.of(part)));
    } finally {
      lock.unlock();
    }
  }

  /** Whether a snapshot holds a part at this moment. */
  public boolean held(Part part) {
    lock.lock();
    try {
      return part.leases > 0;
    } finally {
      lock.unlock();
    }
  }

  /** Says which parts are not to be deleted however old they are. It is asked under a lock. */
  public void keep(Predicate<PartName> which) {
    kept = which;
  }

  /** As {@link #keep}, for the parts that a transaction may still read. */
  @Internal
  public void pin(Predicate<Part> which) {
    pinned = which;
  }

  /** Logs removals that the parts do not show, for all versions so far. */
  @Internal
  public void note(List<Removal> more) {
    lock.lock();
    try {
      for (Removal removal : more) {
        removals = removals.append(removal);
      }
      publish();
    } finally {
      lock.unlock();
    }
  }

  /** The same for one whose extent is unknown. */
  @Internal
  public void note(Kind kind) {
    note(List.of(Removal.anywhere(kind)));
  }

  /**
   * The last {@linkplain Version#change change} that removed rows, or added a part {@linkplain
   * Part#ofDrop of a drop}.
   */
  public long lastDrop() {
    lock.lock();
    try {
      return lastDrop;
    } finally {
      lock.unlock();
    }
  }

  /** Outdated parts that have had their lifetime, and whose replacements are checked. */
  public List<PartName> expired() {
    replacements.run(QUICK_CHECK_BYTES, () -> true);
    lock.lock();
    try {
      long now = time.monotonicNanos();
      List<PartName> expired = new ArrayList<>();
      for (Part part : aged(now)) {
        if (part.state() == PartState.OUTDATED && isDue(part, now)) {
          expired.add(part.name());
        }
      }
      return expired;
    } finally {
      lock.unlock();
    }
  }

  /** Ends the lifetime of a part, if it is outdated. */
  public void expire(PartName name) {
    lock.lock();
    try {
      if (parts.containsKey(name)) {
        endLifetime(parts.get(name));
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Ends the lifetimes of some outdated parts. They still wait for the checks of their
   * replacements.
   *
   * @param which is asked under a lock, about the youngest part first
   */
  @Internal
  public void shortenLifetimes(Predicate<Part> which) {
    lock.lock();
    try {
      List<Part> all = new ArrayList<>(young);
      Collections.reverse(all);
      for (Part part : all) {
        if (which.test(part)) {
          part.shortLived = true;
          young.remove(part);
          aged.add(part);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Makes an outdated part active again, after the one that covered it was taken out.
   *
   * @return false if it is not outdated, or has blocks in common with one that counts
   * @throws EngineException of kind CORRUPTION when it is not a whole part
   */
  public boolean revive(PartName name) throws IOException {
    LoadedPart loaded = opener.open(disk.within(name.text()), name);
    lock.lock();
    try {
      Part part = parts.get(name);
      if (part == null
          || part.state() != PartState.OUTDATED
          || !index.in(name.partition()).stream().allMatch(other -> other.name().disjoint(name))) {
        return false;
      }
      part.loaded(loaded);
      part.revive();
      young.remove(part);
      aged.remove(part);
      enter(part);
      part.change = ++change;
      publish();
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Gives an active part other files under the same name, as an ALTER of 18.16 does. After a crash
   * it has all the old ones or all the new ones.
   *
   * @param directory where the new ones lie, synced; it is gone afterwards
   * @return false if the part is not active, or a snapshot holds it
   */
  public boolean rewrite(PartName name, String directory) throws IOException {
    LoadedPart loaded = opener.open(disk.within(directory), name);
    String ready = REWRITTEN_PREFIX + name.text();
    String old = DELETING_PREFIX + ready;
    disk.deleteRecursively(ready);
    disk.deleteRecursively(old);
    disk.rename(directory, ready);
    disk.syncDirectory("");
    boolean free;
    // The one place where the disk is touched under the lock: nobody may begin to read in between.
    lock.lock();
    try {
      Part part = parts.get(name);
      free = part != null && part.state() == PartState.ACTIVE && part.leases == 0;
      if (free) {
        disk.rename(name.text(), old);
        try {
          disk.syncDirectory("");
          disk.rename(ready, name.text());
        } catch (IOException e) {
          try {
            disk.rename(old, name.text());
          } catch (IOException again) {
            e.addSuppressed(again);
          }
          throw e;
        }
        reload(part, loaded.at(disk.within(name.text())));
        part.rewrite = ++rewrites;
        publish();
      }
    } finally {
      lock.unlock();
    }
    if (!free) {
      disk.rename(ready, old);
    }
    disk.syncDirectory("");
    disk.deleteRecursively(old);
    return free;
  }

  /** When a part was written, milliseconds since 1970, as far as the disk knows. */
  public long writtenMillis(Part part) {
    long written = part.writtenMillis();
    if (written < 0) {
      try {
        written =
            disk.modifiedMillis(part.name().text() + "/" + ChecksumsFile.NAME)
                .orElse(time.wallMillis());
      } catch (IOException e) {
        written = time.wallMillis(); // the part may just have gone
      }
      part.writtenMillis(written);
    }
    return written;
  }

  /** Opens a copy of a part, which is none of the set's. */
  public LoadedPart open(Disk directory, PartName name) throws IOException {
    return opener.open(directory, name);
  }

  /**
   * Makes later snapshots read an active part from a copy on another disk. Earlier ones may read
   * either; see {@link #formerCopyHeld}.
   *
   * @param switching runs in the same step, under a lock
   * @return false if the part is not active; nothing has changed then
   */
  public boolean relocate(Part part, LoadedPart copy, Runnable switching) {
    lock.lock();
    try {
      if (part.state() != PartState.ACTIVE) {
        return false;
      }
      switching.run();
      part.leaveCache();
      reload(part, copy);
      part.formerLeases = part.leases;
      part.relocation = ++relocations;
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Whether a snapshot from before the part's last {@link #relocate} is still open. */
  public boolean formerCopyHeld(PartName name) {
    lock.lock();
    try {
      Part part = parts.get(name);
      return part != null && part.formerLeases > 0;
    } finally {
      lock.unlock();
    }
  }

  /**
   * @param since the number of relocations when the parts were taken
   */
  void release(List<Part> held, long since) {
    lock.lock();
    try {
      for (Part part : held) {
        Check.invariant(part.leases > 0, "part %s was released once too often", part.name());
        part.leases--;
        part.formerLeases -= since < part.relocation ? 1 : 0;
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Adds a part that was written: {@link #prepare} and {@link #activate}.
   *
   * @throws EngineException as those do
   */
  public Part add(String directory, PartName name) throws IOException {
    Part part = prepare(directory, name);
    activate(part);
    return part;
  }

  /**
   * As {@link #add}, for a part that only stores the rows of its sources anew. With no source it is
   * a change.
   */
  @Internal
  public void addUnchanged(String directory, PartName name, List<Part> sources) throws IOException {
    Part part = prepare(directory, name);
    sources.forEach(source -> part.change = Math.max(part.change, Math.max(0, source.change())));
    activate(part);
  }

  /**
   * Renames a part that was written, which no snapshot sees yet. When this returns and the settings
   * ask for it, the part is there after a crash, if its writer has synced its files. The caller
   * calls {@link #activate} or {@link #rollback}.
   *
   * @param directory where it lies in the table's directory, of a temporary name: {@code tmp_…} or
   *     below one
   * @throws EngineException DUPLICATE_DATA_PART when the part or one that covers it is here
   *     already; LOGICAL_ERROR when it has blocks in common with one that it does not cover; of
   *     kind CORRUPTION when it is not a whole part. The directory is then as it was
   */
  public Part prepare(String directory, PartName name) throws IOException {
    return prepare(Map.of(name, directory)).get(0);
  }

  /**
   * Prepares several parts with one sync, all or none. After a failure the renamed ones are taken
   * back as by {@link #withdraw}.
   *
   * @param directories where each part lies, in the order of the result
   */
  public List<Part> prepare(Map<PartName, String> directories) throws IOException {
    List<Part> staged = new ArrayList<>();
    int renamed = 0;
    boolean renaming = false;
    try {
      Set<String> parents = new TreeSet<>();
      for (Map.Entry<PartName, String> one : directories.entrySet()) {
        String directory = one.getValue();
        Check.argument(
            PartDirectory.temporary(DiskPath.names(directory).get(0)),
            "directory \"%s\" of a part to add has no temporary name",
            directory);
        staged.add(stage(directory, one.getKey()));
        parents.add(DiskPath.parent(directory));
      }
      Map<String, String> names = new LinkedHashMap<>();
      directories.forEach((name, directory) -> names.put(directory, name.text()));
      List<Part> left = List.copyOf(staged);
      if (commit.rename(names)) {
        left = List.of();
      }
      renaming = true;
      for (Part part : left) {
        disk.rename(directories.get(part.name()), part.name().text());
        renamed++;
      }
      renaming = false;
      if (settings.fsyncPartDirectory() && renamed > 0) {
        renames.sync();
        parents.remove("");
        for (String parent : parents) {
          disk.syncDirectory(parent);
        }
      }
    } catch (Throwable e) {
      if (renaming && e instanceof OutOfMemoryError && mayHaveItsName(staged.get(renamed))) {
        renamed++;
      }
      staged.subList(renamed, staged.size()).forEach(this::unstage);
      staged.subList(0, renamed).forEach(this::placed);
      withdraw(staged.subList(0, renamed), directories).ifPresent(e::addSuppressed);
      throw e;
    }
    staged.forEach(this::placed);
    return staged;
  }

  /** The heap can run out after a rename has taken effect. */
  private boolean mayHaveItsName(Part part) {
    try {
      return disk.exists(part.name().text());
    } catch (IOException | OutOfMemoryError unknown) {
      return true;
    }
  }

  /**
   * Takes prepared parts back, and durably renames them to where they were, so that no restart
   * finds them.
   *
   * @param directories where each part lay before it was prepared
   * @return the disk's error, if any; the parts are then outdated, and left to the cleaner
   */
  public Optional<IOException> withdraw(List<Part> prepared, Map<PartName, String> directories) {
    if (prepared.isEmpty()) {
      return Optional.empty();
    }
    try {
      Set<String> parents = new TreeSet<>(Set.of(""));
      for (Part part : prepared) {
        disk.rename(part.name().text(), directories.get(part.name()));
        parents.add(DiskPath.parent(directories.get(part.name())));
      }
      for (String parent : parents) {
        disk.syncDirectory(parent);
      }
    } catch (IOException | OutOfMemoryError e) {
      withdrawalFailed = true;
      prepared.forEach(part -> part.stranded = true);
      prepared.forEach(this::rollback);
      return Optional.of(e instanceof IOException known ? known : new IOException(e));
    }
    lock.lock();
    try {
      for (Part part : prepared) {
        outdate(part, false);
        part.move(PartState.DELETING);
        forget(part);
      }
    } finally {
      lock.unlock();
    }
    return Optional.empty();
  }

  /** Whether a {@link #withdraw} has failed, so that the cleaner must run before a restart. */
  public boolean withdrawalFailed() {
    return withdrawalFailed;
  }

  /**
   * Opens a part that somebody else will rename, and keeps its name for it. The caller then calls
   * {@link #placed}, or {@link #unstage} if it does not come to that.
   *
   * @param directory where it lies in the table's directory, say below {@code detached}
   * @throws EngineException as {@link #prepare} does
   */
  public Part stage(String directory, PartName name) throws IOException {
    requireNotStale();
    if (withdrawalFailed) {
      // What a failed commit has left may have this name, or would cover this part after a crash.
      new PartCleaner(this, Integer.MAX_VALUE)
          .deleteNow(left -> left.stranded && !left.name().disjoint(name));
    }
    Part part = new Part(name, PartState.TEMPORARY);
    part.writtenMillis(time.wallMillis());
    lock.lock();
    try {
      checkFree(name, arriving, p -> true);
      parts.put(name, part);
    } finally {
      lock.unlock();
    }
    boolean opened = false;
    try {
      if (disk.exists(directory + "/" + DROPPED_MARK)) {
        disk.delete(directory + "/" + DROPPED_MARK);
        disk.syncDirectory(directory);
      }
      LoadedPart loaded = opener.open(disk.within(directory), name);
      if (disk.exists(name.text())) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_DATA_PART,
            "%s already exists and is not a part of this table; move that directory away",
            disk.describe(name.text()));
      }
      part.loaded(loaded.at(disk.beside(directory).within(name.text())));
      opened = true;
      return part;
    } finally {
      if (!opened) {
        unstage(part);
      }
    }
  }

  /** The part lies under its name, durably; it is prepared now. */
  public void placed(Part part) {
    lock.lock();
    try {
      part.move(PartState.PRE_ACTIVE);
      arriving.add(part);
    } finally {
      lock.unlock();
    }
  }

  /** Gives the name of a staged part free that was not renamed. */
  public void unstage(Part part) {
    lock.lock();
    try {
      forget(part);
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void checkFree(PartName name, Collection<Part> rivals, Predicate<Part> among) {
    if (parts.containsKey(name) && among.test(parts.get(name))) {
      throw EngineException.of(
          ErrorCode.DUPLICATE_DATA_PART,
          "part %s already exists in the table (%s), so it cannot be added again; see system.parts",
          name,
          parts.get(name));
    }
    List<Part> near = new ArrayList<>(rivals);
    for (int i = place(active, name);
        i < active.size() && !active.get(i).name().disjoint(name);
        i++) {
      near.add(active.get(i));
    }
    for (Part other : near) {
      if (!among.test(other) || other.name().disjoint(name)) {
        continue;
      }
      if (other.name().covers(name)) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_DATA_PART,
            "part %s is covered by %s, which already has its rows, so it need not be added",
            name,
            other.name());
      }
      if (!name.covers(other.name())) {
        throw EngineException.of(
            ErrorCode.LOGICAL_ERROR,
            "part %s cannot be added: its block numbers overlap those of the active part %s, and neither covers the other; check which of the two belongs to this table",
            name,
            other.name());
      }
    }
  }

  /**
   * Makes a prepared part active and outdates those it covers, in one step for snapshots.
   *
   * @return the parts it covered, which were active
   * @throws EngineException as {@link #prepare} does, when another part has become active meanwhile
   *     that this one does not go with; it is then outdated
   */
  public List<Part> activate(Part part) {
    return replace(List.of(part), List.of());
  }

  /**
   * Makes prepared parts active, outdates those they cover, and takes others out as {@link #remove}
   * does, all in one step for snapshots.
   *
   * @return the parts that were covered, which were active
   * @throws EngineException as {@link #prepare} does, when another part has become active meanwhile
   *     that one of these does not go with; NO_SUCH_DATA_PART when one to be taken out is not
   *     active. All that were prepared are then outdated, and nothing else has changed
   */
  public List<Part> replace(List<Part> prepared, List<PartName> removed) {
    List<Part> covered;
    try {
      covered = exchange(prepared, removed);
    } catch (OutOfMemoryError e) {
      onHalfChange.run();
      throw e;
    }
    LOG.log(
        System.Logger.Level.DEBUG,
        "parts {0} are active, {1} covered, {2} removed",
        prepared,
        covered,
        removed);
    prepared.forEach(listener::activated);
    return List.copyOf(covered);
  }

  @SuppressWarnings("ReferenceEquality") // the set's own object, not an equal view of it
  private List<Part> exchange(List<Part> prepared, List<PartName> removed) {
    lock.lock();
    try {
      List<Part> covered = new ArrayList<>();
      for (Part part : prepared) {
        Check.argument(parts.get(part.name()) == part, "part %s is not of this set", part);
        Check.argument(part.state() == PartState.PRE_ACTIVE, "part %s is not prepared", part);
      }
      Set<Part> gone = new LinkedHashSet<>();
      try {
        for (PartName name : removed) {
          gone.add(requireActive(name));
        }
        for (Part part : prepared) {
          checkFree(
              part.name(),
              List.of(),
              p -> p != part && p.state() == PartState.ACTIVE && !gone.contains(p));
        }
      } catch (EngineException e) {
        prepared.forEach(part -> outdate(part, false));
        throw e;
      }
      gone.forEach(part -> takeOut(part, false));
      change++;
      for (Part part : prepared) {
        PartName name = part.name();
        if (part.ofDrop()) {
          lastDrop = change;
        }
        // What nothing takes the place of is dropped: nobody waits for it or for what it was
        // before.
        boolean dropped = part.loaded().orElseThrow().rowCount() == 0;
        if (dropped) {
          removals = removals.append(Removal.of(Kind.EMPTIED, name));
        }
        int before = covered.size();
        for (Part other : coveredBy(name)) {
          if (other.state() == PartState.ACTIVE) {
            outdate(other, !dropped);
            covered.add(other);
          } else if (dropped && other.state() == PartState.OUTDATED) {
            endLifetime(other);
          }
        }
        part.follow(covered.subList(before, covered.size()), change);
      }
      for (ChangedCells cells :
          prepared.stream().map(part -> part.cells).filter(Objects::nonNull).distinct().toList()) {
        removals = removals.append(Removal.of(cells));
      }
      for (Part part : prepared) {
        part.cells = null;
        part.change = part.change < 0 ? change : part.change;
        part.move(PartState.ACTIVE);
        arriving.remove(part);
        enter(part);
      }
      publish();
      return covered;
    } catch (OutOfMemoryError e) {
      markStale(); // the next version could lack both a part and those that it covers
      throw e;
    } finally {
      lock.unlock();
    }
  }

  /** Takes a prepared part back; the cleaner deletes it. */
  @SuppressWarnings("ReferenceEquality") // the set's own object, not an equal view of it
  public void rollback(Part part) {
    lock.lock();
    try {
      Check.argument(parts.get(part.name()) == part, "part %s is not of this set", part);
      Check.argument(part.state() == PartState.PRE_ACTIVE, "part %s is not prepared", part);
      outdate(part, false);
    } finally {
      lock.unlock();
    }
    LOG.log(System.Logger.Level.DEBUG, "part {0} is taken back", part.name());
  }

  /**
   * Takes an active part out of what snapshots see. The cleaner deletes it as soon as no snapshot
   * holds it, whatever the lifetime of old parts is; until then it is active again after a restart.
   *
   * @throws EngineException NO_SUCH_DATA_PART when there is no such active part
   */
  public Part remove(PartName name) {
    Part part;
    lock.lock();
    try {
      part = requireActive(name);
      takeOut(part, false);
      publish();
    } finally {
      lock.unlock();
    }
    LOG.log(System.Logger.Level.DEBUG, "part {0} is removed", name);
    return part;
  }

  /** As {@link #remove}, but the files stay for the lifetime of old parts. */
  @Internal
  public void removeAfterLifetime(PartName name) {
    lock.lock();
    try {
      takeOut(requireActive(name), true);
      coverMayBeLost.add(name.partition());
      publish();
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void takeOut(Part part, boolean waitsForLifetime) {
    outdate(part, waitsForLifetime);
    boolean hasRows = !part.name().patch() && part.loaded().orElseThrow().rowCount() > 0;
    removals = removals.append(Removal.of(hasRows ? Kind.ROWS : Kind.NO_ROWS, part.name()));
    if (hasRows) {
      lastDrop = ++change;
    }
  }

  @GuardedBy("lock")
  private Part requireActive(PartName name) {
    Part part = parts.get(name);
    if (part == null || part.state() != PartState.ACTIVE) {
      throw EngineException.of(
          ErrorCode.NO_SUCH_DATA_PART,
          "there is no active part %s%s; system.parts lists the active parts",
          name,
          part == null ? "" : " (its state is " + part.state() + ")");
    }
    return part;
  }

  /**
   * Puts an active part to {@code detached/} and removes it. Snapshots that hold it go on reading
   * it.
   *
   * @param reason one of {@link DetachedName#REASONS}, say {@code broken}, {@code unexpected},
   *     {@code ignored} or {@code covered-by-broken}; empty when a user asked for it
   * @return its name there, with {@code _try1} and so on when that was taken
   * @throws EngineException NO_SUCH_DATA_PART when there is no such active part
   */
  public DetachedName detach(PartName name, Optional<String> reason) throws IOException {
    return copyToDetached(new Detached(disk).free(name, reason), true);
  }

  /** Copies an active part to a free name in {@code detached/}. The caller removes the part. */
  @Internal
  public void copyToDetached(DetachedName detached) throws IOException {
    copyToDetached(detached, false);
  }

  private DetachedName copyToDetached(DetachedName detached, boolean removing) throws IOException {
    PartName name = detached.part();
    Part held;
    long since;
    lock.lock();
    try {
      held = requireActive(name);
      since = relocations;
      held.leases++; // its files stay where they are while they get their hard links
    } finally {
      lock.unlock();
    }
    try {
      new Detached(disk).copy(detached);
      lock.lock();
      try {
        if (removing && held.state() == PartState.ACTIVE) {
          takeOut(held, false);
          publish();
        }
      } finally {
        lock.unlock();
      }
    } finally {
      release(List.of(held), since);
    }
    LOG.log(System.Logger.Level.DEBUG, "part {0} is detached as {1}", name, detached);
    return detached;
  }

  /**
   * Makes a second directory below {@code detached/} with the files of an active part, under a
   * temporary name that the next start cleans away.
   */
  public Clone cloneToDetached(Part part) throws IOException {
    return new Detached(disk).cloned(part.name());
  }

  /**
   * A copy of a part.
   *
   * @param path where it lies
   * @param wanted the first path that is free for it
   */
  public record Clone(String path, String wanted) {}

  /** Directories below {@code detached/}, in order. */
  public List<String> detached() throws IOException {
    return new Detached(disk).names();
  }

  /** Deletes a directory below {@code detached/}; after a crash it is there whole or not at all. */
  public void dropDetached(String name) throws IOException {
    new Detached(disk).drop(name);
  }

  /** How long outdated parts stay from now on, those too that there are. */
  public void oldPartsLifetime(Duration lifetime) {
    oldPartsLifetime = lifetime;
  }

  @GuardedBy("lock")
  private void outdate(Part part, boolean waitsForLifetime) {
    if (part.state() == PartState.ACTIVE) {
      index.remove(part);
      changed(part);
    }
    part.move(PartState.OUTDATED);
    arriving.remove(part);
    part.outdatedNanos = time.monotonicNanos();
    part.waitsForLifetime = waitsForLifetime;
    part.shortLived = false;
    part.replacementChecked = false;
    if (waitsForLifetime) {
      young.add(part);
    } else {
      aged.add(part);
      coverMayBeLost.add(part.name().partition());
    }
  }

  @GuardedBy("lock")
  private void publish() {
    if (stale) {
      return;
    }
    active = index.all();
    observer.accept(new Version(active, rewrites, change, removals));
  }

  @GuardedBy("lock")
  private long nanosToWait(Part part, long now) {
    return part.waitsForLifetime && !part.shortLived
        ? Math.max(0, oldPartsLifetime.toNanos() - (now - part.outdatedNanos))
        : 0;
  }

  @GuardedBy("lock")
  private boolean isDue(Part part, long now) {
    return nanosToWait(part, now) == 0 && uncheckedReplacement(part).isEmpty();
  }

  @GuardedBy("lock")
  private Optional<Part> uncheckedReplacement(Part part) {
    return part.waitsForLifetime && !part.replacementChecked
        ? covering(part.name())
            .filter(result -> ReplacementChecks.appliesTo(result.loaded().orElseThrow()))
        : Optional.empty();
  }

  /** The outdated parts that wait only for a check, by the active parts that cover them. */
  Map<Part, List<Part>> uncheckedSources() {
    Map<Part, List<Part>> sources = new LinkedHashMap<>();
    lock.lock();
    try {
      long now = time.monotonicNanos();
      for (Part part : aged(now)) {
        if (part.state() == PartState.OUTDATED && nanosToWait(part, now) == 0) {
          uncheckedReplacement(part)
              .ifPresent(
                  result -> sources.computeIfAbsent(result, any -> new ArrayList<>()).add(part));
        }
      }
    } finally {
      lock.unlock();
    }
    return sources;
  }

  ReplacementChecks replacements() {
    return replacements;
  }

  /** The active parts whose sources are kept because they failed their check, with the reasons. */
  @Internal
  public SortedMap<PartName, String> damagedReplacements() {
    return replacements.failures();
  }

  /** Moves parts that may be deleted now to DELETING; the caller deletes them. */
  List<Part> takeForDeletion(int most, Predicate<Part> among) {
    List<Part> taken = new ArrayList<>();
    lock.lock();
    try {
      long now = time.monotonicNanos();
      for (Iterator<Part> all = aged(now).iterator(); all.hasNext() && taken.size() < most; ) {
        Part part = all.next();
        boolean free =
            !stale && part.state() == PartState.OUTDATED && part.leases == 0 && among.test(part);
        if (free && isDue(part, now) && !kept.test(part.name()) && !pinned.test(part)) {
          part.move(PartState.DELETING);
          taken.add(part);
        }
      }
    } finally {
      lock.unlock();
    }
    return taken;
  }

  void deleted(Part part) {
    lock.lock();
    try {
      forget(part);
    } finally {
      lock.unlock();
    }
    LOG.log(System.Logger.Level.DEBUG, "part {0} is deleted", part.name());
    listener.deleted(part);
  }

  void notDeleted(List<Part> left) {
    lock.lock();
    try {
      left.forEach(p -> p.move(PartState.OUTDATED));
    } finally {
      lock.unlock();
    }
  }

  OptionalLong nextDeletionMillis() {
    lock.lock();
    try {
      long now = time.monotonicNanos();
      Optional<Part> next =
          Stream.concat(aged(now).stream(), young.stream())
              .filter(part -> part.state() == PartState.OUTDATED && part.leases == 0)
              .findFirst();
      return next.isEmpty()
          ? OptionalLong.empty()
          : OptionalLong.of((nanosToWait(next.get(), now) + 999_999) / 1_000_000);
    } finally {
      lock.unlock();
    }
  }

  /** Fails when what this class promises does not hold. Cheap enough for every step of a test. */
  @SuppressWarnings("ReferenceEquality") // the set's own object, not an equal view of it
  public void checkInvariants() {
    lock.lock();
    try {
      if (stale) {
        return;
      }
      Part before = null;
      for (Part part : active) {
        Check.invariant(part.state() == PartState.ACTIVE, "%s is published", part);
        Check.invariant(parts.get(part.name()) == part, "%s is published, not known", part);
        if (before != null) {
          Check.invariant(
              before.name().disjoint(part.name()), "%s and %s are both active", before, part);
        }
        before = part;
      }
      int activeCount = 0;
      for (Map.Entry<PartName, Part> entry : parts.entrySet()) {
        Part part = entry.getValue();
        Check.invariant(part.name().equals(entry.getKey()), "%s is kept as %s", part, entry);
        Check.invariant(part.state() != PartState.GONE, "%s is kept", part);
        Check.invariant(
            arriving.contains(part) == (part.state() == PartState.PRE_ACTIVE),
            "%s arrives and does not",
            part);
        Check.invariant(
            (young.contains(part) || aged.contains(part))
                == (part.state() == PartState.OUTDATED || part.state() == PartState.DELETING),
            "%s waits for its deletion and does not",
            part);
        Check.invariant(part.leases >= 0, "%s has %d leases", part, part.leases);
        Check.invariant(
            part.leases == 0 || part.state() != PartState.DELETING, "%s is deleted under us", part);
        if (part.state() == PartState.ACTIVE || part.state() == PartState.PRE_ACTIVE) {
          Check.invariant(part.loaded().isPresent(), "%s is not opened", part);
        }
        activeCount += part.state() == PartState.ACTIVE ? 1 : 0;
      }
      Check.invariant(
          activeCount == active.size(), "%d active, %d published", activeCount, active.size());
    } finally {
      lock.unlock();
    }
  }
}
