package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.coppice.engine.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.sql.Types;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where Coppice does otherwise than a program for a standard database expects, it says so. */
class SurprisesTest {
  @TempDir Path directory;
  private String url;
  private Connection connection;

  @BeforeEach
  void connect() throws SQLException {
    url = "jdbc:coppice:" + directory.resolve("data") + "?standard_sql=true";
    connection = DriverManager.getConnection(url);
    assertThat(warnings("CREATE TABLE o (shop INTEGER PRIMARY KEY, n INTEGER)")).isEmpty();
  }

  @AfterEach
  void close() throws SQLException {
    connection.close();
  }

  private List<String> warnings(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
      return texts(statement.getWarnings());
    }
  }

  private static List<String> texts(SQLWarning first) {
    List<String> texts = new ArrayList<>();
    for (SQLWarning warning = first; warning != null; warning = warning.getNextWarning()) {
      texts.add(warning.getMessage());
    }
    return texts;
  }

  private static String text(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      assertThat(rows.next()).isTrue();
      return rows.getString(1);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DROP TABLE o",
        "CREATE OR REPLACE TABLE o AS SELECT 1 AS n",
        "ALTER TABLE o DROP COLUMN n",
        "CREATE TABLE p (n INTEGER)"
      })
  void aRollbackWarnsOfDdl(String ddl) throws SQLException {
    connection.setAutoCommit(false);
    warnings("INSERT INTO o VALUES (1, 1)");
    connection.rollback();
    assertThat(texts(connection.getWarnings())).isEmpty();
    warnings(ddl);
    connection.rollback();
    assertThat(texts(connection.getWarnings()))
        .singleElement()
        .asString()
        .contains("has not undone", ddl.split(" (AS|DROP|\\()")[0]);
    assertThat(connection.getMetaData().dataDefinitionCausesTransactionCommit()).isTrue();
  }

  @Test
  void soDoesTheStatementRollback() throws SQLException {
    warnings("BEGIN");
    warnings("DROP TABLE o");
    assertThat(warnings("ROLLBACK")).singleElement().asString().contains("DROP TABLE o");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE o SET n = 2",
        "DELETE FROM o",
        "TRUNCATE TABLE o",
        "ALTER TABLE o DELETE WHERE n = 1",
        "ALTER TABLE o DROP PARTITION tuple()"
      })
  void aChangeThatAViewDoesNotFollowIsWarned(String change) throws SQLException {
    assertThat(warnings(change)).isEmpty();
    assertThat(
            warnings(
                "CREATE MATERIALIZED VIEW total ENGINE = SummingMergeTree ORDER BY shop AS SELECT shop, sum(n) AS n FROM o GROUP BY shop"))
        .isEmpty();
    assertThat(warnings("INSERT INTO o VALUES (1, 1)")).isEmpty();
    assertThat(warnings(change)).singleElement().asString().contains("only inserts", "total");
  }

  @Test
  void aViewThatWouldNotEqualItsQueryIsWarned() throws SQLException {
    warnings("INSERT INTO o VALUES (1, 5)");
    warnings("CREATE TABLE shops (shop INTEGER, town VARCHAR)");
    String sums = " AS SELECT shop, sum(n) AS n FROM o GROUP BY shop";
    assertThat(warnings("CREATE MATERIALIZED VIEW a" + sums))
        .satisfiesExactly(
            text -> assertThat(text).contains("each insert by itself", "SummingMergeTree"),
            text -> assertThat(text).contains("lacks the rows", "POPULATE"));
    assertThat(
            warnings(
                "CREATE MATERIALIZED VIEW b POPULATE AS SELECT town, n FROM o JOIN shops USING (shop)"))
        .singleElement()
        .asString()
        .contains("its first table");
    assertThat(warnings("CREATE MATERIALIZED VIEW c POPULATE AS SELECT n FROM o WHERE n > 1"))
        .isEmpty();
    assertThat(
            warnings(
                "CREATE MATERIALIZED VIEW d REFRESH EVERY 1 HOUR ENGINE = Memory EMPTY" + sums))
        .isEmpty();
  }

  @Test
  void aPrimaryKeyThatIsNotEnforcedIsWarned() throws SQLException {
    assertThat(warnings("CREATE TABLE t (id INTEGER PRIMARY KEY) ENGINE = MergeTree"))
        .singleElement()
        .asString()
        .contains("does not refuse equal keys");
  }

  /** Regression: the pool closed its only connection, and with it a temporary database. */
  @Test
  @Tag("extended")
  void aRefusalLeavesTheConnectionInItsPool() throws SQLException {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl("jdbc:coppice:mem:surprises?standard_sql=true");
      pool.setMaximumPoolSize(1);
      try (Connection borrowed = pool.getConnection();
          Statement statement = borrowed.createStatement()) {
        statement.execute("CREATE TABLE t (id INTEGER)");
        assertThatThrownBy(() -> statement.execute("CREATE UNIQUE INDEX i ON t (id)"))
            .isInstanceOf(SQLFeatureNotSupportedException.class)
            .hasFieldOrPropertyWithValue("SQLState", "HYC00");
        assertThat(text(borrowed, "SELECT count(*) FROM t")).isEqualTo("0");
      }
    }
  }

  /** Regression: the first borrower of a pool did not find a table that was created since. */
  @Test
  void aQueryWithoutATableTakesNoSnapshot() throws SQLException {
    try (Connection pooled = DriverManager.getConnection(url)) {
      pooled.setAutoCommit(false);
      text(pooled, "SELECT 1");
      warnings("CREATE TABLE t AS SELECT 1 AS n");
      assertThat(text(pooled, "SELECT (SELECT count(*) FROM t)")).isEqualTo("1");
      warnings("INSERT INTO t VALUES (2)");
      assertThat(text(pooled, "SELECT count(*) FROM t")).isEqualTo("1");
    }
  }

  @Test
  void columnsAreListedWithTheirStandardTypes() throws SQLException {
    warnings("CREATE TABLE t (a TIMESTAMP, b TIMESTAMP WITH TIME ZONE, c VARCHAR(9))");
    List<List<Object>> listed = new ArrayList<>();
    try (ResultSet rows = connection.getMetaData().getColumns(null, null, "t", null)) {
      while (rows.next()) {
        listed.add(
            List.of(
                rows.getInt("DATA_TYPE"), rows.getString("TYPE_NAME"), rows.getInt("COLUMN_SIZE")));
      }
    }
    assertThat(listed)
        .containsExactly(
            List.of(Types.TIMESTAMP, "TIMESTAMP", 26),
            List.of(Types.TIMESTAMP_WITH_TIMEZONE, "TIMESTAMP WITH TIME ZONE", 26),
            List.of(Types.VARCHAR, "VARCHAR", 9));
  }

  @Test
  void aDataSourceHasStandardSqlAsAUrlDoes() throws SQLException, IOException {
    try (Engine engine = Engine.open(directory.resolve("other"))) {
      CoppiceDataSource source = new CoppiceDataSource(engine);
      source.setStandardSql(true);
      try (Connection other = source.getConnection()) {
        assertThat(text(other, "SELECT round(2.5) || timezone()"))
            .isEqualTo("3" + ZoneId.systemDefault().getId());
        assertThat(other.getMetaData().supportsTransactions()).isTrue();
      }
    }
  }
}
