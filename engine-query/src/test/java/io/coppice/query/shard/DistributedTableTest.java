package io.coppice.query.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.cluster.Cluster.Shard;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.DistributionConfig;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.catalog.Layout;
import io.coppice.language.statement.TableName;
import io.coppice.parts.write.PartitionLimit;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Statements on a Distributed table whose first shard is local and whose second is an engine. */
class DistributedTableTest {
  private static final String SHARD_TABLE =
      "CREATE TABLE t (k Int64, s String DEFAULT 'none', m Int64 MATERIALIZED k * 10)"
          + " ENGINE = MergeTree ORDER BY k";
  private static final Cluster TWO =
      Cluster.of("two", Shard.of(Replica.thisEngine()), Shard.of(Replica.at("far", 9000)));

  @TempDir Path directory;
  private Engine engine;
  private Engine far;
  private Session session;
  private volatile boolean reachable = true;

  @BeforeEach
  void start() throws IOException {
    far = Engine.open(config("far"));
    far.createTable(SHARD_TABLE);
    open(config("near"), TWO);
    sql(SHARD_TABLE);
    sql("CREATE TABLE d AS t ENGINE = Distributed(two, currentDatabase(), t, k)");
  }

  private EngineConfig config(String name) {
    return EngineConfig.at(directory.resolve(name))
        .withDurability(Durability.FAST)
        .withBackgroundThreads(0);
  }

  private void open(EngineConfig config, Cluster... clusters) {
    if (engine != null) {
      engine.close();
    }
    engine =
        Engine.open(
            config.withDistribution(
                DistributionConfig.of(Clusters.of(clusters))
                    .withMacros(Map.of("cluster", "two"))
                    .withConnector(
                        replica -> {
                          if (!reachable) {
                            throw new EngineException(ErrorCode.NETWORK_ERROR, "unreachable");
                          }
                          return far.distribution().connect(replica);
                        })));
    session = new Session(engine);
  }

