package io.coppice.query.analyze;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** IN with a subquery that gives too many values for a list of constants. */
class LargeSetTest {
  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String tsv(String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), sql);
  }

  /** The left sides are of n = 0 to 299, the members of n = 0, 3, 6 and on. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          n                                   | n                                   | 100 | 200
          toUInt8(n)                          | n + 256                             | 0   | 300
          -toInt64(n) - 1                     | bitNot(n)                           | 0   | 300
          bitNot(n)                           | -toInt64(n) - 1                     | 0   | 300
          -toInt16(n)                         | -toInt64(n)                         | 100 | 200
          n                                   | n / 2                               | 100 | 200
          n / 2                               | n                                   | 50  | 250
          -toFloat64(n)                       | -toFloat32(n)                       | 100 | 200
          toDecimal64(n, 2)                   | toDecimal32(n, 1)                   | 100 | 200
          toInt256(n)                         | toInt256(n)                         | 100 | 200
          toInt128(n)                         | n                                   | 100 | 200
          toString(n)                         | toString(n)                         | 100 | 200
          CAST(n, 'LowCardinality(String)')   | toNullable(toString(n))             | 100 | 200
          n                                   | toString(n)                         | 100 | 200
          toDate(n)                           | toDate(n)                           | 100 | 200
          toDateTime(n, 'Asia/Tokyo')         | toDateTime(n, 'UTC')                | 100 | 200
          nullIf(n, 3)                        | nullIf(n, 6)                        | 98  | 201
          [n, 1]                              | [n, 1]                              | 100 | 200
          (n, toString(n))                    | n, toString(n)                      | 100 | 200
          (toUInt16(n), 'a')                  | (toUInt16(n), 'a')                  | 100 | 200
          (toInt32(n), 1)                     | n, 1                                | 100 | 200
          (nullIf(n, 3), 1)                   | nullIf(n, 6), 1                     | 98  | 202
          """)
  @Tag("slow")
  void membersAreComparedByValueAcrossTypes(String left, String member, int in, int notIn)
      throws IOException {
    for (int members : new int[] {200, 6000, 6001}) {
      // The last set is on disk, but for its first ten members.
      tsv(
          members == 6001
              ? "SET max_bytes_before_external_join = 1, max_block_size = 10"
              : "SELECT 1");
      String set =
          "(SELECT %s FROM (SELECT number * 3 AS n FROM numbers(%s)))".formatted(member, members);
      assertThat(
              tsv(
                  "SELECT countIf(%1$s IN %2$s), countIf(%1$s NOT IN %2$s)".formatted(left, set)
                      + " FROM (SELECT number AS n FROM numbers(300))"))
          .as("%d members", members)
          .isEqualTo(in + "\t" + notIn);
      // A scan tests a column where it lies, by another path than an expression.
      tsv(
          "CREATE OR REPLACE TABLE t ENGINE = MergeTree ORDER BY tuple() AS SELECT "
              + left
              + " AS x FROM (SELECT number AS n FROM numbers(300))");
      assertThat(tsv("SELECT count() FROM t WHERE x IN " + set)).isEqualTo(Integer.toString(in));
      assertThat(tsv("SELECT count() FROM t WHERE x NOT IN " + set))
          .isEqualTo(Integer.toString(notIn));
    }
  }

  @Test
  void twoSetsInOneExpressionAreToldApart() throws IOException {
    assertThat(
            tsv(
                "SELECT countIf(number IN (SELECT number * 2 FROM numbers(9000))),"
                    + " countIf(number IN (SELECT number * 3 FROM numbers(9000))),"
                    + " 4 IN (SELECT number * 2 FROM numbers(9000)) FROM numbers(60)"))
        .isEqualTo("30\t20\t1");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          UInt64   | bitNot(n)                         | 30000
          Int64    | toInt64(n) - 100000               | 30000
          DateTime | toDateTime(n)                     | 30000
          String   | leftPad(toString(n), 6, '0')      | 120000
          """)
  void thePrimaryIndexSkipsGranulesOutsideTheRangesOfTheSet(String type, String key, long mostRead)
      throws IOException {
    tsv(
        "CREATE TABLE t (k %s, v Int8) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 128"
            .formatted(type));
    tsv("INSERT INTO t SELECT %s, 1 FROM (SELECT number AS n FROM numbers(200000))".formatted(key));
    String set =
        "(SELECT %s FROM (SELECT number * 2 + 50000 * (1 + 2 * (number %% 2)) AS n FROM numbers(5000)))"
            .formatted(key);

    assertThat(tsv("SELECT sum(v) FROM t WHERE k IN " + set)).isEqualTo("5000");
    assertThat(session.read().rows()).isLessThan(mostRead);
    assertThat(tsv("SELECT count() FROM t WHERE k IN " + set)).isEqualTo("5000");
    assertThat(tsv("SELECT count() FROM t WHERE k NOT IN " + set)).isEqualTo("195000");
    assertThat(tsv("SELECT count() FROM t WHERE NOT (k NOT IN " + set + ")")).isEqualTo("5000");
    assertThat(tsv("EXPLAIN indexes = 1 SELECT v FROM t WHERE k IN " + set))
        .contains("(k in 5000-element set)");
  }
}
