package io.coppice.query.scan;

import static io.coppice.merge.run.GraphiteRollup.Metrics.ALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.merge.run.GraphiteRollup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * FINAL of every engine over columns in every form. A query merges heap columns, while a scan of
 * the API and a merge of parts use Arrow vectors, and all must give the same rows in the same
 * order.
 */
class FinalFormsTest {
  private static final List<String> ENGINES =
      List.of(
          "ReplacingMergeTree",
          "ReplacingMergeTree(v, gone)",
          "CollapsingMergeTree(s)",
          "VersionedCollapsingMergeTree(s, v)",
          "SummingMergeTree",
          "SummingMergeTree((s, sparse))",
          "AggregatingMergeTree",
          "CoalescingMergeTree",
          "GraphiteMergeTree('hourly')");

  /** Name, type and value, from a random number h and the number of the part. */
  private static final List<String> COLUMNS =
      List.of(
          "Path|LowCardinality(String)|concat('metric.number.', toString(n % 7))",
          "Time|DateTime('UTC')|1577836800 + intDiv(n, 7) * 1000",
          "Value|Float64|h % 100 / 4",
          "Timestamp|UInt32|h % 3",
          "v|UInt64|bitShiftLeft(toUInt64(h % 4), 62)",
          "gone|UInt8|h % 11 = 0",
          "s|Int8|if(h % 3 = 0, -1, 1)",
          "sparse|UInt32|if(h % 97 = 0, h, 0)",
          "same|Int16|part - 2",
          "based|Int64|part * 10000000000 + h % 200",
          "wraps|UInt8|h",
          "flag|Bool|h % 5 = 0",
          "single|Float32|h % 1000 / 7",
          "money|Decimal(9, 2)|toInt32(h % 1000) - 500",
          "wide|UInt128|if(h % 9 = 0, toUInt128(-1) - h % 5, h)",
          "widest|Int256|if(h % 9 = 0, bitShiftLeft(toInt256(h), 191), -toInt256(h % 50))",
          "maybe|Nullable(Int32)|if(h % 4 = 0, h % 9, NULL)",
          "low|LowCardinality(Nullable(String))|nullIf(toString(h % 5 + part), '3')",
          "few|String|['a', 'a long one', ''][h % 3 + 1]",
          "many|String|hex(h)",
          "note|Nullable(String)|nullIf(toString(h % 3), '1')",
          "choice|Nullable(Enum8('a' = 1, 'b' = 2))|['a', 'b', NULL][h % 3 + 1]",
          "id|UUID|reinterpretAsUUID(MD5(toString(h % 10)))",
          "list|Array(LowCardinality(String))|arrayMap(i -> toString(i), range(h % 3))",
          "pair|Tuple(Int8, Nullable(String))|(h % 5, nullIf(toString(h % 2), '0'))",
          "tags|Map(String, UInt8)|map(toString(h % 3), h % 7)",
          "either|Variant(String, UInt8)|CAST(if(h % 2 = 0, NULL, 'x'), 'Variant(String, UInt8)')",
          "`hitsMap.key`|Array(UInt8)|[h % 3, 5]",
          "`hitsMap.count`|Array(Int32)|[1, toInt32(h % 3) - 1]",
          "most|SimpleAggregateFunction(max, String)|toString(h % 50)",
          "total|SimpleAggregateFunction(sum, Nullable(Float64))|if(h % 2 = 0, NULL, h % 8)",
          "mean|AggregateFunction(avg, UInt8)|initializeAggregation('avgState', toUInt8(h % 2))");

