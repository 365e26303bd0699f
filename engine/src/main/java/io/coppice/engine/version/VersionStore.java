package io.coppice.engine.version;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

/**
 * The published state of an engine: an immutable value for the catalog, and one for the rows of
 * each table. A reader gets all values of one moment by one volatile read. Thread-safe.
 */
public final class VersionStore {
  /*
   * A change copies the list of buckets and one bucket. The store's monitor orders the changes. It is
   * the last lock in the order: code under it takes no other lock and touches no disk.
   */
  private static final int BUCKETS = 128;

  private final AtomicInteger slots = new AtomicInteger();
  private final AnnouncedChanges announced = new AnnouncedChanges();
  private volatile Version current =
      new Version(Collections.nCopies(BUCKETS, Map.of()), new Latecomer());

  // Guarded by the monitor.
  private Version next = current;
  private int depth;
  private final List<Version> pinned = new ArrayList<>();

  /**
   * A slot whose first value counts for the versions before it. Each version has the empty end of
   * the chain as it was then, so the values go with the last version that needs them.
   */
  private static final class Latecomer {
    private Slot<?> slot;
    private Object value;

    /** Null at the empty end. It is written last. */
    private volatile Latecomer next;
  }

  /** The values of all listed slots at one moment. They do not change. */
  public static final class Version {
    private final List<Map<Slot<?>, Object>> buckets;
    private final Latecomer later;

    private Version(List<Map<Slot<?>, Object>> buckets, Latecomer later) {
      this.buckets = buckets;
      this.later = later;
    }

    /** The value of a slot. One that was not listed, as of a temporary table, gives its latest. */
    public <T> T get(Slot<T> slot) {
      Object value = buckets.get(slot.bucket).get(slot);
      for (Latecomer one = later; value == null && one.next != null; one = one.next) {
        value = one.slot == slot ? one.value : null;
      }
      return value == null ? slot.latest : slot.type.cast(value);
    }

    private Version with(Slot<?> slot) {
      Map<Slot<?>, Object> bucket = new HashMap<>(buckets.get(slot.bucket));
      bucket.compute(slot, (key, before) -> slot.listed ? slot.latest : null);
      List<Map<Slot<?>, Object>> all = new ArrayList<>(buckets);
      all.set(slot.bucket, bucket);
      return new Version(all, later);
    }
  }

  /** A variable whose value is a part of each version while it is listed. */
  public final class Slot<T> {
    private final int bucket = Math.floorMod(slots.getAndIncrement(), BUCKETS);
    private final Class<T> type;
    private volatile T latest;
    private volatile boolean listed;

    private Slot(Class<T> type, T first) {
      this.type = type;
      this.latest = first;
    }

    /** The last value, which a running {@link #atomically} may not have published yet. */
    public T latest() {
      return latest;
    }

    public boolean isListed() {
      return listed;
    }

    /** Replaces the value. The function runs under the store's monitor. */
    public void update(UnaryOperator<T> change) {
      atomically(
          () -> {
            latest = change.apply(latest);
            next = listed ? next.with(this) : next;
          });
    }

    /** Adds the slot to later versions, or takes it out of them. */
    public void list(boolean wanted) {
      atomically(
          () -> {
            if (listed != wanted) {
              listed = wanted;
              next = next.with(this);
            }
          });
    }

    /** Lists a new slot, and gives its present value to all earlier versions. */
    public void listInAllVersions() {
      atomically(
          () -> {
            Latecomer end = new Latecomer();
            Latecomer own = next.later;
            own.slot = this;
            own.value = latest;
            own.next = end;
            next = new Version(next.buckets, end);
            list(true);
          });
    }
  }

  /** A new slot, which is not listed. */
  public <T> Slot<T> slot(Class<T> type, T first) {
    return new Slot<>(type, first);
  }

  public AnnouncedChanges announced() {
    return announced;
  }

  public Version current() {
    return current;
  }

  /** The current version, whose parts the tables keep until {@link #unpin}. */
  public synchronized Version pin() {
    pinned.add(current);
    return current;
  }

  public synchronized void unpin(Version version) {
    pinned.remove(version);
  }

  public synchronized List<Version> pinned() {
    return List.copyOf(pinned);
  }

  /** Runs changes of slots, and publishes them as one version. */
  public synchronized void atomically(Runnable changes) {
    depth++;
    try {
      changes.run();
    } finally {
      if (--depth == 0) {
        current = next;
      }
    }
  }
}
