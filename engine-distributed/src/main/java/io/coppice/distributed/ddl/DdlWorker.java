package io.coppice.distributed.ddl;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Watches the queue and runs this host's entries. Thread-safe. */
final class DdlWorker {
  private static final Duration STOP_LIMIT = Duration.ofMinutes(10);

  private final DdlContext context;
  private final DdlHost host;
  private final Receipts receipts;
  private final DdlCleaner cleaner;
  private final Duty scanning;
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

  private static final class Pending {
    final DdlTask task;
    final Scope scope;
    boolean started;

    Pending(DdlTask task) {
      this.task = task;
      this.scope = task.scope();
    }
  }

  DdlWorker(DdlContext context, DdlHost host, Receipts receipts, DdlCleaner cleaner) {
    this.context = context;
    this.host = host;
    this.receipts = receipts;
    this.cleaner = cleaner;
    this.scanning =
        new Duty(context.scheduler(), context.time(), Scheduler.Lane.COORDINATION, this::scan);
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
      register(context.ensemble().session());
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
                  "another server is active as %s in %s; give each server its own host_name or port. If this one replaces it, restart when its ZooKeeper session has expired",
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
    try {
      Coordinator session = context.ensemble().session();
      if (registered.filter(known -> known.sessionId() == session.sessionId()).isEmpty()) {
        register(session);
      }
      read(session);
      failures = 0;
    } catch (EngineException e) {
      DdlContext.LOG.log(
          refusal.isPresent()
              ? System.Logger.Level.ERROR
              : failures == 0 ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
          "the DDL queue cannot be read: {0}",
          e.getMessage());
      scanning.wakeIn(DdlContext.backOff(++failures));
    } finally {
      ended(Optional.empty());
    }
  }

  private void read(Coordinator session) {
    Optional<Znode> queue =
        session.read(List.of(Read.children(context.config().path()).watched(watch))).get(0);
    if (queue.isEmpty()) {
      registered = Optional.empty();
      throw EngineException.of(
          ErrorCode.KEEPER_EXCEPTION, "%s was deleted", context.config().path());
    }
    List<String> names = DdlContext.entries(queue.get().children());
    boolean first = seen.isEmpty();
    seen.retainAll(new HashSet<>(names));
    List<String> fresh = names.stream().filter(name -> !seen.contains(name)).toList();
    List<Read> reads = new ArrayList<>();
    for (String name : fresh) {
      reads.add(Read.data(context.entry(name)));
      reads.add(Read.data(context.entry(name) + "/finished/" + context.self().id()));
    }
    Iterator<Optional<Znode>> nodes = DdlContext.readAll(session, reads).iterator();
    List<Pending> found = new ArrayList<>();
    for (String name : fresh) {
      Optional<Znode> entry = nodes.next().filter(this::isForThisHost);
      if (nodes.next().isEmpty() && entry.isPresent()) {
        found.add(new Pending(new DdlTask(context, host, receipts, name, entry.get())));
      }
    }
    seen.addAll(fresh);
    List<DdlTask> unfinished;
    synchronized (this) {
      found.forEach(one -> pending.putIfAbsent(one.task.name(), one));
      unfinished = first ? pending.values().stream().map(one -> one.task).toList() : List.of();
    }
    if (first) {
      receipts.delete(receipt -> unfinished.stream().noneMatch(task -> task.owns(receipt)));
    }
    cleaner.queueHas(names.size());
  }

  /** An entry without a readable host list is answered by every host, with its error. */
  private boolean isForThisHost(Znode entry) {
    return DdlEntry.hosts(entry.data()).map(hosts -> hosts.contains(context.self())).orElse(true);
  }

  /** Notes the end of a scan or task, and starts the entries that nothing holds up any more. */
  private void ended(Optional<DdlTask> task) {
    List<DdlTask> starting = new ArrayList<>();
    synchronized (this) {
      busy--;
      task.ifPresent(done -> pending.remove(done.name()));
      long free =
          context.config().poolSize()
              - pending.values().stream().filter(one -> one.started).count();
      Scope earlier = new Scope(new HashSet<>(), new HashSet<>());
      for (Pending one : pending.values()) {
        boolean hasSlot =
            free > 0 || one.scope.equals(Scope.NOTHING) && free > -DdlNode.EXTRA_SLOTS;
        if (!stopped && !one.started && hasSlot && !one.scope.conflicts(earlier)) {
          one.started = true;
          free--;
          busy++;
          starting.add(one.task);
        }
        earlier.shared().addAll(one.scope.shared());
        earlier.exclusive().addAll(one.scope.exclusive());
      }
    }
    starting.forEach(
        next -> context.scheduler().execute(Scheduler.Lane.MERGE, Duration.ZERO, () -> run(next)));
    idle.raise();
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
