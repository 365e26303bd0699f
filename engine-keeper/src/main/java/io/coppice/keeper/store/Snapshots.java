package io.coppice.keeper.store;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.state.TreeChanges;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/**
 * The directory {@code snapshots}. A full snapshot is {@code INDEX-TERM.snapshot}, and an
 * incremental one is {@code INDEX-TERM.INDEX-TERM.changes}, whose second half names the full one
 * that it builds on. Successive snapshots never need the same file, so damage to one file spares
 * one of them.
 *
 * <p>A file gets its name only when it is synced and has been read back. A full one is read again
 * for each snapshot that builds on it. Thread-safe, but one thread writes.
 */
public final class Snapshots {
  private static final System.Logger LOG = System.getLogger(Snapshots.class.getName());
  private static final String DIRECTORY = "snapshots";

  /** A base is written anew after so many uses, because reading it may only reach a cache. */
  private static final int MAX_BASE_USES = 50;

  private static final Pattern NAME =
      Pattern.compile("\\d{18}-\\d{1,9}\\.(snapshot|\\d{18}-\\d{1,9}\\.changes)");

  /**
   * What is written and kept.
   *
   * @param kept how many snapshots stay, besides the full ones that they need
   * @param reservedEntries how many entries of the log before the newest snapshot stay at least
   * @param changedPercent a snapshot is incremental if at most this share of its znodes has changed
   */
  public record Policy(int kept, long reservedEntries, int changedPercent) {
    /** Three full snapshots. */
    public static final Policy FULL = new Policy(3, 0, 0);
  }

  /** A file, and the full snapshot that it needs: itself, unless it is incremental. */
  private record Stored(Key key, Key full) {
    String path() {
      return key.equals(full)
          ? key.path()
          : DIRECTORY + "/" + key.name() + "." + full.name() + ".changes";
    }
  }

  /** Identifies a snapshot. */
  public record Key(long index, int term) {
    public static Key of(Snapshot snapshot) {
      return new Key(snapshot.index(), snapshot.term());
    }

    /** The path of its full snapshot. */
    public String path() {
      return DIRECTORY + "/" + name() + ".snapshot";
    }

    private String name() {
      return String.format(Locale.ROOT, "%018d-%d", index, term);
    }
  }

  private final Disk disk;
  private final boolean hashed;
  private final boolean zstd;

  private final Policy policy;

  /** The last full snapshots that were written, with the one that was used last at the end. */
  private final Deque<Base> bases = new ConcurrentLinkedDeque<>();

  private final AtomicLong damagedCount = new AtomicLong();

  private record Base(Snapshot snapshot, int uses) {}

  public Snapshots(Disk disk, boolean hashed, boolean zstd) {
    this(disk, hashed, zstd, Policy.FULL);
  }

  public Snapshots(Disk disk, boolean hashed, boolean zstd, Policy policy) {
    this.disk = disk;
    this.hashed = hashed;
    this.zstd = zstd;
    this.policy = policy;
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
    return stored().stream().map(Stored::key).distinct().toList();
  }

  /** Newest first; of two files of one snapshot, the full one first. */
  private List<Stored> stored() throws IOException {
    List<Stored> files = new ArrayList<>();
    if (disk.exists(DIRECTORY)) {
      for (Disk.Entry file : disk.list(DIRECTORY, NAME.asMatchPredicate())) {
        String[] numbers = file.name().split("[-.]", -1);
        Key key = new Key(Long.parseLong(numbers[0]), Integer.parseInt(numbers[1]));
        files.add(
            0,
            new Stored(
                key,
                numbers.length == 3
                    ? key
                    : new Key(Long.parseLong(numbers[2]), Integer.parseInt(numbers[3]))));
      }
    }
    return files;
  }

  /** The newest snapshot up to an index. Its digest is computed, and not checked. */
  Optional<Snapshot> newestUpTo(long index) throws IOException {
    Optional<Stored> file = stored().stream().filter(one -> one.key().index() <= index).findFirst();
    return file.isEmpty()
        ? Optional.empty()
        : Optional.of(read(file.get(), SnapshotFile.Digest.COMPUTE));
  }

