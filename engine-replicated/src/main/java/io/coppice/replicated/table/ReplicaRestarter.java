package io.coppice.replicated.table;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.duty.Signal;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.Backoff;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.replicated.execute.Downloads;
import io.coppice.replicated.execute.QueueRunner;
import io.coppice.replicated.execute.SchemaFollower;
import io.coppice.replicated.health.Activation;
import io.coppice.replicated.health.Cleanup;
import io.coppice.replicated.health.Recovery;
import io.coppice.replicated.health.SharedCleanup;
import io.coppice.replicated.health.Watermark;
import io.coppice.replicated.plan.MergePlanner;
import io.coppice.replicated.plan.ShardIntake;
import io.coppice.replicated.producer.HeldPositions;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.TransactionFollower;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.restore.Restoration;
import io.coppice.replicated.restore.RestorePhase;
import io.coppice.replicated.znode.ReplicaAddress;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Starts a new epoch of a replica whenever the last one has ended, until it is closed. Thread-safe.
 */
final class ReplicaRestarter implements Tenures {
  private static final Backoff BACKOFF =
      new Backoff(Duration.ofMillis(100), Duration.ofSeconds(10));

  /** For work that is cancelled to end, and for an attempt to become active. */
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private static final String CLOSED = "the table is closed";

  private final Replica replica;
  private final Downloads downloads;
  private final PartChecks checks;
  private final Watermark watermark;
  private final HeldPositions positions;
  private final Restoration restoration;
  private final Optional<SharedCleanup> sharedCleanup;
  private final Duty activating;
  private final Turn releasing;
  private final AtomicLong begun = new AtomicLong();

  /** How often somebody has asked for a new tenure. */
  private final AtomicLong renewals = new AtomicLong();

  private volatile long concluded;

  /** The first attempt to become active since it last was; 0 while it is. */
  private volatile long inactiveMillis;

  private volatile boolean closed;
  private volatile boolean engineStops;
  private volatile Optional<Tenure> last = Optional.empty();
  private volatile Optional<Wired> wired = Optional.empty();
  private volatile String reason = "it has not become active yet";
  private volatile Optional<EngineException> failure = Optional.empty();
  private volatile Runnable stopServing = () -> {};

  /** The thread that is making an attempt, if one is. */
  private volatile Optional<Thread> attempting = Optional.empty();

  /** Confined to the duty. */
  private int failures;

  /** Whether the log's last word on this replica is that it is read-only. Confined to the duty. */
  private boolean loggedReadOnly;

  /** A tenure whose recovery is done, and what works in it. */
  record Wired(Tenure tenure, SchemaFollower schema, MergePlanner planner, Cleanup cleanup) {}

  ReplicaRestarter(Replica replica, Downloads downloads) {
    this.replica = replica;
    this.downloads = downloads;
    this.releasing = new Turn(replica.services().scheduler(), "close the replica");
    this.checks = new PartChecks(this);
    this.watermark = new Watermark(replica);
    this.positions = new HeldPositions(replica);
    this.restoration = new Restoration(replica, watermark, positions);
    this.sharedCleanup = replica.shared().map(shared -> new SharedCleanup(replica, shared));
    this.activating =
        new Duty(replica.services().scheduler(), replica.time(), Lane.COORDINATION, this::activate);
  }

  @Override
  public Replica replica() {
    return replica;
  }

  @Override
  public void followSchema() {
    wired.orElseThrow().schema().follow();
  }

  PartChecks checks() {
    return checks;
  }

  HeldPositions positions() {
    return positions;
  }

  Restoration restoration() {
    return restoration;
  }

  /** Why the last attempt to become active failed; empty if it did not, or another has begun. */
  Optional<EngineException> failure() {
    return failure;
  }

  /** The last that was wired, ended or not. */
  Optional<Wired> latest() {
    return wired;
  }

  /** That of now. */
  Optional<Wired> now() {
    return wired.filter(one -> !one.tenure().ended());
  }

  /** Why there is none. */
  String reason() {
    return closed ? CLOSED : reason;
  }

  long inactiveMillis() {
    return inactiveMillis;
  }

  /** Tries to become active soon. */
  void start() {
    activating.wake();
  }

