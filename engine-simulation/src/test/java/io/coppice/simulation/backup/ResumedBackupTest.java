package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster's backup and restore beside an outage of ZooKeeper, and after a machine was killed. */
@Tag("sweep")
class ResumedBackupTest {
  private static final long SEED = Seeds.seed();
  private static final int SEEDS = Seeds.count(Sweep.size(1, 4));
  private static final String SLOW = " SETTINGS max_backup_bandwidth = 5000";
  private static final String ROWS = "SELECT count(), sum(k) FROM d.big";
  private static final int PARTS = 30;
  private static final int PART_BYTES = 8000;

  /** About what the two shards hold. */
  private static final int ALL_BYTES = 2 * PARTS * PART_BYTES;

  private BackupWorld cluster;
  private long writtenBytes;
  private long readColumnBytes;

  /** The machine that has written last, of those that are not the initiator. */
  private SimReplica copying;

  @AfterEach
  void close() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private void start(long seed, Disk destination, UnaryOperator<Coordinator> decorator) {
    close();
    cluster = new BackupWorld(seed, destination, decorator, 2, 2);
    writtenBytes = 0;
    readColumnBytes = 0;
    restart();
  }

  /** Each part has a partition of its own, so that no merge makes new files. */
  private void startFilled(long seed, UnaryOperator<Coordinator> decorator) {
    start(seed, new SimDisk(seed), decorator);
    cluster
        .filled()
        .first()
        .sql(
            "CREATE TABLE d.big ON CLUSTER grid (k UInt64 CODEC(NONE)) ENGINE = ReplicatedMergeTree"
                + " PARTITION BY k % "
                + PARTS
                + " ORDER BY k");
    String insert =
        "INSERT INTO d.big SELECT number FROM numbers(%s, " + PARTS * PART_BYTES / 8 + ")";
    cluster.first().sql(insert.formatted(0));
    cluster.last().sql(insert.formatted(1_000_000));
    cluster.world.settle();
  }

  /** Starts the machines. Each gets a counting view of the destination, which dies with it. */
  private void restart() {
    cluster.restart();
    for (SimReplica machine : cluster.machines) {
      Disk view = watched(Disk.class, cluster.destination, machine, machine.disk());
      BackupWorld.configure(
          machine, config -> config.withDestinations(Destinations.NONE.withDisk("b", view)));
    }
  }

  private <T> T watched(Class<T> type, T target, SimReplica machine, SimDisk own) {
    InvocationHandler watcher =
        (self, method, arguments) -> {
          if (own.crashed() && method.getExceptionTypes().length > 0) {
            throw new IOException("the machine is down");
          } else if (method.getName().equals("write")) {
            writtenBytes += ((ByteBuffer) arguments[0]).remaining();
            copying = machine.equals(cluster.first()) ? copying : machine;
          } else if (method.getName().equals("open") && arguments[0].toString().endsWith(".bin")) {
            readColumnBytes += cluster.destination.sizeBytes((String) arguments[0]);
          }
          try {
            Object result = method.invoke(target, arguments);
            return result instanceof WritableFile file
                ? watched(WritableFile.class, file, machine, own)
                : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, watcher));
  }

  private long storedBytes(String directory) throws IOException {
    long bytes = 0;
    for (Disk.Entry entry : cluster.destination.list(directory)) {
      bytes += entry.directory() ? storedBytes(directory + "/" + entry.name()) : entry.sizeBytes();
    }
    return bytes;
  }

  /** Begins a statement on the first machine, and runs until a condition holds. */
  private SimWorld.Task<String> begin(String statement, BooleanSupplier until) {
    SimWorld.Task<String> task =
        cluster.world.begin(
            () -> {
              try {
                return cluster.first().sql(Duration.ofHours(1), statement).get(0);
              } catch (EngineException e) {
                return e.getMessage();
              }
            });
    assertThat(cluster.world.runUntil(Duration.ofMinutes(5), until)).isTrue();
    return task;
  }

