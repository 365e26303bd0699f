package io.coppice.engine.runtime;

import io.coppice.base.disk.UninterruptibleFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Optional;

/**
 * One writer for a data directory. The file {@code coppice.lock} names who holds it: process, host
 * and start. The system gives the lock back when a process ends however it ends, so that a file
 * left behind is no obstacle.
 *
 * <p>A ClickHouse process shows that it has the directory by a lock on its {@code status} file,
 * which is recognised where the system tells (Linux).
 */
public final class DirectoryLock implements AutoCloseable {
  /** The name of the file. No other code of the process may open it, as {@link #HELD} explains. */
  public static final String FILE = "coppice.lock";

  private static final String CLICKHOUSE_FILE = "status";
  private static final int LIMIT_BYTES = 4096;

  /**
   * Prefix of the system properties that name the directories which this JVM holds. Closing any
   * descriptor of a file releases the process's POSIX locks on it, so a second engine must be
   * refused before it opens the file. Properties are shared by all class loaders.
   */
  private static final String HELD = "io.coppice.lock.";

  private final UninterruptibleFile channel;
  private final FileLock lock;
  private final String key;

  private DirectoryLock(UninterruptibleFile channel, FileLock lock, String key) {
    this.channel = channel;
    this.lock = lock;
    this.key = key;
  }

  /**
   * Takes the lock.
   *
   * @param now when the engine started, for others to read
   * @throws EngineException ABORTED naming the owner when somebody has it
   */
  public static DirectoryLock take(Path directory, Instant now) throws IOException {
    refuseClickHouse(directory);
    String text =
        "pid: " + ProcessHandle.current().pid() + "\nhost: " + host() + "\nstarted: " + now + "\n";
    Object identity = Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
    String key = HELD + (identity != null ? identity : directory.toRealPath());
    Object holder = System.getProperties().putIfAbsent(key, text);
    if (holder != null) {
      throw held(directory, holder.toString());
    }
    try {
      return lock(directory, text, key);
    } catch (Throwable e) {
      System.getProperties().remove(key);
      throw e;
    }
  }

  private static EngineException held(Path directory, String owner) {
    return EngineException.of(
        ErrorCode.ABORTED,
        "%s is open for writing by %s; close that one, or open this one read-only",
        directory,
        owner.isBlank() ? "an unidentified process" : owner.strip().replace("\n", ", "));
  }

  private static DirectoryLock lock(Path directory, String text, String key) throws IOException {
    UninterruptibleFile channel =
        UninterruptibleFile.open(
            directory.resolve(FILE),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    try {
      FileLock lock = tryLock(channel);
      if (lock == null) {
        throw held(directory, owner(channel));
      }
      channel.truncate(0);
      channel.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), 0);
      return new DirectoryLock(channel, lock, key);
    } catch (Throwable e) {
      channel.close();
      throw e;
    }
  }

  private static FileLock tryLock(UninterruptibleFile channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException e) {
      return null; // other code of this JVM
    }
  }

  private static String owner(UninterruptibleFile channel) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(LIMIT_BYTES);
    channel.read(bytes, 0);
    return new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
  }

  private static String host() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "unknown";
    }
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
    if (!channel.isOpen()) {
      return;
    }
    try (channel) {
      lock.release();
    } finally {
      System.getProperties().remove(key);
    }
  }
}
