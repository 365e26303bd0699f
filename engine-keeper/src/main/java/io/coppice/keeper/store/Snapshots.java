package io.coppice.keeper.store;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The directory {@code snapshots}, whose files are named {@code INDEX-TERM.snapshot}. A file gets
 * that name only when it is complete and synced. Thread-safe.
 */
public final class Snapshots {
  private static final System.Logger LOG = System.getLogger(Snapshots.class.getName());
  private static final String DIRECTORY = "snapshots";
  private static final Pattern NAME = Pattern.compile("(\\d{18})-(\\d{1,9})\\.snapshot");
  private static final int KEPT = 3;

  /** Identifies a snapshot. */
  public record Key(long index, int term) {
    public static Key of(Snapshot snapshot) {
      return new Key(snapshot.index(), snapshot.term());
    }

    public String path() {
      return String.format(Locale.ROOT, "%s/%018d-%d.snapshot", DIRECTORY, index, term);
    }
  }

  private final Disk disk;
  private final boolean hashed;
  private final boolean zstd;

  public Snapshots(Disk disk, boolean hashed, boolean zstd) {
    this.disk = disk;
    this.hashed = hashed;
    this.zstd = zstd;
  }

  /** Creates the directory, and removes what interrupted writes left in it. */
  public void prepare() throws IOException {
    disk.createDirectories(DIRECTORY);
    disk.syncDirectory("");
    for (Disk.Entry file :
        disk.list(DIRECTORY, name -> name.endsWith(AtomicFile.TEMPORARY_SUFFIX))) {
      disk.delete(DIRECTORY + "/" + file.name());
    }
    disk.syncDirectory(DIRECTORY);
  }

  /** The snapshots, newest first. */
  public List<Key> list() throws IOException {
    List<Key> keys = new ArrayList<>();
    if (disk.exists(DIRECTORY)) {
      for (Disk.Entry file : disk.list(DIRECTORY, NAME.asMatchPredicate())) {
        String[] numbers = file.name().split("[-.]");
        keys.add(0, new Key(Long.parseLong(numbers[0]), Integer.parseInt(numbers[1])));
      }
    }
    return keys;
  }

  /** Reads a file and checks its digest, and that it is the expected snapshot. */
  public Snapshot read(String path, Key expected) throws IOException {
    Snapshot snapshot =
        SnapshotFile.read(
            disk, path, hashed ? SnapshotFile.Digest.VERIFY : SnapshotFile.Digest.NONE);
    if (!Key.of(snapshot).equals(expected)) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "the snapshot %s holds %s, expected %s",
          disk.describe(path),
          Key.of(snapshot),
          expected);
    }
    return snapshot;
  }

  /**
   * The newest snapshot that can be read. One that cannot is passed over only if the log leads from
   * an older one past it; it is then renamed to end in {@code .damaged}.
   *
   * @throws EngineException CORRUPTED_DATA if no snapshot and the log together give the whole state
   */
  public Snapshot recover(LogContents log) throws IOException {
    List<Key> damaged = new ArrayList<>();
    String problems = "";
    Snapshot found = Snapshot.initial(hashed);
    for (Key key : list()) {
      try {
        found = read(key.path(), key);
        break;
      } catch (EngineException e) {
        if (e.code() != ErrorCode.CORRUPTED_DATA) {
          throw e;
        }
        damaged.add(key);
        problems += e.getMessage() + "; ";
      }
    }
    if (found.index() < log.baseIndex()
        || !damaged.isEmpty() && damaged.get(0).index() > log.lastIndex()) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%sthe newest usable snapshot in %s is at index %d, but the changelog holds only the entries after %d up to %d."
              + " Either start with --recover to fetch the leader's snapshot, or restore the directory from a copy if this keeper runs alone",
          problems,
          disk.describe(DIRECTORY),
          found.index(),
          log.baseIndex(),
          log.lastIndex());
    }
    for (Key key : damaged) {
      disk.replace(key.path(), key.path() + ".damaged");
    }
    if (!damaged.isEmpty()) {
      LOG.log(
          System.Logger.Level.WARNING,
          problems + "replaying the changelog from index " + found.index() + " instead");
    }
    return found;
  }

  /** Writes a snapshot durably. */
  public void write(Snapshot snapshot) throws IOException {
    Key key = Key.of(snapshot);
    String temporary = key.path() + AtomicFile.TEMPORARY_SUFFIX;
    discard(temporary);
    SnapshotFile.write(disk, temporary, snapshot, zstd);
    adopt(temporary, key);
  }

  /** A path for a file that is being received. */
  public static String incomingPath(long number) {
    return DIRECTORY + "/incoming-" + number + AtomicFile.TEMPORARY_SUFFIX;
  }

  /** Gives a complete and synced file its final name. */
  public void adopt(String temporary, Key key) throws IOException {
    disk.replace(temporary, key.path());
    disk.syncDirectory(DIRECTORY);
  }

  /** Deletes a temporary file, if it exists. */
  public void discard(String temporary) throws IOException {
    if (disk.exists(temporary)) {
      disk.delete(temporary);
    }
  }

  /** Moves all snapshots into another directory. */
  public void moveTo(String directory) throws IOException {
    for (Key key : list()) {
      disk.replace(key.path(), directory + key.path().substring(DIRECTORY.length()));
    }
    disk.syncDirectory(directory);
    disk.syncDirectory(DIRECTORY);
  }

  /**
   * Deletes all but the three newest. A failure to delete is logged and tried again next time.
   *
   * @return the index of the oldest that is kept, after which the log is needed; 0 with fewer than
   *     three
   */
  public long prune() throws IOException {
    List<Key> keys = list();
    for (Key key : keys.subList(Math.min(KEPT, keys.size()), keys.size())) {
      try {
        disk.delete(key.path());
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "cannot delete the old snapshot " + disk.describe(key.path()) + ": " + e);
      }
    }
    return keys.size() < KEPT ? 0 : keys.get(KEPT - 1).index();
  }
}