  private void activate() {
    last.filter(Tenure::ended).ifPresent(tenure -> tenure.end("the session has ended"));
    if (!last.map(Tenure::vacant).orElse(true)) {
      if (failures > 0 && !closed) {
        activating.wakeIn(
            BACKOFF.after(failures)); // a duty of the attempt that failed has yet to leave
      }
      return; // it goes on, or the last who leaves calls again
    }
    if (!closed) {
      positions.stopFollowing();
    }
    if (!closed && !loggedReadOnly && wired.isPresent()) {
      loggedReadOnly = true;
      Tenure ended = wired.get().tenure();
      replica.log(
          ended.session().ended() ? Level.WARNING : Level.INFO,
          "the table is read-only: %s",
          ended.whyEnded().orElse(reason));
    }
    failure = Optional.empty();
    if (inactiveMillis == 0) {
      inactiveMillis = replica.time().wallMillis();
    }
    long attempt = begun.incrementAndGet();
    attempting = Optional.of(Thread.currentThread());
    try {
      if (!closed) {
        begin(replica.ensemble().session());
        if (loggedReadOnly) {
          loggedReadOnly = false;
          replica.log(Level.INFO, "the table is writable again");
        }
        failures = 0;
        inactiveMillis = 0;
        reason = "it is becoming active again";
      }
    } catch (IOException | RuntimeException e) {
      String why = replica.typed(e).getMessage();
      boolean quiet =
          closed
              || loggedReadOnly && e instanceof SessionLostException
              || why.equals(reason)
              || failures == 0 && e instanceof SessionLostException;
      loggedReadOnly |= !quiet;
      replica.log(
          quiet ? Level.DEBUG : Level.WARNING,
          "the table is read-only: %s",
          why.replace(replica + ": ", ""));
      reason = why;
      failure = Optional.of(replica.typed(e));
      activating.wakeIn(BACKOFF.after(++failures));
    } finally {
      attempting = Optional.empty();
      concluded = attempt;
      replica.progress().raise();
      replica.news().raise();
    }
  }

  private void begin(Coordinator session) throws IOException {
    long renewal = renewals.get();
    restoration.beforeActivation(session, this::requireOpen);
    if (restoration.phase() != RestorePhase.SAVED) {
      watermark.check(session);
    }
    ReplicaAddress address = Activation.address(replica);
    AtomicBoolean served = new AtomicBoolean();
    Tenure tenure =
        new Tenure(
            replica,
            session,
            Activation.begin(replica, session, address),
            () -> vacated(served.get()));
    Optional<Coordinator> lost =
        last.map(Tenure::session)
            .filter(before -> before.ended() && before.sessionId() != session.sessionId());
    last = Optional.of(tenure);
    tenure.onChange(downloads::cancelUnwanted);
    try {
      watermark.begin(tenure);
      stopServing.run();
      stopServing =
          replica
              .services()
              .transport()
              .serve(address, replica.endpoint(replica.own().root()), checks);
      replica.shard().follow(tenure);
      lost.ifPresent(before -> BlockLocks.releaseOf(tenure, before.sessionId()));
      if (replica.shared().isPresent()) {
        replica.shared().get().begin(tenure);
      }
      restoration.beforeRecovery(tenure);
      new Recovery(tenure, watermark).run(checks.broken());
      Optional<Duty> collecting = sharedCleanup.map(cleanup -> cleanup.duty(tenure));
      BooleanSupplier periodic =
          () -> {
            watermark.store();
            positions.refresh();
            collecting.ifPresent(Duty::wake);
            return collecting.isPresent() || !watermark.isStored() || positions.needsRefresh();
          };
      Wired next =
          new Wired(
              tenure,
              new SchemaFollower(tenure),
              new MergePlanner(tenure),
              new Cleanup(tenure, periodic));
      next.schema().follow();
      tenure.forgotten().refresh();
      restoration.afterRecovery(tenure);
      if (!restoration.pending()) {
        positions.follow(tenure);
      }
      if (!replica.parts().active().isEmpty()) {
        watermark.store(); // an unanswered commit may be acknowledged now
      }
      served.set(true);
      TransactionFollower.start(tenure);
      new QueueRunner(tenure, next.schema(), downloads, checks::damaged, positions.znodes())
          .start();
      next.schema().start();
      next.planner().start();
      next.cleanup().start();
      new ShardIntake(this, tenure, next.schema(), downloads).start();
      collecting.ifPresent(Duty::wake);
      tenure.log().start();
      wired = Optional.of(next);
      if (renewal != renewals.get()) {
        tenure.end("it began with what has changed since");
      }
      checks.wake();
      tenure.changed();
    } catch (IOException | RuntimeException e) {
      if (!session.ended()) {
        Activation.end(replica, session);
      }
      throw e;
    } finally {
      if (closed || !served.get()) {
        tenure.end("it could not become active");
      }
      tenure.leave();
    }
  }

