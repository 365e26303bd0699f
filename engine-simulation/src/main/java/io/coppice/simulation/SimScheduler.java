package io.coppice.simulation;

import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The lanes of one process on a timeline. */
final class SimScheduler implements Scheduler {
  private static final int WIDTH = 2;

  private final Timeline timeline;
  private final Supplier<Duration> jitter;
  private final Consumer<Runnable> inProcess;
  private final Map<Lane, Line> lines = new EnumMap<>(Lane.class);
  private boolean stopped;
  private Optional<SimScheduler> inserts = Optional.empty();

  private static final class Line {
    final Deque<Runnable> due = new ArrayDeque<>();
    int busy;
  }

  SimScheduler(Timeline timeline, Supplier<Duration> jitter, Consumer<Runnable> inProcess) {
    this.timeline = timeline;
    this.jitter = jitter;
    this.inProcess = inProcess;
  }

  @Override
  public void execute(Lane lane, Duration delay, Runnable task) {
    Line line = lines.computeIfAbsent(lane, key -> new Line());
    timeline.later(
        delay.plus(jitter.get()),
        () -> {
          line.due.addLast(task);
          beginNext(lane, line);
        });
  }

  private void beginNext(Lane lane, Line line) {
    if (!stopped && line.busy < width(lane) && !line.due.isEmpty()) {
      line.busy++;
      Runnable task = line.due.removeFirst();
      timeline.start(
          Duration.ZERO,
          () -> {
            inProcess.accept(task);
            line.busy--;
            beginNext(lane, line);
          });
    }
  }

  @Override
  public int width(Lane lane) {
    return lane == Lane.COORDINATION ? 2 * WIDTH : WIDTH;
  }

  @Override
  public Signal signal() {
    return new SimSignal(timeline, jitter);
  }

  @Override
  public Optional<Scheduler> forAsyncInserts() {
    inserts = inserts.or(() -> Optional.of(new SimScheduler(timeline, jitter, inProcess)));
    return Optional.of(inserts.get());
  }

  void stop() {
    inserts.ifPresent(SimScheduler::stop);
    stopped = true;
  }
}
