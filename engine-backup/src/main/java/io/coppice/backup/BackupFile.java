package io.coppice.backup;

import io.coppice.backup.manifest.FileInfo;
import io.coppice.base.hash.Hash128;

/**
 * A file as a manifest has it. Immutable.
 *
 * @param name its path in the backup
 * @param checksum the {@link io.coppice.base.hash.FileHash} of its bytes
 * @param dataFile where the bytes are: another path if an earlier file has the same. Nothing is
 *     there if the file is empty, or if a base backup has it
 */
public record BackupFile(String name, long sizeBytes, Hash128 checksum, String dataFile) {
  static BackupFile of(FileInfo file) {
    return new BackupFile(
        file.name(), file.content().sizeBytes(), file.content().checksum(), file.storedName());
  }
}
