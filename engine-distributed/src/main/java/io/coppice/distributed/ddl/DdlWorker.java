package io.coppice.distributed.ddl;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.statement.TableName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Watches the queue and runs this host's entries. Thread-safe. */
final class DdlWorker {
  private static final Duration STOP_LIMIT = Duration.ofMinutes(10);
  private static final Duration RECHECK = Duration.ofSeconds(1);

  /** How long an insert into plain tables waits for ZooKeeper, before it goes on without. */
  private static final Duration RENEWAL_LIMIT = Duration.ofSeconds(1);

  private final DdlContext context;
  private final DdlHost host;
  private final Receipts receipts;
  private final RestoredQueue restored;
  private final OfflineInserts offline;
  private final DdlCleaner cleaner;
  private final EntrySummaries summaries;
  private final Duty scanning;
  private final Duty rechecking;
  private final Duty renewing;
  private final Runnable watch;
  private final Signal idle;

  // Used by one scan at a time.
  private final Set<String> seen = new HashSet<>();
  private volatile Optional<Coordinator> registered = Optional.empty();
  private int failures;

  /** The entries that this host has not finished, oldest first. */
  @GuardedBy("this")
  private final Map<String, Pending> pending = new TreeMap<>(DdlContext.ORDER);

  @GuardedBy("this")
  private boolean stopped;

  /** Scans and tasks that are running. */
  @GuardedBy("this")
  private int busy;

  private volatile Optional<EngineException> refusal = Optional.empty();

  /** The session in which the queue was read last. */
  private volatile Optional<SessionLease> scanned = Optional.empty();

  /** The pending entries whose initiators may not have waited for this host. */
  private volatile List<Pending> missed = List.of();

  private final AtomicLong scansBegun = new AtomicLong();
  private volatile long scansEnded;
  private volatile Optional<EngineException> scanFailure = Optional.empty();

  private static final class Pending {
    final DdlTask task;
    final Scope scope;
    boolean started;
    volatile boolean missed;

    Pending(DdlTask task) {
      this.task = task;
      this.scope = task.scope();
    }

    boolean harms(Collection<TableName> tables) {
      return scope.names(tables) && task.harmsLaterRows();
    }
  }

  DdlWorker(
      DdlContext context,
      DdlHost host,
      Receipts receipts,
      RestoredQueue restored,
      OfflineInserts offline,
      DdlCleaner cleaner) {
    this.offline = offline;
    this.context = context;
    this.host = host;
    this.receipts = receipts;
    this.restored = restored;
    this.cleaner = cleaner;
    this.summaries = new EntrySummaries(context, host);
    this.scanning =
        new Duty(context.scheduler(), context.time(), Scheduler.Lane.COORDINATION, this::scan);
    this.rechecking =
        new Duty(context.scheduler(), context.time(), Scheduler.Lane.COORDINATION, this::startDue);
    this.renewing =
        new Duty(context.scheduler(), context.time(), Scheduler.Lane.COORDINATION, this::renew);
    this.watch = scanning::wake;
    this.idle = context.scheduler().signal();
  }

  /**
   * Registers this host if ZooKeeper answers, and starts watching.
   *
   * @throws EngineException REPLICA_IS_ALREADY_ACTIVE if another server has this host's id
   */
  void start() {
    try {
      Coordinator session = context.ensemble().session();
      register(session);
      restored.check(session);
    } catch (EngineException e) {
      requireAccepted();
      DdlContext.LOG.log(System.Logger.Level.DEBUG, "registering is retried", e);
    }
    scanning.wake();
  }

  /** Throws if the worker has stopped because another server has this host's id. */
  void requireAccepted() {
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }

  private String activePath() {
    return context.host(context.self()) + "/active";
  }