  private Snapshot read(Stored file, SnapshotFile.Digest digest) throws IOException {
    if (file.key().equals(file.full())) {
      return expected(file.path(), file.key(), SnapshotFile.read(disk, file.path(), digest));
    } else if (!disk.exists(file.full().path())) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "the snapshot %s holds only the changes since the full snapshot %s, which is"
              + " missing",
          disk.describe(file.path()),
          file.full().path());
    }
    Tree base = read(new Stored(file.full(), file.full()), SnapshotFile.Digest.NONE).tree();
    return expected(
        file.path(), file.key(), SnapshotFile.readChanges(disk, file.path(), base, digest));
  }

  private SnapshotFile.Digest checked() {
    return hashed ? SnapshotFile.Digest.VERIFY : SnapshotFile.Digest.NONE;
  }

  /** Reads a file and checks its digest, and that it is the expected snapshot. */
  public Snapshot read(String path, Key expected) throws IOException {
    return expected(path, expected, SnapshotFile.read(disk, path, checked()));
  }

  private Snapshot expected(String path, Key expected, Snapshot snapshot) {
    if (!Key.of(snapshot).equals(expected)) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "the snapshot %s is damaged or was renamed: it holds %s, expected %s; restore its name or its contents, or replace this member of the ensemble",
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
    List<Stored> damaged = new ArrayList<>();
    String problems = "";
    Snapshot found = Snapshot.initial(hashed);
    for (Stored file : stored()) {
      try {
        found = read(file, checked());
        break;
      } catch (EngineException e) {
        if (e.code() != ErrorCode.CORRUPTED_DATA) {
          throw e;
        }
        damaged.add(file);
        problems += e.getMessage() + "; ";
      }
    }
    if (found.index() < log.baseIndex()
        || (!damaged.isEmpty()
            && damaged.get(0).key().index() > Math.max(found.index(), log.lastIndex()))) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%sthe newest usable snapshot in %s is at index %d, but the changelog holds only the"
              + " entries after %d up to %d. Either start with --recover to fetch the leader's"
              + " snapshot, or restore the directory from a copy if this keeper runs alone",
          problems,
          disk.describe(DIRECTORY),
          found.index(),
          log.baseIndex(),
          log.lastIndex());
    }
    for (Stored file : damaged) {
      disk.replace(file.path(), file.path() + ".damaged");
      damagedCount.incrementAndGet();
    }
    if (!damaged.isEmpty()) {
      LOG.log(
          System.Logger.Level.WARNING,
          problems + "replaying the changelog from index " + found.index() + " instead");
    }
    return found;
  }

  /** Writes a snapshot durably: as changes if the policy allows it, else in full. */
  public void write(Snapshot snapshot) throws IOException {
    int needed = Math.min(2, policy.kept());
    Optional<Base> next = Optional.ofNullable(bases.size() < needed ? null : bases.poll());
    Optional<Snapshot> base = next.filter(one -> one.uses() < MAX_BASE_USES).map(Base::snapshot);
    Optional<List<String>> changed = Optional.empty();
    if (base.isPresent() && isSound(Key.of(base.get()).path())) {
      changed =
          TreeChanges.pathsBetween(
              base.get().tree(),
              snapshot.tree(),
              (long) snapshot.tree().znodeCount() * policy.changedPercent() / 100);
    }
    if (changed.isPresent()) {
      String path = new Stored(Key.of(snapshot), Key.of(base.get())).path();
      String temporary = path + AtomicFile.TEMPORARY_SUFFIX;
      discard(temporary);
      SnapshotFile.writeChanges(disk, temporary, snapshot, changed.get(), zstd);
      SnapshotFile.verify(disk, temporary);
      rename(temporary, path);
      bases.add(new Base(base.get(), next.orElseThrow().uses() + 1));
    } else {
      writeFull(snapshot);
      if (policy.changedPercent() > 0) {
        bases.add(new Base(snapshot, 0));
      }
    }
  }

  private boolean isSound(String path) {
    try {
      SnapshotFile.verify(disk, path);
      return true;
    } catch (NoSuchFileException e) {
      return false; // no snapshot that is kept needed it
    } catch (IOException | EngineException e) {
      damagedCount.incrementAndGet();
      LOG.log(System.Logger.Level.ERROR, e.getMessage() + "; writing a full snapshot instead");
      return false;
    }
  }

  /** How many damaged files it has found. */
  public long damagedCount() {
    return damagedCount.get();
  }

  /** Writes a full snapshot durably. */
  public void writeFull(Snapshot snapshot) throws IOException {
    String path = Key.of(snapshot).path();
    writeTemporary(path + AtomicFile.TEMPORARY_SUFFIX, snapshot);
    rename(path + AtomicFile.TEMPORARY_SUFFIX, path);
  }

  /** Writes and syncs a full snapshot for {@link #adopt}. */
  public void writeTemporary(String temporary, Snapshot snapshot) throws IOException {
    discard(temporary);
    SnapshotFile.write(disk, temporary, snapshot, zstd);
    SnapshotFile.verify(disk, temporary);
  }

  /** A path for a file that is being received. */
  public static String incomingPath(long number) {
    return DIRECTORY + "/incoming-" + number + AtomicFile.TEMPORARY_SUFFIX;
  }

  /** Gives a complete and synced file its final name. */
  public void adopt(String temporary, Key key) throws IOException {
    rename(temporary, key.path());
    bases.clear(); // later trees share no memory with them
  }

  private void rename(String temporary, String path) throws IOException {
    disk.replace(temporary, path);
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
    for (Stored file : stored()) {
      disk.replace(file.path(), directory + file.path().substring(DIRECTORY.length()));
    }
    disk.syncDirectory(directory);
    disk.syncDirectory(DIRECTORY);
  }

  /**
   * Deletes the files that the newest snapshots do not need. A failure to delete is logged and
   * tried again next time.
   *
   * @return the index after which the log is needed; 0 with fewer snapshots than are kept
   */
  public long prune() throws IOException {
    List<Stored> files = stored();
    List<Key> kept = files.stream().map(Stored::key).distinct().limit(policy.kept()).toList();
    Set<String> needed = new HashSet<>();
    files.stream()
        .filter(file -> kept.contains(file.key()))
        .forEach(file -> needed.addAll(List.of(file.path(), file.full().path())));
    for (Stored file : files) {
      try {
        if (!needed.contains(file.path())) {
          disk.delete(file.path());
        }
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "cannot delete the old snapshot " + disk.describe(file.path()) + ": " + e);
      }
    }
    return kept.size() < policy.kept()
        ? 0
        : Math.max(
            0,
            Math.min(
                kept.get(kept.size() - 1).index(), kept.get(0).index() - policy.reservedEntries()));
  }
}
