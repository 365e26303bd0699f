package io.coppice.query.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.disk.sim.TrackingDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.set.Part;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a read of patched parts gives, and which files it needs for that. */
class PatchedReadsTest {
  private static final String IDS =
      "enable_block_number_column = 1, enable_block_offset_column = 1";
  private static final String PATCHING =
      " SETTINGS lightweight_delete_mode = 'lightweight_update_force'";

  /** A type, and its value for the number {@code #}. */
  private static final List<List<String>> COLUMNS =
      List.of(
          List.of("Int64", "# - 3"),
          List.of("UInt64", "bitShiftLeft(toUInt64(#), # % 64)"),
          List.of("Int16", "intDiv(#, 100)"),
          List.of("UInt32", "if(# % 50 = 7, #, 0)"),
          List.of("Nullable(Int32)", "if(# > 900 AND # % 2 = 0, NULL, #)"),
          List.of("Bool", "# % 3 = 0"),
          List.of("Float32", "# / 3"),
          List.of("Nullable(Float64)", "nullIf(# % 5, 0) / 7"),
          List.of("Decimal(38, 2)", "toDecimal128(#, 2) * if(# > 999, 10000000000000000, 1)"),
          List.of("String", "toString(#)"),
          List.of(
              "LowCardinality(Nullable(String))", "toString(nullIf(# % 4, 0) + intDiv(#, 999))"),
          List.of("UUID", "reinterpretAsUUID(MD5(toString(#)))"),
          List.of("Array(Nullable(String))", "arrayMap(x -> toString(nullIf(x, 1)), range(# % 4))"),
          List.of("Map(String, Tuple(Int64, String))", "map(toString(# % 3), (#, 'x'))"),
          List.of("Dynamic", "if(# % 2 = 0, CAST(toString(#), 'Dynamic'), CAST(#, 'Dynamic'))"));

