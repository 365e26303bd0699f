package io.coppice.architecture.host;

import io.coppice.fixtures.SampleColumns;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.plan.PlanNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Statements over more data than a small heap holds: for each step of a plan, aggregate function
 * and format.
 */
final class LargeStatements {
  /** Many short rows, 800 MB in long ones, and a column of each kind. */
  static final List<String> TABLES =
      List.of(
          "CREATE TABLE big ENGINE = MergeTree ORDER BY id AS SELECT number AS id, number % 1000 AS k, concat('customer-', toString(intHash64(number))) AS s FROM numbers(3000000)",
          "CREATE TABLE wide ENGINE = MergeTree ORDER BY id AS SELECT number AS id, number % 1000 AS k, repeat(hex(MD5(toString(number))), 128) AS s FROM numbers(200000)",
          "CREATE VIEW samples AS " + SampleColumns.query(1_500_000));

  /** {@code $} stands for each of the two tables. */
  static final Map<Class<?>, List<String>> STEPS =
      Map.ofEntries(
          step(PlanNode.Read.class, "SELECT * FROM $", "SELECT * FROM $ ORDER BY id DESC"),
          step(
              PlanNode.Opaque.class,
              "WITH RECURSIVE r AS (SELECT s, 0 AS n FROM $ UNION ALL SELECT s, n + 1 FROM r WHERE n < 1) SELECT * FROM r"),
          step(
              PlanNode.Exchange.class,
              "SELECT s, count() FROM cluster(default, default.$) GROUP BY s"),
          step(
              PlanNode.Subquery.class,
              "WITH w AS (SELECT DISTINCT s FROM $) SELECT s FROM w UNION ALL SELECT s FROM w",
              "SELECT length((SELECT groupArray(s) FROM $))"),
          step(PlanNode.Filter.class, "SELECT id FROM $ WHERE match(concat(s, s), 'F{3}|999')"),
          step(
              PlanNode.Aggregate.class,
              "SELECT s, count() FROM $ GROUP BY s",
              "SELECT k % 3, uniqExact(s), uniqExact([id]) FROM $ GROUP BY 1",
              "SELECT id, max(s) FROM $ GROUP BY id",
              "SELECT k, length(groupArray(s)) FROM $ GROUP BY k",
              "SELECT length(groupConcat(s)), length(groupUniqArray(s)) FROM $",
              "SELECT sum(DISTINCT id), quantileExact(id), length(sumMap(map(s, k))) FROM $"),
          step(PlanNode.Project.class, "SELECT splitByChar('0', s), range(k % 50) FROM $"),
          step(PlanNode.Distinct.class, "SELECT DISTINCT s FROM $"),
          step(
              PlanNode.Sort.class,
              "SELECT s, rowNumberInAllBlocks() FROM (SELECT s FROM $ ORDER BY s)",
              "SELECT s FROM $ ORDER BY s LIMIT 150000"),
          step(PlanNode.LimitBy.class, "SELECT s FROM $ LIMIT 1 BY s"),
          step(
              PlanNode.Fill.class,
              "SELECT id * 2 AS n, s FROM $ ORDER BY n WITH FILL INTERPOLATE (s)"),
          step(PlanNode.Limit.class, "SELECT s FROM $ ORDER BY k % 2 LIMIT 1 WITH TIES"),
          step(PlanNode.Trim.class, "SELECT id FROM $ ORDER BY reverse(s) LIMIT 100000, 10"),
          step(
              PlanNode.Union.class,
              "SELECT s FROM $ EXCEPT SELECT s FROM $ WHERE k > 0",
              "SELECT s FROM $ UNION DISTINCT SELECT s FROM $"),
          step(
              PlanNode.Compute.class,
              "SELECT concat(a.s, b.s) FROM $ a, (SELECT s FROM $ WHERE id < 2) b"),
          step(
              PlanNode.Join.class,
              "SELECT a.id, b.s FROM $ a FULL JOIN $ b ON a.s = b.s",
              "SELECT b.s FROM $ a ASOF JOIN $ b ON a.k = b.k AND a.id > b.id"),
          step(PlanNode.SemiJoin.class, "SELECT id FROM $ WHERE s IN (SELECT s FROM $)"),
          step(
              PlanNode.ArrayJoin.class,
              "SELECT s, n FROM $ ARRAY JOIN range(if(id % 100000 = 0, 100000, 1)) AS n"),
          step(PlanNode.GroupingSets.class, "SELECT k, s, count() FROM $ GROUP BY ROLLUP(k, s)"),
          step(
              PlanNode.Window.class,
              "SELECT lag(s) OVER (PARTITION BY k ORDER BY id) FROM $",
              "SELECT s, count() OVER () FROM $"),
          step(PlanNode.Totals.class, "SELECT s, uniqExact(id) FROM $ GROUP BY s WITH TOTALS"));

  private LargeStatements() {}

  private static Map.Entry<Class<?>, List<String>> step(Class<?> node, String... queries) {
    return Map.entry(node, List.of(queries));
  }

  private static String digest(String query) {
    return "SELECT count(), sum(cityHash64(tuple(*))) FROM (" + query + ")";
  }

  static List<String> ofSteps() {
    Stream<String> others =
        Stream.of(
            "SELECT * FROM $",
            "CREATE OR REPLACE TABLE r# ENGINE = ReplacingMergeTree ORDER BY k * id AS SELECT * FROM $; ALTER TABLE r# UPDATE s = lower(s) WHERE 1 SETTINGS mutations_sync = 1; SELECT count(), max(length(s)) > 0 FROM r# FINAL; OPTIMIZE TABLE r# FINAL; DROP TABLE r#");
    return Stream.concat(
            STEPS.values().stream().flatMap(List::stream).sorted().map(LargeStatements::digest),
            others)
        .flatMap(one -> Stream.of(one.replace("$", "big"), one.replace("$", "wide")))
        .toList();
  }

  /** Each function for one group, and for a group of every four rows. */
  static List<String> ofAggregates() {
    return AggregateFunctions.declarations().stream()
        .map(function -> SampleColumns.call(function.signatures().get(0)).sql())
        // Which values are drawn depends on threads and spills.
        .map(call -> call.startsWith("groupArraySample") ? "length(" + call + ")" : call)
        .flatMap(
            call ->
                Stream.of("", " GROUP BY intDiv(id, 4)")
                    .map(
                        keys -> digest("SELECT toString(tuple(" + call + ")) FROM samples" + keys)))
        .toList();
  }

  static List<String> ofFormats(Path directory) {
    return Stream.of(DataFormat.values())
        .filter(format -> format.output() && format != DataFormat.RAW_BLOB)
        .map(
            format -> {
              String file =
                  "file('%s', '%s', 'id UInt64, k UInt16, s String')"
                      .formatted(
                          directory.resolve(format == DataFormat.PARQUET ? "#" : "#.zst"),
                          format.text());
              return "INSERT INTO FUNCTION "
                  + file
                  + " SELECT * FROM wide SETTINGS engine_file_truncate_on_insert = 1"
                  + (format.input() ? "; " + digest("SELECT * FROM " + file) : "");
            })
        .toList();
  }
}
