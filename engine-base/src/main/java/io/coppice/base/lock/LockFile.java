package io.coppice.base.lock;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.UninterruptibleFile;
import io.coppice.base.error.EngineException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * Keeps a second writer out of a directory. The system's lock on a file is not enough: a process
 * loses its POSIX locks when it closes any descriptor of the file, as a program does that zips the
 * directory.
 *
 * <ul>
 *   <li>A system property refuses a second writer in this JVM, whatever its class loader.
 *   <li>The system's lock refuses other processes. {@link #renew} takes it again.
 *   <li>The file names its owner. Others are refused while they can see that process use it.
 *   <li>A writer that gets in all the same changes the file first. The earlier one then fails its
 *       {@link #check}.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class LockFile implements Closeable, LocalDisk.Fence {
  private static final int LIMIT_BYTES = 1024;

  private final Path file;
  private final String property;
  private final LockOwner owner;
  private final UninterruptibleFile channel;

  /** One is held while the other is renewed. Earlier releases take only the first. */
  private final FileLock[] locks = new FileLock[2];

  /** Null on Windows, where no other descriptor releases a lock. */
  private final Object fileKey;

  private Optional<String> loss = Optional.empty();

  /**
   * Takes the lock of a directory that exists.
   *
   * @param prefix of the system property, which all releases must agree on
   * @param refusal makes the error from a description of the present owner
   */
  public static LockFile take(
      Path directory,
      String name,
      String prefix,
      Instant now,
      Function<String, EngineException> refusal)
      throws IOException {
    Path real = directory.toRealPath();
    LockOwner owner = LockOwner.ofThisProcess(real, now);
    String property = prefix + Objects.requireNonNullElse(keyOf(real), real);
    Object holder = System.getProperties().putIfAbsent(property, owner.text());
    if (holder != null) {
      throw refusal.apply(new LockOwner(holder.toString()).describe());
    }
    try {
      unlinkFromOriginal(real, name);
      return new LockFile(real.resolve(name), property, owner, refusal);
    } catch (Throwable e) {
      System.getProperties().remove(property);
      throw e;
    }
  }

  /** A copy that was made with hard links shares the file, and so the lock, with its original. */
  private static void unlinkFromOriginal(Path directory, String name) throws IOException {
    Disk disk = new LocalDisk(directory);
    if (disk.exists(name)
        && disk.linkCount(name).orElse(1) > 1
        && read(directory.resolve(name)).isCopiedTo(directory)) {
      disk.delete(name);
    }
  }

  private LockFile(
      Path file, String property, LockOwner owner, Function<String, EngineException> refusal)
      throws IOException {
    this.file = file;
    this.property = property;
    this.owner = owner;
    channel =
        UninterruptibleFile.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      fileKey = keyOf(file);
      if (!lock(0) || !lock(1) || read(channel).stillUses(file)) {
        throw refusal.apply(read(channel).describe());
      }
      write(owner);
    } catch (Throwable e) {
      channel.close();
      throw e;
    }
  }

  private static Object keyOf(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  private boolean lock(int number) throws IOException {
    if (locks[number] != null) {
      locks[number].release();
    }
    try {
      locks[number] = channel.tryLock(number);
      return locks[number] != null;
    } catch (OverlappingFileLockException e) {
      return false; // other code of this JVM has it
    }
  }

  private static LockOwner read(Path file) throws IOException {
    try (UninterruptibleFile opened = UninterruptibleFile.open(file, StandardOpenOption.READ)) {
      return read(opened);
    }
  }

  private static LockOwner read(UninterruptibleFile from) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(LIMIT_BYTES);
    from.read(bytes, 0);
    return new LockOwner(new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8));
  }

  /** Writes in place, which needs no room on a full disk. */
  private void write(LockOwner text) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(text.bytes());
    while (bytes.hasRemaining()) {
      channel.write(bytes, bytes.position());
    }
    channel.truncate(bytes.limit());
  }

  /**
   * Why the lock is lost, if it is. A loss is final, because another writer may have come and gone.
   * A directory that is away may come back, because the file has gone with it.
   */
  public synchronized Optional<String> loss() throws IOException {
    if (loss.isEmpty() && channel.isOpen()) {
      Optional<String> how = change();
      if (how.isPresent() && !Files.exists(file.getParent())) {
        return Optional.of("the directory " + file.getParent() + " was moved or deleted");
      }
      loss = how.map(text -> "the lock of the directory is lost, because " + file + " " + text);
      if (loss.isPresent()) {
        unlock();
      }
    }
    return loss;
  }

  /** The file may live on as a hard link in a copy of the directory, which must open. */
  private void unlock() {
    try {
      for (FileLock lock : locks) {
        if (lock != null) {
          lock.release();
        }
      }
    } catch (IOException e) {
      System.getLogger(LockFile.class.getName())
          .log(System.Logger.Level.DEBUG, "can't unlock " + file, e);
    }
  }

  /** The same, but a file that cannot be read at the moment is no loss. */
  public Optional<String> knownLoss() {
    try {
      return loss();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private Optional<String> change() throws IOException {
    try {
      if (!Objects.equals(fileKey, keyOf(file))) {
        return Optional.of("was replaced");
      }
      LockOwner found = fileKey == null ? read(file) : read(channel);
      return found.text().equals(owner.text())
          ? Optional.empty()
          : Optional.of("was written by " + found.describe());
    } catch (NoSuchFileException e) {
      return Optional.of("was deleted");
    }
  }

  @Override
  public void check() throws IOException {
    refuse(loss());
  }

  @Override
  public void confirm() throws IOException {
    Optional<String> lost;
    try {
      lost = knownLoss();
    } catch (OutOfMemoryError e) {
      return;
    }
    refuse(lost);
  }

  private static void refuse(Optional<String> lost) throws IOException {
    if (lost.isPresent()) {
      throw new IOException(
          lost.get() + "; nothing is written until the data directory is opened again");
    }
  }

  /**
   * Takes the system's lock again. It alone refuses earlier releases and processes in other
   * containers.
   */
  public synchronized void renew() {
    try {
      if (fileKey != null && channel.isOpen() && loss().isEmpty() && lock(0)) {
        lock(1);
      }
    } catch (IOException e) {
      System.getLogger(LockFile.class.getName())
          .log(System.Logger.Level.DEBUG, "can't renew " + file, e);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    if (channel.isOpen()) {
      try (channel) {
        markReleased();
      } finally {
        System.getProperties().remove(property);
      }
    }
  }

  private void markReleased() {
    try {
      if (loss().isEmpty()) {
        write(owner.released());
      }
    } catch (IOException e) {
      System.getLogger(LockFile.class.getName())
          .log(System.Logger.Level.WARNING, file + " still names this process", e);
    }
  }
}
