package io.coppice.keeper;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.lock.LockFile;
import io.coppice.base.time.TimeSource;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/** Keeps two keepers out of one directory, in this JVM and across processes. */
final class DirectoryClaim implements Closeable {
  static final String FILE = "keeper.lock";

  final LockFile lock;

  /** Creates the directory if it is missing, and claims it or throws ABORTED. */
  DirectoryClaim(Path path) throws IOException {
    Path directory = Files.createDirectories(path).toRealPath();
    if (directory.getParent() != null && !Files.exists(directory.resolve(FILE))) {
      new LocalDisk(directory.getParent()).syncDirectory("");
    }
    lock =
        LockFile.take(
            directory,
            FILE,
            "io.coppice.keeper.lock.",
            Instant.ofEpochMilli(TimeSource.system().wallMillis()),
            owner ->
                EngineException.of(
                    ErrorCode.ABORTED,
                    "%s is in use by another keeper (%s); stop that one first",
                    directory,
                    owner));
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
