package io.coppice.engine.background;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The partitions of a table in which a merge may be due. Each is in one of three states.
 *
 * <ul>
 *   <li>Awake: it has changed, or had a merge at the last look.
 *   <li>Hindered: it waits for something that does not report its end, such as free space.
 *   <li>Asleep: it has no merge before a deadline, unless it changes.
 * </ul>
 *
 * <p>A partition is taken before its parts are read, so a change during the look wakes it again.
 * Thread-safe. It calls nothing under its lock.
 */
public final class PartitionAgenda {
  private record Deadline(long millis, String partition) {}

  private final Set<String> awake = new LinkedHashSet<>();
  private final Set<String> hindered = new LinkedHashSet<>();
  private final Map<String, Deadline> asleep = new HashMap<>();
  private final TreeSet<Deadline> deadlines =
      new TreeSet<>(Comparator.comparingLong(Deadline::millis).thenComparing(Deadline::partition));

  public synchronized void wake(String partition) {
    hindered.remove(partition);
    Optional.ofNullable(asleep.remove(partition)).ifPresent(deadlines::remove);
    awake.add(partition);
  }

  public synchronized int hinderedCount() {
    return hindered.size();
  }

  /** Wakes the partition that has been hindered for longest. */
  public synchronized void wakeFirstHindered() {
    hindered.stream().findFirst().ifPresent(this::wake);
  }

  public synchronized void wakeHindered() {
    awake.addAll(hindered);
    hindered.clear();
  }

  /** The partition that has been awake for longest. It sleeps for ever unless it is given back. */
  public synchronized Optional<String> take(long nowMillis) {
    while (hasDeadlineBy(nowMillis)) {
      wake(deadlines.first().partition());
    }
    Optional<String> first = awake.stream().findFirst();
    first.ifPresent(awake::remove);
    return first;
  }

  /** Gives a partition back. A deadline of now means that it is hindered. */
  public synchronized void rest(String partition, long nowMillis, long untilMillis) {
    if (awake.contains(partition) || untilMillis == Long.MAX_VALUE) {
      return;
    }
    if (untilMillis <= nowMillis) {
      hindered.add(partition);
    } else {
      Deadline deadline = new Deadline(untilMillis, partition);
      asleep.put(partition, deadline);
      deadlines.add(deadline);
    }
  }

  public synchronized boolean allAsleep(long nowMillis) {
    return awake.isEmpty() && hindered.isEmpty() && !hasDeadlineBy(nowMillis);
  }

  private boolean hasDeadlineBy(long millis) {
    return !deadlines.isEmpty() && deadlines.first().millis() <= millis;
  }
}