  private final TrackingDisk disk = new TrackingDisk(new SimDisk(1));
  private final FaultyDisk steps = new FaultyDisk(disk);
  private final Engine engine =
      Engine.open(EngineConfig.on(steps).withThreads(1).withBackgroundThreads(0));
  private final Session session = new Session(engine);

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement).replace('\t', ' ').strip();
  }

  /** Two parts, with the even and the odd keys. */
  private void create() throws IOException {
    sql(
        "CREATE TABLE t (k Int32, v Int64, w Int64, INDEX i v TYPE minmax) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 10, min_bytes_for_wide_part = 0, "
            + IDS);
    sql("INSERT INTO t SELECT number * 2, number * 2, 0 FROM numbers(100)");
    sql("INSERT INTO t SELECT number * 2 + 1, number * 2 + 1, 0 FROM numbers(100)");
  }

  private List<String> filesRead(String query, String answer) throws IOException {
    disk.forgetReads();
    assertThat(sql(query + " SETTINGS use_columns_cache = 0")).isEqualTo(answer);
    return List.copyOf(disk.pathsRead());
  }

  private List<LoadedPart> parts(boolean patches) {
    return engine.table("t").activeParts().stream()
        .filter(part -> part.name().patch() == patches)
        .map(Part::loaded)
        .map(part -> part.orElseThrow())
        .toList();
  }

  private void mergePatches() throws IOException {
    for (String partition :
        sql("SELECT DISTINCT partition_id FROM system.parts WHERE active AND table = 't' AND name LIKE 'patch-%'")
            .lines()
            .toList()) {
      sql("OPTIMIZE TABLE t PARTITION ID '%s' FINAL".formatted(partition));
    }
  }

  /** Runs statements after a merge of all parts has begun, so that they name its sources. */
  private void duringMerge(List<String> statements) throws IOException {
    AtomicBoolean ran = new AtomicBoolean();
    runOnceMerging(Thread.currentThread(), statements, ran);
    sql("OPTIMIZE TABLE t PARTITION ID 'all' FINAL");
    steps.heal();
    assertThat(ran).isTrue();
  }

  private void runOnceMerging(Thread own, List<String> statements, AtomicBoolean ran) {
    steps.runAt(
        steps.operationCount() + 2,
        () -> {
          if (!Thread.currentThread().equals(own) || engine.table("t").merges().isEmpty()) {
            runOnceMerging(own, statements, ran);
            return;
          }
          try {
            for (String statement : statements) {
              new Session(engine).update(statement);
            }
            ran.set(true);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  @Test
  void aPatchIsReadOnceAndOnlyForThePartsThatItNames() throws IOException {
    create();
    sql("UPDATE t SET v = 1000 WHERE k = 4");
    assertThat(parts(false)).extracting(part -> part.patches().size()).containsExactly(1, 0);
    String query = "SELECT max(v) FROM t WHERE k < 9";

    assertThat(filesRead(query, "1000")).anyMatch(file -> file.contains("patch-"));
    assertThat(filesRead(query, "1000")).allMatch(file -> file.matches(".*/all_[0-9_]+/.\\.bin"));
  }

  @Test
  void aPatchTellsHowManyRowsOfEachPartItHas() throws IOException {
    create();
    sql("UPDATE t SET v = 0 WHERE k = 1");
    sql("UPDATE t SET v = 0 WHERE k BETWEEN 10 AND 60");
    List<String> counts = new ArrayList<>();
    for (LoadedPart patch : parts(true)) {
      counts.add(patch.patchedRowCounts(new MarkCache(0), engine.allocator()).toString());
    }
    assertThat(counts).containsExactly("{all_2_2_0=1}", "{all_1_1_0=26, all_2_2_0=25}");
  }

  @Test
  void aSkipIndexLeavesOutTheGranulesWithoutPatchedRows() throws IOException {
    create();
    sql("UPDATE t SET v = 1000 WHERE k = 50");
    sql("UPDATE t SET w = 1 WHERE k = 150");
    assertThat(sql("SELECT k FROM t WHERE v = 1000 SETTINGS max_rows_to_read = 10"))
        .isEqualTo("50");
  }

  @Test
  void theIdsOfAMergedPartAreReadOnceAlsoIfItsPatchesAreMerged() throws IOException {
    create();
    duringMerge(List.of("UPDATE t SET v = -1 WHERE k = 7", "UPDATE t SET v = -2 WHERE k = 190"));
    String query = "SELECT groupArray(k) FROM t WHERE v < 0";
    assertThat(filesRead(query, "[7,190]")).anyMatch(file -> file.endsWith("_block_offset.bin"));

    sql("UPDATE t SET v = 7 WHERE k = 7");
    mergePatches();
    assertThat(parts(true)).hasSize(1);
    assertThat(filesRead(query, "[190]"))
        .noneMatch(file -> file.matches(".*/all_[0-9_]+/_block_.*"));
  }

  @Test
  @Tag("sweep")
  @Tag("extended")
  void patchesOfAllTypesGiveTheRowsOfMutations() throws IOException {
    long first = Seeds.seed();
    for (long seed = first; seed < first + Seeds.count(Sweep.size(6, 200)); seed++) {
      try (SmallThresholds small = SmallThresholds.drawIfOdd(seed)) {
        compareWithMutations(seed);
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("-Dcoppice.seed=%s -Dcoppice.count=1".formatted(seed), e);
      }
    }
  }

  /** The table {@code m} gets the changes of {@code t} as mutations. */
  private void compareWithMutations(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed).split();
    List<List<String>> columns = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      columns.add(COLUMNS.get(Math.floorMod(3 * seed + i, COLUMNS.size())));
    }
    String create =
        "CREATE OR REPLACE TABLE %%s (k Int64, c0 %s, c1 %s, c2 %s) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = %s, min_bytes_for_wide_part = %s"
            .formatted(
                columns.get(0).get(0),
                columns.get(1).get(0),
                columns.get(2).get(0),
                List.of(7, 64, 8192).get(random.nextInt(3)),
                random.nextInt(4) == 0 ? 1 << 30 : 0);
    sql(create.formatted("t") + ", " + IDS);
    sql(create.formatted("m"));
    for (String table : List.of("t", "m")) {
      for (int half = 0; half < 2; half++) {
        sql(
            "INSERT INTO %s SELECT toInt64(number * 2 + %s) AS k, %s FROM numbers(400)"
                .formatted(
                    table,
                    half,
                    columns.stream()
                        .map(column -> column.get(1).replace("#", "k"))
                        .collect(Collectors.joining(", "))));
      }
    }
    for (int step = 0; step < 6; step++) {
      List<String> changes = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        changes.add(change(columns, random));
      }
      if (random.nextInt(4) == 0) {
        duringMerge(changes);
      } else {
        for (String change : changes) {
          sql(change);
        }
      }
      for (String change : changes) {
        sql(change.replace(" t ", " m ").replace(PATCHING, ""));
      }
      if (random.nextBoolean()) {
        mergePatches();
      }
      for (String where : List.of("1", condition(random), "k = " + 20 * random.nextInt(3))) {
        compare(where, random);
      }
    }
    sql(random.nextBoolean() ? "ALTER TABLE t APPLY PATCHES" : "OPTIMIZE TABLE t FINAL");
    compare("1", random);
  }

  private static String change(List<List<String>> columns, SplittableRandom random) {
    if (random.nextInt(6) == 0) {
      return "DELETE FROM t WHERE k % 3 = 1 AND " + condition(random) + PATCHING;
    }
    List<String> sets = new ArrayList<>();
    String number =
        "(k + %s)".formatted(List.of(1, 300, 70_000, 5_000_000_000L).get(random.nextInt(4)));
    int chosen = 1 + random.nextInt(7);
    for (int i = 0; i < columns.size(); i++) {
      if ((chosen >> i & 1) != 0) {
        sets.add("c%s = %s".formatted(i, columns.get(i).get(1).replace("#", number)));
      }
    }
    return "UPDATE t SET %s WHERE %s".formatted(String.join(", ", sets), condition(random));
  }

  /** The conditions often have rows in common. */
  private static String condition(SplittableRandom random) {
    int from = 20 * random.nextInt(3);
    return switch (random.nextInt(3)) {
      case 0 -> "k = " + from;
      case 1 -> "k BETWEEN %s AND %s".formatted(from, from + random.nextInt(100));
      default -> "k %% %s = 0".formatted(List.of(5, 20, 300).get(random.nextInt(3)));
    };
  }

  /** The later runs of a query take their columns from the cache. */
  private void compare(String where, SplittableRandom random) throws IOException {
    String query =
        random.nextInt(3) > 0
            ? "SELECT * FROM %s WHERE " + where.replace("%", "%%") + " ORDER BY k"
            : "SELECT toString(c%s) AS c, count(), sum(k) FROM %%s WHERE %s GROUP BY c ORDER BY c"
                .formatted(random.nextInt(3), where.replace("%", "%%"));
    String expected = sql(query.formatted("m"));
    assertThat(sql(query.formatted("t") + " SETTINGS use_columns_cache = 0")).isEqualTo(expected);
    for (int run = 0; run < 3; run++) {
      assertThat(sql(query.formatted("t"))).as("run %s of %s", run, query).isEqualTo(expected);
    }
  }
}
