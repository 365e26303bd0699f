package io.coppice.backup.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * Keeps one host alive in an operation, watches the others, and leaves at the end. Its work runs in
 * the background, one step at a time. Thread-safe.
 */
final class StageWatcher {
  private static final System.Logger LOG = System.getLogger(StageWatcher.class.getName());

  private final Coordination context;
  private final OperationNodes nodes;
  private final Cancellation operation;
  private final Signal changed;
  private final Duty duty;
  private final Runnable watch;

  private volatile Set<String> stage = Set.of();
  private volatile boolean left;

  @GuardedBy("this")
  private Optional<EngineException> failure = Optional.empty();

  /** Whether the outcome is decided, so that nothing cancels the operation any more. */
  @GuardedBy("this")
  private boolean decided;

  private volatile Optional<Leaving> leaving = Optional.empty();

  // Used by one step at a time.
  private final Map<String, Long> missingSinceNanos = new HashMap<>();
  private OptionalLong aliveSession = OptionalLong.empty();
  private int failures;
  private long outageSinceNanos;
  private boolean done;

  private record Leaving(Optional<EngineException> failure) {}

  /**
   * @param operation is cancelled when another host fails
   * @param changed is raised after each step
   */
  StageWatcher(Coordination context, OperationNodes nodes, Cancellation operation, Signal changed) {
    this.context = context;
    this.nodes = nodes;
    this.operation = operation;
    this.changed = changed;
    this.duty =
        new Duty(context.scheduler(), context.time(), Scheduler.Lane.COORDINATION, this::step);
    this.watch = duty::wake;
  }

  void start() {
    duty.wake();
  }

  /** The children of {@code stage} when they were last read. */
  Set<String> stage() {
    return stage;
  }

  /** What has ended the operation from outside. */
  synchronized Optional<EngineException> failure() {
    return failure;
  }

  /** Throws the failure if there is one, and ignores later ones. */
  synchronized void decide() {
    if (failure.isPresent()) {
      throw failure.get();
    }
    decided = true;
  }

  private synchronized void abort(EngineException reason) {
    if (failure.isEmpty() && !decided) {
      failure = Optional.of(reason);
      operation.cancel(reason.getMessage());
    }
  }

  /** Begins to leave the operation. */
  void leave(Optional<EngineException> reason) {
    synchronized (this) {
      decided = true;
    }
    leaving = Optional.of(new Leaving(reason));
    duty.wake();
  }

  boolean hasLeft() {
    return left;
  }

  private void step() {
    if (done) {
      return;
    }
    try {
      Coordinator session = context.ensemble().session();
      if (leaving.isEmpty()) {
        observe(session);
      } else {
        depart(session, leaving.get());
      }
      failures = 0;
    } catch (EngineException e) {
      retryLater(e);
    } finally {
      changed.raise();
    }
  }

  private void retryLater(EngineException e) {
    long now = context.time().monotonicNanos();
    if (failures++ == 0) {
      outageSinceNanos = now;
    }
    missingSinceNanos.clear(); // the others get their full time after an outage
    if (e instanceof SessionLostException
        && now - outageSinceNanos < Coordination.OUTAGE_LIMIT.toNanos()) {
      duty.wakeIn(context.backOff(failures));
    } else if (leaving.isEmpty()) {
      abort(e);
    } else {
      LOG.log(System.Logger.Level.WARNING, "{0} stays: {1}", nodes.path(), e.getMessage());
      done = true;
    }
  }

  private void depart(Coordinator session, Leaving how) {
    if (!left && !nodes.leave(session, how.failure())) {
      duty.wake();
      return;
    }
    left = true;
    changed.raise();
    nodes.removeEnded(session, context.time().wallMillis());
    done = true;
  }

  private void observe(Coordinator session) {
    Set<String> now =
        new TreeSet<>(
            session
                .read(List.of(Read.children(nodes.stage()).watched(watch)))
                .get(0)
                .map(Znode::children)
                .orElse(List.of()));
    stage = now;
    if (now.contains(OperationNodes.ERROR)) {
      abort(nodes.error(session));
    } else if (!now.contains(OperationNodes.STARTED + OperationNodes.INITIATOR)) {
      abort(OperationNodes.ended());
    } else {
      if (!aliveSession.equals(OptionalLong.of(session.sessionId()))
          || !now.contains(OperationNodes.ALIVE + nodes.self())) {
        if (nodes.renewAlive(session)) {
          aliveSession = OptionalLong.of(session.sessionId());
        } else {
          duty.wake();
        }
      }
      checkOthers(now);
    }
  }

  /** The hosts that have started and not finished, and are alive or not. */
  List<String> unfinished(Set<String> now, boolean alive) {
    return now.stream()
        .filter(node -> node.startsWith(OperationNodes.STARTED))
        .map(node -> node.substring(OperationNodes.STARTED.length()))
        .filter(host -> !host.equals(nodes.self()) && !now.contains(OperationNodes.FINISHED + host))
        .filter(host -> now.contains(OperationNodes.ALIVE + host) == alive)
        .toList();
  }

  private void checkOthers(Set<String> now) {
    List<String> missing = unfinished(now, false);
    missingSinceNanos.keySet().retainAll(missing);
    long nanos = context.time().monotonicNanos();
    for (String host : missing) {
      Duration rest =
          context
              .hostTimeout()
              .minusNanos(nanos - missingSinceNanos.computeIfAbsent(host, key -> nanos));
      if (rest.isNegative() || rest.isZero()) {
        abort(
            EngineException.of(
                ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE,
                "%s has had no ZooKeeper session for %d s; check that it runs and reaches"
                    + " ZooKeeper, and run the statement again",
                Participant.describe(host),
                context.hostTimeout().toSeconds()));
      } else {
        duty.wakeIn(rest);
      }
    }
  }
}
