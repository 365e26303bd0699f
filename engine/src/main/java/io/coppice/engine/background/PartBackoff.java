package io.coppice.engine.background;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.time.Backoff;
import io.coppice.base.time.TimeSource;
import io.coppice.parts.name.PartName;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/**
 * Parts with which something failed: they are left alone for a while, longer each time, and others
 * go on meanwhile. Thread-safe.
 */
public final class PartBackoff {
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(5));

  private record Pause(int failures, long untilNanos) {}

  private final TimeSource time;
  private final ReentrantLock lock = new ReentrantLock();

  @GuardedBy("lock")
  private final Map<PartName, Pause> parts = new HashMap<>();

  public PartBackoff(TimeSource time) {
    this.time = time;
  }

  /** Notes a failure; tells how long the parts wait now: a second after the first. */
  public Duration failed(Collection<PartName> together) {
    lock.lock();
    try {
      int failures = 1;
      for (PartName part : together) {
        Pause before = parts.get(part);
        failures = Math.max(failures, before == null ? 1 : before.failures() + 1);
      }
      Duration wait = BACKOFF.after(failures);
      Pause after = new Pause(failures, time.monotonicNanos() + wait.toNanos());
      together.forEach(part -> parts.put(part, after));
      return wait;
    } finally {
      lock.unlock();
    }
  }

  /** Whether a part is to be left alone now. */
  public boolean waits(PartName part) {
    lock.lock();
    try {
      Pause backoff = parts.get(part);
      return backoff != null && time.monotonicNanos() - backoff.untilNanos() < 0;
    } finally {
      lock.unlock();
    }
  }

  /** Forgets the failures of parts that are not there any more. */
  public void keepOnly(Collection<PartName> there) {
    keepOnly(there::contains);
  }

  /** The same without a list of all parts. */
  public void keepOnly(Predicate<PartName> there) {
    lock.lock();
    try {
      parts.keySet().removeIf(there.negate());
    } finally {
      lock.unlock();
    }
  }

  /** Forgets all failures. */
  public void clear() {
    lock.lock();
    try {
      parts.clear();
    } finally {
      lock.unlock();
    }
  }
}
