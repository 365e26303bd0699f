package io.coppice.engine.table;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Check;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.TableProtection;
import io.coppice.engine.alter.PendingExpiry;
import io.coppice.engine.background.BackgroundPool;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.background.PartBackoff;
import io.coppice.engine.background.PartReservations;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.store.Patches;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.MergeKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.merge.run.GraphiteRollup;
import io.coppice.merge.run.InsertFold;
import io.coppice.merge.run.MergeOptions;
import io.coppice.merge.run.MergeTask;
import io.coppice.merge.run.PartExpiry;
import io.coppice.merge.select.CandidatePart;
import io.coppice.merge.select.MergeChooser;
import io.coppice.merge.select.MergeDecision;
import io.coppice.merge.select.MergeDecision.MergedAlready;
import io.coppice.merge.select.MergeDecision.Nothing;
import io.coppice.merge.select.MergeKind;
import io.coppice.merge.select.MergeLimits;
import io.coppice.merge.select.MergePool;
import io.coppice.merge.select.MergePredicate;
import io.coppice.merge.select.MergeSettings;
import io.coppice.merge.select.MergeSituation;
import io.coppice.merge.select.PartRange;
import io.coppice.merge.select.ScheduledMergeSelector;
import io.coppice.merge.select.TtlSchedule;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.BlockFold;
import io.coppice.parts.write.PatchParts;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Chooses, runs and commits the merges of one table.
 *
 * <p>Thread-safe. One choice is made at a time; merges run concurrently.
 */
public final class TableMerges {
  /**
   * Beside a mutation, the searches that find nothing look at so many parts for each of its parts.
   */
  private static final int PARTS_PER_SEARCH = 4;

  private static final int MAX_SKIPPED_SEARCHES = 64;

  private static final Duration LONGEST_WAIT = Duration.ofSeconds(120);

  private static final System.Logger LOG = System.getLogger(TableMerges.class.getName());

  private final TableState table;
  private final PartLog partLog;
  private final BackgroundPool pool;
  private final Runnable lookForWork;
  private final Predicate<PartName> moving;
  private final TimeSource time;
  private final Map<String, GraphiteRollup> rollups;
  private final SplittableRandom chance = new SplittableRandom();
  private final PartReservations inUse = new PartReservations();
  private final MergeHistory history = new MergeHistory();

  /** Held while an update reads rows and commits its patch. It comes after the commits' lock. */
  private final ReentrantLock patching = new ReentrantLock(true);

  /** The sources of merges that were given up for an update. Updates wait for their next merge. */
  private final Set<PartName> overtaken = ConcurrentHashMap.newKeySet();

  private final PartBackoff backoffs;
  private final MergeSearch search;
  private final ReentrantLock choosing = new ReentrantLock();
  private final ReentrantLock lock = new ReentrantLock();

  @GuardedBy("lock")
  private final Set<MergeRun> running = new LinkedHashSet<>();

  @GuardedBy("lock")
  private TtlSchedule schedule = TtlSchedule.empty();

  @GuardedBy("lock")
  private boolean stopped;

  @GuardedBy("lock")
  private boolean ttlStopped;

  @GuardedBy("lock")
  private long ttlStarts;

  /** Why the last choice was none, for who asks why there are so many parts. */
  @GuardedBy("lock")
  private String reason = "no merge selection has run yet";

  @GuardedBy("lock")
  private String lastFailure = "";

  @GuardedBy("choosing")
  private long searchesToSkip;

  /**
   * @param lookForWork makes the background pool look at the table soon
   */
  public TableMerges(
      TableState table, PartLog partLog, Runnable lookForWork, Predicate<PartName> moving) {
    this.moving = moving;
    this.table = table;
    this.partLog = partLog;
    this.lookForWork = lookForWork;
    this.rollups = table.resources().config().graphiteRollups();
    this.pool = table.resources().background();
    this.time = table.resources().config().time();
    this.backoffs = new PartBackoff(time);
    this.search = new MergeSearch(table, this);
  }

  static List<PartName> names(PartRange range) {
    return range.parts().stream().map(CandidatePart::name).toList();
  }

  /** Parts that merges and mutations have taken. */
  public PartReservations inUse() {
    return inUse;
  }

  public MergeHistory history() {
    return history;
  }