  private void register(Coordinator session) {
    context.createRoots(session);
    String id = context.serverId().toString();
    Optional<Znode> active = session.get(activePath());
    if (active.filter(node -> !node.text().equals(id)).isPresent()) {
      refusal =
          Optional.of(
              EngineException.of(
                  ErrorCode.REPLICA_IS_ALREADY_ACTIVE,
                  "another server is active as %s in %s; give each server its own host_name or"
                      + " port. If this server replaces the other one, restart this server when the other one's ZooKeeper session has"
                      + " expired",
                  context.self(),
                  context.config().replicasPath()));
      throw refusal.get();
    }
    List<Op> ops = new ArrayList<>();
    active.ifPresent(stale -> ops.add(Op.delete(activePath())));
    ops.add(Op.create(Op.Kind.CREATE_EPHEMERAL, activePath(), id));
    DdlContext.refusal(session, ops)
        .ifPresent(
            refused -> {
              throw DdlContext.unexpected("create " + activePath(), refused);
            });
    seen.clear();
    registered = Optional.of(session);
  }

  private void scan() {
    synchronized (this) {
      if (stopped || refusal.isPresent()) {
        return;
      }
      busy++;
    }
    long number = scansBegun.incrementAndGet();
    try {
      Coordinator session = context.ensemble().session();
      if (registered
          .filter(known -> !known.ended() && known.sessionId() == session.sessionId())
          .isEmpty()) {
        register(session);
      }
      restored.check(session);
      read(session);
      failures = 0;
      scanFailure = Optional.empty();
    } catch (EngineException e) {
      scanFailure = Optional.of(e);
      DdlContext.LOG.log(
          refusal.isPresent()
              ? System.Logger.Level.ERROR
              : failures == 0 ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
          "the DDL queue cannot be read: {0}",
          e.getMessage());
      scanning.wakeIn(DdlContext.BACKOFF.after(++failures));
    } finally {
      scansEnded = number;
      ended(Optional.empty());
    }
  }

  private void read(Coordinator session) {
    Optional<Znode> queue =
        session.read(List.of(Read.children(context.config().path()).watched(watch))).get(0);
    if (queue.isEmpty()) {
      registered = Optional.empty();
      throw EngineException.of(
          ErrorCode.KEEPER_EXCEPTION,
          "the queue of ON CLUSTER statements, %s, was deleted from ZooKeeper. This"
              + " server creates the queue again, but the statements in it are lost. Repeat each of them"
              + " only on the hosts that have not run it",
          context.config().path());
    }
    List<String> names = DdlContext.entries(queue.get().children());
    boolean first = seen.isEmpty();
    seen.retainAll(new HashSet<>(names));
    List<String> fresh = names.stream().filter(name -> !seen.contains(name)).toList();
    List<Pending> found = unfinished(session, fresh);
    seen.addAll(fresh);
    List<DdlTask> unfinished;
    synchronized (this) {
      for (Pending one : found) {
        Pending known = pending.putIfAbsent(one.task.name(), one);
        if (known != null && !known.task.hasEntryOf(one.task)) {
          known.task.cancel();
          pending.put(one.task.name(), one);
        }
      }
      if (scanned.filter(lease -> lease.isOf(session)).isEmpty()) {
        pending.values().forEach(one -> one.missed = true);
        missed = List.copyOf(pending.values());
        scanned = Optional.of(new SessionLease(session, context.time()));
      }
      unfinished = first ? pending.values().stream().map(one -> one.task).toList() : List.of();
    }
    if (first && restored.progress().isStored()) {
      receipts.delete(receipt -> unfinished.stream().noneMatch(task -> task.owns(receipt)));
    }
    cleaner.queueHas(names.size());
  }

  /** Those of some entries that name this host, and have no status of it. */
  private List<Pending> unfinished(Coordinator session, List<String> names) {
    if (names.isEmpty()) {
      return List.of();
    }
    List<Read> reads = new ArrayList<>(List.of(Read.data(context.config().path())));
    names.forEach(
        name -> reads.add(Read.data(context.entry(name) + "/finished/" + context.self().id())));
    List<Optional<Znode>> nodes = DdlContext.readAll(session, reads);
    List<String> open =
        IntStream.range(0, names.size())
            .filter(i -> nodes.get(i + 1).isEmpty())
            .mapToObj(names::get)
            .toList();
    Iterator<Optional<Znode>> entries = summaries.read(session, nodes.get(0), open).iterator();
    List<Pending> found = new ArrayList<>();
    for (String name : open) {
      entries
          .next()
          .filter(context::isForThisHost)
          .ifPresent(
              entry ->
                  found.add(
                      new Pending(
                          new DdlTask(context, host, receipts, restored, name, entry, session))));
    }
    return found;
  }