  private void vacated(boolean served) {
    replica.progress().raise();
    if (served && !closed) {
      activating.wake();
    }
  }

  /** The tenure of now, which the caller leaves. */
  Optional<Tenure> enter() {
    return wired.map(Wired::tenure).filter(Tenure::enter);
  }

  /**
   * Waits until it is active, or an attempt that began after this call has failed. The work of an
   * attempt, such as a restore that rewrites parts, does not wait for itself.
   */
  void awaitAttempt() {
    if (attempting.equals(Optional.of(Thread.currentThread()))) {
      return;
    }
    long before = begun.get();
    activating.wake();
    replica.progress().await(LIMIT, () -> closed || now().isPresent() || concluded > before);
  }

  @Override
  public <T> T during(Work<T> work) {
    Tenure tenure =
        enter()
            .or(
                () -> {
                  awaitAttempt();
                  return enter();
                })
            .orElseThrow(
                () ->
                    replica.error(
                        ErrorCode.TABLE_IS_READ_ONLY,
                        "the table is read-only for now: %s",
                        reason()));
    try {
      return work.run(tenure);
    } catch (IOException e) {
      throw replica.typed(e);
    } finally {
      tenure.leave();
    }
  }

  @Override
  public boolean await(Signal signal, Duration limit, Predicate<Tenure> condition) {
    return Cancellation.current().await(signal, limit, () -> closed || holds(condition)) && !closed;
  }

  private boolean holds(Predicate<Tenure> condition) {
    Optional<Tenure> tenure = enter();
    try {
      return tenure.filter(condition).isPresent();
    } catch (SessionLostException e) {
      return false; // the next tenure raises the signal
    } finally {
      tenure.ifPresent(Tenure::leave);
    }
  }

  /** Ends the tenure, one that is just beginning too; the next begins by itself. */
  void end(String why) {
    renewals.incrementAndGet();
    now().ifPresent(one -> one.tenure().end(why));
  }

  /** Throws ABORTED once it is halted. */
  void requireOpen() {
    if (closed) {
      throw replica.error(ErrorCode.ABORTED, "the table is closed");
    }
  }

  /** Begins nothing more. Does not wait. */
  void halt() {
    closed = true;
    last.ifPresent(tenure -> tenure.end(CLOSED));
    downloads.cancelUnwanted();
    replica.progress().raise();
    replica.news().raise();
  }

  /** Does the work of {@link #close} in the background, unless something still runs. */
  void beginClose() {
    engineStops = true;
    halt();
    replica
        .services()
        .scheduler()
        .execute(
            Lane.COORDINATION,
            Duration.ZERO,
            () -> {
              if (isAtRest()) {
                release();
              }
            });
  }

  /** Waits for what runs, and tells the coordinator if it can be told. */
  void close() {
    halt();
    replica.progress().await(LIMIT, this::isAtRest);
    release();
  }

  /** A tenure that went on until its engine stopped knows its znodes, and needs to read none. */
  private void leave(Tenure tenure) {
    if (!engineStops
        || replica.settings().classic()
        || !tenure.whyEnded().equals(Optional.of(CLOSED))) {
      Activation.end(replica, tenure.session());
    } else {
      // Refused if they are gone, or another process has them.
      Znodes.answered(
          tenure.session().multi(List.of(tenure.fence(), Op.delete(replica.own().active()))));
    }
  }

  private boolean isAtRest() {
    return concluded == begun.get() && last.map(Tenure::vacant).orElse(true);
  }

  private void release() {
    releasing.take(
        () -> {
          if (last.isPresent()) {
            releaseAlone();
          }
          return last;
        });
  }

  private void releaseAlone() {
    stopServing.run();
    stopServing = () -> {};
    watermark.store();
    positions.stopFollowing();
    try {
      last.ifPresent(this::leave);
    } catch (SessionLostException e) {
      replica.log(Level.DEBUG, "its nodes go with the session: %s", e.getMessage());
    }
    last = Optional.empty();
  }

  Optional<String> pullFailure() {
    return last.flatMap(tenure -> tenure.log().failure());
  }
}
