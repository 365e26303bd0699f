package io.coppice.calcite;

import static io.coppice.calcite.CalciteFixture.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.calcite.CalciteFixture.Way;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** All scans of a statement see the tables of one moment. */
class OneSnapshotTest {
  /** Each gives 0 unless it sees half a transaction. */
  private static final List<String> CHECKS =
      List.of(
          "SELECT count(*) FROM a FULL JOIN b ON a.k = b.k WHERE a.k IS NULL OR b.k IS NULL",
          "SELECT count(*) FROM a x FULL JOIN a y ON x.k = y.k WHERE x.k IS NULL OR y.k IS NULL",
          "SELECT (SELECT count(*) FROM a) - (SELECT count(*) FROM b)",
          "SELECT sum(v) FROM (SELECT v FROM a UNION ALL SELECT v FROM b)");

  @TempDir Path directory;

  private static void createTables(CalciteFixture db) throws IOException {
    db.coppice(
        "CREATE TABLE a (k Int32, v Int64) ENGINE = MergeTree ORDER BY k",
        "CREATE TABLE b AS a",
        "INSERT INTO a VALUES (0, 0)",
        "INSERT INTO b VALUES (0, 0)");
  }

  private CoppiceSchema schema(CalciteFixture db, boolean ofEngine) {
    return ofEngine
        ? CoppiceSchema.of(db.engine, "default")
        : CoppiceSchema.of(ScanCatalog.ofDirectory(directory), "default");
  }

  private static void transfer(Session session, int key) {
    try {
      session.update("BEGIN");
      session.update("INSERT INTO a (k, v) VALUES (?, 0)", key);
      session.update("UPDATE a SET v = v - 1 WHERE k = 0");
      session.update("INSERT INTO b (k, v) VALUES (?, 1)", key);
      session.update("COMMIT");
      if (key % 20 == 0) {
        session.update("OPTIMIZE TABLE a FINAL");
        session.update("OPTIMIZE TABLE b FINAL");
        session.update("ALTER TABLE b " + (key % 40 == 0 ? "DROP COLUMN c" : "ADD COLUMN c Int8"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "COPPICE_DRIVER, true",
    "COPPICE_DRIVER, false",
    "CALCITE_DRIVER, true",
    "CALCITE_DRIVER, false"
  })
  void noJoinSeesHalfATransaction(Way way, boolean ofEngine) throws Exception {
    try (CalciteFixture db = new CalciteFixture(directory)) {
      createTables(db);
      try (Connection calcite = CalciteFixture.connect(way, schema(db, ofEngine), "UTC")) {
        List<PreparedStatement> checks = new ArrayList<>();
        for (String sql : CHECKS) {
          checks.add(calcite.prepareStatement(sql));
        }
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> writer =
            CompletableFuture.runAsync(
                () -> {
                  Session session = new Session(db.engine);
                  for (int key = 1; !done.get(); key++) {
                    transfer(session, key);
                  }
                });
        try {
          for (int i = 0; i < 10 * CHECKS.size(); i++) {
            assertThat(rows(checks.get(i % CHECKS.size()).executeQuery()))
                .as(CHECKS.get(i % CHECKS.size()))
                .containsExactly("0");
          }
        } finally {
          done.set(true);
          writer.get();
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aScanThatBeginsLateSeesTheMomentOfTheFirst(Way way) throws IOException, SQLException {
    try (CalciteFixture db = new CalciteFixture(directory)) {
      createTables(db);
      try (Connection calcite = db.connect(way);
          PreparedStatement both =
              calcite.prepareStatement("SELECT k FROM a UNION ALL SELECT k FROM b")) {
        ResultSet first = both.executeQuery();
        assertThat(first.next()).isTrue();
        transfer(new Session(db.engine), 1);
        assertThat(rows(first)).containsExactly("0");
        assertThat(rows(both.executeQuery())).containsExactlyInAnyOrder("0", "0", "1", "1");
      }
    }
  }

  private List<Path> leases() throws IOException {
    try (Stream<Path> all = Files.list(directory.resolve("coppice_leases"))) {
      return all.toList();
    }
  }

  @Test
  void theOwnDriverClosesASnapshotWithItsResult() throws IOException, SQLException {
    try (CalciteFixture db = new CalciteFixture(directory)) {
      createTables(db);
    }
    CoppiceSchema schema = CoppiceSchema.of(ScanCatalog.ofDirectory(directory), "default");
    try (Connection calcite = CalciteFixture.connect(Way.COPPICE_DRIVER, schema, "UTC");
        Statement statement = calcite.createStatement()) {
      try (ResultSet unread = statement.executeQuery("SELECT k FROM a UNION ALL SELECT k FROM b")) {
        assertThat(unread.next()).isTrue();
        assertThat(leases()).isNotEmpty();
      }
      assertThat(leases()).isEmpty();
      assertThatThrownBy(() -> rows(calcite, "SELECT 1 / (a.v + b.v) FROM a, b"))
          .hasStackTraceContaining("zero");
      assertThat(leases()).isEmpty();
    }
  }

  @Test
  void aMaterializedViewIsATable() throws IOException, SQLException {
    try (CalciteFixture db = new CalciteFixture(directory)) {
      createTables(db);
      db.coppice("CREATE MATERIALIZED VIEW doubled ORDER BY k AS SELECT 2 * k AS k FROM a");
      try (Connection calcite = db.connect(Way.COPPICE_DRIVER)) {
        CalciteFixture.update(calcite, "INSERT INTO a VALUES (4, 1)");
        assertThat(rows(calcite, "SELECT * FROM doubled")).containsExactly("8");
      }
    }
  }
}