  /** The type of the column k, its value from a number n, and the sorting key. */
  private static final List<String> KEYS =
      List.of(
          "UInt64|intHash64(n)|k",
          "LowCardinality(String)|concat('a common start ', toString(n % 5))|(k, Time DESC, Path)",
          "String|concat('a common start ', toString(n))|k",
          "String|concat('a', repeat(char(0), n % 9), if(n % 2 = 0, '', char(255)))|(k DESC, Time)",
          "Nullable(Int64)|[NULL, 9223372036854775807, -9223372036854775808, n][n % 4 + 1]|(k,"
              + " Path)",
          "Nullable(Float32)|[NULL, nan, -inf, n - 50.5][n % 4 + 1]|k DESC",
          "UInt64|intHash64(n % 9)|(k, intHash64(toUInt32(Time)), lower(Path))",
          "Int8|n|(k, k % 3, toDate(Time), Time)",
          "UUID|reinterpretAsUUID(MD5(toString(n)))|k",
          "FixedString(9)|concat('12345678', char(n % 256))|k",
          "UInt256|bitShiftLeft(toUInt256(n), 240 * (n % 2))|k",
          "Decimal(38, 2)|toInt64(n) - 500|k",
          "Array(Nullable(Int8))|arrayMap(i -> nullIf(n % 7 - i, 2), range(n % 4))|k",
          "Tuple(Bool, String)|(n % 2, toString(n % 300))|k");

  @TempDir Path directory;
  private ScanFixture db;
  private final long seed = Seeds.seed();
  private final Random random = new Random(seed);

  @BeforeEach
  void open() {
    GraphiteRollup.Rule hourly =
        new GraphiteRollup.Rule(
            ALL,
            Optional.empty(),
            Optional.of("max"),
            List.of(new GraphiteRollup.Retention(0, 3600)));
    db =
        new ScanFixture(
            EngineConfig.at(directory)
                .withBackgroundThreads(0)
                .withThreads(2)
                .withGraphiteRollups(Map.of("hourly", GraphiteRollup.of(List.of(hourly)))));
  }

  @AfterEach
  void close() {
    db.close();
  }

  private void fill(String engine, List<String> columns, String key, int parts, int rows)
      throws IOException {
    create(engine, columns, key, random.nextBoolean() ? 8192 : 100);
    int keyCount = 1 + random.nextInt(rows * parts);
    for (int part = 0; part < parts; part++) {
      insert(columns, part, "intHash64(h) % " + keyCount, rows, false);
    }
  }

  private void create(String engine, List<String> columns, String key, int granuleRows)
      throws IOException {
    List<String[]> split = columns.stream().map(column -> column.split("\\|")).toList();
    db.run(
        ("CREATE OR REPLACE TABLE t (%s) ENGINE = %s ORDER BY %s SETTINGS allow_nullable_key = 1,"
                + " allow_experimental_reverse_key = 1, allow_dimensions_outside_sorting_key = 1,"
                + " index_granularity = %s, min_bytes_for_wide_part = %s")
            .formatted(
                split.stream().map(c -> c[0] + " " + c[1]).collect(Collectors.joining(", ")),
                engine,
                key,
                granuleRows,
                random.nextBoolean() ? 0 : 1 << 30));
  }

  /**
   * @param n gives the number from which keys are made
   * @param folded whether the insert folds the rows of each key
   */
  private void insert(List<String> columns, int part, String n, int rows, boolean folded)
      throws IOException {
    db.run(
        ("INSERT INTO t SELECT %s FROM (SELECT number, %s AS part, cityHash64(number, part, %s)"
                + " AS h, toUInt32(%s) AS n FROM numbers(%s)) SETTINGS optimize_on_insert = %s")
            .formatted(
                columns.stream().map(c -> c.split("\\|")[2]).collect(Collectors.joining(", ")),
                part,
                random.nextInt(1000),
                n,
                rows,
                folded ? 1 : 0));
  }

