package io.coppice.distributed.ddl;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Runs the log of a database on one replica, one entry after the other, and recovers the replica
 * from the stored definitions where the log cannot bring it up to date. Thread-safe.
 */
final class DatabaseWorker {
  private static final Duration STOP_LIMIT = Duration.ofMinutes(10);
  private static final Duration SESSION_CHECK = Duration.ofSeconds(1);

  private final Parts parts;
  private final DdlContext context;
  private final DatabaseNodes nodes;
  private final String own;
  private final DatabaseRegistration registration;
  private final Duty working;
  private final Duty checkingSession;
  private final Runnable watch;
  private final Signal progress;
  private final Cancellation stopping = new Cancellation();
  private final AtomicInteger busy = new AtomicInteger();

  // Used by one pass at a time.
  private long pointer;
  private long seen;
  private int failures;
  private long refusedEntry;
  private long refusals;

  /** Whether an operator has restored the replica, so that its next entry may empty a table. */
  private boolean restored;

  /** An entry that has changed the tables and was given up. They take no rows before a recovery. */
  private long givenUp;

  private String awaitedTry = "";
  private long awaitedSinceNanos;

  /** Also after a start, because a crash may have come before the last announcement. */
  private boolean mustAnnounce = true;

  private volatile Optional<Coordinator> active = Optional.empty();
  private volatile Optional<Coordinator> begun = Optional.empty();
  private volatile Optional<DatabaseTask> running = Optional.empty();
  private volatile Optional<Coordinator> passing = Optional.empty();
  private volatile Optional<Activation> activation = Optional.empty();
  private volatile Set<TableName> sourcesOfMissingViews = Set.of();
  private volatile long reached;
  private volatile Optional<Failure> failure = Optional.empty();

  /**
   * What the classes of one replica share.
   *
   * @param context names the replica as its host, and the log as its queue
   * @param server this host's id
   * @param directory holds the position and the receipts
   */
  record Parts(
      DdlContext context,
      DatabaseNodes nodes,
      DatabaseLog log,
      DatabaseMembers members,
      DatabaseSettings settings,
      DatabaseHost host,
      String database,
      UUID uuid,
      String shard,
      HostId server,
      Disk directory,
      Receipts receipts,
      QueueProgress progress) {}

  /**
   * Why the last pass has failed.
   *
   * @param sinceMillis when the first of the failed passes did
   * @param passing whether it is likely to end without an operator
   */
  record Failure(EngineException error, long sinceMillis, boolean passing) {}

  /**
   * The replica is active in a session.
   *
   * @param committed the last entry whose initiator may not have waited for this replica
   */
  record Activation(SessionLease lease, long committed) {}

