package io.coppice.backup;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.base.hash.Hash128;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A file as a manifest has it. Immutable.
 *
 * @param name its path in the backup
 * @param checksum the {@link FileHash} of its bytes
 * @param dataFile where the bytes lie: another path if an earlier file has the same; nothing lies
 *     there if there are none
 */
public record BackupFile(String name, long sizeBytes, Hash128 checksum, String dataFile) {
  private static final int BUFFER_BYTES = 1 << 20;

  /** Takes bytes, which are valid during the call. */
  interface Sink {
    void take(ByteBuffer bytes) throws IOException;
  }

  /** Reads a file into a sink, and tells what it was. */
  static BackupFile read(Disk disk, String path, Sink sink) throws IOException {
    FileHash hash = new FileHash();
    try (ReadableFile file = disk.open(path)) {
      ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(BUFFER_BYTES, file.sizeBytes() + 1));
      while (file.read(hash.sizeBytes(), buffer.clear()) > 0) {
        hash.update(buffer.array(), 0, buffer.position());
        sink.take(buffer.flip());
      }
    }
    return new BackupFile(path, hash.sizeBytes(), hash.value(), path);
  }

  /** Reads a file into a sink; BACKUP_DAMAGED unless it has this one's size and checksum. */
  void verify(Disk disk, String path, Sink sink) throws IOException {
    if (sizeBytes == 0) {
      return;
    }
    String found = disk.exists(path) ? read(disk, path, sink).content() : "no such file";
    if (!found.equals(content())) {
      throw EngineException.of(
          ErrorCode.BACKUP_DAMAGED,
          "%s: expected %s, found %s; take it from another backup or replica",
          disk.describe(path),
          content(),
          found);
    }
  }

  /** Makes a copy, whose bytes are durable, of a file that must be like this one. */
  void copy(Disk from, String source, Disk to, String target) throws IOException {
    to.createDirectories(DiskPath.parent(target));
    try (WritableFile out = to.create(target)) {
      verify(from, source, out::write);
      out.sync();
    }
  }

  /** Equal for files with the same bytes. */
  String content() {
    return sizeBytes + " bytes with checksum " + checksum.numberHex();
  }

  /** Makes the names in and below a directory durable. */
  static void syncNames(Disk disk, String directory) throws IOException {
    for (Disk.Entry entry : disk.list(directory)) {
      if (entry.directory()) {
        syncNames(disk, DiskPath.join(directory, entry.name()));
      }
    }
    disk.syncDirectory(directory);
  }
}
