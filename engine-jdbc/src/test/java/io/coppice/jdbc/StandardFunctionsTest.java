package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a comparison of answers cannot show about the functions of {@code standard_sql}. */
class StandardFunctionsTest {
  private ComparedDatabase database;

  @BeforeEach
  void open() throws SQLException {
    database = ComparedDatabase.coppice();
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  @Test
  void aFunctionThatKeepsClickHousesMeaningWarnsEachTime() throws SQLException {
    for (Map.Entry<String, String> call :
        Map.of(
                "week(DATE '2021-01-03')", "ISO week",
                "dayofweek(DATE '2021-01-03')", "7 for Sunday",
                "regexp_replace('aa', 'a', 'b')", "each match",
                "rand()", "random()")
            .entrySet()) {
      try (PreparedStatement query =
          database.connection.prepareStatement("SELECT " + call.getKey())) {
        for (int run = 0; run < 4; run++) { // later runs use the kept translation
          query.executeQuery();
          assertThat(query.getWarnings().getMessage()).contains(call.getValue());
        }
      }
    }
    try (Statement statement = database.connection.createStatement()) {
      statement.executeQuery("SELECT now(), regexp_replace('aa', 'a', 'b', 'g'), week(today(), 3)");
      assertThat((Throwable) statement.getWarnings()).isNull();
    }
  }

  @Test
  void theDigitsOfADigestAreNotEncodedAgainInSilence() throws SQLException {
    try (Statement statement = database.connection.createStatement()) {
      statement.executeQuery("SELECT hex(MD5('a'))");
      assertThat(statement.getWarnings().getMessage()).contains("encodes them again");
      statement.executeQuery("SELECT hex(unhex(MD5('a'))), hex(lower('a'))");
      assertThat((Throwable) statement.getWarnings()).isNull();
    }
  }

  /** The zones of the session and the column are 25 hours apart. */
  @Test
  @Tag("extended")
  void aConditionOnTheDayOfAKeyUsesTheIndex() throws SQLException {
    database.setZone("Pacific/Pago_Pago");
    for (String type : List.of("TIMESTAMP", "TIMESTAMPTZ", "DateTime64(9, 'Pacific/Kiritimati')")) {
      database.runAll(
          List.of(
              "CREATE OR REPLACE TABLE t (at %s NOT NULL) ENGINE = MergeTree ORDER BY at SETTINGS index_granularity = 24"
                  .formatted(type),
              "INSERT INTO t SELECT TIMESTAMP '2024-01-01 00:00:00' + INTERVAL (number) HOUR FROM numbers(2400)"));
      for (String test :
          List.of(
              "date(at) = '2024-02-01'",
              "DATE '2024-01-03' >= CAST(at AS DATE)",
              "date(at) BETWEEN '2024-02-01' AND DATE '2024-02-01' + 1")) {
        assertThat(database.answer("SELECT count(*) FROM t WHERE " + test))
            .as("%s, %s", type, test)
            .isEqualTo(database.answer("SELECT count_if(" + test + ") FROM t"));
        assertThat(database.answer("EXPLAIN indexes = 1 SELECT at FROM t WHERE " + test))
            .containsPattern("Granules: \\d/100");
      }
    }
  }

  @Test
  void aKeyInTheStandardOrderServesARangeOfUuids() throws SQLException {
    database.runAll(
        List.of(
            "CREATE TABLE t (id UUID NOT NULL) ENGINE = MergeTree ORDER BY toUInt128(id) SETTINGS index_granularity = 1",
            "INSERT INTO t SELECT CAST(number || '1900000-0000-7000-8000-000000000000' AS UUID) FROM numbers(10)"));
    assertThat(
            database.answer(
                "EXPLAIN indexes = 1 SELECT id FROM t WHERE id > '80000000-0000-7000-8000-000000000000'"))
        .contains("Granules: 3/10");
  }

  @Test
  void nowHasTheFractionOfCurrentTimestamp() {
    assertThat(database.answer("SELECT now() = CURRENT_TIMESTAMP, toTypeName(now())"))
        .isEqualTo("true, 'DateTime64(6)'");
  }

  @Test
  void theNewOperatorsTakeParameters() throws SQLException {
    try (PreparedStatement query =
        database.connection.prepareStatement(
            "SELECT ? ~ ? AND 'ab' SIMILAR TO ? AND 'ab' GLOB ? AND 6 & ? = 2 AND split_part('a,b', ?, 2) = 'b'")) {
      List<Object> values = List.of("ab", "^a", "a_", "a?", 3, ",");
      for (int i = 0; i < values.size(); i++) {
        query.setObject(i + 1, values.get(i));
      }
      var row = query.executeQuery();
      assertThat(row.next() && row.getBoolean(1)).isTrue();
    }
  }

  @Test
  void aDefinitionOfClickHousesDialectKeepsItsMeaning() throws SQLException {
    database.runAll(
        List.of(
            "SET standard_sql = 0",
            "CREATE VIEW digests AS SELECT length(MD5('a')) AS size, hex(10) AS digits",
            "SET standard_sql = 1"));
    assertThat(database.answer("SELECT size, digits, length(MD5('a')), hex(10) FROM digests"))
        .isEqualTo("16, '0A', 32, 'A'");
  }

  /** The indexes have ClickHouse's order, so a range of the standard's must not use them. */
  @Test
  @Tag("extended")
  void indexesLoseNoRowOfARangeOfUuids() throws SQLException {
    System.out.println("seed " + Seeds.seed());
    Random random = new Random(Seeds.seed());
    List<String> ids =
        Stream.generate(() -> new UUID(random.nextLong(), random.nextLong()).toString())
            .limit(200)
            .toList();
    database.run(
        "CREATE TABLE t (id UUID, copy UUID, INDEX i copy TYPE minmax GRANULARITY 1)"
            + " ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 4");
    for (List<String> half : List.of(ids.subList(0, 100), ids.subList(100, 200))) {
      database.run(
          half.stream()
              .map(id -> "('%s', '%s')".formatted(id, id))
              .collect(Collectors.joining(", ", "INSERT INTO t VALUES ", "")));
    }
    List<String> sorted = ids.stream().sorted().toList();
    for (String column : List.of("id", "copy")) {
      for (int i = 0; i < 10; i++) {
        int low = random.nextInt(150);
        int high = low + random.nextInt(50);
        assertThat(
                database.answer(
                    "SELECT count(*), min(%1$s), max(%1$s) FROM t WHERE %1$s BETWEEN '%2$s' AND '%3$s'"
                        .formatted(column, sorted.get(low), sorted.get(high))))
            .isEqualTo("%s, %s, %s".formatted(high - low + 1, sorted.get(low), sorted.get(high)));
        assertThat(
                database.answer(
                    "SELECT %1$s FROM t WHERE %1$s > '%2$s' ORDER BY %1$s LIMIT 1"
                        .formatted(column, sorted.get(low))))
            .isEqualTo(sorted.get(low + 1));
      }
      assertThat(database.answer("SELECT min(%1$s), max(%1$s) FROM t".formatted(column)))
          .isEqualTo(sorted.get(0) + ", " + sorted.get(199));
    }
  }
}
