package io.coppice.base.duty;

import java.time.Duration;
import java.util.Optional;

/**
 * Runs tasks in the background. A task is plain code that may wait: for the coordinator, for a
 * peer, for a {@link Signal}. It holds no lock of the JVM while it does, so that a simulation can
 * run one task at a time and change to another wherever one waits. Thread-safe.
 */
public interface Scheduler {
  /** Tasks of one lane never wait in line behind those of another. */
  enum Lane {
    /** Short conversations with the coordinator. */
    COORDINATION,
    /** Parts that come from other replicas. */
    FETCH,
    /** Merges and mutations. */
    MERGE,
    /** Fetches of shared parts, which move little data and mostly wait. */
    SHARED_FETCH
  }

  /** Runs a task once, not before {@code delay} has passed; never if the scheduler ends before. */
  void execute(Lane lane, Duration delay, Runnable task);

  /** How many tasks of a lane run at once, 1 or more. */
  int width(Lane lane);

  /** A new signal, on the clock of this scheduler. */
  Signal signal();

  /** What times and writes asynchronous inserts in a simulation; empty for the engine's threads. */
  default Optional<Scheduler> forAsyncInserts() {
    return Optional.empty();
  }
}
