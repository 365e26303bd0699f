package io.coppice.backup.cluster;

import io.coppice.base.duty.Scheduler;
import io.coppice.base.time.Backoff;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * What an ON CLUSTER operation needs of its host.
 *
 * @param scheduler runs the watcher in its lane COORDINATION
 * @param root the path of all operations in ZooKeeper
 * @param hostTimeout how long a host may be without a session before it counts as dead
 */
public record Coordination(
    Ensemble ensemble, Scheduler scheduler, TimeSource time, String root, Duration hostTimeout) {
  /** How long a host tries to reach ZooKeeper in the middle of an operation. */
  static final Duration OUTAGE_LIMIT = Duration.ofHours(1);

  private static final Duration LONGEST_LEAVE = Duration.ofMinutes(1);
  private static final Duration MAX_BACK_OFF = Duration.ofSeconds(5);

  /**
   * The wait after some failures in a row. It doubles from 0.1 s, and stays within a third of the
   * timeout, so that a host that only waits is never taken for dead.
   */
  public Duration backOff(int failures) {
    Duration longest = Collections.min(List.of(MAX_BACK_OFF, hostTimeout.dividedBy(3)));
    return new Backoff(Duration.ofMillis(100), longest).after(failures);
  }

  /** How long a host that leaves waits for ZooKeeper, or for the other hosts to leave. */
  Duration leaveTimeout() {
    return Collections.min(List.of(hostTimeout, LONGEST_LEAVE));
  }
}
