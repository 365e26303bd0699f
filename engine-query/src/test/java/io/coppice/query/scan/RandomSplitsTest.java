package io.coppice.query.scan;

import static io.coppice.query.scan.ScanFixture.sorted;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.TableScan;
import io.coppice.fixtures.Sweep;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The union of a plan's splits against the SELECT, for random tables, filters and split sizes. */
@Tag("sweep")
@Tag("extended")
class RandomSplitsTest {
  private static final List<String> ENGINES =
      List.of(
          "MergeTree",
          "ReplacingMergeTree(version)",
          "SummingMergeTree(v)",
          "CollapsingMergeTree(sign)",
          "VersionedCollapsingMergeTree(sign, version)",
          "ReplacingMergeTree");
  private static final List<String> KEYS =
      List.of(
          "ORDER BY k",
          "ORDER BY (s, k)",
          "ORDER BY (k DESC, s)",
          "ORDER BY (n, k)",
          "ORDER BY (intDiv(k, 7), s, k) PRIMARY KEY intDiv(k, 7)",
          "ORDER BY (day, k) PARTITION BY toYYYYMM(day)",
          "ORDER BY (e, k) PARTITION BY version % 2",
          "ORDER BY (k, f)",
          "ORDER BY tuple()");
  private static final List<String> COLUMNS =
      List.of("k", "s", "n", "day", "e", "f", "v", "text", "tags", "twice");

  @TempDir Path directory;

  /** One condition in both forms. */
  private record Both(Filter filter, String sql) {}

  private static <T> T any(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static long seed() {
    long seed = Seeds.seed();
    return seed;
  }

  @Test
  void splitsGiveTheRowsOfTheSelectWhileTheirPartsAreMergedMutatedAndDropped() throws Exception {
    long seed = seed();
    ExecutorService other = Executors.newSingleThreadExecutor();
    try (ScanFixture db = new ScanFixture(directory, 1)) {
      for (int round = 0; round < Seeds.count(Sweep.size(6, 42)); round++) {
        Random random = new Random(new SplittableRandom(seed + round).nextLong());
        String create = fill(db, random, ENGINES.get(round % ENGINES.size()));
        List<Planned> plans = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
          plans.add(plan(db, random, create));
        }
        Future<?> changing =
            other.submit(
                () ->
                    db.run(
                        "SYSTEM START MERGES t",
                        "ALTER TABLE t UPDATE text = 'later' WHERE 1 SETTINGS mutations_sync = 1",
                        "OPTIMIZE TABLE t FINAL",
                        "DROP TABLE t"));
        for (int i = 0; i < plans.size(); i++) {
          if (i == plans.size() / 2) {
            changing.get();
          }
          plans.get(i).check(db, random);
        }
      }
    } finally {
      other.shutdownNow();
    }
  }

  /** Makes parts with deletes, patches and ALTERs that are pending. */
  private static String fill(ScanFixture db, Random random, String engine) throws IOException {
    String create =
        """
        CREATE TABLE t (k Int32, s LowCardinality(String), n Nullable(UInt8), day Date,
          e Enum8('z' = 1, 'a' = 2), f Float64, v Int32, old String, tags Array(UInt8), version UInt8,
          sign Int8, gone UInt8, twice Int64 ALIAS k * 2, INDEX by_v v TYPE minmax)
        ENGINE = %s %s
        SETTINGS index_granularity = %s, min_bytes_for_wide_part = %s, old_parts_lifetime = 0,
          allow_nullable_key = 1, allow_experimental_reverse_key = 1, allow_suspicious_primary_key = 1,
          enable_block_number_column = 1, enable_block_offset_column = 1"""
            .formatted(engine, any(random, KEYS), 1 + random.nextInt(30), random.nextInt(2) << 30);
    db.run(create);
    int keys = any(random, List.of(5, 60, 1000));
    for (int part = random.nextInt(5); part >= 0; part--) {
      insert(db, random, keys);
      if (part == 2) {
        db.run("OPTIMIZE TABLE t", "DELETE FROM t WHERE v % 11 = 3");
      }
    }
    db.run("SYSTEM STOP MERGES t");
    insert(db, random, keys);
    boolean patched = random.nextBoolean();
    if (patched) {
      db.run("UPDATE t SET old = 'patched', tags = [9] WHERE v % 5 = 0");
    }
    db.run(
        "ALTER TABLE t DROP COLUMN gone SETTINGS alter_sync = 0",
        "ALTER TABLE t MODIFY COLUMN tags Array(String) SETTINGS alter_sync = 0",
        "ALTER TABLE t RENAME COLUMN old TO text SETTINGS alter_sync = 0");
    return create + (patched ? " patched" : "");
  }

  private static void insert(ScanFixture db, Random random, int keys) throws IOException {
    db.run(
        """
        INSERT INTO t SELECT h %% %s - 2, toString(h %% 3), nullIf(h %% 4, 0), toDate('2026-01-29') + h %% 5,
          if(h %% 7 > 3, 'a', 'z'), h %% 3 / 2, h %% 101, toString(number), range(h %% 3), h %% 13 %% 3,
          if(h %% 17 > 4, 1, -1), 1
        FROM (SELECT number, toInt64(intHash32(number + %s)) AS h FROM numbers(%s))"""
            .formatted(keys, random.nextInt(1 << 30), 1 + random.nextInt(250)));
  }

