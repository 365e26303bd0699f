package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.PostgresPeer;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Window functions over random frames give the values that PostgreSQL gives. */
@Tag("sweep")
@Tag("peer")
class FramesPropertyTest {
  private static final int QUERIES = 80;
  private static final int ROWS = 150;

  /** The offsets of RANGE for each key, ascending. */
  private static final Map<String, List<String>> OFFSETS =
      Map.of(
          "n", List.of("0", "1", "3", "5000000000"),
          "amount", List.of("0", "0.1", "0.25", "2"),
          "f", List.of("0", "0.5", "2"),
          "d",
              List.of(
                  "INTERVAL '0' DAY",
                  "INTERVAL '36' HOUR",
                  "INTERVAL '2' DAY",
                  "INTERVAL '1' MONTH",
                  "INTERVAL '99' YEAR"),
          "ts",
              List.of(
                  "INTERVAL '0' SECOND",
                  "INTERVAL '90' MINUTE",
                  "INTERVAL '1' DAY",
                  "INTERVAL '1 day 7 hours'"),
          "clock", List.of("INTERVAL '1' MINUTE", "INTERVAL '2' HOUR", "INTERVAL '20' HOUR"));

  private Random random;

  @Test
  void randomFramesAgree(@TempDir Path directory) throws Exception {
    try (PostgresPeer peer = PostgresPeer.start(directory)) {
      for (int round = 0; round < Seeds.count(Sweep.size(2, 20)); round++) {
        long seed = Seeds.seed() + round;
        System.out.println("seed " + seed);
        random = new Random(seed);
        try (var small = SmallThresholds.draw(seed);
            ComparedDatabase postgres = ComparedDatabase.postgres(peer);
            ComparedDatabase coppice = ComparedDatabase.coppice()) {
          for (String definition : definitions()) {
            postgres.run(definition);
            coppice.run(definition);
          }
          for (int i = 0; i < QUERIES; i++) {
            String sql = query();
            String expected = postgres.answer(sql);
            assertThat(expected)
                .as("%s: %s", sql, postgres.lastError())
                .isNotEqualTo(ComparedDatabase.ERROR);
            assertThat(coppice.answer(sql))
                .as("%s: %s", sql, coppice.lastError())
                .isEqualTo(expected);
          }
          postgres.run("DROP TABLE t");
        }
      }
    }
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private String orNull(String value) {
    return random.nextInt(12) == 0 ? "NULL" : value;
  }

  private List<String> definitions() {
    List<String> rows = new ArrayList<>();
    for (int id = 0; id < ROWS; id++) {
      rows.add(
          Stream.of(
                  "" + random.nextInt(20),
                  random.nextInt(3) + "." + random.nextInt(4) + pick("0", "5"),
                  random.nextInt(6) + pick(".0", ".5"),
                  "DATE '" + LocalDate.of(1969, 12, 20).plusDays(random.nextInt(80)) + "'",
                  "TIMESTAMP '2024-03-%s 0%s:%s:00'"
                      .formatted(28 + random.nextInt(4), random.nextInt(9), pick("00", "30")),
                  "TIME '%s:0%s:00'"
                      .formatted(pick("00", "01", "03", "22", "23"), random.nextInt(3)))
              .map(this::orNull)
              .collect(Collectors.joining(", ", "(" + id + ", ", ")")));
    }
    return List.of(
        "CREATE TABLE t (id INTEGER, n INTEGER, amount DECIMAL(5, 2), f DOUBLE PRECISION, d DATE, ts TIMESTAMP, clock TIME)",
        "INSERT INTO t VALUES " + String.join(", ", rows));
  }

  private String query() {
    String key = pick("n", "amount", "f", "d", "ts", "clock");
    String unit = pick("ROWS", "RANGE", "RANGE", "GROUPS");
    List<String> offsets = unit.equals("RANGE") ? OFFSETS.get(key) : List.of("0", "1", "4", "70");
    List<String> bounds = new ArrayList<>();
    offsets.forEach(offset -> bounds.add(0, offset + " PRECEDING"));
    bounds.add(0, "UNBOUNDED PRECEDING");
    bounds.add("CURRENT ROW");
    offsets.forEach(offset -> bounds.add(offset + " FOLLOWING"));
    bounds.add("UNBOUNDED FOLLOWING");
    int start = random.nextInt(bounds.size() - 1);
    int end = Math.max(1, start + random.nextInt(bounds.size() - start));
    // Only ROWS has one order of all rows, so the others pick the key, which peers share.
    String picked = unit.equals("ROWS") ? "id" : key;
    return ("SELECT id, count(*) OVER w, sum(n) OVER w, max(amount) OVER w, bit_xor(id) OVER w, first_value(%s) OVER w,"
            + " last_value(%<s) OVER w, nth_value(%<s, 3) OVER w FROM t"
            + " WINDOW w AS (%sORDER BY %s%s NULLS %s%s %s BETWEEN %s AND %s%s)")
        .formatted(
            picked,
            pick("", "PARTITION BY id % 3 "),
            key,
            pick("", " DESC"),
            pick("FIRST", "LAST"),
            unit.equals("ROWS") ? ", id" : "",
            unit,
            bounds.get(start),
            bounds.get(end),
            pick(
                "",
                " EXCLUDE NO OTHERS",
                " EXCLUDE CURRENT ROW",
                " EXCLUDE GROUP",
                " EXCLUDE TIES"));
  }
}
