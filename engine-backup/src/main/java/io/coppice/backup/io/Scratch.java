package io.coppice.backup.io;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/** A directory for the temporary files of one operation. Closing deletes it. Thread-safe. */
public final class Scratch implements Closeable {
  private final Disk disk;
  private final String directory;
  private final AtomicLong names = new AtomicLong();

  /** The directory is created when it is first needed. */
  public Scratch(Disk disk, String directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /** A directory in {@code java.io.tmpdir}. */
  public static Scratch temporary(UUID uuid) {
    return new Scratch(
        new LocalDisk(Path.of(System.getProperty("java.io.tmpdir"))), "coppice-backup-" + uuid);
  }

  /** The disk of the paths. */
  public Disk disk() {
    return disk;
  }

  /** A path that is not in use. */
  public String newPath() throws IOException {
    long number = names.incrementAndGet();
    disk.createDirectories(directory);
    return directory + "/" + number;
  }

  @Override
  public void close() throws IOException {
    if (names.get() > 0) {
      disk.deleteRecursively(directory);
    }
  }
}
