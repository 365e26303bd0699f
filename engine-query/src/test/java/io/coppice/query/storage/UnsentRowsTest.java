package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.language.statement.TableName;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rows of a Distributed table that its shard has not taken. The shard is the same engine. */
@Tag("extended")
class UnsentRowsTest {
  private static final String BROKEN =
      "SELECT sum(broken_data_files) FROM system.distribution_queue";

  private static final String ALLOW = "SET coppice_allow_row_loss = 1";

  private final SimDisk data = new SimDisk(1);
  private final SimDisk first = new SimDisk(2);
  private final SimDisk second = new SimDisk(3);
  private Engine engine;
  private Session session;

  @BeforeEach
  void start() throws IOException {
    open(true);
    sql("CREATE TABLE t (k Int64, s String, CONSTRAINT small CHECK k < 10) ORDER BY k");
  }

  private void open(boolean withDisks) {
    StorageConfig storage =
        StorageConfig.NONE
            .withDisk(DiskConfig.of("first", first))
            .withDisk(DiskConfig.of("second", second))
            .withPolicy(StoragePolicy.of("spools", Volume.of("both", "first", "second")));
    Cluster.Shard here = Cluster.Shard.of(Cluster.Replica.thisEngine());
    engine =
        Engine.open(
            EngineConfig.on(data)
                .withStorage(withDisks ? storage : StorageConfig.NONE)
                .withClusters(Cluster.of("c", here), Cluster.of("two", here, here)));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String... statements) throws IOException {
    String text = "";
    for (String sql : statements) {
      text = Texts.tsv(session, engine.allocator(), sql);
    }
    return text.replace('\t', ' ');
  }

