package io.coppice.query.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import io.coppice.engine.ViewTable;
import io.coppice.fixtures.Sweep;
import io.coppice.language.statement.TableName;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Materialized views with the power cut at each disk operation. */
@Tag("sweep")
class ViewCrashTest {
  private static final long SEED = Seeds.seed();
  private static final Logger LOG = Logger.getLogger("io.coppice");
  private static final String COUNTS =
      "SELECT (SELECT count() FROM t), (SELECT count() FROM copy), (SELECT sum(n) FROM total)";
  private static final List<String> INSERTS =
      List.of("INSERT INTO t VALUES (1), (2), (3)", "INSERT INTO t VALUES (4), (5), (6)");

  @BeforeAll
  static void beQuiet() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void speakAgain() {
    LOG.setLevel(null);
  }

  private static Engine open(Disk disk) {
    return Engine.open(EngineConfig.on(disk).withThreads(1).withBackgroundThreads(0));
  }

  private static String sql(Engine engine, String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  private static List<String> schema(int window) {
    return List.of(
        "CREATE TABLE t (k UInt8) ENGINE = MergeTree PARTITION BY k % 2 ORDER BY k SETTINGS non_replicated_deduplication_window = "
            + window,
        "CREATE TABLE copy (k UInt8) ENGINE = MergeTree ORDER BY k",
        "CREATE MATERIALIZED VIEW copier TO copy AS SELECT k FROM t",
        "CREATE MATERIALIZED VIEW total ENGINE = SummingMergeTree ORDER BY tuple() AS SELECT count() AS n FROM copy");
  }

  /** What must hold of a disk that has lost power after some statements were acknowledged. */
  private interface Check {
    void run(SimDisk disk, int acknowledged, String cut) throws IOException;
  }

  private static void sweep(List<String> before, List<String> story, int stride, Check check)
      throws IOException {
    sweep(SEED, before, story, stride, check);
  }

  /** Large parts commit by a list, and small ones through the redo log. */
  private static void sweep(
      long seed, List<String> before, List<String> story, int stride, Check check)
      throws IOException {
    for (boolean logged : new boolean[] {false, true}) {
      try (SmallThresholds parts = SmallThresholds.logging(logged)) {
        cut(
            seed,
            before,
            story,
            stride,
            (disk, done, cut) -> check.run(disk, done, logged ? cut + ", logged" : cut));
      }
    }
  }

  private static void cut(
      long seed, List<String> before, List<String> story, int stride, Check check)
      throws IOException {
    Random random = new Random(seed);
    int acknowledged = 0;
    for (int cut = random.nextInt(stride); acknowledged < story.size(); cut += stride) {
      SimDisk disk = new SimDisk(random.nextLong());
      acknowledged = 0;
      try (Engine engine = open(disk)) {
        for (String statement : before) {
          sql(engine, statement);
        }
        disk.crashAt(disk.operations() + cut);
        for (String statement : story) {
          sql(engine, statement);
          acknowledged++;
        }
      } catch (IOException | EngineException e) {
        assertThat(disk.crashed()).as("%s", e).isTrue();
      }
      disk.crash();
      check.run(disk.reboot(), acknowledged, "cut " + cut);
    }
  }

  private static void requireAgreement(SimDisk disk, int acknowledged, String cut)
      throws IOException {
    try (Engine engine = open(disk)) {
      assertThat(sql(engine, COUNTS))
          .as("source and views agree, %s", cut)
          .isIn(counts(acknowledged), counts(acknowledged + 1));
      engine.tables().forEach(table -> assertThat(table.loadReport().broken()).isEmpty());
    }
  }

  private static String counts(int inserts) {
    return "%s\t%<s\t%<s".formatted(3 * inserts);
  }

  @Test
  void plainTablesGetAnInsertAllOrNone() throws IOException {
    sweep(schema(0), INSERTS, Sweep.size(11, 1), ViewCrashTest::requireAgreement);
  }

  @Test
  @Tag("extended")
  void thePowerMayFailAgainDuringRecovery() throws IOException {
    Random random = new Random(SEED);
    sweep(
        schema(0),
        INSERTS.subList(0, 1),
        Sweep.size(13, 1),
        (disk, acknowledged, cut) -> {
          disk.crashAt(disk.operations() + random.nextInt(25));
          try {
            open(disk).close();
          } catch (EngineException e) {
            assertThat(disk.crashed()).as("%s", e).isTrue();
          }
          disk.crash();
          requireAgreement(disk.reboot(), acknowledged, cut);
        });
  }

  /** Earlier releases have listed the parts without the names that they get. */
  @Test
  @Tag("extended")
  void aListOfAnEarlierReleaseIsCarriedOut() throws IOException {
    AtomicInteger lists = new AtomicInteger();
    sweep(
        schema(0),
        INSERTS.subList(0, 1),
        Sweep.size(3, 1),
        (disk, acknowledged, cut) -> {
          disk.createDirectories("view_commits");
          for (Disk.Entry file : disk.list("view_commits")) {
            String path = "view_commits/" + file.name();
            String text = new String(disk.readAll(path, 1 << 20), StandardCharsets.UTF_8);
            String former = text.replaceAll(".*\ttmp_named_\t.*\n", "");
            lists.addAndGet(former.equals(text) ? 0 : 1);
            AtomicFile.write(disk, path, former.getBytes(StandardCharsets.UTF_8));
          }
          requireAgreement(disk, acknowledged, cut);
        });
    assertThat(lists).hasPositiveValue();
  }

  @Test
  @Tag("extended")
  void aLostListOfPartsIsCaught() {
    assertThatThrownBy(
            () ->
                sweep(
                    Seeds.FIXED,
                    schema(0),
                    INSERTS,
                    Sweep.size(3, 1),
                    (disk, acknowledged, cut) -> {
                      disk.deleteRecursively("view_commits");
                      requireAgreement(disk, acknowledged, cut);
                    }))
        .hasMessageContaining("source and views agree");
  }

  @Test
  @Tag("extended")
  void aRetryGivesEachTableWhatItLacks() throws IOException {
    sweep(
        schema(100),
        INSERTS,
        Sweep.size(13, 1),
        (disk, acknowledged, cut) -> {
          try (Engine engine = open(disk)) {
            for (String insert : INSERTS) {
              sql(engine, insert);
            }
            assertThat(sql(engine, COUNTS)).as(cut).isEqualTo(counts(2));
          }
        });
  }

  @Test
  @Tag("extended")
  void aViewAndItsInnerTableComeMoveAndGoTogether() throws IOException {
    String create = " MATERIALIZED VIEW %s ENGINE = MergeTree ORDER BY k AS SELECT k FROM t";
    sweep(
        List.of(schema(0).get(0), "CREATE DATABASE d"),
        List.of(
            "CREATE" + create.formatted("v"),
            "RENAME TABLE v TO d.v",
            "CREATE OR REPLACE" + create.formatted("d.v"),
            "DROP VIEW d.v"),
        Sweep.size(7, 1),
        (disk, acknowledged, cut) -> {
          try (Engine engine = open(disk)) {
            List<TableName> targets =
                engine.storages().stream()
                    .flatMap(
                        one ->
                            one instanceof ViewTable view ? view.target().stream() : Stream.empty())
                    .toList();
            assertThat(
                    engine.tables().stream()
                        .map(Table::name)
                        .filter(name -> !name.table().equals("t")))
                .as(cut)
                .containsExactlyElementsOf(targets);
            assertThat(targets.size())
                .as(cut)
                .isIn(
                    acknowledged == 0 || acknowledged == 3
                        ? List.of(0, 1)
                        : List.of(acknowledged == 4 ? 0 : 1));
            sql(engine, INSERTS.get(0));
          }
        });
  }
}
