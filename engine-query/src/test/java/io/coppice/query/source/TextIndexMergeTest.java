package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.hash.FileHash;
import io.coppice.base.hash.Hash128;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.RandomTextTable;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A merge gives a text index the bytes of a rebuild, and takes them from its sources if it can. */
class TextIndexMergeTest {
  private static final String VERTICAL =
      ", vertical_merge_algorithm_min_rows_to_activate = 1,"
          + " vertical_merge_algorithm_min_columns_to_activate = 1";
  private static final String ID_COLUMNS =
      ", enable_block_number_column = 1, enable_block_offset_column = 1";
  private static final String ROWS =
      "INSERT INTO %s (k, sign, version, at, s) SELECT number, if(number %% 5 = %s, -1, 1), 1,"
          + " if(number %% 4 = 0, '2001-01-01', '2101-01-01'), concat('Word', toString(number %%"
          + " 7), ' part%<s only', toString(number)) FROM numbers(%s, 300)";

  @TempDir Path directory;
  private FaultyDisk disk;
  private Engine engine;

  @BeforeEach
  void open() throws IOException {
    disk = new FaultyDisk(new LocalDisk(directory));
    engine =
        Engine.open(
            EngineConfig.on(disk)
                .withDurability(Durability.FAST)
                .withThreads(2)
                .withBackgroundThreads(0));
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String sql : statements) {
      new Session(engine).execute(sql).close();
    }
  }

  private String ask(String sql) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), sql);
  }

  private List<Disk> parts(String table) {
    Table found = engine.table(table);
    return found.parts().stream()
        .filter(part -> !part.name().patch())
        .map(part -> found.directory().within(part.name().text()))
        .toList();
  }

  /** The hashes of the files of the table's one part; none if no row is left. */
  private Map<String, Hash128> hashes(String table, Predicate<String> names) throws IOException {
    assertThat(parts(table)).hasSizeLessThan(2);
    Map<String, Hash128> hashes = new TreeMap<>();
    for (Disk part :
        ask("SELECT count() FROM " + table).equals("0") ? List.<Disk>of() : parts(table)) {
      for (Disk.Entry file : part.list("", names)) {
        hashes.put(file.name(), FileHash.of(part.readAll(file.name(), 1 << 26)));
      }
    }
    return hashes;
  }

  /** Builds the indexes of the merged table {@code t} from its rows, and compares the files. */
  private void requireAsRebuilt(String description, String... indexes) throws IOException {
    Predicate<String> ofText = name -> name.startsWith("skp_idx_i");
    Map<String, Hash128> merged = hashes("t", ofText);
    for (String command : List.of("CLEAR", "MATERIALIZE")) {
      run(
          Stream.of(indexes)
              .map(index -> command + " INDEX " + index)
              .collect(Collectors.joining(", ", "ALTER TABLE t ", "")));
      assertThat(hashes("t", ofText))
          .as(description)
          .isEqualTo(command.equals("CLEAR") ? Map.of() : merged);
    }
  }

  /** Returns whether the merge has read the dictionaries, beyond verifying each. */
  private boolean mergesPostings(String statement) throws IOException {
    int sources = parts("t").size();
    int before = disk.operations().size();
    run(statement);
    return disk.operations().stream()
            .skip(before)
            .filter(operation -> operation.matches("open .*/skp_idx_i.dct.idx"))
            .count()
        > sources;
  }

  private static String pick(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  @Test
  @Tag("extended")
  @Tag("sweep")
  void randomTablesGetTheBytesOfARebuild() throws IOException {
    long first = Seeds.seed();
    for (long seed = first; seed < first + Seeds.count(Sweep.size(25, 400)); seed++) {
      RandomTextTable table = new RandomTextTable(seed);
      Random random = new Random(new SplittableRandom(~seed).nextLong());
      String engineClause =
          pick(
              random,
              "MergeTree",
              "MergeTree",
              "ReplacingMergeTree",
              "ReplacingMergeTree(version)",
              "CollapsingMergeTree(sign)",
              "VersionedCollapsingMergeTree(sign, version)",
              "SummingMergeTree(version)",
              "CoalescingMergeTree");
      String key = pick(random, "id", "id % 3", "id % 101", "intDiv(id, 3)", "intHash32(id) % 200");
      String ttl =
          pick(random, "", "", "", " TTL toDate(if(id % 4 = 0, '2001-01-01', '2101-01-01'))");
      String definition =
          table
              .definition()
              .replace(
                  "id UInt32,",
                  "id UInt32, sign Int8 MATERIALIZED if(intHash32(id) % 3 = 0, -1, 1), version"
                      + " UInt8 MATERIALIZED id % 2,")
              .replace("MergeTree ORDER BY id % 3", engineClause + " ORDER BY " + key + ttl);
      List<String> statements = new ArrayList<>(List.of("CREATE OR REPLACE TABLE t " + definition));
      for (int i = 1 + random.nextInt(4); i > 0; i--) {
        statements.add("INSERT INTO t " + table.values());
      }
      for (int i = random.nextInt(3); i > 0; i--) {
        statements.add(
            pick(
                random,
                table.change(),
                table.change(),
                "DELETE FROM t WHERE id % 3 = 1",
                "UPDATE t SET s = " + table.text(3) + " WHERE id % 7 = 0",
                "ALTER TABLE t MODIFY SETTING text_index_posting_list_codec = 'bitpacking'"));
      }
      statements.add(
          pick(
              random,
              "OPTIMIZE TABLE t FINAL",
              "OPTIMIZE TABLE t FINAL",
              "OPTIMIZE TABLE t FINAL DEDUPLICATE"));
      run(statements.toArray(String[]::new));
      requireAsRebuilt("seed " + seed + ": " + definition, "i", "ia", "ik", "iv");
    }
  }

  /** Lists of every kind, over several pages of the row map and containers of a bitmap. */
  @Test
  @Tag("extended")
  @Tag("sweep")
  void largePartsGetTheBytesOfARebuild() throws IOException {
    long first = Seeds.seed();
    for (long seed = first; seed < first + Seeds.count(Sweep.size(2, 20)); seed++) {
      Random random = new Random(new SplittableRandom(seed).nextLong());
      String create =
          "CREATE OR REPLACE TABLE t (k UInt64, n UInt32, s String, INDEX i s TYPE text(tokenizer = splitByNonAlpha%s%s)) ENGINE = %s ORDER BY k SETTINGS min_bytes_for_wide_part = 0%s"
              .formatted(
                  pick(random, "", ", posting_list_codec = 'bitpacking'"),
                  pick(random, "", ", posting_list_block_size = 1000"),
                  pick(random, "MergeTree", "ReplacingMergeTree"),
                  pick(random, "", VERTICAL));
      String key =
          pick(random, "number", "intHash32(number) % 100000", "number + intHash32(number) % 9000");
      run(create);
      for (int rows = 0; rows < 140_000; ) {
        int count = random.nextBoolean() ? 4096 << random.nextInt(4) : 1 + random.nextInt(70_000);
        run(
            "INSERT INTO t SELECT %s, number, concat('all r', toString(intDiv(number, 9000)), ' h', toString(intHash64(number) %% (1 + number %% 3000)), ' u', toString(intDiv(number, 1 + intDiv(number, 7000)))) FROM numbers(%s, %s)"
                .formatted(key, rows, count));
        rows += count;
      }
      if (random.nextBoolean()) {
        run(
            "DELETE FROM t WHERE n % 11 = 0 AND n < 9000 OR n BETWEEN 30000 AND 50000 OR n >"
                + " 139000");
      }
      assertThat(mergesPostings("OPTIMIZE TABLE t FINAL")).isTrue();
      requireAsRebuilt("seed " + seed + ": " + create, "i");
    }
  }

  private void fill(String table, String engineClause, String settings) throws IOException {
    run(
        "CREATE OR REPLACE TABLE %s (k UInt32, sign Int8, version UInt8, at Date, s String, INDEX i s TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(s))) ENGINE = %s ORDER BY k SETTINGS min_bytes_for_wide_part = 0, index_granularity = 64, materialize_ttl_recalculate_only = 1%s"
            .formatted(table, engineClause, settings));
    for (int part = 0; part < 3; part++) {
      run(ROWS.formatted(table, part, 100 * part));
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          true  | MergeTree                                   | SELECT 1
          true  | ReplacingMergeTree                          | SELECT 1
          true  | CollapsingMergeTree(sign)                   | SELECT 1
          true  | VersionedCollapsingMergeTree(sign, version) | SELECT 1
          true  | MergeTree                                   | DELETE FROM t WHERE k % 3 = 0 OR k < 150 OR k > 490
          true  | ReplacingMergeTree                          | DELETE FROM t WHERE k < 300 AND hasToken(s, 'part0')
          true  | MergeTree                                   | UPDATE t SET version = 2 WHERE k % 9 = 0
          true  | MergeTree                                   | DELETE FROM t WHERE k % 2 = 0 SETTINGS lightweight_delete_mode = 'lightweight_update_force'
          true  | MergeTree                                   | ALTER TABLE t UPDATE s = 'other' WHERE k % 9 = 0
          true  | MergeTree                                   | ALTER TABLE t MODIFY TTL at + INTERVAL 40 YEAR WHERE 0
          false | MergeTree                                   | UPDATE t SET s = 'other' WHERE k = 0
          false | MergeTree                                   | ALTER TABLE t MODIFY TTL at
          false | MergeTree                                   | ALTER TABLE t MODIFY COLUMN s String TTL at
          false | MergeTree                                   | ALTER TABLE t CLEAR INDEX i
          false | MergeTree                                   | ALTER TABLE t MODIFY COLUMN s FixedString(40)
          false | SummingMergeTree(version)                   | SELECT 1
          false | CoalescingMergeTree                         | SELECT 1
          false | AggregatingMergeTree                        | SELECT 1
          """)
  void postingsAreMergedUnlessValuesChange(boolean merged, String engineClause, String change)
      throws IOException {
    for (String form : List.of("", VERTICAL)) {
      fill("t", engineClause, ID_COLUMNS + form);
      run(change);
      assertThat(mergesPostings("OPTIMIZE TABLE t FINAL")).isEqualTo(merged);
      assertThat(hashes("t", name -> name.startsWith("skp_idx_i"))).hasSize(6);
      requireAsRebuilt(form, "i");
    }
  }

  @Test
  void oneSourceWithoutTheIndexOrTheColumnMakesARebuild() throws IOException {
    run(
        "CREATE TABLE t (k UInt32) ENGINE = MergeTree ORDER BY k",
        "INSERT INTO t VALUES (1), (3)",
        "ALTER TABLE t ADD COLUMN s String DEFAULT 'old', ADD INDEX i s TYPE text(tokenizer ="
            + " array)",
        "ALTER TABLE t MATERIALIZE INDEX i",
        "ALTER TABLE t MODIFY COLUMN s String DEFAULT 'new'",
        "INSERT INTO t VALUES (2, 'given')",
        "OPTIMIZE TABLE t FINAL");
    requireAsRebuilt("another default", "i");
    run(
        "ALTER TABLE t DROP INDEX i",
        "ALTER TABLE t ADD INDEX i s TYPE text(tokenizer = ngrams(2))",
        "INSERT INTO t VALUES (0, 'later')");
    assertThat(mergesPostings("OPTIMIZE TABLE t FINAL")).isFalse();
    requireAsRebuilt("another tokenizer", "i");
  }

  @Test
  void aDetachedPartDoesNotBringTheIndexOfAnEarlierDeclaration() throws IOException {
    fill("t", "MergeTree", "");
    run(
        "ALTER TABLE t DETACH PARTITION ALL",
        "ALTER TABLE t DROP INDEX i",
        "ALTER TABLE t ADD INDEX i s TYPE text(tokenizer = array)",
        "ALTER TABLE t ATTACH PARTITION ALL",
        "OPTIMIZE TABLE t FINAL");
    requireAsRebuilt("attached", "i");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"skp_idx_i.idx", "skp_idx_i.dct.idx", "skp_idx_i.pst.idx"})
  void aDamagedIndexIsBuiltAgain(String file) throws IOException {
    fill("t", "MergeTree", "");
    assertThat(ask("SELECT count() FROM t WHERE hasToken(s, 'part1')")).isEqualTo("300");
    Disk part = parts("t").get(1);
    byte[] bytes = part.readAll(file, 1 << 20);
    bytes[bytes.length - 1] ^= 1;
    AtomicFile.write(part, file, bytes);
    assertThat(mergesPostings("OPTIMIZE TABLE t FINAL")).isFalse();
    requireAsRebuilt(file, "i");
  }

  @Test
  void aMergeRebuildsWhileStatementsHaveHalfOfTheHeap() throws IOException {
    fill("t", "MergeTree", "");
    long sizeBytes = Heap.budgetBytes() / 2;
    Heap.reserve(sizeBytes, sizeBytes, "a test");
    try {
      assertThat(mergesPostings("OPTIMIZE TABLE t FINAL")).isFalse();
    } finally {
      Heap.release(sizeBytes);
    }
    requireAsRebuilt("without room", "i");
  }

  /** An index makes a vertical merge sample its column's defaults in another way. */
  @Test
  @Tag("extended")
  void allOtherFilesAreThoseOfAMergeThatRebuilds() throws IOException {
    String index = "INDEX i s TYPE text(tokenizer = splitByNonAlpha)";
    String columns = "k UInt32, s String, n UInt32";
    String rest = " ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0" + VERTICAL;
    run(
        "CREATE TABLE t (" + columns + ", " + index + ")" + rest,
        "CREATE TABLE bare (" + columns + ")" + rest);
    for (String table : List.of("t", "bare", "t", "bare")) {
      run(
          "INSERT INTO %s SELECT number, if(intHash32(number) %% 30 = 0, toString(number), ''), number FROM numbers(40000)"
              .formatted(table));
    }
    run("ALTER TABLE bare ADD " + index, "OPTIMIZE TABLE bare FINAL");
    assertThat(mergesPostings("OPTIMIZE TABLE t FINAL")).isTrue();
    assertThat(hashes("t", name -> true)).isEqualTo(hashes("bare", name -> true));
  }

  @Test
  @Tag("extended")
  void aDiskErrorAtAnyStepLeavesTheSourcesAndNoMemory() throws IOException {
    fill("t", "MergeTree", "");
    long allocatedBytes = engine.allocator().getAllocatedMemory();
    long reservedBytes = Heap.reservedBytes();
    int failures = 0;
    for (int step = 0; parts("t").size() > 1; step++) {
      disk.failAt(disk.operationCount() + step);
      try {
        run("OPTIMIZE TABLE t FINAL");
      } catch (EngineException | IOException e) {
        assertThat(e).hasStackTraceContaining("injected");
        failures++;
      }
      disk.heal();
      assertThat(engine.allocator().getAllocatedMemory()).isEqualTo(allocatedBytes);
      assertThat(Heap.reservedBytes()).isEqualTo(reservedBytes);
    }
    assertThat(failures).isGreaterThan(50);
    requireAsRebuilt("after errors", "i");
  }
}
