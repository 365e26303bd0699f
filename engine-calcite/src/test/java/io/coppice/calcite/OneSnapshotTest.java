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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.calcite.DataContext;
import org.apache.calcite.DataContexts;
import org.apache.calcite.adapter.enumerable.EnumerableInterpretable;
import org.apache.calcite.adapter.enumerable.EnumerableRel;
import org.apache.calcite.rel.RelRoot;
import org.apache.calcite.runtime.Bindable;
import org.apache.calcite.runtime.Hook;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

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

  private CoppiceSchema closedTables() throws IOException {
    try (CalciteFixture db = new CalciteFixture(directory)) {
      createTables(db);
    }
    return CoppiceSchema.of(ScanCatalog.ofDirectory(directory), "default");
  }

  @Test
  void theOwnDriverClosesASnapshotWithItsResult() throws IOException, SQLException {
    try (Connection calcite = CalciteFixture.connect(Way.COPPICE_DRIVER, closedTables(), "UTC");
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
  void calcitesDriverClosesTheSnapshotOfAJoinWithItsScans() throws IOException, SQLException {
    try (Connection calcite = CalciteFixture.connect(Way.CALCITE_DRIVER, closedTables(), "UTC");
        Statement statement = calcite.createStatement()) {
      for (String sql : List.of(CHECKS.get(0), CHECKS.get(1), CHECKS.get(3))) {
        assertThat(rows(statement.executeQuery(sql))).containsExactly("0");
        assertThat(leases()).as(sql).isEmpty();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT sum(1 / v) FROM a",
        "SELECT k FROM a WHERE 1 / v > 0",
        "SELECT count(*) FROM a JOIN b ON a.k = 1 / b.v"
      })
  void anExpressionThatFailsLeavesNoScanOpen(String sql) throws IOException, SQLException {
    try (Connection calcite = CalciteFixture.connect(Way.COPPICE_DRIVER, closedTables(), "UTC")) {
      assertThatThrownBy(() -> rows(calcite, sql)).hasStackTraceContaining("zero");
      assertThat(leases()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a.k = b.k", "a.k >= b.k AND a.k + b.k <> 1"})
  void aContextThatIsUsedAgainSeesNewRows(String condition) throws IOException, SQLException {
    try (CalciteFixture db = new CalciteFixture(directory);
        Connection calcite = db.connect(Way.CALCITE_DRIVER)) {
      createTables(db);
      AtomicReference<RelRoot> plan = new AtomicReference<>();
      Consumer<RelRoot> note = plan::set;
      Hook.Closeable noting = Hook.PLAN_BEFORE_IMPLEMENTATION.addThread(note);
      try (noting) {
        calcite.prepareStatement("SELECT a.k FROM a JOIN b ON " + condition).close();
      }
      Map<String, Object> values = new HashMap<>();
      Bindable<?> bound =
          EnumerableInterpretable.toBindable(
              values, null, (EnumerableRel) plan.get().rel, EnumerableRel.Prefer.ARRAY);
      DataContext context = DataContexts.of(values);
      assertThat(bound.bind(context).count()).isOne();
      transfer(new Session(db.engine), 1);
      assertThat(bound.bind(context).count()).isEqualTo(2);
      StatementScans.release(context);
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
