package io.coppice.backup;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.format.ChecksumsFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;

/**
 * Reads a backup. No byte is believed: a file whose size or checksum is not the manifest's is
 * refused by BACKUP_DAMAGED. Thread-safe.
 */
public final class BackupReader {
  private static final int MOST_SMALL_BYTES = 64 << 20;

  private final Disk backup;
  private final NavigableMap<String, BackupFile> files;

  /**
   * Reads the manifest.
   *
   * @throws EngineException BACKUP_NOT_FOUND; BACKUP_DAMAGED; BACKUP_VERSION_NOT_SUPPORTED;
   *     NOT_IMPLEMENTED for an increment
   */
  public BackupReader(Disk backup) throws IOException {
    if (!backup.exists(BackupManifest.NAME)) {
      throw EngineException.of(
          ErrorCode.BACKUP_NOT_FOUND,
          "there is no %s: this is not a backup, or the backup is unfinished",
          backup.describe(BackupManifest.NAME));
    }
    this.backup = backup;
    this.files = BackupManifest.read(backup);
  }

  /** The files in and below a directory; all for the empty path. */
  public List<BackupFile> files(String directory) {
    return List.copyOf(
        (directory.isEmpty() ? files : files.subMap(directory + '/', directory + (char) ('/' + 1)))
            .values());
  }

  /** Reads each content in and below a directory once, and tells what is wrong. */
  public List<EngineException> faults(String directory) throws IOException {
    List<EngineException> faults = new ArrayList<>();
    Set<List<String>> seen = new HashSet<>();
    for (BackupFile file : files(directory)) {
      try {
        if (seen.add(List.of(file.dataFile(), file.content()))) {
          file.verify(backup, file.dataFile(), bytes -> {});
        }
        if (DiskPath.name(file.name()).equals(ChecksumsFile.NAME) && faults.isEmpty()) {
          requireWholePart(file.name());
        }
      } catch (EngineException e) {
        faults.add(e);
      }
    }
    return faults;
  }

  /** The manifest has no checksum of itself, but a part knows its files. */
  private void requireWholePart(String checksums) throws IOException {
    ChecksumsFile.read(bytes(checksums), backup.describe(checksums))
        .files()
        .forEach(
            (name, listed) -> {
              String path = DiskPath.parent(checksums) + "/" + name;
              if (files.containsKey(path)
                  ? files.get(path).sizeBytes() != listed.sizeBytes()
                  : files(path).isEmpty()) {
                throw EngineException.of(
                    ErrorCode.BACKUP_DAMAGED,
                    "the manifest of %s has no %s of %d bytes, which that part needs",
                    backup.describe(""),
                    path,
                    listed.sizeBytes());
              }
            });
  }

  /** The bytes of a small file; BACKUP_ENTRY_NOT_FOUND if the manifest has none of that name. */
  public byte[] bytes(String name) throws IOException {
    BackupFile file = files.get(name);
    if (file == null) {
      throw EngineException.of(
          ErrorCode.BACKUP_ENTRY_NOT_FOUND,
          "backup %s has no %s; it has %s",
          backup.describe(""),
          name,
          files("metadata").stream().map(BackupFile::name).limit(20).toList());
    }
    file.verify(backup, file.dataFile(), bytes -> {});
    return file.sizeBytes() == 0 ? new byte[0] : backup.readAll(file.dataFile(), MOST_SMALL_BYTES);
  }

  /** Copies a directory to a new one, in which all is durable when this returns. */
  public void copy(String directory, Disk to, String target) throws IOException {
    for (BackupFile file : files(directory)) {
      file.copy(backup, file.dataFile(), to, target + file.name().substring(directory.length()));
    }
    BackupFile.syncNames(to, target);
  }
}
