package io.coppice.replicated.plan;

import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The partitions that a planner has to look at: those that have changed, and those whose rest is
 * over. They take turns. Thread-safe.
 */
final class DuePartitions {
  private static final Duration MIN_REST = Duration.ofSeconds(5);

  private final TimeSource time;
  private final Set<String> due = new LinkedHashSet<>();

  /** The last rest of each partition that has not changed since. */
  private final Map<String, Rest> rests = new HashMap<>();

  private final NavigableSet<Rest> byEnd =
      new TreeSet<>(Comparator.comparingLong(Rest::endNanos).thenComparing(Rest::partition));

  private record Rest(String partition, long unchangedSinceNanos, long endNanos) {}

  DuePartitions(TimeSource time) {
    this.time = time;
  }

  synchronized void changed(String partition) {
    Optional.ofNullable(rests.remove(partition)).ifPresent(byEnd::remove);
    due.add(partition);
  }

  /** Takes out some that are due. The caller looks at them afterwards, and so misses no change. */
  synchronized List<String> take(int maxCount) {
    endRests(time.monotonicNanos());
    List<String> taken = due.stream().limit(maxCount).toList();
    taken.forEach(due::remove);
    return taken;
  }

  private void endRests(long nowNanos) {
    while (!byEnd.isEmpty() && byEnd.first().endNanos() <= nowNanos) {
      due.add(byEnd.pollFirst().partition());
    }
  }

  synchronized void putBack(Collection<String> partitions) {
    due.addAll(partitions);
  }

  /** Has a partition looked at again after half the time that it has been unchanged, or sooner. */
  synchronized void rest(String partition, Duration max) {
    long now = time.monotonicNanos();
    Optional<Rest> last = Optional.ofNullable(rests.get(partition));
    last.ifPresent(byEnd::remove);
    long since = last.map(Rest::unchangedSinceNanos).orElse(now);
    long nanos = Math.max(MIN_REST.toNanos(), Math.min(max.toNanos(), (now - since) / 2));
    Rest rest = new Rest(partition, since, now + nanos);
    rests.put(partition, rest);
    byEnd.add(rest);
  }

  /** The time until one is due; empty if none will be without a change. */
  synchronized Optional<Duration> untilNext() {
    long now = time.monotonicNanos();
    endRests(now);
    return due.isEmpty()
        ? byEnd.stream().findFirst().map(rest -> Duration.ofNanos(rest.endNanos() - now))
        : Optional.of(Duration.ZERO);
  }
}