  @AfterEach
  void stop() {
    engine.close();
    far.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private String onFar(String statement) throws IOException {
    return Texts.tsv(new Session(far), far.allocator(), statement);
  }

  private String farKeys() throws IOException {
    return onFar("SELECT k FROM t ORDER BY k").replace('\n', ' ');
  }

  private void refused(ErrorCode code, String statement) {
    assertThatThrownBy(() -> sql(statement), "%s", statement)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  private long spoolFiles() throws IOException {
    try (Stream<Path> all = Files.walk(directory.resolve("near"))) {
      return all.filter(path -> path.toString().matches(".*/shard.*\\.bin")).count();
    }
  }

  @Test
  void anOmittedDate32ReachesItsShardOnce() throws IOException {
    String create =
        "CREATE TABLE days (k Int64, day Date32, id UUID DEFAULT generateUUIDv4()) ENGINE = MergeTree ORDER BY k SETTINGS non_replicated_deduplication_window = 10";
    sql(create);
    onFar(create);
    sql("CREATE TABLE all_days AS days ENGINE = Distributed(two, currentDatabase(), days, k)");
    for (int attempt = 0; attempt < 2; attempt++) {
      sql("INSERT INTO all_days FORMAT JSONEachRow {\"k\": 0} {\"k\": 1}");
      sql("INSERT INTO all_days SETTINGS async_insert = 1 FORMAT CSVWithNames\nk\n2\n3\n");
      sql("SYSTEM FLUSH DISTRIBUTED all_days");
    }
    String rows = "SELECT k, day FROM days ORDER BY k";
    assertThat(sql(rows)).isEqualTo("0\t1970-01-01\n2\t1970-01-01");
    assertThat(onFar(rows)).isEqualTo("1\t1970-01-01\n3\t1970-01-01");
  }

  @Test
  void rowsReachTheirShardsFromEveryKindOfInsert() throws IOException {
    sql("INSERT INTO d VALUES (0, 'a'), (1, 'b')");
    assertThat(sql("SELECT k FROM t")).as("a local shard has its rows at once").isEqualTo("0");
    sql("INSERT INTO d (k) FORMAT JSONEachRow {\"k\": 2} {\"k\": 3}");
    sql("INSERT INTO d (k) SELECT number + 4 FROM numbers(2)");
    sql("INSERT INTO d SETTINGS async_insert = 1 VALUES (6, 'c'), (7, 'd')");
    Path file = Files.writeString(directory.resolve("in.csv"), "8,e\n9,f\n");
    sql("INSERT INTO d FROM INFILE '" + file + "' FORMAT CSV");
    try (QueryResult rows = session.execute("SELECT k FROM values('k Int32', 10, 11)");
        StorageInsert insert = engine.storage(TableName.of("d")).insert(InsertSettings.DEFAULT)) {
      rows.next();
      insert.add(rows.batch());
      assertThat(insert.finish().rows()).isEqualTo(2);
    }
    sql("SYSTEM FLUSH DISTRIBUTED d");
    assertThat(sql("SELECT groupArray(k) FROM (SELECT k FROM t ORDER BY k)"))
        .isEqualTo("[0,2,4,6,8,10]");
    assertThat(farKeys()).isEqualTo("1 3 5 7 9 11");
    assertThat(onFar("SELECT s, m FROM t WHERE k = 3")).isEqualTo("none\t30");
    assertThat(spoolFiles()).isZero();
  }

  @Test
  void updateCountsTheRowsOfAllShardsOnce() throws IOException {
    assertThat(session.update("INSERT INTO d (k) VALUES (0), (1), (3)")).isEqualTo(3);
    sql("SET distributed_foreground_insert = 1");
    assertThat(session.update("INSERT INTO d (k) SELECT number + 4 FROM numbers(5)")).isEqualTo(5);
    for (String change :
        new String[] {"DELETE FROM d WHERE k = 0", "UPDATE d SET s = '' WHERE 1"}) {
      assertThatThrownBy(() -> session.update(change)).isInstanceOf(EngineException.class);
    }
    assertThat(sql("SELECT k, s FROM t WHERE k = 0")).isEqualTo("0\tnone");
  }

  @Test
  void definitionIsStoredAsClickHouseStoresIt() throws IOException {
    sql(
        "CREATE TABLE u (k UInt64, s String TTL day + INTERVAL 1 DAY, day Date, INDEX i k TYPE"
            + " minmax, CONSTRAINT x CHECK k > 0) ENGINE = MergeTree ORDER BY k COMMENT 'hi'");
    sql(
        "CREATE TABLE e AS u ENGINE = Distributed('{cluster}', default, u, k)"
            + " SETTINGS flush_on_detach = 0, max_threads = 1");
    assertThat(sql("SELECT create_table_query FROM system.tables WHERE name = 'e'"))
        .isEqualTo(
            "CREATE TABLE default.e (`k` UInt64, `s` String, `day` Date, CONSTRAINT x CHECK k > 0)"
                + " ENGINE = Distributed(\\'{cluster}\\', \\'default\\', \\'u\\', k)"
                + " SETTINGS flush_on_detach = 0 COMMENT \\'hi\\'");
    sql("CREATE TABLE f AS e");
    assertThat(sql("SELECT name, engine, total_rows FROM system.tables WHERE name IN ('e', 'f')"))
        .isEqualTo("e\tDistributed\t\\N\nf\tDistributed\t\\N");
    assertThat(sql("SHOW TABLES")).isEqualTo("d\ne\nf\nt\nu");
    assertThat(sql("EXISTS d")).isEqualTo("1");
    assertThat(sql("DESCRIBE d")).isEqualTo(sql("DESCRIBE t"));
    assertThat(sql("SELECT count() FROM system.columns WHERE table = 'd'")).isEqualTo("3");
    assertThat(sql("SELECT host_name, is_local FROM system.clusters"))
        .isEqualTo("localhost\t1\nfar\t0");
    refused(ErrorCode.VIOLATED_CONSTRAINT, "INSERT INTO e (k) VALUES (0)");
  }

  @Test
  void wrongDefinitionsAndStatementsAreRefused() {
    String create = "CREATE TABLE e (k Int64, s String) ENGINE = Distributed";
    refused(ErrorCode.CLUSTER_DOESNT_EXIST, create + "(three, default, t, k)");
    refused(ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH, create + "(two, default)");
    refused(ErrorCode.TYPE_MISMATCH, create + "(two, default, t, s)");
    refused(ErrorCode.UNKNOWN_IDENTIFIER, create + "(two, default, t, x)");
    refused(ErrorCode.INFINITE_LOOP, create + "(two, default, e, k)");
    refused(ErrorCode.UNKNOWN_POLICY, create + "(two, default, t, k, 'cold')");
    refused(ErrorCode.BAD_ARGUMENTS, create + "(two, default, t, k) ORDER BY k");
    refused(
        ErrorCode.UNKNOWN_SETTING, create + "(two, default, t, k) SETTINGS index_granularity = 1");
    refused(ErrorCode.BAD_ARGUMENTS, "SYSTEM FLUSH DISTRIBUTED t");
    refused(
        ErrorCode.INVALID_SHARD_ID, "INSERT INTO d (k) SETTINGS insert_shard_id = 3 VALUES (1)");
    refused(ErrorCode.UNKNOWN_IDENTIFIER, "ALTER TABLE d RENAME COLUMN k TO j");
    for (String statement :
        new String[] {
          "ALTER TABLE d DELETE WHERE 1",
          "ALTER TABLE d DROP PARTITION tuple()",
          "ALTER TABLE d ADD INDEX i k TYPE minmax",
          "OPTIMIZE TABLE d",
          "DELETE FROM d WHERE 1",
          "CHECK TABLE d"
        }) {
      refused(ErrorCode.NOT_IMPLEMENTED, statement);
    }
    assertThatThrownBy(() -> engine.createTable(create + "(two, default, t, k)"))
        .hasMessageContaining("createStorage");
    assertThat(engine.findStorage(TableName.of("e"))).isEmpty();
  }

  @Test
  void errorLateInTheInputInsertsNothing() throws IOException {
    refused(
        ErrorCode.ILLEGAL_DIVISION,
        "INSERT INTO d (k) SELECT intDiv(100, 9 - number) FROM numbers(10)"
            + " SETTINGS max_block_size = 2, min_insert_block_size_rows = 2");
    sql("SYSTEM FLUSH DISTRIBUTED d");
    assertThat(sql("SELECT count() FROM t")).isEqualTo("0");
    assertThat(farKeys()).isEmpty();
    assertThat(spoolFiles()).isZero();
  }

  @Test
  void foregroundInsertsAndGivenShardsBypassTheSpool() throws IOException {
    sql("SYSTEM STOP DISTRIBUTED SENDS");
    sql("INSERT INTO d (k) SETTINGS insert_distributed_sync = 1 VALUES (0), (1)");
    sql("INSERT INTO d (k) SETTINGS insert_shard_id = 2 VALUES (2)");
    assertThat(farKeys()).isEqualTo("1 2");

    reachable = false;
    refused(
        ErrorCode.NETWORK_ERROR,
        "INSERT INTO d (k) SETTINGS distributed_foreground_insert = 1 VALUES (3)");
    assertThat(spoolFiles()).isZero();
  }

  @Test
  void tableWithoutAKeyNeedsASettingThatChoosesTheShard() throws IOException {
    sql("CREATE TABLE e AS t ENGINE = Distributed(two, '', t)");
    refused(ErrorCode.STORAGE_REQUIRES_PARAMETER, "INSERT INTO e (k) VALUES (1)");
    sql("INSERT INTO e (k) SETTINGS insert_distributed_one_random_shard = 1 VALUES (1), (2)");
    sql("SYSTEM FLUSH DISTRIBUTED e");
    assertThat(sql("SELECT count() FROM t") + onFar("SELECT count() FROM t")).isIn("20", "02");
  }

  @Test
  void queueIsShownAndSurvivesRenameDetachAndRestart() throws IOException {
    reachable = false;
    sql("INSERT INTO d (k) VALUES (1)");
    sql("INSERT INTO d (k) SETTINGS prefer_localhost_replica = 0 VALUES (2), (3)");
    refused(ErrorCode.NETWORK_ERROR, "SYSTEM FLUSH DISTRIBUTED d");
    assertThat(
            sql(
                "SELECT table, data_files, error_count > 0, last_exception LIKE '%far:9000%',"
                    + " oldest_file_time > '2020-01-01' FROM system.distribution_queue"
                    + " WHERE data_path LIKE '%/shard2_replica1/'"))
        .isEqualTo("d\t2\t1\t1\t1");
    assertThat(sql("SELECT value FROM system.metrics WHERE metric = 'DistributedFilesToInsert'"))
        .isEqualTo("2");
    sql("RENAME TABLE d TO e");
    sql("DETACH TABLE e");
    sql("ATTACH TABLE e");
    refused(ErrorCode.TABLE_NOT_EMPTY, "DROP TABLE IF EMPTY e");

    open(config("near").withReadOnly(true), TWO);
    reachable = true;
    refused(ErrorCode.READONLY, "SYSTEM FLUSH DISTRIBUTED e");
    open(config("near"));
    assertThat(engine.unserved()).as("opens without its cluster").isEmpty();
    refused(ErrorCode.CLUSTER_DOESNT_EXIST, "INSERT INTO e (k) VALUES (5)");
    assertThat(spoolFiles()).isEqualTo(2);

    open(config("near"), TWO);
    sql("SYSTEM FLUSH DISTRIBUTED e");
    assertThat(farKeys()).isEqualTo("1 3");
    assertThat(sql("SELECT k FROM t")).isEqualTo("2");
  }

  @Test
  void detachDropAndCloseSendWhatWaitsAndTruncateDiscardsIt() throws IOException {
    sql("SYSTEM STOP DISTRIBUTED SENDS d");
    sql("INSERT INTO d (k) VALUES (1)");
    sql("TRUNCATE TABLE d");
    sql("INSERT INTO d (k) VALUES (3)");
    sql("DETACH TABLE d");
    assertThat(farKeys()).isEqualTo("3");

    sql("ATTACH TABLE d");
    sql("ALTER TABLE d MODIFY SETTING flush_on_detach = 0");
    sql("SYSTEM STOP DISTRIBUTED SENDS d");
    sql("INSERT INTO d (k) VALUES (5)");
    sql("DETACH TABLE d");
    assertThat(farKeys()).isEqualTo("3");

    sql("ATTACH TABLE d");
    sql("ALTER TABLE d RESET SETTING flush_on_detach");
    sql("SYSTEM STOP DISTRIBUTED SENDS d");
    sql("INSERT INTO d (k) VALUES (7)");
    Path files =
        directory.resolve("near").resolve(Layout.store(engine.storage(TableName.of("d")).uuid()));
    sql("DROP TABLE d");
    assertThat(farKeys()).isEqualTo("3 5 7");
    assertThat(files).doesNotExist();
  }

  @Test
  void columnsAreAlteredAndConvertedToThoseOfTheShard() throws IOException {
    sql("ALTER TABLE d ADD COLUMN n String DEFAULT '7', DROP COLUMN s, COMMENT COLUMN k 'key'");
    sql("INSERT INTO d (k) VALUES (1)");
    refused(ErrorCode.NO_SUCH_COLUMN_IN_TABLE, "SYSTEM FLUSH DISTRIBUTED d");
    onFar("ALTER TABLE t ADD COLUMN n UInt8");
    sql("SYSTEM STOP DISTRIBUTED SENDS");
    sql("INSERT INTO d VALUES (3, 'no number')");
    sql("INSERT INTO d VALUES (5, '9')");
    refused(ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES, "SYSTEM FLUSH DISTRIBUTED d");
    assertThat(onFar("SELECT k, s, n FROM t ORDER BY k")).isEqualTo("1\tnone\t7\n5\tnone\t9");
    assertThat(sql("SELECT sum(broken_data_files) FROM system.distribution_queue")).isEqualTo("1");
  }

  /** The id of a block covered the defaults too, so it changed with ADD COLUMN. */
  @Test
  @Tag("extended")
  void aRepeatedInsertCountsOnceAfterAColumnIsAdded() throws IOException {
    String deduplicating = "ALTER TABLE t MODIFY SETTING non_replicated_deduplication_window = 100";
    sql(deduplicating);
    onFar(deduplicating);
    List<String> inserts =
        List.of(
            "INSERT INTO d (k) VALUES (1), (2)",
            "INSERT INTO d (k, s) SETTINGS distributed_foreground_insert = 1 VALUES (3, 'a'), (4,"
                + " 'b')",
            "INSERT INTO d (k, s) VALUES (3, 'other'), (4, 'b')");
    for (String column : List.of("a UInt8", "b UInt64 DEFAULT rand64()", "c String FIRST")) {
      for (String insert : inserts) {
        sql(insert);
      }
      sql("SYSTEM FLUSH DISTRIBUTED d");
      assertThat(farKeys()).isEqualTo("1 3 3");
      assertThat(sql("SELECT count() FROM t")).isEqualTo("3");
      onFar("ALTER TABLE t ADD COLUMN " + column);
      sql("ALTER TABLE t ADD COLUMN " + column);
      sql("ALTER TABLE d ADD COLUMN " + column);
      sql("CREATE MATERIALIZED VIEW IF NOT EXISTS seen ENGINE = Null AS SELECT k FROM d");
    }
  }

  @Test
  void limitOnPendingBytesCanBeRaisedWithoutLosingTheQueue() throws IOException {
    reachable = false;
    sql("ALTER TABLE d MODIFY SETTING bytes_to_throw_insert = 1");
    sql("INSERT INTO d (k) VALUES (1)");
    refused(ErrorCode.DISTRIBUTED_TOO_MANY_PENDING_BYTES, "INSERT INTO d (k) VALUES (3)");
    sql("ALTER TABLE d MODIFY SETTING bytes_to_throw_insert = '1Gi'");
    sql("INSERT INTO d (k) VALUES (5)");
    reachable = true;
    sql("SYSTEM FLUSH DISTRIBUTED d");
    assertThat(farKeys()).isEqualTo("1 5");
    assertThat(sql("SELECT value FROM system.events WHERE event = 'DistributedRejectedInserts'"))
        .isEqualTo("1");
  }

  @Test
  void settingsTravelWithTheRowsAndAFlushCanReplaceThem() throws IOException {
    onFar("CREATE TABLE p (k Int64) ENGINE = MergeTree PARTITION BY k ORDER BY k");
    DistributedTable table =
        (DistributedTable)
            engine.createStorage(
                "CREATE TABLE e (k Int64) ENGINE = Distributed(two, default, p, 1)");
    try (QueryResult rows = session.execute("SELECT k FROM values('k Int32', 0, 1, 2)");
        StorageInsert insert =
            table.insert(InsertSettings.DEFAULT.withPartitions(new PartitionLimit(2, true)))) {
      rows.next();
      insert.add(rows.batch());
      insert.finish();
    }
    refused(ErrorCode.TOO_MANY_PARTS, "SYSTEM FLUSH DISTRIBUTED e");
    sql("SET max_partitions_per_insert_block = 3");
    sql("SYSTEM FLUSH DISTRIBUTED e");
    assertThat(onFar("SELECT count() FROM p")).isEqualTo("3");
  }

  @Test
  void tablesThatPointToEachOtherEndAtTheDepthLimit() throws IOException {
    sql("CREATE TABLE e AS t ENGINE = Distributed(two, default, f, 0)");
    sql("CREATE TABLE f AS t ENGINE = Distributed(two, default, e, 0)");
    refused(ErrorCode.TOO_LARGE_DISTRIBUTED_DEPTH, "INSERT INTO e (k) VALUES (1)");
    sql("CREATE OR REPLACE TABLE f AS t ENGINE = Distributed(two, default, t, k)");
    sql("INSERT INTO e (k) SETTINGS distributed_foreground_insert = 1 VALUES (1), (2)");
    assertThat(farKeys()).isEqualTo("1");
  }

  @Test
  @Tag("extended")
  void batchesFitASmallDeduplicationWindow() throws IOException {
    onFar("ALTER TABLE t MODIFY SETTING non_replicated_deduplication_window = 20");
    sql("SYSTEM STOP DISTRIBUTED SENDS");
    for (int i = 0; i < 40; i++) {
      sql("INSERT INTO d (k) VALUES (" + (i / 2 * 2 + 1) + ")");
    }
    sql("SYSTEM FLUSH DISTRIBUTED d");
    assertThat(onFar("SELECT count(), uniqExact(k) FROM t")).isEqualTo("20\t20");
  }
}
