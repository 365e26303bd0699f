package io.coppice.simulation;

import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.FaultPlan;
import io.coppice.coordination.sim.SimEnsemble;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** Delays and faults, drawn as the weather of the moment says. */
final class DrawnFaults implements FaultPlan {
  private static final long MILLISECOND_NANOS = 1_000_000;

  private final Timeline timeline;
  private final RandomGenerator random;
  private Weather weather = Weather.CALM;

  DrawnFaults(Timeline timeline, RandomGenerator random) {
    this.timeline = timeline;
    this.random = random;
  }

  void set(Weather other) {
    weather = other;
  }

  /** Mostly none: that is cheap, and lets one task get far while another stands still. */
  Duration jitter() {
    return random.nextDouble() < weather.delays() ? lag() : Duration.ZERO;
  }

  @Override
  public void travel() {
    Duration delay = jitter();
    if (!delay.isZero()) {
      timeline.pause(delay);
    }
  }

  @Override
  public Optional<Fault> fault(List<Op> ops) {
    double weight = ops.isEmpty() ? 0.1 : SimEnsemble.touching("/log/log-").test(ops) ? 5 : 1;
    return random.nextDouble() < weight * weather.faults()
        ? Optional.of(Fault.values()[random.nextInt(Fault.values().length)])
        : Optional.empty();
  }

  @Override
  public boolean lags() {
    return random.nextDouble() < weather.lagging();
  }

  @Override
  public Duration lag() {
    int doublings = random.nextDouble() < weather.stalls() ? random.nextInt(13) : 0;
    return Duration.ofNanos(random.nextLong(MILLISECOND_NANOS << doublings));
  }

  @Override
  public Duration linger() {
    return Duration.ofNanos(
        random.nextLong(Weather.LONGEST_LINGER.toNanos() >> random.nextInt(12)));
  }
}
