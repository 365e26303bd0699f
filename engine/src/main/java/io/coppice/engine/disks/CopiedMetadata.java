package io.coppice.engine.disks;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.engine.runtime.Cleanup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Recognizes a copy of an S3 disk's metadata directory, whose objects the original may still need.
 * A move to another volume looks the same. Stateless.
 *
 * <p>The file {@code coppice_disk_place.txt} has the line {@code format version: 1}, and one with
 * the inode numbers of the directory and of the disk's id. A rename keeps those, and a copy does
 * not. A third line has the time of the id's last status change, which no copy keeps either. It
 * identifies the directory where each mount gives new numbers.
 */
public final class CopiedMetadata {
  public static final String FILE = "coppice_disk_place.txt";
  private static final String HEAD = "format version: 1\n";

  private CopiedMetadata() {}

  /** A text that tells a copy from all others; empty for the original. */
  static Optional<String> placeOfCopy(Path directory, String idFile) throws IOException {
    Disk files = new LocalDisk(directory);
    Path id = directory.resolve(idFile);
    String inodes = HEAD + attribute(directory, "ino") + " " + attribute(id, "ino") + "\n";
    String changed = attribute(isUnix(id) ? id : directory, "ctime") + "\n";
    String place = inodes + changed;
    String stored =
        files.exists(FILE) ? new String(files.readAll(FILE, 1024), StandardCharsets.UTF_8) : inodes;
    if (stored.isBlank() || stored.equals(place)) {
      return Optional.empty();
    }
    if (!stored.startsWith(inodes) && !stored.endsWith("\n" + changed)) {
      return Optional.of(place);
    }
    Cleanup.run(
        "write " + FILE,
        () -> AtomicFile.write(files, FILE, place.getBytes(StandardCharsets.UTF_8)));
    return Optional.empty();
  }

  /** On Windows the time of creation stands for it. */
  private static String attribute(Path path, String name) throws IOException {
    return Files.getAttribute(path, isUnix(path) ? "unix:" + name : "creationTime").toString();
  }

  private static boolean isUnix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("unix");
  }
}
