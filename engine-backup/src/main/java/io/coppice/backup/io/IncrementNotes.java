package io.coppice.backup.io;

import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The notes that increments leave with their base, so that its removal finds them wherever they
 * are. Confined to one thread; its owner closes it.
 *
 * <pre>
 * BASE/.increments/HASH.txt, or ARCHIVE.increments/HASH.txt
 *
 * coppice increment 1
 * the location of the increment, as in a statement
 * the path that the base had then
 * </pre>
 *
 * <p>The empty file {@code removing} lies there during a removal. An increment writes its note and
 * then looks for that file, and a removal does the opposite. So at least one sees the other.
 *
 * <p>An increment in another directory may be on a file system that is not mounted. So it also
 * leaves the empty file {@code .increment-HASH} beside itself, and counts as deleted only where
 * that witness is seen.
 */
public final class IncrementNotes implements Closeable {
  static final String DIRECTORY = ".increments";
  private static final String HEADER = "coppice increment 1";
  private static final String REMOVING = "removing";
  private static final String NOTE_SUFFIX = ".txt";
  private static final int LIMIT_BYTES = 1 << 16;

  private final Locations locations;
  private final BackupLocation base;
  private final FileStore store;

  /**
   * A backup that has left a note and is still there.
   *
   * @param complete false while it is being written or can be resumed
   * @param attempt of an unfinished one that records it
   */
  public record Increment(BackupLocation location, boolean complete, Optional<UUID> attempt) {}

  public IncrementNotes(Locations locations, BackupLocation base) throws IOException {
    this.locations = locations;
    this.base = base;
    this.store = locations.directory(Locations.withPath(base, directoryOf(Locations.pathOf(base))));
  }

  static String directoryOf(String backup) {
    return ArchiveKind.of(backup).isPresent()
        ? backup + DIRECTORY
        : DiskPath.join(backup, DIRECTORY);
  }

  /**
   * Leaves the note of an increment that has its lock. A base that takes no writes gets none.
   *
   * @throws EngineException BACKUP_NOT_FOUND if the base is being removed
   */
  public void add(BackupLocation increment) throws IOException {
    if (!locations.hasBackup(base)) {
      return; // reading it reports that
    }
    byte[] text =
        String.join(
                "\n",
                HEADER,
                locations.absolute(increment).text(),
                Locations.pathOf(locations.absolute(base)),
                "")
            .getBytes(StandardCharsets.UTF_8);
    try {
      String note = SipHash.hash128(text).numberHex() + NOTE_SUFFIX;
      write(store, note, text);
      if (needsWitness(increment)) {
        try (FileStore parent = locations.parent(increment)) {
          write(parent, witness(note), new byte[0]);
        }
      }
    } catch (IOException | EngineException e) {
      warn(
          ("can't record the incremental backup %s in its base backup; prune only a"
                  + " directory that holds both, or the base may be deleted")
              .formatted(increment),
          e);
      return;
    }
    if (store.size(REMOVING).isPresent()) {
      throw EngineException.of(
          ErrorCode.BACKUP_NOT_FOUND,
          "the base backup is being removed by a prune; choose another base, or delete %s"
              + " if no prune is running",
          store.describe(REMOVING));
    }
  }

  /** Logs a failure that stops nothing, unless the operation was cancelled. */
  private static void warn(String what, Exception cause) {
    Cancellation.current().check();
    System.getLogger(IncrementNotes.class.getName())
        .log(System.Logger.Level.WARNING, what + ": " + cause.getMessage());
  }

  private static String witness(String note) {
    return ".increment-" + note.replace(NOTE_SUFFIX, "");
  }

  /** An object store that cannot be reached fails, and the directory of the base is there. */
  private boolean needsWitness(BackupLocation increment) throws IOException {
    return !increment.engine().equals("S3")
        && !locations.parentOf(increment).equals(locations.parentOf(base));
  }

  /** Whether an increment would be seen at one of its locations, if it were there. */
  private boolean isInSight(String note, Set<BackupLocation> candidates) throws IOException {
    for (BackupLocation location : candidates) {
      if (!needsWitness(location)) {
        return true;
      }
      try (FileStore parent = locations.parent(location)) {
        if (parent.size(witness(note)).isPresent()) {
          return true;
        }
      }
    }
    return false;
  }

  private List<String> notes() throws IOException {
    List<String> names = new ArrayList<>();
    store.forEachFile(names::add);
    return names.stream().filter(one -> one.endsWith(NOTE_SUFFIX)).sorted().toList();
  }

