package io.coppice.engine.table;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.TableProtection;
import io.coppice.engine.alter.Footprint;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.background.BackgroundPool;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.background.PartBackoff;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.store.Mutations.Mutation;
import io.coppice.engine.store.Patches;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.PartitionId;
import io.coppice.merge.mutate.MutationChain;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDependencies;
import io.coppice.replicated.replica.LookupDigests;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Applies a table's mutations to its parts. Each part takes the oldest mutation first, and as many
 * at once as it can. Parts that are being merged wait.
 *
 * <p>Thread-safe.
 */
public final class TableMutations {
  /** How often a part is asked for that nobody seems to have. */
  private static final int MAX_ATTEMPTS = 10;

  /** How often a statement tries a part at which the disk fails. */
  private static final int MAX_DISK_ATTEMPTS = 3;

  private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);
  private static final System.Logger LOG = System.getLogger(TableMutations.class.getName());

  private final TableState table;
  private final Mutations mutations;
  private final TableMerges merges;
  private final BackgroundPool pool;
  private final Runnable lookForWork;
  private final TimeSource time;
  private final SplittableRandom chance = new SplittableRandom();
  private final ReentrantLock lock = new ReentrantLock();
  private final StatementLock admission = new StatementLock();

  @GuardedBy("lock")
  private final Map<MutationRun, Start> running = new LinkedHashMap<>();

  /** When a part was taken, by the wall clock and by the one that does not jump. */
  private record Start(long millis, long nanos) {}

  private final PartBackoff backoffs;
  private final DueParts waiting;
  private final MutationLookups lookups;
  private final LookupDigests digests;

  /** The highest mutation that a part has gone through since the table was opened. */
  private final AtomicLong lastApplied = new AtomicLong();

  /**
   * @param lookForWork makes the background pool look at the table soon
   */
  public TableMutations(TableState table, TableMerges merges, Runnable lookForWork) {
    this.table = table;
    this.mutations = table.mutations();
    this.merges = merges;
    this.lookForWork = lookForWork;
    this.pool = table.resources().background();
    this.time = table.resources().config().time();
    this.backoffs = new PartBackoff(time);
    this.waiting = new DueParts(table.partSet(), mutations);
    this.lookups = new MutationLookups(table);
    this.digests = new LookupDigests(table.directory());
  }

  void lookForWork() {
    lookForWork.run();
  }

  TableMerges merges() {
    return merges;
  }

  /**
   * Keeps other statements from storing mutations until the result is closed. It comes after the
   * turn of an update, and before the commits' lock.
   */
  public StatementLock.Held holdBackOthers() {
    return admission.take();
  }

  // Choosing

  /** Takes the part that is next, if one can go on. The caller carries the work out. */
  public Optional<BackgroundTask> next() {
    return merges.stopped() || TableProtection.readOnly(table)
        ? Optional.empty()
        : begin(Long.MAX_VALUE, false, part -> !backoffs.waits(part)).map(run -> run);
  }

  /** Takes a part whose patches are due, if one can go on. The caller carries the work out. */
  public Optional<BackgroundTask> nextPatched() throws IOException {
    if (!table.partSet().hasPatches() || merges.stopped() || TableProtection.readOnly(table)) {
      return Optional.empty();
    }
    for (Part part : DuePatches.parts(table)) {
      PartName name = part.name();
      TableState.Present present = table.present();
      // The patches come first, so that a mutation before one of them is found.
      List<Part> patches =
          Patches.of(name, table.partSet().patchesOf(name.partition()), Long.MAX_VALUE);
      if (patches.isEmpty()
          || merges.inUse().has(name)
          || backoffs.waits(name)
          || !mutations.pending(name).isEmpty()) {
        continue;
      }
      Optional<BackgroundTask> work =
          (isMostlyDeleted(part, patches) ? merges.alone(name) : Optional.<BackgroundTask>empty())
              .or(() -> begin(Due.ofPatches(name, patches), present));
      if (work.isPresent()) {
        return work;
      }
    }
    return Optional.empty();
  }

  /** A part that cannot be read fails in its mutation, which then waits. */
  private boolean isMostlyDeleted(Part part, List<Part> patches) {
    try {
      return DuePatches.isMostlyDeleted(table, part, patches);
    } catch (IOException | EngineException e) {
      return false;
    }
  }

  /** Whether no part waited at the last look, and none has patches. */
  public boolean isIdle() {
    return waiting.wasEmpty() && !table.partSet().hasPatches();
  }

  /**
   * A new mutation without the partitions that it cannot touch, if that spares enough parts. The
   * caller has the table exclusively, so every part with a lower number is known.
   */
  public Mutation narrowed(Mutation mutation) {
    List<Command> commands = mutation.commands().orElseThrow();
    // Its sets are dropped in the end, so it must not reach further parts later.
    if (mutation.hasSets() || !commands.stream().allMatch(TableMutations::mayLeaveOut)) {
      return mutation;
    }
    MutationPartitions reach =
        new MutationPartitions(table.definition(), commands, table.allocator());
    // Whoever has waited for a mutation has also waited for the earlier ones.
    Map<String, Boolean> touched = new HashMap<>();
    waiting.all().forEach(part -> touched.put(part.partition(), true));
    // A part with an older patch could not skip the mutation later.
    table.partSet().patchedPartitions().forEach(partition -> touched.put(partition, true));
    long spared = 0;
    for (Part part : table.partSet().active()) {
      if (!touched.computeIfAbsent(
          part.name().partition(),
          any -> reach.mayTouch(part.name(), part.loaded().orElseThrow()))) {
        spared++;
      }
    }
    if (!Threshold.MUTATION_SPARED_PARTS.isReachedBy(spared)) {
      return mutation;
    }
    // A restart may bring back a part that is not active now.
    Set<String> reached =
        table.partSet().parts().stream()
            .map(Part::name)
            .filter(part -> !part.patch() && touched.getOrDefault(part.partition(), true))
            .map(PartName::partition)
            .collect(Collectors.toSet());
    // MutationInfo has the number by partition, so it needs one.
    return mutation.within(reached.isEmpty() ? Set.of(Collections.min(touched.keySet())) : reached);
  }

  /**
   * Another program may run the command on the other partitions later, when a dictionary is gone.
   */
  private static boolean mayLeaveOut(Command command) {
    if (command instanceof Alter.Update update) {
      return Effects.isDeterministic(update.where())
          && update.assignments().stream()
              .allMatch(one -> Effects.isDeterministic(one.expression()));
    }
    return command instanceof Alter.Delete delete
        ? Effects.isDeterministic(delete.where())
        : command instanceof Alter.ApplyDeletedMask || command instanceof Alter.ApplyPatches;
  }

  /**
   * Forgets the finished mutations that have left parts out and use a column that commands change.
   * ClickHouse and earlier releases would apply them to those parts with their new meaning.
   *
   * @throws EngineException BAD_ARGUMENTS if one must stay, and has yet to run on those parts
   */
  public void forgetAffected(List<Command> commands) throws IOException {
    for (Mutation mutation : narrowedAndAffected(commands)) {
      if (hasSources(mutation)) {
        mutations.widen(mutation);
        lookForWork.run();
      } else {
        kill(mutation.number());
      }
    }
    refuseAffected(commands);
  }

  private List<Mutation> narrowedAndAffected(List<Command> commands) {
    long finished = waiting.finished();
    return mutations.all().stream()
        .filter(one -> one.partitions().isPresent() && one.number() <= finished)
        .filter(
            one ->
                RowRules.affecting(table.definition(), commands, one.commands().orElse(List.of()))
                    .isPresent())
        .toList();
  }

  /** A source comes back if a start finds its result broken, and then needs the mutation again. */
  private boolean hasSources(Mutation mutation) {
    return table.partSet().anyOutdated(part -> !part.patch() && mutation.awaits(part));
  }

  /** Frees the large sets of the mutations that no part can need any more. */
  public void dropSets() {
    for (Mutation one : mutations.all()) {
      if (one.hasSets() && one.number() <= waiting.finished() && !hasSources(one)) {
        Cleanup.run("drop the sets of " + one.file(), () -> mutations.dropSets(one));
      }
    }
  }

  /** Deletes the files of mutations that have long been finished. */
  public void forgetOld() {
    Cleanup.run("delete finished mutations", () -> mutations.forgetOld(waiting.finished()));
  }

  /**
   * A part and the mutations that it can go through.
   *
   * @param patches that are written into it. If the part has no ALTER to follow, they are older
   *     than its first mutation
   * @param together whether the mutations run with the patches, instead of waiting for them. They
   *     do for an ALTER, and if they read the part's name
   */
  private record Due(
      PartName part, List<Mutation> mutations, List<Part> patches, boolean together) {
    static Due ofPatches(PartName part, List<Part> patches) {
      return new Due(part, List.of(), patches, false);
    }

    static Due of(
        PartName part, List<Mutation> todo, List<Part> active, TableState.Present present) {
      List<Part> patches = Patches.of(part, active, Long.MAX_VALUE);
      long through = Math.max(todo.get(0).number(), lastAlter(todo));
      List<Part> first =
          patches.stream().filter(patch -> patch.name().dataVersion() < through).toList();
      long next =
          first.size() < patches.size()
              ? patches.get(first.size()).name().dataVersion()
              : Long.MAX_VALUE;
      List<Mutation> taken = todo.stream().takeWhile(m -> m.number() < next).toList();
      return new Due(
          part,
          taken,
          first,
          first.isEmpty()
              || lastAlter(taken) > 0
              || taken.stream().anyMatch(one -> RowPlaces.areIn(one, present)));
    }

    /** The number of the last mutation that changes the definition; 0 if none does. */
    private static long lastAlter(List<Mutation> mutations) {
      return mutations.stream()
          .filter(mutation -> !mutation.ofDefinition().isEmpty())
          .mapToLong(Mutation::number)
          .max()
          .orElse(0);
    }

    List<Mutation> carriedOut() {
      return together ? mutations : List.of();
    }

    PartName result() {
      return Mutations.through(
          part,
          carriedOut().isEmpty()
              ? patches.get(patches.size() - 1).name().dataVersion()
              : mutations.get(mutations.size() - 1).number());
    }

    List<PartName> used() {
      List<PartName> used = new ArrayList<>(List.of(part));
      patches.forEach(patch -> used.add(patch.name()));
      return used;
    }
  }

  /** Takes a wanted part that has yet to go through a mutation up to a number. */
  private Optional<MutationRun> begin(long upTo, boolean despiteStop, Predicate<PartName> wanted) {
    Set<PartName> tried = new HashSet<>();
    while (table.isOpen() && (despiteStop || !merges.stopped())) {
      Optional<PartName> part =
          waiting.first(
              upTo,
              one ->
                  !tried.contains(one)
                      && wanted.test(one)
                      && !merges.inUse().has(one)
                      && !mutations.due(one).isEmpty());
      if (part.isEmpty()) {
        break;
      }
      TableState.Present present = table.present();
      tried.add(part.get());
      List<Mutation> todo = despiteStop ? runnable(part.get(), upTo) : mutations.due(part.get());
      Optional<MutationRun> run =
          todo.isEmpty()
              ? Optional.empty()
              : begin(
                  Due.of(
                      part.get(), todo, table.partSet().patchesOf(part.get().partition()), present),
                  present);
      if (run.isPresent()) {
        return run;
      }
    }
    return Optional.empty();
  }

  /** The mutations that a part may go through. While merges are stopped, the later ones wait. */
  private List<Mutation> runnable(PartName part, long upTo) {
    List<Mutation> due = mutations.due(part);
    if (!merges.stopped()) {
      return due;
    }
    List<Mutation> first = due.stream().takeWhile(one -> one.number() <= upTo).toList();
    return mayWait(due.subList(first.size(), due.size())) ? first : List.of();
  }

  /** Whether a part may be written without some later mutations. */
  private boolean mayWait(List<Mutation> later) {
    return Due.lastAlter(later) == 0 && !readPlaces(later);
  }

  private boolean readPlaces(List<Mutation> some) {
    return some.stream().anyMatch(one -> RowPlaces.areIn(one, table.present()));
  }

  /** Takes a part, unless the table has changed since {@code present}, when it was found due. */
  private Optional<MutationRun> begin(Due due, TableState.Present present) {
    List<PartName> taken = List.of(due.part());
    if (!merges.inUse().take(taken)) {
      return Optional.empty();
    }
    List<Long> numbers = due.mutations().stream().map(Mutation::number).toList();
    Optional<PartSnapshot> held = Optional.empty();
    boolean user = false;
    boolean begun = false;
    try {
      held = table.partSet().snapshot(due.used());
      user = held.isPresent() && table.isPresent(present) && table.tryBegin();
      if (!user) {
        return Optional.empty();
      }
      MutationRun run = run(due, numbers, held.get(), present);
      lock.lock();
      try {
        running.put(run, new Start(time.wallMillis(), time.monotonicNanos()));
      } finally {
        lock.unlock();
      }
      merges.inUse().noteVersion(taken, run.result().dataVersion());
      begun = true;
      return Optional.of(run);
    } catch (EngineException e) {
      failed(due.part(), numbers, e);
      return Optional.empty();
    } finally {
      if (!begun) {
        held.ifPresent(PartSnapshot::close);
        merges.inUse().free(taken);
        if (user) {
          table.end();
        }
      }
    }
  }

  private MutationRun run(
      Due due, List<Long> numbers, PartSnapshot held, TableState.Present present) {
    PartName result = due.result();
    TableDefinition definition = present.definition();
    Part part =
        held.parts().stream().filter(p -> p.name().equals(due.part())).findFirst().orElseThrow();
    LoadedPart loaded = part.loaded().orElseThrow();
    List<MutationChain.Step> steps = steps(due, present);
    RowIds rowIds =
        RowIds.of(table, loaded, steps.stream().flatMap(step -> step.commands().stream()).toList());
    MutationOptions options =
        MutationOptions.of(rowIds.applyTo(present.entry().create().settings()));
    TableDisks.Reservation space = table.disks().reserveBeside(part);
    try {
      return new MutationRun(
          this,
          due.part(),
          result,
          numbers,
          held,
          new MutationChain(
              new MutationTask.Source(loaded, due.part().text()),
              steps,
              (source, step, name) -> {
                // The time comes first: the look at the mutations then finds all earlier updates.
                Surroundings now =
                    new Surroundings(time, chance, ZoneOffset.UTC)
                        .among(table.objects())
                        .atThisMoment();
                boolean early =
                    merges.awaitsOtherExpiry(definition, PartName.parseAny(step.result()));
                return MutationTask.of(
                    new MutationTask.Source(
                        Patches.patched(source.part(), step.patches(), definition),
                        source.directory()),
                    name,
                    step.commands(),
                    definition,
                    early ? options.leavingTtl() : options,
                    space.directory(),
                    now,
                    table.backgroundAllocator());
              },
              definition,
              space.directory(),
              table.backgroundAllocator()),
          space,
          rowIds,
          definition.ttl(),
          loaded.sizeBytes());
    } catch (RuntimeException e) {
      space.close();
      throw e;
    }
  }

  /** One step, unless mutations run together with patches: see {@link MutationChain}. */
  private List<MutationChain.Step> steps(Due due, TableState.Present present) {
    List<Command> all = commands(due.carriedOut(), due.part(), present);
    if (due.patches().isEmpty() || due.carriedOut().isEmpty()) {
      List<LoadedPart> patches = due.patches().stream().map(present::seen).toList();
      return List.of(new MutationChain.Step(due.result().text(), patches, all));
    }
    List<MutationChain.Step> steps = new ArrayList<>();
    steps.add(new MutationChain.Step(due.part().text(), List.of(), MutationChain.ofColumns(all)));
    long reached = due.part().dataVersion();
    int start = 0;
    int end = 0;
    for (Mutation mutation : due.mutations()) {
      List<Part> before =
          Patches.of(Mutations.through(due.part(), reached), due.patches(), mutation.number());
      if (!before.isEmpty()) {
        // The part keeps its name, which the mutation may read.
        steps.add(
            new MutationChain.Step(
                steps.get(steps.size() - 1).result(),
                before.stream().map(present::seen).toList(),
                List.of()));
        start = end;
      } else if (steps.size() > 1) {
        // It joins the mutation before it, so that it sees the same part name and offsets.
        steps.remove(steps.size() - 1);
      }
      reached = mutation.number();
      end += commands(List.of(mutation), due.part(), present).size();
      steps.add(
          new MutationChain.Step(
              Mutations.through(due.part(), reached).text(),
              List.of(),
              MutationChain.ofRows(all, start, end, present.definition())));
    }
    return steps;
  }

  private List<Command> commands(List<Mutation> of, PartName part, TableState.Present present) {
    return of.stream()
        .flatMap(
            mutation ->
                lookups
                    .bound(
                        mutation.number() + " " + mutation.created().getEpochSecond(),
                        one -> mutation.awaits(one) && mutations.has(List.of(mutation.number())),
                        digests::first,
                        mutation.commands().orElseThrow())
                    .stream())
        .filter(command -> table.concerns(command, part, present.definition()))
        .toList();
  }

  /** The partition that a command is for; empty for all. */
  public static Optional<PartitionId> partition(Command command) {
    if (command instanceof Alter.Delete delete) {
      return delete.partition();
    }
    if (command instanceof Alter.Update update) {
      return update.partition();
    }
    if (command instanceof Alter.ApplyDeletedMask apply) {
      return apply.partition();
    }
    if (command instanceof Alter.ApplyPatches apply) {
      return apply.partition();
    }
    if (command instanceof Alter.ClearElement clear) {
      return clear.partition();
    }
    if (command instanceof Alter.MaterializeElement materialize) {
      return materialize.partition();
    }
    return command instanceof Alter.MaterializeTtl ttl ? ttl.partition() : Optional.empty();
  }

  // What becomes of it

  /** Puts what mutations made of a part in its place. */
  void commit(MutationRun run) throws IOException {
    String directory = run.task().take();
    boolean taken = false;
    try {
      activate(run, directory);
      taken = true;
    } finally {
      if (!taken) {
        Cleanup.run("delete " + directory, () -> table.directory().deleteRecursively(directory));
      }
    }
    if (run.numbers().isEmpty()) {
      table.patchUse().noteChange();
    }
    mutations.succeeded(run.source());
    if (run.numbers().isEmpty() || run.numbers().get(0) <= waiting.finished()) {
      lookups.release(run.source());
    }
    backoffs.keepOnly(table.partSet()::isActive);
    forgetOld();
  }

  /** Notes that a part could not be mutated. */
  void failed(PartName part, List<Long> numbers, Throwable why) {
    EngineException reason =
        why instanceof EngineException known
            ? known
            : new EngineException(
                ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR, IoFailures.describe(why), why);
    if (BackgroundPool.isCancellation(reason)) {
      LOG.log(System.Logger.Level.DEBUG, "{0}: {1}", table.name().text(), why.getMessage());
      return;
    }
    mutations.failed(numbers, new Mutations.Failure(part, time.wallMillis(), reason));
    Duration wait = backoffs.failed(List.of(part));
    LOG.log(
        System.Logger.Level.WARNING,
        "{0}: part {1} failed in mutations {2}, it is retried in {3}: {4}",
        table.name().text(),
        part,
        numbers,
        wait,
        why);
  }

  /** Gives back what a part's mutation took. */
  void ended(MutationRun run) {
    lock.lock();
    try {
      running.remove(run);
    } finally {
      lock.unlock();
    }
    merges.inUse().free(List.of(run.source()));
    table.end();
    lookForWork.run();
  }

  /** Cancels what is going on. */
  public void cancelAll() {
    lock.lock();
    try {
      running.keySet().forEach(MutationRun::cancel);
    } finally {
      lock.unlock();
    }
  }

  // Waiting for it, and ending it

  /**
   * Returns when all parts have gone through a mutation; the calling thread helps.
   *
   * @throws EngineException UNFINISHED when a part could not, or the mutation was killed; ABORTED
   *     when merges and mutations are stopped. The mutation stays then, unless it was killed
   */
  void finish(Mutation mutation) throws IOException {
    finish(mutation, false, merges::stopped);
  }

  /**
   * @param despiteStop only for a mutation that changes no row. It then runs without the later
   *     ones, which a new TTL may have to follow
   */
  private void finish(Mutation mutation, boolean despiteStop, BooleanSupplier stopped)
      throws IOException {
    while (true) {
      boolean done = waiting.first(mutation.number(), mutation::awaits).isEmpty();
      if (!mutations.has(List.of(mutation.number()))
          && table.partSet().active().stream()
              .map(Part::name)
              .anyMatch(part -> !part.patch() && mutation.awaits(part))) {
        throw EngineException.of(
            ErrorCode.UNFINISHED,
            "%s was killed by KILL MUTATION; parts that it had already changed stay changed",
            mutation.file());
      }
      if (done) {
        return;
      }
      Cancellation.current().checkWaiting();
      if (!table.isOpen()) {
        throw EngineException.of(
            ErrorCode.UNFINISHED,
            "table %s was dropped or detached before %s had finished; if it was detached,"
                + " the mutation continues after ATTACH TABLE",
            table.name().text(),
            mutation.file());
      }
      if (stopped.getAsBoolean()) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "%s cannot run: merges and mutations of table %s are stopped; run SYSTEM START MERGES",
            mutation.file(),
            table.name().text());
      }
      Optional<MutationRun> run = begin(mutation.number(), despiteStop, mutation::awaits);
      if (run.isPresent()) {
        help(run.get());
      }
      Optional<Mutations.Failure> failure = mutations.failure(mutation.number());
      if (failure.isPresent()) {
        throw unfinished(mutation, failure.get());
      }
      if (run.isEmpty()) {
        awaitFreed(waiting.all().stream().filter(mutation::awaits).toList());
      }
    }
  }

  /** How a statement has stored a mutation. */
  public enum Stored {
    /** The mutation is the statement's only change. */
    ALONE,
    /** To make the parts follow a new definition, which reads apply already. */
    AS_DEFINITION,
    WITH_OTHER_CHANGES
  }

  /**
   * As {@link #finish}, for the statement that has just stored the mutation. An interrupt, a full
   * heap or an error of the disk does not leave it failed and yet in effect: the mutation is
   * withdrawn if no part has gone through it, and finished otherwise.
   */
  public void finishForStatement(Mutation mutation, Stored how) throws IOException {
    boolean interrupted = false;
    try {
      for (int failures = 0; ; ) {
        try {
          finish(mutation);
          return;
        } catch (IOException | EngineException | OutOfMemoryError e) {
          boolean now = Thread.interrupted();
          interrupted |= now;
          boolean full = e instanceof OutOfMemoryError;
          if (Cancellation.current().ended() || !now && !full && IoFailures.cause(e).isEmpty()) {
            throw e;
          }
          if (how == Stored.AS_DEFINITION) {
            return; // the parts follow in the background
          }
          if (how == Stored.ALONE && withdraw(mutation)) {
            throw withdrawn(now, e);
          }
          if (!now && ++failures == MAX_DISK_ATTEMPTS) {
            throw new EngineException(
                ErrorCode.UNFINISHED,
                "%s of table %s is not finished, and continues when %s: %s"
                    .formatted(
                        mutation.file(),
                        table.name().text(),
                        full ? "there is memory" : "the disk works again",
                        IoFailures.describe(e)),
                e);
          }
          mutations.failure(mutation.number()).ifPresent(last -> mutations.succeeded(last.part()));
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private EngineException withdrawn(boolean interrupted, Throwable cause) {
    if (!interrupted && cause instanceof OutOfMemoryError full) {
      return Heap.exhausted(full);
    }
    String what = "change rows of table " + table.name().text();
    return interrupted
        ? new EngineException(
            ErrorCode.QUERY_WAS_CANCELLED, "can't " + what + ": the thread was interrupted", cause)
        : IoFailures.ofWrite(what, IoFailures.cause(cause).orElseThrow());
  }

  /** Kills a mutation unless a part has gone through it, or the disk refuses. */
  private boolean withdraw(Mutation mutation) {
    table.commits().writeLock().lock();
    try {
      return lastApplied.get() < mutation.number()
          && Cleanup.run("withdraw " + mutation.file(), () -> kill(mutation.number()));
    } finally {
      table.commits().writeLock().unlock();
    }
  }

  /**
   * Returns when all parts have gone through the mutations that keep them from being merged.
   *
   * @throws EngineException as {@link #finish}
   */
  public void finishChanges() throws IOException {
    for (Mutation mutation : mutations.all()) {
      if (!mutation.ofDefinition().isEmpty()
          || (mutation.number() > waiting.finished()
              && RowPlaces.areIn(mutation, table.present()))) {
        finish(mutation);
      }
    }
  }

  /**
   * Carries out all mutations. Returns false if they cannot go on now; the mutation that comes next
   * reports why.
   */
  public boolean tryToFinish() throws IOException {
    try {
      finishAll();
      return true;
    } catch (EngineException e) {
      if (e.code() != ErrorCode.UNFINISHED && e.code() != ErrorCode.ABORTED) {
        throw e;
      }
      return false;
    }
  }

  public boolean hasUnfinished() {
    return !unfinished().isEmpty();
  }

  /** The commands of the unfinished mutations, in their order. */
  public List<Command> unfinishedCommands() {
    return unfinished().stream().flatMap(one -> one.commands().orElse(List.of()).stream()).toList();
  }

  /**
   * Carries out the mutations that the parts of a partition await. Returns whether there were any.
   */
  boolean finishIn(String partition) throws IOException {
    Optional<Mutation> last =
        table.partSet().activeIn(partition).stream()
            .flatMap(part -> mutations.due(part.name()).stream())
            .max(Comparator.comparingLong(Mutation::number));
    if (last.isPresent()) {
      finish(last.get());
    }
    return last.isPresent();
  }

  /** Carries out some mutations. Returns whether there were any. */
  public boolean finishThose(Predicate<Footprint> which) throws IOException {
    List<Mutation> chosen =
        unfinished().stream()
            .filter(
                one ->
                    which.test(Footprint.of(one.commands().orElse(List.of()), table.definition())))
            .toList();
    for (Mutation mutation : chosen) {
      if (merges.stopped()) {
        throw mustComeFirst(mutation.file());
      }
      try {
        finish(mutation);
      } catch (EngineException e) {
        if (e.code() != ErrorCode.UNFINISHED || mutations.has(List.of(mutation.number()))) {
          throw e; // a killed one changes no more rows
        }
      }
    }
    return !chosen.isEmpty();
  }

  /** The error for a statement whose subquery would miss a mutation. */
  public EngineException mustComeFirst(String mutation) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "a subquery reads table %s, whose mutation %s is not finished; wait until"
            + " system.mutations shows that it is done, or set %s = 1 to let the subquery read"
            + " the unchanged rows",
        table.name().text(),
        mutation,
        ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
  }

  /** Carries out all mutations. */
  public void finishAll() throws IOException {
    for (Mutation mutation : unfinished()) {
      finish(mutation);
    }
  }

  /** As {@link #finishAll()}, but begins no part after a time. Returns whether all are done. */
  public boolean finishWithin(Duration limit) throws IOException {
    long start = time.monotonicNanos();
    for (Mutation mutation : unfinished()) {
      try {
        finish(
            mutation,
            false,
            () -> merges.stopped() || time.monotonicNanos() - start > limit.toNanos());
      } catch (EngineException e) {
        Cancellation.current().checkWaiting();
        return !hasUnfinished(); // system.mutations has the reason
      }
    }
    return true;
  }

  /**
   * Runs the mutation of a part in this thread. The statement that waits for it reports a failure.
   */
  private void help(MutationRun run) throws IOException {
    try {
      pool.run(run);
    } catch (EngineException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      LOG.log(System.Logger.Level.DEBUG, "{0}: {1}", table.name().text(), e.getMessage());
    }
  }

  private EngineException unfinished(Mutation mutation, Mutations.Failure failure) {
    List<String> others =
        mutations.pending(failure.part()).stream()
            .map(Mutation::file)
            .filter(file -> !file.equals(mutation.file()))
            .toList();
    return new EngineException(
        ErrorCode.UNFINISHED,
        "part %s failed in %s: %s. It is retried; KILL MUTATION WHERE mutation_id ="
                .formatted(failure.part(), mutation.file(), failure.reason().getMessage())
            + " '%s' ends the retries".formatted(mutation.file())
            + (others.isEmpty()
                ? ""
                : ", unless the cause is one of the part's other mutations, " + others),
        failure.reason());
  }

  private void awaitFreed(List<PartName> todo) {
    Set<PartName> used = merges.inUse().among(todo);
    if (used.isEmpty()) {
      mutations.requireSupported(todo);
      return;
    }
    try {
      merges.inUse().awaitFreed(used, LOOK_AGAIN, time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED,
          "waiting for a mutation was interrupted; the mutation continues",
          e);
    }
  }

  /**
   * Refuses to begin what would wait for ever.
   *
   * @throws EngineException NOT_IMPLEMENTED when a mutation that is not supported has to be done
   *     first
   */
  public void requireServed() {
    mutations.requireSupported(waiting.all());
  }

  private List<Mutation> unfinished() {
    return mutations.since(waiting.finished());
  }

  /** Carries out the mutations that must see columns as they are before commands change them. */
  public void finishAffected(List<Command> commands, RowPlaces ofStatement) throws IOException {
    for (Mutation mutation : unfinished()) {
      if (!merges.stopped()
          && RowRules.affecting(table.definition(), commands, mutation.commands().orElse(List.of()))
              .filter(RowRules::waits)
              .or(() -> tooEarly(commands, mutation))
              .isPresent()) {
        finish(mutation);
      }
    }
    // What forgetAffected must keep runs on the other partitions now. The newest spares the others
    // a pass.
    List<Mutation> kept = narrowedAndAffected(commands).stream().filter(this::hasSources).toList();
    if (!kept.isEmpty()) {
      ofStatement.checkBeforeRenaming();
      Mutation narrow = kept.get(kept.size() - 1);
      Mutation wide = mutations.widen(narrow);
      // It changes no row, so it also runs while merges are stopped. But a part cannot be written
      // without following a later change of the definition, or a mutation that reads its name.
      BooleanSupplier heldUp = () -> merges.stopped() && !mayWait(mutations.since(wide.number()));
      if (heldUp.getAsBoolean() && !readPlaces(mutations.since(wide.number()))) {
        for (PartName part : waiting.all()) {
          if (!narrow.awaits(part)) {
            skip(part, wide.number());
          }
        }
      }
      finish(wide, true, heldUp);
    }
  }

  /** Whether commands about the definition can and must wait for an unfinished mutation. */
  public boolean mustFinishBefore(List<Command> commands) {
    return !merges.stopped()
        && unfinished().stream().anyMatch(mutation -> tooEarly(commands, mutation).isPresent());
  }

  /**
   * A command whose new column or TTL would be computed from values that are yet to be overwritten.
   * A part goes through its patches and mutations in separate steps, each under the present
   * definition.
   */
  private Optional<Command> tooEarly(List<Command> commands, Mutation mutation) {
    return commands.stream()
        .filter(
            command ->
                RowRules.extendsUpdatedNested(command, mutation.commands().orElse(List.of()))
                    || (RowRules.computesFromRows(table.definition(), command)
                        && !addsFromSettled(commands)
                        && waiting.all().stream()
                            .filter(mutation::awaits)
                            .anyMatch(this::hasPatches)))
        .findFirst();
  }

  /** Whether commands only add columns whose inputs no patch or unfinished mutation changes. */
  private boolean addsFromSettled(List<Command> commands) {
    List<Expression> defaults = new ArrayList<>();
    for (Command command : commands) {
      if (!(command instanceof Alter.AddColumn add) || add.column().ttl().isPresent()) {
        return false;
      }
      add.column().defaults().flatMap(Column.Default::expression).ifPresent(defaults::add);
    }
    TableState.Present present = table.present();
    TableDefinition now = present.definition();
    List<Command> pending = MutationChain.ofRows(unfinishedCommands(), now);
    Set<String> changed = RowRules.written(now, pending);
    for (Part patch : Patches.among(table.partSet().active())) {
      changed.addAll(present.seen(patch).columns().keySet());
    }
    TableDependencies dependencies = TableDependencies.of(now);
    Set<String> inputs = dependencies.closure(dependencies.named(defaults), column -> true);
    // A TTL may change any column in any step, and an array follows the lengths of its Nested.
    return now.ttl().stream().noneMatch(rule -> rule.kind() == TtlKind.COLUMN)
        && !CombinedRows.areMadeByTtl(now)
        && inputs.stream()
            .allMatch(
                name ->
                    !changed.contains(name)
                        && now.column(name).isPresent()
                        && TableDependencies.nestedTable(name).isEmpty());
  }

  private boolean hasPatches(PartName part) {
    return !Patches.of(part, table.partSet().patchesOf(part.partition()), Long.MAX_VALUE).isEmpty();
  }

  /** Links a part under the version of its next mutation, which cannot touch its rows. */
  private void skip(PartName part, long number) throws IOException {
    List<PartName> taken = List.of(part);
    Cancellation.current().check();
    while (!merges.inUse().take(taken)) {
      Cancellation.current().checkWaiting();
      awaitFreed(taken);
    }
    String copy = table.temporary();
    table.commits().readLock().lock();
    try (PartSnapshot held = table.partSet().snapshot(taken).orElse(null)) {
      if (held != null
          && table.partSet().isActive(part)
          && mutations.next(part) == number
          && Patches.of(part, table.partSet().patchesOf(part.partition()), number).isEmpty()) {
        SecondNames.ofDirectory(table.directory(), part.text(), copy);
        table.partSet().addUnchanged(copy, Mutations.through(part, number), held.parts());
      }
    } finally {
      table.commits().readLock().unlock();
      merges.inUse().free(taken);
      table.deleteTemporary(copy);
    }
  }

  /**
   * Refuses to change or take away columns that mutations need which are not done: parts follow the
   * definition first.
   *
   * @throws EngineException BAD_ARGUMENTS naming column and mutation
   */
  public void refuseAffected(List<Command> commands) {
    for (Mutation mutation : unfinished()) {
      refuseAffected(commands, mutation.file(), mutation.commands().orElse(List.of()));
      Optional<Command> command = tooEarly(commands, mutation);
      if (command.isPresent()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%s cannot run until the earlier %s has finished; wait until system.mutations"
                + " shows that it is done",
            command.get().text(),
            mutation.file());
      }
    }
  }

  /** Refuses commands that would affect one unfinished mutation. */
  public void refuseAffected(List<Command> commands, String id, List<Command> ofMutation) {
    Optional<Command> command = RowRules.affecting(table.definition(), commands, ofMutation);
    if (command.isPresent()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s would change a column or index that the unfinished mutation %s needs; wait"
              + " for the mutation, or stop it with KILL MUTATION WHERE mutation_id = '%s'",
          command.get().text(),
          id,
          id);
    }
  }

  /**
   * Writes the present patches into their parts. Those that come meanwhile may be left.
   *
   * @param skipsDamaged whether a damaged part keeps its patches instead of causing an error
   * @param onlyNamed whether the parts stay as they are whose rows no patch names
   */
  public void writePatches(boolean skipsDamaged, boolean onlyNamed) throws IOException {
    for (String partition : table.partSet().patchedPartitions()) {
      writePatches(partition, skipsDamaged, onlyNamed);
    }
  }

  private void writePatches(String partition, boolean skipsDamaged, boolean onlyNamed)
      throws IOException {
    Set<PartName> damaged = new HashSet<>();
    int failures = 0;
    long last =
        table.partSet().patchesOf(partition).stream()
            .mapToLong(patch -> patch.name().dataVersion())
            .max()
            .orElse(0);
    while (true) {
      TableState.Present present = table.present();
      List<Part> allPatches = table.partSet().patchesOf(partition);
      List<PartName> patched = new ArrayList<>();
      Optional<MutationRun> run = Optional.empty();
      for (Part active : table.partSet().activeIn(partition)) {
        PartName part = active.name();
        List<Part> patches = Patches.of(part, allPatches, Long.MAX_VALUE);
        if (patches.stream().anyMatch(patch -> !onlyNamed || Patches.isNeeded(patch, active))
            && part.dataVersion() < last
            && run.isEmpty()
            && !damaged.contains(part)) {
          List<Mutation> todo = mutations.due(part);
          patched.add(part);
          run =
              begin(
                  todo.isEmpty()
                      ? Due.ofPatches(part, patches)
                      : Due.of(part, todo, allPatches, present),
                  present);
        }
      }
      if (patched.isEmpty()) {
        return;
      }
      if (run.isPresent()) {
        try {
          pool.run(run.get());
        } catch (EngineException e) {
          if (skipsDamaged && e.code().kind() == ErrorCode.Kind.CORRUPTION) {
            damaged.add(patched.get(patched.size() - 1));
          } else if (!e.code().equals(ErrorCode.ABORTED) || ++failures == MAX_ATTEMPTS) {
            throw e;
          }
        }
      } else if (merges.inUse().among(patched).isEmpty() && ++failures == MAX_ATTEMPTS) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s: the lightweight UPDATEs of part %s can't be written into it, because"
                + " other work keeps changing the part; try again",
            table.name().text(),
            patched.get(0));
      } else {
        awaitFreed(patched);
      }
    }
  }

  /**
   * Ends a mutation: parts that have not gone through it will not.
   *
   * @return false if it cannot be ended, for the table's definition has changed with it
   */
  public boolean kill(MutationInfo info) throws IOException {
    Optional<Mutation> mutation =
        mutations.all().stream().filter(m -> m.file().equals(info.id())).findFirst();
    if (mutation.isPresent() && !mutation.get().ofDefinition().isEmpty()) {
      return false;
    }
    if (mutation.isPresent()) {
      kill(mutation.get().number());
    }
    return true;
  }

  private void kill(long number) throws IOException {
    mutations.kill(number);
    lock.lock();
    try {
      running.keySet().stream()
          .filter(run -> run.numbers().contains(number))
          .forEach(MutationRun::cancel);
    } finally {
      lock.unlock();
    }
    backoffs.clear(); // what failed may do without it
    lookForWork.run();
  }

  /** The parts that are being mutated. */
  public List<MergeInfo> inProgress() {
    long nanos = time.monotonicNanos();
    List<MergeInfo> all = new ArrayList<>();
    lock.lock();
    try {
      running.forEach((run, start) -> all.add(run.info(start.millis(), nanos - start.nanos())));
    } finally {
      lock.unlock();
    }
    return all;
  }

  /** All mutations, those too that are done but not forgotten. */
  public List<MutationInfo> now() {
    if (mutations.all().isEmpty()) {
      return List.of();
    }
    List<PartName> parts = waiting.all();
    List<MutationRun> runs;
    lock.lock();
    try {
      runs = List.copyOf(running.keySet());
    } finally {
      lock.unlock();
    }
    return mutations.all().stream()
        .map(mutation -> info(mutation, parts, runs).waitingFor(this::obstacle))
        .toList();
  }

  private Optional<String> obstacle(PartName part) {
    return merges.stopped()
        ? Optional.of("merges are stopped")
        : Optional.of("another task uses the part").filter(any -> merges.inUse().has(part));
  }

  private MutationInfo info(Mutation mutation, List<PartName> parts, List<MutationRun> runs) {
    Set<PartName> inProgress =
        runs.stream()
            .filter(run -> run.numbers().contains(mutation.number()))
            .map(MutationRun::source)
            .collect(Collectors.toSet());
    SortedMap<String, Long> numbers = new TreeMap<>();
    mutation.partitions().orElse(Set.of("")).forEach(id -> numbers.put(id, mutation.number()));
    return new MutationInfo(
        mutation.file(),
        numbers,
        mutation.created(),
        mutation
            .commands()
            .map(all -> all.stream().map(command -> "(" + command.text() + ")").toList())
            .orElse(List.of(mutation.text())),
        parts.stream().filter(inProgress::contains).toList(),
        parts.stream().filter(mutation::awaits).toList(),
        mutations
            .failure(mutation.number())
            .filter(failure -> parts.contains(failure.part()))
            .map(
                failure ->
                    new MutationInfo.Failure(
                        failure.part(),
                        failure.atMillis(),
                        failure.reason().code(),
                        failure.reason().getMessage())));
  }

  private void activate(MutationRun run, String written) throws IOException {
    table.commits().readLock().lock();
    try {
      table.requireThere(List.of(run.source()));
      run.rowIds().requireCurrent(table, run.result());
      if (!mutations.has(run.numbers())) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s: the mutation of part %s is abandoned, because KILL MUTATION has"
                + " stopped it; the part stays as it was",
            table.name().text(),
            run.source());
      }
      if (run.numbers().isEmpty()
          && !MergeSurvey.awaitedByPlace(table, table.present(), List.of(run.source())).isEmpty()) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s: the new part %s is abandoned, because a waiting mutation selects"
                + " rows of its source part by a virtual column such as _part; the work is"
                + " repeated later",
            table.name().text(),
            run.result());
      }
      if (merges.isOutdated(run.ttl())) {
        throw merges.outdated(run.result());
      }
      table.partSet().addUnchanged(written, run.result(), run.unchangedSources());
    } finally {
      // A part that a failed commit has left counts too, because a restart may find it.
      if (table.partSet().part(run.result()).isPresent()) {
        lastApplied.accumulateAndGet(run.result().mutation(), Math::max);
      }
      table.commits().readLock().unlock();
    }
  }
}
