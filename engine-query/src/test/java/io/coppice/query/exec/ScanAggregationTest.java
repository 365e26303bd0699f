package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An aggregation over a scan has short cuts that one over other rows has not. Both agree. */
class ScanAggregationTest {
  /** The same rows without dictionaries, one batch after another. */
  private static final String PLAIN =
      "(SELECT id, CAST(a AS String) AS a, CAST(b AS Nullable(String)) AS b, CAST(n AS UInt16) AS n, i, u, d, f FROM t LIMIT 1000000)";

  private final Random random = new Random(Seeds.seed());
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(2));
  private final Session session = new Session(engine);

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** A Wide part with several dictionaries, a Compact part, and a part that lacks a column. */
  private void fill() throws IOException {
    sql(
        "CREATE TABLE t (id UInt32, a LowCardinality(String), n LowCardinality(UInt16), i Int8, u UInt64, d Decimal(9, 2), f Float64) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 700, min_rows_for_wide_part = 20000, min_bytes_for_wide_part = 0, max_compress_block_size = 5003, min_compress_block_size = 100 SETTINGS allow_suspicious_low_cardinality_types = 1");
    String values =
        "number, toString(if(number < 12000, number, intDiv(number, 900) % 5)), number % 9 + 1, toInt8(h), h, toDecimal32(toInt16(h), 2) / 7, if(h % 50 = 0, nan, toInt8(h) / 4)";
    String rows =
        " FROM (SELECT number, intHash64(number + "
            + random.nextInt(1000)
            + ") AS h FROM numbers(%s, %s))";
    sql("INSERT INTO t SELECT " + values + rows.formatted(70_000, 1000));
    sql("ALTER TABLE t ADD COLUMN b LowCardinality(Nullable(String))");
    values += ", nullIf(toString(h % 4), '0')";
    sql("INSERT INTO t SELECT " + values + rows.formatted(0, 50_000));
    sql("INSERT INTO t SELECT " + values + rows.formatted(50_000, 5000));
  }

  private void compare(String query) throws IOException {
    assertThat(sql(query.formatted("t")).lines().sorted().toList())
        .as(query)
        .isEqualTo(sql(query.formatted(PLAIN)).lines().sorted().toList());
  }

  @Test
  @Tag("extended")
  void functionsOfDictionariesAreThoseOfTheRows() throws IOException {
    fill();
    for (String where :
        List.of(
                "",
                "WHERE a != '3' AND b != '1'",
                "WHERE id % 97 != 0",
                "WHERE id > 11000 AND i > 100")
            .stream()
            .map(one -> one.replace("%", "%%"))
            .toList()) {
      compare("SELECT a, b, count(), sum(d) FROM %s " + where + " GROUP BY a, b");
      compare(
          "SELECT length(a), upper(b), countIf(a = '2'), max(a), sum(if(b = '2' AND i > 0, d, 1)), uniqExact(concat(a, b)) FROM %s "
              + where
              + " GROUP BY 1, 2");
      // Each dictionary has a 0, which no row has.
      compare("SELECT intDiv(20, n), sum(intDiv(100, n) + i) FROM %s " + where + " GROUP BY 1");
    }
  }

  @Test
  void subtotalsOfTheFinestGroupsAreThoseOfTheRows() throws IOException {
    fill();
    String calls =
        "count(), sum(d), max(a), avg(i), uniqExact(i), uniq(u), minIf(u, i > 0), quantileExact(i)";
    compare(
        "SELECT b, n, i > 0, grouping(b, n), " + calls + " FROM %s GROUP BY ROLLUP(b, n, i > 0)");
    compare(
        "SELECT b, n, " + calls + " FROM %s GROUP BY CUBE(b, n) SETTINGS group_by_use_nulls = 1");
    compare(
        "SELECT b, n, "
            + calls
            + " FROM %s WHERE i > 0 GROUP BY GROUPING SETS ((b), (n), (), (n))");
    compare("SELECT b, " + calls + " FROM %s WHERE i > 200 GROUP BY GROUPING SETS ((b), ())");
    compare("SELECT b, anyLast(id), cityHash64(groupArray(id)) FROM %s GROUP BY ROLLUP(b, n)");
    // These finest groups are too many.
    compare(
        "SELECT count(), sum(c * id) FROM (SELECT id, b, count() AS c FROM %s GROUP BY CUBE(id, b)) SETTINGS max_bytes_before_external_group_by = 4000000");
  }

  @Test
  @Tag("extended")
  void theGroupsOfKnownCodesAreThoseOfTheirValues() throws IOException {
    sql(
        "CREATE TABLE t (id UInt32, a LowCardinality(String), b LowCardinality(String)) ENGINE = MergeTree ORDER BY id SETTINGS min_bytes_for_wide_part = 0");
    sql(
        "INSERT INTO t SELECT number, toString(number % 3), toString(if(number = 400000, 9, number % 5)) FROM numbers(450000)");
    sql(
        "INSERT INTO t SELECT number, toString(5 - number % 4), toString(number % 7) FROM numbers(100000)");
    assertThat(sql("SELECT a, b, count(), sum(id) FROM t GROUP BY a, b"))
        .isEqualTo(
            sql(
                "SELECT a, b, count(), sum(id) FROM (SELECT * FROM t LIMIT 1000000) GROUP BY a, b"));
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"Int8", "UInt8", "UInt32", "Int64", "UInt64", "String"})
  void aLongListSkipsTheGranulesThatItsMembersSkip(String type) throws IOException {
    sql(
        "CREATE TABLE t (g UInt8, k %s, v UInt32) ENGINE = MergeTree ORDER BY (g, k, v) SETTINGS index_granularity = 7"
            .formatted(type));
    sql(
        "INSERT INTO t SELECT number %% 3, CAST(toInt64(intHash32(number) %% 90) - 45 AS %s), number FROM numbers(2000)"
            .formatted(type));
    for (int i = 0; i < 4; i++) {
      List<String> members =
          new ArrayList<>(
              sql("SELECT k FROM t ORDER BY intHash32(v + %s) LIMIT 9"
                      .formatted(random.nextInt(1000)))
                  .lines()
                  .toList());
      members.addAll(List.of("-1", "0", "300", "18446744073709551615"));
      members.replaceAll(member -> type.equals("String") ? "'" + member + "'" : member);
      for (String not : List.of("", "NOT ")) {
        String query =
            "SELECT count(), sum(v) FROM t WHERE "
                + not
                + "(k IN (%s)) SETTINGS use_query_condition_cache = 0";
        String expected =
            sql(
                query.formatted(
                    String.join(", ", members.subList(0, 6))
                        + ") OR k IN ("
                        + String.join(", ", members.subList(6, 13))));
        long rowsRead = session.read().rows();
        assertThat(sql(query.formatted(String.join(", ", members))))
            .isEqualTo(expected)
            .isEqualTo(
                sql(
                    "SELECT count(), sum(v) FROM (SELECT * FROM t LIMIT 9999) WHERE %s(k IN (%s))"
                        .formatted(not, String.join(", ", members))));
        sql(query.formatted(String.join(", ", members)));
        assertThat(session.read().rows()).isLessThanOrEqualTo(rowsRead).isLessThan(2000);
      }
    }
  }

  @Test
  @Tag("extended")
  void twoBoundsOfAColumnKeepWhatEachKeeps() throws IOException {
    fill();
    for (int i = 0; i < 60; i++) {
      String column = pick("i", "u", "d", "f", "n");
      List<String> conditions = new ArrayList<>();
      for (int bound = 2 + random.nextInt(2); bound > 0; bound--) {
        String value =
            column.equals("u")
                ? pick(
                    "0",
                    "5",
                    "9223372036854775807",
                    "9223372036854775808",
                    "12000000000000000000",
                    "18446744073709551615")
                : pick("-128", "-3", "0", "4", "20", "127");
        conditions.add(column + " " + pick("<", "<=", ">", ">=", "!=", "=") + " " + value);
      }
      String all = String.join(" AND ", conditions);
      assertThat(sql("SELECT count(), sum(id) FROM t WHERE " + all))
          .as(all)
          .isEqualTo(sql("SELECT countIf(%1$s), sumIf(id, %1$s) FROM t".formatted(all)));
    }
  }
}
