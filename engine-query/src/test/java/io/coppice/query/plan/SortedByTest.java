package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sorted rows are not sorted again, and that moves no row, not even among equal ones. */
@Tag("sweep")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SortedByTest {
  /** The sorting key of each table. The last table has several batches. */
  private static final List<String> KEYS = List.of("a, t", "f, a", "b, s", "t DESC, a", "s, a, t");

  private static final List<String> TERMS =
      List.of(
          "a",
          "b",
          "f",
          "s",
          "t",
          "id",
          "a % 3",
          "-a",
          "-f",
          "toDate(t)",
          "toStartOfHour(t)",
          "toHour(t)",
          "intDiv(a, 4)",
          "toInt8(a * 40)",
          "ifNull(b, 3)",
          "(a, s)",
          "[f]");

  private static final List<String> DIRECTIONS =
      List.of("", " DESC", " NULLS FIRST", " DESC NULLS FIRST");

  /** Layers around {@code @} that keep the names of the columns; {@code #} is an order. */
  private static final List<String> LAYERS =
      List.of(
          "SELECT * FROM (@) ORDER BY #",
          "SELECT * FROM (@) ORDER BY # LIMIT 300",
          "SELECT * FROM (@) LIMIT 400 OFFSET 7",
          "SELECT * FROM (@) LIMIT 20 BY a",
          "SELECT * FROM (@) WHERE id % 5 != 1",
          "SELECT * FROM (@) WHERE a = 3",
          "SELECT * REPLACE (toStartOfHour(t) AS t) FROM (@)",
          "SELECT * REPLACE (toUInt8(a % 4) AS a) FROM (@)",
          "SELECT x AS a, b, f, s, t, id FROM (SELECT a AS x, b, f, s, t, id FROM (@))",
          "SELECT a, b, f, s, t, id + one AS id FROM (@) ARRAY JOIN [0, 1] AS one",
          "SELECT * REPLACE (cityHash64(id, rowNumberInAllBlocks()) AS id) FROM (@)",
          "SELECT * REPLACE (cityHash64(id, row_number() OVER ()) AS id) FROM (@)",
          "SELECT * REPLACE (cityHash64(id, row_number() OVER (ORDER BY #)) AS id) FROM (@)",
          "SELECT * REPLACE (cityHash64(id, sum(a) OVER (PARTITION BY $)) AS id) FROM (@)",
          "SELECT * REPLACE (cityHash64(id, rank() OVER (PARTITION BY $), lag(id) OVER (ORDER BY"
              + " #)) AS id) FROM (@) ORDER BY #",
          "SELECT * FROM (@) UNION ALL SELECT * FROM ^",
          "(SELECT * FROM (@) ORDER BY #) UNION ALL (SELECT * FROM ^ ORDER BY #)");

  private static final String SORTED = "(SELECT a, t FROM t1 ORDER BY a, t)";

  /** For each kind of node, rows that it gives, and their sorted keys in ORDER BY a, t. */
  private static final Map<Class<?>, String> KINDS =
      Map.ofEntries(
          Map.entry(PlanNode.Read.class, "SELECT a, t FROM t0 ORDER BY a LIMIT 9 | a ASC"),
          Map.entry(PlanNode.Sort.class, "SELECT a, t FROM t1 ORDER BY a, t DESC | a ASC"),
          Map.entry(PlanNode.Subquery.class, "SELECT * FROM @ | a ASC, t ASC"),
          Map.entry(PlanNode.Project.class, "SELECT intDiv(a, 2) AS a, t FROM @ | a ASC"),
          Map.entry(PlanNode.Trim.class, "SELECT a, t FROM t1 ORDER BY a, id | a ASC"),
          Map.entry(PlanNode.Limit.class, "SELECT * FROM @ LIMIT 9 | a ASC, t ASC"),
          Map.entry(PlanNode.LimitBy.class, "SELECT * FROM @ LIMIT 1 BY t | a ASC, t ASC"),
          Map.entry(
              PlanNode.Filter.class,
              "SELECT * FROM (SELECT * FROM @ LIMIT 9) WHERE a > 1 | a ASC, t ASC"),
          Map.entry(
              PlanNode.ArrayJoin.class, "SELECT a, t FROM @ ARRAY JOIN [1, 2] AS x | a ASC, t ASC"),
          Map.entry(
              PlanNode.Window.class, "SELECT a, t, count() OVER (PARTITION BY a) FROM t1 | a ASC"),
          Map.entry(
              PlanNode.SemiJoin.class,
              "SELECT a, t, a IN (SELECT number FROM numbers(99)) FROM @ | a ASC, t ASC"),
          Map.entry(
              PlanNode.Compute.class,
              "SELECT a, t FROM t0 WHERE a IN (SELECT number FROM numbers(99)) | a ASC, t ASC"),
          Map.entry(
              PlanNode.Union.class, "SELECT a, t FROM t0 UNION ALL SELECT * FROM @ | a ASC, t ASC"),
          Map.entry(
              PlanNode.Exchange.class, "SELECT a, t FROM shards ORDER BY a LIMIT 2 BY t | a ASC"),
          Map.entry(PlanNode.Opaque.class, "SELECT *, t FROM @ SETTINGS max_threads = 2 | "),
          Map.entry(PlanNode.Distinct.class, "SELECT DISTINCT * FROM @ | "),
          Map.entry(PlanNode.Aggregate.class, "SELECT a, t FROM @ GROUP BY a, t | "),
          Map.entry(PlanNode.Totals.class, "SELECT a, t FROM @ GROUP BY a, t WITH TOTALS | "),
          Map.entry(PlanNode.GroupingSets.class, "SELECT a, t FROM @ GROUP BY ROLLUP(a, t) | "),
          Map.entry(PlanNode.Fill.class, "SELECT a, t FROM t1 ORDER BY a WITH FILL, t | "),
          Map.entry(
              PlanNode.Join.class,
              "SELECT a, t FROM @ AS l LEFT JOIN numbers(3) AS r ON a = number | "));

  private Engine engine;
  private Session session;

  @BeforeAll
  void open(@TempDir Path directory) throws IOException {
    Cluster.Shard shard = Cluster.Shard.of(Cluster.Replica.thisEngine());
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withDurability(Durability.FAST)
                .withThreads(3)
                .withBackgroundThreads(0)
                .withClusters(Cluster.of("twice", shard, shard)));
    session = new Session(engine);
    for (int table = 0; table < KEYS.size(); table++) {
      session.update(
          ("CREATE TABLE t%s (a UInt8, b Nullable(Int32), f Float64, s LowCardinality(String),"
                  + " t DateTime('UTC'), id UInt64) ORDER BY (%s) SETTINGS allow_nullable_key = 1,"
                  + " allow_experimental_reverse_key = 1, index_granularity = 64")
              .formatted(table, KEYS.get(table)));
      int rows = table == KEYS.size() - 1 ? 7000 : 200;
      for (int part = 0; part < 3; part++) {
        session.update(
            ("INSERT INTO t%s SELECT cityHash64(number, 1) %% 8, nullIf(cityHash64(number, 2) %% 6,"
                    + " 1), [nan, -0., 0., -inf, 1.5, -2.][cityHash64(number, 3) %% 6 + 1],"
                    + " toString(cityHash64(number, 4) %% 12), 1e9 + cityHash64(number, 5) %% 300 *"
                    + " 900, number FROM numbers(%s, %s)")
                .formatted(table, part * rows, rows));
      }
    }
    session.update("CREATE TABLE shards AS t0 ENGINE = Distributed(twice, currentDatabase(), t0)");
  }

  @AfterAll
  void close() {
    engine.close();
  }

  private String tsv(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query);
  }

  /** The keys by which the input of the first sort in a plan is sorted. */
  private String sortedKeys(String query) throws IOException {
    String plan = tsv("EXPLAIN " + query);
    String line =
        plan.lines().filter(one -> one.contains("ort description: ")).findFirst().orElseThrow();
    return line.contains("Prefix") ? line.substring(line.indexOf(": ") + 2) : "";
  }

  private static Stream<Class<?>> kinds(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).flatMap(SortedByTest::kinds)
        : Stream.of(type);
  }

  @Test
  void everyKindOfNodeHasItsOrder() throws IOException {
    assertThat(KINDS.keySet()).hasSameElementsAs(kinds(PlanNode.class).toList());
    for (String sample : KINDS.values()) {
      String[] parts = sample.replace("@", SORTED).split(" \\| ", -1);
      // The last key keeps the sort from becoming a read.
      String query =
          "SELECT * FROM (%s) ORDER BY a, t, ignore(a) SETTINGS max_block_size = 10, max_bytes_before_external_join = 1"
              .formatted(parts[0]);
      assertThat(sortedKeys(query).replace("intDiv(a, 2)", "a")).as(query).isEqualTo(parts[1]);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          t                | toDate(t), t, a         | toDate(t) ASC, t ASC
          t, a             | toDate(t), a            | toDate(t) ASC
          t                | toHour(t)               |
          a DESC           | -a                      | -a ASC
          a                | toInt8(a)               |
          a NULLS FIRST, b | a, b                    | a ASC, b ASC
          a, b             | a, b NULLS FIRST        | a ASC
          f                | f NULLS FIRST           |
          f                | -f DESC                 |
          b                | ifNull(b, 0)            |
          """)
  void anOrderFollowsFromAnother(String given, String wanted, String sorted) throws IOException {
    assertThat(
            sortedKeys(
                "SELECT * FROM (SELECT * FROM t4 ORDER BY %s) ORDER BY %s"
                    .formatted(given, wanted)))
        .isEqualTo(sorted == null ? "" : sorted);
  }

  @Test
  void windowsTakeTheOrderOfTheTableAndOfEachOther() throws IOException {
    String query =
        "SELECT id, rank() OVER (PARTITION BY a ORDER BY t), count() OVER (PARTITION BY a) FROM t0"
            + " ORDER BY a, t";
    assertThat(tsv("EXPLAIN " + query))
        .contains("Read type: InOrder")
        .doesNotContain("Sort description", "Sorting for window '");
    assertThat(tsv("EXPLAIN ANALYZE " + query)).doesNotContain("Sorting for window");
    assertThat(tsv("EXPLAIN " + query + " SETTINGS query_plan_enable_optimizations = 0"))
        .doesNotContain("InOrder", "Prefix");
  }

  @Test
  void theSortedAnswersOfShardsAreMerged() throws IOException {
    session.update(
        "CREATE TABLE texts (id String) ENGINE = Distributed(twice, currentDatabase(), t0)");
    for (String query :
        List.of(
            "SELECT b, s, id FROM shards ORDER BY b DESC NULLS FIRST, s, id LIMIT 500",
            "SELECT a, f = 0, id FROM shards ORDER BY a DESC, f, id LIMIT 100 OFFSET 900",
            "SELECT a, id FROM shards WHERE a > 99 ORDER BY a, id LIMIT 5",
            // The shards sort numbers, which are texts here.
            "SELECT id FROM texts ORDER BY id LIMIT 5000")) {
      String asked = query + " SETTINGS max_block_size = 37";
      assertThat(tsv("EXPLAIN " + asked)).contains("Merge sorted streams");
      assertThat(tsv(asked))
          .as(query)
          .isEqualTo(tsv(asked + ", query_plan_enable_optimizations = 0"));
    }
  }

  @Test
  void aLimitAboveAWindowReadsTheBeginningOfTheTable() throws IOException {
    session.update("CREATE TABLE long ORDER BY k AS SELECT number AS k FROM numbers(400000)");
    assertThat(tsv("SELECT k, count() OVER (PARTITION BY k) FROM long ORDER BY k LIMIT 1"))
        .isEqualTo("0\t1");
    assertThat(session.read().rows()).isLessThan(200_000);
  }

  @Test
  @Tag("extended")
  void theRowsAndBatchesAreThoseOfFullSorts() throws IOException {
    System.out.println("SortedByTest: seeds from " + Seeds.seed());
    int count = Seeds.count(Sweep.size(100, 1500));
    int reused = 0;
    for (long seed = Seeds.seed(); seed < Seeds.seed() + count; seed++) {
      Random random = new Random(seed * 0x9E3779B97F4A7C15L);
      String query =
          query(random)
              + " SETTINGS max_block_size = %s, max_bytes_before_external_sort = %s"
                  .formatted(
                      pick(random, List.of(37, 500, 65_536)), random.nextInt(4) == 0 ? 1 : 0);
      assertThat(tsv(query).lines().toList())
          .as("seed %d: %s", seed, query)
          .isEqualTo(tsv(query + ", query_plan_enable_optimizations = 0").lines().toList());
      reused += tsv("EXPLAIN " + query).contains("Prefix sort") ? 1 : 0;
    }
    System.out.printf("%s queries, %s with sorted inputs%n", count, reused);
    assertThat(reused).isGreaterThanOrEqualTo(count / 10);
  }

  private static <T> T pick(Random random, List<T> from) {
    return from.get(random.nextInt(from.size()));
  }

  private static String query(Random random) {
    int number = random.nextInt(12) == 0 ? KEYS.size() - 1 : random.nextInt(KEYS.size() - 1);
    List<String> order = List.of(KEYS.get(number).split(", ", -1));
    String query = "SELECT * FROM t" + number;
    for (int left = random.nextInt(4); left >= 0; left--) {
      order = changed(order, random);
      // The last step is a sort whose batches show. Its expression keeps it from becoming a read.
      String layer =
          left > 0
              ? pick(random, LAYERS)
              : LAYERS.get(0) + ", ignore(id)".repeat(random.nextInt(2));
      query =
          layer
              .replace("#", String.join(", ", order))
              .replace("$", order.get(0).replaceAll(" (DESC|NULLS).*", ""))
              .replace("^", "t" + number)
              .replace("@", query);
      if (layer.endsWith("ignore(id)")) {
        return "SELECT *, rowNumberInBlock() FROM (" + query + ")";
      }
    }
    return query;
  }

  /** An order that is like another, so that a part of that can serve. */
  private static List<String> changed(List<String> order, Random random) {
    List<String> other = new ArrayList<>(order);
    int place = random.nextInt(other.size());
    switch (random.nextInt(8)) {
      case 0 -> other.subList(place + 1, other.size()).clear();
      case 1, 2 -> other.add(pick(random, TERMS) + pick(random, DIRECTIONS));
      case 3 -> other.add(place, pick(random, TERMS));
      case 4 ->
          other.set(
              place, other.get(place).replaceAll(" (DESC|NULLS).*", "") + pick(random, DIRECTIONS));
      case 5 ->
          other.replaceAll(
              term ->
                  term.contains(" DESC")
                      ? term.replace(" DESC", "")
                      : term.replace(" NULLS FIRST", "") + " DESC");
      default -> {}
    }
    return other;
  }

  /** These comparisons once counted as fixing the first column of the key to one value. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          String          | 'a' | 'a\\0'                   | toFixedString('a', 2)
          Decimal(38, 20) | '1' | '1.00000000000000000001' | 1.0
          UInt8           | 1   | 2                        | if(rand() >= 0, rowNumberInBlock() + 1, 0)
          """)
  void severalValuesMayEqualOneExpression(String type, String low, String high, String value)
      throws IOException {
    session.update("CREATE OR REPLACE TABLE two (k %s, v UInt8) ORDER BY (k, v)".formatted(type));
    session.update("INSERT INTO two VALUES (%s, 5), (%s, 1)".formatted(low, high));
    assertThat(tsv("SELECT v FROM two WHERE k = " + value + " ORDER BY v")).isEqualTo("1\n5");
  }

  /** The keys 0 and -0 were once sorted as one, which hid partners. */
  @Test
  @Tag("extended")
  void anAsofJoinFindsTheFirstOfTheClosestRows() throws IOException {
    for (String key : List.of("a", "f", "toFloat32(f)", "(f, b)")) {
      for (String sign : List.of("<", "<=", ">", ">=")) {
        String right =
            "(SELECT %s AS k, t, id, rowNumberInAllBlocks() AS n FROM t0) AS r".formatted(key);
        String joined =
            "SELECT l.id, %s FROM (SELECT %s AS k, t, id FROM t1) AS l %s JOIN %s ON l.k = r.k AND"
                + " l.t %s r.t %s ORDER BY 1";
        assertThat(tsv(joined.formatted("r.id", key, "ASOF", right, sign, "")))
            .as("%s, %s", key, sign)
            .isNotEmpty()
            .isEqualTo(
                tsv(
                    joined.formatted(
                        "argMin(r.id, (abs(l.t - r.t), n))", key, "", right, sign, "GROUP BY 1")));
      }
    }
  }
}
