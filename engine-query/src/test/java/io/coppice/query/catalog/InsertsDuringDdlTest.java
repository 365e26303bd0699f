package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.distributed.link.BlockIds;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.FirstRows;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.PartImport;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.TableInsert;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.InputTable;
import io.coppice.query.Session;
import io.coppice.query.fixture.TestReplica;
import io.coppice.query.insert.QueuedInsert;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Statements that come between the beginning of an insert and its end. */
@Timeout(120)
@Tag("extended")
class InsertsDuringDdlTest {
  private static final String QUEUED =
      "SET async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 600000";

  @TempDir Path directory;
  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final InProcessTransport transport = new InProcessTransport();
  private TestReplica a;

  @BeforeEach
  void start() throws IOException {
    a = open("a");
    a.run(
        "CREATE TABLE t (k Int64) ENGINE = MergeTree ORDER BY tuple()",
        "CREATE TABLE log (k Int64) ENGINE = MergeTree ORDER BY tuple()",
        "CREATE MATERIALIZED VIEW feed TO log AS SELECT k FROM t");
  }

  private TestReplica open(String name) {
    return new TestReplica(
        name,
        EngineConfig.at(directory.resolve(name))
            .withBackgroundThreads(1)
            .withClusters(Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine()))),
        keeper.connect(),
        transport);
  }

  @AfterEach
  void stop() {
    a.close();
  }

  private interface Step {
    void run() throws IOException;
  }

  /** The row 7, before whose first byte a step runs. */
  private static InputStream seven(Step meanwhile) {
    return new InputStream() {
      private int reads;

      @Override
      public int read() throws IOException {
        if (reads == 0) {
          meanwhile.run();
        }
        return reads++ == 0 ? '7' : -1;
      }

      @Override
      public int read(byte[] to, int offset, int length) throws IOException {
        int next = read();
        if (next >= 0) {
          to[offset] = (byte) next;
        }
        return next < 0 ? -1 : 1;
      }
    };
  }

  private void insertSeven(String settings, String... meanwhile) throws IOException {
    Session session = new Session(a.engine);
    session.execute(settings).close();
    session.execute("INSERT INTO t FORMAT TSV", seven(() -> a.run(meanwhile))).close();
  }

  /** The view got the rows with the old columns, and the new definition: ABORTED. */
  @ParameterizedTest
  @ValueSource(strings = {"SET async_insert = 0", QUEUED})
  void columnsAreAddedAndRenamedWhileTheRowsArrive(String settings) throws IOException {
    insertSeven(
        settings,
        "ALTER TABLE t ADD COLUMN c UInt8 DEFAULT 1 FIRST",
        "ALTER TABLE log ADD COLUMN c UInt8 DEFAULT 2 FIRST",
        "ALTER TABLE log RENAME COLUMN k TO j");
    assertThat(a.tsv("SELECT * FROM t")).isEqualTo("1\t7");
    assertThat(a.tsv("SELECT c, j FROM log")).isEqualTo("2\t7");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SET async_insert = 0", QUEUED})
  void rowsGoWhereTheirInsertBegan(String settings) throws IOException {
    insertSeven(
        settings, "CREATE TABLE u AS t", "EXCHANGE TABLES t AND u", "RENAME TABLE log TO renamed");
    assertThat(a.tsv("SELECT (SELECT sum(k) FROM u), (SELECT sum(k) FROM renamed)"))
        .isEqualTo("7\t7");
  }

  @Test
  void anInsertThatDoesNotWaitIsRefusedIfItCannotBeWritten() throws IOException {
    assertThatThrownBy(() -> insertSeven(QUEUED, "DETACH TABLE t", "ATTACH TABLE t"))
        .hasMessageContaining("was detached");
    a.run(QUEUED, "DETACH TABLE log");
    a.refuses(ErrorCode.UNKNOWN_TABLE, "INSERT INTO t VALUES (1)");
    assertThat(a.tsv("SELECT count() FROM t")).isEqualTo("0");
  }

  /** The new instance of the table did not see the part, and gave its name to another. */
  @Test
  void aTableIsNotAttachedWhileAnInsertStillWritesToIt() throws IOException {
    try (BigIntVector k = new BigIntVector("k", a.engine.allocator());
        TableInsert insert = a.engine.table("t").insert()) {
      k.setSafe(0, 7);
      k.setValueCount(1);
      insert.add(VectorSchemaRoot.of(k));
      a.run("DETACH TABLE t", "SET max_execution_time = 0.05");
      a.refuses(ErrorCode.TIMEOUT_EXCEEDED, "ATTACH TABLE t");
      insert.finish();
    }
    a.run("SET max_execution_time = 0", "ATTACH TABLE t", "INSERT INTO t VALUES (1)");
    assertThat(a.tsv("SELECT (SELECT sum(k) FROM t), (SELECT sum(k) FROM log)")).isEqualTo("8\t8");
  }

  private void createWithSeven(String statement, Step meanwhile) throws IOException {
    Session session = new Session(a.engine);
    session.input(
        "seven",
        InputTable.once("seven", DataFormat.TSV, Optional.of("k Int64"), seven(meanwhile)));
    session.execute(statement).close();
  }

  @Test
  void aTableThatIsReplacedFromItselfTakesNoRowsMeanwhile() throws IOException {
    a.run("INSERT INTO t VALUES (1)");
    createWithSeven(
        "REPLACE TABLE t (k Int64) ENGINE = MergeTree ORDER BY k AS SELECT k FROM t UNION ALL SELECT k FROM seven",
        () -> {
          a.refuses(ErrorCode.TABLE_IS_READ_ONLY, "INSERT INTO t VALUES (100)");
          assertThat(a.tsv("SELECT sum(k) FROM t")).isEqualTo("1");
        });
    a.run("INSERT INTO t VALUES (10)");
    assertThat(a.tsv("SELECT (SELECT sum(k) FROM t), (SELECT sum(k) FROM log)"))
        .isEqualTo("18\t11");
  }

  private static final String REPLACE_FROM_ITSELF =
      "CREATE OR REPLACE TABLE t (k Int64) ENGINE = MergeTree ORDER BY tuple() AS SELECT k FROM t UNION ALL SELECT k FROM seven";

  private void fillTwoTables() throws IOException {
    a.run("CREATE TABLE u AS t", "INSERT INTO t VALUES (1)", "INSERT INTO u VALUES (20)");
  }

  @Test
  void aTableThatIsReplacedFromItselfTakesNoOtherChangeMeanwhile() throws IOException {
    fillTwoTables();
    a.run("INSERT INTO t VALUES (300)", "ALTER TABLE t DETACH PART 'all_2_2_0'");
    Disk backup = new LocalDisk(directory.resolve("backup"));
    a.engine.backupTable(TableName.of("u"), TableName.of("u"), backup);
    createWithSeven(
        REPLACE_FROM_ITSELF,
        () -> {
          for (String statement :
              List.of(
                  "ALTER TABLE u MOVE PARTITION tuple() TO TABLE t",
                  "ALTER TABLE t MOVE PARTITION tuple() TO TABLE u",
                  "ALTER TABLE t ATTACH PARTITION tuple() FROM u",
                  "ALTER TABLE t REPLACE PARTITION tuple() FROM u",
                  "ALTER TABLE t ATTACH PART 'all_2_2_0'",
                  "ALTER TABLE t DROP PARTITION tuple()",
                  "ALTER TABLE t UPDATE k = 2 WHERE 1",
                  "DELETE FROM t WHERE 1",
                  "TRUNCATE TABLE t")) {
            a.refuses(ErrorCode.TABLE_IS_READ_ONLY, statement);
          }
          assertThatThrownBy(
                  () -> a.engine.restoreTable(backup, TableName.of("u"), TableName.of("t"), true))
              .hasMessageContaining("is being replaced");
          try (PartImport parts =
              a.engine.table("t").importParts(InsertSettings.DEFAULT.withoutViews(true))) {
            assertThatThrownBy(parts::commit).hasMessageContaining("is being replaced");
          }
        });
    assertThat(a.tsv("SELECT (SELECT sum(k) FROM t), (SELECT sum(k) FROM u)")).isEqualTo("8\t20");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "EXCHANGE TABLES t AND u|20",
        "RENAME TABLE t TO away, u TO t|20",
        "EXCHANGE TABLES t AND u; EXCHANGE TABLES t AND u|1",
        "DETACH TABLE t; ATTACH TABLE t; INSERT INTO t VALUES (9)|10",
        "DROP TABLE t; CREATE TABLE t AS u; INSERT INTO t VALUES (9)|9",
        "CREATE OR REPLACE TABLE t AS u; INSERT INTO t VALUES (9)|9"
      })
  void aTableIsNotReplacedFromItselfIfItsNameHasHadAnother(String meanwhile, String sum)
      throws IOException {
    fillTwoTables();
    assertThatThrownBy(
            () -> createWithSeven(REPLACE_FROM_ITSELF, () -> a.run(meanwhile.split(";"))))
        .hasMessageContaining("while the query ran");
    assertThat(a.tsv("SELECT sum(k) FROM t")).isEqualTo(sum);
  }

  @Test
  void aTableThatTheQueryHasReadUnderAnotherNameIsNotReplaced() throws IOException {
    fillTwoTables();
    assertThatThrownBy(
            () ->
                createWithSeven(
                    REPLACE_FROM_ITSELF.replace("FROM t", "FROM u"),
                    () -> a.run("EXCHANGE TABLES t AND u", "INSERT INTO t VALUES (9)")))
        .hasMessageContaining("while the query ran");
    assertThat(a.tsv("SELECT sum(k) FROM t")).isEqualTo("29");
  }

  private void populate(String query, Step meanwhile) throws IOException {
    CreateTable view =
        Parser.createTable("CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY k AS " + query);
    a.engine.createStorage(
        view,
        Map.of(),
        new FirstRows() {
          @Override
          public Set<TableName> sources() {
            return QueryTables.of(view.view().orElseThrow().body()).all();
          }

          @Override
          public InsertResult insert(InsertRoute table) throws IOException {
            meanwhile.run();
            return new InsertResult(0, List.of(), 0, 0, 0);
          }
        });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "RENAME TABLE t TO away",
        "RENAME TABLE t TO away; INSERT INTO away VALUES (9); RENAME TABLE away TO t",
        "RENAME TABLE u TO away"
      })
  void aViewIsNotCreatedIfItsTablesAreRenamedWhileItIsPopulated(String meanwhile)
      throws IOException {
    fillTwoTables();
    assertThatThrownBy(
            () ->
                populate(
                    "SELECT k FROM default.t LEFT JOIN default.u USING k",
                    () -> a.run(meanwhile.split(";"))))
        .hasMessageContaining("while the query ran");
    assertThat(a.tsv("EXISTS v")).isEqualTo("0");
  }

  @Test
  void aCancelledCreateDoesNotSayThatItsWorkContinues() {
    Cancellation cancelled = new Cancellation();
    cancelled.cancel("it was stopped");
    assertThatThrownBy(() -> populate("SELECT k FROM default.t", cancelled::checkWaiting))
        .hasMessage("it was stopped");
  }

  private static String replicated(String path) {
    return " ENGINE = ReplicatedMergeTree('/" + path + "', '{replica}') ORDER BY tuple()";
  }

  @Test
  void aReplicaThatIsAddedWithIfNotExistsAddsNoRows() throws IOException {
    String source = "CREATE TABLE r (k Int64)" + replicated("r");
    String view =
        "CREATE MATERIALIZED VIEW IF NOT EXISTS v"
            + replicated("v")
            + " POPULATE AS SELECT k FROM r";
    String copy = "CREATE TABLE IF NOT EXISTS n" + replicated("n") + " AS SELECT k FROM ";
    a.run(source, "INSERT INTO r VALUES (1), (2)", view, copy + "r");
    try (TestReplica b = open("b")) {
      b.run(source, "SYSTEM SYNC REPLICA r", "CREATE TABLE own ENGINE = Memory AS SELECT k FROM r");
      b.refuses(ErrorCode.TABLE_ALREADY_EXISTS, copy + "own");
      b.run(view, copy + "r", "SYSTEM SYNC REPLICA n", "INSERT INTO r VALUES (10)");
      assertThat(b.tsv("SELECT sum(k) FROM n")).isEqualTo("3");
      b.awaits("SELECT sum(k) FROM v", "13");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DETACH TABLE u",
        "DROP TABLE u",
        "CREATE OR REPLACE TABLE u (j Int64) ENGINE = Memory",
        "ALTER TABLE behind MODIFY SETTING table_readonly = 1",
        "ALTER TABLE behind RENAME COLUMN k TO j",
        "DETACH TABLE behind"
      })
  void anInsertThatAViewWouldFailIsNotAcknowledged(String damage) throws IOException {
    fillTwoTables();
    a.run(
        "CREATE TABLE behind AS t",
        "CREATE TABLE d AS t ENGINE = Distributed(c, default, behind)",
        "CREATE MATERIALIZED VIEW joining TO d AS SELECT k FROM t LEFT JOIN u USING k",
        QUEUED,
        "INSERT INTO t VALUES (2)");
    assertThat(a.tsv("SELECT count() FROM system.asynchronous_inserts")).isEqualTo("1");
    a.run(damage);
    assertThatThrownBy(() -> a.run("INSERT INTO t VALUES (4)")).isInstanceOf(EngineException.class);
    assertThat(a.tsv("SELECT sum(k) FROM t")).isEqualTo("3");
  }

  @Test
  void insertsBehindADistributedTableOrAJoinAreWrittenBeforeAnotherReplicasAlter()
      throws IOException {
    String create = "CREATE TABLE r (k Int64)" + replicated("r");
    try (TestReplica b = open("b")) {
      b.run(create);
      a.run(
          create,
          "CREATE TABLE u AS t",
          "CREATE TABLE d AS t ENGINE = Distributed(c, default, r)",
          "CREATE MATERIALIZED VIEW sending TO d AS SELECT k FROM t",
          "CREATE MATERIALIZED VIEW joining TO log AS SELECT k FROM u LEFT JOIN r USING k",
          QUEUED,
          "INSERT INTO t VALUES (1)",
          "INSERT INTO u VALUES (2)");
      b.run(
          "ALTER TABLE r RENAME COLUMN k TO j SETTINGS alter_sync = 2, coppice_allow_row_loss = 1");
      a.run("SYSTEM FLUSH ASYNC INSERT QUEUE");
      assertThat(a.tsv("SELECT (SELECT sum(k) FROM log), (SELECT sum(j) FROM r)"))
          .isEqualTo("3\t1");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"RENAME COLUMN y TO z", "DROP COLUMN y"})
  void aStarThatHasLostAColumnOnAnotherReplicaStoresNoDefaults(String command) throws IOException {
    String create = "CREATE TABLE r (k Int64, y Int64)" + replicated("r");
    try (TestReplica b = open("b")) {
      b.run(create);
      a.run(
          create,
          "CREATE TABLE wide (k Int64, y Int64) ENGINE = MergeTree ORDER BY k",
          "CREATE MATERIALIZED VIEW star TO wide AS SELECT * FROM r");
      b.run("ALTER TABLE r " + command + " SETTINGS alter_sync = 2");
      a.refuses(ErrorCode.THERE_IS_NO_COLUMN, "INSERT INTO r (k) VALUES (1)");
      a.run(QUEUED);
      a.refuses(ErrorCode.THERE_IS_NO_COLUMN, "INSERT INTO r (k) VALUES (1)");
      a.run(
          "ALTER TABLE wide " + command,
          "INSERT INTO r (k) VALUES (2)",
          "SYSTEM FLUSH ASYNC INSERT QUEUE");
      assertThat(a.tsv("SELECT k FROM wide")).isEqualTo("2");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aWaitingValueThatDoesNotFitAnotherReplicasTypeIsLoggedAndNotStored(int deduplicate)
      throws IOException {
    String create = "CREATE TABLE r (y String)" + replicated("r");
    List<String> logged = new CopyOnWriteArrayList<>();
    Logger log = Logger.getLogger(QueuedInsert.class.getName());
    log.setFilter(record -> !logged.add(new SimpleFormatter().formatMessage(record)));
    try (TestReplica b = open("b")) {
      b.run(create);
      a.run(
          create,
          QUEUED,
          "SET async_insert_deduplicate = " + deduplicate,
          "INSERT INTO r VALUES ('abc')",
          "INSERT INTO r VALUES ('5')");
      b.run(
          "ALTER TABLE r MODIFY COLUMN y Int32 SETTINGS alter_sync = 2, coppice_allow_row_loss = 1");
      a.run("SYSTEM FLUSH ASYNC INSERT QUEUE");
      assertThat(a.tsv("SELECT y FROM r")).isEqualTo("5");
      assertThat(logged).singleElement().asString().contains("1 rows into default.r", "abc");
    } finally {
      log.setFilter(null);
    }
  }

  @Test
  void theFasterOfTwoStatementsKeepsTheName() throws IOException {
    String create = "CREATE TABLE %s n (k Int64) ENGINE = MergeTree ORDER BY k AS SELECT %s";
    Step faster = () -> a.run(create.formatted("", "1"));
    createWithSeven(create.formatted("IF NOT EXISTS", "k FROM seven"), faster);
    assertThat(a.tsv("SELECT k FROM n")).isEqualTo("1");
    a.run("DROP TABLE n");
    assertThatThrownBy(() -> createWithSeven(create.formatted("", "k FROM seven"), faster))
        .hasMessageContaining("already exists");
    assertThat(a.tsv("SELECT k FROM n")).isEqualTo("1");
  }

  @Test
  void populateWaitsForARunningInsertAndLaterOnesFeedTheView() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    List<Future<?>> others = new ArrayList<>();
    TableName source = TableName.of("default", "t");
    InsertRoute stale = a.engine.route(source);
    Step meanwhile =
        () -> {
          others.add(
              threads.submit(
                  () ->
                      new Session(a.engine)
                          .update(
                              "CREATE MATERIALIZED VIEW v ENGINE = Memory POPULATE AS SELECT k FROM t")));
          while (a.engine.route(source).routes().viewsOf(source).size() < 2
              && !others.get(0).isDone()) {
            TimeSource.system().pause(Duration.ofMillis(1));
          }
          others.add(
              threads.submit(() -> new Session(a.engine).update("INSERT INTO t VALUES (10)")));
        };
    try {
      new Session(a.engine).execute("INSERT INTO t FORMAT TSV", seven(meanwhile)).close();
      for (Future<?> other : others) {
        other.get();
      }
    } finally {
      threads.shutdownNow();
    }
    assertThat(a.tsv("SELECT sum(k) FROM v")).isEqualTo("17");
    assertThatThrownBy(() -> stale.begin(InsertSettings.DEFAULT))
        .hasMessageContaining("repeat the insert");
  }

  @ParameterizedTest
  @ValueSource(strings = {"cluster(c, default.t)", "clusterAllReplicas(c, 'default', 't')", "far"})
  void aTableThatIsReplacedThroughItsClusterTakesNoRows(String source) throws IOException {
    a.run("INSERT INTO t VALUES (1)", "CREATE VIEW far AS SELECT k FROM cluster(c, default.t)");
    createWithSeven(
        REPLACE_FROM_ITSELF.replace("FROM t", "FROM " + source),
        () -> a.refuses(ErrorCode.TABLE_IS_READ_ONLY, "INSERT INTO t VALUES (9)"));
    assertThat(a.tsv("SELECT sum(k) FROM t")).isEqualTo("8");
  }

  @Test
  void aViewGetsTheRowsThatComeWhileItIsPopulated() throws IOException {
    CreateTable view =
        Parser.createTable(
            "CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY k AS SELECT k FROM t");
    a.engine.createStorage(
        view,
        Map.of(),
        new FirstRows() {
          @Override
          public Set<TableName> sources() {
            return Set.of(TableName.of("default", "t"));
          }

          @Override
          public InsertResult insert(InsertRoute table) throws IOException {
            a.run("INSERT INTO t VALUES (5)");
            assertThat(a.tsv("EXISTS v")).isEqualTo("0");
            return new InsertResult(0, List.of(), 0, 0, 0);
          }
        });
    assertThat(a.tsv("SELECT k FROM v")).isEqualTo("5");
  }

  @Test
  void aColumnThatAnotherReplicaRenamesIsFollowedByWaitingInsertsAndViews() throws IOException {
    String create =
        "CREATE TABLE r (k Int64) ENGINE = ReplicatedMergeTree('/r', '{replica}') ORDER BY tuple()";
    try (TestReplica b = open("b")) {
      b.run(create);
      a.run(
          create,
          "CREATE MATERIALIZED VIEW more TO r AS SELECT k FROM t",
          QUEUED,
          "INSERT INTO r VALUES (1)",
          "INSERT INTO t VALUES (2)");
      b.run(
          "ALTER TABLE r RENAME COLUMN k TO j SETTINGS alter_sync = 2, coppice_allow_row_loss = 1");
      a.run("INSERT INTO t VALUES (4)", "SYSTEM FLUSH ASYNC INSERT QUEUE");
      b.awaits("SELECT sum(j), count() FROM r", "7\t3");
    }
  }

  @Test
  void aTableWithOtherReplicasIsNotReplacedByItsOwnRows() throws IOException {
    String engine = " ENGINE = ReplicatedMergeTree('/%s', '{replica}') ORDER BY k";
    String replace = "REPLACE TABLE r" + engine.formatted("new") + " AS SELECT * FROM r";
    try (TestReplica b = open("b")) {
      a.run("CREATE TABLE r (k Int64)" + engine.formatted("r"), "INSERT INTO r VALUES (1)");
      b.run("CREATE TABLE r (k Int64)" + engine.formatted("r"));
      a.refuses(ErrorCode.NOT_IMPLEMENTED, replace);
      b.run("DROP TABLE r");
      a.run(replace);
      b.run("CREATE TABLE r (k Int64)" + engine.formatted("new"));
      b.awaits("SELECT k FROM r", "1");
    }
  }

  /** Joining stores the shard's definition, which must not become that of the replaced table. */
  @Test
  void aStagedReplicaJoinsATableThatWasAltered() throws IOException {
    String create = " ENGINE = ReplicatedMergeTree('/r', '{replica}') ORDER BY k";
    try (TestReplica b = open("b")) {
      b.run(
          "CREATE TABLE r (k Int64)" + create,
          "INSERT INTO r VALUES (1)",
          "ALTER TABLE r ADD COLUMN c Int64");
      String replace = "REPLACE TABLE log (k Int64, c Int64)" + create + " AS SELECT ";
      a.run("INSERT INTO t VALUES (5)");
      a.refuses(
          ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO, replace + "k, throwIf(k = 5) FROM t");
      a.close();
      a = open("a");
      assertThat(a.tsv("SELECT * FROM log")).isEqualTo("5");
      a.run(replace + "2, 2 SETTINGS insert_quorum = 2");
      a.awaits("SELECT sum(k), sum(c) FROM log", "3\t2");
      b.awaits("SELECT sum(k), sum(c) FROM r", "3\t2");
    }
  }

  @Test
  void anAppenderIsFlushedBeforeItsColumnIsRenamedAndThenStops() throws IOException {
    Appender appender =
        a.engine.table("log").appender(AppenderSettings.DEFAULT.withDelay(Duration.ofHours(1)));
    appender.append(1L);
    a.run("ALTER TABLE log RENAME COLUMN k TO j");
    appender.append(2L);
    assertThatThrownBy(appender::close).hasMessageContaining("the first 1 of 2 rows");
    assertThat(a.tsv("SELECT j FROM log")).isEqualTo("1");
  }

  @Test
  void aReplicatedSourceThatIsMadeAgainFeedsItsView() throws IOException {
    String create = "CREATE TABLE t (k Int64) ENGINE = ReplicatedMergeTree('/t', 'a') ORDER BY k";
    for (int i = 1; i <= 2; i++) {
      a.run("DROP TABLE t", create, "INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (1)");
      assertThat(a.tsv("SELECT count() FROM log")).isEqualTo("" + i);
    }
  }

  @Test
  void spoolsAreSentBeforeTheirColumnsAndTablesChange() throws IOException {
    a.run(
        "CREATE TABLE d AS log ENGINE = Distributed(c, default, log)",
        "SET prefer_localhost_replica = 0",
        "SYSTEM STOP DISTRIBUTED SENDS d",
        "INSERT INTO d VALUES (1)",
        "ALTER TABLE log RENAME COLUMN k TO j",
        "ALTER TABLE d RENAME COLUMN k TO j",
        "INSERT INTO d VALUES (2)",
        "RENAME TABLE log TO away",
        "INSERT INTO d VALUES (4)");
    assertThat(a.tsv("SELECT sum(j) FROM away")).isEqualTo("3");
    a.refuses(ErrorCode.UNKNOWN_TABLE, "ALTER TABLE d RENAME COLUMN j TO k");
    a.refuses(
        ErrorCode.UNKNOWN_TABLE,
        "CREATE OR REPLACE TABLE d AS away ENGINE = Distributed(c, default, away)");
    a.run(
        "RENAME TABLE away TO log",
        "CREATE OR REPLACE TABLE d AS log ENGINE = Distributed(c, default, log, j)");
    assertThat(a.tsv("SELECT sum(j) FROM log")).isEqualTo("7");
  }

  /** A file that had reached only some tables came again after the swap, and counted twice. */
  @Test
  void spoolsAreSentBeforeATableBehindAViewIsSwapped() throws IOException {
    a.run(
        "CREATE TABLE d AS t ENGINE = Distributed(c, default, t)",
        "CREATE TABLE other AS log",
        "SET prefer_localhost_replica = 0",
        "SYSTEM STOP DISTRIBUTED SENDS d",
        "INSERT INTO d VALUES (1)",
        "EXCHANGE TABLES log AND other",
        "INSERT INTO d VALUES (2)",
        "REPLACE TABLE log CLONE AS log");
    assertThat(a.tsv("SELECT (SELECT sum(k) FROM other), (SELECT sum(k) FROM log)"))
        .isEqualTo("1\t2");
  }

  @Test
  void spoolsAreSentBeforeAViewReturnsToTheFormerNameOfItsTarget() throws IOException {
    a.run(
        "CREATE TABLE d AS t ENGINE = Distributed(c, default, t)",
        "SET prefer_localhost_replica = 0",
        "SYSTEM STOP DISTRIBUTED SENDS d",
        "RENAME TABLE log TO other",
        "INSERT INTO d VALUES (1)",
        "CREATE TABLE log AS other");
    assertThat(a.tsv("SELECT (SELECT count() FROM other), (SELECT count() FROM log)"))
        .isEqualTo("1\t0");
  }

  @Test
  void anInsertIsToldThatItsDistributedTableWasReplaced() throws IOException {
    String create = "CREATE OR REPLACE TABLE d AS t ENGINE = Distributed(c, default, t)";
    a.run(create, "INSERT INTO d VALUES (1)");
    try (BigIntVector k = new BigIntVector("k", a.engine.allocator());
        StorageInsert insert = a.engine.storage(TableName.of("d")).insert(InsertSettings.DEFAULT)) {
      k.setSafe(0, 7);
      k.setValueCount(1);
      insert.add(VectorSchemaRoot.of(k));
      a.run(create);
      assertThatThrownBy(insert::finish)
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).as("%s", e).isEqualTo(ErrorCode.UNKNOWN_TABLE));
    }
    assertThat(a.tsv("SELECT k FROM t")).isEqualTo("1");
  }

  /** The sender repeats the whole batch, perhaps into a table that has replaced this one. */
  @Test
  void aBatchOfSpoolFilesIsAdmittedBeforeAnyOfThemCommits() throws IOException {
    a.run(
        "ALTER TABLE t MODIFY SETTING non_replicated_deduplication_window = 100",
        "ALTER TABLE log ADD CONSTRAINT small CHECK k < 2");
    Literal ids = new Literal.StringLiteral(new BlockIds(List.of("a", "b")).text());
    InsertOptions options = InsertOptions.of(Map.of(BlockIds.SETTING, ids));
    try (BigIntVector k = new BigIntVector("k", a.engine.allocator());
        StorageInsert insert =
            a.engine.distribution().receive(TableName.of("t"), InsertSettings.DEFAULT, options)) {
      for (long value = 1; value <= 2; value++) {
        k.setSafe(0, value);
        k.setValueCount(1);
        insert.add(VectorSchemaRoot.of(k));
      }
      assertThatThrownBy(insert::finish).hasMessageContaining("small");
    }
    assertThat(a.tsv("SELECT count() FROM t")).isEqualTo("0");
  }

  @Test
  void aBatchWithoutIdsIsTakenOnlyWhileTheTableDoesNotDeduplicate() throws IOException {
    InsertOptions options =
        InsertOptions.of(Map.of(BlockIds.SETTING, new Literal.StringLiteral(BlockIds.NONE)));
    TableName table = TableName.of("t");
    a.engine.distribution().receive(table, InsertSettings.DEFAULT, options).close();
    a.run("ALTER TABLE t MODIFY SETTING non_replicated_deduplication_window = 100000");
    assertThatThrownBy(
            () -> a.engine.distribution().receive(table, InsertSettings.DEFAULT, options))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.TOO_MANY_ROWS_OR_BYTES));
  }

  @Test
  void aNewDistributedTableSendsItsFirstRows() throws IOException {
    a.run(
        "SET prefer_localhost_replica = 0",
        "CREATE TABLE d ENGINE = Distributed(c, default, t) AS SELECT toInt64(3) AS k");
    a.awaits("SELECT k FROM log", "3");
  }

  @Test
  void waitingInsertsOutlastTheRestartOfTheirReplica() throws IOException {
    a.run(
        "CREATE TABLE r (k Int64) ENGINE = ReplicatedMergeTree('/r', 'a') ORDER BY k",
        QUEUED,
        "INSERT INTO r VALUES (1)",
        "SYSTEM RESTART REPLICA r",
        "SYSTEM FLUSH ASYNC INSERT QUEUE");
    assertThat(a.tsv("SELECT k FROM r")).isEqualTo("1");
  }

  @Test
  void aViewRemembersFormerNamesAcrossARestart() throws IOException {
    a.run("RENAME TABLE t TO `o\\tld`, log TO `old log`");
    a.close();
    a = open("a");
    a.run(
        "INSERT INTO `o\\tld` VALUES (1)",
        "CREATE TABLE t AS `o\\tld`",
        "CREATE TABLE log AS t",
        "INSERT INTO `o\\tld` VALUES (2)",
        "INSERT INTO t VALUES (4)");
    assertThat(a.tsv("SELECT (SELECT sum(k) FROM `old log`), (SELECT sum(k) FROM log)"))
        .isEqualTo("1\t4");
  }

  @Test
  void aCreateCanBeToldToIgnoreRunningInserts() throws IOException {
    a.run("INSERT INTO t VALUES (1)", "SET coppice_allow_row_loss = 1");
    try (StorageInsert running =
        a.engine.route(TableName.of("default", "t")).begin(InsertSettings.DEFAULT)) {
      running.withoutDeduplication();
      a.run(
          "CREATE MATERIALIZED VIEW v ENGINE = Memory POPULATE AS SELECT k FROM t",
          "CREATE OR REPLACE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT k FROM cluster(c, default.t)");
    }
    assertThat(a.tsv("SELECT sum(k) FROM v")).isEqualTo("1");
  }
}
