package io.coppice.base.disk;

import io.coppice.base.time.TimeSource;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** The steps of a {@link LocalDisk} that differ on Windows. Stateless. */
final class WindowsFiles {
  /** Begins the name of the file that stands in for a directory in a sync. */
  static final String SYNC_PREFIX = ".coppice-sync-";

  private static final boolean WINDOWS = File.separatorChar == '\\';
  private static final long TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(1).toNanos();
  private static final long MAX_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

  private static final TimeSource TIME = TimeSource.system();
  private static final AtomicLong SYNCS = new AtomicLong();

  private WindowsFiles() {}

  /** Whether a path names a file of Windows. */
  static boolean holds(Path path) {
    return WINDOWS && path.getFileSystem().equals(FileSystems.getDefault());
  }

  interface Step {
    void run() throws IOException;
  }

  /**
   * Runs a rename or a deletion. Windows refuses those while a file is open, and virus scanners
   * open each new file for a moment. There a refused step is repeated for some seconds.
   */
  static void retrying(Path path, Step step) throws IOException {
    if (!holds(path)) {
      step.run();
      return;
    }
    long deadline = TIME.monotonicNanos() + TIMEOUT_NANOS;
    boolean interrupted = false;
    try {
      for (long pause = FIRST_PAUSE_NANOS; ; pause = Math.min(2 * pause, MAX_PAUSE_NANOS)) {
        try {
          step.run();
          return;
        } catch (FileSystemException e) {
          if (!mayBeInUse(e)) {
            throw e;
          }
          if (TIME.monotonicNanos() - deadline > 0) {
            throw inUse(e);
          }
        }
        interrupted |= Thread.interrupted();
        TIME.pause(Duration.ofNanos(pause));
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** The JDK has no class for a sharing violation, and its message is in the user's language. */
  private static boolean mayBeInUse(FileSystemException e) {
    return e instanceof AccessDeniedException || e.getClass() == FileSystemException.class;
  }

  private static FileSystemException inUse(FileSystemException e) {
    if (e.getReason() != null) {
      return e;
    }
    FileSystemException explained =
        new AccessDeniedException(
            e.getFile(), e.getOtherFile(), "access is denied, or a program has a file there open");
    explained.initCause(e);
    return explained;
  }

  /** Deletes a file or an empty directory. Windows would keep a file that is read-only. */
  static void delete(Path path) throws IOException {
    retrying(
        path,
        () -> {
          try {
            Files.delete(path);
          } catch (AccessDeniedException e) {
            if (!holds(path) || !path.toFile().setWritable(true)) {
              throw e;
            }
            Files.delete(path);
          }
        });
  }

  /** Deletes a directory whose files are deleted. Each keeps its name while a program reads it. */
  static void deleteEmptied(Path directory) throws IOException {
    retrying(
        directory,
        () -> {
          try {
            Files.deleteIfExists(directory);
          } catch (DirectoryNotEmptyException e) {
            throw holds(directory) ? new AccessDeniedException(directory.toString()) : e;
          }
        });
  }

  /**
   * Makes the names in a directory durable. Java cannot open a directory on Windows, and renames
   * without MOVEFILE_WRITE_THROUGH. NTFS logs all changes of names on a volume in order, so this
   * creates and flushes a file, which flushes the log up to that creation.
   */
  static void syncDirectory(Path directory) throws IOException {
    String name = SYNC_PREFIX + TIME.monotonicNanos() + "-" + SYNCS.incrementAndGet();
    try (UninterruptibleFile file =
        UninterruptibleFile.open(
            directory.resolve(name),
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE)) {
      file.sync();
    }
  }
}
