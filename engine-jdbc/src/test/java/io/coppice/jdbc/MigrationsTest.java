package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The changes of a schema that a program for a standard database makes. */
class MigrationsTest {
  @TempDir Path directory;
  private Connection connection;

  @BeforeEach
  void create() throws SQLException {
    connect();
    run(
        "CREATE TABLE o (id INTEGER PRIMARY KEY, n INTEGER, price DECIMAL(8, 2) NOT NULL)",
        "INSERT INTO o VALUES (1, 3, 1.5), (2, NULL, 2.5)");
  }

  private void connect() throws SQLException {
    connection =
        DriverManager.getConnection(
            "jdbc:coppice:" + directory.resolve("data") + "?standard_sql=true");
  }

  @AfterEach
  void close() throws SQLException {
    connection.close();
  }

  private void run(String... statements) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  private List<String> rows(String sql) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      while (result.next()) {
        List<String> values = new ArrayList<>();
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          values.add(result.getString(i));
        }
        rows.add(String.join(" ", values));
      }
    }
    return rows;
  }

  private void assertState(String sql, String state) {
    assertThatThrownBy(() -> run(sql))
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).as(e.toString()).isEqualTo(state));
  }

  private String isNullable(String column) throws SQLException {
    try (ResultSet columns = connection.getMetaData().getColumns(null, null, "o", column)) {
      assertThat(columns.next()).isTrue();
      return columns.getString("IS_NULLABLE");
    }
  }

  @Test
  void setNotNullChecksTheOldRowsAndTheNew() throws SQLException {
    assertState("ALTER TABLE o ALTER COLUMN n SET NOT NULL", "23502");
    run("UPDATE o SET n = 0 WHERE n IS NULL");
    run("ALTER TABLE o ALTER COLUMN N SET NOT NULL", "ALTER TABLE o ALTER COLUMN n SET NOT NULL");

    assertThat(isNullable("n")).isEqualTo("NO");
    assertState("INSERT INTO o VALUES (3, NULL, 1)", "23502");
    assertState("INSERT INTO o (id, price) VALUES (3, 1)", "23502");
    assertState("UPDATE o SET n = NULL", "23502");
    assertThat(rows("SELECT n FROM o ORDER BY id")).containsExactly("3", "0");
  }

  @Test
  void dropNotNullUndoesBothKindsOfNotNull() throws SQLException {
    run("DELETE FROM o WHERE n IS NULL", "ALTER TABLE o ALTER COLUMN n SET NOT NULL");
    run("ALTER TABLE o RENAME COLUMN n TO m");
    run("ALTER TABLE o ALTER COLUMN m DROP NOT NULL, ALTER COLUMN price DROP NOT NULL");
    run("INSERT INTO o VALUES (3, NULL, NULL)");

    assertThat(List.of(isNullable("m"), isNullable("price"))).containsOnly("YES");
    assertThat(rows("SELECT * FROM o ORDER BY id")).containsExactly("1 3 1.5", "3 null null");
    assertThatThrownBy(() -> run("ALTER TABLE o ALTER COLUMN id DROP NOT NULL"))
        .hasMessageContaining("key");
  }

  @Test
  void dropIndexFindsTheTableOfTheIndex() throws SQLException {
    run("CREATE TABLE p (n INTEGER)", "CREATE INDEX by_n ON o (n)", "CREATE INDEX by_n ON p (n)");
    assertThatThrownBy(() -> run("DROP INDEX by_n")).hasMessageContaining("add ON");

    run("DROP INDEX by_n ON p", "DROP INDEX BY_N", "DROP INDEX IF EXISTS by_n");

    assertThat(rows("SELECT name FROM system.data_skipping_indices")).isEmpty();
    assertThatThrownBy(() -> run("DROP INDEX by_n")).hasMessageContaining("no table");
  }

  @Test
  void oldRowsKeepTheValuesThatAVaryingDefaultGaveThem() throws SQLException {
    run(
        "ALTER TABLE o ADD COLUMN seen TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP",
        "ALTER TABLE o ADD COLUMN u UUID DEFAULT gen_random_uuid()");
    List<String> first = rows("SELECT seen, u FROM o ORDER BY id");
    close();
    connect();
    run("OPTIMIZE TABLE o FINAL");

    assertThat(rows("SELECT seen, u FROM o ORDER BY id")).isEqualTo(first);
    assertThat(
            rows("SELECT count(DISTINCT seen), count(DISTINCT u), year(min(seen)) > 2000 FROM o"))
        .containsExactly("1 2 true");
  }

  @Test
  void viewsFollowAWiderColumn() throws SQLException {
    run(
        "CREATE VIEW everything AS SELECT * FROM o",
        "CREATE VIEW totals AS SELECT id, n * price AS total, n + 1 AS next FROM o COMMENT 'mine'",
        "CREATE VIEW above (a, b) AS SELECT max(total), max(next) FROM totals WHERE 'a\\b' <> ''",
        "ALTER TABLE o ADD COLUMN later INTEGER",
        "RENAME TABLE everything TO every_column");
    close();
    connect();

    run(
        "ALTER TABLE o ALTER COLUMN n TYPE BIGINT",
        "ALTER TABLE o ALTER COLUMN price TYPE DECIMAL(12, 4)",
        "ALTER TABLE o ALTER COLUMN price DROP NOT NULL",
        "INSERT INTO o VALUES (3, 5000000000, 1.2345, 0), (4, 1, NULL, 0)");

    assertThat(rows("SELECT * FROM every_column WHERE id > 2 ORDER BY id"))
        .containsExactly("3 5000000000 1.2345", "4 1 null");
    assertThat(rows("SELECT a, b FROM above")).containsExactly("6172500000 5000000001");
    assertThat(rows("SELECT comment FROM system.tables WHERE name = 'totals'"))
        .containsExactly("mine");
  }

  /** Regression: the view got the zone and the settings of the session that changed the type. */
  @ParameterizedTest
  @ValueSource(strings = {"", "SQL SECURITY NONE"})
  void aViewKeepsTheZoneAndTheSettingsOfItsAuthor(String security) throws SQLException {
    run(
        "SET session_timezone = 'America/Los_Angeles'",
        "CREATE VIEW v "
            + security
            + " AS SELECT n, TIMESTAMPTZ '2026-01-15 10:00:00' AS at, EXTRACT(HOUR FROM TIMESTAMPTZ '2026-01-15 10:00:00+00') AS h FROM o");
    String query = "SELECT * FROM v ORDER BY n";
    List<String> before = rows(query);
    run(
        "SET session_timezone = 'Asia/Kolkata', additional_table_filters = {'o': 'id = 1'}",
        "ALTER TABLE o ALTER COLUMN n TYPE BIGINT");
    close();
    connect();
    run("SET session_timezone = 'America/Los_Angeles'");

    assertThat(rows(query)).isEqualTo(before);
  }

  /** Regression: the new translation took a column that was added later. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT (SELECT max(q + n) FROM other) AS x FROM o WHERE id = 1",
        "SELECT max(n) + (SELECT count(*) FROM (SELECT DISTINCT * FROM other) d) AS x FROM o"
      })
  void aLaterColumnDoesNotChangeAView(String query) throws SQLException {
    run(
        "CREATE TABLE other (q INTEGER)",
        "INSERT INTO other VALUES (7), (7)",
        "CREATE VIEW v AS " + query,
        "ALTER TABLE other ADD COLUMN n INTEGER");

    assertThatThrownBy(() -> run("ALTER TABLE o ALTER COLUMN n TYPE BIGINT"))
        .hasMessageContainingAll("default.v", "create it again");
  }

  /** A translation has other helpers for other types, and they are no later columns. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT n, sum(price) AS s, avg(n) AS a FROM o GROUP BY n HAVING max(n) > 0",
        "SELECT * FROM (SELECT n + 1 AS m, n * price FROM o) x",
        "WITH x AS (SELECT n FROM o) SELECT n FROM x UNION SELECT id FROM o",
        "SELECT a.n, rank() OVER (ORDER BY b.n) AS r FROM o a FULL JOIN o b USING (n)",
        "SELECT n FROM o WHERE EXISTS (SELECT 1 FROM o p WHERE p.id < o.n) AND n IN (SELECT id + 2 FROM o)"
      })
  void anyViewFollowsAWiderColumn(String query) throws SQLException {
    run("CREATE VIEW v AS " + query);
    List<String> before = rows("SELECT * FROM v");
    run("ALTER TABLE o ALTER COLUMN n TYPE BIGINT");

    assertThat(rows("SELECT * FROM v")).containsExactlyInAnyOrderElementsOf(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"TIMESTAMP(%s)", "TIMESTAMP(%s) WITH TIME ZONE"})
  void aTimestampGetsMoreDigits(String type) throws SQLException {
    run(
        "SET session_timezone = 'Australia/Lord_Howe'",
        "CREATE TABLE t (at " + type.formatted(3) + ")",
        "INSERT INTO t VALUES ('0001-01-02 10:00:00.5'), ('9999-12-30 10:00:00'), (NULL)",
        "ALTER TABLE t ALTER COLUMN at TYPE " + type.formatted(6),
        "INSERT INTO t VALUES ('2026-01-15 10:00:00.123456')",
        "OPTIMIZE TABLE t FINAL");

    assertThat(rows("SELECT at FROM t ORDER BY at"))
        .containsExactly(
            "0001-01-02 10:00:00.500000",
            "2026-01-15 10:00:00.123456",
            "9999-12-30 10:00:00.000000",
            "null");
  }

  @Test
  void aNewColumnChangesNoRowOfAMaterializedView() throws SQLException {
    run("CREATE MATERIALIZED VIEW copy ENGINE = MergeTree ORDER BY id AS SELECT id FROM o");
    try (Statement statement = connection.createStatement()) {
      statement.execute("ALTER TABLE o ADD COLUMN seen TIMESTAMP DEFAULT CURRENT_TIMESTAMP");

      assertThat((Throwable) statement.getWarnings()).isNull();
    }
  }

  @Test
  void aViewThatCannotFollowRefusesTheWiderColumn() throws SQLException {
    run(
        "CREATE MATERIALIZED VIEW copy ENGINE = MergeTree ORDER BY id AS SELECT id, n FROM o",
        "SET standard_sql = 0",
        "CREATE VIEW plain AS SELECT price FROM o",
        "SET standard_sql = 1");

    assertThatThrownBy(() -> run("ALTER TABLE o ALTER COLUMN n TYPE BIGINT"))
        .hasMessageContainingAll("default.copy", "create the view again");
    assertThatThrownBy(() -> run("ALTER TABLE o ALTER COLUMN price TYPE DECIMAL(12, 4)"))
        .hasMessageContainingAll("default.plain", "create the view again");
    assertThat(rows("SELECT type FROM system.columns WHERE table = 'o' ORDER BY position"))
        .containsExactly("Int32", "Nullable(Int32)", "Decimal(8, 2)");
  }

  @Test
  void aViewOfATableFunctionDoesNotKeepItsText() throws SQLException {
    run("CREATE VIEW v AS SELECT n FROM o WHERE id IN (SELECT number FROM numbers(2))");

    assertThat(rows("SHOW CREATE VIEW v").get(0)).doesNotContain("log_comment");
  }

  @Test
  void aBackupTakesItsPlaceAsAParameter() throws SQLException {
    for (String sql :
        List.of("BACKUP TABLE o TO File(?)", "RESTORE TABLE o AS again FROM File(?)")) {
      try (PreparedStatement statement = connection.prepareStatement(sql)) {
        statement.setString(1, directory.resolve("it's a backup").toString());
        statement.execute();
      }
    }

    assertThat(rows("SELECT id FROM again ORDER BY id")).containsExactly("1", "2");
  }

  @Test
  void aLiteralMayHaveEachTypeOfTimestamp() throws SQLException {
    run("SET session_timezone = 'Asia/Tokyo'");

    assertThat(
            rows(
                """
                SELECT hour(TIMESTAMP WITH TIME ZONE '2026-01-01 00:00:00+02'),
                  TIMESTAMPTZ '2026-01-01 09:00:00' = TIMESTAMP(3) WITH TIME ZONE '2026-01-01 00:00:00Z',
                  CAST(timestamp(3) without time zone '2026-01-01 00:00:00.12345' AS TEXT),
                  day(DATETIME '2026-01-01' + '1 day'::interval)"""))
        .containsExactly("7 true 2026-01-01 00:00:00.123 2");
  }
}