  /** While it is held, no merge ends that combines rows; see {@link CombinedRows}. */
  ReentrantLock patching() {
    return patching;
  }

  /** The sources of the running merges that an update has overtaken before. */
  Set<PartName> secondAttempts() {
    lock.lock();
    try {
      return running.stream()
          .flatMap(run -> run.sources().stream())
          .filter(overtaken::contains)
          .collect(Collectors.toSet());
    } finally {
      lock.unlock();
    }
  }

  /** Lets those merges end. Frequent updates would otherwise keep their parts apart for ever. */
  void awaitSecondAttempts() {
    for (Set<PartName> used = secondAttempts(); !used.isEmpty(); used = secondAttempts()) {
      Cancellation.current().checkWaiting();
      awaitFreed(used);
    }
  }

  // Stopping

  /** Ends the merges that are going on and begins no more, or allows them again. */
  public void stop(boolean stop) {
    lock.lock();
    try {
      stopped = stop;
    } finally {
      lock.unlock();
    }
    if (stop) {
      cancelAll();
    } else {
      lookForWork.run();
    }
  }

  /** Stops or starts the merges that apply a TTL. */
  public void stopTtl(boolean stop) {
    lock.lock();
    try {
      if (ttlStopped && !stop) {
        ttlStarts++;
      }
      ttlStopped = stop;
      if (stop) {
        running.stream().filter(MergeRun::forTtl).forEach(MergeRun::cancel);
      }
    } finally {
      lock.unlock();
    }
    if (!stop) {
      lookForWork.run();
    }
  }

  /** How often TTL merges were started again. A search may miss the stop in between. */
  long ttlStarts() {
    lock.lock();
    try {
      return ttlStarts;
    } finally {
      lock.unlock();
    }
  }

  private boolean ttlStopped() {
    lock.lock();
    try {
      return ttlStopped;
    } finally {
      lock.unlock();
    }
  }

  public boolean stopped() {
    lock.lock();
    try {
      return stopped;
    } finally {
      lock.unlock();
    }
  }

  /** Cancels all merges that are going on. */
  public void cancelAll() {
    lock.lock();
    try {
      running.forEach(MergeRun::cancel);
    } finally {
      lock.unlock();
    }
  }

