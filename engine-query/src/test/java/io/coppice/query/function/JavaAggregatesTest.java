package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.function.JavaFunction;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LongSummaryStatistics;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Aggregate functions that a program registers. */
class JavaAggregatesTest {
  /** Its name begins as those do that count NULL differently. */
  private static final JavaFunction TOTAL =
      JavaFunction.aggregate(
          "countUp",
          LongSummaryStatistics::new,
          (LongSummaryStatistics sum, Long n) -> sum.accept(n),
          LongSummaryStatistics::combine,
          LongSummaryStatistics::getSum);

  @TempDir Path directory;
  private JavaWorld db;

  @BeforeEach
  void open() {
    db = new JavaWorld(directory.resolve("data"));
  }

  @AfterEach
  void close() {
    db.close();
  }

  /** In each, {@code @} stands for the function. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "SELECT @(v), @(n), @(NULL), @(3) FROM t",
        "SELECT @(v), @(n), toTypeName(@(n)) FROM t WHERE k < 0",
        "SELECT k % 7 AS g, @(v), @(n), @(low) FROM t GROUP BY g WITH TOTALS ORDER BY g",
        "SELECT k % 3 AS g, k % 2 AS h, @(v) FROM t GROUP BY CUBE(g, h) ORDER BY ALL",
        "SELECT sum(cityHash64(*)) FROM (SELECT k, @(v), @(n) FROM t GROUP BY k)",
        "SELECT sum(cityHash64(*)) FROM (SELECT k, @(v) FROM t GROUP BY k) SETTINGS"
            + " max_bytes_before_external_group_by = 100000",
        "SELECT @If(v, k > 5), @If(n, k < 0), @Distinct(v), @Array([v, 1]), @OrNull(v),"
            + " @ForEach([v, k]), @Map(map(k % 2, v)) FROM t",
        "SELECT sum(cityHash64(*)) FROM (SELECT @(v) OVER (PARTITION BY k % 5 ORDER BY id), @(n)"
            + " OVER (ORDER BY id ROWS BETWEEN 3 PRECEDING AND 1 FOLLOWING) FROM t WHERE k < 500)",
        "SELECT k % 4 AS g, @(v) FROM cluster(twice, default, t) GROUP BY g HAVING @(low) > 0 ORDER"
            + " BY g",
        "SELECT arrayReduce('@', [1, 2, 3])",
        "SELECT @(a.v) FROM t AS a JOIN t AS b ON a.id = b.k"
      })
  void itGivesWhatTheBuiltInFunctionGives(String query) throws IOException {
    db.register(TOTAL);
    db.run("CREATE TABLE t (id Int64, k Int64, v Int64, n Nullable(Int64), low Int64) ORDER BY id");
    for (int part = 0; part < 3; part++) {
      db.run(
          "INSERT INTO t SELECT number, intHash32(number) % 30000, number % 1001 - 500, if(number %"
              + " 7 = 0, NULL, number), number % 3 FROM numbers("
              + part * 40_000
              + ", 40000)");
    }
    db.answers(query.replace("@", "countUp"), db.tsv(query.replace("@", "sum")));
  }

  @Test
  void statesAreMergedInTheOrderOfTheirRows() throws IOException {
    db.register(
        JavaFunction.aggregate(
            "listed",
            StringBuilder::new,
            (StringBuilder all, String text, Integer times) -> all.append(text.repeat(times)),
            StringBuilder::append,
            StringBuilder::toString));
    db.answers(
        "SELECT listed(toString(number), 1) = arrayStringConcat(range(300000)) FROM"
            + " numbers(300000)",
        "1");
  }

  @Test
  void statesCountInTheLimitOfMemoryAndCannotBeStored() throws IOException {
    db.register(TOTAL.withStateBytes(1 << 20));
    db.refuses(
        ErrorCode.MEMORY_LIMIT_EXCEEDED,
        "SELECT countUp(number) FROM numbers(100000) GROUP BY number SETTINGS max_memory_usage ="
            + " 50000000, max_bytes_ratio_before_external_group_by = 0");
    db.refuses(ErrorCode.NOT_IMPLEMENTED, "SELECT countUpState(1)");
    db.refuses(
        ErrorCode.NOT_IMPLEMENTED,
        "CREATE TABLE t (k Int8, PROJECTION p (SELECT countUp(k))) ORDER BY k");
    db.refuses(ErrorCode.AGGREGATE_FUNCTION_DOESNT_ALLOW_PARAMETERS, "SELECT countUp(1)(1)");
    db.refuses(ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT, "SELECT countUp('a')");
    db.refuses(ErrorCode.ILLEGAL_AGGREGATION, "SELECT 1 WHERE countUp(1) = 1");
  }

  @Test
  void aFailureOfEachStepIsTheErrorOfTheStatement() {
    for (int failing = 0; failing < 4; failing++) {
      int which = failing;
      IntConsumer step =
          number -> {
            if (number == which) {
              throw new IllegalStateException("step " + number);
            }
          };
      db.register(
          JavaFunction.aggregate(
              "fragile",
              () -> {
                step.accept(0);
                return new int[1];
              },
              (int[] state, Long n) -> step.accept(1),
              (into, from) -> step.accept(2),
              state -> {
                step.accept(3);
                return 0;
              }));
      assertThat(
              db.refuses(
                  ErrorCode.UDF_EXECUTION_FAILED,
                  "SELECT fragile(number) FROM numbers(300000) GROUP BY number % 2 WITH TOTALS"))
          .hasMessageContainingAll("fragile", "step " + which);
      db.unregister();
    }
  }

  @Test
  void noNameMeansTwoFunctions() {
    db.register(JavaFunction.of("countUpIf", () -> 1));
    assertThatThrownBy(TOTAL::register).hasMessageContaining("countUpIf already exists");
    db.unregister();
    db.register(TOTAL);
    assertThatThrownBy(() -> db.register(JavaFunction.of("countUpIf", () -> 1)))
        .hasMessageContaining("already exists");
  }

  /** Regression: the error blamed its argument for not being in GROUP BY. */
  @Test
  void aFunctionThatIsNotRegisteredIsNamedInTheError() {
    String query = "SELECT 1 + %s(number) FROM numbers(4) GROUP BY number %% 2";
    assertThat(db.refuses(ErrorCode.UNKNOWN_FUNCTION, query.formatted("not_there")))
        .hasMessageContaining("not_there");
    db.refuses(ErrorCode.NOT_AN_AGGREGATE, query.formatted("abs"));
  }
}
