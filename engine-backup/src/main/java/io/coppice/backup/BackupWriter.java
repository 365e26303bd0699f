package io.coppice.backup;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.parts.format.ChecksumsFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Makes a backup. Files of parts are compared with their checksums.txt as they are read, and all
 * are read back once they are written. The manifest comes last, so a backup that has one is whole
 * and durable.
 *
 * <p>Confined to one thread. Its owner closes it, which deletes a backup that was not finished.
 */
public final class BackupWriter implements Closeable {
  private static final String LOCK = ".lock";

  private final Disk backup;
  private final UUID uuid;
  private final Map<String, BackupFile> files = new TreeMap<>();

  /** Where each content lies. */
  private final Map<String, String> stored = new HashMap<>();

  private boolean ended;

  /**
   * Takes an empty directory.
   *
   * @throws EngineException BACKUP_ALREADY_EXISTS when it is not empty
   */
  public BackupWriter(Disk backup, UUID uuid) throws IOException {
    this.backup = backup;
    this.uuid = uuid;
    backup.createDirectories("");
    requireEntries(0);
    try (WritableFile lock = backup.create(LOCK)) {
      lock.write(StandardCharsets.UTF_8.encode(uuid.toString()));
    }
    requireEntries(1); // another may have begun and finished meanwhile
  }

  private void requireEntries(int count) throws IOException {
    if (backup.list("").size() != count) {
      throw EngineException.of(
          ErrorCode.BACKUP_ALREADY_EXISTS,
          "can't write a backup to %s, which is not empty; choose another directory",
          backup.describe(""));
    }
  }

  /** Adds a small file. */
  public void add(String name, byte[] bytes) throws IOException {
    backup.createDirectories(DiskPath.parent(name));
    AtomicFile.write(backup, name, bytes);
    written(new BackupFile(name, bytes.length, FileHash.of(bytes), name));
  }

  /**
   * Adds the directory of a part, with its projections.
   *
   * @throws EngineException BACKUP_DAMAGED naming a file, of the part or of the backup, that is not
   *     what it should be
   */
  public void addPart(String name, Disk part) throws IOException {
    Map<String, ChecksumsFile.Entry> listed = new TreeMap<>();
    if (part.exists(ChecksumsFile.NAME)) {
      listed.putAll(
          ChecksumsFile.read(
                  part.readAll(ChecksumsFile.NAME, ChecksumsFile.LIMIT_BYTES),
                  part.describe(ChecksumsFile.NAME))
              .files());
    }
    for (Disk.Entry entry : part.list("")) {
      if (entry.directory()) {
        listed.remove(entry.name());
        addPart(name + "/" + entry.name(), part.within(entry.name()));
      } else if (!listed.containsKey(entry.name())) {
        BackupFile found = BackupFile.read(part, entry.name(), bytes -> {});
        listed.put(entry.name(), ChecksumsFile.Entry.of(found.sizeBytes(), found.checksum()));
      }
    }
    for (Map.Entry<String, ChecksumsFile.Entry> entry : listed.entrySet()) {
      String path = name + "/" + entry.getKey();
      BackupFile file =
          new BackupFile(path, entry.getValue().sizeBytes(), entry.getValue().hash(), path);
      if (file.sizeBytes() == 0 || stored.containsKey(file.content())) {
        files.put(
            path,
            new BackupFile(
                path,
                file.sizeBytes(),
                file.checksum(),
                stored.getOrDefault(file.content(), path)));
      } else {
        file.copy(part, entry.getKey(), backup, path);
        written(file);
      }
    }
  }

  private void written(BackupFile file) throws IOException {
    file.verify(backup, file.name(), bytes -> {});
    stored.put(file.content(), file.name());
    files.put(file.name(), file);
  }

  /** Writes the manifest. */
  public void finish(Instant made) throws IOException {
    BackupFile.syncNames(backup, "");
    AtomicFile.write(backup, BackupManifest.NAME, BackupManifest.bytes(uuid, made, files.values()));
    ended = true;
    backup.delete(LOCK);
    backup.syncDirectory("");
  }

  @Override
  public void close() throws IOException {
    if (!ended) {
      ended = true;
      for (Disk.Entry entry : backup.list("")) { // the manifest is the first, if there is one
        if (entry.directory()) {
          backup.deleteRecursively(entry.name());
        } else {
          backup.delete(entry.name());
        }
      }
    }
  }
}