  private void refuses(ErrorCode code, String sql) {
    assertThatThrownBy(() -> sql(sql), "%s", sql)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  private void create(String policy) throws IOException {
    sql(
        "CREATE TABLE d (k Int64, s String) ENGINE = Distributed(c, default, t, k, '%s')"
            .formatted(policy),
        "SYSTEM STOP DISTRIBUTED SENDS d");
  }

  private void spool(String values) throws IOException {
    sql("INSERT INTO d SETTINGS prefer_localhost_replica = 0 VALUES " + values);
  }

  private void breakFile(String values) throws IOException {
    spool(values);
    refuses(ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES, "SYSTEM FLUSH DISTRIBUTED d");
  }

  /** Runs statements, with a flush that also sends the refused files before the last one. */
  private String retried(String... statements) throws IOException {
    sql(Arrays.copyOf(statements, statements.length - 1));
    return sql(
        "SYSTEM START DISTRIBUTED SENDS d",
        "SYSTEM FLUSH DISTRIBUTED d",
        "SYSTEM STOP DISTRIBUTED SENDS d",
        statements[statements.length - 1]);
  }

  private String store() {
    return Layout.store(engine.storage(TableName.of("d")).uuid());
  }

  @Test
  void anOperatorReadsRepairsAndDropsThemButNoDamagedFile() throws IOException {
    create("default");
    breakFile("(1, 'a'), (20, 'b')");
    breakFile("(30, 'c')");
    AtomicFile.write(data, store() + "/shard1_replica1/broken/99.bin", new byte[] {1, 2});
    sql("ALTER TABLE d ADD COLUMN later Int8 DEFAULT 7", "ALTER TABLE t ADD COLUMN later Int8");
    assertThat(sql("SELECT * FROM brokenRows(d)")).isEqualTo("1 a 7\n20 b 7\n30 c 7");
    assertThat(
            sql(
                "SELECT k FROM brokenRows('default.d') WHERE _path LIKE '%/broken/2.bin' AND _error"
                    + " LIKE '%small%' AND _error NOT LIKE '%retry%'"))
        .isEqualTo("30");
    sql("SYSTEM START DISTRIBUTED SENDS d");
    refuses(ErrorCode.BAD_ARGUMENTS, "SYSTEM DROP BROKEN ROWS d");
    sql(
        "SYSTEM STOP DISTRIBUTED SENDS d",
        "INSERT INTO d SELECT least(k, 9), s, later FROM brokenRows(d)",
        "SYSTEM DROP BROKEN ROWS d");
    sql("ALTER TABLE t DROP CONSTRAINT small", "SYSTEM FLUSH DISTRIBUTED d");
    assertThat(sql("SELECT k, s FROM t ORDER BY s")).isEqualTo("1 a\n9 b\n9 c");
    assertThat(sql(BROKEN)).isEqualTo("1");
    refuses(ErrorCode.BAD_ARGUMENTS, "SELECT * FROM brokenRows(t)");
  }

  @Test
  void aFlushDeliversThemOnceTheTableOrAViewHasChanged() throws IOException {
    create("default");
    sql("CREATE MATERIALIZED VIEW v ORDER BY q AS SELECT intDiv(6, k) AS q FROM t");
    breakFile("(20, 'b')");
    breakFile("(0, 'z')");
    assertThat(retried(BROKEN)).isEqualTo("2");
    assertThat(retried("ALTER TABLE t DROP CONSTRAINT small", "SELECT k FROM t")).isEqualTo("20");
    assertThat(retried("DROP VIEW v", "SELECT k FROM t ORDER BY k")).isEqualTo("0\n20");
    assertThat(sql(BROKEN)).isEqualTo("0");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "throwIf(s = '(')",
        "toIPv4(s)",
        "toIPv6(s)",
        "toUUID(s)",
        "toDate(s)",
        "toDecimal32(s, 1)",
        "toUInt8(s)",
        "toBool(s)",
        "match('a', s)",
        "CAST(s AS Array(Int8))",
        "CAST(s AS Tuple(Int8))",
        "CAST(s AS Enum('a'))",
        "CAST(s AS JSON)",
        "toFixedString(concat(s, s), 1)",
        "range(k * 1000000000)",
        "repeat(s, k * 1000000000)",
        "parseDateTime(s, '%Y')",
        "parseDateTimeBestEffort(s)",
        "base64Decode(s)",
        "IPv4StringToNum(s)",
        "parseReadableSize(s)",
        "toDecimalString(1, k * 100)",
        "CAST(k * 300 AS Enum('a'))"
      })
  void aValueThatAFunctionRefusesDoesNotHoldUpTheQueue(String call) throws IOException {
    create("default");
    sql(
        "CREATE MATERIALIZED VIEW v ORDER BY () AS SELECT toString(%s) AS q FROM t WHERE k = 1"
            .formatted(call));
    spool("(1, '(')");
    breakFile("(2, 'b')");
    assertThat(sql("SELECT k FROM t")).isEqualTo("2");
    assertThat(retried("DROP VIEW v", "SELECT k FROM t ORDER BY k")).isEqualTo("1\n2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE entry (k Int64, s String) ENGINE = Distributed(c, default, t)",
        "CREATE TABLE entry (k Int64, s String) ORDER BY k; CREATE MATERIALIZED VIEW v TO t AS"
            + " SELECT * FROM entry"
      })
  void aChangeOfTheTableThatRowsArePassedOnToIsNoticed(String tables) throws IOException {
    sql(tables.split("; "));
    sql(
        "CREATE TABLE d AS entry ENGINE = Distributed(c, default, entry)",
        "SYSTEM STOP DISTRIBUTED SENDS d");
    breakFile("(20, 'b')");
    assertThat(retried(BROKEN)).isEqualTo("1");
    assertThat(retried("ALTER TABLE t DROP CONSTRAINT small", "SELECT k FROM t")).isEqualTo("20");
  }

