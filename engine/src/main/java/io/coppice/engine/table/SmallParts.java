package io.coppice.engine.table;

import io.coppice.base.check.Threshold;
import io.coppice.base.disk.Disk;
import io.coppice.engine.Replication;
import io.coppice.engine.redo.Redo;
import io.coppice.engine.redo.RedoDisk;
import io.coppice.engine.runtime.RecentCount;
import io.coppice.parts.name.PartName;
import io.coppice.parts.write.Placement;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The small parts of a plain table in the data directory. They are written into memory, and commit
 * through the redo log. Thread-safe.
 */
public final class SmallParts {
  private final TableState table;
  private final RecentCount commits;

  /** Empty for a replica, whose protocols rely on its files. */
  private final Optional<RedoDisk> home;

  SmallParts(TableState table) {
    this.table = table;
    this.commits = new RecentCount(table.resources().config().time());
    this.home =
        table.disks().home() instanceof RedoDisk disk && !Replication.of(table.create())
            ? Optional.of(disk)
            : Optional.empty();
  }

  /** The directory in which to create a part of about this size, given the usual one. */
  public Disk directory(long sizeBytes, Disk usual) {
    return home.filter(disk -> !table.disks().spread() && disk.redo().hasRoom(sizeBytes))
        .<Disk>map(RedoDisk::buffering)
        .orElse(usual);
  }

  /** Places small inserted parts in memory, and the others as usual. */
  public Placement placement(Optional<Placement> usual) {
    return (sizeBytes, ttl) -> {
      Placement.Place place =
          usual.isPresent()
              ? usual.get().reserve(sizeBytes, ttl)
              : Placement.Place.in(table.directory());
      Disk directory = directory(sizeBytes, place.directory());
      if (directory.equals(place.directory())) {
        return place;
      }
      place.close();
      return Placement.Place.inMemory(directory);
    };
  }

  /** Whether the redo log can commit some temporary directories. */
  public boolean areBuffered(Collection<String> directories) {
    return directories.stream()
        .allMatch(one -> home.filter(disk -> disk.redo().canCommit(disk.whole(one))).isPresent());
  }

  /** The files of a finished temporary directory. Buffered ones can be read after its commit. */
  public Disk files(String directory) throws IOException {
    Optional<Disk> copy =
        home.isPresent() ? home.get().redo().copyOf(home.get().whole(directory)) : Optional.empty();
    return copy.isPresent() ? copy.get() : table.directory().beside(directory).within(directory);
  }

  /** Writes some temporary directories to the disk, for a commit that is not logged. */
  public void write(Collection<String> directories) throws IOException {
    for (String directory : home.isPresent() ? directories : List.<String>of()) {
      home.get().redo().release(home.get().whole(directory));
    }
  }

  /** Counts a commit, and returns its renames for the log. */
  public List<Redo.Rename> renames(Map<String, String> names) {
    RedoDisk disk = home.orElseThrow();
    commits.add();
    boolean atOnce = !isBusy();
    return names.entrySet().stream()
        .map(
            name ->
                new Redo.Rename(
                    disk.whole(name.getKey()),
                    disk.whole(name.getValue()),
                    table.durable(),
                    atOnce))
        .toList();
  }

  /** Renames some directories through the log; false unless all of them are buffered. */
  boolean commit(Map<String, String> names) throws IOException {
    if (names.isEmpty() || !areBuffered(names.keySet())) {
      return false;
    }
    home.orElseThrow().redo().commit(renames(names));
    return true;
  }

  /** Whether commits come so fast that most parts are merged within a second. */
  public boolean isBusy() {
    return Threshold.BUSY_COMMITS.isExceededBy(commits.perSecond());
  }

  /** Whether a part has never been on the disk, so that no other process needs its files. */
  boolean isOnlyLogged(PartName part) {
    return home.filter(disk -> disk.redo().isOnlyLogged(disk.whole(part.text()))).isPresent();
  }
}
