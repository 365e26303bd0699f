package io.coppice.engine.scan;

import io.coppice.backup.BackupReader;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.language.statement.BackupLocation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The directory that has the parts of a split.
 *
 * @param directory an absolute path, or a path in the backup
 */
record PartLocation(Optional<BackupLocation> backup, String directory) {
  static PartLocation of(Path directory) {
    return new PartLocation(Optional.empty(), directory.toAbsolutePath().toString());
  }

  /** Opens the directory. What has to be closed afterwards is added to {@code owned}. */
  Disk open(List<AutoCloseable> owned) throws IOException {
    if (backup.isEmpty()) {
      return new LocalDisk(Path.of(directory));
    }
    BackupReader reader = new BackupReader(backup.get(), Optional.empty(), Destinations.NONE);
    owned.add(reader);
    return reader.disk().within(directory);
  }
}
