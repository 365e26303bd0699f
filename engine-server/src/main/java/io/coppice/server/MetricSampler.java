package io.coppice.server;

import io.coppice.base.thread.Periodic;
import io.coppice.engine.Engine;
import io.coppice.query.system.MetricLog;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;

/** Fills a {@link MetricLog} on a thread of its own. Its owner closes it. */
final class MetricSampler implements AutoCloseable {
  private final Periodic thread = new Periodic("coppice-metrics");
  private volatile boolean closed;

  /** Starts at once; with an interval of 0, never. */
  MetricSampler(
      Engine engine, MetricLog log, Duration interval, Supplier<Map<String, Integer>> gauges) {
    Runnable sample =
        () -> {
          try {
            log.sample(engine, gauges.get());
          } catch (IOException | RuntimeException | OutOfMemoryError e) {
            if (!closed) {
              System.getLogger(MetricSampler.class.getName())
                  .log(System.Logger.Level.WARNING, "a sample of the metrics is missing", e);
            }
          }
        };
    if (!interval.isZero()) {
      thread.start(Duration.ZERO, interval, sample);
    }
  }

  /** A sample that is being taken only reads, so it is neither interrupted nor waited for. */
  @Override
  public void close() {
    closed = true;
    thread.stop();
  }
}
