package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Storage;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A read-only engine sees all of a commit or none of it. Regression: it saw the directories that
 * were renamed by then.
 */
@Tag("sweep")
class ReadOnlyCommitsTest {
  private static final Logger LOG = Logger.getLogger("io.coppice");
  private static SimDisk tables;

  static List<String> scripts() {
    return List.of(
        "BEGIN; ALTER TABLE a DELETE WHERE k = 1; INSERT INTO b VALUES (7), (8), (9); TRUNCATE TABLE c; COMMIT",
        "INSERT INTO a VALUES (5), (6)",
        "INSERT INTO b SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (5), (6)",
        "ALTER TABLE a MOVE PARTITION 1 TO TABLE b",
        "EXCHANGE TABLES b AND c");
  }

  @BeforeAll
  static void makeTables() throws IOException {
    LOG.setLevel(Level.OFF);
    tables = new SimDisk(Seeds.seed());
    try (Engine engine = open(tables, false)) {
      for (String table : List.of("a", "b", "c")) {
        run(engine, "CREATE TABLE " + table + " (k Int32) PARTITION BY k % 2 ORDER BY k");
      }
      run(
          engine,
          "CREATE MATERIALIZED VIEW w TO c AS SELECT k FROM a; INSERT INTO a VALUES (1), (2), (3)");
    }
  }

  @AfterAll
  static void logAgain() {
    LOG.setLevel(null);
  }

  private static Engine open(Disk disk, boolean readOnly) {
    return Engine.open(
        EngineConfig.on(disk).withThreads(1).withBackgroundThreads(0).withReadOnly(readOnly));
  }

  private static void run(Engine engine, String script) {
    Session session = new Session(engine);
    try {
      for (String sql : script.split("; ", -1)) {
        session.update(sql);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      session.end();
    }
  }

  /** How many rows each table has for a read-only engine. */
  private static List<String> seen(Disk disk) {
    try (Engine engine = open(disk, true)) {
      assertThat(engine.unserved()).isEmpty();
      List<String> counts = new ArrayList<>();
      for (Storage one : engine.storages()) {
        one.table().ifPresent(table -> counts.add(one.name().text() + " " + table.rowCount()));
      }
      return counts;
    }
  }

  /**
   * What a script does without a fault.
   *
   * @param steps the numbers of the operations that follow a change of a name or a sync of one
   */
  private record Outcome(Set<List<String>> beforeAndAfter, List<Long> steps) {
    static Outcome of(String script) {
      FaultyDisk disk = new FaultyDisk(tables.reboot());
      List<Long> steps = new ArrayList<>();
      try (Engine engine = open(disk, false)) {
        int first = (int) disk.operationCount();
        run(engine, script);
        List<String> operations = disk.operations();
        for (int i = first + 1; i < operations.size(); i++) {
          if (operations
              .get(i - 1)
              .matches("(rename|replace) .*|.*(view_commits|journal).*|sync (?!.*tmp_).*")) {
            steps.add((long) i - first);
          }
        }
      }
      return new Outcome(Set.of(seen(tables.reboot()), seen(disk)), steps);
    }
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void atEachStepOfAWriter(String script) {
    Outcome outcome = Outcome.of(script);
    Set<List<String>> all = new HashSet<>();
    SimDisk sim = tables.reboot();
    FaultyDisk disk = new FaultyDisk(sim);
    try (Engine writer = open(disk, false)) {
      look(disk, disk.operationCount(), outcome.steps(), () -> all.add(seen(sim)));
      run(writer, script);
    }
    assertThat(all).isEqualTo(outcome.beforeAndAfter());
  }

  private static void look(FaultyDisk disk, long first, List<Long> steps, Runnable reader) {
    if (!steps.isEmpty()) {
      disk.runAt(
          first + steps.get(0),
          () -> {
            reader.run();
            look(disk, first, steps.subList(1, steps.size()), reader);
          });
    }
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void afterAPowerCutAtEachStep(String script) {
    Outcome outcome = Outcome.of(script);
    for (long step : outcome.steps()) {
      SimDisk sim = tables.reboot();
      FaultyDisk disk = new FaultyDisk(sim);
      try (Engine writer = open(disk, false)) {
        disk.runAt(disk.operationCount() + step, sim::crash);
        run(writer, script);
      } catch (EngineException | UncheckedIOException e) {
        assertThat(sim.crashed()).as(e.toString()).isTrue();
      }
      assertThat(outcome.beforeAndAfter())
          .as("seed %d, step %d", Seeds.seed(), step)
          .contains(seen(sim.reboot()));
    }
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void withACommitAtEachStepOfItsOpening(String script) {
    Outcome outcome = Outcome.of(script);
    FaultyDisk counting = new FaultyDisk(tables.reboot());
    seen(counting);
    int stride = Sweep.size(5, 1);
    for (long step = Math.floorMod(Seeds.seed(), stride);
        step < counting.operationCount();
        step += stride) {
      SimDisk sim = tables.reboot();
      try (Engine writer = open(sim, false)) {
        assertThat(outcome.beforeAndAfter())
            .as("seed %d, step %d", Seeds.seed(), step)
            .contains(seen(new FaultyDisk(sim).runAt(step, () -> run(writer, script))));
      }
    }
  }
}