  /**
   * A large part at any place among small ones, whose keys repeat and also lie beyond its ends. A
   * scan of the API merges all rows, and a query searches the large part.
   */
  private void compareAroundALargePart(String engine, List<String> columns, String key)
      throws IOException {
    int rows = Sweep.size(500, 3000);
    create(engine, columns, key, List.of(7, 64, 8192).get(random.nextInt(3)));
    db.run(
        "ALTER TABLE t MODIFY SETTING enable_block_number_column = 1, enable_block_offset_column = 1");
    int parts = 2 + random.nextInt(3);
    int place = random.nextInt(parts);
    for (int part = 0; part < parts; part++) {
      if (part == place) {
        // Unless the insert folds them, two of its rows share a key.
        insert(columns, part, "number + 20 - (number = 300)", rows, random.nextBoolean());
      } else {
        String n = "if(h %% 4 = 0, 100 + h %% 3, intHash64(h) %% %s)".formatted(rows + 40);
        insert(columns, part, n, 1 + random.nextInt(30), false);
      }
    }
    db.run(
        List.of(
                "SELECT 1",
                "DELETE FROM t WHERE toUInt32(Time) % 13 = 0",
                "UPDATE t SET Value = 0.5 WHERE toUInt32(Time) % 13 = 0")
            .get(random.nextInt(3)));
    List<String> scanned = db.rows(db.engine.table("t").newScan().finalRows(true));
    // The part is large only in a draw that makes FINAL_LONE_ROWS small.
    int large = 0;
    for (int draw = 0; draw < 20 && large < 2; draw++) {
      try (SmallThresholds small =
          SmallThresholds.draw(random.nextLong(), one -> one.name().matches("(FINAL|MERGE)_.*"))) {
        String what = "%s by %s, seed %s".formatted(engine, key, seed);
        assertThat(db.run("SELECT * FROM t FINAL")).as(what).isEqualTo(scanned);
        assertThat(db.run("SELECT count() FROM t FINAL"))
            .as(what)
            .containsExactly("" + scanned.size());
        large += small.crossed().contains(Threshold.FINAL_LONE_ROWS) ? 1 : 0;
      }
    }
    assertThat(db.engine.allocator().getAllocatedMemory()).isZero();
  }

  @Tag("sweep")
  @Test
  @Tag("extended")
  void everyEngineGivesTheSameRowsAroundALargePart() throws IOException {
    // A row with one of these columns is always merged in a SummingMergeTree.
    List<String> simple =
        COLUMNS.stream().filter(one -> !one.matches(".*(Map\\.|AggregateFunction).*")).toList();
    for (String engine : ENGINES.subList(0, ENGINES.size() - 1)) {
      compareAroundALargePart(
          engine, engine.startsWith("Summing") ? simple : COLUMNS, "(Path, Time)");
    }
  }

  @Tag("sweep")
  @Test
  @Tag("extended")
  void everyKeyIsFoundInALargePart() throws IOException {
    for (String line : KEYS) {
      String[] key = line.split("\\|");
      List<String> columns = new ArrayList<>(COLUMNS.subList(0, 3));
      columns.addAll(List.of("k|" + key[0] + "|" + key[1], "id|UInt32|part * 1000000 + number"));
      compareAroundALargePart("ReplacingMergeTree", columns, key[2]);
    }
  }

  @Tag("sweep")
  @Test
  @Tag("extended")
  void everyEngineGivesTheSameRowsFromColumnsAndFromVectors() throws IOException {
    for (String engine : ENGINES) {
      int parts = List.of(1, 2, 3, 6).get(random.nextInt(4));
      fill(engine, COLUMNS, "(Path, Time)", parts, Sweep.size(700, 10_000));
      String what = "%s, %s parts, seed %s".formatted(engine, parts, seed);
      List<String> scanned = db.rows(db.engine.table("t").newScan().finalRows(true));
      String few =
          "SELECT many, assumeNotNull(note), reinterpretAsInt8(assumeNotNull(choice)) FROM t";
      List<String> fewColumns = db.run(few + " FINAL");

      assertThat(db.run("SELECT * FROM t FINAL SETTINGS use_columns_cache = 0"))
          .as(what)
          .isEqualTo(scanned);
      long hits = db.engine.columnCache().hitCount();
      for (int read = 0; read < 3; read++) {
        assertThat(db.run("SELECT * FROM t FINAL"))
            .as("%s, read %d", what, read)
            .isEqualTo(scanned);
      }
      assertThat(db.engine.columnCache().hitCount()).as(what).isGreaterThan(hits);
      assertThat(db.run("SELECT count() FROM t FINAL"))
          .as(what)
          .containsExactly("" + scanned.size());

      db.run("OPTIMIZE TABLE t FINAL");
      String left =
          engine.startsWith("Collapsing")
              ? " WHERE s = 1"
              : engine.contains("gone") ? " WHERE NOT gone" : "";
      assertThat(db.run("SELECT * FROM t" + left)).as(what).isEqualTo(scanned);
      assertThat(db.run(few + left)).as(what).isEqualTo(fewColumns);
    }
  }