  @Test
  void undropNeedsTheFormerNameOfTheDatabase() throws IOException {
    sql(
        "CREATE DATABASE a",
        "CREATE TABLE a.d (k Int64, s String) ENGINE = Distributed(c, default, t)",
        "SYSTEM STOP DISTRIBUTED SENDS a.d",
        "INSERT INTO a.d SETTINGS prefer_localhost_replica = 0 VALUES (20, 'b')",
        ALLOW,
        "DROP TABLE a.d",
        "RENAME DATABASE a TO b");
    refuses(ErrorCode.UNKNOWN_TABLE, "UNDROP TABLE b.d");
    assertThat(sql("CREATE DATABASE a", "UNDROP TABLE a.d", "SELECT k FROM brokenRows(a.d)"))
        .isEqualTo("20");
  }

  @Test
  void onlyAUserWhoMayReadAllSeesThemAndOnlyOneWhoMayTruncateDropsThem() throws IOException {
    create("default");
    breakFile("(20, 'b')");
    sql("CREATE USER ann", "GRANT SELECT, INSERT, CREATE VIEW ON default.* TO ann");
    session = Session.of(engine, "ann", "");
    refuses(ErrorCode.ACCESS_DENIED, "SELECT * FROM brokenRows(d)");
    refuses(ErrorCode.ACCESS_DENIED, "CREATE VIEW mine AS SELECT * FROM brokenRows(d)");
    refuses(ErrorCode.ACCESS_DENIED, "SYSTEM DROP BROKEN ROWS d");
  }

  @Test
  void aForcedDropKeepsThemForUndropUnlessItIsSyncOrAllAreSent() throws IOException {
    create("default");
    breakFile("(20, 'b')");
    spool("(1, 'a')");
    String store = store();
    sql(ALLOW, "DROP TABLE d");
    assertThat(sql("SELECT k FROM t")).isEqualTo("1");
    assertThat(sql("UNDROP TABLE d", "SELECT k FROM brokenRows(d)")).isEqualTo("20");
    sql("DROP TABLE d SYNC");
    refuses(ErrorCode.UNKNOWN_TABLE, "UNDROP TABLE d");
    assertThat(data.exists(store)).isFalse();

    create("default");
    spool("(2, 'a')");
    store = store();
    sql("DROP TABLE d");
    refuses(ErrorCode.UNKNOWN_TABLE, "UNDROP TABLE d");
    assertThat(data.exists(store)).isFalse();
    assertThat(sql("SELECT sum(k) FROM t")).isEqualTo("3");
  }

  @Test
  void theyLieOnTheDisksOfAPolicyWhichMustStay() throws IOException {
    refuses(
        ErrorCode.UNKNOWN_POLICY,
        "CREATE TABLE d AS t ENGINE = Distributed(c, default, t, k, 'none')");
    create("spools");
    String store = store();
    breakFile("(20, 'b')");
    first.withCapacity(0);
    breakFile("(30, 'c')");
    first.withCapacity(Long.MAX_VALUE);
    for (Disk disk : List.of(first, second)) {
      assertThat(disk.list(store + "/shard1_replica1/broken", name -> name.endsWith(".bin")))
          .hasSize(1);
    }
    assertThat(data.exists(store + "/shard1_replica1")).isFalse();

    engine.close();
    open(false);
    assertThatThrownBy(() -> sql("SELECT * FROM brokenRows(d)")).hasMessageContaining("spools");
    engine.close();
    open(true);
    assertThat(sql(ALLOW, "DROP TABLE d", "UNDROP TABLE d", "SELECT sum(k) FROM brokenRows(d)"))
        .isEqualTo("50");
    assertThat(retried("ALTER TABLE t DROP CONSTRAINT small", "SELECT sum(k) FROM t"))
        .isEqualTo("50");
    sql("DROP TABLE d");
    for (Disk disk : List.of(data, first, second)) {
      assertThat(disk.exists(store)).isFalse();
    }
  }

  @Test
  void aColumnIsNotRenamedWhileTheyHaveIt() throws IOException {
    create("default");
    breakFile("(20, 'b')");
    refuses(ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES, "ALTER TABLE d RENAME COLUMN s TO text");
    assertThat(sql("SELECT s FROM brokenRows(d)")).isEqualTo("b");
    sql("SYSTEM DROP BROKEN ROWS d", "ALTER TABLE d RENAME COLUMN s TO text");
  }