  private static Both condition(Random random, int depth) {
    int n = random.nextInt(60) - 3;
    switch (random.nextInt(depth == 0 ? 10 : 15)) {
      case 0 -> {
        return new Both(Filter.atLeast("k", n), "k >= " + n);
      }
      case 1 -> {
        return new Both(Filter.less("k", n + 0.5), "k < " + (n + 0.5));
      }
      case 2 -> {
        return new Both(Filter.in("s", List.of("0", "2")), "s IN ('0', '2')");
      }
      case 3 -> {
        return new Both(Filter.in("n", List.of(1, 3, 300)), "(n = 1 OR n = 3)");
      }
      case 4 -> {
        return new Both(Filter.isNull("n"), "n IS NULL");
      }
      case 5 -> {
        return new Both(Filter.greater("day", LocalDate.of(2026, 1, 31)), "day > '2026-01-31'");
      }
      case 6 -> {
        return new Both(Filter.less("e", "b"), "e = 'a'");
      }
      case 7 -> {
        return new Both(
            Filter.between("v", n, n + 30), "(v BETWEEN " + n + " AND " + (n + 30) + ")");
      }
      case 8 -> {
        return new Both(Filter.startsWith("text", "p"), "text LIKE 'p%'");
      }
      case 9 -> {
        return new Both(Filter.sql("twice % 3 = 0"), "twice % 3 = 0");
      }
      case 10 -> {
        Both inner = condition(random, depth - 1);
        return new Both(Filter.not(inner.filter()), "(NOT (" + inner.sql() + "))");
      }
      default -> {
        Both a = condition(random, depth - 1);
        Both b = condition(random, depth - 1);
        return random.nextBoolean()
            ? new Both(Filter.and(a.filter(), b.filter()), "(" + a.sql() + " AND " + b.sql() + ")")
            : new Both(Filter.or(a.filter(), b.filter()), "(" + a.sql() + " OR " + b.sql() + ")");
      }
    }
  }

  private record Planned(ScanPlan plan, List<String> expected, String what) {
    void check(ScanFixture db, Random random) throws IOException {
      try (plan) {
        List<String> rows =
            random.nextBoolean()
                ? db.rowsOfCopies(plan)
                : ScanFixture.rows(plan.open(db.allocator));
        assertThat(sorted(rows)).as(what).isEqualTo(sorted(expected));
        assertThat(plan.residualFilters()).as(what).isEmpty();
        assertThat(plan.estimatedRows()).as(what).isGreaterThanOrEqualTo(rows.size());
        assertThat(plan.exactRows().orElse(rows.size())).as(what).isEqualTo(rows.size());
      }
    }
  }

  private Planned plan(ScanFixture db, Random random, String create) throws IOException {
    List<String> columns = new ArrayList<>(COLUMNS);
    Collections.shuffle(columns, random);
    columns = columns.subList(0, 1 + random.nextInt(5));
    boolean isFinal = random.nextInt(3) > 0 && !create.contains("= MergeTree");
    boolean inOrder = random.nextInt(4) == 0;
    long splitBytes = 300L << random.nextInt(9);
    TableScan scan =
        (random.nextBoolean()
                ? db.engine.table("t").newScan()
                : ScanCatalog.ofDirectory(directory).newScan("default", "t"))
            .select(columns)
            .finalRows(isFinal)
            .sorted(inOrder)
            .splitBytes(splitBytes);
    String sql = "SELECT " + String.join(", ", columns) + " FROM t" + (isFinal ? " FINAL" : "");
    if (random.nextInt(4) > 0) {
      Both where = condition(random, 2);
      scan = scan.filter(where.filter());
      sql += " WHERE " + where.sql();
    }
    String what =
        "%s; %s; sorted %s, splits of %s bytes".formatted(create, sql, inOrder, splitBytes);
    return new Planned(scan.plan(), db.run(sql), what);
  }

  @Test
  void plansThatAreMadeDuringInsertsMergesAndMutationsHaveEachRowOnce() throws Exception {
    Random random = new Random(seed());
    ExecutorService other = Executors.newSingleThreadExecutor();
    try (ScanFixture db = new ScanFixture(directory, 1)) {
      db.run(
          "CREATE TABLE t (k UInt32, v UInt32) ENGINE = ReplacingMergeTree ORDER BY k SETTINGS index_granularity = 16, old_parts_lifetime = 0");
      int inserts = Sweep.size(12, 300);
      AtomicInteger acknowledged = new AtomicInteger();
      Future<?> writing =
          other.submit(
              () -> {
                for (int i = 0; i < inserts; i++) {
                  db.run("INSERT INTO t SELECT number + %s, 0 FROM numbers(20)".formatted(20 * i));
                  acknowledged.addAndGet(20);
                  db.run(
                      i % 3 == 0
                          ? "OPTIMIZE TABLE t"
                          : "ALTER TABLE t UPDATE v = v + 1 WHERE k % 2");
                }
                return null;
              });
      int seen = 0;
      int seenByEngine = 0;
      while (seen < 20 * inserts) {
        if (writing.isDone()) {
          writing.get();
        }
        boolean byEngine = random.nextBoolean();
        // The directory has a new part a moment before the engine shows and acknowledges it.
        int least = Math.max(acknowledged.get(), byEngine ? seenByEngine : seen);
        TableScan scan =
            byEngine
                ? db.engine.table("t").newScan()
                : ScanCatalog.ofDirectory(directory).newScan("default", "t");
        try (ScanPlan plan =
            scan.select("k").finalRows(random.nextBoolean()).splitBytes(1500).plan()) {
          List<Integer> keys =
              db.rowsOfCopies(plan).stream().map(Integer::valueOf).sorted().toList();
          assertThat(keys).isEqualTo(IntStream.range(0, keys.size()).boxed().toList());
          assertThat(keys.size() % 20).isZero();
          assertThat(keys.size()).isGreaterThanOrEqualTo(least);
          seen = Math.max(seen, keys.size());
          seenByEngine = byEngine ? keys.size() : seenByEngine;
        }
      }
      writing.get();
    } finally {
      other.shutdownNow();
    }
  }
}
