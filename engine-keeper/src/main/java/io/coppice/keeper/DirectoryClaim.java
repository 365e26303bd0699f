package io.coppice.keeper;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Keeps two keepers out of one directory, in this JVM and across processes. */
final class DirectoryClaim implements Closeable {
  static final String FILE = "keeper.lock";

  /** Closing a second channel to the file would release this process's lock, so none is opened. */
  private static final Set<Path> CLAIMED = ConcurrentHashMap.newKeySet();

  private final Path directory;
  private FileChannel channel;

  /** Creates the directory if it is missing, and claims it or throws ABORTED. */
  DirectoryClaim(Path path) throws IOException {
    directory = Files.createDirectories(path).toRealPath();
    if (!CLAIMED.add(directory)) {
      throw inUse();
    }
    try {
      if (directory.getParent() != null && !Files.exists(directory.resolve(FILE))) {
        new LocalDisk(directory.getParent()).syncDirectory("");
      }
      channel =
          FileChannel.open(
              directory.resolve(FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (channel.tryLock() == null) {
        throw inUse();
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private EngineException inUse() {
    return EngineException.of(
        ErrorCode.ABORTED, "%s is in use by another keeper; stop that one first", directory);
  }

  @Override
  public void close() throws IOException {
    try {
      if (channel != null) {
        channel.close();
      }
    } finally {
      CLAIMED.remove(directory);
    }
  }
}
