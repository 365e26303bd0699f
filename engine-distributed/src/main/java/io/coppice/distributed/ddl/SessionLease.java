package io.coppice.distributed.ddl;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.SessionLostException;
import java.time.Duration;

/**
 * A session with the time of its last confirmed round trip. A process that was frozen or cut off
 * learns late that its session has expired, while other hosts already treat it as inactive.
 * Thread-safe.
 */
final class SessionLease {
  /** Half of the shortest session timeout that ZooKeeper grants by default. */
  private static final Duration LENGTH = Duration.ofSeconds(2);

  private final Coordinator session;
  private final TimeSource time;
  private volatile long confirmedNanos;

  /** The session has just answered. */
  SessionLease(Coordinator session, TimeSource time) {
    this.session = session;
    this.time = time;
    this.confirmedNanos = time.monotonicNanos();
  }

  /** Whether the session is known to have ended. It makes no request. */
  boolean ended() {
    return session.ended();
  }

  boolean isOf(Coordinator other) {
    return !ended() && session.sessionId() == other.sessionId();
  }

  /** Whether the session is sure to be alive. It makes no request. */
  boolean valid() {
    return time.monotonicNanos() - confirmedNanos <= LENGTH.toNanos() && !ended();
  }

  /** Whether the session is alive. It makes one request if the lease has run out. */
  boolean renew() {
    long now = time.monotonicNanos();
    if (now - confirmedNanos > LENGTH.toNanos()) {
      try {
        session.sync();
        confirmedNanos = now;
      } catch (SessionLostException e) {
        return false;
      }
    }
    return !session.ended();
  }
}
