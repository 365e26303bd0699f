package io.coppice.coordination.sim;

import io.coppice.coordination.Op;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** How the way from a process to the coordinator behaves. By default it is instant and flawless. */
public interface FaultPlan {
  /** Nothing goes wrong and nothing takes time. */
  FaultPlan NONE = new FaultPlan() {};

  /** Waits while a request or an answer is on its way. No lock is held. */
  default void travel() {}

  /** What befalls a transaction; for reads, {@code ops} is empty. */
  default Optional<Fault> fault(List<Op> ops) {
    return Optional.empty();
  }

  /** Whether a new session is with a server that learns of changes after a {@link #lag}. */
  default boolean lags() {
    return false;
  }

  /** How long a change takes to reach a lagging server, or a watch to reach the process. */
  default Duration lag() {
    return Duration.ZERO;
  }

  /** How long the servers keep a session that the process has given up. */
  default Duration linger() {
    return Duration.ZERO;
  }
}
