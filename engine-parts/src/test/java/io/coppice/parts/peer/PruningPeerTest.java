package io.coppice.parts.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random conditions on tables of many kinds of keys: our scan of 26.7's parts finds the rows that
 * 26.7 finds, and reads no granule more than it says it would.
 */
@Tag("peer")
class PruningPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int CONDITIONS = Seeds.count(200, 300);
  private static final Pattern READ = Pattern.compile("Parts: \\d+ \\| Granules: (\\d+)");
  private static final String ASKED =
      " SETTINGS use_skip_indexes_on_data_read = 0, optimize_trivial_count_query = 0,"
          + " use_query_condition_cache = 0, optimize_use_implicit_projections = 0";

  private static final String UNPRUNED = ", use_primary_key = 0, use_skip_indexes = 0";
  private static final List<String> ORDERS =
      List.of("less", "lessOrEquals", "greater", "greaterOrEquals");

  private static final String COLUMNS =
      "a Int32, b String, d Date, t DateTime('UTC'), v Int64, n Nullable(Int32), u UInt64, s String,"
          + " arr Array(UInt32), f Float64, lc LowCardinality(String)";
  private static final String INDEXES =
      ", INDEX i_v v TYPE minmax GRANULARITY 1, INDEX i_f f TYPE minmax GRANULARITY 2"
          + ", INDEX i_n n TYPE minmax GRANULARITY 1, INDEX i_lc lc TYPE set(50) GRANULARITY 1"
          + ", INDEX i_a a TYPE set(0) GRANULARITY 2, INDEX i_al (a, lc) TYPE set(40) GRANULARITY 1"
          + ", INDEX i_u u TYPE bloom_filter(0.01) GRANULARITY 2"
          + ", INDEX i_arr arr TYPE bloom_filter GRANULARITY 1"
          + ", INDEX i_low lower(b) TYPE bloom_filter(0.001) GRANULARITY 1"
          + ", INDEX i_tok s TYPE tokenbf_v1(256, 3, 0) GRANULARITY 1"
          + ", INDEX i_ngr s TYPE ngrambf_v1(3, 512, 2, 0) GRANULARITY 2"
          + ", INDEX i_day toDate(t) TYPE minmax GRANULARITY 1";

  private static final Map<String, String> TABLES = tables();

  private static Map<String, String> tables() {
    Map<String, String> tables = new LinkedHashMap<>();
    String wide = " SETTINGS index_granularity = 16, min_bytes_for_wide_part = 0";
    String compact = " SETTINGS index_granularity = 10";
    tables.put("keys", "(%s) ENGINE = MergeTree ORDER BY (a, d, b)" + wide);
    tables.put(
        "functions",
        "(%s) ENGINE = MergeTree PARTITION BY toYYYYMM(t) ORDER BY (toDate(t), intDiv(a, 10), b)"
            + compact);
    tables.put(
        "falling",
        "(%s) ENGINE = MergeTree ORDER BY (a DESC, d, b DESC)"
            + wide
            + ", allow_experimental_reverse_key = 1");
    tables.put(
        "nulls",
        "(%s) ENGINE = MergeTree PARTITION BY a %% 3 ORDER BY (n, b)"
            + compact
            + ", allow_nullable_key = 1");
    tables.put(
        "texts",
        "(%s) ENGINE = MergeTree PARTITION BY (toStartOfMonth(d), lc) ORDER BY (b, u) " + wide);
    tables.put("short", "(%s) ENGINE = MergeTree PRIMARY KEY b ORDER BY (b, lc, a)" + wide);
    tables.put("days", "(%s) ENGINE = MergeTree PARTITION BY d ORDER BY (toYYYYMM(d), -a)" + wide);
    tables.put(
        "old",
        "(%s) ENGINE = MergeTree ORDER BY (f, toMonday(d))"
            + wide
            + ", index_granularity_bytes = 0");
    tables.put("indexes", "(%s" + INDEXES + ") ENGINE = MergeTree ORDER BY tuple()" + wide);
    tables.put(
        "packed",
        "(%s"
            + INDEXES
            + ") ENGINE = MergeTree ORDER BY (a % 7, v)".replace("%", "%%")
            + compact
            + ", packed_skip_index_max_bytes = 100000");
    return tables;
  }

  private static ChdbPeer peer;

  @BeforeAll
  static void fill() {
    peer = ChdbPeer.start();
    peer.run("CREATE DATABASE d");
    peer.run("SET session_timezone = 'UTC', max_threads = 1, max_partitions_per_insert_block = 0");
    for (String name : TABLES.keySet()) {
      peer.run(create(name));
      peer.run("SYSTEM STOP MERGES d." + name);
      for (int insert = 0; insert < 3; insert++) {
        peer.run(
            """
            INSERT INTO d.%s SELECT
              toInt32(h(0) %% 200) - 50,
              concat(char(97 + h(1) %% 5), if(h(2) %% 9 = 0, '', toString(h(2) %% 300))),
              toDate('2020-01-01') + h(3) %% %s,
              toDateTime('2020-01-01 00:00:00', 'UTC') + h(4) %% (86400 * 60),
              number,
              if(h(5) %% 7 = 0, NULL, h(5) %% 100),
              cityHash64(number %% 90, 6),
              concat('word', toString(intDiv(number, 40) %% 50), ' tok', toString(h(6) %% 17), '-x'),
              if(h(7) %% 3 = 0, [], [intDiv(number, 30) %% 55, h(8) %% 55]),
              if(h(9) %% 50 = 0, nan, (h(9) %% 1000) / 7 - 50),
              concat('k', toString(intDiv(number, 100) %% 12))
            FROM numbers(%s, 800)
            """
                .formatted(name, name.equals("days") ? "40" : "366", 1000 * insert)
                .replaceAll("h\\((\\d)\\)", "cityHash64(number, " + SEED + ", $1)"));
      }
    }
  }

  @AfterAll
  static void close() {
    peer.close();
  }

  private static String create(String name) {
    return "CREATE TABLE d." + name + " " + TABLES.get(name).formatted(COLUMNS);
  }

  private static List<LoadedPart> parts(
      String name, TableDefinition table, BufferAllocator allocator) throws IOException {
    List<String> names =
        List.of(
            peer.text(
                    "SELECT name FROM system.parts WHERE database = 'd' AND active AND table = '"
                        + name
                        + "'")
                .split("\n"));
    return Rows.parts(peer.tableDirectory("d", name), names, table, allocator);
  }

  @Test
  void rowsAreThoseOfTheEngineAndGranulesNoMore() throws Exception {
    List<String> problems = new ArrayList<>();
    int equal = 0;
    int fewer = 0;
    int pruned = 0;
    int lost = 0;
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try (BufferAllocator allocator = new RootAllocator()) {
      Map<String, TableDefinition> tables = new LinkedHashMap<>();
      Map<String, List<LoadedPart>> parts = new LinkedHashMap<>();
      for (String name : TABLES.keySet()) {
        tables.put(name, TableDefinition.parse(create(name), Profile.MODERN));
        parts.put(name, parts(name, tables.get(name), allocator));
      }
      List<String> names = List.copyOf(TABLES.keySet());
      for (int i = 0; i < CONDITIONS; i++) {
        String name = names.get(i % names.size());
        String where = new RandomPredicates(SEED + i).next();
        String label = "seed %s, table %s, WHERE %s".formatted(SEED + i, name, where);
        String query = "SELECT count() FROM d." + name + " WHERE " + where + ASKED;
        ChdbPeer.Answer count = peer.ask(query, "TSV");
        if (!count.ok()) {
          problems.add(label + "\n    the engine: " + count.error());
          continue;
        }
        long rows = Long.parseLong(new String(count.bytes(), UTF_8).strip());
        long unpruned = Long.parseLong(peer.text(query + UNPRUNED));
        boolean loses = unpruned != rows; // of NaN the engine's own pruning leaves rows out
        rows = unpruned;
        String plan = peer.text("EXPLAIN indexes = 1 " + query);
        Matcher read = READ.matcher(plan);
        long granules = read.find() ? Long.parseLong(read.group(1)) : 0;
        try {
          Scan scan =
              Scan.of(parts.get(name)).table(tables.get(name)).where(where).columns(List.of());
          long ours;
          long all;
          try (BatchStream batches = scan.open(allocator)) {
            check(problems, label + ": rows", rows, count(batches));
            ours = batches.report().granulesAfterIndexes();
            all = batches.report().granules();
          }
          // A scan below Threshold.SCAN_UNANALYSED_ROWS looks for no contradiction outside the
          // keys.
          if (ours == all && scan.explain(allocator).granulesAfterIndexes() == 0) {
            ours = 0;
          }
          loses |= ours > granules && losesNaN(name, where);
          lost += loses ? 1 : 0;
          if (ours > granules && !loses) {
            problems.add(label + "\n    granules " + ours + ", the engine reads " + granules);
          }
          equal += ours == granules && !loses ? 1 : 0;
          fewer += ours < granules && !loses ? 1 : 0;
          pruned += ours < all ? 1 : 0;
          try (BatchStream batches = scan.pruning(false).open(allocator)) {
            check(problems, label + ": rows without pruning", rows, count(batches));
          }
          try (BatchStream batches = scan.on(threads, 2).batchRows(64).open(allocator)) {
            check(problems, label + ": rows on two threads", rows, count(batches));
          }
          try (BatchStream batches = scan.on(threads, 2).batchRows(16).open(allocator)) {
            batches.next();
          }
        } catch (EngineException | IllegalStateException e) {
          problems.add(label + "\n    " + e);
        }
        check(problems, label + ": bytes left", 0, allocator.getAllocatedMemory());
      }
    } finally {
      threads.shutdown();
    }
    System.out.printf(
        "pruning: seed %s, %s conditions on %s tables, granules as 26.7 reads them in %s, fewer in %s,"
            + " in %s it loses rows itself; something left out in %s; 0 skipped%n",
        SEED, CONDITIONS, TABLES.size(), equal, fewer, lost, pruned);
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
    assertThat(equal + fewer + lost).isEqualTo(CONDITIONS);
    assertThat(lost).isLessThanOrEqualTo(CONDITIONS / 20);
  }

  /**
   * Whether a comparison in the condition, turned around, makes the engine leave out granules whose
   * rows pass: NOT (f < 5) is true of NaN. The rest of the condition may hide that.
   */
  private static boolean losesNaN(String table, String where) {
    List<Expression> found = new ArrayList<>(List.of(Parser.expression(where)));
    for (int i = 0; i < found.size(); i++) {
      Expression one = found.get(i).bare();
      found.addAll(one.children());
      if (one instanceof Expression.FunctionCall call
          && ORDERS.contains(call.name())
          && call.arguments().stream().anyMatch(a -> a.bare().text().equals("f"))) {
        String query = "SELECT count() FROM d." + table + " WHERE NOT (" + one.text() + ")" + ASKED;
        if (!peer.text(query).equals(peer.text(query + UNPRUNED))) {
          return true;
        }
      }
    }
    return false;
  }

  private static void check(List<String> problems, String what, long expected, long found) {
    if (expected != found) {
      problems.add(what + "\n    expected " + expected + ", found " + found);
    }
  }

  private static long count(BatchStream batches) throws IOException {
    long rows = 0;
    while (batches.next()) {
      rows += batches.batch().getRowCount();
    }
    return rows;
  }

  @Test
  void anErrorInARowLeavesNothingAllocatedOnAnyNumberOfThreads() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try (BufferAllocator allocator = new RootAllocator()) {
      TableDefinition table = TableDefinition.parse(create("keys"), Profile.MODERN);
      Scan scan =
          Scan.of(parts("keys", table, allocator))
              .table(table)
              .where("intDiv(1000, a) > 3")
              .batchRows(16);
      for (Scan one : List.of(scan, scan.on(threads, 2))) {
        assertThatThrownBy(
                () -> {
                  try (BatchStream batches = one.open(allocator)) {
                    count(batches);
                  }
                })
            .isInstanceOf(EngineException.class)
            .hasMessageContaining("zero");
        assertThat(allocator.getAllocatedMemory()).isZero();
      }
    } finally {
      threads.shutdown();
    }
  }
}