  /** Notes the end of a scan or task. */
  private void ended(Optional<DdlTask> task) {
    synchronized (this) {
      busy--;
      task.ifPresent(done -> pending.values().removeIf(one -> one.task.equals(done)));
    }
    startDue();
  }

  /** Starts the entries that nothing holds up any more. One that waits takes no thread. */
  private void startDue() {
    List<DdlTask> starting = new ArrayList<>();
    synchronized (this) {
      long free =
          context.config().poolSize()
              - pending.values().stream().filter(one -> one.started).count();
      Scope earlier = new Scope(new HashSet<>(), new HashSet<>());
      for (Pending one : pending.values()) {
        boolean hasSlot =
            free > 0 || one.scope.equals(Scope.NOTHING) && free > -DdlNode.EXTRA_SLOTS;
        if (!stopped && !one.started && hasSlot && !one.scope.conflicts(earlier)) {
          if (obstacle(one).isPresent()) {
            one.missed = true; // its initiator may give up waiting
            rechecking.wakeIn(RECHECK);
          } else {
            one.started = true;
            free--;
            busy++;
            starting.add(one.task);
          }
        }
        earlier.shared().addAll(one.scope.shared());
        earlier.exclusive().addAll(one.scope.exclusive());
      }
      missed = pending.values().stream().filter(one -> one.missed).toList();
      if (hasLease() && !offline.tables().isEmpty()) {
        try {
          offline.removeIf(table -> missed.stream().noneMatch(one -> one.harms(List.of(table))));
        } catch (EngineException e) {
          DdlContext.LOG.log(
              System.Logger.Level.WARNING,
              "can''t forget the inserts without ZooKeeper: {0}",
              e.getMessage());
        }
      }
    }
    starting.forEach(
        next -> context.scheduler().execute(Scheduler.Lane.MERGE, Duration.ZERO, () -> run(next)));
    idle.raise();
  }

  private boolean isLive() {
    return scanned.filter(lease -> !lease.ended()).isPresent();
  }

  private boolean hasLease() {
    return scanned.filter(SessionLease::valid).isPresent();
  }

  private void renew() {
    if (scansNoMore()) {
      return;
    }
    try {
      scanned.ifPresent(SessionLease::renew);
    } catch (EngineException e) {
      DdlContext.LOG.log(System.Logger.Level.DEBUG, "the session cannot be confirmed", e);
    }
    startDue();
    if (!isLive()) {
      scanning.wake();
    } else if (!hasLease() && !offline.tables().isEmpty()) {
      renewing.wakeIn(RECHECK);
    }
  }

  private Optional<String> obstacle(Pending entry) {
    return offline.tables().stream()
        .filter(table -> entry.missed && entry.harms(List.of(table)))
        .findFirst()
        .map(
            table ->
                ("table %s has accepted rows while this server had no ZooKeeper, and the missed"
                        + " ON CLUSTER statement could delete them. Copy the rows that you need, then run"
                        + " SYSTEM ACKNOWLEDGE LOST ROWS %<s")
                    .formatted(table.text()))
        .or(entry.task::obstacle);
  }

  /** See {@link DdlNode#admitRows}. */
  void admitRows(Supplier<List<TableName>> plain, Duration limit) {
    if (hasLease() && missed.isEmpty()) {
      return;
    }
    List<TableName> tables = plain.get();
    if (tables.isEmpty()) {
      return;
    }
    awaitLease(tables);
    synchronized (this) {
      if (!hasLease()) {
        List<Pending> known =
            pending.values().stream()
                .filter(one -> one.harms(tables) && one.task.holdsInserts())
                .toList();
        known.forEach(one -> one.missed = true);
        missed = pending.values().stream().filter(one -> one.missed).toList();
        if (known.isEmpty()) {
          offline.add(tables);
        }
      }
    }
    awaitCaughtUp(tables, false, limit);
  }