  /** Cancels merges of parts that are not there any more: their result could not be used. */
  public void cancelDropped() {
    lock.lock();
    try {
      for (MergeRun run : running) {
        if (!run.sources().stream().allMatch(table.partSet()::isActive)) {
          run.cancel();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Cancels the merges of some parts. */
  public void cancelUsing(Set<PartName> parts) {
    lock.lock();
    try {
      running.stream()
          .filter(run -> !Collections.disjoint(run.sources(), parts))
          .forEach(MergeRun::cancel);
    } finally {
      lock.unlock();
    }
  }

  /** Cancels the merges that a mutation has overtaken: their result could not be used. */
  public void cancelYielding() {
    lock.lock();
    try {
      running.stream().filter(this::yields).forEach(MergeRun::cancel);
    } finally {
      lock.unlock();
    }
  }

  /** Whether a mutation has come that needs the names or offsets of the sources. */
  private boolean yields(MergeRun run) {
    return !MergeSurvey.awaitedByPlace(table, table.present(), run.sources()).isEmpty();
  }

  // Choosing

  /**
   * Begins the next merge if one is due. The caller carries it out and closes it.
   *
   * @param thorough false if the caller has other work, and asks again after it
   */
  public Optional<BackgroundTask> next(boolean thorough) throws IOException {
    if (stopped() || TableProtection.readOnly(table)) {
      return Optional.empty();
    }
    choosing.lock();
    try {
      if (!thorough && searchesToSkip-- > 0) {
        return Optional.empty();
      }
      TableState.Present present = table.presentIfOpen();
      Optional<MergeDecision.Merge> merge = search.next(present, thorough);
      searchesToSkip =
          merge.isPresent() || thorough
              ? 0
              : Math.min(MAX_SKIPPED_SEARCHES, search.lookedAt() / PARTS_PER_SEARCH);
      return merge.flatMap(one -> begin(present, one, OptimizeOptions.ONE));
    } finally {
      choosing.unlock();
    }
  }

  /** Begins the merge of a part by itself, which leaves its deleted rows out. */
  Optional<BackgroundTask> alone(PartName name) throws IOException {
    choosing.lock();
    try {
      TableState.Present present = table.presentIfOpen();
      MergeSurvey survey = survey(present, List.of(name.partition()), true);
      return survey.parts().stream()
          .filter(part -> part.name().equals(name) && !table.disks().resting(part))
          .map(part -> candidate(part, present.definition(), time.wallMillis()))
          .filter(part -> survey.against(part).isEmpty())
          .findFirst()
          .map(part -> new PartRange(List.of(part)))
          .map(range -> new MergeDecision.Merge(range, MergeKind.REGULAR, false, false))
          .flatMap(merge -> begin(present, merge, OptimizeOptions.ONE));
    } finally {
      choosing.unlock();
    }
  }

  /** Whether {@link #next} would find nothing. It takes no lock of the table. */
  public boolean isIdle() {
    return search.isIdle();
  }

  /** The parts that are merged only by OPTIMIZE and for a TTL. */
  public Set<PartName> resting(List<Part> parts) {
    return parts.stream()
        .filter(part -> !part.name().patch() && table.disks().resting(part))
        .map(Part::name)
        .collect(Collectors.toSet());
  }

  /** Remembers why the fullest partition has no merge. */
  void noteNoMerge(List<Part> parts, MergeDecision decision) {
    boolean failed = parts.stream().map(Part::name).anyMatch(backoffs::waits);
    lock.lock();
    try {
      reason = failed ? lastFailure : reason(decision);
    } finally {
      lock.unlock();
    }
  }

  private static String reason(MergeDecision decision) {
    return decision instanceof Nothing nothing
        ? nothing.reason()
        : decision instanceof MergedAlready merged
            ? "partition " + merged.partition() + " is one merged part"
            : "";
  }

  MergeChooser chooser(TableState.Present present) {
    return MergeChooser.of(
        MergeSettings.of(present.entry().create().settings()),
        chance,
        new ScheduledMergeSelector(List.of()));
  }

  /** The partitions in order, without those of patches. */
  private List<String> partitions() {
    return table.partSet().active().stream()
        .map(Part::name)
        .filter(part -> !part.patch())
        .map(PartName::partition)
        .distinct()
        .toList();
  }

  MergeSurvey survey(TableState.Present present, List<String> partitions, boolean inBackground) {
    return MergeSurvey.of(
        table, present, partitions, inBackground ? this::away : inUse::among, inUse, inBackground);
  }

  private Set<PartName> away(List<PartName> parts) {
    Set<PartName> away = inUse.among(parts);
    parts.stream().filter(moving.or(backoffs::waits)).forEach(away::add);
    return away;
  }

  /** The table as it is for who has its own reasons against merges. */
  public MergeSituation situation(List<Part> parts, MergePredicate predicate) throws IOException {
    return situation(table.definition(), parts, predicate, time.wallMillis(), false);
  }

  /**
   * @param unlimited whether the pool and the disk count as empty
   */
  MergeSituation situation(
      TableDefinition definition,
      List<Part> parts,
      MergePredicate predicate,
      long now,
      boolean unlimited)
      throws IOException {
    List<CandidatePart> candidates =
        parts.stream().map(part -> candidate(part, definition, now)).toList();
    lock.lock();
    try {
      return new MergeSituation(
          candidates,
          predicate,
          unlimited ? new MergePool(1, 0, 0) : pool.state(),
          unlimited ? Long.MAX_VALUE : table.disks().unreservedBytes(),
          Long.MAX_VALUE,
          schedule,
          ttlStopped,
          now / 1000);
    } finally {
      lock.unlock();
    }
  }

  private CandidatePart candidate(Part part, TableDefinition definition, long nowMillis) {
    LoadedPart loaded = part.loaded().orElseThrow();
    long age = Math.max(0, nowMillis - table.partSet().writtenMillis(part)) / 1000;
    return new CandidatePart(
        part.name(),
        loaded.sizeBytes(),
        loaded.rowCount(),
        age,
        Set.of(), // a merge builds the projections that only some sources have
        part.name().patch() || awaitsOtherExpiry(definition, part.name())
            ? Optional.empty()
            : PartExpiry.of(loaded, definition, nowMillis / 1000));
  }

  /**
   * Whether a mutation has yet to change when the rows of a part expire, or what they are rolled up
   * to.
   */
  boolean awaitsOtherExpiry(TableDefinition definition, PartName part) {
    return !definition.ttl().isEmpty()
        && table.present().mutations().pending(part).stream()
            .anyMatch(
                one -> PendingExpiry.isChangedBy(one.commands().orElse(List.of()), definition));
  }

  // Merging

  /** The fold that combines the rows of an insert; empty if they stay as they are. */
  public Optional<BlockFold> insertFold(TableDefinition definition) {
    return InsertFold.of(
        definition,
        MergeOptions.DEFAULTS.withRollups(rollups),
        new Surroundings(time, chance, ZoneOffset.UTC).atThisMoment());
  }

  /** A second attempt begins between two updates, so that it reads all patches. */
  private Optional<MergeRun> begin(
      TableState.Present present, MergeDecision.Merge merge, OptimizeOptions asked) {
    if (names(merge.range()).stream().noneMatch(overtaken::contains)) {
      return prepare(present, merge, asked);
    }
    patching.lock();
    try {
      return prepare(present, merge, asked);
    } finally {
      patching.unlock();
    }
  }

  /** Takes the sources and prepares the merge; empty when they or the table changed meanwhile. */
  private Optional<MergeRun> prepare(
      TableState.Present present, MergeDecision.Merge merge, OptimizeOptions asked) {
    List<PartName> sources = names(merge.range());
    if (!inUse.take(sources)) {
      return Optional.empty();
    }
    Optional<PartSnapshot> held = Optional.empty();
    boolean begun = false;
    try {
      Patched patched = patched(present, merge);
      RowIds rowIds = RowIds.of(table);
      held = table.partSet().snapshot(patched.withPatches(sources));
      if (held.isEmpty() || !table.isPresent(present) || !table.tryBegin()) {
        return Optional.empty();
      }
      Optional<TableDisks.Reservation> space = Optional.empty();
      try {
        space = Optional.of(reserve(present, merge, patched.parts()));
        long now = time.wallMillis();
        boolean marksDeleted =
            present.definition().kind() == MergingKind.REPLACING
                && present.definition().engineArguments().size() > 1;
        MergeOptions options = options(rowIds.applyTo(present.entry().create().settings()));
        if (sources.stream().anyMatch(part -> awaitsOtherExpiry(present.definition(), part))) {
          options = options.withTtl(MergeOptions.Ttl.LEFT);
        }
        MergeTask task =
            MergeTask.of(
                patched.parts(),
                patched.result().text(),
                patched.result().patch()
                    ? PatchParts.merged(
                        present.definition(), patched.parts().get(0).columns().keySet())
                    : present.definition(),
                options
                    .withCleanup(asked.cleanup() || merge.cleanup())
                    .withDistinctIn(patched.result().patch() ? List.of() : asked.deduplicateBy()),
                table.smallParts().directory(merge.range().sizeBytes(), space.get().directory()),
                new Surroundings(time, chance, ZoneOffset.UTC).at(now),
                table.backgroundAllocator());
        MergeRun run =
            new MergeRun(
                this,
                merge,
                patched.result(),
                held.get(),
                present.definition(),
                task,
                space.get(),
                rowIds,
                asked.cleanup()
                    || (merge.cleanup() && marksDeleted)
                    || !asked.deduplicateBy().isEmpty(),
                !asked.deduplicateBy().isEmpty(),
                now,
                time.monotonicNanos());
        lock.lock();
        try {
          running.add(run);
        } finally {
          lock.unlock();
        }
        inUse.noteVersion(sources, run.result().dataVersion());
        planned(merge);
        begun = true;
        return Optional.of(run);
      } finally {
        if (!begun) {
          space.ifPresent(TableDisks.Reservation::close);
          table.end();
        }
      }
    } finally {
      if (!begun) {
        held.ifPresent(PartSnapshot::close);
        inUse.free(sources);
      }
    }
  }

  /** Sources for whose result no disk has room wait a while, so that other merges go on. */
  private TableDisks.Reservation reserve(
      TableState.Present present, MergeDecision.Merge merge, List<LoadedPart> sources) {
    try {
      return table
          .disks()
          .reserveMerge(
              present.definition(),
              sources,
              MergeLimits.reservedBytes(merge.range(), time.wallMillis() / 1000),
              merge.kind().forTtl());
    } catch (EngineException e) {
      postpone(names(merge.range()), e);
      throw e;
    }
  }

  private Duration postpone(List<PartName> sources, Throwable why) {
    lock.lock();
    try {
      lastFailure = "the last merge failed: " + why.getMessage();
      reason = lastFailure;
    } finally {
      lock.unlock();
    }
    return backoffs.failed(sources);
  }

  /**
   * Sources as they read with patches, and the name of what comes of them.
   *
   * @param patches names of those that are merged with them
   */
  private record Patched(List<LoadedPart> parts, Set<PartName> patches, PartName result) {
    List<PartName> withPatches(List<PartName> sources) {
      List<PartName> all = new ArrayList<>(sources);
      all.addAll(patches);
      return all;
    }
  }

  private Patched patched(TableState.Present present, MergeDecision.Merge merge) {
    List<Part> active = table.partSet().activeIn(merge.range().partition());
    List<Part> sources = new ArrayList<>();
    long before = Long.MAX_VALUE;
    Set<PartName> wanted = new HashSet<>(names(merge.range()));
    active.stream().filter(part -> wanted.contains(part.name())).forEach(sources::add);
    List<Part> allPatches = table.partSet().patchesOf(merge.range().partition());
    for (PartName source : wanted) {
      before = Math.min(before, present.mutations().next(source));
    }
    List<LoadedPart> parts = new ArrayList<>();
    Set<PartName> patches = new TreeSet<>();
    for (Part source : sources) {
      List<Part> own = Patches.of(source.name(), allPatches, before);
      own.forEach(patch -> patches.add(patch.name()));
      parts.add(present.seen(source, own));
    }
    PartName result = merge.resultName();
    long version = patches.stream().mapToLong(PartName::dataVersion).max().orElse(0);
    // A transaction or a killed mutation can leave one source later than all patches.
    return new Patched(
        parts, patches, Mutations.through(result, Math.max(version, result.mutation())));
  }

  /**
   * The table's merge options. A durable engine syncs a merged part before it deletes the sources.
   */
  public MergeOptions options(Map<String, Literal> tableSettings) {
    Map<String, Literal> settings = new LinkedHashMap<>();
    if (table.durable()) {
      settings.put(MergeKeys.MIN_ROWS_TO_FSYNC_AFTER_MERGE.name(), Literal.IntegerLiteral.of(1));
    }
    settings.putAll(tableSettings);
    return MergeOptions.of(settings)
        .withTtl(ttlStopped() ? MergeOptions.Ttl.LEFT : MergeOptions.Ttl.WHEN_DUE)
        .withRollups(rollups);
  }

  /** Notes that a merge will be done: the next for a TTL in its partition has to wait. */
  public void planned(MergeDecision.Merge merge) {
    MergeSettings settings = MergeSettings.of(table.entry().create().settings());
    lock.lock();
    try {
      schedule = schedule.after(merge, settings, time.wallMillis() / 1000);
    } finally {
      lock.unlock();
    }
  }

  /** Puts the result of a merge in the place of its sources. */
  void commit(MergeRun run) throws IOException {
    String directory = run.task().take();
    boolean taken = false;
    try {
      table.beforeMerge().run();
      activate(run, directory);
      taken = true;
    } finally {
      if (!taken) {
        history.remove(run.result());
        Cleanup.run("delete " + directory, () -> table.directory().deleteRecursively(directory));
      }
    }
    backoffs.keepOnly(table.partSet()::isActive);
    overtaken.removeIf(part -> !table.partSet().isActive(part));
  }

  private void activate(MergeRun run, String written) throws IOException {
    table.commits().readLock().lock();
    PartName name = run.result();
    boolean combines = run.comparesRows();
    if (combines) {
      patching.lock();
    }
    try {
      table.requireThere(run.sources());
      if (combines && CombinedRows.missPatch(table, name, run::needs)) {
        overtaken.addAll(run.sources());
        run.noteOvertaken();
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s: the merge into part %s is abandoned, because an UPDATE has changed"
                + " rows that it combines; a later merge repeats the work",
            table.name().text(),
            name);
      }
      if (isOutdated(run.task().followedTtl()) || run.storesOtherDefaultsThan(table.definition())) {
        run.noteOvertaken();
        throw outdated(name);
      }
      run.rowIds().requireCurrent(table, name);
      if (yields(run)) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s: the merge into part %s is abandoned, because a mutation needs the"
                + " virtual columns of its source parts; a later merge repeats the work",
            table.name().text(),
            name);
      }
      long covered =
          table.partSet().activeIn(name.partition()).stream()
              .filter(part -> name.covers(part.name()))
              .count();
      Check.invariant(
          covered <= run.sources().size(), "%s covers parts that it was not made of", name);
      if (keepsIdsIfEmpty(run.loadedSources())
          && table.partSet().open(table.directory().within(written), name).rowCount() == 0) {
        table.cancelled().add(name, run.lastChange());
      }
      history.add(table.partSet(), run.trace());
      partLog.merged(run.info(time.monotonicNanos()));
      table.partSet().addUnchanged(written, name, run.unchangedSources());
    } finally {
      if (combines) {
        patching.unlock();
      }
      partLog.forget(name);
      table.commits().readLock().unlock();
    }
  }

  /** Whether a part was written under TTL rules that an ALTER has replaced or removed since. */
  boolean isOutdated(List<TableDefinition.TtlRule> followed) {
    return !followed.isEmpty() && !followed.equals(table.definition().ttl());
  }

  EngineException outdated(PartName part) {
    return EngineException.of(
        ErrorCode.ABORTED,
        "table %s: the merge into part %s is abandoned, because a TTL or a default"
            + " changed while it ran; a later merge repeats the work",
        table.name().text(),
        part);
  }

  /** Whether an empty result of merging some parts is a cancelled part. */
  public boolean keepsIdsIfEmpty(List<LoadedPart> sources) throws IOException {
    return table.cancelsRows()
        && MergeRun.onlyFolds(sources, table.definition(), time.wallMillis() / 1000)
        && table.cancelled().isNeeded();
  }

  /** Notes that a merge failed; its sources wait for a while, longer each time. */
  void failed(MergeRun run, Throwable why) {
    boolean cancelled =
        why instanceof EngineException known && BackgroundPool.isCancellation(known);
    partLog.noteFailure(run, why);
    if (cancelled) {
      LOG.log(System.Logger.Level.DEBUG, "{0}: {1}", table.name().text(), why.getMessage());
      return;
    }
    Duration wait = postpone(run.sources(), why);
    LOG.log(
        System.Logger.Level.WARNING,
        "{0}: merge of {1} failed, it is retried in {2}: {3}",
        table.name().text(),
        run.merge().range(),
        wait,
        why);
  }

  /** Gives back what a merge took. */
  void ended(MergeRun run) {
    lock.lock();
    try {
      running.remove(run);
    } finally {
      lock.unlock();
    }
    inUse.free(run.sources());
    table.end();
    lookForWork.run();
  }

  /** The running merges. */
  public List<MergeInfo> now() {
    long nanos = time.monotonicNanos();
    lock.lock();
    try {
      return running.stream().map(run -> run.info(nanos)).toList();
    } finally {
      lock.unlock();
    }
  }

  /** Describes the running merges, or why there are none, for the error of a refused insert. */
  public String explained() {
    lock.lock();
    try {
      if (stopped) {
        return "merges are stopped, SYSTEM START MERGES resumes them";
      }
      if (running.isEmpty()) {
        return "no merge is running: " + reason;
      }
      MergeRun first = running.iterator().next();
      return String.format(
          Locale.ROOT,
          "%d merges are running, the first of %d parts is at %.0f %%",
          running.size(),
          first.sources().size(),
          first.task().progress().share() * 100);
    } finally {
      lock.unlock();
    }
  }

  // OPTIMIZE

  /** Refuses what the settings of the table do not allow. */
  public void requireAllowed(OptimizeOptions options) {
    SettingKey<Boolean> allowed = MergeKeys.ALLOW_EXPERIMENTAL_REPLACING_MERGE_WITH_CLEANUP;
    if (options.cleanup() && !allowed.in(table.presentIfOpen().entry().create().settings())) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "table %s: merges with CLEANUP are not allowed; set the table's setting %s = 1"
              + " to allow them",
          table.name().text(),
          allowed);
    }
  }

  /**
   * Merges in the calling thread as OPTIMIZE says.
   *
   * @return why nothing was merged, or not everywhere; empty if all was done
   */
  @SuppressWarnings("LockNotBeforeTry")
  public // taken only to be waited for
  Optional<String> optimize(OptimizeOptions options, TableCleaner cleaner, TableMutations mutating)
      throws IOException {
    requireAllowed(options);
    // Waits for inserts that were overtaken: all that was acknowledged can be merged then.
    table.commits().writeLock().lock();
    table.commits().writeLock().unlock();
    if (options.partition().isPresent()) {
      return optimizePartition(options.partition().get(), options, cleaner, mutating);
    }
    if (!options.last()) {
      return merge(options, mutating, this::partitions, MergeChooser::optimize);
    }
    List<String> reasons = new ArrayList<>();
    for (String partition : partitions()) {
      optimizePartition(partition, options, cleaner, mutating).ifPresent(reasons::add);
    }
    return reasons.stream().findFirst();
  }

  private Optional<String> optimizePartition(
      String partition, OptimizeOptions options, TableCleaner cleaner, TableMutations mutating)
      throws IOException {
    Choice whole =
        (chooser, now) ->
            chooser.wholePartition(now, partition, options.last(), options.skipMerged());
    Optional<String> reason = merge(options, mutating, () -> List.of(partition), whole);
    if (reason.isPresent() && mutating.finishIn(partition)) {
      reason = merge(options, mutating, () -> List.of(partition), whole);
    }
    if (reason.isEmpty() || table.partSet().uncoveredInactive(partition).isEmpty()) {
      return reason;
    }
    cleaner.cleanNow(); // a dropped part may keep its gap open
    return merge(options, mutating, () -> List.of(partition), whole);
  }

  private interface Choice {
    MergeDecision of(MergeChooser chooser, MergeSituation now);
  }

  private Optional<String> merge(
      OptimizeOptions options,
      TableMutations mutating,
      Supplier<List<String>> partitions,
      Choice choice)
      throws IOException {
    while (true) {
      if (stopped()) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "merges of table %s are stopped; SYSTEM START MERGES resumes them",
            table.name().text());
      }
      Optional<MergeRun> run = Optional.empty();
      MergeDecision decision;
      Set<PartName> used;
      choosing.lock();
      try {
        TableState.Present present = table.presentIfOpen();
        MergeSurvey survey = survey(present, partitions.get(), false);
        used = survey.away(); // what is decided by is what is waited for
        decision =
            choice.of(
                chooser(present),
                situation(present.definition(), survey.parts(), survey, time.wallMillis(), false));
        if (decision.merge().isPresent()) {
          run = begin(present, decision.merge().get(), options);
        }
      } finally {
        choosing.unlock();
      }
      if (run.isPresent()) {
        if (complete(run.get())) {
          return Optional.empty();
        }
        if (run.get().isOvertaken() && !options.deduplicateBy().isEmpty()) {
          mutating.finishAll(); // one of them may keep it from reading the patch
        }
        mutating.finishChanges();
        continue;
      }
      if (decision instanceof MergedAlready) {
        return Optional.empty();
      }
      if (decision.merge().isEmpty() && (used.isEmpty() || !options.last())) {
        return Optional.of(reason(decision));
      }
      if (!used.isEmpty() && !awaitFreed(used)) {
        return Optional.of(
            "merges and mutations that are running did not end within "
                + LONGEST_WAIT.toSeconds()
                + " s");
      }
    }
  }

  /** Runs a merge in the calling thread; false if it must begin again. */
  private boolean complete(MergeRun run) throws IOException {
    run.task().on(EngineResources::startMergeLane, table.resources().config().threads());
    try {
      pool.run(run);
      return true;
    } catch (EngineException e) {
      if (e.code().equals(ErrorCode.ABORTED)
          && (run.isOvertaken() || run.rowIds().outdated(table) || yields(run))) {
        return false;
      }
      throw e;
    }
  }

  private boolean awaitFreed(Set<PartName> used) {
    try {
      return inUse.awaitFreed(used, LONGEST_WAIT, time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED,
          "the statement was interrupted while it waited for running merges; run it again",
          e);
    }
  }
}
