package io.coppice.distributed.ddl;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Files that say which steps of which entries have taken effect on this host. The catalog writes a
 * step's receipt in the same atomic change as its effect. A receipt is deleted once the entry's
 * status is in ZooKeeper.
 *
 * <p>A receipt is {@code ddl_receipts/ENTRY.MILLIS.ZXID.STEP}, named after the entry's znode and
 * its creation. Its text is {@link #TEXT}. Thread-safe.
 */
public final class Receipts {
  /** The content of every receipt. */
  public static final String TEXT = "format version: 1\n";

  private static final String DIRECTORY = "ddl_receipts";
  private static final ThreadLocal<String> DUE = new ThreadLocal<>();

  private final Disk disk;

  Receipts(Disk disk) throws IOException {
    this.disk = disk;
    disk.createDirectories(DIRECTORY);
    disk.syncDirectory("");
  }

  /** The path of the receipt that this thread's next change must write; it is given out once. */
  public static Optional<String> take() {
    Optional<String> path = Optional.ofNullable(DUE.get());
    DUE.remove();
    return path;
  }

  /** Runs a step whose change of the catalog writes a receipt. */
  void during(String name, Runnable step) {
    DUE.set(DIRECTORY + "/" + name);
    try {
      step.run();
    } finally {
      DUE.remove();
    }
  }

  boolean has(String name) throws IOException {
    return disk.exists(DIRECTORY + "/" + name);
  }

  void write(String name) throws IOException {
    AtomicFile.write(disk, DIRECTORY + "/" + name, TEXT.getBytes(StandardCharsets.UTF_8));
  }

  /** Deletes receipts by their names. One that a failure leaves is harmless. */
  void delete(Predicate<String> which) {
    try {
      for (Disk.Entry receipt : disk.list(DIRECTORY)) {
        if (which.test(receipt.name())) {
          disk.deleteRecursively(DIRECTORY + "/" + receipt.name());
        }
      }
    } catch (IOException e) {
      System.getLogger(Receipts.class.getName())
          .log(System.Logger.Level.DEBUG, "receipts are left until the next start", e);
    }
  }
}
