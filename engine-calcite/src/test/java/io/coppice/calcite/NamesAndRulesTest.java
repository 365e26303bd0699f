package io.coppice.calcite;

import static io.coppice.calcite.CalciteFixture.rows;
import static io.coppice.calcite.CalciteFixture.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.calcite.CalciteFixture.Way;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Names in another case, tables that no scan reads, and the rules that an INSERT keeps. */
class NamesAndRulesTest {
  @TempDir static Path directory;
  private static CalciteFixture db;

  @BeforeAll
  static void fill() throws IOException {
    db = new CalciteFixture(directory);
    db.coppice(
        "CREATE TABLE Orders (Id Int32, total Int32, ab Int32, AB Int32) ENGINE = MergeTree ORDER BY Id",
        "INSERT INTO Orders VALUES (1, 20, 3, 4), (2, 10, 5, 6)",
        "CREATE TABLE twin (ID Int32) ENGINE = MergeTree ORDER BY ID",
        "CREATE TABLE TWIN (ID Int32) ENGINE = MergeTree ORDER BY ID",
        "INSERT INTO TWIN VALUES (2)",
        "CREATE VIEW seen AS SELECT * FROM Orders",
        "CREATE TABLE held (Id Int32) ENGINE = Memory");
    Session standard = new Session(db.engine);
    standard.execute("SET standard_sql = 1").close();
    standard
        .execute(
            "CREATE TABLE c (id INTEGER PRIMARY KEY, name VARCHAR(3), n INTEGER NOT NULL CHECK (n >= 0))")
        .close();
  }

