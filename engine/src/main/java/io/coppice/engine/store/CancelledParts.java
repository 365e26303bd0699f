package io.coppice.engine.store;

import io.coppice.base.disk.Disk;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The merged parts of a plain table whose rows have all cancelled each other. Nobody has dropped
 * them, so their blocks stay in the {@link DeduplicationLog}. Each is an empty file with the part's
 * name in {@code cancelled-1}, where 1 is the version. Thread-safe.
 */
public final class CancelledParts {
  private static final String DIRECTORY = "cancelled-1";

  private final Disk table;
  private final Set<PartName> parts = new HashSet<>();

  /** Takes the directory that has the table's log. */
  public CancelledParts(Disk table) {
    this.table = table;
  }

  public synchronized void load() throws IOException {
    if (table.exists(DIRECTORY)) {
      for (Disk.Entry file : table.list(DIRECTORY)) {
        PartName.tryParse(file.name())
            .or(() -> PartName.tryParseWithDays(file.name()))
            .ifPresent(parts::add);
      }
    }
  }

  /** Whether the table has ever remembered a block. */
  public boolean isNeeded() throws IOException {
    return table.exists(DeduplicationLog.DIRECTORY);
  }

  public synchronized List<PartName> all() {
    return List.copyOf(parts);
  }

  /** Whether one of them has the rows of an inserted part. */
  public synchronized boolean covers(PartName inserted) {
    return !parts.stream().allMatch(inserted::disjoint);
  }

  /** Durable when this returns. */
  public synchronized void add(PartName part) throws IOException {
    parts.add(part); // a failure may leave the file
    table.createDirectories(DIRECTORY);
    if (!table.exists(path(part))) {
      table.create(path(part)).close();
    }
    table.syncDirectory(DIRECTORY);
    table.syncDirectory("");
  }

  /** Durable when this returns. It comes before a drop, so that no crash keeps the dropped ids. */
  public synchronized void remove(Predicate<PartName> which) throws IOException {
    List<PartName> gone = parts.stream().filter(which).toList();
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
