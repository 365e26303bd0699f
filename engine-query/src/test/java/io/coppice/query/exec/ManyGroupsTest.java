package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** GROUP BY and DISTINCT give the same in one table, in partitions and on disk. */
class ManyGroupsTest {
  private static final long SEED = Seeds.seed();
  private static final int ROWS = 200_000;
  private static final String SPILLING = " SETTINGS max_bytes_before_external_group_by = 1000000";

  /** The same rows in single batches. */
  private static final String CHAIN = "(SELECT * FROM t LIMIT 1000000)";

  /** Keys of every layout, with few values and with many. */
  private static final List<String> KEYS =
      List.of(
          "k % 3 = 0 ? NULL : toString(k), toUInt8(n % 2)",
          "k",
          "toUInt32(k)",
          "toInt8(k), toUInt8(n % 3)",
          "toUInt16(k)",
          "intDiv(n * n, 100000) * n",
          "k % 5 = 0 ? NULL : k",
          "k % 5 = 0 ? NULL : toInt16(k), toBool(n % 2)",
          "repeat('x', intDiv(n, 9000))",
          "repeat('a', k % 4), repeat('a', n % 4)",
          "concat(repeat('-', k % 40), toString(k))",
          "toLowCardinality(toString(k % 100)), toDate(n % 700)",
          "toDecimal64(k % 50000, 2), toFloat32(n % 3)",
          "toUInt256(k), toFixedString(toString(n % 10), 3)",
          "[k % 300, NULL], (k % 200, toString(n % 2))",
          "map(toString(k), n % 2), NULL");

  @TempDir static Path directory;
  private static Engine one;
  private static Engine three;

  @BeforeAll
  static void load() throws IOException {
    one = filled(1);
    three = filled(3);
  }

