package io.coppice.calcite;

import static io.coppice.calcite.CalciteFixture.plan;
import static io.coppice.calcite.CalciteFixture.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.calcite.CalciteFixture.Way;
import io.coppice.engine.scan.ScanCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.RelRoot;
import org.apache.calcite.runtime.Hook;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PushdownTest {
  private static final String SCAN = "CoppiceScan(table=[[db, t]], ";

  @TempDir static Path directory;
  private static CalciteFixture db;

  @BeforeAll
  static void fill() throws IOException {
    db = new CalciteFixture(directory);
    db.coppice(
        "CREATE TABLE t (k Int32, a Int32, b String, c Float64) ENGINE = ReplacingMergeTree ORDER BY k SETTINGS index_granularity = 10",
        "INSERT INTO t SELECT number * 2 + 1 AS n, n % 10, concat('b', toString(n)), n / 2 FROM numbers(500)",
        "INSERT INTO t SELECT number * 2 AS n, n % 10, concat('b', toString(n)), n / 2 FROM numbers(500)");
  }

  @AfterAll
  static void close() {
    db.close();
  }

  /** Counts the scans that read rows: each takes one allocator. */
  private record Counting(Database database, AtomicInteger reads) implements Database {
    @Override
    public ScanCatalog catalog() {
      return database.catalog();
    }

    @Override
    public String name() {
      return database.name();
    }

    @Override
    public BufferAllocator newAllocator(boolean mayLinger) {
      reads.incrementAndGet();
      return database.newAllocator(mayLinger);
    }

    @Override
    public long write(String table, Writing writing) throws IOException {
      return database.write(table, writing);
    }
  }

  /** Covers CALCITE-5019 (a table scanned twice) and CALCITE-3758 (a wrong column mapping). */
  @ParameterizedTest
  @EnumSource
  void aQueryScansOnceAndMayFilterOnColumnsThatItDoesNotSelect(Way way) throws SQLException {
    AtomicInteger reads = new AtomicInteger();
    CoppiceSchema schema =
        new CoppiceSchema(
            new Counting(new EngineDatabase(db.engine, "default"), reads), SchemaOptions.DEFAULT);
    try (Connection calcite = CalciteFixture.connect(way, schema, "UTC")) {
      String exact = "SELECT b, k FROM t WHERE a = 3 AND k < 10";
      assertThat(plan(calcite, exact))
          .isEqualTo(SCAN + "columns=[[b, k]], filters=[[k < 10, a = 3]])");
      assertThat(rows(calcite, exact)).containsExactly("b3|3");
      assertThat(reads).hasValue(1);
      String mixed = "SELECT b, b FROM t WHERE MOD(a, 7) = 6 AND c < 5e0";
      assertThat(plan(calcite, mixed)).contains("columns=[[a, b, c]], pruning=[[c < 5.0]]", "MOD");
      assertThat(rows(calcite, mixed)).containsExactly("b6|b6");
      assertThat(reads).hasValue(2);
      assertThat(rows(calcite, "SELECT count(*) FROM t")).containsExactly("1000");
      assertThat(reads).hasValue(2);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aProjectionWithExpressionsReadsOnlyTheirColumns(Way way) throws SQLException {
    try (Connection calcite = db.connect(way)) {
      String sql = "SELECT upper(b), a * 2 + 1 FROM t WHERE k = 17";
      assertThat(plan(calcite, sql)).endsWith(SCAN + "columns=[[a, b]], filters=[[k = 17]])");
      assertThat(rows(calcite, sql)).containsExactly("B17|15");
      assertThat(rows(calcite, "SELECT 'x' FROM t WHERE k < 2")).containsExactly("x", "x");
      assertThat(
              rows(
                  calcite,
                  "SELECT (SELECT max(u.k) FROM t u WHERE u.a = t.a) FROM t WHERE b = 'b17'"))
          .containsExactly("997");
    }
  }

  @ParameterizedTest
  @EnumSource
  void limitsAndCountsGoIntoTheScan(Way way) throws SQLException {
    try (Connection calcite = db.connect(way)) {
      assertThat(plan(calcite, "SELECT b FROM t LIMIT 3"))
          .isEqualTo(SCAN + "columns=[[b]], limit=[3])");
      assertThat(rows(calcite, "SELECT b FROM t LIMIT 3")).hasSize(3);
      assertThat(plan(calcite, "SELECT count(*) FROM t")).isEqualTo(SCAN + "count=[true])");
      String some = "SELECT count(*) FROM t WHERE a IN (1, 2)";
      assertThat(plan(calcite, some)).isEqualTo(SCAN + "filters=[[a IN (1, 2)]], count=[true])");
      assertThat(rows(calcite, some)).containsExactly("200");
      assertThat(rows(calcite, "SELECT count(*) FROM (SELECT * FROM t LIMIT 7) WHERE k >= 0"))
          .containsExactly("7");
      // A condition that Calcite applies must see all rows.
      assertThat(rows(calcite, "SELECT k FROM t WHERE MOD(k, 400) = 0 LIMIT 3")).hasSize(3);
      assertThat(rows(calcite, "SELECT count(*) FROM t WHERE c <= 1e0")).containsExactly("3");
    }
  }

  @ParameterizedTest
  @EnumSource
  void thePlannerUsesTheOrderOfTheKeyAcrossParts(Way way) throws SQLException {
    try (Connection calcite = db.connect(way)) {
      String all = "SELECT k FROM t ORDER BY k";
      assertThat(plan(calcite, all)).isEqualTo(SCAN + "columns=[[k]], sorted=[true])");
      assertThat(rows(calcite, all))
          .isEqualTo(IntStream.range(0, 1000).mapToObj(String::valueOf).toList());
      String page = "SELECT b, k FROM t ORDER BY k LIMIT 2 OFFSET 5";
      assertThat(plan(calcite, page)).contains("sorted=[true], limit=[7]").doesNotContain("Sort");
      assertThat(rows(calcite, page)).containsExactly("b5|5", "b6|6");
      assertThat(rows(calcite, "SELECT b FROM t ORDER BY k LIMIT 2")).containsExactly("b0", "b1");
      assertThat(rows(calcite, "SELECT k FROM t ORDER BY k DESC LIMIT 2"))
          .containsExactly("999", "998");
      assertThat(rows(calcite, "SELECT k FROM t ORDER BY a, k LIMIT 2")).containsExactly("0", "10");
      assertThat(rows(calcite, "SELECT count(*), sum(x.a) FROM t x JOIN t y ON x.k = y.k"))
          .containsExactly("1000|4500");
    }
  }

  @Test
  void thePlannerIsToldTheRowsThatPruningLeaves() throws SQLException {
    try (Connection calcite = db.connect(Way.CALCITE_DRIVER)) {
      String explain = "EXPLAIN PLAN INCLUDING ALL ATTRIBUTES FOR SELECT * FROM t";
      assertThat(rows(calcite, explain).get(0)).contains("rowcount = 1000.0");
      assertThat(rows(calcite, explain + " WHERE k < 15").get(0)).contains("rowcount = 20.0");
    }
  }

  @ParameterizedTest
  @EnumSource
  void parametersPruneAtEachExecution(Way way) throws SQLException {
    String sql = "SELECT b FROM t WHERE k = ? OR b = ?";
    try (Connection calcite = db.connect(way);
        PreparedStatement select = calcite.prepareStatement(sql)) {
      for (int k : new int[] {5, 998}) {
        select.setInt(1, k);
        select.setString(2, k == 5 ? null : "b1");
        assertThat(rows(select.executeQuery()))
            .containsExactlyInAnyOrderElementsOf(k == 5 ? List.of("b5") : List.of("b1", "b998"));
      }
      List<String> plans = new ArrayList<>();
      Consumer<RelRoot> record = root -> plans.add(RelOptUtil.toString(root.rel));
      try (Hook.Closeable hook = Hook.PLAN_BEFORE_IMPLEMENTATION.addThread(record)) {
        calcite.prepareStatement(sql).close();
      }
      assertThat(plans).singleElement().asString().contains("pruning=[[(k = '?0' OR b = '?1')]]");
    }
  }

  @Test
  void aPlanThatIsOnlyAScanGeneratesNoCode() throws SQLException {
    List<String> generated = new ArrayList<>();
    Consumer<String> record = generated::add;
    try (Connection calcite = db.connect(Way.COPPICE_DRIVER);
        Hook.Closeable hook = Hook.JAVA_PLAN.addThread(record)) {
      assertThat(rows(calcite, "SELECT b, a FROM t WHERE k = 17")).containsExactly("b17|7");
      assertThat(rows(calcite, "SELECT k FROM t ORDER BY k LIMIT 1")).containsExactly("0");
      assertThat(rows(calcite, "SELECT count(*) FROM t")).containsExactly("1000");
      assertThat(generated).isEmpty();
      assertThat(rows(calcite, "SELECT a + 1 FROM t WHERE k = 17")).containsExactly("8");
      assertThat(generated).hasSize(1);
    }
  }

  /** Other versions of Janino have miscompiled Calcite's code, so the two change only together. */
  @Test
  void theCompilerIsTheOneThatThisCalciteWasBuiltWith() throws Exception {
    Path calcite = jarOf(RelNode.class);
    String pom = Files.readString(Path.of(calcite.toString().replaceFirst("jar$", "pom")));
    Matcher janino =
        Pattern.compile("<artifactId>janino</artifactId>\\s*<version>(.*?)<").matcher(pom);
    assertThat(janino.find()).isTrue();
    for (String name :
        List.of("org.codehaus.janino.Scanner", "org.codehaus.commons.compiler.Location")) {
      assertThat(jarOf(Class.forName(name)).toString()).endsWith("-" + janino.group(1) + ".jar");
    }
  }

  private static Path jarOf(Class<?> type) throws Exception {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  @ParameterizedTest
  @EnumSource
  void aResultThatIsAbandonedOrCancelledReleasesItsMemory(Way way) throws SQLException {
    BufferAllocator parent =
        way == Way.COPPICE_DRIVER ? db.engine.allocator() : db.engine.lingeringAllocator();
    try (Connection calcite = db.connect(way)) {
      try (Statement statement = calcite.createStatement()) {
        ResultSet result = statement.executeQuery("SELECT * FROM t");
        assertThat(result.next()).isTrue();
        assertThat(parent.getChildAllocators()).isNotEmpty();
        statement.cancel();
        assertThatThrownBy(result::next).hasMessageContaining("cancel");
      }
      assertThat(rows(calcite, "SELECT x.k + 1 FROM t x JOIN t y ON x.a = y.a LIMIT 1")).hasSize(1);
      assertThat(parent.getChildAllocators()).isEmpty();
    }
  }

  /** Regression: the close failed, unless the garbage collector had found the statement by then. */
  @ParameterizedTest
  @EnumSource
  void theEngineClosesAfterAFailedExpression(Way way, @TempDir Path own) throws Exception {
    CalciteFixture other = new CalciteFixture(own);
    other.coppice(
        "CREATE TABLE t (k Int32) ENGINE = MergeTree ORDER BY k", "INSERT INTO t VALUES (0), (1)");
    try (Connection calcite = other.connect(way);
        Statement statement = calcite.createStatement()) {
      String sql = "SELECT x.k FROM t x JOIN t y ON 1 / x.k = y.k";
      assertThatThrownBy(() -> rows(statement.executeQuery(sql)))
          .hasStackTraceContaining("by zero");
    }
    assertThatCode(other::close).doesNotThrowAnyException();
  }
}
