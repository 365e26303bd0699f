package io.coppice.engine.runtime;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.lock.LockFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/**
 * One writer for a data directory. {@link LockFile} says how.
 *
 * <p>A ClickHouse process shows that it has the directory by a lock on its {@code status} file,
 * which is recognised where the system tells (Linux).
 */
public final class DirectoryLock implements AutoCloseable {
  /** The name of the file. Code that opens it releases the system's lock for a moment. */
  public static final String FILE = "coppice.lock";

  private static final String CLICKHOUSE_FILE = "status";

  private final LockFile file;

  private DirectoryLock(LockFile file) {
    this.file = file;
  }

  /**
   * Takes the lock.
   *
   * @param now when the engine started, for others to read
   * @throws EngineException ABORTED naming the owner when somebody has it
   */
  public static DirectoryLock take(Path directory, Instant now) throws IOException {
    refuseClickHouse(directory);
    return new DirectoryLock(
        LockFile.take(
            directory,
            FILE,
            "io.coppice.lock.",
            now,
            owner ->
                EngineException.of(
                    ErrorCode.ABORTED,
                    "%s is open for writing by %s; close that engine first, or open the directory read-only",
                    directory,
                    owner)));
  }

  public LockFile file() {
    return file;
  }

  /** A running ClickHouse holds a flock on its status file; Linux lists locks by inode. */
  private static void refuseClickHouse(Path directory) throws IOException {
    Path status = directory.resolve(CLICKHOUSE_FILE);
    Path locks = Path.of("/proc/locks");
    if (!Files.isRegularFile(status) || !Files.isReadable(locks)) {
      return;
    }
    Object inode = Files.getAttribute(status, "unix:ino");
    Optional<String> holder =
        Files.readAllLines(locks).stream()
            .filter(line -> line.contains("FLOCK"))
            .map(line -> line.trim().split("\\s+"))
            .filter(words -> words.length > 5 && words[5].endsWith(":" + inode))
            .map(words -> words[4])
            .findFirst();
    if (holder.isPresent()) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "%s is open in a ClickHouse process, pid %s; stop that process first",
          directory,
          holder.get());
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