  @Test
  void rowsThatBrokeAfterTheReadAreNotDroppedUnseen() throws IOException {
    create("default");
    breakFile("(20, 'b')");
    assertThat(sql("SELECT sum(k) FROM brokenRows(d)")).isEqualTo("20");
    breakFile("(30, 'c')");
    refuses(ErrorCode.BAD_ARGUMENTS, "SYSTEM DROP BROKEN ROWS d");
    assertThat(sql("SELECT sum(k) FROM brokenRows(d)")).isEqualTo("50");
    assertThat(sql("SYSTEM DROP BROKEN ROWS d", BROKEN)).isEqualTo("0");
  }

  /** In each case {@code entry} leads to a table that stores rows before {@code t} refuses some. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE entry AS kept ENGINE = Distributed(two, default, t, k)",
        "CREATE TABLE entry (k Int64, s String) ORDER BY k; CREATE MATERIALIZED VIEW first TO kept"
            + " AS SELECT * FROM entry; CREATE MATERIALIZED VIEW late TO t AS SELECT * FROM kept"
            + " WHERE k IN (SELECT k FROM entry)",
        "CREATE TABLE entry (k Int64, s String) ORDER BY k; CREATE TABLE to_kept AS kept ENGINE ="
            + " Distributed(c, default, kept); CREATE TABLE to_t AS kept ENGINE = Distributed(c,"
            + " default, t); CREATE MATERIALIZED VIEW a TO to_kept AS SELECT * FROM entry; CREATE"
            + " MATERIALIZED VIEW b TO to_t AS SELECT * FROM entry"
      })
  void aFileOfWhichTheShardHasStoredRowsIsNotSentAgain(String tables) throws IOException {
    sql("CREATE TABLE kept (k Int64, s String) ORDER BY k");
    sql(tables.split("; "));
    sql(
        "CREATE TABLE d AS kept ENGINE = Distributed(c, default, entry)",
        "SYSTEM STOP DISTRIBUTED SENDS d");
    breakFile("(2, 'a'), (21, 'b')");
    String count = "SELECT count() FROM merge('default', '^(t|kept)$')";
    String stored = sql(count);
    assertThat(stored).isNotEqualTo("0");
    assertThat(sql("SYSTEM FLUSH DISTRIBUTED d", count)).isEqualTo(stored);
    assertThat(sql("SELECT sum(k) FROM brokenRows(d)")).isEqualTo("23");
  }

  @Test
  void aFileWithTooManyPartitionsHoldsUpNeitherTheQueueNorOtherRefusedFiles() throws IOException {
    sql(
        "CREATE OR REPLACE TABLE t (k Int64, s String, CONSTRAINT good CHECK s = '') PARTITION BY k ORDER BY k");
    create("default");
    sql("INSERT INTO d SETTINGS prefer_localhost_replica = 0 SELECT number, '' FROM numbers(101)");
    spool("(200, 'x')");
    breakFile("(300, '')");

    assertThat(retried("ALTER TABLE t DROP CONSTRAINT good", "SELECT k FROM t ORDER BY k"))
        .isEqualTo("200\n300");
    assertThat(
            sql(
                "SYSTEM START DISTRIBUTED SENDS d",
                "SYSTEM FLUSH DISTRIBUTED d SETTINGS max_partitions_per_insert_block = 0",
                "SELECT count() FROM t"))
        .isEqualTo("103");
  }

  @Test
  void aColumnThatTheShardHasDroppedFirstCanBeDroppedHereToo() throws IOException {
    create("default");
    sql("ALTER TABLE t DROP COLUMN s");
    spool("(1, 'a')");
    spool("(2, 'b')");
    sql("ALTER TABLE d DROP COLUMN s");
    spool("(3)");

    assertThat(retried("SELECT k FROM t")).isEqualTo("3");
    assertThat(sql("SELECT k FROM brokenRows(d)")).isEqualTo("1\n2");
  }

  @Test
  void aFileIsNotSentToATableThatHasReplacedItsOwn() throws IOException {
    create("default");
    breakFile("(20, 'a')");
    sql(
        "DROP TABLE t",
        "CREATE TABLE t (k Int64, s String) ORDER BY k",
        "INSERT INTO t VALUES (20, 'a')");
    engine.close();
    open(true);

    assertThat(retried("SELECT count() FROM t")).isEqualTo("1");
    assertThat(sql("SELECT _error FROM brokenRows(d)")).endsWith("has been replaced");
  }

  @Test
  void aFlushDuringARepairDoesNotSendTheRefusedFile() throws IOException {
    create("default");
    breakFile("(20, 'a')");

    sql(
        "ALTER TABLE t DROP CONSTRAINT small",
        "INSERT INTO d SELECT * FROM brokenRows(d)",
        "SYSTEM FLUSH DISTRIBUTED d",
        "SYSTEM DROP BROKEN ROWS d");

    assertThat(retried("SELECT count() FROM t")).isEqualTo("1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE OR REPLACE TABLE t (k Int64, s String, CONSTRAINT small CHECK k < 10) ENGINE = ReplacingMergeTree ORDER BY s; CREATE VIEW latest AS SELECT k FROM t FINAL",
        "CREATE OR REPLACE TABLE t (k Int64, s String, v UInt8, CONSTRAINT small CHECK k < 10) ENGINE = ReplacingMergeTree(v) ORDER BY s; CREATE VIEW latest AS SELECT k FROM t FINAL",
        "CREATE TABLE r (k Int64, s String) ENGINE = ReplacingMergeTree ORDER BY s; CREATE MATERIALIZED VIEW v TO r AS SELECT * FROM t; CREATE VIEW latest AS SELECT k FROM r FINAL"
      })
  void aRefusedRowUndoesItsCorrectionOnlyIfTheSettingSaysSo(String tables) throws IOException {
    sql(tables.split("; "));
    create("default");
    breakFile("(500, 'a')");
    spool("(5, 'a')");
    sql("SYSTEM FLUSH DISTRIBUTED d");

    assertThat(retried("ALTER TABLE t DROP CONSTRAINT small", "SELECT k FROM latest"))
        .isEqualTo("5");
    assertThat(
            retried("ALTER TABLE d MODIFY SETTING retry_broken_files = 1", "SELECT k FROM latest"))
        .isEqualTo("500");
  }

  @ParameterizedTest
  @ValueSource(strings = {"DROP DATABASE a", "DROP TABLE a.d", "DROP TABLE a.d SYNC"})
  void aDropIsRefusedUntilTheyAreDelivered(String drop) throws IOException {
    sql(
        "CREATE DATABASE a",
        "CREATE TABLE a.d (k Int64, s String) ENGINE = Distributed(c, default, t, k, 'spools')",
        "DETACH TABLE t",
        "INSERT INTO a.d SETTINGS prefer_localhost_replica = 0 VALUES (20, 'b')");
    refuses(ErrorCode.TABLE_WAS_NOT_DROPPED, drop);
    sql("DETACH TABLE a.d");
    refuses(ErrorCode.TABLE_WAS_NOT_DROPPED, drop);
    refuses(ErrorCode.TABLE_WAS_NOT_DROPPED, "CREATE OR REPLACE TABLE a.d (k Int64) ORDER BY k");
    sql("ATTACH TABLE t", "ATTACH TABLE a.d");
    refuses(ErrorCode.TABLE_WAS_NOT_DROPPED, drop);
    assertThat(
            sql(
                "ALTER TABLE t DROP CONSTRAINT small",
                "SYSTEM FLUSH DISTRIBUTED a.d",
                drop,
                "SELECT k FROM t"))
        .isEqualTo("20");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE t",
        "TRUNCATE TABLE v",
        "DELETE FROM t WHERE 1",
        "ALTER TABLE t DELETE WHERE 1",
        "ALTER TABLE t DROP PARTITION ALL",
        "ALTER TABLE t DETACH PARTITION ALL",
        "ALTER TABLE t REPLACE PARTITION tuple() FROM stage",
        "ALTER TABLE t MOVE PARTITION tuple() TO TABLE stage"
      })
  void aFileIsNotSentToATableThatMayHaveBeenLoadedAgain(String removal) throws IOException {
    create("default");
    sql(
        "CREATE MATERIALIZED VIEW v ORDER BY k AS SELECT k FROM t",
        "CREATE TABLE stage AS t",
        "INSERT INTO stage VALUES (1, '')",
        removal);
    breakFile("(20, 'a')");
    sql(removal, "ALTER TABLE t DROP CONSTRAINT small", "INSERT INTO t VALUES (20, 'a')");
    engine.close();
    open(true);
    String count = "SELECT count() FROM t WHERE k = 20";
    assertThat(retried(count)).isEqualTo("1");
    assertThat(sql("SELECT _error FROM brokenRows(d)")).contains("loaded again");
    assertThat(retried("ALTER TABLE d MODIFY SETTING retry_broken_files = 1", count))
        .isEqualTo("2");
  }

  @Test
  void anEarlierTruncateKeepsNoFileWaiting() throws IOException {
    create("default");
    sql("TRUNCATE TABLE t");
    breakFile("(20, 'a')");
    engine.close();
    open(true);
    assertThat(retried("ALTER TABLE t DROP CONSTRAINT small", "SELECT k FROM t")).isEqualTo("20");
  }

  @Test
  void aRepairOutlastsARestart() throws IOException {
    create("default");
    breakFile("(20, 'a')");
    sql(
        "ALTER TABLE t DROP CONSTRAINT small, ADD CONSTRAINT medium CHECK k < 25",
        "INSERT INTO d SELECT * FROM brokenRows(d)");
    engine.close();
    open(true);
    breakFile("(30, 'b')");
    assertThat(sql("SYSTEM STOP DISTRIBUTED SENDS d", "SELECT k FROM t")).isEqualTo("20");
    refuses(ErrorCode.BAD_ARGUMENTS, "SYSTEM DROP BROKEN ROWS d");
    sql("SELECT * FROM brokenRows(d)", "SYSTEM DROP BROKEN ROWS d");
    engine.close();
    open(true);
    assertThat(sql("SELECT is_blocked FROM system.distribution_queue")).isEqualTo("0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"DROP DATABASE a", "DROP TABLE a.d, a.t"})
  void aDropOfTheirOnlyTargetTakesThemAlong(String drop) throws IOException {
    sql(
        "CREATE DATABASE a",
        "CREATE TABLE a.t AS t",
        "USE a",
        "CREATE TABLE d (k Int64, s String) ENGINE = Distributed(c, a, t)",
        "SYSTEM STOP DISTRIBUTED SENDS d");
    breakFile("(20, 'b')");
    assertThat(sql("USE default", drop, "SELECT count() FROM system.tables WHERE database = 'a'"))
        .isEqualTo("0");
  }

  /**
   * An earlier release would not update the record when it fills the directory for other servers.
   */
  @Test
  void anEmptyDirectoryKeepsNoRecordOfItsServers() throws IOException {
    create("default");
    spool("(1, 'a')");
    sql("SYSTEM FLUSH DISTRIBUTED d");
    String record = store() + "/shard1_replica1.servers";
    assertThat(data.exists(record)).isTrue();
    engine.close();
    assertThat(data.exists(record)).isFalse();
    AtomicFile.write(data, record, new byte[] {1, 2});
    open(true);
    sql("SYSTEM STOP DISTRIBUTED SENDS d");
    breakFile("(20, 'b')");
    engine.close();
    assertThat(data.exists(record)).isTrue();
    open(true);
  }
}
