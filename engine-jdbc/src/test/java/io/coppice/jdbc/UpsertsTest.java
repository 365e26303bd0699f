package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Engine;
import io.coppice.engine.Event;
import io.coppice.engine.Transaction;
import io.coppice.engine.Transactions;
import io.coppice.engine.table.StatementLock;
import io.coppice.language.statement.TableName;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@link UpsertsPropertyTest} cannot compare with DuckDB. */
class UpsertsTest {
  private static final String ADD = " ON CONFLICT (k) DO UPDATE SET v = t.v + excluded.v";

  private final String url = "jdbc:coppice:temp:" + UUID.randomUUID() + "?standard_sql=true";
  private Connection connection;

  @BeforeEach
  void open() throws SQLException {
    connection = DriverManager.getConnection(url);
    run("CREATE TABLE t (k INTEGER PRIMARY KEY, v INTEGER CHECK (v < 1000), note VARCHAR)");
    run("INSERT INTO t VALUES (1, 10, 'a'), (2, 20, 'b')");
  }

  @AfterEach
  void close() throws SQLException {
    connection.close();
  }

  private int run(String sql) throws SQLException {
    return run(connection, sql);
  }

  private static int run(Connection on, String sql) throws SQLException {
    try (Statement statement = on.createStatement()) {
      return statement.executeUpdate(sql);
    }
  }

