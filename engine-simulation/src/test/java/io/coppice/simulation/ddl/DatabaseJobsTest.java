package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Op;
import io.coppice.engine.catalog.Layout;
import io.coppice.fixtures.Sweep;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The jobs of the runbook that concern the shards of a Replicated database, and its upgrade. */
class DatabaseJobsTest {
  private static final String COLUMNS = "(p UInt8, k Int32)";
  private static final String KEYS = " PARTITION BY p ORDER BY k";
  private static final String WEIGHTS =
      "SELECT DISTINCT shard_num, shard_weight FROM system.clusters WHERE cluster = 'r' ORDER BY 1";

  private final DatabaseWorld db = new DatabaseWorld(Seeds.seed(), "internal_replication = 1");

  @AfterEach
  void close() {
    db.close();
  }

  private static String send(String table, int from, int to) {
    return "INSERT INTO %s SETTINGS coppice_producer = 'p', coppice_producer_sequence = %s SELECT number FROM numbers(%2$s, %s)"
        .formatted(table, from, to - from);
  }

  /** Regression: the producers of plain tables counted as new, and filled the target twice. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "EXCHANGE TABLES t AND copy | known | 12",
        "EXCHANGE TABLES t AND copy; DROP TABLE copy | known | 12",
        "ALTER TABLE t ADD COLUMN v UInt8 MATERIALIZED 1 | known | 2",
        "CREATE OR REPLACE TABLE t ORDER BY k AS SELECT k FROM t | unknown | 2"
      })
  void aRecoveryKeepsThePositionsOfProducers(String missed, String state, String rowCount) {
    try (DatabaseWorld lossy = new DatabaseWorld(Seeds.seed(), "logs_to_keep = 2")) {
      lossy.sql(
          lossy.b,
          "CREATE TABLE t (k UInt8) ORDER BY k",
          "CREATE TABLE copy AS t",
          "CREATE TABLE target (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k",
          "CREATE MATERIALIZED VIEW v TO target AS SELECT k FROM t",
          send("t", 0, 10),
          "INSERT INTO copy SELECT * FROM t");
      lossy.takeAway(lossy.b);
      lossy.sql(lossy.a, missed.split("; "));
      lossy.fillLog(lossy.a);
      lossy.converge();
      assertThat(
              lossy.sql(
                  lossy.b,
                  "SELECT state, next_sequence FROM system.coppice_producers WHERE database = 'r' AND table = 't'"))
          .containsExactly(state + "\t10");
      if (state.equals("unknown")) {
        lossy.sql(lossy.b, "SYSTEM SET PRODUCER 'p' TO 10 IN TABLE t");
      }
      assertThat(lossy.sql(lossy.b, send("t", 10, 12), "SELECT count() FROM t"))
          .containsExactly(rowCount);
      assertThat(lossy.sql(lossy.b, "SELECT count() FROM target")).containsExactly("12");
    }
  }

  /** Regression: the position of a table that was set aside was lost with the power. */
  @Tag("sweep")
  @Test
  @Tag("extended")
  void aPowerCutAtAnyStepOfARecoveryKeepsThePositionOfAProducer() {
    int step = Sweep.size(16, 2);
    int cuts = 0;
    for (long at = Math.floorMod(Seeds.seed(), step); recoversAfterACutAt(at); at += step) {
      cuts++;
    }
    assertThat(cuts).isPositive();
  }

  /** False if the recovery has fewer disk operations. */
  private static boolean recoversAfterACutAt(long operation) {
    try (DatabaseWorld lossy = new DatabaseWorld(Seeds.seed(), "logs_to_keep = 2")) {
      lossy.sql(lossy.b, "CREATE TABLE t (k UInt8) ORDER BY k", send("t", 0, 10));
      lossy.takeAway(lossy.b);
      lossy.sql(lossy.a, "ALTER TABLE t ADD COLUMN v UInt8 MATERIALIZED 1");
      lossy.fillLog(lossy.a);
      lossy.b.start();
      SimDisk disk = lossy.b.disk();
      disk.crashAt(disk.operations() + operation);
      try {
        lossy.cluster.startWorker(lossy.b, lossy.b.name());
      } catch (EngineException e) {
        assertThat(disk.crashed()).as("%s", e).isTrue();
      }
      lossy.world.run(Duration.ofSeconds(30));
      if (!disk.crashed()) {
        return false;
      }
      lossy.converge();
      assertThat(
              lossy.sql(
                  lossy.b,
                  "SELECT state, next_sequence FROM system.coppice_producers WHERE database = 'r'"))
          .as("power cut at %d", operation)
          .containsExactly("known\t10");
      return true;
    }
  }

  @Test
  void aReplicaThatDoesNotPullItsLogHasAFinding() {
    try (DatabaseWorld stopped = new DatabaseWorld(Seeds.seed(), "")) {
      String kinds = "SELECT fields['kind'] FROM system.coppice_status WHERE kind = 'finding'";
      stopped.sql(stopped.a, "CREATE TABLE t (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k");
      stopped.world.settle();
      assertThat(stopped.sql(stopped.a, "SYSTEM STOP PULLING REPLICATION LOG", kinds))
          .containsExactly("delayed_replicas");
      assertThat(stopped.sql(stopped.a, "SYSTEM START PULLING REPLICATION LOG", kinds)).isEmpty();
    }
  }

