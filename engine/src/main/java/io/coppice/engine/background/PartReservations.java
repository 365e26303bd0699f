package io.coppice.engine.background;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.store.Mutations;
import io.coppice.parts.name.PartName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The parts of a table that merges and mutations have taken for themselves: no two works write the
 * same rows. A part is taken with what mutations make of it meanwhile. Thread-safe.
 */
public final class PartReservations {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition freed = lock.newCondition();

  /** Names as before any mutation. */
  @GuardedBy("lock")
  private final Set<PartName> names = new HashSet<>();

  /** The data versions that some of them are going to get. */
  @GuardedBy("lock")
  private final Map<PartName, Long> versions = new HashMap<>();

  private static PartName unmutated(PartName name) {
    return Mutations.through(name, 0);
  }

  /** Takes all of some parts, or none if any is taken already. */
  public boolean take(Collection<PartName> wanted) {
    List<PartName> plain = wanted.stream().map(PartReservations::unmutated).toList();
    lock.lock();
    try {
      if (!Collections.disjoint(names, plain)) {
        return false;
      }
      names.addAll(plain);
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Says which data version the work on some taken parts gives its result. */
  public void noteVersion(Collection<PartName> taken, long version) {
    lock.lock();
    try {
      taken.forEach(name -> versions.put(unmutated(name), version));
    } finally {
      lock.unlock();
    }
  }

  /** The coming versions of those of some parts that are taken; empty where one is not known. */
  public List<OptionalLong> versions(Collection<PartName> some) {
    lock.lock();
    try {
      List<OptionalLong> coming = new ArrayList<>();
      for (PartName name : among(some)) {
        Long version = versions.get(unmutated(name));
        coming.add(version == null ? OptionalLong.empty() : OptionalLong.of(version));
      }
      return coming;
    } finally {
      lock.unlock();
    }
  }

  /** Gives parts back that were taken. */
  public void free(Collection<PartName> taken) {
    freeing(taken).run();
  }

  /** Prepares {@link #free}, so that it needs no memory when it runs. */
  public Runnable freeing(Collection<PartName> taken) {
    PartName[] plain = taken.stream().map(PartReservations::unmutated).toArray(PartName[]::new);
    return () -> {
      lock.lock();
      try {
        for (PartName name : plain) {
          names.remove(name);
          versions.remove(name);
        }
        freed.signalAll();
      } finally {
        lock.unlock();
      }
    };
  }

  /** Whether a part is taken now. */
  public boolean has(PartName part) {
    lock.lock();
    try {
      return names.contains(unmutated(part));
    } finally {
      lock.unlock();
    }
  }

  /** Those of some parts that are taken now. */
  public Set<PartName> among(Collection<PartName> some) {
    lock.lock();
    try {
      Set<PartName> taken = new HashSet<>();
      for (PartName name : some) {
        if (names.contains(unmutated(name))) {
          taken.add(name);
        }
      }
      return taken;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until one of these parts, which were taken, is given back.
   *
   * @return false when that takes longer than {@code most}
   */
  public boolean awaitFreed(Set<PartName> taken, Duration most, TimeSource time)
      throws InterruptedException {
    long until = time.monotonicNanos() + most.toNanos();
    List<PartName> plain = taken.stream().map(PartReservations::unmutated).toList();
    lock.lock();
    try {
      while (names.containsAll(plain)) {
        if (time.monotonicNanos() >= until) {
          return false;
        }
        Cancellation.current().await(time, lock, freed, until);
      }
      return true;
    } finally {
      lock.unlock();
    }
  }
}
