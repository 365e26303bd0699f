package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Storage;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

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

  /** A power cut can leave some parts of this insert, for all engines. */
  static List<String> deduplicated() {
    return List.of(
        "ALTER TABLE b MODIFY SETTING non_replicated_deduplication_window = 9; INSERT INTO b VALUES (5), (6)");
  }

  @ParameterizedTest
  @Tag("extended")
  @MethodSource({"scripts", "deduplicated"})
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
  @Tag("extended")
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
  @Tag("extended")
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

  /** Shows an action each operation of a disk, before the next one. */
  private static FaultyDisk watched(Disk below, Consumer<String> action) {
    FaultyDisk disk = new FaultyDisk(below);
    watch(disk, 1, action);
    return disk;
  }

  private static void watch(FaultyDisk disk, int next, Consumer<String> action) {
    disk.runAt(
        next,
        () -> {
          action.accept(disk.operations().get(next - 1));
          watch(disk, next + 1, action);
        });
  }

  private static String count(Engine engine, String from) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), "SELECT count() FROM " + from);
  }

  private static void requireRefused(Engine engine, String table, String why) throws IOException {
    for (ThrowingCallable read :
        List.<ThrowingCallable>of(
            () -> count(engine, table),
            () -> count(engine, table + " WHERE k > 0"),
            () -> engine.table(table).rowCount(),
            () -> engine.table(table).newScan().plan().close())) {
      assertThatThrownBy(read)
          .hasMessageContaining(why)
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNFINISHED));
    }
    assertThat(count(engine, table + " SETTINGS coppice_allow_partial_transactions = 1"))
        .matches("[0-9]+");
    assertThat(count(engine, "system.tables WHERE total_rows > 0")).isNotEqualTo("0");
  }

  /** Regression: the engine showed the half, and only logged a warning. */
  @Test
  void theTablesOfAnEarlierReleasesHalfInsertRefuseReads() throws IOException {
    SimDisk sim = tables.reboot();
    List<SimDisk> killed = new ArrayList<>();
    Consumer<String> kill =
        done -> {
          if (killed.isEmpty() && done.matches("rename .*/tmp_.* to .*/[^t/][^/]*")) {
            killed.add(copy(sim));
          }
        };
    try (SmallThresholds parts = SmallThresholds.logging(false);
        Engine writer = open(watched(sim, kill), false)) {
      run(writer, "INSERT INTO a VALUES (5), (6)");
    }
    SimDisk disk = killed.get(0);
    String path = "view_commits/" + disk.list("view_commits").get(0).name();
    String text = new String(disk.readAll(path, 1 << 20), StandardCharsets.UTF_8);
    String former = text.replaceAll(".*\ttmp_named_\t.*\n", "");
    AtomicFile.write(disk, path, former.getBytes(StandardCharsets.UTF_8));
    try (Engine engine = open(disk, true)) {
      requireRefused(engine, "a", "once for writing");
      requireRefused(engine, "c", "once for writing");
      assertThat(count(engine, "b")).isEqualTo("0");
    }
    open(disk, false).close();
    assertThat(seen(disk)).containsExactly("default.a 5", "default.b 0", "default.c 5");
  }

  /** What a killed process leaves. */
  private static SimDisk copy(Disk from) {
    SimDisk to = new SimDisk(Seeds.seed());
    try {
      copy(from, to);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return to;
  }

  private static void copy(Disk from, Disk to) throws IOException {
    to.createDirectories("");
    for (Disk.Entry entry : from.list("")) {
      if (entry.directory()) {
        copy(from.within(entry.name()), to.within(entry.name()));
      } else {
        AtomicFile.write(to, entry.name(), from.readAll(entry.name(), 1 << 20));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatNeverHoldsStillRefusesReads(boolean catalog) throws IOException {
    SimDisk sim = tables.reboot();
    SimTime time = new SimTime(0);
    try (Engine writer = open(sim, false)) {
      Consumer<String> write =
          done -> {
            if (done.endsWith("coppice.journal")) {
              time.advance(Duration.ofSeconds(1));
              run(
                  writer,
                  catalog ? "EXCHANGE TABLES b AND c" : "ALTER TABLE b ATTACH PARTITION 1 FROM a");
            }
          };
      try (Engine engine =
          Engine.open(
              EngineConfig.on(watched(sim, write))
                  .withThreads(1)
                  .withTime(time)
                  .withReadOnly(true))) {
        requireRefused(engine, "b", "open the directory again");
        if (catalog) {
          requireRefused(engine, "a", "open the directory again");
        } else {
          assertThat(count(engine, "a")).isEqualTo("3");
        }
      }
    }
  }

  /** Regression: each new part counted as a change, although the redo log explains it. */
  @Test
  @Tag("extended")
  void besideAWriterThatCommitsAllTheTime() throws IOException {
    SimDisk sim = tables.reboot();
    SimTime time = new SimTime(0);
    try (Engine writer =
        Engine.open(EngineConfig.on(sim).withThreads(1).withBackgroundThreads(0).withTime(time))) {
      Consumer<String> write =
          done -> {
            if (done.matches("list store/[^/]*/[^/]*|read coppice_redo/.*")) {
              time.advance(Duration.ofMillis(100)); // so slowly that each part gets its files
              run(writer, "BEGIN; INSERT INTO b VALUES (1); INSERT INTO c VALUES (1); COMMIT");
            }
          };
      try (Engine engine =
          Engine.open(
              EngineConfig.on(watched(sim, write))
                  .withThreads(1)
                  .withTime(time)
                  .withReadOnly(true))) {
        long commits = Long.parseLong(count(engine, "b"));
        assertThat(commits).isPositive();
        assertThat(count(engine, "c")).isEqualTo(Long.toString(3 + commits));
      }
    }
  }

  /**
   * A directory that is open while it is deleted lists only some of its files. Regression: its part
   * counted as broken, and the table was read without it.
   */
  @Test
  void aPartThatGoesWhileItIsOpenedIsNotLeftOut() throws IOException {
    SimDisk sim = tables.reboot();
    try (Engine writer = open(sim, false)) {
      String uuid =
          Texts.tsv(
              new Session(writer),
              writer.allocator(),
              "SELECT uuid FROM system.tables WHERE name = 'c'");
      String part = "store/%.3s/%<s/0_[0-9_]+".formatted(uuid);
      FaultyDisk counting = new FaultyDisk(sim);
      seen(counting);
      String listing =
          counting.operations().stream()
              .filter(one -> one.matches("list " + part))
              .findFirst()
              .orElseThrow();
      int step = counting.operations().indexOf(listing);
      sim.delete(listing.substring("list ".length()) + "/data.bin");
      FaultyDisk failing = new FaultyDisk(sim);
      seen(failing);
      int afterParts = failing.operations().size() - 1;
      assertThat(afterParts).isGreaterThan(step);
      assertThat(seen(new FaultyDisk(sim).runAt(afterParts, () -> run(writer, "TRUNCATE TABLE c"))))
          .containsExactly("default.a 3", "default.b 0", "default.c 0");
    }
  }
}
