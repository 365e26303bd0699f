package io.coppice.engine.replicated;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.object.ObjectDisk;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.table.SharedTables;
import io.coppice.replicated.shared.DroppedObjects;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Deletes the objects of a shared table after its last replica is dropped. That may have to wait
 * for a lease, ZooKeeper or the store, so each dropped replica leaves a file in {@code
 * shared_dropped/} until nothing is left to do. Thread-safe.
 *
 * <pre>
 * format version: 1
 * the name of the disk
 * the table's path, after the name of its ZooKeeper and a colon
 * </pre>
 */
public final class SharedDrops {
  private static final String DIRECTORY = "shared_dropped";
  private static final String SUFFIX = ".txt";
  private static final String HEAD = "format version: 1";
  private static final int LIMIT_BYTES = 1 << 16;
  private static final Duration RETRY = Duration.ofSeconds(30);
  private static final System.Logger LOG = System.getLogger(SharedDrops.class.getName());

  private final EngineResources resources;
  private final Disk disk;
  private final Optional<Duty> retrying;

  public SharedDrops(EngineResources resources) {
    this.resources = resources;
    this.disk = resources.disk();
    this.retrying = resources.replication().map(one -> one.duty(Lane.FETCH, this::finishAll));
  }

  /** Goes on with what an earlier process has left. Does not wait. */
  public void start() {
    Cleanup.run(
        "look for dropped shared tables",
        () -> {
          if (disk.exists(DIRECTORY)) {
            retrying.ifPresent(Duty::wake);
          }
        });
  }

  /** A replica has left its table, which may have ended with it. Failures are retried later. */
  void add(TableEntry replica) {
    if (!SharedTables.is(replica.create()) || retrying.isEmpty()) {
      return;
    }
    String file = DIRECTORY + "/" + replica.uuid() + SUFFIX;
    try (Cancellation.Binding shielded = Cancellation.shield()) {
      List<String> lines =
          List.of(
              HEAD,
              SharedTables.disk(replica.create(), resources.disks()).name(),
              resources.replication().orElseThrow().place(replica).id());
      Cleanup.run(
          "note the drop of " + replica.name().text(),
          () -> {
            disk.createDirectories(DIRECTORY);
            disk.syncDirectory("");
            AtomicFile.write(
                disk, file, (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
          });
      finish(file, lines);
    } catch (IOException | EngineException e) {
      failed(file, e);
    }
  }

  private void finishAll() {
    try {
      for (Disk.Entry entry : disk.list(DIRECTORY, name -> name.endsWith(SUFFIX))) {
        String file = DIRECTORY + "/" + entry.name();
        try {
          finish(
              file,
              new String(disk.readAll(file, LIMIT_BYTES), StandardCharsets.UTF_8).lines().toList());
        } catch (IOException | EngineException e) {
          failed(file, e);
        }
      }
    } catch (IOException e) {
      failed(DIRECTORY, e);
    }
  }

  private void finish(String file, List<String> lines) throws IOException {
    if (lines.size() != 3 || !lines.get(0).equals(HEAD)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "the file that records the DROP TABLE is damaged, or a newer release wrote it:"
              + " expected '%s' and two more lines. Use that release, or delete the file; the"
              + " table's objects may then stay in the bucket",
          HEAD);
    }
    ObjectDisk objects =
        resources
            .disks()
            .disk(lines.get(1))
            .objects()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.UNKNOWN_DISK,
                        "disk %s, which holds the table's objects, is no longer"
                            + " configured as an S3 disk; configure it again, so that they can"
                            + " be deleted",
                        lines.get(1)));
    Replication.Place place = resources.replication().orElseThrow().place(lines.get(2));
    if (DroppedObjects.delete(
        place.ensemble().session(), place.paths().shared(), objects.store())) {
      disk.deleteRecursively(file);
    } else {
      retrying.orElseThrow().wakeIn(RETRY);
    }
  }

  private void failed(String file, Exception why) {
    LOG.log(
        Level.WARNING,
        "the objects of a dropped table are left for now, see {0}: {1}",
        disk.describe(file),
        IoFailures.describe(why));
    retrying.orElseThrow().wakeIn(RETRY);
  }
}
