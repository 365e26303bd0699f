package io.coppice.engine.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * A lease on parts that another process owns: hard links to their files, which that process does
 * not delete.
 *
 * <pre>
 * coppice_leases/1-ID.lock       locked by the process that has the plan
 * coppice_leases/1-ID/PART/FILE  the links; 1 is the version of this layout
 * </pre>
 *
 * <p>The system releases the lock when its process ends, and anybody may then remove the lease.
 */
@Internal
public final class LinkedParts implements AutoCloseable {
  private static final String DIRECTORY = "coppice_leases";
  private static final String VERSION = "1-";
  private static final String LOCK = ".lock";

  /**
   * Prefix of the system properties that name the lock files which this JVM has open. Closing any
   * descriptor of a file releases the process's POSIX locks on it, so no file is opened twice.
   */
  private static final String OPEN = "io.coppice.lease.";

  private static final System.Logger LOG = System.getLogger(LinkedParts.class.getName());

  private final Path directory;
  private final FileChannel lock;

  private LinkedParts(Path directory, FileChannel lock) {
    this.directory = directory;
    this.lock = lock;
  }

  /**
   * Links parts of a table's directory.
   *
   * @throws NoSuchFileException if a part has gone
   */
  static LinkedParts make(Path root, Path table, Set<String> parts) throws IOException {
    removeAbandoned(root);
    try {
      Path leases = Files.createDirectories(root.resolve(DIRECTORY));
      Optional<LinkedParts> taken = Optional.empty();
      while (taken.isEmpty()) { // a process that cleans up may lock a new file first
        taken = take(leases.resolve(VERSION + UUID.randomUUID()), StandardOpenOption.CREATE_NEW);
      }
      taken.get().linkOrClose(table, parts);
      return taken.get();
    } catch (NoSuchFileException e) {
      throw e;
    } catch (FileSystemException | UnsupportedOperationException e) {
      throw new EngineException(
          ErrorCode.CANNOT_OPEN_FILE,
          ("can't hold the parts of a scan by hard links in %s: %s; run as the directory's"
                  + " owner, or use ScanCatalog.ofDirectoryWithoutLease, with which a merge can"
                  + " make the scan fail")
              .formatted(root.resolve(DIRECTORY), e),
          e);
    }
  }

  /** Empty if somebody else has the lease. */
  private static Optional<LinkedParts> take(Path directory, StandardOpenOption option)
      throws IOException {
    String key = OPEN + directory.getFileName();
    if (System.getProperties().putIfAbsent(key, "open") != null) {
      return Optional.empty();
    }
    FileChannel channel = null;
    boolean taken = false;
    try {
      channel = FileChannel.open(lockFile(directory), option, StandardOpenOption.WRITE);
      taken = channel.tryLock() != null && Files.exists(lockFile(directory));
      return taken ? Optional.of(new LinkedParts(directory, channel)) : Optional.empty();
    } finally {
      if (!taken) {
        if (channel != null) {
          channel.close();
        }
        System.getProperties().remove(key);
      }
    }
  }

  private static Path lockFile(Path directory) {
    return directory.resolveSibling(directory.getFileName() + LOCK);
  }

  private void linkOrClose(Path table, Set<String> parts) throws IOException {
    try {
      for (String part : parts) {
        Path links = Files.createDirectories(directory.resolve(part));
        for (Disk.Entry file : new LocalDisk(table).list(part)) {
          if (!file.directory()) {
            Files.createLink(links.resolve(file.name()), table.resolve(part).resolve(file.name()));
          }
        }
        // A part is renamed before its files are deleted, so it was whole if it is still there.
        if (!Files.exists(table.resolve(part))) {
          throw new NoSuchFileException(table.resolve(part).toString());
        }
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Removes the leases in a data directory whose processes have ended. It does not throw. */
  public static void removeAbandoned(Path root) {
    Path leases = root.resolve(DIRECTORY);
    if (!Files.isDirectory(leases)) {
      return;
    }
    try (DirectoryStream<Path> locks = Files.newDirectoryStream(leases, VERSION + "*" + LOCK)) {
      for (Path file : locks) {
        String name = file.getFileName().toString();
        removeIfFree(leases.resolve(name.substring(0, name.length() - LOCK.length())));
      }
    } catch (IOException | DirectoryIteratorException e) {
      LOG.log(System.Logger.Level.DEBUG, "can't list " + leases, e);
    }
  }

  private static void removeIfFree(Path directory) {
    try {
      Optional<LinkedParts> free = take(directory, StandardOpenOption.READ);
      if (free.isPresent()) {
        free.get().close();
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "the lease " + directory + " was not removed", e);
    }
  }

  Path directory() {
    return directory;
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      new LocalDisk(directory.getParent()).deleteRecursively(directory.getFileName().toString());
      Files.deleteIfExists(lockFile(directory));
    } finally {
      System.getProperties().remove(OPEN + directory.getFileName());
    }
  }
}
