package io.coppice.engine.store;

import io.coppice.base.disk.Disk;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The merged or inserted parts of a plain table whose rows have all cancelled each other. Nobody
 * has dropped them, so their blocks stay in the {@link DeduplicationLog}. Each is an empty file
 * with the part's name in {@code cancelled-1}, where 1 is the version. Thread-safe.
 */
public final class CancelledParts {
  private static final String DIRECTORY = "cancelled-1";

  private final Disk table;

  /** Each with the last change of the table's parts that has brought rows of it. */
  private final Map<PartName, Long> parts = new HashMap<>();

  /** Those of drops that may still fail. */
  private final Set<PartName> leaving = new HashSet<>();

  /** Whether a failed write may have left some without a file. */
  private boolean unsaved;

  private final AtomicLong drops = new AtomicLong();

  /** Takes the directory that has the table's log. */
  public CancelledParts(Disk table) {
    this.table = table;
  }

  public synchronized void load() throws IOException {
    if (table.exists(DIRECTORY)) {
      for (Disk.Entry file : table.list(DIRECTORY)) {
        PartName.tryParse(file.name())
            .or(() -> PartName.tryParseWithDays(file.name()))
            .ifPresent(part -> parts.put(part, 0L));
      }
    }
  }

  /** Whether the table has ever remembered a block. */
  public boolean isNeeded() throws IOException {
    return table.exists(DeduplicationLog.DIRECTORY);
  }

  public synchronized List<PartName> all() {
    return List.copyOf(parts.keySet());
  }

  /** Whether one of them has the rows of an inserted part. */
  public synchronized boolean covers(PartName inserted) {
    return !parts.keySet().stream().allMatch(inserted::disjoint);
  }

  /** A change by which the table had an inserted part; 0 unless one of them has its rows. */
  public synchronized long changeOf(PartName inserted) {
    return parts.keySet().stream()
        .filter(part -> !part.disjoint(inserted))
        .mapToLong(parts::get)
        .min()
        .orElse(0);
  }

  /** Grows when a drop has taken some. */
  public long drops() {
    return drops.get();
  }

  /** Durable when this returns. */
  public synchronized void add(PartName part, long change) throws IOException {
    add(Map.of(part, change));
  }

  private void add(Map<PartName, Long> more) throws IOException {
    parts.putAll(more); // a failure may leave the files
    Set<PartName> due = (unsaved ? parts : more).keySet();
    unsaved = true;
    table.createDirectories(DIRECTORY);
    for (PartName part : due) {
      if (!table.exists(path(part))) {
        table.create(path(part)).close();
      }
    }
    table.syncDirectory(DIRECTORY);
    table.syncDirectory("");
    unsaved = false;
  }

  /** Repeats a write that has failed, and returns whether all are durable. */
  public synchronized boolean trySave() {
    if (unsaved) {
      Cleanup.run("keep the ids of cancelled parts", () -> add(Map.of()));
    }
    return !unsaved;
  }

  /**
   * Removes some before a drop, so that no crash keeps the dropped ids. They return if it fails.
   *
   * @param open whether the table is open; a drop that has closed it may still take effect
   */
  public void drop(Predicate<PartName> which, IoAction drop, BooleanSupplier open)
      throws IOException {
    Map<PartName, Long> taken = new HashMap<>();
    boolean done = false;
    try {
      synchronized (this) {
        parts.keySet().stream().filter(which).forEach(part -> taken.put(part, parts.get(part)));
        leaving.removeIf(which);
        leaving.addAll(taken.keySet());
        remove(taken::containsKey);
      }
      drop.run();
      done = true;
    } finally {
      if (!taken.isEmpty()) {
        settle(taken, done || !open.getAsBoolean());
      }
    }
  }

  private synchronized void settle(Map<PartName, Long> taken, boolean dropped) {
    taken.keySet().retainAll(leaving);
    leaving.removeAll(taken.keySet());
    if (dropped) {
      drops.incrementAndGet();
    } else {
      Cleanup.run("keep the ids of cancelled parts", () -> add(taken));
    }
  }

  /** Durable when this returns. */
  public synchronized void remove(Predicate<PartName> which) throws IOException {
    List<PartName> gone = parts.keySet().stream().filter(which).toList();
    if (!gone.isEmpty() && table.exists(DIRECTORY)) {
      for (PartName part : gone) {
        table.deleteRecursively(path(part));
      }
      table.syncDirectory(DIRECTORY);
    }
    gone.forEach(parts::remove);
  }

  private static String path(PartName part) {
    return DIRECTORY + "/" + part.text();
  }
}