  private static void write(FileStore store, String name, byte[] text) throws IOException {
    if (store.size(name).isEmpty()) {
      BackupOutput.write(store.createAtomically(name, text.length), out -> out.write(text));
    }
    store.syncNames();
  }

  /**
   * The noted backups that are still there: where they were written, or moved with the base.
   *
   * @throws EngineException if a note or its location cannot be read
   */
  public List<Increment> list() throws IOException {
    List<Increment> found = new ArrayList<>();
    for (String note : notes()) {
      Set<BackupLocation> candidates = candidates(note);
      int before = found.size();
      for (BackupLocation location : candidates) {
        at(location).ifPresent(found::add);
      }
      if (found.size() == before && !isInSight(note, candidates)) {
        throw EngineException.of(
            ErrorCode.BACKUP_NOT_FOUND,
            "the directory of the incremental backup %s is not mounted, or is gone; mount"
                + " it. Only if that backup is gone for good, delete %s, the file that keeps a"
                + " prune from removing its base backup",
            candidates.iterator().next(),
            store.describe(note));
      }
    }
    return found;
  }

  private Set<BackupLocation> candidates(String note) throws IOException {
    List<String> lines;
    try (InputStream in = Channels.newInputStream(store.open(note))) {
      lines = new String(in.readNBytes(LIMIT_BYTES), StandardCharsets.UTF_8).lines().toList();
    }
    if (lines.size() != 3 || !lines.get(0).equals(HEADER)) {
      throw EngineException.of(
          ErrorCode.BACKUP_VERSION_NOT_SUPPORTED,
          "can't read %s, which records that an incremental backup needs this base:"
              + " expected '%s'. If a newer release wrote the file, use that release. Otherwise it is"
              + " damaged. Delete it only if you keep no incremental backup of this base, because a prune may then remove the base",
          store.describe(note),
          HEADER);
    }
    BackupLocation noted = ((Backup) Parser.statement("BACKUP ALL TO " + lines.get(1))).location();
    if (!locations.mayFollow(base, noted)) {
      throw EngineException.of(
          ErrorCode.DATABASE_ACCESS_DENIED,
          "%s, a base backup's record of an incremental backup, names %s, whose S3 endpoint"
              + " is not configured; add the endpoint to the configuration",
          store.describe(note),
          noted);
    }
    Set<BackupLocation> all = new LinkedHashSet<>(List.of(locations.withKeysOf(base, noted)));
    moved(lines.get(2), Locations.pathOf(noted)).ifPresent(all::add);
    return all;
  }

  /** The location of an increment if the directory that had both backups has moved. */
  private Optional<BackupLocation> moved(String basePath, String incrementPath) {
    int differing = Arrays.mismatch(basePath.toCharArray(), incrementPath.toCharArray());
    int common = basePath.lastIndexOf('/', differing - 1) + 1;
    String now = Locations.pathOf(base);
    String tail = basePath.substring(common);
    return !now.equals(basePath) && now.endsWith("/" + tail)
        ? Optional.of(
            Locations.withPath(
                base,
                now.substring(0, now.length() - tail.length()) + incrementPath.substring(common)))
        : Optional.empty();
  }

  /**
   * The lock is looked for first, because a writer gives it up after it has written the manifest.
   */
  private Optional<Increment> at(BackupLocation location) throws IOException {
    boolean locked = locations.hasLock(location);
    Optional<Unfinished> unfinished = Optional.empty();
    if (!Locations.isArchive(location)) {
      try (FileStore backup = locations.directory(location)) {
        unfinished = Unfinished.read(backup);
      }
    }
    boolean complete = locations.hasBackup(location);
    return complete || ((locked || unfinished.isPresent()) && !BackupTree.isHalfRemoved(unfinished))
        ? Optional.of(new Increment(location, complete, unfinished.map(Unfinished::attempt)))
        : Optional.empty();
  }

  /** Refuses new increments of the base, or allows them again. */
  public void removing(boolean begun) throws IOException {
    if (begun) {
      write(store, REMOVING, new byte[0]);
    } else {
      store.delete(REMOVING);
      store.syncNames();
    }
  }

  /** Deletes the notes of a base that is gone. */
  void delete() throws IOException {
    for (String note : notes()) {
      try {
        deleteWitnesses(note);
      } catch (IOException | EngineException e) {
        warn("the empty file " + witness(note) + " stays", e);
      }
    }
    store.deleteFiles(any -> true);
  }

  private void deleteWitnesses(String note) throws IOException {
    for (BackupLocation location : candidates(note)) {
      if (needsWitness(location) && at(location).isEmpty()) {
        try (FileStore parent = locations.parent(location)) {
          parent.delete(witness(note));
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
