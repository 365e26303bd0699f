package io.coppice.backup.io;

import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.BackupLocation;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * The backups at any depth below a directory or prefix. Confined to one thread; its owner closes
 * it.
 */
public final class BackupTree implements Closeable {
  /** Stands for the server in the {@link Unfinished} of a backup that is being removed. */
  private static final String REMOVER = "removal";

  private static final Set<String> MARKS =
      Set.of(BackupOutput.MANIFEST, BackupOutput.LOCK, Unfinished.NAME);

  private final Locations locations;
  private final BackupLocation root;
  private final FileStore store;

  /**
   * A backup, or what a writer has left of one.
   *
   * @param complete whether it is an archive or has a manifest
   * @param locked whether a writer may still be at work
   */
  public record Found(
      String path, boolean complete, boolean locked, Optional<Unfinished> unfinished) {}

  public BackupTree(Locations locations, BackupLocation root) throws IOException {
    this.locations = locations;
    this.root = root;
    this.store = locations.directory(root);
  }

  public BackupLocation location(String path) {
    return Locations.below(root, path);
  }

  /**
   * Lists them by path.
   *
   * @throws EngineException BAD_ARGUMENTS if the root is itself a backup
   */
  public List<Found> list() throws IOException {
    Map<String, Set<String>> marks = new TreeMap<>();
    BiConsumer<String, String> mark =
        (path, name) -> marks.computeIfAbsent(path, any -> new HashSet<>()).add(name);
    store.forEachFile(
        file -> {
          String stem = file.replaceFirst("\\.lock$", "");
          if (MARKS.contains(DiskPath.name(file))) {
            mark.accept(DiskPath.parent(file), DiskPath.name(file));
          } else if (isArchive(stem)) {
            mark.accept(stem, stem.equals(file) ? BackupOutput.MANIFEST : BackupOutput.LOCK);
          }
        });
    if (marks.containsKey("")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s is itself a backup; name the directory that contains the backups",
          root);
    }
    List<Found> found = new ArrayList<>();
    for (Map.Entry<String, Set<String>> one : marks.entrySet()) {
      Optional<Unfinished> unfinished = Optional.empty();
      if (one.getValue().contains(Unfinished.NAME)) {
        try (FileStore backup = locations.directory(location(one.getKey()))) {
          unfinished = Unfinished.read(backup);
        }
      }
      found.add(
          new Found(
              one.getKey(),
              one.getValue().contains(BackupOutput.MANIFEST),
              one.getValue().contains(BackupOutput.LOCK) && !isHalfRemoved(unfinished),
              unfinished));
    }
    return found;
  }

  private static boolean isArchive(String path) {
    return ArchiveKind.of(path).isPresent();
  }

  /** Whether a removal has begun, and was cut off. */
  public static boolean isHalfRemoved(Optional<Unfinished> unfinished) {
    return unfinished.filter(one -> one.server().equals(REMOVER)).isPresent();
  }

  /**
   * Removes a backup that is not locked. Its manifest goes first, and files that no backup has
   * stay. After a crash the rest is found as half removed.
   *
   * @throws EngineException BACKUP_ALREADY_EXISTS if a writer has come since it was listed
   */
  public void remove(Found found, UUID attempt) throws IOException {
    if (isArchive(found.path())) {
      store.delete(found.path());
      store.syncNames();
      deleteNotes(found);
      return;
    }
    try (FileStore backup = locations.directory(location(found.path()))) {
      if (!isHalfRemoved(found.unfinished())) {
        take(backup, found, attempt);
      } else if (!Unfinished.read(backup).equals(found.unfinished())) {
        throw changed(backup);
      }
      backup.delete(BackupOutput.MANIFEST);
      backup.syncNames();
      deleteNotes(found);
      backup.deleteFiles(DirectoryOutput::isOfBackup);
      backup.syncNames();
      backup.delete(BackupOutput.LOCK);
      backup.syncNames();
      backup.delete(Unfinished.NAME);
      backup.syncNames();
    }
    store.deleteEmptyDirectory(found.path());
  }

  private void deleteNotes(Found found) throws IOException {
    try (IncrementNotes notes = new IncrementNotes(locations, location(found.path()))) {
      notes.delete();
    }
    store.deleteEmptyDirectory(IncrementNotes.directoryOf(found.path()));
  }

  /** The lock keeps a backup from resuming what is being deleted. */
  private static void take(FileStore backup, Found found, UUID attempt) throws IOException {
    try {
      backup.createLock(BackupOutput.LOCK, attempt.toString().getBytes(StandardCharsets.US_ASCII));
    } catch (FileAlreadyExistsException e) {
      throw changed(backup);
    }
    if (!Unfinished.read(backup).equals(found.unfinished())) {
      backup.delete(BackupOutput.LOCK);
      throw changed(backup);
    }
    backup.delete(Unfinished.NAME);
    new Unfinished(attempt, Instant.EPOCH, REMOVER, "", false).write(backup);
  }

  private static EngineException changed(FileStore backup) {
    return EngineException.of(
        ErrorCode.BACKUP_ALREADY_EXISTS,
        "the backup at %s is not removed, because another BACKUP has begun to write there"
            + " meanwhile; try again when it has finished",
        backup.describe(""));
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
