package io.coppice.query.exec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.scan.ScanTasks;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every way to sort gives the same rows: in memory, through files, and as a top-N. */
class SortingTest {

  /** Keeps a subquery apart, so that its rows are sorted and not read in an order. */
  private static final String AS_WRITTEN = " SETTINGS query_plan_enable_optimizations = 0";

  private static final String SPILL = " SETTINGS max_bytes_before_external_sort = 1";

  /** Columns by name, computed from a random {@code h}. Few values make ties, extremes included. */
  static final List<String> COLUMNS =
      List.of(
          "toInt8(h) AS i8",
          "toUInt16(h) AS u16",
          "toUInt32(h) AS u32",
          "toInt64(h) AS i64",
          "[0, 1, 18446744073709551615, h][h % 4 + 1] AS u64",
          "[NULL, 9223372036854775807, -9223372036854775808, toInt64(h % 5)][h % 4 + 1] AS ni64",
          "[nan, inf, -inf, 0., -0., toInt16(h) / 7][h % 6 + 1] AS f64",
          "CAST([NULL, nan, -1.5, toUInt8(h)][h % 4 + 1], 'Nullable(Float32)') AS nf32",
          "toBool(h % 2) AS b",
          "toDate(h % 40000) AS d",
          "toDateTime(h % 4294967296, 'UTC') AS dt",
          "toDateTime(id, 'UTC') AS rising",
          "toDecimal64(toInt16(h), 2) AS dec",
          "toInt128(toInt8(h)) * toInt128([1, 9223372036854775807][h % 3 % 2 + 1]) AS i128",
          "if(h % 5 = 0, NULL, toUInt256(h % 7) * toUInt256(h % 3 * 9000000000000000000)) AS nu256",
          "toUUID(concat('0000000', toString(h % 3), '-0000-0000-', ['0', 'f'][h % 2 + 1],"
              + " '000-00000000000', toString(h % 7))) AS uuid",
          "concat(repeat('ab', h % 9), ['', '\\0', '\\xff', toString(h % 999)][h % 4 + 1]) AS s",
          "concat(repeat('x', 230), toString(h % 50)) AS far",
          "CAST([NULL, '', 'a', 'b'][h % 4 + 1], 'LowCardinality(Nullable(String))') AS lc",
          "toFixedString(toString(h % 1000000000), 9) AS fs",
          "CAST(toInt8(h % 2) - 1, 'Enum8(\\'z\\' = -1, \\'a\\' = 0)') AS e",
          "arrayMap(x -> x * h % 3, range(h % 3)) AS a",
          "(toInt8(h % 3), toString(h % 11)) AS t");

  private static final List<String> WHERES =
      List.of("", " WHERE i8 > 100", " WHERE id % 4000 < 70 OR s = 'ab'", " WHERE id > 2500");

  static List<String> table(int partRows) {
    String rows =
        "SELECT id, "
            + IntStream.range(0, COLUMNS.size())
                .mapToObj(i -> COLUMNS.get(i).replaceAll("\\bh\\b", "cityHash64(id, " + i + ")"))
                .collect(Collectors.joining(", "))
            + " FROM (SELECT number AS id FROM numbers(";
    List<String> statements = new ArrayList<>();
    statements.add(
        "CREATE TABLE t ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 100 AS "
            + (rows + partRows + "))"));
    for (int part = 1; part < 4; part++) {
      statements.add("INSERT INTO t " + rows + part * partRows + ", " + partRows + "))");
    }
    return statements;
  }

  private static Random random() {
    long seed = Seeds.seed();
    return new Random(seed);
  }

  /** An ORDER BY that begins with a column. */
  private static String order(int first, Random random) {
    List<String> keys = new ArrayList<>();
    for (int column = first, left = random.nextInt(3); left >= 0; left--) {
      keys.add(
          COLUMNS.get(column).replaceAll(".* AS ", "")
              + (random.nextBoolean() ? " DESC" : "")
              + (random.nextBoolean() ? " NULLS FIRST" : ""));
      column = random.nextInt(COLUMNS.size());
    }
    return " ORDER BY " + String.join(", ", keys);
  }

  static Engine engine(int threads, List<String> statements) throws IOException {
    Engine engine =
        Engine.open(EngineConfig.on(new SimDisk(1)).withThreads(threads).withBackgroundThreads(0));
    for (String statement : statements) {
      new Session(engine).execute(statement).close();
    }
    return engine;
  }