  @AfterAll
  static void close() {
    db.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "SELECT ID, TOTAL FROM ORDERS WHERE id = 1; 1|20",
        "SELECT O.ab, o.AB FROM DB.orders o WHERE O.ID = 1; 3|4",
        "SELECT ORDERS.* FROM orders ORDER BY TOTAL LIMIT 1; 2|10|5|6",
        "SELECT sum(Total) AS Total FROM orders GROUP BY ID ORDER BY TOTAL LIMIT 1; 10",
        "SELECT -total AS TOTAL FROM orders ORDER BY total LIMIT 1; -10",
        "SELECT -total AS Total FROM orders ORDER BY TOTAL LIMIT 1; -20",
        "SELECT o.total FROM orders o JOIN TWIN t ON o.ID = t.id; 10",
        "SELECT ID FROM orders, TWIN LIMIT 1; 2",
        "SELECT total FROM Orders WHERE ID = 2 UNION ALL SELECT Id FROM TWIN WHERE Id < 0; 10",
        "SELECT ID FROM Orders WHERE Id IN (SELECT ID FROM TWIN) ORDER BY ID; 2",
        "SELECT Id FROM ORDERS WHERE EXISTS (SELECT 1 FROM TWIN WHERE ID = Id); 2",
        "SELECT count(*) FROM (SELECT Id FROM ORDERS) o WHERE EXISTS (SELECT 1 FROM TWIN WHERE ID = Id); 1",
        "WITH o AS (SELECT Id FROM ORDERS) SELECT count(*) FROM o WHERE EXISTS (SELECT 1 FROM TWIN WHERE ID = Id); 1",
        "SELECT count(*) FROM (SELECT ID AS k FROM Orders) o, TWIN WHERE k = ID; 1",
        "SELECT count(*) FROM (TABLE orders); 2",
        "WITH Big AS (SELECT ID AS k FROM orders WHERE TOTAL > 10) SELECT big.K FROM BIG; 1"
      })
  void aNameInAnotherCaseIsFoundAndAnExactOneWins(String sql, String row) throws SQLException {
    try (Connection calcite = db.connect(Way.COPPICE_DRIVER)) {
      assertThat(rows(calcite, sql)).containsExactly(row);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT Ab FROM Orders",
        "SELECT * FROM Twin",
        "INSERT INTO Orders (Ab) VALUES (1)",
        "SELECT Xy.total FROM Orders xy, Orders XY"
      })
  void aNameWithSeveralMeaningsFails(String sql) throws SQLException {
    try (Connection calcite = db.connect(Way.COPPICE_DRIVER)) {
      assertThatThrownBy(() -> calcite.prepareStatement(sql))
          .hasStackTraceContaining("differ only in case");
    }
  }

  @ParameterizedTest
  @EnumSource
  void whatNoScanReadsTellsWhy(Way way) throws SQLException {
    try (Connection calcite = db.connect(way)) {
      for (String sql :
          List.of(
              "SELECT * FROM seen",
              "SELECT sum(total) FROM seen JOIN twin ON seen.Id = twin.ID",
              "SELECT count(*) FROM held",
              "INSERT INTO held VALUES (1)",
              "INSERT INTO held (Id) VALUES (1)")) {
        assertThatThrownBy(() -> calcite.prepareStatement(sql), sql)
            .hasStackTraceContaining("only Coppice's own SQL reads");
      }
      assertThat(rows(calcite.getMetaData().getColumns(null, "db", null, null))).hasSize(9);
    }
  }

  @ParameterizedTest
  @EnumSource
  void anInsertKeepsTheRulesOfTheTable(Way way) throws Exception {
    db.coppice("TRUNCATE TABLE c");
    try (Connection calcite = db.connect(way)) {
      update(calcite, "INSERT INTO c VALUES (1, 'a', 1)");
      Map.of(
              "VALUES (2, 'b', 1), (1, 'b', 1)", "two rows with the primary key",
              "VALUES (2, 'b', 1), (2, 'c', 1)", "two rows with the primary key",
              "VALUES (2, 'b', 1), (3, 'long', 1)", "length_of_name",
              "VALUES (2, 'b', 1), (3, 'c', -1)", "constraint",
              "SELECT 2, 'b', NULLIF(n, 1) FROM c", "NULL",
              "(id, name) VALUES (2, 'b')", "column n of table c is NOT NULL")
          .forEach(
              (rows, reason) ->
                  assertThatThrownBy(() -> update(calcite, "INSERT INTO c " + rows), rows)
                      .hasStackTraceContaining(reason));
      assertThat(rows(calcite, "SELECT * FROM c")).containsExactly("1|a|1");
    }
    CoppiceSchema schema = CoppiceSchema.of(db.engine, "default");
    try (Connection lax = CalciteFixture.connect(way, schema.withRequiredValues(false), "UTC");
        Connection strict = CalciteFixture.connect(way, schema.withRequiredValues(true), "UTC")) {
      assertThat(update(lax, "INSERT INTO c (id) VALUES (2)")).isOne();
      assertThatThrownBy(() -> update(strict, "INSERT INTO Orders (Id) VALUES (3)"))
          .hasStackTraceContaining("column total of table Orders is NOT NULL");
    }
  }

  @Test
  void aDefaultTimeIsInTheZoneOfTheConnection() throws Exception {
    Session standard = new Session(db.engine);
    standard.execute("SET standard_sql = 1").close();
    standard.execute("CREATE SCHEMA other").close();
    standard
        .execute(
            "CREATE TABLE other.d (Id INTEGER, wall TIMESTAMP DEFAULT CURRENT_TIMESTAMP, moment TIMESTAMP WITH TIME ZONE DEFAULT CURRENT_TIMESTAMP)")
        .close();
    try (Connection calcite =
        CalciteFixture.connect(
            Way.COPPICE_DRIVER, CoppiceSchema.of(db.engine, "other"), "Asia/Tokyo")) {
      update(calcite, "INSERT INTO D (ID) VALUES (1)");
    }
    List<Object> row = db.coppiceRows("SELECT wall, moment FROM other.d").get(0);
    assertThat(row.get(0))
        .isEqualTo(LocalDateTime.ofInstant((Instant) row.get(1), ZoneId.of("Asia/Tokyo")));
  }
}
