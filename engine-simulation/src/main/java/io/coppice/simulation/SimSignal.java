package io.coppice.simulation;

import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A signal on a timeline; those whom it wakes go on after a delay that is drawn for each. */
final class SimSignal implements Signal {
  private final Timeline timeline;
  private final Supplier<Duration> jitter;
  private final List<Timeline.Strand> waiting = new ArrayList<>();
  private long raises;

  SimSignal(Timeline timeline, Supplier<Duration> jitter) {
    this.timeline = timeline;
    this.jitter = jitter;
  }

  @Override
  public void raise() {
    raises++;
    waiting.forEach(strand -> timeline.wake(strand, timeline.after(jitter.get())));
    waiting.clear();
  }

  @Override
  public boolean await(Duration limit, BooleanSupplier condition) {
    long untilNanos = timeline.after(limit);
    Timeline.Strand me = timeline.current();
    while (true) {
      long seen = raises;
      if (condition.getAsBoolean()) {
        return true;
      }
      long nowNanos = timeline.monotonicNanos();
      if (nowNanos >= untilNanos) {
        return false;
      }
      if (nowNanos >= me.cancelNanos) {
        throw new EngineException(ErrorCode.QUERY_WAS_CANCELLED, "the client has stopped waiting");
      }
      waiting.add(me);
      try {
        timeline.waitUntil(raises == seen ? Math.min(untilNanos, me.cancelNanos) : nowNanos);
      } finally {
        waiting.remove(me);
      }
    }
  }
}
