package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.sql.Types;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DriverTest {
  private static final String ENDLESS = "SELECT sum(number) FROM numbers(1000000000000000)";

  @TempDir Path directory;

  private Connection connect(String options) throws SQLException {
    return DriverManager.getConnection("jdbc:coppice:" + directory.resolve("data") + options);
  }

  private static Statement withTable(Connection connection) throws SQLException {
    Statement statement = connection.createStatement();
    statement.execute(
        "CREATE TABLE t (n Int32, s String DEFAULT 'x' COMMENT 'a note', CONSTRAINT c CHECK n >= 0)"
            + " ENGINE = MergeTree ORDER BY n");
    return statement;
  }

  @Test
  void aFullStackHasTheCodeThatAServerGives() {
    assertThat(Errors.of(new StackOverflowError()).getErrorCode())
        .isEqualTo(ErrorCode.TOO_DEEP_RECURSION.number());
  }

  private static List<String> texts(ResultSet rows, String column) throws SQLException {
    try (rows) {
      List<String> all = new ArrayList<>();
      while (rows.next()) {
        all.add(rows.getString(column));
      }
      return all;
    }
  }

  private static String value(Connection connection, String expression) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return texts(statement.executeQuery("SELECT (" + expression + ") AS v"), "v").get(0);
    }
  }

  private static void refused(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            SQLException.class,
            e -> assertThat(e.getErrorCode()).as(e.getMessage()).isEqualTo(code.number()));
  }

  @Test
  void explainAnalyzeRunsAPreparedQuery() throws SQLException {
    try (Connection connection = connect("");
        PreparedStatement explain =
            connection.prepareStatement("EXPLAIN ANALYZE SELECT s FROM t WHERE n > ?")) {
      withTable(connection).execute("INSERT INTO t (n) VALUES (1), (2), (3)");
      explain.setInt(1, 1);
      assertThat(texts(explain.executeQuery(), "explain"))
          .anyMatch(line -> line.contains("I/O: rows 2 → 2"));
    }
  }

  @Test
  void theUrlSetsTheSizeOfTheCacheOfColumns() throws Exception {
    refused(ErrorCode.BAD_ARGUMENTS, () -> connect("?columns_cache_size=-1"));
    try (Connection first = connect("?columns_cache_size=5000");
        Connection second = connect("?columns_cache_size=5000")) {
      assertThat(first.unwrap(Engine.class).columnCache().limitBytes()).isEqualTo(5000);
      assertThat(second.unwrap(Engine.class)).isSameAs(first.unwrap(Engine.class));
      refused(ErrorCode.BAD_ARGUMENTS, () -> connect("?columns_cache_size=0"));
    }
  }

  @Test
  void theUrlLimitsTheHeapUntilTheEngineCloses() throws Exception {
    refused(ErrorCode.BAD_ARGUMENTS, () -> connect("?heap_bytes=-1"));
    try (Connection first = connect("?heap_bytes=2000000");
        Connection same = connect("?heap_bytes=2000000");
        Connection silent = connect("")) {
      assertThat(Heap.limitBytes()).isEqualTo(2_000_000);
      assertThat(first.unwrap(Engine.class))
          .isSameAs(same.unwrap(Engine.class))
          .isSameAs(silent.unwrap(Engine.class));
      refused(ErrorCode.BAD_ARGUMENTS, () -> connect("?heap_bytes=3000000"));
    }
    assertThat(Heap.limitBytes()).isGreaterThan(2_000_000);
  }

  @Test
  void connectionsToADirectoryShareAnEngineUntilTheLastCloses() throws Exception {
    Connection first = connect("?threads=1");
    Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("data"));
    try (Connection second = DriverManager.getConnection("jdbc:coppice:" + link)) {
      assertThat(second.unwrap(Engine.class)).isSameAs(first.unwrap(Engine.class));
      refused(ErrorCode.BAD_ARGUMENTS, () -> connect("?threads=3"));
      withTable(first).execute("INSERT INTO t (n) VALUES (1)");
      ResultSet forgotten = first.createStatement().executeQuery("SELECT * FROM t");
      first.close();
      assertThat(forgotten.isClosed()).isTrue();
      assertThat(value(second, "SELECT count() FROM t")).isEqualTo("1");
    }
    try (Engine engine = Engine.open(directory.resolve("data"))) {
      refused(ErrorCode.ABORTED, () -> connect(""));
      try (Connection reader = connect("?read_only=true");
          Connection borrowing = new CoppiceDataSource(engine).getConnection()) {
        assertThat(value(reader, "SELECT count() FROM t")).isEqualTo("1");
        refused(ErrorCode.READONLY, () -> reader.createStatement().execute("DROP TABLE t"));
        assertThat(borrowing.createStatement().executeUpdate("INSERT INTO t (n) VALUES (2)"))
            .isOne();
      }
      assertThat(engine.table("t").rowCount()).isEqualTo(2);
    }
  }

  @Test
  void threadsOpenAndCloseADirectoryAtOnce() throws SQLException {
    try (Connection connection = connect("")) {
      withTable(connection);
    }
    IntStream.range(0, 12)
        .mapToObj(
            n -> {
              FutureTask<Integer> insert =
                  new FutureTask<>(
                      () -> {
                        try (Connection own = connect("")) {
                          return own.createStatement()
                              .executeUpdate("INSERT INTO t (n) VALUES (1)");
                        }
                      });
              new Thread(insert).start();
              return insert;
            })
        .toList()
        .forEach(insert -> assertThat(insert).succeedsWithin(Duration.ofMinutes(2)));
    try (Connection connection = connect("")) {
      assertThat(value(connection, "SELECT count() FROM t")).isEqualTo("12");
    }
  }

  @Test
  void aTemporaryDatabaseIsPrivateOrSharedByNameAndThenDeleted() throws SQLException {
    Path files;
    try (Connection one = DriverManager.getConnection("jdbc:coppice:temp:a");
        Connection same = DriverManager.getConnection("jdbc:coppice:temp:a");
        Connection own = DriverManager.getConnection("jdbc:coppice:");
        Connection other = DriverManager.getConnection("jdbc:coppice:")) {
      withTable(one);
      withTable(own);
      assertThat(value(same, "SELECT count() FROM t")).isEqualTo("0");
      refused(ErrorCode.UNKNOWN_TABLE, () -> value(other, "SELECT count() FROM t"));
      files = one.unwrap(Engine.class).config().path().orElseThrow();
      assertThat(files).exists();
    }
    assertThat(files).doesNotExist();
  }

  @Test
  void wrongOptionsAreRefusedAndLeaveTheDirectoryFree() throws SQLException {
    refused(ErrorCode.UNKNOWN_SETTING, () -> connect("?no_such_thing=1"));
    refused(ErrorCode.UNKNOWN_DATABASE, () -> connect("?database=none"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> connect("?durability=some"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> connect("?threads"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> DriverManager.getConnection("jdbc:coppice://localhost"));
    Engine.open(directory.resolve("data")).close();
    try (Connection connection = connect("?database=system&max_threads=1&user=anybody")) {
      assertThat(connection.getSchema()).isEqualTo("system");
      assertThat(connection.unwrap(Session.class).setting("max_threads")).contains("1");
    }
  }

  @Test
  void aBatchIsOneInsertOfAllRowsOrNone() throws SQLException {
    try (Connection connection = connect("?background_threads=0")) {
      withTable(connection);
      PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?, ?)");
      refused(ErrorCode.UNKNOWN_QUERY_PARAMETER, insert::addBatch);
      insert.setString(2, "a");
      for (int n = 5000; n >= -1; n--) {
        insert.setInt(1, n);
        insert.addBatch();
      }
      assertThatThrownBy(insert::executeBatch)
          .isInstanceOfSatisfying(
              BatchUpdateException.class, e -> assertThat(e.getUpdateCounts()).isEmpty())
          .hasMessageContaining("VIOLATED_CONSTRAINT");
      assertThat(insert.executeBatch()).isEmpty();
      insert.setLong(1, 1L << 31);
      refused(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, insert::addBatch);
      for (int n = 0; n < 5000; n++) {
        insert.setInt(1, n);
        insert.addBatch();
      }
      assertThat(insert.executeBatch()).hasSize(5000).containsOnly(1);
      assertThat(value(connection, "SELECT (count(), uniqExact(_part)) FROM t"))
          .isEqualTo("(5000,1)");
    }
  }

  @Test
  void otherBatchesStopAtTheFirstFailure() throws SQLException {
    try (Connection connection = connect("")) {
      Statement statement = withTable(connection);
      statement.addBatch("INSERT INTO t (n) VALUES (1), (2), (3)");
      statement.addBatch("DROP TABLE none");
      statement.addBatch("DROP TABLE t");
      assertThatThrownBy(statement::executeBatch)
          .isInstanceOfSatisfying(
              BatchUpdateException.class, e -> assertThat(e.getUpdateCounts()).containsExactly(3));
      PreparedStatement delete = connection.prepareStatement("DELETE FROM t WHERE n = ?");
      for (int n : new int[] {1, 3}) {
        delete.setInt(1, n);
        delete.addBatch();
      }
      assertThat(delete.executeBatch()).hasSize(2);
      assertThat(texts(statement.executeQuery("SELECT n FROM t"), "n")).containsExactly("2");
    }
  }

  @Test
  void resultsStreamAndStopAtTheMostRowsOrWhenCancelled() throws SQLException {
    try (Connection connection = connect("")) {
      Statement statement = connection.createStatement();
      ResultSet endless = statement.executeQuery("SELECT number FROM numbers(1000000000000000)");
      for (long n = 0; n < 200_000; n++) {
        assertThat(endless.next() ? endless.getLong(1) : -1).isEqualTo(n);
      }
      assertThat(value(connection, "1 + 1")).isEqualTo("2");
      statement.cancel();
      refused(ErrorCode.QUERY_WAS_CANCELLED, () -> texts(endless, "number"));
      statement.setMaxRows(2);
      assertThat(texts(statement.executeQuery("SELECT number FROM numbers(9)"), "number"))
          .containsExactly("0", "1");
      assertThat(connection.unwrap(Engine.class).allocator().getAllocatedMemory()).isZero();
    }
  }

  /** Runs an endless query in another thread, and repeats an action until the query fails. */
  private static Throwable endedBy(Statement statement, Callable<?> action) throws Exception {
    FutureTask<ResultSet> query = new FutureTask<>(() -> statement.executeQuery(ENDLESS));
    Engine engine = statement.getConnection().unwrap(Engine.class);
    new Thread(query).start();
    while (engine.allocator().getChildAllocators().isEmpty()) {
      Thread.onSpinWait();
    }
    while (!query.isDone()) {
      action.call();
      Thread.onSpinWait();
    }
    return org.assertj.core.api.Assertions.catchThrowable(query::get).getCause();
  }

  @Test
  void aRunningQueryEndsByCancelTimeoutOrClose() throws Exception {
    SimTime time = new SimTime(0);
    try (Engine engine = Engine.open(EngineConfig.at(directory).withTime(time))) {
      Connection connection = new CoppiceDataSource(engine).getConnection();
      Statement statement = connection.createStatement();
      assertThat(
              endedBy(
                  statement,
                  () -> {
                    statement.cancel();
                    return null;
                  }))
          .hasMessageContaining("QUERY_WAS_CANCELLED");
      statement.setQueryTimeout(30);
      assertThat(
              endedBy(
                  statement,
                  () -> {
                    time.advance(Duration.ofSeconds(1));
                    return null;
                  }))
          .isInstanceOf(SQLTimeoutException.class);
      assertThat(
              endedBy(
                  statement,
                  () -> {
                    connection.close();
                    return null;
                  }))
          .hasMessageContaining("QUERY_WAS_CANCELLED");
      assertThat(connection.isValid(0)).isFalse();
    }
  }

  @Test
  void aResultUnwrapsToArrow() throws Exception {
    try (Connection connection = connect("")) {
      ResultSet rows =
          connection
              .createStatement()
              .executeQuery("SELECT number AS n, [toString(n)] FROM numbers(150000)");
      ArrowReader reader = rows.unwrap(ArrowReader.class);
      long count = 0;
      while (reader.loadNextBatch()) {
        VectorSchemaRoot batch = reader.getVectorSchemaRoot();
        assertThat(batch.getVector(1).getObject(0)).hasToString("[\"" + count + "\"]");
        count += batch.getRowCount();
      }
      assertThat(count).isEqualTo(150_000);
      refused(ErrorCode.BAD_ARGUMENTS, rows::next);
      ResultSet unfinished = connection.createStatement().executeQuery("SELECT 1");
      assertThat(unfinished.unwrap(ArrowReader.class).loadNextBatch()).isTrue();
    }
  }

  @Test
  void documentsAreMapsAndInArrowTheirText() throws Exception {
    String sql = "SELECT CAST('{\"a\": 1}' AS JSON) AS j, j.b";
    try (Connection connection = connect("")) {
      ResultSet rows = connection.createStatement().executeQuery(sql);
      assertThat(rows.next()).isTrue();
      assertThat(rows.getObject(1)).isEqualTo(Map.of("a", 1L));
      assertThat(rows.getString(1)).isEqualTo("{\"a\":1}");
      assertThat(rows.getLong(2)).isZero();
      assertThat(rows.wasNull()).isTrue();
      ArrowReader reader = connection.createStatement().executeQuery(sql).unwrap(ArrowReader.class);
      assertThat(reader.loadNextBatch()).isTrue();
      assertThat(reader.getVectorSchemaRoot().contentToTSVString()).endsWith("\n{\"a\":1}\tnull\n");
    }
  }

  @Test
  void thereAreNoTransactionsAndReadOnlyIsEnforced() throws SQLException {
    try (Connection connection = connect("")) {
      Statement statement = withTable(connection);
      assertThat(connection.getMetaData().supportsTransactions()).isFalse();
      refused(ErrorCode.NOT_IMPLEMENTED, connection::setSavepoint);
      refused(ErrorCode.NOT_IMPLEMENTED, connection::rollback);
      connection.setReadOnly(true);
      refused(ErrorCode.READONLY, () -> statement.execute("TRUNCATE TABLE t"));
      connection.setReadOnly(false);
      assertThat(statement.execute("TRUNCATE TABLE t")).isFalse();
      assertThat(statement.getMoreResults()).isFalse();
      assertThat(statement.getUpdateCount()).isEqualTo(-1);
      String awkward = "\\'; --";
      assertThat(value(connection, statement.enquoteLiteral(awkward))).isEqualTo(awkward);
    }
  }

  @Test
  void metadataListsSchemasTablesColumnsAndTheKey() throws Exception {
    try (Connection connection = connect("")) {
      withTable(connection).execute("CREATE TABLE t_2 AS t");
      DatabaseMetaData about = connection.getMetaData();
      assertThat(texts(about.getSchemas(), "TABLE_SCHEM")).containsExactly("default", "system");
      assertThat(texts(about.getTables(null, null, "%", new String[] {"TABLE"}), "TABLE_NAME"))
          .containsExactly("t", "t_2");
      assertThat(texts(about.getTables("", "def%", "t\\__", null), "TABLE_NAME"))
          .containsExactly("t_2");
      assertThat(texts(about.getColumns(null, "default", "t", null), "DATA_TYPE"))
          .containsExactly("" + Types.INTEGER, "" + Types.VARCHAR);
      assertThat(texts(about.getColumns(null, null, "t", "s"), "REMARKS"))
          .containsExactly("a note");
      assertThat(texts(about.getIndexInfo(null, null, "t", false, true), "COLUMN_NAME"))
          .containsExactly("n");
      assertThat(texts(about.getTypeInfo(), "TYPE_NAME")).contains("UInt8", "Decimal", "Array");
      assertThat(texts(about.getFunctions(null, null, "toUInt_"), "FUNCTION_NAME"))
          .containsExactly("toUInt8");
      for (java.lang.reflect.Method method : DatabaseMetaData.class.getDeclaredMethods()) {
        if (!java.lang.reflect.Modifier.isPublic(method.getModifiers())) {
          continue;
        }
        Object[] arguments =
            Stream.of(method.getParameterTypes())
                .map(type -> type == int.class ? 0 : type == boolean.class ? (Object) false : null)
                .toArray();
        Object answer = method.invoke(about, arguments);
        assertThat(answer).as(method.getName()).isNotNull();
        if (answer instanceof ResultSet rows) {
          assertThat(texts(rows, rows.getMetaData().getColumnLabel(1))).isNotNull();
          assertThat(rows.getStatement().isClosed()).isTrue();
        }
      }
    }
  }

  /** Regression: a pool that replaced its only connection found an empty database. */
  @Test
  void aKeptTemporaryDatabaseOutlivesItsConnections() throws SQLException {
    String url = "jdbc:coppice:temp:kept?keep=true&background_threads=0";
    try (Connection first = DriverManager.getConnection(url)) {
      withTable(first);
    }
    try (Connection second = DriverManager.getConnection(url)) {
      assertThat(value(second, "SELECT count() FROM t")).isEqualTo("0");
    }
    refused(ErrorCode.BAD_ARGUMENTS, () -> connect("?keep=true"));
  }

  @Test
  void aPasswordInTheUrlIsNotShown() throws SQLException {
    try (Connection connection = connect("?password=hush&user=me")) {
      assertThat(connection.getMetaData().getURL()).endsWith("?password=[HIDDEN]&user=me");
    }
    for (String url :
        List.of("jdbc:coppice://me:hush@localhost", "jdbc:coppice:?password=a&hush")) {
      assertThatThrownBy(() -> DriverManager.getConnection(url)).hasMessageNotContaining("hush");
    }
  }
}