  /** See {@link DdlNode#noteRows}. */
  void noteRows(Supplier<List<TableName>> plain) {
    List<TableName> tables = hasLease() || scansNoMore() ? List.of() : plain.get();
    if (!tables.isEmpty()) {
      awaitLease(tables);
      synchronized (this) {
        if (!hasLease()) {
          offline.add(tables);
        }
      }
    }
  }

  private void awaitLease(List<TableName> tables) {
    if (isLive() && !hasLease()) {
      renewing.wake();
      Cancellation.current()
          .await(
              idle,
              RENEWAL_LIMIT,
              () -> hasLease() || !isLive() || offline.tables().containsAll(tables));
    }
  }

  synchronized boolean giveUpOfflineRows(TableName table) {
    return offline.removeIf(table::equals);
  }

  /** The first missed entry of some scopes that is still to take effect, in words. */
  Optional<String> lag(Predicate<Scope> concerned) {
    return missed.stream()
        .filter(one -> concerned.test(one.scope) && one.task.holdsInserts())
        .findFirst()
        .map(
            one ->
                "this server has yet to run the ON CLUSTER statement "
                    + one.task.name()
                    + obstacle(one).map(why -> ", which waits: " + why).orElse(""));
  }

  /** See {@link DdlNode#awaitCaughtUp}. */
  void awaitCaughtUp(Collection<TableName> tables, boolean needsZooKeeper, Duration limit) {
    if (needsZooKeeper ? scanned.filter(SessionLease::renew).isEmpty() : scansEnded == 0) {
      awaitScan(needsZooKeeper, limit);
    }
    Predicate<Scope> concerned = scope -> scope.names(tables);
    long endNanos = context.time().monotonicNanos() + limit.toNanos();
    for (Optional<String> lag = lag(concerned); lag.isPresent(); lag = lag(concerned)) {
      if (context.time().monotonicNanos() - endNanos >= 0) {
        throw EngineException.of(
            ErrorCode.TABLE_IS_READ_ONLY, "%s; try again, or use another server", lag.get());
      }
      Cancellation.current().await(idle, RECHECK, () -> lag(concerned).isEmpty());
    }
  }

  /** Waits until the queue is read in a live session, or an attempt at that has failed. */
  private void awaitScan(boolean needsZooKeeper, Duration limit) {
    long before = needsZooKeeper ? scansBegun.get() : 0;
    BooleanSupplier live = this::isLive;
    scanning.wake();
    Cancellation.current()
        .await(idle, limit, () -> live.getAsBoolean() || scansEnded > before || scansNoMore());
    Optional<EngineException> outage = scanFailure.filter(DdlContext::isConnectionError);
    if (needsZooKeeper && !live.getAsBoolean() && outage.isPresent()) {
      throw new EngineException(
          ErrorCode.TABLE_IS_READ_ONLY,
          "the table is read-only for now: "
              + outage.get().getMessage()
              + "; try again when this server reaches ZooKeeper",
          outage.get());
    }
  }

  private synchronized boolean scansNoMore() {
    return stopped || refusal.isPresent();
  }

  private void run(DdlTask task) {
    try {
      task.run();
    } finally {
      ended(Optional.of(task));
    }
  }

  private synchronized boolean isIdle() {
    return busy == 0;
  }

  /** Cancels the running statements, waits for them, and marks this host as offline. */
  void stop() {
    List<DdlTask> tasks;
    synchronized (this) {
      stopped = true;
      tasks = pending.values().stream().map(one -> one.task).toList();
    }
    tasks.forEach(DdlTask::cancel);
    idle.await(STOP_LIMIT, this::isIdle);
    registered
        .filter(session -> !session.ended())
        .ifPresent(session -> session.multi(List.of(Op.delete(activePath()))));
  }
}