  @Tag("sweep")
  @Test
  @Tag("extended")
  void everyKeyOrdersAndJoinsRowsAsASortDoes() throws IOException {
    for (String line : KEYS) {
      String[] key = line.split("\\|");
      int parts = List.of(2, 3, 7).get(random.nextInt(3));
      List<String> columns =
          List.of(
              "k|" + key[0] + "|" + key[1],
              COLUMNS.get(0),
              COLUMNS.get(1),
              "id|UInt32|part * 1000000 + number");
      fill("ReplacingMergeTree", columns, key[2], parts, Sweep.size(3000, 50_000));
      String elements = key[2].replaceAll("^\\((.*)\\)$", "$1");
      // The direction of a key moves NULL and NaN too.
      List<String> expected =
          db.run(
              "SELECT max(id) FROM t GROUP BY %s ORDER BY %s"
                  .formatted(
                      elements.replace(" DESC", ""), elements.replace("DESC", "DESC NULLS FIRST")));
      String what = "%s, %s parts, seed %s".formatted(line, parts, seed);

      for (int read = 0; read < 3; read++) {
        assertThat(db.run("SELECT id FROM t FINAL")).as(what).isEqualTo(expected);
      }
      db.run("OPTIMIZE TABLE t FINAL");
      assertThat(db.run("SELECT id FROM t")).as(what).isEqualTo(expected);
    }
  }

  @Test
  @Tag("extended")
  void tooLittleMemoryIsRefusedAndLeavesNothingBehind() throws IOException {
    for (String engine : List.of("ReplacingMergeTree", "SummingMergeTree")) {
      fill(engine, COLUMNS, "(Path, Time)", 6, 3000);
      String query = "SELECT * FROM t FINAL SETTINGS use_columns_cache = 0, max_memory_usage = ";
      List<String> rows = List.of();
      int refused = 0;
      for (long limit = 100_000L + random.nextInt(50_000); rows.isEmpty(); limit += limit / 3) {
        try {
          rows = db.run(query + limit);
        } catch (EngineException e) {
          assertThat(e.code()).as("seed %d", seed).isEqualTo(ErrorCode.MEMORY_LIMIT_EXCEEDED);
          refused++;
        }
        assertThat(db.engine.allocator().getAllocatedMemory()).as("seed %d", seed).isZero();
      }
      assertThat(refused).isPositive();
      assertThat(rows).isEqualTo(db.run(query + 0));
    }
  }

  @Test
  void aSumThatIsNotAskedForStillKeepsItsRow() throws IOException {
    db.run(
        "CREATE TABLE t (k UInt32, a Int32, b Int32, c Int32, text String) ENGINE ="
            + " SummingMergeTree ORDER BY k",
        "INSERT INTO t SELECT number, 1, 1, 1, 'x' FROM numbers(40000)",
        "INSERT INTO t SELECT number, -(number % 2), -(number % 3), -(number % 5), 'y' FROM"
            + " numbers(40000)");
    String left = "SELECT count(), sum(1 - number % 2) FROM numbers(40000) WHERE number % 30 != 1";

    assertThat(db.run("SELECT count(), toInt64(sum(a)) FROM t FINAL")).isEqualTo(db.run(left));
    assertThat(db.run("SELECT count() FROM t FINAL")).containsExactly("38666");
  }

  @Test
  void rowsAreCountedWhereNoColumnDecides() throws IOException {
    db.run(
        "CREATE TABLE t (text String) ENGINE = SummingMergeTree ORDER BY tuple() SETTINGS"
            + " allow_suspicious_primary_key = 1",
        "INSERT INTO t VALUES ('a'), ('a')",
        "INSERT INTO t VALUES ('b')");

    assertThat(db.run("SELECT count() FROM t FINAL")).containsExactly("3");
  }
}