  /** A committed entry that this replica refuses, and skips after some more attempts. */
  private static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Refusal(EngineException cause) {
      super(cause);
    }
  }

  DatabaseWorker(Parts parts) {
    this.parts = parts;
    this.context = parts.context();
    this.nodes = parts.nodes();
    this.own = nodes.replica(context.self().id());
    this.registration = new DatabaseRegistration(parts, this::gone);
    this.working = new Duty(context.scheduler(), context.time(), Scheduler.Lane.FETCH, this::pass);
    this.checkingSession =
        new Duty(
            context.scheduler(), context.time(), Scheduler.Lane.COORDINATION, this::checkSession);
    this.watch = working::wake;
    this.progress = context.scheduler().signal();
  }

  void wake() {
    working.wake();
  }

  /** Raised when {@link #reached} or {@link #failure} changes, and at the stop. */
  Signal progress() {
    return progress;
  }

  /** The last entry that the tables include; 0 while they fit none. */
  long reached() {
    return reached;
  }

  Optional<Failure> failure() {
    return failure;
  }

  boolean stopped() {
    return stopping.cancelled();
  }

  /** Whether the replica is active in a session that has not ended. */
  boolean connected() {
    return begun.filter(session -> !session.ended()).isPresent();
  }

  /** Empty after a failure, a stop or the end of the session. */
  Optional<Activation> activation() {
    return activation.filter(one -> !one.lease().ended() && !stopped());
  }

  /** Whether the replica has been active since its start. */
  boolean wasActive() {
    return activation.isPresent() || begun.isPresent();
  }

  /** Whether an entry has outlasted its session, so that the next activation waits for it. */
  boolean runsInEndedSession() {
    return passing.filter(Coordinator::ended).isPresent();
  }

  /** The tables of other databases that feed materialized views which this replica lacks. */
  Set<TableName> sourcesOfMissingViews() {
    return sourcesOfMissingViews;
  }

  /**
   * Ends the wait for a mutation when the session has ended. The wait can take hours, and the
   * replica takes no rows before its next activation. That resumes the entry, as after a crash.
   */
  private void checkSession() {
    Optional<DatabaseTask> task = running.filter(DatabaseTask::mayAwaitMutation);
    if (runsInEndedSession()) {
      task.ifPresent(DatabaseTask::cancel);
    } else if (task.isPresent() && passing.isPresent()) {
      checkingSession.wakeIn(SESSION_CHECK);
    }
  }

  @SuppressWarnings("try") // the binding only has to be there
  private void pass() {
    busy.incrementAndGet();
    Optional<Coordinator> session = Optional.empty();
    try (Cancellation.Binding bound = stopping.bind()) {
      if (!stopped()) {
        session = Optional.of(context.ensemble().session());
        passing = session;
        work(session.get());
        failures = 0;
        failure = Optional.empty();
      }
    } catch (Refusal e) {
      failed(session, (EngineException) e.getCause(), parts.settings().retries() > 0);
    } catch (EngineException e) {
      EngineException error =
          e.code() == ErrorCode.QUERY_WAS_CANCELLED && runsInEndedSession()
              ? new SessionLostException(
                  "the ZooKeeper session ended while a statement of the database's log ran")
              : e;
      failed(
          session,
          error,
          error.code().kind() == ErrorCode.Kind.COORDINATION
              && error.code() != ErrorCode.DATABASE_REPLICATION_FAILED);
    } catch (IOException e) {
      failed(session, IoFailures.ofWrite("run the log of database " + parts.database(), e), false);
    } catch (RuntimeException e) {
      failed(session, new EngineException(ErrorCode.UNKNOWN_EXCEPTION, e.toString(), e), false);
    } finally {
      passing = Optional.empty();
      busy.decrementAndGet();
      progress.raise();
    }
  }

  private void failed(Optional<Coordinator> session, EngineException error, boolean passing) {
    if (stopped()) {
      return;
    }
    activation = Optional.empty();
    boolean known = failure.filter(last -> last.error().code() == error.code()).isPresent();
    DdlContext.LOG.log(
        known ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
        "the log of database {0} is retried: {1}",
        parts.database(),
        error.getMessage());
    failure =
        Optional.of(
            new Failure(
                error,
                failure.map(Failure::sinceMillis).orElseGet(context.time()::wallMillis),
                passing));
    working.wakeIn(DdlContext.BACKOFF.after(++failures));
    session.ifPresent(this::releaseTries);
  }

  /** Lets other replicas run the entries that wait for this one. */
  private void releaseTries(Coordinator session) {
    try {
      for (String name : parts.log().after(session, seen)) {
        String path = context.entry(name) + "/" + DatabaseLog.TRY;
        if (session.get(path).filter(node -> node.text().equals(context.self().id())).isPresent()) {
          DdlContext.refusal(session, List.of(Op.delete(path)));
        }
      }
    } catch (EngineException e) {
      DdlContext.LOG.log(System.Logger.Level.DEBUG, "its tries end with the session", e);
    }
  }

  private void work(Coordinator session) throws IOException {
    if (failure.isPresent()
        || begun
            .filter(known -> !known.ended() && known.sessionId() == session.sessionId())
            .isEmpty()) {
      begin(session);
    }
    Optional<Znode> log =
        session.read(List.of(Read.children(context.config().path()).watched(watch))).get(0);
    if (log.isEmpty()) {
      throw gone();
    }
    for (String name : DdlContext.entries(log.get().children())) {
      if (DatabaseLog.number(name) > seen) {
        stopping.check();
        if (!process(session, name)) {
          return;
        }
        seen = Math.max(seen, DatabaseLog.number(name));
        failures = 0;
        failure = Optional.empty();
        publishPointer();
      }
    }
  }

  private void publishPointer() {
    reached = seen < givenUp ? 0 : pointer;
    if (activation.filter(one -> pointer >= one.committed()).isPresent()) {
      sourcesOfMissingViews = Set.of();
    }
    progress.raise();
  }

  private EngineException gone() {
    reached = 0;
    begun = Optional.empty();
    sourcesOfMissingViews = Set.of();
    return EngineException.of(
        ErrorCode.DATABASE_REPLICATION_FAILED,
        "ZooKeeper no longer has the replica %s, so it was dropped or lost. Run SYSTEM"
            + " RESTORE DATABASE REPLICA %s to add it again, or DROP DATABASE to delete its tables",
        own,
        Identifiers.backQuoteIfNeeded(parts.database()));
  }

  /** Becomes active in a session, and finds out where the replica stands. */
  private void begin(Coordinator session) throws IOException {
    session.sync();
    List<Optional<Znode>> read =
        session.read(
            List.of(
                Read.data(own),
                Read.data(own + "/active"),
                Read.data(own + "/digest"),
                Read.data(own + "/" + DatabaseNodes.OWN)));
    Znode replica =
        read.get(0)
            .filter(node -> !node.text().equals(DatabaseNodes.DROPPED))
            .orElseThrow(this::gone);
    if (registration.isForeign(replica, read.get(1))) {
      reached = 0;
      throw EngineException.of(
          ErrorCode.REPLICA_ALREADY_EXISTS,
          "the replica %s belongs to another server, %s; give each server its own replica name",
          own,
          replica.text());
    }
    mustAnnounce |= registration.hasMoved(replica);
    registration.activate(session, replica, read.get(1));
    active = Optional.of(session);
    if (read.get(3).isEmpty()) {
      registration.takeOver(session);
    }
    pointer = registration.readPointer(session);
    Optional<DatabasePosition> position = DatabasePosition.read(parts.directory());
    List<DatabaseNodes.Member> members = parts.members().refresh(session);
    // No further than its shard: the replicas that are behind still run its ALTERs.
    long ofShard = Math.max(1, DatabaseNodes.shardPointer(members, parts.shard()));
    Optional<RestoredLog> copy =
        parts.progress().lost(session).map(lost -> new RestoredLog(parts, session, lost));
    copy.ifPresent(log -> log.markAfter(pointer > 0 ? pointer : ofShard));
    if (position.filter(last -> pointer < last.from()).isPresent()) {
      throw olderThan(position.get().from());
    }
    if (copy.isPresent() && position.isPresent() && !canResume(session, position.get())) {
      throw olderThan(position.get().to());
    }
    seen = pointer;
    parts.receipts().delete(receipt -> entryOf(receipt) < pointer);
    boolean differs =
        position.isEmpty()
            || pointer > position.get().to()
            || (parts.settings().checkConsistency()
                && pointer == position.get().to()
                && Stream.of(read.get(2), read.get(3))
                    .flatMap(Optional::stream)
                    .map(Znode::text)
                    .noneMatch(registration.namesDigest()::equals));
    boolean lost = pointer == 0 || pointer < parts.log().trimmed(session, members);
    long lastRun = position.filter(one -> !one.recovering()).map(DatabasePosition::to).orElse(0L);
    givenUp = pointer < lastRun && ranGivenUpEntry(session, lastRun) ? lastRun : 0;
    if (lost || differs || givenUp > 0) {
      reached = 0;
    }
    long committed = readCommitted(session);
    boolean recovering = position.filter(DatabasePosition::recovering).isPresent();
    if (lost || recovering || differs) {
      mustAnnounce |= pointer == 0;
      long entry = lost ? ofShard : recovering ? Math.max(pointer, position.get().to()) : pointer;
      if (copy.isPresent()) {
        recoverPast(session, entry, copy.get().closeAfter(pointer));
      } else {
        parts.progress().accept(session);
        recover(session, entry, HostStatus.OK);
      }
      restored = !lost && position.isEmpty() && read.get(3).isPresent() && pointer < committed;
    }
    parts.progress().accept(session);
    if (mustAnnounce) {
      parts.log().announce();
      parts.members().refresh(session);
      mustAnnounce = false;
    }
    begun = Optional.of(session);
    publishPointer();
  }

  /** Whether the last step can go on in a copy of ZooKeeper, as it would after a crash. */
  private boolean canResume(Coordinator session, DatabasePosition last) throws IOException {
    return last.to() <= pointer
        || (last.recovering() && last.to() <= nodes.maxPointer(session))
        || last.isWithinEntry(session, nodes, parts.receipts(), pointer);
  }

  private boolean ranGivenUpEntry(Coordinator session, long number) throws IOException {
    String name = DatabaseLog.name(number);
    return parts.receipts().any(receipt -> entryOf(receipt) == number)
        && session
            .read(List.of(Read.children(context.entry(name))))
            .get(0)
            .filter(
                node ->
                    Stream.of(DatabaseLog.TRY, DatabaseLog.OPEN, DatabaseLog.COMMITTED)
                        .noneMatch(node.children()::contains))
            .isPresent();
  }

  private EngineException olderThan(long entry) {
    reached = 0;
    return EngineException.of(
        ErrorCode.DATABASE_REPLICATION_FAILED,
        "ZooKeeper has gone back in time, as after a restore: this replica had run log entry"
            + " %d, but ZooKeeper says %d. Run SYSTEM RESTORE DATABASE REPLICA %s, which adopts"
            + " the older definitions and sets newer tables aside, in a database such as"
            + " …_broken_tables",
        entry,
        pointer,
        Identifiers.backQuoteIfNeeded(parts.database()));
  }

  /** The initiators of later entries see that this replica is active, and wait for it. */
  private long readCommitted(Coordinator session) {
    SessionLease lease = new SessionLease(session, context.time());
    List<Optional<Znode>> read =
        session.read(
            List.of(Read.data(own + "/active"), Read.data(nodes.of(DatabaseNodes.MAX_POINTER))));
    if (read.get(0).isEmpty()) {
      throw gone();
    }
    long committed = DatabaseNodes.number(read.get(1));
    if (pointer < committed) {
      sourcesOfMissingViews = parts.host().sourcesOfMissingViews(nodes.definitions(session));
    }
    activation = Optional.of(new Activation(lease, committed));
    progress.raise();
    return committed;
  }

  private static long entryOf(String receipt) {
    String entry = receipt.split("\\.", 2)[0];
    return DdlContext.entries(List.of(entry)).isEmpty() ? 0 : DatabaseLog.number(entry);
  }

  private void advanced(long entry) {
    pointer = entry;
    restored = false;
    registration.advanced();
    seen = Math.max(seen, entry);
    // A copy of ZooKeeper in which only the last entry is still due then needs no operator.
    parts.receipts().delete(receipt -> entryOf(receipt) <= seen && entryOf(receipt) != entry);
  }

  /**
   * Makes the tables what they were after an entry, or a later one if the log is too short.
   *
   * @param status of that entry on this replica
   */
  private void recover(Coordinator session, long entry, HostStatus status) throws IOException {
    reached = 0;
    long millis =
        session.get(context.entry(DatabaseLog.name(entry))).map(Znode::createdMillis).orElse(0L);
    parts.progress().advance(session, millis);
    long noted = new RowChanges(nodes).lastRun(session, parts.directory());
    recover(
        session, entry, lastRun(noted), noted, number -> number == entry ? status : HostStatus.OK);
    parts.progress().advance(session, millis);
  }

  /**
   * A recovery in a copy of ZooKeeper, which passes the entries that must not run again.
   *
   * @param begun the last of them; higher numbers now belong to other entries
   */
  private void recoverPast(Coordinator session, long entry, long begun) throws IOException {
    reached = 0;
    long noted = Math.min(begun, new RowChanges(nodes).lastRun(session, parts.directory()));
    recover(
        session,
        Math.max(entry, begun),
        Math.max(noted, lastRun(noted)),
        noted,
        number -> number <= begun ? HostStatus.of(QueueProgress.inDoubt()) : HostStatus.OK);
  }

  /**
   * @param run the plain tables have all changes up to this entry
   * @param noted they may have those up to this one
   */
  private void recover(
      Coordinator session, long entry, long run, long noted, LongFunction<HostStatus> status)
      throws IOException {
    DatabaseLog.Snapshot snapshot = parts.log().snapshot(session, entry);
    DdlContext.LOG.log(
        pointer == 0 ? System.Logger.Level.INFO : System.Logger.Level.WARNING,
        "database {0} takes the definitions of entry {1} from ZooKeeper; it had run entry {2}",
        parts.database(),
        Long.toString(snapshot.entry()),
        Long.toString(pointer));
    RowChanges changes = new RowChanges(nodes);
    new DatabasePosition(Math.min(pointer, run), snapshot.entry(), true).write(parts.directory());
    parts.receipts().delete(receipt -> true); // the recovery takes their effects back
    givenUp = 0;
    Set<StoredDefinition> newest = new HashSet<>(snapshot.newest());
    Set<UUID> stale = new HashSet<>(changes.between(session, run, snapshot.entry()));
    stale.addAll(changes.between(session, snapshot.entry(), noted)); // these entries will run again
    parts
        .host()
        .recover(snapshot.tables(), table -> !newest.contains(table), stale, snapshot.entry());
    changes.noteRun(session, parts.directory(), snapshot.entry());
    long from =
        pointer > 0
            ? pointer
            : parts.members().self().map(DatabaseNodes.Member::createdAt).orElse(0L);
    List<List<Op>> statuses =
        parts.log().after(session, from).stream()
            .filter(name -> DatabaseLog.number(name) <= snapshot.entry())
            .map(name -> registration.status(name, status.apply(DatabaseLog.number(name))))
            .toList();
    if (!statuses.isEmpty()) {
      session.pipeline(statuses).forEach(DdlContext::answered);
    }
    registration.advance(session, snapshot.entry());
    advanced(snapshot.entry());
    new DatabasePosition(pointer, pointer, false).write(parts.directory());
  }

  /**
   * The error that stops the log, if a recovery to an entry would take the rows from a table's
   * name. Only an operator may decide that.
   */
  private Optional<EngineException> lossOfRows(Coordinator session, long entry, String why) {
    DatabaseLog.Snapshot snapshot = parts.log().snapshot(session, entry);
    return parts
        .host()
        .emptiedBy(
            snapshot.tables(), new RowChanges(nodes).between(session, pointer, snapshot.entry()))
        .map(
            table ->
                EngineException.of(
                    ErrorCode.DATABASE_REPLICATION_FAILED,
                    "this server cannot apply a statement of the database's log to table %s, so later"
                        + " statements wait. No rows are lost. To go on, run SYSTEM"
                        + " RESTORE DATABASE REPLICA %s on this server. That moves the table with its rows to"
                        + " %s_broken_tables, and an empty table takes its name. Correct the rows"
                        + " and the definition in the moved table, then bring the rows back with"
                        + " ATTACH PARTITION ALL FROM, or with INSERT SELECT if the key is unique."
                        + " %s",
                    table.text(),
                    Identifiers.backQuoteIfNeeded(parts.database()),
                    parts.database(),
                    why));
  }

  /**
   * The entry up to which the plain tables have all changes. The pointer is too low after a second
   * join, and too high for a directory from a snapshot.
   */
  private long lastRun(long noted) throws IOException {
    long onDisk =
        DatabasePosition.read(parts.directory())
            .map(last -> last.recovering() ? last.from() : last.to())
            .orElse(pointer);
    return pointer == 0 ? noted : Math.min(pointer, Math.max(noted, onDisk));
  }

  /** Returns false if the entry waits for another replica; a watch then wakes the worker. */
  private boolean process(Coordinator session, String name) throws IOException {
    long number = DatabaseLog.number(name);
    String path = context.entry(name);
    for (boolean watching = false; ; ) {
      stopping.check();
      Read list = Read.children(path);
      List<Read> reads =
          new ArrayList<>(
              List.of(
                  watching ? list.watched(watch) : list,
                  Read.data(path),
                  Read.data(path + "/" + DatabaseLog.TRY),
                  Read.data(path + "/" + DatabaseLog.BEFORE)));
      reads.addAll(parts.log().limits()); // last, so that a half deleted entry is not believed
      List<Optional<Znode>> read = session.read(reads);
      List<String> children = DdlContext.children(read.get(0));
      if (DatabaseLog.trimmed(read.subList(4, 7), parts.members().known()) > seen
          || read.get(1).isEmpty()) {
        recover(
            session,
            Math.max(
                pointer,
                DatabaseNodes.shardPointer(parts.members().refresh(session), parts.shard())),
            HostStatus.OK);
        if (number <= seen || read.get(1).isEmpty()) {
          return true;
        }
        continue;
      }
      Znode node = read.get(1).get();
      Optional<Znode> holder = read.get(2);
      if (children.contains(DatabaseLog.COMMITTED)) {
        follow(
            session,
            name,
            node,
            children,
            read.get(3).map(before -> before.data().length > 0).orElse(true));
        return true;
      }
      if (!children.contains(DatabaseLog.TRY) && !children.contains(DatabaseLog.OPEN)) {
        if (parts.receipts().any(receipt -> entryOf(receipt) == number)) {
          reached = 0;
          Optional<EngineException> loss =
              lossOfRows(session, pointer, "Entry " + name + " ran here, and was then given up");
          if (loss.isPresent()) {
            throw loss.get();
          }
          recover(session, pointer, HostStatus.OK);
        }
        return true;
      }
      if (holder.isPresent() != children.contains(DatabaseLog.TRY)) {
        continue;
      }
      boolean mine = holder.filter(one -> one.text().equals(context.self().id())).isPresent();
      if (mine && holder.get().ephemeralOwner() == session.sessionId()) {
        if (decide(session, name, node, children)) {
          return true;
        }
      } else if (holder.isEmpty()) {
        DdlContext.refusal(
            session,
            List.of(
                Op.check(path + "/" + DatabaseLog.OPEN, Op.ANY),
                Op.create(
                    Op.Kind.CREATE_EPHEMERAL, path + "/" + DatabaseLog.TRY, context.self().id())));
      } else if (mine || overdue(name, holder.get())) {
        DdlContext.refusal(session, List.of(Op.delete(path + "/" + DatabaseLog.TRY)));
      } else if (watching) {
        return false;
      } else {
        watching = true;
      }
    }
  }

  private boolean overdue(String name, Znode holder) {
    String id = name + " " + holder.createdZxid();
    if (!id.equals(awaitedTry)) {
      awaitedTry = id;
      awaitedSinceNanos = context.time().monotonicNanos();
    }
    Duration left =
        parts
            .settings()
            .commitTimeout()
            .minusNanos(context.time().monotonicNanos() - awaitedSinceNanos);
    if (left.isNegative() || left.isZero()) {
      return true;
    }
    working.wakeIn(left);
    return false;
  }

  /** Notes that an entry is about to change tables. */
  private DatabaseTask begin(Coordinator session, String name, Znode node, DatabaseTask task)
      throws IOException {
    running = Optional.of(task);
    if (task.mayAwaitMutation()) {
      checkingSession.wakeIn(SESSION_CHECK);
    }
    stopping.check();
    new DatabasePosition(pointer, DatabaseLog.number(name), false).write(parts.directory());
    parts.progress().advance(session, node.createdMillis());
    return task;
  }

  private boolean decide(Coordinator session, String name, Znode node, List<String> children)
      throws IOException {
    DatabaseTask task;
    try {
      task = new DatabaseTask(parts, name, node, children);
    } catch (EngineException e) {
      DatabaseTask.giveUp(session, context.entry(name), children, e);
      return false;
    }
    if (!begin(session, name, node, task)
        .decide(session, status -> registration.report(name, status))) {
      return false;
    }
    advanced(DatabaseLog.number(name));
    parts.progress().advance(session, node.createdMillis());
    parts.log().trim(session);
    return true;
  }

  /**
   * Runs a committed entry.
   *
   * @param defines whether it has changed definitions
   */
  private void follow(
      Coordinator session, String name, Znode node, List<String> children, boolean defines)
      throws IOException {
    long number = DatabaseLog.number(name);
    DatabaseTask.Outcome outcome;
    Optional<DatabaseTask> task = Optional.empty();
    try {
      if (DdlEntry.parse(node.data()).query().isEmpty()) {
        parts.members().refresh(session);
        return;
      }
      task = Optional.of(new DatabaseTask(parts, name, node, children));
      String active = context.entry(name) + "/active/" + context.self().id();
      DdlContext.refusal(session, List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, active, "")));
      try {
        outcome = begin(session, name, node, task.get()).run(session);
      } finally {
        session.multi(List.of(Op.delete(active)));
      }
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (task.isPresent() || e.code().kind() == ErrorCode.Kind.COORDINATION) {
        throw e;
      }
      new DatabasePosition(pointer, number, false).write(parts.directory());
      outcome = new DatabaseTask.Outcome(HostStatus.of(e), Optional.of(e), false);
    }
    if (outcome.failedWithoutEffect()) {
      EngineException error = outcome.error().orElseThrow().within("entry " + name);
      boolean alters = task.filter(one -> one.altersDefinition(defines)).isPresent();
      // Some conversions report a value that they cannot read as damaged data.
      boolean unreadable = alters && error.code().kind() == ErrorCode.Kind.CORRUPTION;
      if (task.isPresent() && !DatabaseTask.isRefusal(error) && !unreadable) {
        throw error;
      }
      if (defines) {
        refusals = refusedEntry == number ? refusals + 1 : 1;
        refusedEntry = number;
        // A replica that came after a table was detached does not have it.
        boolean missing = error.code() == ErrorCode.UNKNOWN_TABLE;
        // Attempts keep all inserts out, while a spool that is set aside goes on sending.
        long attempts =
            error.code() == ErrorCode.TABLE_WAS_NOT_DROPPED ? 1 : parts.settings().retries();
        if (!restored) {
          EngineException shown = alters ? withoutValues(name, error) : error;
          if (!missing && (parts.settings().retries() == 0 || refusals < attempts)) {
            throw new Refusal(shown);
          }
          requireRowsKept(session, name, error, shown);
        }
        skip(session, name, task, outcome);
        recover(session, number, missing ? HostStatus.OK : outcome.status());
        return;
      }
      skip(session, name, task, outcome);
    }
    outcome
        .error()
        .ifPresent(
            e ->
                DdlContext.LOG.log(
                    System.Logger.Level.WARNING,
                    "{0} of database {1} failed: {2}",
                    name,
                    parts.database(),
                    e.getMessage()));
    // After a restored pointer or an interrupted recovery, the status may be there already.
    if (DdlContext.refusal(session, registration.report(name, outcome.status())).isPresent()) {
      registration.advance(session, number);
    }
    advanced(number);
    parts.progress().advance(session, node.createdMillis());
  }

  private static void skip(
      Coordinator session, String name, Optional<DatabaseTask> task, DatabaseTask.Outcome outcome)
      throws IOException {
    if (task.isPresent() && !task.get().skip(session, outcome.status())) {
      throw new Refusal(
          EngineException.of(
              ErrorCode.UNFINISHED,
              "entry %s of the database's log has failed on this replica, and cannot be"
                  + " skipped, because another replica has just run it; this replica retries it",
              name));
    }
  }

  /** Logs a refusal that may quote a row, and returns the error that every user may see. */
  private EngineException withoutValues(String name, EngineException refusal) {
    DdlContext.LOG.log(
        refusals == 1 ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
        "database {0} refuses {1}",
        parts.database(),
        refusal.getMessage());
    return EngineException.of(
        refusal.code(),
        "entry %s: its ALTER fails with %s, and the server has logged why",
        name,
        refusal.code());
  }

  /**
   * Stays at a refused entry, and tells its client, unless a recovery leaves all rows in place.
   *
   * @param shown the refusal for other clients
   */
  private void requireRowsKept(
      Coordinator session, String name, EngineException refusal, EngineException shown) {
    Optional<EngineException> loss =
        lossOfRows(
            session,
            DatabaseLog.number(name),
            "Before the restore, only KILL MUTATION can remove a cause; other advice applies to the moved table. This server refuses ");
    if (loss.isPresent()) {
      String advice = loss.get().getMessage();
      HostStatus status =
          HostStatus.of(new EngineException(refusal.code(), advice + refusal.getMessage()));
      DdlContext.refusal(session, registration.status(name, status));
      throw new EngineException(loss.get().code(), advice + shown.getMessage());
    }
  }

  /** Cancels the running entry, waits for it, and marks the replica as offline. */
  void stop() {
    stopping.cancel("the replica of the database is stopping");
    running.ifPresent(DatabaseTask::cancel);
    progress.raise();
    progress.await(STOP_LIMIT, () -> busy.get() == 0);
    active
        .filter(session -> !session.ended())
        .ifPresent(
            session -> {
              releaseTries(session);
              session.multi(List.of(Op.delete(own + "/active")));
            });
  }
}
