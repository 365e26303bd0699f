package io.coppice.calcite;

import static io.coppice.calcite.CalciteFixture.rows;
import static io.coppice.calcite.CalciteFixture.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.calcite.CalciteFixture.Way;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class InsertAndSchemaTest {
  @TempDir Path directory;
  private CalciteFixture db;

  @BeforeEach
  void create() throws IOException {
    db = new CalciteFixture(directory.resolve("data"));
    db.coppice(
        """
        CREATE TABLE t (k UInt8, name Nullable(String) DEFAULT concat('n', toString(k)), price Decimal(9, 2),
          seen DateTime('Europe/Berlin'), twice Int32 MATERIALIZED k * 2)
        ENGINE = ReplacingMergeTree ORDER BY k""");
  }

  @AfterEach
  void close() {
    db.close();
  }

  private Connection connect(String operands) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:calcite:lex=JAVA;schemaFactory=io.coppice.calcite.CoppiceSchemaFactory;schema=db;"
            + operands);
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void theEngineComputesTheColumnsThatAnInsertLeavesOut(Way way) throws Exception {
    try (Connection calcite =
            CalciteFixture.connect(way, CoppiceSchema.of(db.engine, "default"), "Europe/Berlin");
        PreparedStatement insert =
            calcite.prepareStatement("INSERT INTO t (price, k) VALUES (?, ?)")) {
      assertThat(update(calcite, "INSERT INTO t (k) VALUES (1), (200)")).isEqualTo(2);
      update(
          calcite,
          "INSERT INTO t (k, name, price) VALUES (2, 'a', 1.5), (3, 'long', 7), (4, NULL, 0)");
      update(calcite, "INSERT INTO t (seen, k) VALUES (TIMESTAMP '2024-07-01 12:00:00', 5)");
      insert.setBigDecimal(1, new BigDecimal("9.99"));
      insert.setInt(2, 6);
      assertThat(insert.executeUpdate()).isEqualTo(1);
      assertThat(update(calcite, "INSERT INTO t (k) SELECT k FROM t WHERE k > 250")).isZero();
      assertThat(rows(calcite, "SELECT k, name, price, twice FROM t ORDER BY k"))
          .containsExactly(
              "1|n1|0.00|2",
              "2|a|1.50|4",
              "3|long|7.00|6",
              "4|null|0.00|8",
              "5|n5|0.00|10",
              "6|n6|9.99|12",
              "200|n200|0.00|400");
    }
    assertThat(db.coppiceRows("SELECT seen FROM t WHERE k = 5"))
        .containsExactly(List.of(Instant.parse("2024-07-01T10:00:00Z")));
  }

  @ParameterizedTest
  @EnumSource
  void aRefusedStatementChangesNothing(Way way) throws Exception {
    try (Connection calcite = db.connect(way)) {
      update(calcite, "INSERT INTO t (k) VALUES (1)");
      assertThatThrownBy(() -> update(calcite, "INSERT INTO t (k) VALUES (2), (300)"))
          .hasStackTraceContaining("300 is outside the range of UInt8");
      assertThatThrownBy(() -> update(calcite, "INSERT INTO t (k) SELECT NULLIF(k, 1) FROM t"))
          .hasStackTraceContaining("NULL");
      assertThatThrownBy(() -> update(calcite, "INSERT INTO t (k, twice) VALUES (2, 2)"))
          .hasStackTraceContaining("generated column");
      assertThatThrownBy(() -> update(calcite, "DELETE FROM t WHERE k = 1"))
          .hasStackTraceContaining("can only INSERT");
      assertThatThrownBy(() -> update(calcite, "UPDATE t SET price = 1"))
          .hasStackTraceContaining("can only INSERT");
      assertThat(rows(calcite, "SELECT k, price FROM t")).containsExactly("1|0.00");
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void eachStatementSeesTheTablesAndColumnsOfItsMoment(Way way) throws Exception {
    try (Connection calcite = db.connect(way);
        PreparedStatement old = calcite.prepareStatement("SELECT price FROM t")) {
      assertThat(rows(old.executeQuery())).isEmpty();
      db.coppice(
          "INSERT INTO t (k) VALUES (1)", "CREATE TABLE u (x Int8) ENGINE = MergeTree ORDER BY x");
      assertThat(rows(old.executeQuery())).containsExactly("0.00");
      db.coppice("ALTER TABLE t ADD COLUMN more Int8 DEFAULT 7 FIRST, MODIFY COLUMN price String");
      assertThat(rows(calcite, "SELECT more, price FROM t LEFT JOIN u ON k = x"))
          .containsExactly("7|0");
      assertThatThrownBy(() -> rows(old.executeQuery())).hasStackTraceContaining("was altered");
    }
  }

  @Test
  @Tag("extended")
  void theFactoryReadsALockedDirectoryAndABackup() throws Exception {
    // A logged part needs no lease, so the table gets one of each kind.
    try (SmallThresholds parts = SmallThresholds.logging(false)) {
      db.coppice("INSERT INTO t (k, name) VALUES (1, 'old')");
    }
    db.coppice(
        "INSERT INTO t (k, name) VALUES (1, 'new')",
        "BACKUP DATABASE default TO File('" + directory.resolve("backup") + "')");
    Path model = directory.resolve("model.json");
    Files.writeString(
        model,
        """
        {"version": "1.0", "defaultSchema": "db", "schemas": [{"name": "db", "type": "custom",
          "factory": "io.coppice.calcite.CoppiceSchemaFactory", "operand": {"backup": "backup", "final": true}}]}""");
    try (Connection live = connect("schema.directory=" + directory.resolve("data"));
        Connection backup = DriverManager.getConnection("jdbc:calcite-coppice:model=" + model)) {
      assertThat(rows(live, "SELECT name FROM t")).containsExactly("old", "new");
      assertThat(rows(backup, "SELECT name FROM t")).containsExactly("new");
      assertThat(rows(backup, "SELECT count(*) FROM t WHERE name = 'old'")).containsExactly("0");
      assertThat(rows(live.getMetaData().getTables(null, "db", "%", null)))
          .singleElement()
          .asString()
          .contains("|db|t|TABLE");
      assertThatThrownBy(() -> update(live, "INSERT INTO t (k) VALUES (2)"))
          .hasStackTraceContaining("read-only");
    }
    assertThat(directory.resolve("data/coppice_leases")).isEmptyDirectory();
  }

  @Test
  void aWritableDirectoryIsLockedOnlyDuringAnInsert() throws Exception {
    try (Connection calcite =
        connect("schema.writable=true;schema.directory=" + directory.resolve("data"))) {
      assertThatThrownBy(() -> update(calcite, "INSERT INTO t (k) VALUES (1)"))
          .hasStackTraceContaining("is open for writing");
      db.close();
      update(calcite, "INSERT INTO t (k) VALUES (1)");
      update(calcite, "INSERT INTO t (k) SELECT k + 1 FROM t");
      db = new CalciteFixture(directory.resolve("data"));
      assertThat(rows(calcite, "SELECT k FROM t ORDER BY k")).containsExactly("1", "2");
    }
  }

  @Test
  void wrongOperandsFailTheConnection() {
    String data = "schema.directory=" + directory.resolve("data");
    Map.of(
            "schema.dir=x",
            "has the operands [dir]",
            data + ";schema.shard=1",
            "has the operands [directory, shard]",
            data + ";schema.final=yes",
            "expected true|false",
            data + ";schema.database=other",
            "database other does not exist",
            data + "x",
            "is not a data directory")
        .forEach(
            (operands, message) ->
                assertThatThrownBy(() -> connect(operands)).hasStackTraceContaining(message));
  }
}
