package io.coppice.engine.scan;

import io.coppice.backup.BackupReader;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.engine.redo.MemoryDirectory;
import io.coppice.language.statement.BackupLocation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The directory that has the parts of a split.
 *
 * @param directory an absolute path, or a path in the backup
 * @param elsewhere the absolute directories of the parts that are on other disks, by their names
 * @param remote the parts that are in S3, by their names
 * @param carried the files of the parts that the redo log has, by their names
 */
record PartLocation(
    Optional<BackupLocation> backup,
    String directory,
    Map<String, String> elsewhere,
    Map<String, RemotePart> remote,
    Map<String, MemoryDirectory> carried) {
  PartLocation(
      Optional<BackupLocation> backup,
      String directory,
      Map<String, String> elsewhere,
      Map<String, RemotePart> remote) {
    this(backup, directory, elsewhere, remote, Map.of());
  }

  PartLocation(Optional<BackupLocation> backup, String directory) {
    this(backup, directory, Map.of(), Map.of());
  }

  static PartLocation of(Path directory) {
    return new PartLocation(Optional.empty(), directory.toAbsolutePath().toString());
  }

  /** The location of some of the parts. */
  PartLocation of(Collection<String> parts) {
    return new PartLocation(
        backup, directory, only(elsewhere, parts), only(remote, parts), only(carried, parts));
  }

  PartLocation carrying(Map<String, MemoryDirectory> parts) {
    return new PartLocation(backup, directory, elsewhere, remote, parts);
  }

  private static <T> Map<String, T> only(Map<String, T> all, Collection<String> parts) {
    Map<String, T> some = new TreeMap<>();
    parts.stream().filter(all::containsKey).forEach(part -> some.put(part, all.get(part)));
    return some;
  }

  /** The directory that has a part, given the one that {@link #open} has returned. */
  Disk holding(String part, Disk opened) {
    if (carried.containsKey(part)) {
      return carried.get(part).asEntry(part);
    }
    return elsewhere.containsKey(part) ? new LocalDisk(Path.of(elsewhere.get(part))) : opened;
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
