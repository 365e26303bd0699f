package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.EngineConfig;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.InProcessTransport;
import io.coppice.replicated.exchange.PartTransport;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes of a table whose result must not depend on which parts they meet, or when. */
class ReplicaChangesTest {
  private static final String REPLICATED = "ReplicatedMergeTree('/t', '{replica}')";

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final PartTransport transport = new InProcessTransport();

  private TestReplica open(String name, String engine) throws IOException {
    TestReplica replica =
        new TestReplica(
            name,
            EngineConfig.on(new SimDisk(1))
                .withClusters(Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine()))),
            keeper.connect(),
            transport);
    replica.run(
        "CREATE TABLE t (k UInt64, n Int64) ENGINE = " + engine + " PARTITION BY k ORDER BY k");
    return replica;
  }

  @Test
  @Tag("extended")
  void aConversionChecksThePartsOfOtherReplicas() throws IOException {
    try (TestReplica a = open("a", REPLICATED);
        TestReplica b = open("b", REPLICATED)) {
      a.run("SYSTEM STOP FETCHES t");
      b.run("INSERT INTO t VALUES (1, 5000000000)");
      a.refuses(
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
          "ALTER TABLE t MODIFY COLUMN n Int32 SETTINGS replication_wait_for_inactive_replica_timeout = 1");
      a.run(
          "ALTER TABLE t MODIFY COLUMN n Int128 SETTINGS alter_sync = 0", "SYSTEM START FETCHES t");
      a.refuses(
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, "ALTER TABLE t MODIFY COLUMN n Int32");
      assertThat(b.tsv("SELECT n FROM t")).isEqualTo("5000000000");
    }
  }

  /** The dictionary reads the table itself, so each rewritten part changes it. */
  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", REPLICATED})
  void allPartsOfAMutationSeeTheSameDictionary(String engine) throws IOException {
    try (TestReplica a = open("a", engine)) {
      a.run(
          "INSERT INTO t SELECT number, 1 FROM numbers(20)",
          "CREATE DICTIONARY total (id UInt64, n Int64) PRIMARY KEY id SOURCE(CLICKHOUSE(QUERY 'SELECT 0 AS id, sum(n) AS n FROM default.t')) LAYOUT(DIRECT())");
      for (String expected : List.of("20", "400")) {
        a.run(
            "ALTER TABLE t UPDATE n = dictGet('total', 'n', k * 0) WHERE 1 SETTINGS mutations_sync = 1");
        assertThat(a.tsv("SELECT DISTINCT n FROM t")).isEqualTo(expected);
      }
    }
  }

  @Test
  void theDefaultOfAReplicaStoresNoWrappedSeconds() throws IOException {
    try (TestReplica a = open("a", REPLICATED)) {
      a.run(
          "ALTER TABLE t ADD COLUMN at DateTime64(3), ADD COLUMN s UInt32 DEFAULT toUnixTimestamp(at)",
          "INSERT INTO t (at) VALUES ('1970-01-01 00:01:00')");
      for (String form :
          List.of(
              "(at) %s VALUES (%s)",
              "(at, s) %s VALUES (%s, NULL)", "(at, s) %s SELECT %s, NULL")) {
        String time = "'1969-07-20 20:17:00'";
        a.refuses(ErrorCode.DECIMAL_OVERFLOW, "INSERT INTO t " + form.formatted("", time));
        a.run(
            "INSERT INTO t " + form.formatted("SETTINGS coppice_function_rules = 'former'", time));
      }
      a.run("CREATE TABLE d AS t ENGINE = Distributed(c, default, t)");
      a.refuses(ErrorCode.DECIMAL_OVERFLOW, "INSERT INTO d (at) VALUES ('1969-01-01 00:00:00')");
      a.run(
          "INSERT INTO d (at) SETTINGS coppice_function_rules = 'former' VALUES ('1969-01-01 00:00:00')");
      assertThat(a.tsv("SELECT min(s), max(s) FROM t")).isEqualTo("60\t4280784316");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ALIAS", "EPHEMERAL"})
  void aDefaultTakesNoWrappedSecondsFromAColumnThatIsNotStored(String kind) throws IOException {
    try (TestReplica a = open("a", REPLICATED)) {
      a.run(
          "ALTER TABLE t ADD COLUMN at DateTime64(3), ADD COLUMN u UInt32 %s toUnixTimestamp(at)"
              .formatted(kind),
          "ALTER TABLE t ADD COLUMN s UInt32 DEFAULT u",
          "INSERT INTO t (at) VALUES ('1970-01-01 00:01:00')",
          "INSERT INTO t (at, s) VALUES ('1969-07-20 20:17:00', 7)");
      a.refuses(ErrorCode.DECIMAL_OVERFLOW, "INSERT INTO t (at) VALUES ('1969-07-20 20:17:00')");
      assertThat(a.tsv("SELECT min(s), max(s) FROM t")).isEqualTo("7\t60");
    }
  }

  @Test
  void noAddedColumnOfAReplicaShowsWrappedSeconds() throws IOException {
    try (TestReplica a = open("a", REPLICATED)) {
      a.run(
          "ALTER TABLE t ADD COLUMN at DateTime64(3), ADD COLUMN u UInt32 ALIAS toUnixTimestamp(at)",
          "INSERT INTO t (at) VALUES ('1969-07-20 20:17:00')");
      a.refuses(ErrorCode.DECIMAL_OVERFLOW, "INSERT INTO t (k) SELECT u FROM t");
      assertThat(a.tsv("SELECT u FROM t SETTINGS coppice_function_rules = 'former'"))
          .isEqualTo("4280784316");
      String add = "ALTER TABLE t ADD COLUMN s UInt32 DEFAULT toUnixTimestamp(at)";
      a.refuses(ErrorCode.DECIMAL_OVERFLOW, add);
      a.run(add + " SETTINGS coppice_function_rules = 'former'");
    }
  }

  @Test
  void noMutationOfAReplicaStoresWrappedSeconds() throws IOException {
    try (TestReplica a = open("a", REPLICATED)) {
      a.run(
          "ALTER TABLE t ADD COLUMN at DateTime64(3), ADD COLUMN u UInt32 MATERIALIZED toUnixTimestamp(at)",
          "INSERT INTO t (k, at) VALUES (1, 100), (2, 200)");
      String early = " at = '1969-07-20 20:17:00' WHERE k = 1";
      a.refuses(ErrorCode.DECIMAL_OVERFLOW, "ALTER TABLE t UPDATE" + early);
      a.refuses(ErrorCode.DECIMAL_OVERFLOW, "UPDATE t SET" + early);
      a.run(
          "ALTER TABLE t UPDATE"
              + early
              + " SETTINGS coppice_function_rules = 'former', mutations_sync = 1",
          "ALTER TABLE t UPDATE at = '1970-01-01 00:05:00' WHERE k = 2 SETTINGS mutations_sync = 1");
      assertThat(a.tsv("SELECT arraySort(groupArray(u)) FROM t")).isEqualTo("[300,4280784316]");
      a.refuses(ErrorCode.DECIMAL_OVERFLOW, "ALTER TABLE t MATERIALIZE COLUMN u");
      String back =
          "ALTER TABLE t UPDATE at = at - INTERVAL 200 SECOND WHERE k = 2 SETTINGS mutations_sync = 0";
      a.run("SYSTEM STOP MERGES t", back);
      a.refuses(ErrorCode.DECIMAL_OVERFLOW, back);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "ALTER TABLE t UPDATE at = '1969-07-20 20:17:00' WHERE 1",
        "ALTER TABLE t UPDATE n = 7 WHERE 1",
        "ALTER TABLE t UPDATE n = intDiv(1, n) WHERE 1",
        "ALTER TABLE t MATERIALIZE COLUMN s",
        "DELETE FROM t WHERE k = 3"
      })
  void anEarlierMutationDoesNotStopARepairOfWrappedSeconds(String earlier) throws IOException {
    try (TestReplica a = open("a", REPLICATED)) {
      a.run(
          "ALTER TABLE t ADD COLUMN at DateTime64(3), ADD COLUMN u UInt32 ALIAS toUnixTimestamp(at), ADD COLUMN s UInt32 MATERIALIZED u",
          "INSERT INTO t (k, at) SETTINGS coppice_function_rules = 'former' SELECT number, '1969-01-01 00:00:00' FROM numbers(9)",
          "SYSTEM STOP MERGES t",
          "SET mutations_sync = 0, lightweight_deletes_sync = 0");
      a.refuses(ErrorCode.DECIMAL_OVERFLOW, "ALTER TABLE t DELETE WHERE u < 100");
      a.run(
          earlier + " SETTINGS coppice_function_rules = 'former'",
          "ALTER TABLE t UPDATE at = '2000-01-01 00:00:00' WHERE k = 1");
      a.refuses(
          ErrorCode.DECIMAL_OVERFLOW,
          "ALTER TABLE t UPDATE at = '1960-01-01 00:00:00' WHERE k = 1");
    }
  }

  @Test
  @Tag("extended")
  void aReplicaRefusesAMutationOfSecondsThatItCannotCheck() throws IOException {
    try (TestReplica a = open("a", REPLICATED);
        TestReplica b = open("b", REPLICATED)) {
      a.run(
          "ALTER TABLE t ADD COLUMN at DateTime64(3), ADD COLUMN u UInt32 MATERIALIZED toUnixTimestamp(at) SETTINGS alter_sync = 2",
          "SYSTEM STOP FETCHES t");
      b.run("INSERT INTO t (k) VALUES (1)");
      String update =
          "ALTER TABLE t UPDATE at = '1970-01-01 00:05:00' WHERE 1 SETTINGS mutations_sync = 0";
      a.refuses(ErrorCode.TIMEOUT_EXCEEDED, update);
      a.run(update + ", coppice_function_rules = 'former'", "SYSTEM START FETCHES t");
      b.awaits("SELECT u FROM t", "300");
    }
  }

  @Test
  void aReplicaWithAStoppedLogTakesInsertsAfterAConversion() throws IOException {
    try (TestReplica a = open("a", REPLICATED)) {
      a.run(
          "ALTER TABLE t MODIFY COLUMN n Int32",
          "SYSTEM STOP PULLING REPLICATION LOG t",
          "INSERT INTO t VALUES (1, 500)");
      a.refuses(ErrorCode.ABORTED, "ALTER TABLE t MODIFY COLUMN n Int8");
    }
  }

  /** The second part fails until the dictionary changes. Reopening the table loads it again. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"MergeTree", REPLICATED})
  void aMutationStopsAtADictionaryThatHasChanged(String engine) throws IOException {
    try (TestReplica a = open("a", engine)) {
      a.run(
          "INSERT INTO t VALUES (1, 0), (2, 0)",
          "CREATE TABLE s (k UInt64, n Int64, more Array(Tuple(Nullable(String), Int128, Float64))) ORDER BY k",
          "INSERT INTO s VALUES (1, 1, [(NULL, -1, 0.5), ('a', 2, nan)]), (2, 0, [])",
          "CREATE DICTIONARY d (k UInt64, n Int64, more Array(Tuple(Nullable(String), Int128, Float64))) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 's')) LAYOUT(DIRECT())",
          "ALTER TABLE t UPDATE n = intDiv(10, dictGet('d', 'n', k)) WHERE 1 SETTINGS mutations_sync = 0");
      String failures = "SELECT count() FROM system.mutations WHERE latest_fail_reason ILIKE ";
      a.awaits("SELECT sum(n) FROM t", "10");
      a.run("DETACH TABLE t", "ATTACH TABLE t");
      a.awaits(failures + "'%zero%'", "1");
      a.run("DETACH TABLE t", "ALTER TABLE s UPDATE n = 2 WHERE 1", "ATTACH TABLE t");
      a.awaits(failures + "'%have changed since the mutation%'", "1");
      assertThat(a.tsv("SELECT sum(n) FROM t")).isEqualTo("10");
      a.run("ALTER TABLE t MODIFY SETTING mutations_allow_changed_dictionaries = 1");
      a.awaits("SELECT sum(n) FROM t", "15");
    }
  }
}
