package io.coppice.query.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.SimPartTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Statements, settings and system tables of replicated tables. */
@Timeout(300)
class ReplicaSqlTest {
  private static final String CREATE =
      "CREATE TABLE t (p UInt8, x Int32) ENGINE = ReplicatedReplacingMergeTree('/t', '{replica}') PARTITION BY p ORDER BY x";
  private static final String SYNC = "SYSTEM SYNC REPLICA t";
  private static final String COUNT = "SELECT count() FROM t";

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final CompletableFuture<Void> flowing = new CompletableFuture<>();
  private final SimPartTransport transport =
      new SimPartTransport(
          new TimeSource() {
            @Override
            public long wallMillis() {
              return 0;
            }

            @Override
            public long monotonicNanos() {
              return 0;
            }

            @Override
            public void pause(Duration time) {
              flowing.join();
            }
          },
          new Random(1));
  private TestReplica a;
  private TestReplica b;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    a =
        new TestReplica(
            "a",
            EngineConfig.at(directory.resolve("a")).withBackgroundThreads(0),
            keeper.connect(),
            transport);
    b =
        new TestReplica(
            "b",
            EngineConfig.at(directory.resolve("b")).withBackgroundThreads(0),
            keeper.connect(),
            transport);
    a.run(CREATE);
    b.run(CREATE);
  }

  @AfterEach
  void close() {
    flowing.complete(null);
    a.close();
    b.close();
  }

  @Test
  void aTextIndexIsFetchedBuiltAndRenamedOnEveryReplica() throws IOException {
    a.run(
        "ALTER TABLE t ADD COLUMN s String SETTINGS alter_sync = 0",
        SYNC,
        "INSERT INTO t VALUES (1, 1, 'Disk full')",
        "ALTER TABLE t ADD INDEX i s TYPE text(tokenizer = ngrams(2), preprocessor = lower(s)) SETTINGS alter_sync = 0",
        SYNC,
        "INSERT INTO t VALUES (2, 2, 'FULL'), (2, 3, 'empty')",
        "ALTER TABLE t MATERIALIZE INDEX i IN PARTITION 1 SETTINGS mutations_sync = 0",
        "ALTER TABLE t RENAME COLUMN s TO body SETTINGS alter_sync = 0");
    for (TestReplica replica : List.of(a, b)) {
      replica.awaits("SELECT countIf(is_done), count() FROM system.mutations", "2\t2");
      assertThat(
              replica
                  .tsv(
                      "SELECT countIf(secondary_indices_compressed_bytes > 0) FROM system.parts WHERE active")
                  .strip())
          .isEqualTo("2");
      assertThat(
              replica
                  .tsv(
                      "SELECT sum(x) FROM t WHERE hasAllTokens(body, 'ULL') SETTINGS force_data_skipping_indices = 'i'")
                  .strip())
          .isEqualTo("3");
    }
  }

  @Test
  void aReplicaThatLagsSaysWhatItWaitsForAndWhy() throws IOException {
    b.run("SYSTEM STOP FETCHES t");
    a.run("INSERT INTO t VALUES (1, 1)", "OPTIMIZE TABLE t FINAL");
    b.run(SYNC + " PULL", SYNC + " LIGHTWEIGHT FROM 'c'", "SET receive_timeout = 0");
    b.refuses(ErrorCode.TIMEOUT_EXCEEDED, SYNC + " LIGHTWEIGHT FROM 'a'");
    b.awaits(
        "SELECT type, source_replica, new_part_name, parts_to_merge, merge_type, postpone_reason != '' FROM system.replication_queue ORDER BY node_name",
        "GET_PART\ta\t1_0_0_1\t[]\t\t1\nMERGE_PARTS\ta\t1_0_0_2\t['1_0_0_1']\tRegular\t1");
    assertThat(
            b.tsv(
                "SELECT replica_path, is_readonly, queue_size, inserts_in_queue, oldest_part_to_merge_to, log_pointer, active_replicas, replica_is_active FROM system.replicas WHERE table = 't'"))
        .isEqualTo("/t/replicas/b\t0\t2\t1\t1_0_0_2\t2\t2\t{'a':1,'b':1}");
    transport.chance(SimPartTransport.Fault.DELAY, 1);
    b.run("SYSTEM START FETCHES", "SET receive_timeout = 60");
    b.awaits(
        "SELECT DISTINCT partition_id, source_replica_path, progress < 1 AND thread_id > 0 AND URI LIKE '%&part=1_0_0_%' FROM system.replicated_fetches",
        "1\t/t/replicas/a\t1");
    for (String table :
        List.of("replicas", "replication_queue", "replicated_fetches", "zookeeper_log", "macros")) {
      assertThat(b.tsv("SELECT * FROM system." + table)).isNotEmpty();
    }
    flowing.complete(null);
    b.run(SYNC + " STRICT");
    assertThat(b.tsv("SELECT _part FROM t")).isEqualTo("1_0_0_2");
  }

  @Test
  void sendsAndPullsStopAndStart() throws IOException {
    b.run("SYSTEM STOP PULLING REPLICATION LOG t");
    a.run("SYSTEM STOP REPLICATED SENDS", "INSERT INTO t VALUES (1, 1)");
    b.refuses(ErrorCode.ABORTED, SYNC + " PULL");
    b.run("SYSTEM START PULLING REPLICATION LOG");
    b.awaits("SELECT last_exception ILIKE '%sends%' FROM system.replication_queue", "1");
    a.run("SYSTEM START REPLICATED SENDS t");
    b.run("SYSTEM RESTART REPLICAS", SYNC);
    assertThat(b.tsv(COUNT)).isEqualTo("1");
  }

  @Test
  void noWayOfReadingConsistentlySeesRowsWithoutTheirQuorum() throws IOException {
    a.refuses(
        ErrorCode.TOO_FEW_LIVE_REPLICAS, "INSERT INTO t SETTINGS insert_quorum = 3 VALUES (1, 1)");
    a.run("SET insert_quorum = 'auto', insert_quorum_parallel = 0", "INSERT INTO t VALUES (1, 1)");
    b.run("SYSTEM STOP FETCHES");
    a.refuses(
        ErrorCode.UNKNOWN_STATUS_OF_INSERT,
        "INSERT INTO t SETTINGS insert_quorum_timeout = 0 VALUES (2, 2)");
    assertThat(keeper.get("/t/quorum/status")).isPresent();
    for (String query :
        List.of(
            COUNT,
            COUNT + " FINAL",
            "SELECT max(p) FROM t",
            "SELECT x FROM t ORDER BY x DESC LIMIT 1")) {
      assertThat(a.tsv(query)).isEqualTo("2");
      assertThat(a.tsv(query + " SETTINGS select_sequential_consistency = 1"))
          .as(query)
          .isEqualTo("1");
    }
    b.run("SYSTEM START FETCHES");
    a.run("INSERT INTO t VALUES (2, 2)");
    assertThat(a.tsv(COUNT + " SETTINGS select_sequential_consistency = 1")).isEqualTo("2");
  }

  @Test
  void settingsSayWhichRowsAreKnownAgain() throws IOException {
    String[][] rowsOfTwoInserts = {
      {"VALUES (1, 1)", "1"},
      {"SETTINGS insert_deduplicate = 0 VALUES (1, 1)", "2"},
      {"SELECT 1, number FROM numbers(1)", "2"},
      {"SELECT 1, number FROM numbers(1) ORDER BY ALL", "1"},
      {"SETTINGS deduplicate_insert_select = 'enable_even_for_bad_queries' SELECT 1, 1", "1"}
    };
    for (String[] each : rowsOfTwoInserts) {
      a.run("TRUNCATE TABLE t", "INSERT INTO t " + each[0], "INSERT INTO t " + each[0]);
      assertThat(a.tsv(COUNT)).as(each[0]).isEqualTo(each[1]);
    }
    a.refuses(
        ErrorCode.BAD_ARGUMENTS,
        "INSERT INTO t SETTINGS deduplicate_insert_select = 'force_enable' SELECT 1, 1");
    a.refuses(ErrorCode.BAD_ARGUMENTS, "SET insert_deduplication_version = 'newest'");
  }

  @Test
  void aTokenGivesTheSameIdWhateverTheOrderOfPartitions() throws IOException {
    a.run(
        "SET insert_deduplication_version = 'old_separate_hashes', insert_deduplication_token = 'k'",
        "INSERT INTO t VALUES (1, 1), (2, 2)",
        "INSERT INTO t VALUES (2, 2), (1, 1)");
    assertThat(keeper.children("/t/deduplication_hashes")).isEmpty();
    a.run("SET insert_deduplication_version = 'new_unified_hash'", "INSERT INTO t VALUES (3, 3)");
    b.run("INSERT INTO t SETTINGS insert_deduplication_token = 'k' VALUES (3, 4), (1, 4)", SYNC);
    assertThat(keeper.children("/t/blocks")).hasSize(2);
    assertThat(b.tsv("SELECT x FROM t ORDER BY x")).isEqualTo("1\n2\n3");
  }

  @Test
  @Tag("extended")
  void changesWaitForAllReplicasIfAsked() throws IOException {
    a.run(
        "SET replication_alter_partitions_sync = 2, mutations_sync = 2",
        "INSERT INTO t VALUES (1, 1), (2, 2), (2, 3)",
        "ALTER TABLE t ADD COLUMN y Int8 DEFAULT 7",
        "ALTER TABLE t DELETE WHERE x = 3");
    assertThat(
            b.tsv(
                "SELECT `block_numbers.partition_id`, `block_numbers.number`, is_done FROM system.mutations"))
        .isEqualTo("['1','2']\t[1,1]\t1");
    a.refuses(ErrorCode.CANNOT_FORGET_PARTITION, "ALTER TABLE t FORGET PARTITION 1");
    a.run("ALTER TABLE t FETCH PARTITION 1 FROM '/t'", "TRUNCATE TABLE t");
    assertThat(b.tsv(COUNT)).isEqualTo("0");
    a.run("ALTER TABLE t ATTACH PARTITION 1");
    b.run(SYNC);
    assertThat(b.tsv("SELECT * FROM t")).isEqualTo("1\t1\t7");
  }

  @Test
  void onlyAReplicaThatIsAwayCanBeDropped() throws IOException {
    int number = 0;
    for (String from :
        List.of("", " FROM TABLE t", " FROM DATABASE default", " FROM ZKPATH '/t'")) {
      String table = "u" + number++;
      b.run(CREATE.replace("TABLE t", "TABLE " + table).replace("{replica}", "c"));
      a.refuses(ErrorCode.TABLE_WAS_NOT_DROPPED, "SYSTEM DROP REPLICA 'a'" + from);
      a.refuses(ErrorCode.TABLE_WAS_NOT_DROPPED, "SYSTEM DROP REPLICA 'c'" + from);
      b.run("DETACH TABLE " + table);
      a.run("SYSTEM DROP REPLICA 'c'" + from);
      assertThat(keeper.children("/t/replicas")).containsExactlyInAnyOrder("a", "b");
    }
    a.refuses(ErrorCode.TABLE_WAS_NOT_DROPPED, "SYSTEM DROP REPLICA 'c' FROM TABLE t");
  }

  @Test
  @Tag("extended")
  void aReplicaWithoutZnodesIsReadOnlyUntilItIsRestored() throws IOException {
    a.run("INSERT INTO t VALUES (1, 1)", "DETACH TABLE t");
    b.run("DROP TABLE t", "SYSTEM DROP REPLICA 'a' FROM ZKPATH '/t'", SYNC + " IF EXISTS");
    a.run("ATTACH TABLE t");
    assertThat(a.tsv("SELECT is_readonly, zookeeper_exception != '' FROM system.replicas"))
        .isEqualTo("1\t1");
    String since = "SELECT readonly_start_time IS NOT NULL FROM system.replicas";
    assertThat(a.tsv(since)).isEqualTo("1");
    a.run("SYSTEM RESTORE REPLICA t", "SYSTEM RESTART REPLICA t");
    assertThat(a.tsv(since)).isEqualTo("0");
    b.run(CREATE, SYNC);
    assertThat(b.tsv(COUNT)).isEqualTo("1");
  }

  @Test
  void znodesAndCallsAreTables() throws IOException {
    byte[] all = new byte[256];
    for (int i = 0; i < all.length; i++) {
      all[i] = (byte) i;
    }
    keeper.apply(Op.create("/bytes", all));
    assertThat(a.tsv("SELECT hex(value) FROM system.zookeeper WHERE name = 'bytes' AND path = '/'"))
        .isEqualToIgnoringCase(HexFormat.of().formatHex(all));
    for (String where :
        List.of(
            "path = '/t/replicas/'",
            "'/none' = path OR path = concat('/t', '/replicas')",
            "path IN (SELECT concat(zookeeper_path, '/replicas') FROM system.replicas)",
            "path LIKE '%/replicas' SETTINGS allow_unrestricted_reads_from_keeper = 1")) {
      assertThat(a.tsv("SELECT name FROM system.zookeeper WHERE " + where)).isEqualTo("a\nb");
    }
    a.refuses(
        ErrorCode.BAD_ARGUMENTS, "SELECT * FROM system.zookeeper WHERE path = '/' OR name = 'a'");
    a.refuses(ErrorCode.BAD_ARGUMENTS, "SELECT * FROM system.zookeeper WHERE path = '/t/..'");
    a.run("INSERT INTO t VALUES (1, 1)", "INSERT INTO t VALUES (1, 1)");
    assertThat(
            a.tsv(
                "SELECT op_num FROM system.zookeeper_log WHERE error = 'ZNODEEXISTS' AND path LIKE '/t/deduplication_hashes/%'"))
        .isEqualTo("CheckNotExists");
  }

  @Test
  @SuppressWarnings("deprecation") // the method of a release must keep working
  void attachAnewDetachesAllPartsAndCommitsThemAgain() throws IOException {
    // A replica that may fetch would get the detached part back from the other one.
    a.run("SYSTEM STOP FETCHES t", "INSERT INTO t VALUES (1, 1)");
    Table table = a.engine.table("t");
    List<Long> between = new ArrayList<>();
    table
        .replica()
        .orElseThrow()
        .tenures()
        .replica()
        .local()
        .attachAnew(() -> between.add(table.rowCount()));
    assertThat(between).containsExactly(0L);
    assertThat(a.tsv(COUNT)).isEqualTo("1");
  }
}
