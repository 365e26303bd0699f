package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.duty.Cancellation;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An aggregation reads its rows once, whenever its groups turn out to be many. */
class LateGroupsTest {
  private static final int ROWS = 3_000_000;

  /** The first rows have few groups, and so have those between two stretches of many. */
  private static final String KEY =
      "if(n < 600000 OR n BETWEEN 1500000 AND 2100000, n % 7, n % 170000)";

  @TempDir static Path directory;
  private static Engine engine;

  @BeforeAll
  static void load() throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withThreads(4)
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0));
    new Session(engine)
        .execute(
            "CREATE TABLE t ENGINE = MergeTree ORDER BY n AS SELECT toUInt32(number) AS n FROM numbers("
                + ROWS
                + ")")
        .close();
  }

  @AfterAll
  static void close() {
    engine.close();
  }

  private static String text(String sql) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), sql);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(ints = {0, 30_000_000, 2_000_000})
  void eachGroupGetsItsRowsInTheirOrder(int spillBytes) throws IOException {
    assertThat(
            text(
                ("SELECT count(), sum(c), countIf(a = low AND z = high) FROM (SELECT count() AS c, any(n) AS a,"
                        + " anyLast(n) AS z, min(n) AS low, max(n) AS high FROM t GROUP BY %s)"
                        + " SETTINGS max_bytes_before_external_group_by = %s")
                    .formatted(KEY, spillBytes)))
        .isEqualTo("170000\t" + ROWS + "\t170000");
  }

  @Test
  @Tag("extended")
  void floatSumsAndTheOrderOfGroupsDoNotDependOnThreads() throws IOException {
    String sql =
        "SELECT cityHash64(groupArray(s)) FROM (SELECT sum(1 / (n + 1)) AS s FROM t GROUP BY "
            + KEY
            + ") SETTINGS max_threads = ";
    assertThat(text(sql + 4)).isEqualTo(text(sql + 1));
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"", " WITH ROLLUP"})
  void theTableIsReadOnce(String subtotals) throws IOException {
    assertThat(text("EXPLAIN ANALYZE SELECT count() FROM t GROUP BY " + KEY + subtotals).lines())
        .filteredOn(line -> line.contains("Read:"))
        .hasSize(2)
        .allMatch(line -> line.contains(" " + ROWS + " rows"));
  }

  @Test
  @Tag("extended")
  void subtotalsCountEachRowOnceForEachSet() throws IOException {
    assertThat(
            text(
                "SELECT count(), sum(c), max(c) FROM (SELECT count() AS c FROM t GROUP BY "
                    + KEY
                    + " WITH ROLLUP)"))
        .isEqualTo("170001\t" + 2 * ROWS + "\t" + ROWS);
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          max(repeat('abc', 999 + n % 2))    | 4000    | CUBE(n, n % 5, n % 7, n % 11) | 100 | 32576
          sumResample(0, 500, 1)(n, n % 200) | 70000   | n                             | 100 | 70000
          any(toString(n))                   | 2000000 | if(n < 500000, 1, n)          | 30  | 1500001
          """)
  void statesThatCannotSpillLeaveRoomForThePartitions(
      String call, int rows, String keys, int megabytes, String groups) throws IOException {
    assertThat(
            text(
                ("SELECT countIf(notEmpty(v)) FROM (SELECT %s AS v FROM t WHERE n < %s GROUP BY %s)"
                        + " SETTINGS max_memory_usage = %s000000")
                    .formatted(call, rows, keys, megabytes)))
        .isEqualTo(groups);
  }

  @Test
  @Tag("extended")
  void memoryFollowsTheGroupsAndNotTheInput() throws IOException {
    assertThat(peakMebibytes(ROWS)).isLessThan(1.3 * peakMebibytes(ROWS / 3));
  }

  /** The rows take 92 MiB, and their states would take twice as much. */
  @Test
  @Tag("extended")
  void rowsWaitWhileTheyAreSmallerThanTheirStates() throws IOException {
    assertThat(peakMebibytes("numbers(12000000) GROUP BY cityHash64(number % 3000000)"))
        .isLessThan(130);
  }

  private static double peakMebibytes(int rows) throws IOException {
    return peakMebibytes(
        "t WHERE n < " + rows + " GROUP BY concat(repeat('-', 80), toString(n % 50000))");
  }

  private static double peakMebibytes(String groupedRows) throws IOException {
    String plan =
        text(
            "EXPLAIN ANALYZE SELECT count() FROM "
                + groupedRows
                + " SETTINGS max_threads = 1, max_bytes_ratio_before_external_group_by = 0");
    return Double.parseDouble(plan.replaceAll("(?s).*Peak memory: ([\\d.]+) MiB.*", "$1"));
  }

  @Test
  @SuppressWarnings("deprecation") // programs of earlier releases call it
  void theFormerWayForwards() throws IOException {
    ReadProgress read = new ReadProgress(new Cancellation(), () -> {});
    TypedExpression key =
        ExpressionCompiler.of(Map.of("n", PlainType.UINT32)).compile(Parser.expression("n % 10"));
    try (RunStates states =
            RunStates.of(
                    sinks ->
                        Optional.of(engine.table("t").scan().openRuns(sinks, engine.allocator())),
                    () -> new GroupStates(List.of(key), List.of(), engine.allocator()),
                    read)
                .orElseThrow();
        GroupStates groups = states.take()) {
      assertThat(groups.count()).isEqualTo(10);
      assertThat(read.rows()).isEqualTo(ROWS);
    }
  }
}
