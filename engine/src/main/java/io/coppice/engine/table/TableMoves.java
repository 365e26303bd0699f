package io.coppice.engine.table;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.TableProtection;
import io.coppice.engine.background.BackgroundPool;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.background.PartBackoff;
import io.coppice.engine.background.PartReservations;
import io.coppice.engine.background.WorkSource;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.disks.MoveChooser;
import io.coppice.engine.disks.MoveRules;
import io.coppice.engine.disks.PartMove;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.storage.MoveInfo;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.store.PartitionIds;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.set.PartState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Moves a table's parts between its disks, by statement and in the background. Nothing waits for a
 * move: if its part is merged, mutated or dropped meanwhile, the copy is given up. It looks at the
 * parts after a change, at the next TTL, or when a disk is full. Thread-safe.
 */
public final class TableMoves implements WorkSource {
  /** How often a statement begins again because merges and mutations have replaced a part. */
  private static final int MAX_ATTEMPTS = 20;

  private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);
  private static final System.Logger LOG = System.getLogger(TableMoves.class.getName());

  private final TableState table;
  private final TableDisks disks;
  private final PartReservations inUse;
  private final PartLog partLog;
  private final BackgroundPool pool;
  private final TimeSource time;
  private final PartBackoff backoffs;
  private final Map<PartName, Run> running = new ConcurrentHashMap<>();
  private volatile boolean stopped;

  /** A state of the table in which no TTL moves a part before {@code restUntilMillis}. */
  private record Rest(long revision, long entry, StoragePolicy policy) {}

  private Optional<Rest> rest = Optional.empty();
  private long restUntilMillis;

  public TableMoves(TableState table, PartReservations inUse, PartLog partLog) {
    this.table = table;
    this.disks = table.disks();
    this.inUse = inUse;
    this.partLog = partLog;
    this.pool = table.resources().moves();
    this.time = table.resources().config().time();
    this.backoffs = new PartBackoff(time);
  }

  @Override
  public TableName name() {
    return table.name();
  }

  @Override
  public boolean isIdle() {
    return !disks.spread();
  }

  /** Makes the pool look at this table soon, if it has anywhere to move parts to. */
  public void look() {
    if (disks.spread() && !table.readOnly()) {
      pool.look(this);
    }
  }

  /** SYSTEM STOP and START MOVES. */
  public void stop(boolean stop) {
    stopped = stop;
    if (stop) {
      cancelAll();
    } else {
      backoffs.clear();
      look();
    }
  }

  public void cancelAll() {
    running.values().forEach(Run::cancel);
  }

  public boolean moving(PartName part) {
    return running.containsKey(part);
  }

  public List<MoveInfo> now() {
    return running.values().stream().map(Run::info).toList();
  }

  /** Deletes the copies on the disks that parts have left, once nobody reads them. */
  public void clean() {
    if (disks.spread() && !table.readOnly() && table.tryBegin()) {
      try {
        Cleanup.run(
            "delete the former copy of a moved part",
            () -> PartMove.deleteFormerCopies(disks, table.partSet()));
      } finally {
        table.end();
      }
    }
  }

  /** Patches and parts without rows are soon gone, and stay where they were written. */
  private List<Part> movable() {
    return table.partSet().active().stream()
        .filter(part -> !part.name().patch() && part.loaded().orElseThrow().rowCount() > 0)
        .toList();
  }

  /** The next move that a TTL or the move factor asks for. A table has one at a time. */
  @Override
  public synchronized Optional<BackgroundTask> nextWork() throws IOException {
    clean();
    if (!disks.spread()
        || stopped
        || !running.isEmpty()
        || table.readOnly()
        || TableProtection.readOnly(table)) {
      return Optional.empty();
    }
    Optional<Rest> state =
        Optional.of(new Rest(table.partSet().revision(), table.entryVersion(), disks.policy()));
    MoveChooser chooser = new MoveChooser(disks, table.definition());
    long now = time.wallMillis();
    if (state.equals(rest) && now < restUntilMillis && !chooser.anyFull()) {
      return Optional.empty();
    }
    List<Part> parts = movable();
    restUntilMillis = MergeSearch.nextRuleMillis(parts, TtlFile.RuleKind.MOVES, now);
    rest = chooser.anyExpired(parts) ? Optional.empty() : state;
    List<PartName> names = parts.stream().map(Part::name).toList();
    backoffs.keepOnly(table.partSet()::isActive);
    Set<PartName> used = inUse.among(names);
    return chooser
        .next(parts, part -> !used.contains(part.name()) && !backoffs.waits(part.name()))
        .flatMap(choice -> begin(choice.part(), choice.space()));
  }

  /** Empty if the part or the table has changed meanwhile; the space is released then. */
  private synchronized Optional<Run> begin(Part part, TableDisks.Reservation space) {
    Optional<PartSnapshot> held = table.partSet().snapshot(List.of(part.name()));
    if (held.isEmpty()
        || moving(part.name())
        || PartMove.hasFormerCopy(disks, part)
        || disks.of(part).equals(space.member())
        || !table.tryBegin()) {
      held.ifPresent(PartSnapshot::close);
      space.close();
      return Optional.empty();
    }
    Run run = new Run(held.get(), space);
    running.put(part.name(), run);
    return Optional.of(run);
  }

  /** ALTER TABLE … MOVE PART or PARTITION … TO DISK or VOLUME, in the calling thread. */
  public void move(Alter.MovePartitionToDisk command) throws IOException {
    table.refuseIfReadOnly("move parts of");
    List<Part> named = named(command.partition());
    MoveRules.Target target =
        disks
            .rules()
            .target(new TtlAction.Move(command.volume(), command.target()))
            .orElseThrow(
                () ->
                    EngineException.of(
                        command.volume() ? ErrorCode.UNKNOWN_VOLUME : ErrorCode.UNKNOWN_DISK,
                        "table %s uses %s, and has no %s '%s'; system.storage_policies lists them",
                        name().text(),
                        Disks.describe(disks.policy()),
                        command.volume() ? "volume" : "disk",
                        command.target()));
    Predicate<Part> arrived = part -> target.has(disks.of(part).disk().name());
    if (named.stream().allMatch(arrived)) {
      throw EngineException.of(
          named.isEmpty() && command.volume()
              ? ErrorCode.NO_SUCH_DATA_PART
              : ErrorCode.UNKNOWN_DISK,
          "nothing to move: %s of table %s %s",
          command.partition().text(),
          name().text(),
          named.isEmpty() ? "has no parts" : "is already on " + text(target));
    }
    for (Part part : named) {
      moveRowsOf(part.name(), target, arrived);
    }
  }

  private static String text(MoveRules.Target target) {
    return target.disk().map(disk -> "disk " + disk).orElse("volume " + target.volume().name());
  }

  private List<Part> named(PartitionId partition) {
    PartitionCommands.refuseAll(partition, "MOVE");
    if (!(partition instanceof PartitionId.Part one)) {
      Predicate<PartName> meant =
          PartitionIds.meant(table.definition(), partition, table.allocator());
      return movable().stream().filter(part -> meant.test(part.name())).toList();
    }
    PartName name = PartitionCommands.partName(table, one.name());
    List<Part> found = movable().stream().filter(part -> part.name().equals(name)).toList();
    if (found.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NO_SUCH_DATA_PART,
          "table %s has no active part %s; system.parts lists the active parts",
          name().text(),
          name);
    }
    return found;
  }

  /** Moves a part, or the one that a merge or mutation has made of it. */
  private void moveRowsOf(PartName name, MoveRules.Target target, Predicate<Part> arrived)
      throws IOException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; ) {
      Optional<Part> now =
          table.partSet().covering(name).filter(part -> part.loaded().orElseThrow().rowCount() > 0);
      if (now.isEmpty() || arrived.test(now.get())) {
        return;
      }
      Cancellation.current().check();
      requireStarted();
      Set<PartName> used = inUse.among(List.of(now.get().name()));
      if (used.isEmpty()) {
        attempt++;
        tryMove(now.get(), target);
      } else {
        awaitFreed(used);
      }
    }
    throw EngineException.of(
        ErrorCode.PART_IS_TEMPORARILY_LOCKED,
        "can't move part %s of table %s: merges and mutations keep replacing it; try again",
        name,
        name().text());
  }

  private void tryMove(Part part, MoveRules.Target target) throws IOException {
    clean();
    if (moving(part.name()) || PartMove.hasFormerCopy(disks, part)) {
      throw EngineException.of(
          ErrorCode.PART_IS_TEMPORARILY_LOCKED,
          "can't move part %s of table %s: %s; try again",
          part.name(),
          name().text(),
          moving(part.name())
              ? "it is being moved, see system.moves"
              : "it has just been moved, and its former copy is still being read");
    }
    long sizeBytes = MoveChooser.sizeBytes(part);
    TableDisks.Reservation space =
        disks
            .tryReserve(target, sizeBytes)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.NOT_ENOUGH_SPACE,
                        "can't move part %s of table %s: %s has no room for a part of %d"
                            + " bytes; free some space there, or choose another disk or volume",
                        part.name(),
                        name().text(),
                        text(target),
                        sizeBytes));
    Optional<Run> run = begin(part, space);
    if (run.isPresent()) {
      run.get().statement = Cancellation.current();
      pool.run(run.get());
    }
  }

  private void requireStarted() {
    if (stopped || !table.isOpen()) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          stopped
              ? "moves of table %s are stopped; SYSTEM START MOVES resumes them"
              : "table %s was closed while its parts were being moved; run the move again"
                  + " when the table is attached",
          name().text());
    }
  }

  private void awaitFreed(Set<PartName> used) {
    try {
      inUse.awaitFreed(used, LOOK_AGAIN, time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED,
          "the move was interrupted while it waited for a running merge; run it again",
          e);
    }
  }

  /** One part's move. It ends without an error if something else has taken the part. */
  private final class Run implements BackgroundTask {
    private final PartSnapshot held;
    private final Part part;
    private final TableDisks.Reservation space;
    private final PartMove move;
    private final long startedNanos = time.monotonicNanos();
    private volatile long threadId;

    /** Ends the waits for a store: that of the statement, if one has asked for the move. */
    private volatile Cancellation statement = new Cancellation();

    private final Cancellation own = statement;

    Run(PartSnapshot held, TableDisks.Reservation space) {
      this.held = held;
      this.part = held.parts().get(0);
      this.space = space;
      this.move = new PartMove(disks, table.partSet(), part, space.member());
    }

    MoveInfo info() {
      return new MoveInfo(
          part.name(),
          MoveChooser.sizeBytes(part),
          space.member().disk().name(),
          space.member().root().describe(""),
          time.monotonicNanos() - startedNanos,
          threadId);
    }

    @Override
    public boolean advance() throws IOException {
      threadId = Thread.currentThread().getId();
      requireStarted();
      own.check();
      if (part.state() != PartState.ACTIVE) {
        return false;
      }
      try (Cancellation.Binding bound = statement.bind()) {
        if (move.advance()) {
          return true;
        }
      }
      commit();
      return false;
    }

    /** Merges, mutations and commands about parts find their sources before they hold them. */
    private void commit() throws IOException {
      List<PartName> names = List.of(part.name());
      table.commits().readLock().lock();
      try {
        if (table.isOpen() && inUse.take(names)) {
          try {
            if (move.commit()) {
              partLog.moved(part, info(), Optional.empty());
            }
          } finally {
            inUse.free(names);
          }
        }
      } finally {
        table.commits().readLock().unlock();
      }
    }

    @Override
    public void failed(Throwable reason) {
      if (reason instanceof EngineException known && BackgroundPool.isCancellation(known)) {
        return;
      }
      partLog.moved(part, info(), Optional.of(reason));
      LOG.log(
          System.Logger.Level.WARNING,
          "{0}: part {1} could not be moved to disk {2}, and is left alone for {3}: {4}",
          name().text(),
          part.name(),
          space.member().disk().name(),
          backoffs.failed(List.of(part.name())),
          IoFailures.describe(reason));
    }

    @Override
    public void cancel() {
      own.cancel("the move of part " + part.name() + " was cancelled");
    }

    @Override
    public boolean forTtl() {
      return false;
    }

    @Override
    public void close() {
      try (space;
          held) {
        Cleanup.run("delete the copy of an unfinished move", move::deleteUnused);
      } finally {
        try {
          clean();
        } finally {
          running.remove(part.name());
          table.end();
        }
      }
      look();
    }
  }
}