  private void requireRestorable() {
    List<String> first = cluster.first().sql(ROWS);
    List<String> last = cluster.last().sql(ROWS);
    try (BackupWorld fresh = new BackupWorld(1, cluster.destination, session -> session, 2, 2)) {
      fresh.last().sql(BackupWorld.RESTORE);
      fresh.requireRows(cluster.acknowledged(), "restored");
      assertThat(fresh.first().sql(ROWS)).isEqualTo(first);
      assertThat(fresh.last().sql(ROWS)).isEqualTo(last);
    }
  }

  /** Hosts that elect the writers are the planted fault: they stop when ZooKeeper does. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void hostsCopyEverythingDuringAnOutageUnlessOneIsOfBa281d02(boolean mixed) throws IOException {
    startFilled(SEED, mixed ? BackupWorld::lastOfBa281d02 : session -> session);
    SimWorld.Task<String> backup =
        begin(BackupWorld.BACKUP + SLOW.replace("5000", "1000"), () -> writtenBytes > 8000);

    cluster.world.keeper().setAvailable(false);
    cluster.world.run(Duration.ofMinutes(mixed ? 8 : 12));
    long duringOutage = storedBytes("one/shards");
    cluster.world.keeper().setAvailable(true);

    assertThat(backup.join()).endsWith("BACKUP_CREATED");
    assertThat(duringOutage == storedBytes("one/shards")).isEqualTo(!mixed);
    requireRestorable();
  }

  private String killDuringBackup(boolean initiator, String settings) {
    long bytes = cluster.world.random().nextLong(ALL_BYTES / 4, ALL_BYTES / 2);
    SimWorld.Task<String> backup =
        begin(BackupWorld.BACKUP + SLOW + settings, () -> writtenBytes > bytes);
    (initiator ? cluster.first() : copying).crash();
    String outcome = backup.join();
    assertThat(cluster.hasManifest()).as(outcome).isFalse();
    restart(); // the hosts of a killed initiator may still be copying
    return outcome;
  }

  private double shareCopiedTwice() throws IOException {
    return (double) writtenBytes / storedBytes("one") - 1;
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"true, ''", "false, checksum"})
  void aResumedBackupCopiesUnderATenthTwice(boolean initiator, String names) throws IOException {
    String settings = ", data_file_name_generator = '" + names + "'";
    for (long seed = SEED; seed < SEED + SEEDS; seed++) {
      startFilled(seed, session -> session);
      killDuringBackup(initiator, settings);
      cluster.insert(cluster.last(), "r");

      cluster.first().sql(BackupWorld.BACKUP + SLOW + settings);

      System.out.printf(Locale.ROOT, "copied twice: %.1f %%%n", 100 * shareCopiedTwice());
      assertThat(shareCopiedTwice()).as("seed %d", seed).isLessThan(0.1);
      requireRestorable();
    }
  }

  /** Such a host writes its files in place. This also shows that the measure can fail. */
  @Test
  void besideAHostOfBa281d02AFailedBackupIsDeletedAndBeginsAgain() throws IOException {
    startFilled(SEED, BackupWorld::lastOfBa281d02);
    assertThat(killDuringBackup(false, "")).doesNotContain("resumes");

    cluster.first().sql(BackupWorld.BACKUP);

    assertThat(shareCopiedTwice()).isGreaterThan(0.1);
    requireRestorable();
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {true, false})
  void aResumedRestoreReadsUnderATenthTwice(boolean resumable) {
    startFilled(SEED, session -> session);
    cluster.first().sql(BackupWorld.BACKUP);
    Map<String, Set<Long>> rows = cluster.acknowledged();
    List<String> big = cluster.last().sql(ROWS);
    start(SEED + 1, cluster.destination, session -> session);
    String restore = BackupWorld.RESTORE + SLOW + ", coppice_resumable = " + resumable;
    SimWorld.Task<String> cut = begin(restore, () -> readColumnBytes > ALL_BYTES / 2);
    cluster.machines.forEach(SimReplica::stop);
    cut.join();
    restart();

    cluster.first().sql(restore);

    assertThat(readColumnBytes < 1.1 * ALL_BYTES)
        .as("%d bytes", readColumnBytes)
        .isEqualTo(resumable);
    cluster.requireRows(rows, "resumed");
    assertThat(cluster.last().sql(ROWS)).isEqualTo(big);
  }
}