  @Test
  void aShardIsEmptiedAndRemovedUnderInserts() {
    String insert =
        "INSERT INTO every SETTINGS distributed_foreground_insert = 1 SELECT 0, number + %s FROM numbers(100)";
    db.sql(
        db.a,
        "CREATE TABLE t " + COLUMNS + " ENGINE = ReplicatedMergeTree" + KEYS,
        "CREATE TABLE every AS t ENGINE = Distributed(r, r, t, rand())",
        insert.formatted(0));
    db.takeAway(db.b);

    db.sql(db.c, "SYSTEM STOP SHARD INSERTS r", "SYSTEM SYNC DATABASE REPLICA ON CLUSTER r r");
    db.refused(db.a, ErrorCode.BAD_ARGUMENTS, "SYSTEM STOP SHARD INSERTS r");
    assertThat(db.sql(db.a, WEIGHTS)).containsExactly("1\t1", "2\t0");
    db.cluster.restart(db.b);
    db.sql(db.b, insert.formatted(100));
    db.refused(db.c, ErrorCode.TABLE_WAS_NOT_DROPPED, "DROP DATABASE r");
    String path = db.sql(db.a, "SELECT zookeeper_path FROM system.replicas").get(0);
    db.sql(db.c, "ALTER TABLE t MOVE PARTITION 0 TO SHARD '" + path + "'");
    db.sql(db.c, insert.formatted(200));
    db.cluster.sql(db.c, "DROP DATABASE r");

    db.machines.remove(db.c);
    db.converge();
    assertThat(db.sql(db.a, WEIGHTS)).containsExactly("1\t1");
    assertThat(db.sql(db.b, "SELECT count(), uniqExact(k) FROM t")).containsExactly("300\t300");
  }

  @Test
  void aShardTakesInsertsAgain() {
    db.sql(db.a, "SYSTEM STOP SHARD INSERTS r");
    assertThat(db.sql(db.a, WEIGHTS)).containsExactly("1\t0", "2\t1");
    db.sql(db.b, "SYSTEM START SHARD INSERTS r");
    db.converge();
    assertThat(db.sql(db.c, WEIGHTS)).containsExactly("1\t1", "2\t1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ReplicatedMergeTree", "MergeTree"})
  void aPartitionIsReloadedOnAnotherShardThanItsOldRows(String engine) {
    db.sql(
        db.a,
        "CREATE TABLE t " + COLUMNS + " ENGINE = " + engine + KEYS,
        "CREATE TABLE staging AS t",
        "INSERT INTO staging VALUES (1, 20)");
    db.sql(db.c, "INSERT INTO t VALUES (1, 10), (2, 11)");
    String replace = "ALTER TABLE r.t ON CLUSTER r REPLACE PARTITION 1 FROM r.staging";
    assertThatThrownBy(() -> db.sql(db.a, replace))
        .hasMessageContaining("allow_replace_partition_from_empty_source = 1");

    db.sql(db.a, replace + " SETTINGS allow_replace_partition_from_empty_source = 1");

    db.converge();
    assertThat(db.sql(db.a, "SELECT k FROM t")).containsExactly("20");
    assertThat(db.sql(db.c, "SELECT k FROM t")).containsExactly("11");
  }

  private static long hash(String name, byte[] file) {
    return new SipHash().update(name.getBytes(StandardCharsets.UTF_8)).update(file).hash64();
  }

  private String znode(String name) {
    return DatabaseWorld.ROOT + "/replicas/1|b/" + name;
  }

  private List<String> recoveries() {
    return db.world.logged().stream()
        .filter(line -> line.startsWith("WARNING") && line.contains("takes the definitions"))
        .toList();
  }

  @Test
  void theDigestIsClickHousesHashOfNamesAndFiles() throws IOException {
    db.sql(
        db.a,
        "CREATE TABLE t " + COLUMNS + " ENGINE = ReplicatedMergeTree" + KEYS,
        "CREATE VIEW v AS SELECT k FROM t",
        "ALTER TABLE t ADD COLUMN added UInt8");

    UUID database = db.b.engine().ddl().databases().find("r").orElseThrow().uuid();
    long sum = 0;
    for (String name : List.of("t", "v")) {
      sum += hash(name, db.b.disk().readAll(Layout.store(database) + "/" + name + ".sql", 1 << 16));
    }
    assertThat(db.world.keeper().get(znode("digest")).orElseThrow().text())
        .isEqualTo(Long.toUnsignedString(sum));
    db.cluster.restart(db.b);
    db.assertSame("after a restart");
    assertThat(recoveries()).isEmpty();
  }

  @Test
  void aReplicaOfReleaseBa281d02IsUpgradedWithoutARecovery() {
    db.sql(db.a, "CREATE TABLE t " + COLUMNS + KEYS);
    db.takeAway(db.b);
    db.world
        .keeper()
        .apply(
            Op.set(znode("digest"), Long.toUnsignedString(hash("t", new byte[0]))),
            Op.set(znode("coppice_v1"), ""));

    db.assertSame("after the upgrade");

    assertThat(recoveries()).isEmpty();
  }
}