  /** Six parts, so that a scan has two runs. */
  private static Engine filled(int threads) throws IOException {
    Engine engine =
        Engine.open(
            EngineConfig.at(directory.resolve("threads-" + threads))
                .withThreads(threads)
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0));
    Session session = new Session(engine);
    session.execute("CREATE TABLE t (n UInt64, k UInt64) ENGINE = MergeTree ORDER BY n").close();
    for (int from = 0; from < ROWS; from += 35_000) {
      session
          .execute(
              ("INSERT INTO t SELECT number, cityHash64(cityHash64(number, %s) %% 150000)"
                      + " FROM numbers(%s, %s)")
                  .formatted(SEED, from, Math.min(35_000, ROWS - from)))
          .close();
    }
    return engine;
  }

  @AfterAll
  static void close() {
    one.close();
    three.close();
  }

  @AfterEach
  void nothingIsLeft() throws IOException {
    assertThat(temporaryFiles()).isEmpty();
    assertThat(three.allocator().getChildAllocators())
        .noneMatch(child -> child.getName().equals("statement"));
  }

  private static List<Path> temporaryFiles() throws IOException {
    Path tmp = directory.resolve("threads-3/tmp");
    try (Stream<Path> all = Files.exists(tmp) ? Files.walk(tmp) : Stream.empty()) {
      return all.skip(1).toList();
    }
  }

  private static List<String> lines(Engine engine, String sql) throws IOException {
    return List.of(Texts.tsv(new Session(engine), engine.allocator(), sql).split("\n", -1));
  }

  /** Lists are too long to be printed. */
  private static void same(String what, List<String> found, List<String> expected) {
    assertThat(found.size()).as(what).isEqualTo(expected.size());
    for (int i = 0; i < found.size(); i++) {
      if (!found.get(i).equals(expected.get(i))) {
        assertThat(found.get(i)).as("%s, row %d", what, i).isEqualTo(expected.get(i));
      }
    }
  }

  private static List<String> sorted(List<String> lines) {
    return lines.stream().sorted().toList();
  }

  @Tag("slow")
  @Test
  void keysOfEveryLayoutAreGroupedAsTheirTextsAre() throws IOException {
    for (String keys : KEYS) {
      List<String> rows = lines(one, "SELECT %s FROM t".formatted(keys));
      Map<String, long[]> groups = new LinkedHashMap<>();
      for (int n = 0; n < rows.size(); n++) {
        long first = n;
        groups.computeIfAbsent(rows.get(n), key -> new long[] {first, 0})[1]++;
      }
      List<String> expected = new ArrayList<>();
      groups.forEach((key, state) -> expected.add(key + "\t" + state[0] + "\t" + state[1]));
      expected.sort(null);
      for (String from : List.of("t", CHAIN)) {
        String sql = "SELECT %s, any(n), count() FROM %s GROUP BY %s".formatted(keys, from, keys);
        same(sql, sorted(lines(three, sql)), expected);
        same(sql + SPILLING, sorted(lines(three, sql + SPILLING)), expected);
      }
      String distinct = "SELECT DISTINCT %s FROM t".formatted(keys);
      List<String> values = List.copyOf(groups.keySet());
      same(distinct, lines(three, distinct), values);
      same(distinct + SPILLING, sorted(lines(three, distinct + SPILLING)), sorted(values));
    }
  }

  @Tag("slow")
  @Test
  void everyFunctionGivesTheSameWhateverTheThreadsAndTheMemory() throws IOException {
    List<String> functions =
        List.of(
            "groupArray(n), uniqExact(n % 3), quantileExact(n), sum(n / 8), argMin(toString(n),"
                + " -n)",
            "anyLast(n), min(toString(n)), max(toDecimal64(n, 3)), avg(toDecimal32(n, 1))",
            "uniq(n), uniqCombined(n), uniqExact(toString(n), n % 2), uniqExact([n % 2])",
            "sumIf(n, n % 3 = 0), max(n % 2 = 0 ? NULL : n), sumDistinct(n % 4), sumCount(n)",
            "sumMap([n % 3], [n]), arraySort(groupUniqArray(n % 3)), groupBitmap(n), groupBitOr(n)",
            "hex(quantileExactState(n)), hex(avgState(n)), sumArray([n, 1]), median(n)",
            "quantileTDigest(n), varPop(n % 16), quantiles(0.1, 0.9)(n)");
    for (String some : functions) {
      String sql = "SELECT k, " + some + " FROM ";
      List<String> all = lines(one, sql + "t GROUP BY k");
      same(some + ", threads", lines(three, sql + "t GROUP BY k"), all);
      same(some + ", on disk", lines(three, sql + "t GROUP BY k" + SPILLING), all);
      same(some + ", chain", sorted(lines(three, sql + CHAIN + " GROUP BY k")), sorted(all));
      List<String> few = lines(three, sql + "t WHERE k % 50 = 0 GROUP BY k");
      assertThat(few.size()).isBetween(1000, 5000);
      assertThat(new HashSet<>(all).containsAll(few)).as(some).isTrue();
    }
  }

  @Test
  @Tag("extended")
  void distinctValuesAreCountedAsTheirGroupsAre() throws IOException {
    for (String value : List.of("k", "concat(repeat('\\0', k % 20), toString(k % 40000))")) {
      String pairs = "SELECT DISTINCT n % 3 AS g, " + value + " AS v FROM t";
      List<String> byGroup =
          lines(one, "SELECT g, count() FROM (" + pairs + ") GROUP BY g ORDER BY g");
      List<String> inAll = lines(one, "SELECT count() FROM (SELECT DISTINCT " + value + " FROM t)");
      for (String settings : List.of("", SPILLING)) {
        String count = "uniqExact(" + value + ") FROM t";
        assertThat(lines(three, "SELECT " + count + settings)).isEqualTo(inAll);
        assertThat(
                lines(three, "SELECT n % 3 AS g, " + count + " GROUP BY g ORDER BY g" + settings))
            .isEqualTo(byGroup);
      }
    }
  }

  @Test
  void groupsThatExceedTheBudgetSpillUnlessThatIsTurnedOff() throws IOException {
    for (String groups :
        List.of(
            "SELECT number * 3 AS x FROM numbers(2000000) GROUP BY x",
            "SELECT DISTINCT number * 3 AS x FROM numbers(2000000)")) {
      String sql =
          "SELECT count(), sum(x) FROM (" + groups + ") SETTINGS max_memory_usage = 16000000";
      assertThat(lines(three, sql)).containsExactly("2000000\t5999997000000");
      fails(
          ErrorCode.MEMORY_LIMIT_EXCEEDED, sql + ", max_bytes_ratio_before_external_group_by = 0");
    }
  }

  @Test
  void temporaryFilesGoAwayAfterAnErrorAndAfterAnEarlyEnd() throws IOException {
    for (String sql : List.of("SELECT k, count() FROM t GROUP BY k", "SELECT DISTINCT k FROM t")) {
      fails(
          ErrorCode.TOO_MANY_ROWS_OR_BYTES,
          sql + SPILLING + ", max_temporary_data_on_disk_size_for_query = 100000");
      assertThat(temporaryFiles()).isEmpty();
      try (QueryResult result = new Session(three).execute(sql + SPILLING)) {
        while (temporaryFiles().isEmpty()) {
          assertThat(result.next()).isTrue();
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void codesOfDictionariesAreGroupedAsTheirValuesAre() throws IOException {
    Session session = new Session(three);
    for (String statement :
        List.of(
            "CREATE TABLE low (n UInt32, a LowCardinality(Nullable(String)), b"
                + " LowCardinality(String)) ENGINE = MergeTree ORDER BY n SETTINGS"
                + " index_granularity = 1000, min_bytes_for_wide_part = 0, min_rows_for_wide_part ="
                + " 5000",
            "INSERT INTO low SELECT n, k % 7 = 0 ? NULL : toString(k % 5), toString(k % 11000)"
                + " FROM t WHERE n < 30000",
            "INSERT INTO low SELECT n, toString(k % 9), '' FROM t WHERE n < 3000",
            "ALTER TABLE low ADD COLUMN c LowCardinality(String) DEFAULT toString(n % 3)",
            "INSERT INTO low SELECT n, NULL, 'b', 'c' FROM t WHERE n < 10",
            "INSERT INTO low VALUES (1, '', '', '')",
            "INSERT INTO low VALUES (2, '3', '7', '1')")) {
      session.execute(statement).close();
    }
    for (String keys : List.of("a", "b, a", "c, n % 2, a")) {
      for (String where : List.of("1", "n % 2500 < 9", "a != '1'", "concat(a, b) < '3'")) {
        String select = "SELECT " + keys + ", count(), sum(n) FROM ";
        String rest = " WHERE " + where + " GROUP BY " + keys;
        same(
            select + rest,
            lines(three, select + "low" + rest),
            lines(three, select + "(SELECT * FROM low LIMIT 1000000)" + rest));
      }
    }
  }

  @Test
  void dependentKeysAndSumsWithConstantsGiveWhatTheRowsGive() throws IOException {
    String rows =
        " FROM (SELECT toInt8(k) AS i, toUInt8(k) AS u, k FROM t WHERE n < 1000 LIMIT 1000000)";
    for (String term : List.of("u + 300", "i + 1", "5 - u", "u + -7", "k + 9", "k - 1")) {
      String sum = "sum(%s) AS s, toTypeName(s)";
      assertThat(lines(one, "SELECT " + sum.formatted(term) + rows))
          .isEqualTo(lines(one, "SELECT " + sum.formatted("materialize(" + term + ")") + rows));
    }
    String rest = " FROM numbers(5) GROUP BY a, b, c";
    assertThat(lines(one, "SELECT 7 AS a, b - 1 AS c, number % 2 AS b, count()" + rest))
        .containsExactly("7\t-1\t0\t3", "7\t0\t1\t2");
    assertThat(lines(one, "SELECT 7 AS a, 8 AS b, rand64() AS c" + rest)).hasSize(5);
    assertThat(lines(one, "SELECT 1 AS a, 2 AS b FROM numbers(0) GROUP BY a, b"))
        .containsExactly("");
  }

  @Test
  void sumsWithoutKeysAreThoseOfAGroup() throws IOException {
    for (String type : "Int8 UInt8 Int16 UInt16 Int32 UInt32 Int64 UInt64 Bool".split(" ", -1)) {
      String sums = "sum(to%1$s(k)), avg(to%1$s(k)), sum(to%1$s(n - n - 1))".formatted(type);
      String sql = "SELECT " + sums + " FROM t WHERE n < 5000";
      assertThat(lines(one, sql)).as(type).isEqualTo(lines(one, sql + " GROUP BY n > 5000"));
    }
  }

  @Test
  void rowsThatAreReadAgainCountOnce() throws IOException {
    String sql = "SELECT k FROM t GROUP BY k LIMIT 1 SETTINGS max_rows_to_read = " + ROWS;
    assertThat(lines(three, sql)).hasSize(1);
  }

  /** A run of such rows took more than all memory, before any of them could go to disk. */
  @Test
  @Tag("slow")
  void longComputedValuesSpill() throws IOException {
    String value = "concat(toString(n), repeat('x', 2000))";
    for (String rows :
        List.of(
            "t",
            "(SELECT * FROM t)",
            CHAIN,
            "(SELECT n FROM t UNION ALL SELECT n FROM t WHERE 0)",
            "(SELECT number AS n FROM numbers(" + ROWS + "))")) {
      for (String select :
          List.of("%s AS v FROM %s GROUP BY v", "any(%s) AS v FROM %s GROUP BY n")) {
        String sql =
            "SELECT count(), sum(cityHash64(v)) FROM (SELECT "
                + select.formatted(value, rows)
                + ") SETTINGS max_memory_usage = 300000000";
        assertThat(lines(three, sql))
            .as(sql)
            .isEqualTo(lines(three, "SELECT count(), sum(cityHash64(" + value + ")) FROM t"));
      }
    }
  }

  /** Only states have sets. A set holds 8,192 keys, and becomes an estimate at any further row. */
  @Test
  @Tag("extended")
  void uniqCombinedGivesTheResultsOfItsStates() throws IOException {
    String rest =
        " FROM (SELECT number % 4 AS g, intDiv(number, 4) % (g + COUNT) AS v FROM numbers(ROWS))"
            + " GROUP BY g";
    for (int count : List.of(200, 3000, 8190, 30_000)) {
      for (int rows : List.of(8191, 8192, 8193, 40_000)) {
        String sized = rest.replace("COUNT", "" + count).replace("ROWS", "" + 4 * rows);
        assertThat(lines(one, "SELECT uniqCombined(v)" + sized))
            .as(sized)
            .isEqualTo(lines(one, "SELECT finalizeAggregation(uniqCombinedState(v))" + sized));
      }
    }
  }

  private static void fails(ErrorCode code, String sql) {
    assertThatThrownBy(() -> lines(three, sql))
        .as(sql)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
