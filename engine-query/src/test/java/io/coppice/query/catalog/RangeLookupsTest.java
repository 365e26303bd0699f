package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A range dictionary against a search of all ranges, at size, and under a time limit. */
class RangeLookupsTest {
  private final Random random = new Random(Seeds.seed());
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withThreads(1).withBackgroundThreads(0));

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  private String bound() {
    return random.nextInt(12) == 0 ? "NULL" : String.valueOf(random.nextInt(41) - 20);
  }

  @ParameterizedTest
  @CsvSource({"min, ASC", "max, DESC"})
  void aPointFindsTheFirstRangeThatHoldsIt(String strategy, String order) throws IOException {
    sql(
        "CREATE TABLE ranges (k UInt64, a Nullable(Int8), b Nullable(Int8), v UInt32) ENGINE = Memory");
    sql(
        IntStream.rangeClosed(1, 120)
            .mapToObj(v -> "(%s, %s, %s, %s)".formatted(random.nextInt(25), bound(), bound(), v))
            .collect(Collectors.joining(", ", "INSERT INTO ranges VALUES ", "")));
    sql(
        "CREATE DICTIONARY d (k UInt64, a Nullable(Int8), b Nullable(Int8), v UInt32) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'ranges')) LAYOUT(RANGE_HASHED(RANGE_LOOKUP_STRATEGY '%s')) RANGE(MIN a MAX b) LIFETIME(0)"
            .formatted(strategy));
    for (String point :
        List.of("n - 30", "n * 16 - 256", "n / 2 - 15", "toDecimal32(n, 1) / 2 - 15", "n * 1e30")) {
      String points =
          "(SELECT intDiv(number, 60) AS key, toInt64(number %% 60) AS n, %s AS p FROM numbers(1560))"
              .formatted(point);
      assertThat(
              sql(
                  "SELECT key, n, dictGet('d', 'v', key, p) AS v FROM %s WHERE v > 0 ORDER BY key, n"
                      .formatted(points)))
          .as(point)
          .isNotEmpty()
          .isEqualTo(
              sql(
                  "SELECT key, n, v FROM %s AS points JOIN ranges ON key = k WHERE ifNull(a <= p, 1) AND ifNull(p <= b, 1) ORDER BY key, n, ifNull(a, -999) %s, ifNull(b, 999) %2$s, v LIMIT 1 BY key, n"
                      .formatted(points, order)));
    }
  }

  /** A walk over the key's ranges for each lookup would take hours. */
  @Test
  @Tag("extended")
  void oneKeyMayHaveManyRanges() throws IOException {
    sql(
        "CREATE DICTIONARY d (k UInt64, a Int64, b Int64, v Int64) PRIMARY KEY k LAYOUT(RANGE_HASHED(RANGE_LOOKUP_STRATEGY 'max')) RANGE(MIN a MAX b) LIFETIME(0) SOURCE(CLICKHOUSE(QUERY 'SELECT 1 AS k, number * 10 AS a, 9000000 AS b, number AS v FROM numbers(300000)'))");
    assertThat(
            sql(
                "SELECT countIf(dictGet('d', 'v', 1, number * 10 + 3) = number) FROM numbers(300000)"))
        .isEqualTo("300000");
  }

  @Test
  void aLoadEndsWithItsStatementAndCountsAsNoFailure() throws IOException {
    sql(
        "CREATE DICTIONARY d (k UInt64, v UInt64) PRIMARY KEY k LAYOUT(HASHED()) LIFETIME(0) SOURCE(CLICKHOUSE(QUERY 'SELECT number AS k, k AS v FROM system.numbers WHERE cityHash64(number) = 1'))");
    assertThatThrownBy(() -> sql("SELECT dictHas('d', 1) SETTINGS max_execution_time = 0.05"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.TIMEOUT_EXCEEDED));
    assertThat(sql("SELECT error_count FROM system.dictionaries")).isEqualTo("0");
  }
}
