package io.coppice.coordination.sim;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The way of one process to a {@link SimKeeper}, with the handles that a story pulls. Thread-safe.
 *
 * <pre>{@code
 * ensemble.failNext(Fault.LOSE_REPLY, SimEnsemble.touching("/log/log-"));
 * }</pre>
 */
public final class SimEnsemble implements Ensemble {
  private final SimKeeper keeper;
  private final FaultPlan plan;

  // Guarded by the keeper's lock.
  private final List<Hook<Fault>> faults = new ArrayList<>();
  private final List<Hook<Runnable>> before = new ArrayList<>();
  private final List<Hook<Runnable>> after = new ArrayList<>();
  private Optional<SimSession> current = Optional.empty();
  private boolean reachable = true;
  private boolean closed;

  private volatile int requestLimitBytes = 1_000_000;

  private record Hook<T>(Predicate<List<Op>> when, T what) {}

  SimEnsemble(SimKeeper keeper, FaultPlan plan) {
    this.keeper = keeper;
    this.plan = plan;
  }

  /** Transactions with an operation whose path contains a text. */
  public static Predicate<List<Op>> touching(String text) {
    return ops -> ops.stream().anyMatch(op -> op.path().contains(text));
  }

  /** Lets a fault befall the next such transaction. */
  public void failNext(Fault fault, Predicate<List<Op>> which) {
    keeper.change(() -> faults.add(new Hook<>(which, fault)));
  }

  /**
   * Runs an action, which may wait, in the sender of the next such transaction before it arrives.
   */
  public void beforeNext(Predicate<List<Op>> which, Runnable action) {
    keeper.change(() -> before.add(new Hook<>(which, action)));
  }

  /** Like {@link #beforeNext}, when it has met its fate and the sender does not know yet. */
  public void afterNext(Predicate<List<Op>> which, Runnable action) {
    keeper.change(() -> after.add(new Hook<>(which, action)));
  }

  /** How many faults and actions still wait for their transaction. */
  public int waitingHooks() {
    return keeper.locked(() -> faults.size() + before.size() + after.size());
  }

  /** Cuts the way, which ends the session while its ephemeral nodes linger, or mends it. */
  public void setReachable(boolean now) {
    keeper.change(
        () -> {
          reachable = now;
          if (!now) {
            current.ifPresent(SimSession::giveUp);
          }
        });
  }

  /** Ends the session on both sides at once. */
  public void expireSession() {
    expireSession(Duration.ZERO);
  }

  /** Ends the session on the servers; the process learns of it by its next call or after a time. */
  public void expireSession(Duration unnoticed) {
    keeper.change(
        () ->
            current.ifPresent(
                session -> {
                  keeper.expire(session);
                  if (unnoticed.isZero()) {
                    session.giveUp();
                  } else {
                    keeper.later(unnoticed, () -> keeper.change(session::giveUp));
                  }
                }));
  }

  /** Sets {@link Coordinator#requestLimitBytes}. */
  public void setRequestLimitBytes(int bytes) {
    requestLimitBytes = bytes;
  }

  @Override
  public Coordinator session() {
    Optional<SimSession> living = keeper.locked(this::living);
    if (living.isPresent()) {
      return living.get();
    }
    plan.travel();
    return keeper.locked(
        () -> {
          if (closed || !reachable || !keeper.available()) {
            throw new SessionLostException(
                "can't begin a session with the simulated ZooKeeper: "
                    + (closed ? "the connection was closed" : "no server answers"));
          }
          if (living().isEmpty()) {
            current = Optional.of(keeper.open(this, plan));
          }
          return current.orElseThrow();
        });
  }

  private Optional<SimSession> living() {
    return current.filter(session -> !session.ended());
  }

  @Override
  public void close() {
    keeper.change(
        () -> {
          closed = true;
          if (living().isPresent()) {
            expireSession();
          }
        });
  }

  int requestLimitBytes() {
    return requestLimitBytes;
  }

  Optional<Fault> faultOf(List<Op> ops) {
    return take(faults, ops).or(() -> plan.fault(ops));
  }

  void arriving(List<Op> ops) {
    keeper.locked(() -> take(before, ops)).ifPresent(Runnable::run);
  }

  void arrived(List<Op> ops) {
    keeper.locked(() -> take(after, ops)).ifPresent(Runnable::run);
  }

  private static <T> Optional<T> take(List<Hook<T>> hooks, List<Op> ops) {
    for (int i = 0; i < hooks.size(); i++) {
      if (hooks.get(i).when().test(ops)) {
        return Optional.of(hooks.remove(i).what());
      }
    }
    return Optional.empty();
  }
}
