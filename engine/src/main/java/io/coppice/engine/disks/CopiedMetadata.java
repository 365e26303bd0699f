package io.coppice.engine.disks;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.runtime.Cleanup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Refuses a copy of an S3 disk's metadata directory. Two servers on copies would delete each
 * other's objects. Stateless.
 *
 * <p>The file {@code coppice_disk_place.txt} has the line {@code format version: 1}, and one with
 * the inode numbers of the directory and of the disk's id. A rename keeps those, and a copy does
 * not.
 */
final class CopiedMetadata {
  private static final String FILE = "coppice_disk_place.txt";
  private static final String HEAD = "format version: 1\n";

  private CopiedMetadata() {}

  /**
   * @throws EngineException INVALID_CONFIG_PARAMETER
   */
  static void refuse(String disk, Path directory, String idFile) throws IOException {
    Disk files = new LocalDisk(directory);
    String place = HEAD + inode(directory) + " " + inode(directory.resolve(idFile)) + "\n";
    if (!files.exists(FILE)) {
      Cleanup.run(
          "write " + FILE,
          () -> AtomicFile.write(files, FILE, place.getBytes(StandardCharsets.UTF_8)));
      return;
    }
    String stored = new String(files.readAll(FILE, 1024), StandardCharsets.UTF_8);
    if (!stored.isBlank() && !stored.equals(place)) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "disk %s: %s is a copy, and would delete objects that the original needs. If no server will use the original again, delete %s",
          disk,
          directory,
          files.describe(FILE));
    }
  }

  /** On Windows the time of creation stands for it. */
  private static String inode(Path path) throws IOException {
    boolean unix = path.getFileSystem().supportedFileAttributeViews().contains("unix");
    return Files.getAttribute(path, unix ? "unix:ino" : "creationTime").toString();
  }
}
