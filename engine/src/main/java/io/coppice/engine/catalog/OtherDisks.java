package io.coppice.engine.catalog;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** The directories that tables have on the disks beside the data directory. Thread-safe. */
final class OtherDisks {
  private static final System.Logger LOG = System.getLogger(OtherDisks.class.getName());

  private final Disk home;
  private final Map<String, Disk> disks;

  /** Dropped tables at whose deletion a disk has failed. */
  private final Set<UUID> left = ConcurrentHashMap.newKeySet();

  OtherDisks(Disk home, Map<String, Disk> disks) {
    this.home = home;
    this.disks = disks;
  }

  /**
   * Whether a dropped table has used a disk that is not configured now. Its directory is then
   * emptied but for the list of its disks, so that a later start finishes the drop.
   */
  boolean postpones(UUID table) throws IOException {
    Disk directory = home.within(Layout.store(table));
    List<String> away;
    try {
      away =
          DiskList.read(directory).stream()
              .flatMap(list -> list.disks().stream())
              .map(DiskList.Listed::name)
              .filter(name -> !disks.containsKey(name))
              .toList();
    } catch (EngineException damaged) {
      return false; // a crash has interrupted its deletion
    }
    if (!away.isEmpty()) {
      for (Disk.Entry entry : directory.list("", name -> !name.equals(DiskList.FILE))) {
        directory.deleteRecursively(entry.name());
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "a dropped table stays on the disks {0} until they are configured; to forget them, delete {1}",
          away,
          directory.describe(DiskList.FILE));
    }
    return !away.isEmpty();
  }

  /**
   * Deletes the directories of a dropped table, durably.
   *
   * @return false if a disk has failed; {@link #retry} or the next start goes on then
   */
  boolean delete(UUID table) {
    String store = Layout.store(table);
    boolean deleted = true;
    for (Map.Entry<String, Disk> other : disks.entrySet()) {
      Disk disk = other.getValue();
      try {
        if (disk.exists(DiskPath.parent(store))) {
          disk.deleteRecursively(store);
          disk.syncDirectory(DiskPath.parent(store));
        }
      } catch (IOException | EngineException e) {
        deleted = false;
        LOG.log(
            left.contains(table) ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
            "a dropped table is deleted from disk {0} later: {1}",
            other.getKey(),
            IoFailures.describe(e));
      }
    }
    if (deleted) {
      left.remove(table);
    } else {
      left.add(table);
    }
    return deleted;
  }

  boolean deleting(UUID table) {
    return left.contains(table);
  }

  /** Deletes again where it has failed. The next start deletes the table's file. */
  void retry() {
    left.forEach(this::delete);
  }

  /**
   * Refuses a UUID for a new table if another table has left files under it.
   *
   * @param attached whether the table is to take over such files
   */
  void requireUnused(UUID table, boolean attached) throws IOException {
    String store = Layout.store(table);
    for (Disk disk : disks.values()) {
      if (deleting(table) || !attached && disk.exists(store) && !disk.list(store).isEmpty()) {
        throw EngineException.of(
            ErrorCode.TABLE_ALREADY_EXISTS,
            "%s has files of another table with this UUID; name another UUID, or none",
            disk.describe(store));
      }
    }
  }

  /** The changes that rename a directory on each disk that has it. */
  List<Journal.Change> renames(String from, String to) throws IOException {
    List<Journal.Change> changes = new ArrayList<>();
    for (Map.Entry<String, Disk> other : disks.entrySet()) {
      if (other.getValue().exists(from)) {
        changes.add(Journal.Change.rename(from, to).on(Optional.of(other.getKey())));
      }
    }
    return changes;
  }
}
