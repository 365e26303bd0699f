package io.coppice.coordination.sim;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.tree.ZnodeTree;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * A coordination service in memory. Each process {@link #connect}s to it, by a way that may have
 * faults. Thread-safe; deterministic when its callers are.
 */
public final class SimKeeper {
  /** The owner of what {@link #apply} makes. */
  private static final long OPERATOR = 1;

  private final TimeSource time;
  private final BiConsumer<Duration, Runnable> timer;

  /** Guards the tree, and all that changes in sessions and ensembles. */
  private final ReentrantLock lock = new ReentrantLock();

  private ZnodeTree tree = new ZnodeTree();
  private final List<SimSession> sessions = new ArrayList<>();
  private final List<Runnable> whenUnlocked = new ArrayList<>();
  private final List<Observer> observers = new CopyOnWriteArrayList<>();
  private long lastSessionId = OPERATOR;
  private volatile boolean available = true;

  /** Sees every transaction that arrives, in order. It may read the keeper and must not wait. */
  public interface Observer {
    /** A transaction was committed or refused. */
    void applied(long sessionId, List<Op> ops, MultiResult result);
  }

  /**
   * For ordinary threads: what would happen later happens at once, in the thread that caused it.
   */
  public SimKeeper(TimeSource time) {
    this(time, (delay, action) -> action.run());
  }

  /** For a simulation, whose {@code timer} runs an action after a delay. Actions do not wait. */
  public SimKeeper(TimeSource time, BiConsumer<Duration, Runnable> timer) {
    this.time = time;
    this.timer = timer;
  }

  /** The way of one more process, with no faults but those that it is told. */
  public SimEnsemble connect() {
    return connect(FaultPlan.NONE);
  }

  /** The way of one more process. */
  public SimEnsemble connect(FaultPlan plan) {
    return new SimEnsemble(this, plan);
  }

  /** Begins or ends an outage, in which all sessions are lost and none begins. */
  public void setAvailable(boolean now) {
    change(
        () -> {
          available = now;
          if (!now) {
            List.copyOf(sessions).forEach(SimSession::giveUp);
          }
        });
  }

  /** A copy of the znodes as they are now. */
  public ZnodeTree copy() {
    return locked(() -> tree.copy());
  }

  /** Puts a copy back, without its ephemeral nodes. There must be no sessions. */
  public void restore(ZnodeTree copy) {
    change(
        () -> {
          Check.argument(sessions.isEmpty(), "sessions have not expired yet");
          tree = copy.copy();
          for (long session = OPERATOR + 1; session <= lastSessionId; session++) {
            tree.apply(tree.endOf(session), session, time.wallMillis(), changed -> {});
          }
        });
  }

  /** Adds an observer. */
  public void observe(Observer observer) {
    observers.add(observer);
  }

  /** A node as it is now, without session, delay or fault. */
  public Optional<Znode> get(String path) {
    return locked(() -> tree.read(Read.data(path)));
  }

  /** The names below a node now, sorted; none if it is not there. */
  public List<String> children(String path) {
    return locked(() -> tree.read(Read.children(path))).map(Znode::children).orElse(List.of());
  }

  /** The paths of all nodes now, sorted. */
  public List<String> paths() {
    return locked(tree::paths);
  }

  /** Carries a transaction out now, as an operator would by hand. */
  public MultiResult apply(Op... ops) {
    return locked(() -> commit(OPERATOR, List.of(ops)));
  }

  boolean available() {
    return available;
  }

  SimSession open(SimEnsemble process, FaultPlan plan) {
    boolean lags = plan.lags();
    SimSession session =
        new SimSession(this, process, plan, ++lastSessionId, lags ? tree.copy() : tree, lags);
    sessions.add(session);
    return session;
  }

  boolean knows(SimSession session) {
    return sessions.contains(session);
  }

  void expire(SimSession session) {
    if (sessions.remove(session)) {
      commit(session.sessionId(), tree.endOf(session.sessionId()));
    }
  }

  MultiResult commit(long sessionId, List<Op> ops) {
    long nowMillis = time.wallMillis();
    List<ZnodeTree.Watched> changes = new ArrayList<>();
    MultiResult result = tree.apply(ops, sessionId, nowMillis, changes::add);
    if (result instanceof MultiResult.Committed) {
      SimSession.Commit commit =
          new SimSession.Commit(List.copyOf(ops), sessionId, nowMillis, changes);
      sessions.forEach(session -> session.learn(commit));
    }
    observers.forEach(observer -> observer.applied(sessionId, ops, result));
    return result;
  }

  /** Called under the lock; the action runs without it. */
  void later(Duration delay, Runnable action) {
    whenUnlocked.add(() -> timer.accept(delay, action));
  }

  void change(Runnable action) {
    locked(
        () -> {
          action.run();
          return true;
        });
  }

  <T> T locked(Supplier<T> action) {
    lock.lock();
    try {
      return action.get();
    } finally {
      List<Runnable> due = List.of();
      if (lock.getHoldCount() == 1 && !whenUnlocked.isEmpty()) {
        due = List.copyOf(whenUnlocked);
        whenUnlocked.clear();
      }
      lock.unlock();
      due.forEach(Runnable::run);
    }
  }
}
