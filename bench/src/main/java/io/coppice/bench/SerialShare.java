package io.coppice.bench;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.stream.Stream;

/**
 * The share of a query's CPU time that its own thread takes, beside the engine's workers. That
 * thread takes no divided work while the workers are free. So a share of s limits the gain from any
 * number of cores to 1 / s. For one thread, and a quiet engine.
 */
final class SerialShare {
  private final ThreadMXBean clocks = ManagementFactory.getThreadMXBean();
  private long ownNanos;
  private long workerNanos;

  /** Runs a query on this thread, counts its CPU time, and returns the time that it reports. */
  double millis(QueryTimer.Timed query) throws IOException {
    long workersBefore = workerNanos();
    long before = clocks.getCurrentThreadCpuTime();
    double millis = query.millis();
    ownNanos += clocks.getCurrentThreadCpuTime() - before;
    workerNanos += workerNanos() - workersBefore;
    return millis;
  }

  private long workerNanos() {
    return Stream.of(clocks.getThreadInfo(clocks.getAllThreadIds()))
        .filter(thread -> thread != null && thread.getThreadName().equals("coppice-work"))
        .mapToLong(thread -> Math.max(0, clocks.getThreadCpuTime(thread.getThreadId())))
        .sum();
  }

  /** From 0 to 1, over all runs so far. */
  double share() {
    return (double) ownNanos / (ownNanos + workerNanos);
  }
}
