package io.coppice.backup;

import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.io.ByteSink;
import io.coppice.backup.manifest.Content;
import io.coppice.backup.manifest.Copier;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.backup.manifest.Manifest;
import io.coppice.backup.manifest.PartFiles;
import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.duty.Cancellation;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Makes a backup from loose parts, without an engine. Their files are compared with checksums.txt
 * as they are copied. The manifest comes last, so a backup that has one is whole and durable.
 *
 * <p>Confined to one thread. Its owner closes it, which deletes a backup that was not finished.
 */
public final class BackupWriter implements Closeable {
  private final BackupOutput output;
  private final UUID uuid;
  private final Copier copier = new Copier(bytes -> Cancellation.current().check());
  private final Set<FileInfo> files = new TreeSet<>(FileInfo.BY_NAME);

  /** Where each content is. */
  private final Map<Content, String> stored = new HashMap<>();

  private interface Bytes {
    void into(ByteSink sink) throws IOException;
  }

  /**
   * Takes an empty directory.
   *
   * @throws EngineException BACKUP_ALREADY_EXISTS when it is not empty
   */
  public BackupWriter(Disk backup, UUID uuid) throws IOException {
    this.output = BackupOutput.on(backup, uuid);
    this.uuid = uuid;
    try {
      output.claim();
    } catch (IOException | RuntimeException e) {
      try (output) {
        throw e;
      }
    }
  }

  /** Adds a small file. */
  public void add(String name, byte[] bytes) throws IOException {
    add(
        FileInfo.of(DiskPath.parent(name), DiskPath.name(name), Content.of(bytes)),
        sink -> sink.take(ByteBuffer.wrap(bytes)));
  }

  /**
   * Adds the directory of a part, with its projections.
   *
   * @throws EngineException BACKUP_DAMAGED naming a file that is not what it should be
   */
  public void addPart(String name, Disk part) throws IOException {
    PartFiles.list(
        part,
        name,
        copier,
        (disk, directory, file, content) ->
            add(
                FileInfo.of(directory, file, content),
                sink -> PartFiles.copy(disk, file, content, 0, copier, sink)));
  }

  private void add(FileInfo file, Bytes bytes) throws IOException {
    if (file.storedBytes() > 0 && !stored.containsKey(file.content())) {
      try (FileStore.Output out = output.create(file.name(), file.storedBytes())) {
        bytes.into(out::write);
        out.finish();
      }
      stored.put(file.content(), file.name());
      files.add(file);
    } else {
      files.add(file.storedAs(stored.getOrDefault(file.content(), "")));
    }
  }

  /** Writes the manifest. */
  public void finish(Instant made) throws IOException {
    Manifest manifest = new Manifest(uuid, made, uuid.toString(), true, Optional.empty());
    output.commit(out -> manifest.write(out, files));
  }

  @Override
  public void close() throws IOException {
    output.close();
  }
}
