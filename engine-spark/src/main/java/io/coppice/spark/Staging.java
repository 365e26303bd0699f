package io.coppice.spark;

import io.coppice.base.disk.LocalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * The directory in which the tasks of one write build their parts.
 *
 * <pre>
 * coppice-spark-1-ID/PARTITION-ATTEMPT/PART/FILE     1 is the version of this layout
 * </pre>
 */
record Staging(Path directory) implements AutoCloseable {
  static Staging below(Path parent) throws IOException {
    return new Staging(
        Files.createDirectories(parent.resolve("coppice-spark-1-" + UUID.randomUUID())));
  }

  static void delete(Path directory) throws IOException {
    new LocalDisk(directory.getParent()).deleteRecursively(directory.getFileName().toString());
  }

  @Override
  public void close() throws IOException {
    delete(directory);
  }
}
