package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.EngineConfig;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.SimPartTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Projections and mutations with subqueries beyond one small table: replicas, backups, damage,
 * size.
 */
class ProjectionsTest {
  private static final String TABLE =
      "CREATE TABLE t (k UInt32, v UInt32, PROJECTION by_v (SELECT * ORDER BY v), PROJECTION sums (SELECT v, sum(k) GROUP BY v)) ENGINE = %s ORDER BY k";
  private static final String FORCED = " SETTINGS force_optimize_projection = 1";
  private static final String SUM = "SELECT sum(k) FROM t WHERE v = 1";
  private static final String CHECK = "CHECK TABLE t SETTINGS check_query_single_value_result = 1";

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final SimPartTransport transport =
      new SimPartTransport(TimeSource.system(), new Random(1));

  @TempDir Path directory;

  private EngineConfig config(String name) {
    return EngineConfig.at(directory.resolve(name)).withBackgroundThreads(0);
  }

  private TestReplica open(String name) {
    return new TestReplica(name, config(name), keeper.connect(), transport);
  }

  private static String rows(int from, int count) {
    return "INSERT INTO t SELECT number, number %% 2 FROM numbers(%s, %s)".formatted(from, count);
  }

  @Test
  @Tag("extended")
  void replicasFetchThemAndChangeTheSameRowsByASubquery() throws IOException {
    try (TestReplica a = open("a");
        TestReplica b = open("b")) {
      String create = TABLE.formatted("ReplicatedMergeTree('/t', '{replica}')");
      a.run(create, rows(0, 4), rows(4, 4), "SET alter_sync = 2, mutations_sync = 2");
      b.run(create, "SYSTEM SYNC REPLICA t");
      assertThat(b.tsv(SUM + FORCED)).isEqualTo("16");
      a.run(
          "CREATE TABLE only_here ENGINE = MergeTree ORDER BY number AS SELECT * FROM numbers(2)",
          "ALTER TABLE t ADD PROJECTION most (SELECT max(k * v))",
          "ALTER TABLE t MATERIALIZE PROJECTION most",
          "ALTER TABLE t DELETE WHERE k IN (SELECT number FROM only_here)",
          "ALTER TABLE t MODIFY COLUMN v UInt64",
          "ALTER TABLE t APPLY DELETED MASK",
          "OPTIMIZE TABLE t FINAL");
      assertThat(b.tsv(SUM + FORCED)).isEqualTo("15");
      assertThat(b.tsv("SELECT max(k * v) FROM t" + FORCED)).isEqualTo("7");
      String hashes =
          "SELECT name, hash_of_all_files FROM system.projection_parts WHERE active ORDER BY name";
      assertThat(b.tsv(hashes)).hasLineCount(3).isEqualTo(a.tsv(hashes));
      a.run("ALTER TABLE t DELETE WHERE k IN (SELECT number + 7 FROM numbers(100000))");
      assertThat(b.tsv("SELECT max(k) FROM t")).isEqualTo("6");
    }
  }

  @Test
  void backupsKeepThem() throws IOException {
    try (TestReplica one = open("one")) {
      String place = "File('" + directory.resolve("backup.tar") + "')";
      one.run(
          TABLE.formatted("MergeTree"),
          rows(0, 4),
          "BACKUP TABLE t TO " + place,
          "DROP TABLE t",
          "RESTORE TABLE t FROM " + place);
      assertThat(one.tsv(SUM + FORCED)).isEqualTo("4");
      assertThat(one.tsv(CHECK)).isEqualTo("1");
    }
  }

