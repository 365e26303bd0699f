package io.coppice.calcite;

import static io.coppice.calcite.CalciteFixture.plan;
import static io.coppice.calcite.CalciteFixture.rows;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.calcite.CalciteFixture.Way;
import io.coppice.fixtures.Sweep;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import org.apache.calcite.runtime.Hook;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Conditions on awkward values pass the same rows with and without pushdown. */
@Tag("sweep")
@Tag("extended")
class SameRowsTest {
  private static final List<String> OPERATORS = List.of("=", "<>", "<", "<=", ">", ">=");

  @TempDir Path directory;

  private static Random random() {
    long seed = Seeds.seed();
    return new Random(seed);
  }

  private static <T> T any(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static void assertSameRows(Connection calcite, String condition) throws SQLException {
    String sql = "SELECT id FROM t WHERE " + condition;
    List<String> expected;
    try (Hook.Closeable plain = CalciteFixture.withoutPushdown()) {
      expected = rows(calcite, sql);
    }
    assertThat(rows(calcite, sql)).as(condition).containsExactlyInAnyOrderElementsOf(expected);
  }

  private static String comparison(Random random, String operand, List<String> values) {
    String value = any(random, values);
    String other = any(random, values);
    return switch (random.nextInt(8)) {
      case 0 -> "%s IN (%s, %s)".formatted(operand, value, other);
      case 1 -> "%s NOT IN (%s, %s)".formatted(operand, value, other);
      case 2 -> "%s BETWEEN %s AND %s".formatted(operand, value, other);
      case 3 -> "%s %s %s".formatted(value, any(random, OPERATORS), operand);
      case 4 -> "(%s IS NULL OR %s > %s)".formatted(operand, operand, value);
      default -> "%s %s %s".formatted(operand, any(random, OPERATORS), value);
    };
  }

  @Test
  void numbersAndStrings() throws Exception {
    List<String> numbers =
        List.of("0", "-1", "1", "2.5", "200", "300", "0.1", "-0.001", "1e0", "0e0");
    List<String> texts = List.of("''", "'a'", "'a '", "'ab'", "'z'", "'é'", "'a\\b'");
    Map<String, List<String>> values = new LinkedHashMap<>();
    List.of("u", "big", "d", "f", "g", "CAST(d AS INTEGER)")
        .forEach(column -> values.put(column, numbers));
    List.of("s", "e", "fixed", "CAST(s AS VARCHAR(1))")
        .forEach(column -> values.put(column, texts));
    values.put(
        "guid",
        List.of(
            "'00000000-0000-0001-0000-000000000000'",
            "'00000000-0000-0000-0000-00000000000A'",
            "'0'"));
    values.put("flag", List.of("TRUE", "FALSE"));
    Random random = random();
    try (CalciteFixture db = new CalciteFixture(directory);
        Connection calcite = db.connect(Way.CALCITE_DRIVER)) {
      db.coppice(
          """
          CREATE TABLE t (id Int32, u Nullable(UInt8), big UInt64, d Decimal(9, 2), f Nullable(Float64), g Float32,
            s Nullable(String), e Enum8('z' = 1, 'a' = 2, 'ab' = 3), fixed FixedString(2), guid UUID, flag Nullable(Bool))
          ENGINE = MergeTree ORDER BY (big, id) SETTINGS index_granularity = 2""",
          """
          INSERT INTO t VALUES
            (1, NULL, 0, 0, nan, nan, NULL, 'z', 'a', '00000000-0000-0001-0000-000000000000', NULL),
            (2, 0, 1, 2.5, -0.0, 0.1, '', 'a', 'ab', '00000000-0000-0000-0000-00000000000a', true),
            (3, 200, 18446744073709551615, -0.01, 0.1, -0.0, 'a', 'ab', 'é', '00000000-0000-0000-0000-000000000000', false),
            (4, 255, 300, 0.1, NULL, inf, 'a ', 'a', 'a ', 'ffffffff-0000-0000-0000-000000000000', true),
            (5, 1, 200, 1.5, 2.5, 1, 'a\\\\b', 'z', '', '00000000-0000-0000-0000-000000000001', NULL),
            (6, 2, 2, 200, -inf, 2.5, 'a\\nb', 'z', 'z', '00000000-0000-0000-0000-000000000001', false),
            (7, 3, 3, -1, 1, 0, 'a\\xffb', 'a', 'zz', '00000000-0000-0000-0000-000000000001', false),
            (8, 3, 3, 1, 0, -1, '😀', 'a', 'zz', '00000000-0000-0000-0000-000000000001', true)""");
      List<String> likes =
          List.of("'a%'", "'a_b'", "'%\\%'", "'_'", "'a%b'", "'%'", "'a!%' ESCAPE '!'");
      List<String> operands = List.copyOf(values.keySet());
      Supplier<String> leaf =
          () -> {
            String operand = any(random, operands);
            return random.nextInt(8) == 0
                ? any(random, List.of("s LIKE ", "s NOT LIKE ", "e LIKE ", "s ILIKE "))
                    + any(random, likes)
                : comparison(random, operand, values.get(operand));
          };
      for (int i = 0; i < Seeds.count(Sweep.size(15, 80), 300); i++) {
        String form =
            any(
                random,
                List.of(
                    "%s",
                    "%s",
                    "NOT (%s)",
                    "%s AND %s",
                    "%s OR %s",
                    "NOT (%s AND %s)",
                    "NOT (%s OR %s)"));
        assertSameRows(calcite, form.formatted(leaf.get(), leaf.get()));
      }
    }
  }

  private static boolean skipped(String time, String zone) {
    return ZoneId.of(zone)
        .getRules()
        .getValidOffsets(LocalDateTime.parse(time.replace(' ', 'T')))
        .isEmpty();
  }

  /** The hours around the clock changes of 2024 in Berlin and on Lord Howe Island. */
  @Test
  @Tag("slow")
  void timesInZonesAroundClockChanges() throws Exception {
    Random random = random();
    try (CalciteFixture db = new CalciteFixture(directory)) {
      db.coppice(
          """
          CREATE TABLE t (id Int32, zoned DateTime('Europe/Berlin'), plain DateTime64(3), fine DateTime64(6), d Date)
          ENGINE = MergeTree ORDER BY zoned SETTINGS index_granularity = 4""",
          """
          INSERT INTO t SELECT number, x, x, x, x FROM (SELECT number,
            toDateTime(['2024-03-28', '2024-04-03', '2024-10-03', '2024-10-24'][number % 4 + 1]) + intDiv(number, 4) * 1800 AS x
          FROM numbers(1200))""");
      List<String> operands =
          List.of(
              "CAST(plain AS TIMESTAMP WITH LOCAL TIME ZONE)",
              "zoned",
              "plain",
              "d",
              "CAST(zoned AS TIMESTAMP)",
              "CAST(zoned AS DATE)",
              "CAST(fine AS TIMESTAMP)",
              "CAST(d AS TIMESTAMP)");
      List<String> times =
          List.of(
              "2024-03-31 01:00:00",
              "2024-03-31 02:30:00",
              "2024-04-07 01:30:00",
              "2024-10-06 02:00:00",
              "2024-10-27 01:00:00",
              "2024-10-27 02:30:00");
      for (String zone :
          List.of("UTC", "Europe/Berlin", "Australia/Lord_Howe", "Pacific/Kiritimati")) {
        try (Connection calcite =
            CalciteFixture.connect(
                Way.CALCITE_DRIVER, CoppiceSchema.of(db.engine, "default"), zone)) {
          for (int i = 0; i < Seeds.count(Sweep.size(2, 30)); i++) {
            // Calcite refuses to make an instant of a time that clocks skip.
            String operand =
                any(random, zone.equals("UTC") ? operands : operands.subList(1, operands.size()));
            String form =
                operand.equals("d") || operand.endsWith("DATE)")
                    ? "DATE '%.10s'"
                    : operand.equals("zoned") || operand.endsWith("ZONE)")
                        ? "CAST(TIMESTAMP '%s' AS TIMESTAMP WITH LOCAL TIME ZONE)"
                        : "TIMESTAMP '%s'";
            List<String> values =
                times.stream()
                    .filter(time -> !form.startsWith("CAST") || !skipped(time, zone))
                    .map(form::formatted)
                    .toList();
            assertSameRows(calcite, comparison(random, operand, values));
          }
          String wallClock =
              "SELECT id FROM t WHERE CAST(zoned AS TIMESTAMP) = TIMESTAMP '2024-10-27 02:30:00'";
          assertThat(plan(calcite, wallClock))
              .contains("$condition", "pruning=[[(zoned >= '2024-10-25T02:30:00Z' AND");
          assertThat(rows(calcite, wallClock))
              .as(zone)
              .hasSize(zone.equals("Europe/Berlin") ? 2 : 1);
        }
      }
    }
  }
}
