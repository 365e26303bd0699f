package io.coppice.distributed.send;

import io.coppice.base.time.TimeSource;
import io.coppice.distributed.cluster.Cluster.Replica;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The replicas that may take the files of one destination, in the order to try them: this engine
 * first, then by priority, and those that have failed lately last. Thread-safe.
 */
public final class Route {
  private static final Duration PENALTY = Duration.ofMinutes(1);

  private final Supplier<List<Replica>> replicas;
  private final TimeSource time;
  private final SentClaims claims;

  private final Map<Replica, Long> failedNanos;

  /**
   * A route.
   *
   * @param replicas asked at each send; what it throws fails that send
   */
  public Route(Supplier<List<Replica>> replicas, TimeSource time) {
    this(replicas, time, new SentClaims(time));
  }

  Route(Supplier<List<Replica>> replicas, TimeSource time, SentClaims claims) {
    this(replicas, time, claims, new ConcurrentHashMap<>());
  }

  private Route(
      Supplier<List<Replica>> replicas,
      TimeSource time,
      SentClaims claims,
      Map<Replica, Long> failedNanos) {
    this.claims = claims;
    this.failedNanos = failedNanos;
    this.replicas = replicas;
    this.time = time;
  }

  /** A route to other replicas, which shares the failures of this one. */
  Route to(List<Replica> others) {
    return new Route(() -> others, time, claims, failedNanos);
  }

  SentClaims claims() {
    return claims;
  }

  List<Replica> candidates() {
    long nowNanos = time.monotonicNanos();
    failedNanos.values().removeIf(at -> nowNanos - at > PENALTY.toNanos());
    Map<Replica, Long> failed = Map.copyOf(failedNanos);
    return replicas.get().stream()
        .sorted(
            Comparator.<Replica>comparingLong(
                    replica -> failed.getOrDefault(replica, Long.MIN_VALUE))
                .thenComparing(replica -> !replica.local())
                .thenComparingLong(Replica::priority))
        .toList();
  }

  void failed(Replica replica) {
    failedNanos.put(replica, time.monotonicNanos());
  }
}