  private String rows(String query) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      while (result.next()) {
        List<String> values = new ArrayList<>();
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          values.add(result.getString(i));
        }
        rows.add(String.join(" ", values));
      }
    }
    Collections.sort(rows);
    return String.join(", ", rows);
  }

  private static void assertFails(Connection on, String sql, ErrorCode code, String words) {
    assertThatThrownBy(() -> run(on, sql))
        .as(sql)
        .hasMessageContaining(words)
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getErrorCode()).as(sql).isEqualTo(code.number()));
  }

  private Engine engine() throws SQLException {
    return connection.unwrap(Engine.class);
  }

  @Test
  void aNullAmongValuesFailsOnlyWhereItIsStored() throws SQLException {
    run("CREATE TABLE n (k INTEGER PRIMARY KEY, v BIGINT NOT NULL, s VARCHAR)");
    run("INSERT OR IGNORE INTO n VALUES (1, 10, 'a'), (2, 20, NULL)");
    assertThat(run("INSERT OR IGNORE INTO n VALUES (3, 30, ''), (1, NULL, 'b')")).isOne();
    assertThat(run("INSERT OR IGNORE INTO n VALUES (2, nullif(1, 1), 'c')")).isZero();
    assertFails(
        connection,
        "INSERT OR IGNORE INTO n VALUES (4, 40, 'd'), (5, NULL, 'e')",
        ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
        "NOT NULL");
    assertThat(rows("SELECT * FROM n")).isEqualTo("1 10 a, 2 20 null, 3 30 ");
  }

  @Test
  void aMistakeChangesNothingAndSaysWhatIsWrong() throws SQLException {
    run("CREATE TABLE plain (k INTEGER, v INTEGER NOT NULL)");
    run("CREATE TABLE held (k INTEGER) ENGINE = Memory");
    String merge = "MERGE INTO t USING (VALUES (1), (1), (3)) AS s (k) ON t.k = s.k WHEN ";
    for (String line :
        """
        INSERT OR IGNORE INTO plain VALUES (1, 1) | BAD_ARGUMENTS | needs a unique key
        INSERT INTO t VALUES (1, 1, '') ON CONFLICT (v) DO NOTHING | BAD_ARGUMENTS | is [k]
        INSERT INTO t (k, v) VALUES (3, 1), (1, 999)@ | VIOLATED_CONSTRAINT | v < 1000
        INSERT INTO t (k, v) VALUES (1, 1), (3, 1000)@ | VIOLATED_CONSTRAINT | v < 1000
        INSERT INTO t (v) VALUES (1)@ | CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN | column k
        INSERT INTO t (k) VALUES (1) ON CONFLICT DO UPDATE SET k = 2 | VIOLATED_CONSTRAINT | k = 2
        INSERT INTO t (k) VALUES (1) ON CONFLICT DO UPDATE SET v = sum(v) | ILLEGAL_AGGREGATION | subquery
        INSERT INTO t (k) SETTINGS insert_deduplication_token = 'a' VALUES (3)@ | NOT_IMPLEMENTED | never deduplicated
        INSERT OR REPLACE INTO t FORMAT CSV | NOT_IMPLEMENTED | VALUES or a query
        #MATCHED THEN DELETE | INCORRECT_RESULT_OF_SCALAR_SUBQUERY | several rows
        #NOT MATCHED THEN INSERT (k) VALUES (t.v) | UNKNOWN_IDENTIFIER | t.v
        #NOT MATCHED THEN DELETE | SYNTAX_ERROR | INSERT or DO NOTHING
        MERGE INTO plain USING t USING (k) WHEN NOT MATCHED THEN INSERT (k) VALUES (k) | CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN | column v
        DELETE FROM held USING t WHERE held.k = t.k | NOT_IMPLEMENTED | MergeTree family
        UPDATE t ON CLUSTER c SET v = 1 FROM plain | NOT_IMPLEMENTED | ON CLUSTER
        """
            .lines()
            .toList()) {
      String[] parts = line.replace("@", ADD).replace("#", merge).split(" \\| ", -1);
      assertFails(connection, parts[0], ErrorCode.valueOf(parts[1]), parts[2]);
    }
    assertThat(rows("SELECT * FROM t")).isEqualTo("1 10 a, 2 20 b");
  }

  @Test
  void clickHousesDialectNamesTheSetting() throws SQLException {
    run("SET standard_sql = 0");
    for (String sql :
        List.of(
            "INSERT INTO t VALUES (1, 1, ') ON CONFLICT')" + ADD,
            "INSERT INTO t SELECT * FROM t ON CONFLICT DO NOTHING",
            "INSERT OR REPLACE INTO t VALUES (1, 1, '')",
            "UPDATE t SET v = 1 FROM numbers(2) WHERE k = number")) {
      assertFails(connection, sql, ErrorCode.NOT_IMPLEMENTED, "SET standard_sql = 1");
    }
    assertThat(run("INSERT INTO t VALUES (3, 1, ') ON CONFLICT DO NOTHING')")).isEqualTo(1);
  }

  @Test
  void eachActionNeedsItsPrivilege() throws SQLException {
    run("CREATE USER u");
    run("GRANT SELECT(k, v), INSERT(k, v) ON t TO u");
    try (Connection own = DriverManager.getConnection(url + "&user=u")) {
      String insert = "INSERT INTO t (k, v) VALUES (1, 1), (3, 1)";
      assertThat(run(own, insert + " ON CONFLICT DO NOTHING")).isEqualTo(1);
      assertFails(
          own,
          "INSERT OR IGNORE INTO t VALUES (4, 1, '')",
          ErrorCode.ACCESS_DENIED,
          "INSERT(note)");
      assertFails(own, insert + ADD, ErrorCode.ACCESS_DENIED, "ALTER UPDATE");
      run("GRANT ALTER UPDATE(v) ON t TO u");
      assertThat(run(own, insert + ADD)).isEqualTo(2);
      assertFails(own, insert + ADD + " WHERE note = 'a'", ErrorCode.ACCESS_DENIED, "SELECT(note)");
      assertFails(
          own, "DELETE FROM t USING (SELECT 1) AS s", ErrorCode.ACCESS_DENIED, "ALTER DELETE");

      run("CREATE ROW POLICY few ON t USING k > 1 TO u");
      assertFails(own, insert + ADD, ErrorCode.ACCESS_DENIED, "policy");
      assertFails(
          own, insert + " ON CONFLICT DO NOTHING", ErrorCode.VIOLATED_CONSTRAINT, "two rows");
    }
    assertThat(rows("SELECT k, v FROM t")).isEqualTo("1 11, 2 20, 3 2");
  }

  @Test
  void theInsertedRowsCountForAQuota() throws SQLException {
    run("CREATE USER u");
    run("GRANT ALL ON t TO u");
    run("CREATE QUOTA q FOR INTERVAL 50 year MAX written_bytes = 100 TO u");
    try (Connection own = DriverManager.getConnection(url + "&user=u")) {
      run(own, "INSERT OR IGNORE INTO t (k) SELECT number FROM numbers(1000)");
      assertFails(
          own,
          "INSERT OR IGNORE INTO t (k) VALUES (-1)",
          ErrorCode.QUOTA_EXCEEDED,
          "written_bytes");
    }
  }

  @Test
  void aViewGetsTheNewRowsAndAWarningTellsOfTheOthers() throws SQLException {
    run("CREATE MATERIALIZED VIEW copies ENGINE = MergeTree ORDER BY k AS SELECT k, v FROM t");
    try (Statement statement = connection.createStatement()) {
      statement.execute("INSERT INTO t (k, v) VALUES (1, 1), (3, 3) ON CONFLICT DO NOTHING");
      assertThat((Throwable) statement.getWarnings()).isNull();
      statement.execute("INSERT INTO t (k, v) VALUES (1, 1), (4, 4)" + ADD);
      assertThat((Throwable) statement.getWarnings()).hasMessageContaining("follow only inserts");
      statement.execute("INSERT INTO t (k) VALUES (2) ON CONFLICT DO UPDATE SET k = 5");
    }
    assertThat(rows("SELECT * FROM t")).isEqualTo("1 11 a, 3 3 null, 4 4 null, 5 20 b");
    assertThat(rows("SELECT * FROM copies")).isEqualTo("3 3, 4 4");
  }

  @Test
  void theSecondUpsertOfANewKeyConflicts() throws SQLException {
    String upsert = "INSERT INTO t (k, v) VALUES (3, 1)" + ADD;
    try (Connection other = DriverManager.getConnection(url)) {
      run(other, "BEGIN");
      run(other, upsert);
      run(upsert);
      assertFails(other, "COMMIT", ErrorCode.SERIALIZATION_ERROR, "stored a primary key");
    }
    assertThat(rows("SELECT v FROM t WHERE k = 3")).isEqualTo("1");
  }

  @Test
  void concurrentUpsertsAllCount() throws Exception {
    Callable<Integer> counting =
        () -> {
          try (Connection own = DriverManager.getConnection(url)) {
            for (int k = 10; k < 15; k++) {
              run(own, "INSERT INTO t (k, v) VALUES (" + k + ", 1)" + ADD);
            }
          }
          return 0;
        };
    ExecutorService threads = Executors.newFixedThreadPool(3);
    try {
      for (Future<Integer> done : threads.invokeAll(Collections.nCopies(3, counting))) {
        done.get();
      }
    } finally {
      threads.shutdown();
    }
    assertThat(rows("SELECT count(*), min(v), max(v) FROM t WHERE k >= 10")).isEqualTo("5 3 3");
  }

  @Test
  void aLargeUpsertEndsBesideSmallOnesThatBringItsKeys() throws Exception {
    int largeCount = 20_000;
    AtomicBoolean ended = new AtomicBoolean();
    CountDownLatch begun = new CountDownLatch(1);
    Callable<Integer> counting =
        () -> {
          int count = 0;
          try (Connection own = DriverManager.getConnection(url)) {
            while (!ended.get()) {
              count += run(own, "INSERT INTO t (k, v) VALUES (" + (10 + count) + ", 1)" + ADD);
              begun.countDown();
            }
          } finally {
            begun.countDown();
          }
          return count;
        };
    ExecutorService thread = Executors.newSingleThreadExecutor();
    Future<Integer> small = thread.submit(counting);
    try {
      begun.await();
      run("INSERT INTO t (k, v) SELECT number, 1 FROM numbers(10, " + largeCount + ")" + ADD);
    } finally {
      ended.set(true);
      thread.shutdown();
    }
    int all = largeCount + small.get();
    assertThat(rows("SELECT sum(v) FROM t WHERE k >= 10")).isEqualTo("" + all);
  }

  @Test
  void aKeyThatTheSnapshotHasIsNoConflict() throws SQLException {
    AppenderSettings settings = AppenderSettings.DEFAULT.withColumns("k");
    try (Transaction transaction = engine().begin()) {
      Appender upserting = transaction.appender("t", settings.withUpserts());
      upserting.append(3);
      upserting.flush();
      transaction.appender("t", settings).append(1);
      assertThatThrownBy(transaction::commit).hasMessageContaining("two rows");
    }
  }

  @Test
  void theAppendersOfATransactionShareKeys() throws SQLException {
    AppenderSettings settings = AppenderSettings.DEFAULT.withColumns("k", "v").withUpserts();
    try (Transaction transaction = engine().begin()) {
      List<Appender> both =
          List.of(transaction.appender("t", settings), transaction.appender("t", settings));
      for (int k = 10; k < 20; k++) {
        int key = k;
        both.forEach(appender -> appender.append(key, 1));
        both.parallelStream().forEach(Appender::flush);
      }
      transaction.commit();
    }
    assertThat(rows("SELECT count(*) FROM t WHERE k >= 10")).isEqualTo("10");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CAST(number AS BIGINT)",
        "CAST(number AS VARCHAR)",
        "CAST(number AS DECIMAL(12, 2))",
        "CAST(toDateTime(number, 'UTC') AS TIMESTAMP)"
      })
  void keysAreFoundThroughThePrimaryIndex(String key) throws SQLException {
    String rows = "SELECT " + key + " AS k, 1 AS v FROM numbers";
    run(
        "CREATE TABLE large (k %s PRIMARY KEY, v INTEGER) SETTINGS index_granularity = 100"
            .formatted(key.replaceAll(".* AS |\\)$", "").replace("BIGINT", "INTEGER")));
    run("INSERT INTO large " + rows + "(10000)");
    run("SET max_rows_to_read = 1000");
    assertThat(run("INSERT OR REPLACE INTO large " + rows + "(9998, 4)")).isEqualTo(4);
    assertThat(run("DELETE FROM large USING (" + rows + "(5, 2)) AS s WHERE s.k = large.k"))
        .isEqualTo(2);
  }

  /** Runs a batch, and requires it to be one statement. */
  private int[] together(String sql, Object[]... sets) throws SQLException {
    try (PreparedStatement statement = prepared(sql, sets)) {
      long before = engine().statistics().count(Event.QUERY);
      int[] counts = statement.executeBatch();
      assertThat(engine().statistics().count(Event.QUERY)).as(sql).isEqualTo(before + 1);
      return counts;
    }
  }

  private PreparedStatement prepared(String sql, Object[]... sets) throws SQLException {
    PreparedStatement statement = connection.prepareStatement(sql);
    for (Object[] set : sets) {
      for (int i = 0; i < set.length; i++) {
        statement.setObject(i + 1, set[i]);
      }
      statement.addBatch();
    }
    return statement;
  }

  private static Object[] set(Object... values) {
    return values;
  }

  @Test
  void aBatchIsOneStatementWhoseSetsSeeEachOther() throws SQLException {
    assertThat(together("INSERT INTO t VALUES (?, ?, 'n')" + ADD, set(3, 1), set(1, 2), set(3, 4)))
        .containsExactly(1, 1, 1);
    assertThat(
            together(
                "UPDATE t SET v = v * ?, note = ? WHERE k = ? AND v < 15",
                set(2, "x", 1L),
                set(3, null, 1L),
                set(2, "y", 3L),
                set(1, "z", 1L << 40)))
        .containsExactly(1, 0, 1, 0);
    assertThat(
            together(
                "MERGE INTO t USING (SELECT ? AS k, ? AS v) AS s ON t.k = s.k"
                    + " WHEN MATCHED THEN UPDATE SET v = t.v + s.v WHEN NOT MATCHED THEN INSERT BY NAME",
                set(4, 1),
                set(4, 2),
                set(2, 3)))
        .containsExactly(1, 1, 1);
    assertThat(together("DELETE FROM t WHERE k = ?", set(2), set(9), set(2)))
        .containsExactly(1, 0, 0);
    assertThat(rows("SELECT * FROM t")).isEqualTo("1 24 x, 3 10 y, 4 3 null");
  }

  @Test
  void aBatchTakesTimesAndDecimalsAsSingleStatementsDo() throws SQLException {
    run("CREATE TABLE m (at TIMESTAMP PRIMARY KEY, d DECIMAL(9, 2), s VARCHAR, z TIMESTAMPTZ)");
    Timestamp first = Timestamp.valueOf("2020-06-01 10:00:00.25");
    Timestamp second = Timestamp.valueOf("2020-12-01 10:00:00");
    Instant whole = Instant.ofEpochSecond(1_600_000_000);
    BigDecimal shorter = new BigDecimal("1.5");
    BigDecimal longer = new BigDecimal("1.255");
    together(
        "INSERT OR REPLACE INTO m (at, d, z) VALUES (?, ?, ?)",
        set(first, shorter, whole),
        set(second, longer, whole.plusMillis(5)));
    together("UPDATE m SET d = d + ? WHERE at = ?", set(shorter, first), set(longer, second));
    try (PreparedStatement texts =
        prepared("UPDATE m SET s = ? WHERE at = ?", set(shorter, first), set(longer, second))) {
      assertThat(texts.executeBatch()).containsExactly(1, 1);
    }
    assertThat(rows("SELECT CAST(at AS VARCHAR), d, s, toUnixTimestamp64Milli(z) FROM m"))
        .isEqualTo(
            "2020-06-01 10:00:00.25 3 1.5 1600000000000, 2020-12-01 10:00:00 2.52 1.255 1600000000005");
  }

  @Test
  void theInstantsOfABatchKeepTheZoneOfTheSession() throws SQLException {
    run("SET session_timezone = 'Asia/Tokyo'");
    run("CREATE TABLE m (k INTEGER PRIMARY KEY, at TIME)");
    together(
        "INSERT OR REPLACE INTO m VALUES (?, ?)",
        set(1, Instant.EPOCH),
        set(2, Instant.ofEpochMilli(3_600_500)));
    assertThat(rows("SELECT k FROM m WHERE at IN ('09:00:00', '10:00:00.5')")).isEqualTo("1, 2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBatchKeepsToNoLimitThatOnlyItsSumExceeds(boolean autoCommit) throws SQLException {
    run("CREATE TABLE p (k INTEGER PRIMARY KEY, s VARCHAR) PARTITION BY k % 4");
    run("SET max_partitions_per_insert_block = 3");
    connection.setAutoCommit(autoCommit);
    Object[][] keys = IntStream.range(0, 40).mapToObj(k -> set(k)).toArray(Object[][]::new);
    assertThat(together("INSERT OR IGNORE INTO p (k) VALUES (?)", keys)).containsOnly(1);
    run("SET max_memory_usage = 5000000");
    try (PreparedStatement large =
        prepared("UPDATE p SET s = repeat(CAST(k % 10 AS VARCHAR), 150000) WHERE k = ?", keys)) {
      assertThat(large.executeBatch()).containsOnly(1);
    }
    run("SET max_memory_usage = 0");
    assertThat(rows("SELECT count(s) FROM p")).isEqualTo("40");
  }

  @Test
  void aBatchThatIsRepeatedForgetsTheCountsOfItsFirstAttempt() throws Exception {
    Transactions transactions = engine().transactions();
    try (PreparedStatement statement =
            prepared("UPDATE t SET note = ? WHERE k = ?", set("x", 1), set("y", 2));
        Connection other = DriverManager.getConnection(url)) {
      FutureTask<int[]> batch = new FutureTask<>(statement::executeBatch);
      Thread thread = new Thread(batch);
      try (StatementLock.Held turn = transactions.takeTurn(TableName.of("default", "t"))) {
        thread.start();
        while (thread.isAlive()
            && Arrays.stream(thread.getStackTrace())
                .noneMatch(call -> call.getClassName().equals(StatementLock.class.getName()))) {
          Thread.sleep(1);
        }
        run(other, "ALTER TABLE t RENAME COLUMN note TO remark");
      }
      assertThatThrownBy(batch::get).hasMessageContaining("note");
    }
  }

  @Test
  void aBatchThatFailsKeepsTheSetsBeforeTheFailure() throws SQLException {
    try (PreparedStatement statement =
        prepared("UPDATE t SET v = ? WHERE k = ?", set(11, 1), set(1000, 2), set(12, 1))) {
      assertThatThrownBy(statement::executeBatch)
          .isInstanceOfSatisfying(
              BatchUpdateException.class, e -> assertThat(e.getUpdateCounts()).containsExactly(1));
    }
    try (PreparedStatement statement =
        prepared("UPDATE t SET k = ? WHERE k = ?", set(11, 1), set(12, 2))) {
      assertThatThrownBy(statement::executeBatch).hasMessageContaining("CANNOT_UPDATE_COLUMN");
    }
    assertThat(rows("SELECT k, v FROM t")).isEqualTo("1 11, 2 20");
  }

  @Test
  void theLastRowOfAKeyWinsInAnAppender() throws SQLException {
    run("CREATE MATERIALIZED VIEW copies ENGINE = MergeTree ORDER BY k AS SELECT k, v FROM t");
    AppenderSettings settings = AppenderSettings.DEFAULT.withColumns("k", "v").withUpserts();
    try (Appender appender = engine().table("t").appender(settings)) {
      appender.append(1, 11);
      appender.append(3, 30);
      appender.append(1, 12);
      appender.flush();
      appender.append(3, 31);
    }
    try (Transaction transaction = engine().begin()) {
      transaction.appender("t", settings).append(2, 21);
      assertThat(rows("SELECT v FROM t WHERE k = 2")).isEqualTo("20");
      transaction.commit();
    }
    assertThat(rows("SELECT * FROM t")).isEqualTo("1 12 a, 2 21 b, 3 31 null");
    assertThat(rows("SELECT * FROM copies")).isEqualTo("3 30");
    run("CREATE TABLE plain (k INTEGER, v INTEGER)");
    assertThatThrownBy(() -> engine().table("plain").appender(settings))
        .hasMessageContaining("needs a unique key");
  }

  @Test
  void anEngineThatClosesWritesTheUpsertsOfItsAppenders(@TempDir Path directory)
      throws SQLException {
    connection.close();
    String stored = "jdbc:coppice:" + directory + "?standard_sql=true";
    connection = DriverManager.getConnection(stored);
    run("CREATE TABLE t (k INTEGER PRIMARY KEY)");
    engine().table("t").appender(AppenderSettings.DEFAULT.withUpserts()).append(1);
    connection.close();
    connection = DriverManager.getConnection(stored);
    assertThat(rows("SELECT k FROM t")).isEqualTo("1");
  }
}
