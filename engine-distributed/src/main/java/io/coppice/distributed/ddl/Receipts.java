package io.coppice.distributed.ddl;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.IoFailures;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Files that say which steps of which entries have taken effect on this host. The catalog writes a
 * step's receipt in the same atomic change as its effect. A receipt is deleted once the entry's
 * status is in ZooKeeper. A Replicated database keeps that of its last entry.
 *
 * <p>A receipt is {@code ddl_receipts/ENTRY.MILLIS.ZXID.STEP}, named after the entry's znode and
 * its creation. Its text is {@link #TEXT}.
 *
 * <p>A copy of ZooKeeper can make a finished entry due again. So {@code
 * finished/ENTRY.MILLIS.ZXID.status} stays for the newest entries, with {@link #TEXT} and the
 * {@link HostStatus}. Thread-safe.
 */
public final class Receipts {
  /** The content of every receipt. */
  public static final String TEXT = "format version: 1\n";

  private static final ThreadLocal<String> DUE = new ThreadLocal<>();

  private static final String FINISHED = "finished";
  private static final int KEPT_STATUSES = 10_000;
  private static final int STATUSES_PER_CLEANUP = 100;

  private final AtomicLong statuses = new AtomicLong();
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
    return !disk.list(directory, name -> !name.equals(FINISHED) && which.test(name)).isEmpty();
  }

  private String statusPath(String prefix) {
    return directory + "/" + FINISHED + "/" + prefix + "status";
  }

  /** The status that was kept for the entry whose receipts have a prefix. */
  Optional<HostStatus> status(String prefix) {
    String path = statusPath(prefix);
    try {
      if (!disk.exists(path)) {
        return Optional.empty();
      }
      String text = ByteText.of(disk.readAll(path, 1 << 20));
      return Optional.of(
          HostStatus.parse(
              ByteText.bytes(text.startsWith(TEXT) ? text.substring(TEXT.length()) : "")));
    } catch (IOException e) {
      throw IoFailures.ofWrite("open " + path, e);
    }
  }

  /** Keeps an entry's status. A failure is only logged, since a full disk must not stop a DROP. */
  void keep(String prefix, HostStatus status) {
    String finished = directory + "/" + FINISHED;
    try {
      disk.createDirectories(finished);
      disk.syncDirectory(directory);
      AtomicFile.write(
          disk, statusPath(prefix), ByteText.bytes(TEXT + ByteText.of(status.bytes())));
      if (statuses.getAndIncrement() % STATUSES_PER_CLEANUP == 0) {
        // By time, because a new queue begins its numbers anew.
        List<String> names =
            disk.list(finished).stream()
                .map(Disk.Entry::name)
                .sorted(Comparator.comparing(name -> name.substring(name.indexOf('.') + 1)))
                .toList();
        for (int i = 0; i < names.size() - KEPT_STATUSES; i++) {
          disk.deleteRecursively(finished + "/" + names.get(i));
        }
      }
    } catch (IOException | EngineException e) {
      DdlContext.LOG.log(
          System.Logger.Level.WARNING, "can't write {0}: {1}", statusPath(prefix), e);
    }
  }

  void write(String name) throws IOException {
    AtomicFile.write(disk, directory + "/" + name, TEXT.getBytes(StandardCharsets.UTF_8));
  }

  /** Deletes all receipts durably. The statuses stay. */
  void clear() throws IOException {
    for (Disk.Entry receipt : disk.list(directory, name -> !name.equals(FINISHED))) {
      disk.deleteRecursively(directory + "/" + receipt.name());
    }
    disk.syncDirectory(directory);
  }

  /** Deletes receipts by their names. One that a failure leaves is harmless. */
  void delete(Predicate<String> which) {
    try {
      for (Disk.Entry receipt : disk.list(directory)) {
        if (!receipt.name().equals(FINISHED) && which.test(receipt.name())) {
          disk.deleteRecursively(directory + "/" + receipt.name());
        }
      }
    } catch (IOException e) {
      System.getLogger(Receipts.class.getName())
          .log(System.Logger.Level.DEBUG, "receipts are left until the next start", e);
    }
  }
}
