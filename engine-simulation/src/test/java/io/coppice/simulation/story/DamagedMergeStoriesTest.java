package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.replicated.probe.Probe;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica keeps the sources of a damaged merge result, and CHECK TABLE brings its rows back. */
class DamagedMergeStoriesTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noRowIsLost(boolean alone) throws IOException {
    try (SimWorld world = new SimWorld(Seeds.seed())) {
      SimReplica a = world.add("a");
      if (!alone) {
        world.add("b");
      }
      world.everywhere(
          "CREATE TABLE t (n Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY n SETTINGS old_parts_lifetime = 60");
      a.sql("INSERT INTO t VALUES (1)");
      a.sql("INSERT INTO t VALUES (2)");
      a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
      String file =
          a.sql("SELECT name FROM system.parts WHERE active AND table = 't'").get(0) + "/data.bin";
      Disk directory = a.table("t").directory();
      byte[] bytes = directory.readAll(file, 1000);
      bytes[bytes.length - 1] ^= 1;
      AtomicFile.write(directory, file, bytes);
      world.run(Duration.ofMinutes(5));
      String findings =
          "SELECT 1 FROM system.coppice_status WHERE fields['problem'] LIKE '%failed its check%'";
      assertThat(a.sql(findings)).hasSize(1);
      a.sql("CHECK TABLE t");
      world.run(Duration.ofMinutes(10));
      assertThat(a.sql("SELECT n FROM t ORDER BY n")).containsExactly("1", "2");
      assertThat(a.sql(findings)).isEmpty();
    }
  }

  /** Regression: the restore deleted them, and kept only the damaged part. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"move, false", "move, true", "force, false", "force, true", "peer, false"})
  void aRestoreKeepsTheSources(String remedy, boolean setAsideWhileRead) throws IOException {
    try (SimWorld world = new SimWorld(Seeds.seed())) {
      SimReplica a = world.add("a");
      SimReplica b = world.add("b");
      world.everywhere(
          "CREATE TABLE t (n Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY n");
      a.sql("INSERT INTO t VALUES (1)");
      a.sql("INSERT INTO t VALUES (2)");
      a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
      b.stop();
      String merged = a.parts("t").get(0);
      try (SimClient reader = a.connect()) {
        reader.sql("BEGIN");
        reader.sql("SELECT * FROM t");
        a.damage("t", merged);
        if (setAsideWhileRead) {
          a.sql("CHECK TABLE t");
          world.run(Duration.ofSeconds(20));
        }
        a.crash();
      }
      world.loseZnodes();
      a.start();
      String restore = "SYSTEM RESTORE REPLICA t";
      assertThat(TwoReplicas.refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> a.sql(restore)))
          .contains(merged + " is damaged");
      if (remedy.equals("move")) {
        Disk directory = a.table("t").directory();
        a.stop();
        directory.createDirectories("detached");
        directory.rename(merged, "detached/" + merged);
        a.start();
      } else if (remedy.equals("peer")) {
        b.start();
        b.sql(restore);
      }
      try (SimClient operator = a.connect()) {
        operator.sql("SET coppice_allow_row_loss = " + (remedy.equals("force") ? 1 : 0));
        operator.sql(restore);
      }
      a.sql("CHECK TABLE t");
      world.run(Duration.ofMinutes(10));
      if (remedy.equals("force")) {
        attachSources(a);
      }
      assertThat(a.sql("SELECT n FROM t ORDER BY n")).containsExactly("1", "2");
    }
  }

  @Tag("simulation")
  @Tag("sweep")
  @Test
  @Tag("extended")
  void noRowIsLostAmongMutationsMergesAndPowerCuts() {
    SeededRuns.pass(Sweep.size(3, 20), world -> play(world, Duration.ZERO));
  }

  /**
   * The planted fault: until the check is over, the disk gives the bytes that it should have
   * stored.
   */
  @Tag("simulation")
  @Test
  void aCheckThatDoesNotSeeTheDamageIsCaught() {
    SeededRuns.fail("rows after the repair", world -> play(world, Duration.ofMinutes(10)));
  }

  private static void play(SimWorld world, Duration unseen) {
    List<SimReplica> machines =
        Stream.of("a", "b").limit(1 + world.random().nextInt(2)).map(world::add).toList();
    world.everywhere(
        "CREATE TABLE t (n Int64, v Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY n SETTINGS old_parts_lifetime = 60, min_bytes_for_wide_part = "
            + SeededRuns.any(world, List.of(0, 1 << 20)));
    List<String> rows = new ArrayList<>();
    Runnable insert =
        () -> {
          SeededRuns.any(world, machines)
              .sql("INSERT INTO t VALUES (%s, 0)".formatted(rows.size()));
          rows.add(Integer.toString(rows.size()));
        };
    for (int round = 0; round < 2; round++) {
      SeededRuns.repeat(world, 2, insert).join();
      world.settle();
      machines.get(0).sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
      world.run(unseen);
      for (SimReplica machine :
          machines.subList(world.random().nextInt(machines.size()), machines.size())) {
        machine.damage("t", machine.parts("t").get(0));
      }
      for (int step = 0; step < 4; step++) {
        SimReplica machine = SeededRuns.any(world, machines);
        switch (world.random().nextInt(5)) {
          case 0 -> insert.run();
          case 1 ->
              machine.sql("ALTER TABLE t UPDATE v = v + 1 WHERE 1 SETTINGS mutations_sync = 0");
          case 2 -> machine.sql("OPTIMIZE TABLE t SETTINGS alter_sync = 0");
          case 3 -> machine.start();
          default -> SeededRuns.cutPower(world, machine, 30);
        }
        world.run(Duration.ofSeconds(world.random().nextInt(30, 200)));
      }
      // A repair can bring back a part that shares the damaged file.
      for (int check = 0; check < 5; check++) {
        world.everywhere("CHECK TABLE t");
        world.run(Duration.ofMinutes(5));
      }
      world.settle();
      if (!world.keeper().children("/t/mutations").isEmpty() && world.hits(Probe.PART_LOST) > 0) {
        machines.forEach(DamagedMergeStoriesTest::attachSources);
        world.settle();
        assertThat(machines.get(0).sql("SELECT DISTINCT n FROM t ORDER BY n"))
            .as("rows after the repair")
            .isEqualTo(rows);
        return;
      }
      for (SimReplica machine : machines) {
        assertThat(machine.sql("SELECT n FROM t ORDER BY n"))
            .as("rows after the repair")
            .isEqualTo(rows);
      }
    }
    world.check();
  }

  /**
   * Sources that have missed a mutation do not return by themselves. The part is reported as lost.
   */
  private static void attachSources(SimReplica machine) {
    for (String name :
        machine.sql(
            "SELECT name FROM system.detached_parts WHERE name LIKE 'covered-by-broken%'")) {
      String part = name.substring(name.indexOf("all_"));
      machine.call(
          Duration.ofMinutes(1),
          engine -> {
            machine.table("t").directory().rename("detached/" + name, "detached/" + part);
            return engine;
          });
      machine.sql("ALTER TABLE t ATTACH PART '" + part + "'");
    }
  }
}
