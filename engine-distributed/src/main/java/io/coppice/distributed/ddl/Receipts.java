package io.coppice.distributed.ddl;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Files that say which steps of which entries have taken effect on this host. The catalog writes a
 * step's receipt in the same atomic change as its effect. A receipt is deleted once the entry's
 * status is in ZooKeeper. A Replicated database keeps that of its last entry.
 *
 * <p>A receipt is {@code ddl_receipts/ENTRY.MILLIS.ZXID.STEP}, named after the entry's znode and
 * its creation. Its text is {@link #TEXT}. Thread-safe.
 */
public final class Receipts {
  /** The content of every receipt. */
  public static final String TEXT = "format version: 1\n";

  private static final ThreadLocal<String> DUE = new ThreadLocal<>();

  private final Disk disk;
  private final String directory;

  Receipts(Disk disk) throws IOException {
    this(disk, "ddl_receipts");
  }

  /** The receipts in another directory, which is created. */
  Receipts(Disk disk, String directory) throws IOException {
    this.disk = disk;
    this.directory = directory;
    disk.createDirectories(directory);
    for (String path = directory; !path.isEmpty(); path = DiskPath.parent(path)) {
      disk.syncDirectory(DiskPath.parent(path));
    }
  }

  /** The path of the receipt that this thread's next change must write; it is given out once. */
  public static Optional<String> take() {
    Optional<String> path = Optional.ofNullable(DUE.get());
    DUE.remove();
    return path;
  }

  /** Runs a step whose change of the catalog writes a receipt. */
  void during(String name, Runnable step) {
    DUE.set(directory + "/" + name);
    try {
      step.run();
    } finally {
      DUE.remove();
    }
  }

  boolean has(String name) throws IOException {
    return disk.exists(directory + "/" + name);
  }

  boolean any(Predicate<String> which) throws IOException {
    return !disk.list(directory, which).isEmpty();
  }

  void write(String name) throws IOException {
    AtomicFile.write(disk, directory + "/" + name, TEXT.getBytes(StandardCharsets.UTF_8));
  }

  /** Deletes receipts by their names. One that a failure leaves is harmless. */
  void delete(Predicate<String> which) {
    try {
      for (Disk.Entry receipt : disk.list(directory)) {
        if (which.test(receipt.name())) {
          disk.deleteRecursively(directory + "/" + receipt.name());
        }
      }
    } catch (IOException e) {
      System.getLogger(Receipts.class.getName())
          .log(System.Logger.Level.DEBUG, "receipts are left until the next start", e);
    }
  }
}
