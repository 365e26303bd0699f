package io.coppice.distributed.send;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.spool.Destination;
import io.coppice.distributed.spool.SpoolDirectory;
import io.coppice.distributed.spool.SpoolReader;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Drains one spool directory in the background. A new file wakes it at once; it waits only after a
 * failure. Thread-safe: whoever has set {@code busy} owns the drain.
 */
final class Sender {
  private static final Duration HALF_LIFE = Duration.ofMinutes(5);
  private static final Duration FOR_EVER = Duration.ofDays(36_500);
  private static final System.Logger LOG = System.getLogger(Sender.class.getName());

  private final SpoolDirectory directory;
  private final Route route;
  private final Delivery delivery;
  private final SpoolDrain drain;
  private final RefusedFiles refused;
  private final Supplier<SpoolSettings> settings;
  private final SpoolServices services;
  private final Duty duty;
  private final Cancellation cancellation = new Cancellation();

  /** Raised after every step; shared by the senders of a table. */
  private final Signal changed;

  @GuardedBy("this")
  private boolean busy;

  /** Statements that wait for the drain; the background lets them go first. */
  @GuardedBy("this")
  private int claims;

  @GuardedBy("this")
  private boolean stopped;

  @GuardedBy("this")
  private boolean closed;

  @GuardedBy("this")
  private boolean hurrying;

  /** Set from a failure until the next success. */
  @GuardedBy("this")
  private OptionalLong retryNanos = OptionalLong.empty();

  /** When the refused files are looked at next, if there are any. */
  @GuardedBy("this")
  private OptionalLong lookNanos = OptionalLong.empty();

  @GuardedBy("this")
  private long errorCount;

  @GuardedBy("this")
  private long decayedNanos;

  @GuardedBy("this")
  private Optional<EngineException> lastError = Optional.empty();

  @GuardedBy("this")
  private long lastErrorMillis;

  Sender(
      SpoolDirectory directory,
      Route route,
      Supplier<SpoolSettings> settings,
      SpoolServices services,
      Signal changed) {
    this.directory = directory;
    this.route = route;
    this.settings = settings;
    this.services = services;
    this.changed = changed;
    delivery = new Delivery(services.connector(), route, services.allocator());
    drain = new SpoolDrain(directory, delivery, settings, services.allocator(), this::note);
    refused = new RefusedFiles(directory, delivery, settings, services);
    duty = new Duty(services.scheduler(), services.time(), SpoolServices.BACKGROUND, this::run);
  }

  SpoolDirectory directory() {
    return directory;
  }

  Route route() {
    return route;
  }

  void wake() {
    duty.wake();
  }

  private void run() {
    sendWaiting();
    sendRefused();
  }

  /** Sends one refused file, so that waiting files get their turn between two. */
  private void sendRefused() {
    boolean looks;
    synchronized (this) {
      if (!directory.hasRefusedFiles() || !settings.get().retrying() || hurrying) {
        lookNanos = OptionalLong.empty();
        return;
      } else if (busy || claims > 0 || stopped || closed) {
        return;
      }
      Duration period = settings.get().backoff().after(31);
      looks = !refused.anyDue() && lookNanos.isPresent() && nowNanos() - lookNanos.getAsLong() >= 0;
      if (looks || lookNanos.isEmpty()) {
        lookNanos = OptionalLong.of(nowNanos() + period.toNanos());
      }
      if (!looks && !refused.anyDue()) {
        duty.wakeIn(Duration.ofNanos(lookNanos.getAsLong() - nowNanos()));
        return;
      }
      busy = true;
    }
    try (Cancellation.Binding bound = cancellation.bind()) {
      if (looks) {
        refused.choose(Map.of());
      }
      if (refused.anyDue()) {
        refused.sendNext(Map.of());
      }
    } catch (EngineException e) {
      note(e);
      LOG.log(
          System.Logger.Level.WARNING,
          "{0}: a retry of a broken file failed: {1}",
          path(),
          e.getMessage());
    } finally {
      release();
    }
  }

  private void sendWaiting() {
    long waitNanos;
    long highest;
    synchronized (this) {
      highest = directory.last(); // a file that arrives after a STOP is not sent
      if (busy || claims > 0 || stopped || closed || highest < 0) {
        return;
      }
      waitNanos = retryNanos.isPresent() ? retryNanos.getAsLong() - nowNanos() : 0;
      busy = waitNanos <= 0;
    }
    if (waitNanos > 0) {
      duty.wakeIn(Duration.ofNanos(waitNanos));
      return;
    }
    try (Cancellation.Binding bound = cancellation.bind()) {
      step(highest, Map.of());
    } catch (EngineException e) {
      LOG.log(System.Logger.Level.WARNING, "{0}: send failed: {1}", path(), e.getMessage());
    } finally {
      release();
    }
  }

  private boolean step(long highest, Map<String, String> overrides) {
    try {
      boolean more = drain.step(highest, overrides);
      synchronized (this) {
        if (retryNanos.isPresent()) {
          retryNanos = OptionalLong.empty();
          decayedNanos = nowNanos();
        }
      }
      return more;
    } catch (EngineException e) {
      Cancellation.current()
          .check(); // the end of a statement that flushes is no error of the spool
      note(e);
      synchronized (this) {
        decay();
        errorCount++;
        Duration wait = settings.get().backoff().after((int) Math.min(errorCount, 31));
        retryNanos = OptionalLong.of(nowNanos() + wait.toNanos());
      }
      throw e;
    } finally {
      changed.raise();
    }
  }

