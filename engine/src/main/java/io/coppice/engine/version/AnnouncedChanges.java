package io.coppice.engine.version;

import io.coppice.base.duty.Signal;
import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Changes of tables that a client may hear of before this engine publishes them. ZooKeeper counts a
 * replica in a quorum, and may tell the inserting server first. A read that begins meanwhile waits
 * for the change. Thread-safe.
 */
public final class AnnouncedChanges {
  /** Counted from the announcement, because reads must go on while ZooKeeper is silent. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(2);

  private final List<Change> open = new CopyOnWriteArrayList<>();

  /** A change that is neither published nor given up yet. */
  public final class Change {
    private final Set<UUID> tables;
    private final Signal ended;
    private final TimeSource time;
    private final long announcedNanos;

    private Change(Set<UUID> tables, Signal ended, TimeSource time) {
      this.tables = Set.copyOf(tables);
      this.ended = ended;
      this.time = time;
      this.announcedNanos = time.monotonicNanos();
    }

    public boolean concerns(UUID table) {
      return tables.contains(table);
    }

    public void await() {
      Duration left = MAX_WAIT.minusNanos(time.monotonicNanos() - announcedNanos);
      if (!left.isNegative()) {
        ended.await(left, () -> !open.contains(this));
      }
    }

    public void end() {
      open.remove(this);
      ended.raise();
    }
  }

  /** Announces a change, which the caller ends. */
  public Change add(Set<UUID> tables, Signal ended, TimeSource time) {
    Change change = new Change(tables, ended, time);
    open.add(change);
    return change;
  }

  public List<Change> open() {
    return List.copyOf(open);
  }

  /** Waits for the changes that are open now, and not for later ones. */
  public void awaitAll() {
    open.forEach(Change::await);
  }

  /** The same for one table. */
  public void await(UUID table) {
    for (Change change : open) {
      if (change.concerns(table)) {
        change.await();
      }
    }
  }
}