  static List<String> lines(Engine engine, String sql) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), sql).lines().toList();
  }

  @Tag("sweep")
  @Test
  @Tag("extended")
  void topNAndSpillingGiveTheRowsOfAFullSortWithTiesInScanOrder() throws IOException {
    Random random = random();
    List<String> statements = new ArrayList<>(table(1500));
    statements.add("DELETE FROM t WHERE id % 17 = 3 AND id < 2000");
    try (Engine one = engine(1, statements);
        Engine three = engine(3, statements)) {
      for (int round = 0; round < COLUMNS.size() * Seeds.count(Sweep.size(1, 10)); round++) {
        Engine engine = random.nextBoolean() ? one : three;
        String order = order(round % COLUMNS.size(), random);
        String where = WHERES.get(random.nextInt(WHERES.size()));
        String select = "SELECT id, s, a FROM t" + where + order;
        List<String> all = lines(engine, select + ", id");
        assertThat(lines(engine, select)).as(select).isEqualTo(all);
        assertThat(lines(engine, select + SPILL)).as(select + SPILL).isEqualTo(all);
        int limit = 1 + random.nextInt(random.nextBoolean() ? 12 : 2000);
        int offset = Math.min(all.size(), random.nextInt(3) * 20);
        List<String> first = all.subList(offset, Math.min(all.size(), offset + limit));
        String tail = " LIMIT " + limit + " OFFSET " + offset;
        String nested = select.replace("FROM t", "FROM (SELECT * FROM t)") + tail;
        try (SmallThresholds small = SmallThresholds.drawIfOdd(Seeds.seed() + round)) {
          for (String sql :
              List.of(
                  select + tail,
                  nested + AS_WRITTEN,
                  nested + SPILL + ", query_plan_enable_optimizations = 0")) {
            assertThat(lines(engine, sql)).as(sql).isEqualTo(first);
          }
        }
        assertThat(engine.allocator().getAllocatedMemory()).isZero();
      }
    }
  }

  @Tag("peer")
  @Test
  void ordersEqualThoseOfClickHouse() throws IOException {
    Random random = random();
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = engine(2, table(1000))) {
      table(1000).forEach(peer::run);
      for (int round = 0; round < COLUMNS.size() * 4; round++) {
        String sql = "SELECT id FROM t" + order(round % COLUMNS.size(), random) + ", id";
        ChdbPeer.Answer answer = peer.ask(sql, "TSV");
        assertThat(answer.ok()).as(answer.error()).isTrue();
        assertThat(lines(engine, sql))
            .as(sql)
            .isEqualTo(new String(answer.bytes(), UTF_8).lines().toList());
      }
    }
  }

  @Test
  void aTopNReadsOtherColumnsOnlyWhereItsRowsAre() throws IOException {
    try (Engine engine =
        engine(
            2,
            List.of(
                "CREATE TABLE t (k UInt32, time UInt32, text String, twice ALIAS time * 2) ENGINE ="
                    + " MergeTree ORDER BY k SETTINGS index_granularity = 256,"
                    + " min_bytes_for_wide_part = 0, min_compress_block_size = 1024",
                "INSERT INTO t SELECT number, number * 7919 % 200000, repeat('x', 200) ||"
                    + " toString(number) FROM numbers(200000)"))) {
      Session session = new Session(engine);
      String sql =
          "SELECT time, substring(text, 201), _part_offset FROM t ORDER BY time DESC LIMIT 2";
      assertThat(Texts.tsv(session, engine.allocator(), sql))
          .isEqualTo("199999\t182321\t182321\n199998\t164642\t164642");
      assertThat(session.read().rows()).isEqualTo(200_000);
      assertThat(session.read().bytes()).isLessThan(4_000_000);
      assertThat(lines(engine, "EXPLAIN " + sql).stream().map(String::strip))
          .contains("Top-N threshold column: time", "Lazily read columns: text, _part_offset");
    }
  }

  @SuppressWarnings("deprecation") // released programs read tasks so
  @Test
  void tasksAreStillReadAsVectorsWithPositions() throws IOException {
    List<String> statements =
        List.of(
            "CREATE TABLE t ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 100 AS"
                + " SELECT toUInt32(number) AS k FROM numbers(20000)");
    try (Engine engine = engine(1, statements);
        ScanTasks tasks =
            engine.table("t").scan().where("k % 70 = 1").openTasks(engine.allocator())) {
      ScanTasks.Reader reader = tasks.reader(List.of("k"), true);
      assertThat(reader.read(0).getRowCount()).isEqualTo(286);
      assertThat(reader.positions()).startsWith(1, 71).endsWith(19_951);
      VectorSchemaRoot some = reader.read(0, new int[] {150, 19_000}, 2);
      assertThat(some.getVector(0)).hasToString("[141, 19041]");
      assertThat(reader.positions()).containsExactly(141, 19_041);
    }
  }

  @Test
  @Tag("extended")
  void aTopNTakesAnyConditionAndAnyKey() throws IOException {
    try (Engine engine =
        engine(
            2,
            List.of(
                "CREATE TABLE t (k UInt32, time UInt32, text String, twice ALIAS time * 2) ENGINE ="
                    + " MergeTree PARTITION BY k % 3 ORDER BY k SETTINGS index_granularity = 16",
                "INSERT INTO t SELECT number, number * 7919 % 4000, toString(number) FROM"
                    + " numbers(4000)"))) {
      for (String where :
          List.of(
              "k < 90 OR k BETWEEN 700 AND 900 OR k > 3900",
              "text LIKE '%77'",
              "1",
              "0",
              "k > 5 AND 0",
              "rand() >= 0",
              "toTypeName(k) = 'UInt32'")) {
        for (String order : List.of("time", "twice DESC", "time % 10, text DESC", "'a'", "NULL")) {
          String query = "SELECT k, text FROM %s WHERE " + where.replace("%", "%%");
          String tail = " ORDER BY " + order + " LIMIT 7";
          assertThat(lines(engine, query.formatted("t") + tail))
              .as(where + tail)
              .isEqualTo(
                  lines(engine, query.formatted("(SELECT *, twice FROM t)") + tail + AS_WRITTEN));
        }
      }
    }
  }

  @Test
  void aggregateStatesAreRefusedAsKeys() throws IOException {
    try (Engine engine = engine(1, List.of())) {
      assertThatThrownBy(() -> lines(engine, "SELECT uniqState(1) AS s ORDER BY s"))
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ILLEGAL_COLUMN));
    }
  }

  @Test
  @Tag("extended")
  void aTopNReadsThePartsOfItsStartWhateverHappensToThem() throws IOException {
    try (Engine engine = engine(2, table(50))) {
      String sql = "SELECT id FROM t ORDER BY i64 LIMIT 3";
      List<String> before = lines(engine, sql);
      List<String> seen = new ArrayList<>();
      try (QueryResult result = new Session(engine).execute(sql)) {
        new Session(engine).execute("TRUNCATE TABLE t").close();
        while (result.next()) {
          for (int row = 0; row < result.batch().getRowCount(); row++) {
            seen.add(result.batch().getVector(0).getObject(row).toString());
          }
        }
      }
      assertThat(seen).hasSize(3).isEqualTo(before);
    }
  }

  /** The last part has too many values for the dictionary, or too long ones, or neither. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"toString(number)", "repeat('y', number % 3 * 200)", "NULL"})
  void aSortOfNumberedStringsGivesTheRowsOfOneWithout(String later) throws IOException {
    String insert =
        "INSERT INTO t SELECT number, cityHash64(number) %% 50, %s, toInt16(number * 77)"
            + " FROM numbers(%s, %s)";
    List<String> statements =
        List.of(
            "CREATE TABLE t (id UInt32, k UInt8, s LowCardinality(Nullable(String)),"
                + " d Nullable(Decimal(9, 1))) ENGINE = MergeTree ORDER BY id",
            insert.formatted("['a', '', NULL][number % 3 + 1]", 0, 3000),
            insert.formatted(later, 3000, 9000));
    try (Engine engine = engine(2, statements)) {
      for (String order : List.of("k", "d DESC")) {
        String select = "SELECT id, s, d FROM t ORDER BY " + order;
        // A limit, which leaves all rows here, keeps the columns as they are.
        List<String> expected = lines(engine, select + ", id LIMIT 20000");
        assertThat(expected).hasSize(12_000);
        for (long bytes : new long[] {0, 1 << 20, 1}) {
          String sql =
              select + " SETTINGS max_block_size = 2000, max_bytes_before_external_sort = " + bytes;
          assertThat(lines(engine, sql)).as(sql).isEqualTo(expected);
        }
        try (QueryResult unread = new Session(engine).execute(select)) {
          assertThat(unread.givesRows()).isTrue();
        }
        assertThat(engine.allocator().getAllocatedMemory()).isZero();
      }
    }
  }
}
