package io.coppice.engine.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.BackupReader;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.EngineTest;
import io.coppice.engine.Table;
import io.coppice.fixtures.Sweep;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** BACKUP and RESTORE of several tables, with a power cut or an error at each disk operation. */
@Tag("sweep")
class BackupCrashTest {
  private static final long SEED = Seeds.seed();
  private static final int STRIDE = Sweep.size(7, 1);
  private static final List<String> TABLES = List.of("t", "u");

  private static Engine open(Disk data, Disk backups) {
    Engine engine = Engine.open(EngineConfig.on(data).withBackgroundThreads(0).withThreads(1));
    use(engine, backups);
    return engine;
  }

  private static void use(Engine engine, Disk backups) {
    engine
        .backups()
        .configure(BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", backups)));
  }

  private static Engine filled(Disk backups) throws IOException {
    Engine engine = open(new SimDisk(0), backups);
    for (String name : TABLES) {
      Table table =
          engine.createTable(
              "CREATE TABLE %s (a Int64) ENGINE = MergeTree PARTITION BY a %% 2 ORDER BY a"
                  .formatted(name));
      EngineTest.insert(table, engine.allocator(), 1, 2, name.charAt(0));
    }
    return engine;
  }

  private static void requireRestored(Engine engine, int point) {
    assertThat(engine.tables().stream().map(Table::rowCount))
        .as("point %d", point)
        .containsExactly(3L, 3L);
    assertThat(engine.backups().unfinishedRestores().list()).as("point %d", point).isEmpty();
  }

  private static boolean isBackup(BackupLocation location, Disk disk, int point)
      throws IOException {
    try (BackupReader reader =
        new BackupReader(location, Optional.empty(), Destinations.NONE.withDisk("b", disk))) {
      assertThat(reader.faults("")).as("point %d", point).isEmpty();
      assertThat(reader.files("metadata/default")).hasSize(TABLES.size());
      return true;
    } catch (EngineException e) {
      assertThat(e.code()).as("point %d: %s", point, e).isEqualTo(ErrorCode.BACKUP_NOT_FOUND);
      return false;
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"deep/monday", "monday.tar"})
  void aBackupIsWholeOrHasNoManifest(String path) throws IOException {
    BackupLocation location = BackupLocation.disk("b", path);
    try (Engine engine = filled(new SimDisk(0))) {
      for (boolean power : List.of(true, false)) {
        boolean reached = true;
        for (int point = 0; reached; point += path.endsWith(".tar") ? 1 : STRIDE) {
          SimDisk disk = new SimDisk(SEED + point);
          FaultyDisk faulty = new FaultyDisk(disk);
          use(engine, power ? disk.crashAt(point) : faulty.failAt(point));
          boolean acknowledged;
          try {
            acknowledged =
                engine.backups().run(Backup.to(location, Backup.all())).error().isEmpty();
          } catch (EngineException e) {
            acknowledged = false;
          }
          reached = power ? disk.crashed() : faulty.operationCount() > point;
          boolean before = !power && isBackup(location, disk, point);
          disk.crash();
          boolean after = isBackup(location, disk.reboot(), point);
          assertThat(after || !acknowledged).as("point %d is durable", point).isTrue();
          assertThat(power || before == acknowledged)
              .as("point %d leaves no manifest", point)
              .isTrue();
          assertThat(reached || acknowledged).isTrue();
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void aRestoreThatIsRunAgainAfterAPowerCutGivesEachRowOnce() throws IOException {
    SimDisk backups = new SimDisk(0);
    BackupLocation location = BackupLocation.disk("b", "monday");
    try (Engine engine = filled(backups)) {
      engine.backups().run(Backup.to(location, Backup.all()));
    }
    Backup restore = Backup.restoreFrom(location, Backup.all());
    int resumed = 0;
    for (int point = 0; ; point += STRIDE) {
      SimDisk disk = new SimDisk(SEED + point);
      try (Engine engine = open(disk, backups)) {
        disk.crashAt(disk.operations() + point);
        engine.backups().run(restore);
      } catch (EngineException e) {
        assertThat(disk.crashed()).as("%s", e).isTrue();
      }
      boolean cut = disk.crashed();
      disk.crash();
      SimDisk after = disk.reboot();
      try (Engine engine = open(after, backups)) {
        List<Long> rows = engine.tables().stream().map(Table::rowCount).toList();
        assertThat(rows).as("point %d", point).isSubsetOf(0L, 3L);
        assertThat(temporary(after)).allMatch(name -> name.startsWith("tmp_backup_kept1_"));
        if (!cut) {
          requireRestored(engine, point);
          assertThat(resumed).as("restores that found one table filled").isPositive();
          return;
        }
        if (!rows.isEmpty() && !rows.equals(List.of(3L, 3L))) {
          assertThat(engine.backups().unfinishedRestores().list())
              .as("point %d", point)
              .isNotEmpty();
        }
        resumed += rows.equals(List.of(3L, 0L)) ? 1 : 0;
        try {
          engine.backups().run(restore);
          assertThat(temporary(after)).isEmpty();
        } catch (EngineException e) {
          // Only a restore that had been complete is refused.
          assertThat(e.code())
              .as("point %d: %s", point, e)
              .isEqualTo(ErrorCode.CANNOT_RESTORE_TABLE);
        }
        requireRestored(engine, point);
      }
    }
  }

  private static List<String> temporary(Disk disk) throws IOException {
    return disk.exists("tmp")
        ? disk.list("tmp").stream().map(Disk.Entry::name).toList()
        : List.of();
  }

  /** The second attempt is cut too, so that the third finds what a resumed one leaves. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {true, false})
  void aBackupThatIsCutAtAnyPointIsFinishedByALaterAttempt(boolean power) throws IOException {
    BackupLocation location = BackupLocation.disk("b", "monday");
    Backup backup =
        Backup.to(location, Backup.all())
            .withSetting("coppice_take_over", Literal.IntegerLiteral.of(1));
    try (Engine engine = filled(new SimDisk(0))) {
      for (int point = 0, cuts = 1; cuts > 0; point += STRIDE) {
        SimDisk disk = new SimDisk(SEED + point);
        for (cuts = 0; !isBackup(location, disk, point); cuts++) {
          assertThat(cuts).as("failures at point %d", point).isLessThan(3);
          long at = cuts < 2 ? point : Integer.MAX_VALUE;
          use(
              engine,
              power ? disk.crashAt(disk.operations() + at) : new FaultyDisk(disk).failAt(at));
          try {
            engine.backups().run(backup);
            disk.crash();
            assertThat(isBackup(location, disk.reboot(), point))
                .as("point %d is durable", point)
                .isTrue();
            break;
          } catch (EngineException e) {
            assertThat(e.code())
                .as("point %d: %s", point, e)
                .isNotEqualTo(ErrorCode.BACKUP_ALREADY_EXISTS);
          }
          if (power) {
            disk = disk.reboot();
          }
        }
      }
    }
  }

  @Test
  void stagedPartsThatNoRestoreResumesAreDeletedAfterADay() throws IOException {
    FaultyDisk backups = new FaultyDisk(new SimDisk(0));
    BackupLocation location = BackupLocation.disk("b", "monday");
    try (Engine engine = filled(backups)) {
      engine.backups().run(Backup.to(location, Backup.all()));
    }
    backups.delete(
        "monday/data/default/t/"
            + backups.list("monday/data/default/t").get(0).name()
            + "/data.bin");
    SimDisk disk = new SimDisk(1);
    SimTime time = new SimTime(0);
    EngineConfig config = EngineConfig.on(disk).withBackgroundThreads(0).withTime(time);
    try (Engine engine = Engine.open(config)) {
      use(engine, backups);
      assertThatThrownBy(() -> engine.backups().run(Backup.restoreFrom(location, Backup.all())))
          .hasMessageContaining("no such file");
    }
    for (boolean kept : List.of(true, false)) {
      time.advance(Duration.ofHours(13));
      Engine.open(config).close();
      assertThat(temporary(disk)).hasSize(kept ? 1 : 0);
    }
  }
}