  @Test
  void damageIsReportedAndRepaired() throws IOException {
    Path sums;
    Path sorted;
    try (TestReplica one = open("one")) {
      one.run(TABLE.formatted("MergeTree"), rows(0, 4));
      sums = Path.of(one.tsv("SELECT path FROM system.projection_parts WHERE name = 'sums'"));
      sorted = sums.resolveSibling("by_v.proj");
    }
    Files.delete(sums.resolve("data.bin"));
    byte[] data = Files.readAllBytes(sorted.resolve("data.bin"));
    data[30] ^= 1;
    Files.write(sorted.resolve("data.bin"), data);
    try (TestReplica one = open("one")) {
      assertThat(one.tsv(SUM)).isEqualTo("4");
      assertThat(one.tsv("SELECT name FROM system.projection_parts WHERE is_broken"))
          .isEqualTo("sums");
      assertThat(one.tsv("CHECK TABLE t SETTINGS check_query_single_value_result = 0"))
          .contains("sums.proj", "by_v.proj");
      one.run("ALTER TABLE t MATERIALIZE PROJECTION sums");
      assertThat(one.tsv(SUM + " SETTINGS force_optimize_projection_name = 'sums'")).isEqualTo("4");
      one.run(rows(4, 2), "OPTIMIZE TABLE t FINAL");
      assertThat(one.tsv(SUM + " SETTINGS force_optimize_projection_name = 'by_v'")).isEqualTo("9");
      assertThat(one.tsv(CHECK)).isEqualTo("1");
    }
  }

  @Tag("slow")
  @Test
  void aPartLargerThanTheMemoryGetsThemInPieces() throws IOException {
    try (TestReplica one = open("one")) {
      one.run(
          "CREATE TABLE t (k UInt32, v UInt32, s String) ENGINE = MergeTree ORDER BY k",
          "INSERT INTO t SELECT number, number * 7919 % 100000, repeat('x', 100) FROM numbers(1200000)",
          "OPTIMIZE TABLE t FINAL");
    }
    try (TestReplica one =
        new TestReplica(
            "one", config("one").withMemoryBytes(96L << 20), keeper.connect(), transport)) {
      one.run(
          "ALTER TABLE t ADD PROJECTION by_v (SELECT * ORDER BY v), ADD PROJECTION sums (SELECT v, max(s), sum(k) GROUP BY v)",
          "ALTER TABLE t MATERIALIZE PROJECTION by_v, MATERIALIZE PROJECTION sums");
      assertThat(one.tsv("SELECT rows FROM system.projection_parts WHERE active ORDER BY name"))
          .isEqualTo("1200000\n100000");
      for (String name : new String[] {"by_v", "sums"}) {
        assertThat(one.tsv(SUM + " SETTINGS force_optimize_projection_name = '" + name + "'"))
            .isEqualTo(one.tsv(SUM + " SETTINGS optimize_use_projections = 0"));
      }
      assertThat(one.tsv(CHECK)).isEqualTo("1");
    }
  }

  @Tag("slow")
  @Test
  void answersStayRightWhileProjectionsComeAndGo() throws Exception {
    try (TestReplica one = open("one")) {
      one.run(
          TABLE.formatted("MergeTree") + " SETTINGS index_granularity = 4",
          rows(0, 40),
          rows(40, 60));
      CompletableFuture<Void> changes =
          CompletableFuture.runAsync(
              () -> {
                for (int i = 0; i < 30; i++) {
                  one.engine.alterTable("ALTER TABLE t DROP PROJECTION sums");
                  one.engine.alterTable(
                      "ALTER TABLE t ADD PROJECTION sums (SELECT v, sum(k"
                          + (i % 2 == 0 ? " + 1" : "")
                          + ") GROUP BY v)");
                  one.engine.alterTable("ALTER TABLE t MATERIALIZE PROJECTION sums");
                }
              });
      try {
        do {
          assertThat(sumUnlessAltered(one)).isEqualTo("2500");
        } while (!changes.isDone());
      } finally {
        changes.join();
      }
    }
  }

  /** Any scan is refused that an ALTER overtakes. */
  private static String sumUnlessAltered(TestReplica one) throws IOException {
    while (true) {
      try {
        return one.tsv(SUM);
      } catch (EngineException e) {
        assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.ABORTED);
      }
    }
  }
}
