package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The functions with their own way through frames give what their combinator -If gives the general
 * way.
 */
@Tag("extended")
class SlidingAggregationTest {
  private static final List<String> FRAMES =
      List.of(
          "",
          "ROWS UNBOUNDED PRECEDING",
          "ROWS 3 PRECEDING",
          "ROWS 40 PRECEDING",
          "ROWS BETWEEN 20 PRECEDING AND 30 FOLLOWING",
          "ROWS BETWEEN 2 FOLLOWING AND 50 FOLLOWING",
          "ROWS BETWEEN 60 PRECEDING AND 2 PRECEDING",
          "ROWS BETWEEN UNBOUNDED PRECEDING AND 2 PRECEDING",
          "ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING",
          "RANGE BETWEEN 9 PRECEDING AND 1 FOLLOWING",
          "RANGE BETWEEN 5 FOLLOWING AND 6 FOLLOWING");

  /** Sums of these floats are exact in any order. */
  private static final List<String> VALUES =
      List.of(
          "toInt8(h)",
          "toUInt32(h)",
          "h",
          "toInt64(h)",
          "h % 2 = 0",
          "toLowCardinality(toUInt16(h))",
          "toInt16(h) / 4",
          "toFloat32(toInt8(h))",
          "[nan, inf, -inf, -0., 0., 1.][h % 50 + 1]",
          "toDecimal32(toInt16(h), 2)",
          "toDecimal64(intDiv(h, 100), 0)",
          "toDecimal128(h, 3)",
          "toDecimal128(toInt32(h), 3)",
          "toDecimal256(toInt64(h), 30)",
          "toInt64(toInt32(h))",
          "toUInt128(toInt8(h))",
          "toUInt256(toUInt8(h))",
          "bitShiftLeft(toInt128(toInt8(h)), 119)",
          "toInt128([-0x8000000000000000, toInt64(0x7FFFFFFFFFFFFFFF)][h % 3])",
          "h % 3 = 0 ? NULL : toDecimal256(toInt64(h), 2)",
          "h % 3 = 0 ? NULL : toInt16(h) / 4",
          "h % 3 = 0 ? NULL : toInt8(h)",
          "h % 9 = 0 ? 0xFFFFFFFFFFFFFFFF : h % 5");

  /** These have extremes, but no sums. */
  private static final List<String> ORDERED_VALUES =
      List.of(
          "concat('a common prefix ', toString(h % 500))",
          "h % 3 = 0 ? NULL : ['', 'a', 'b'][h % 4]",
          "toLowCardinality(h % 3 = 0 ? NULL : toString(h % 5))",
          "toFixedString(toString(h % 500), 9)",
          "reinterpretAsUUID(MD5(toString(h)))",
          "toIPv6(concat(hex(toUInt8(h)), '::', hex(h % 999)))",
          "toDate32(toInt16(h))",
          "toDateTime64(toInt32(h), 3)");

  @Test
  void everyFrameAndTypeGivesTheValuesOfTheGeneralWay(@TempDir Path directory) throws IOException {
    System.out.println("SlidingAggregationTest: seed " + Seeds.seed());
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (String value : Stream.concat(VALUES.stream(), ORDERED_VALUES.stream()).toList()) {
        for (String frame : FRAMES) {
          compare(session, engine, value, frame, 600, "intDiv(number * number, 60000)");
        }
      }
      session.update("SET max_bytes_before_external_sort = 100000");
      for (String value : List.of("toInt64(h)", "toInt16(h) / 4", "toDecimal32(toInt16(h), 2)")) {
        compare(session, engine, value, "ROWS UNBOUNDED PRECEDING", 70_000, "number > 3");
      }
    }
  }

  private static void compare(
      Session session, Engine engine, String value, String frame, int rows, String partition)
      throws IOException {
    String query =
        "SELECT count() OVER w, count(v) OVER w, min(v) OVER w, max(v) OVER w"
            + (VALUES.contains(value) ? ", sum(v) OVER w, avg(v) OVER w" : "");
    String general = query.replace("()", "If(1)").replace("(v)", "If(v, 1)");
    String from =
        (" FROM (SELECT cityHash64(number, %s) AS h, %s AS v, %s AS p, h %% 200 AS k FROM"
                + " numbers(%s)) WINDOW w AS (PARTITION BY p ORDER BY k %s)")
            .formatted(Seeds.seed(), value, partition, rows, frame);
    List<String> found = Texts.tsv(session, engine.allocator(), query + from).lines().toList();
    List<String> expected = Texts.tsv(session, engine.allocator(), general + from).lines().toList();
    assertThat(found.size()).isEqualTo(rows);
    for (int row = 0; row < rows; row++) {
      assertThat(found.get(row)).as("row %d of%s", row, from).isEqualTo(expected.get(row));
    }
  }
}