  private void note(EngineException error) {
    services.events().accept(SpoolServices.Event.FAILED_SEND, 1);
    synchronized (this) {
      lastError = Optional.of(error);
      lastErrorMillis = services.time().wallMillis();
    }
  }

  /** Halves the error count for each period without a failure. */
  @GuardedBy("this")
  private void decay() {
    if (retryNanos.isEmpty()) {
      long periods = (nowNanos() - decayedNanos) / HALF_LIFE.toNanos();
      errorCount >>= Math.min(periods, 63);
      decayedNanos += periods * HALF_LIFE.toNanos();
    }
  }

  private void release() {
    synchronized (this) {
      busy = false;
    }
    changed.raise();
    if (directory.last() >= 0 || directory.hasRefusedFiles()) {
      duty.wake();
    }
  }

  /** Takes the drain for a statement, which waits for the batch that is on its way. */
  private void claim() {
    synchronized (this) {
      claims++;
    }
    try {
      while (!Cancellation.current().await(changed, FOR_EVER, this::tryClaim)) {
        Cancellation.current().check();
      }
    } finally {
      synchronized (this) {
        claims--;
      }
      duty.wake();
    }
  }

  private synchronized boolean tryClaim() {
    requireOpen();
    boolean free = !busy;
    busy = true;
    return free;
  }

  private synchronized void requireOpen() {
    if (closed) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "the rows queued in %s cannot be sent, because the Distributed table was dropped,"
              + " detached or closed meanwhile; unless it was dropped, the rows stay queued until"
              + " it is open again",
          path());
    }
  }

  /**
   * Sends the files that are in the directory now, in the calling thread, also if sends are
   * stopped.
   *
   * @throws EngineException for the first send that fails; DISTRIBUTED_BROKEN_BATCH_FILES if files
   *     were moved to {@code broken/}, after all others were sent
   */
  void flush(Map<String, String> overrides, boolean emptying) throws IOException {
    claim();
    try {
      drain.emptying(emptying);
      directory.scan();
      flushRefused(overrides);
      long brokenBefore = directory.broken().files();
      long highest = directory.last();
      while (step(highest, overrides)) {
        Cancellation.current().check();
        requireOpen();
      }
      long broken = directory.broken().files() - brokenBefore;
      if (broken > 0) {
        throw EngineException.of(
            ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES,
            "%d file(s) of the Distributed table's spool could not be delivered and were"
                + " moved to broken/; the last because of: %s. Use coppice spool list to inspect"
                + " them, remove the cause, and queue them again with coppice spool retry",
            broken,
            status().lastError().orElseThrow().getMessage());
      }
    } finally {
      drain.emptying(false);
      release();
    }
  }

  /** While sends are stopped, somebody may be inserting the broken rows by hand. */
  private synchronized boolean retries() {
    return settings.get().retrying() && !stopped && !hurrying;
  }

  /** A flush does not fail for the files that were broken before it. */
  private void flushRefused(Map<String, String> overrides) {
    if (directory.hasRefusedFiles() && retries()) {
      try {
        refused.choose(overrides);
        while (refused.anyDue() && retries()) {
          requireOpen();
          refused.sendNext(overrides);
        }
      } catch (EngineException e) {
        Cancellation.current().check();
        note(e);
      }
    }
  }

  /** Deletes the broken files whose rows can be read. */
  void dropBrokenRows() throws IOException {
    claim();
    try (SpoolReader reader = new SpoolReader(services.allocator())) {
      directory.scan();
      for (SpoolDirectory.Entry entry : directory.brokenFiles()) {
        if (BrokenFile.open(reader, directory, entry.number()).isPresent()) {
          directory.removeBroken(entry.number());
        }
      }
    } finally {
      release();
    }
  }

  /** Deletes all files. */
  void truncate() throws IOException {
    claim();
    try {
      drain.forgetProgress();
      directory.truncate();
    } finally {
      release();
    }
  }

  void setStopped(boolean stop) {
    synchronized (this) {
      stopped = stop;
    }
    if (!stop) {
      duty.wake();
    }
  }

  /** Makes the background try at once, also if it was stopped or backing off. */
  void hurry() {
    synchronized (this) {
      hurrying = true;
      stopped = false;
      retryNanos = OptionalLong.empty();
    }
    duty.wake();
  }

  /** Whether nothing waits, or the last send failed. */
  synchronized boolean drainedOrFailing() {
    return closed || retryNanos.isPresent() || (!busy && directory.last() < 0);
  }

  /** Starts no further send. */
  synchronized void close() {
    closed = true;
  }

  /** Breaks the connection of the send that is running. */
  void abort() {
    cancellation.cancel("the table is being closed");
    delivery.abort();
  }

  synchronized boolean idle() {
    return !busy;
  }

  QueueStatus status() {
    OptionalLong oldest = directory.oldestMillis();
    synchronized (this) {
      decay();
      return new QueueStatus(
          path(),
          stopped,
          busy,
          errorCount,
          directory.pending(),
          directory.broken(),
          lastError,
          lastErrorMillis,
          oldest);
    }
  }

  String path() {
    return Destination.masked(directory.disk().describe(""));
  }

  private long nowNanos() {
    return services.time().monotonicNanos();
  }
}
