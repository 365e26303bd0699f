package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.write.FrozenFile;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies the parts of a FREEZE to {@code detached/} and attaches them, as backup tools do. */
@Tag("extended")
class FrozenPartsTest {
  private static final String FREEZE = "ALTER TABLE t FREEZE WITH NAME 'f'";
  private static final String COLUMNS = " (k Int32, x Int32, y Int32) ENGINE = MergeTree ";
  private static final String ROWS = "INSERT INTO t VALUES (1, 20, 300), (2, 10, 400)";

  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
    session = new Session(engine);
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String statement : statements) {
      session.update(statement);
    }
  }

  private List<Integer> numbers(String query) throws IOException {
    return session.query(Integer.class, query);
  }

  private Path store(String table) throws IOException {
    String uuid =
        session
            .query(
                String.class,
                "SELECT toString(uuid) FROM system.tables WHERE database = 'default' AND name = '"
                    + table
                    + "'")
            .get(0);
    return Path.of("store", uuid.substring(0, 3), uuid);
  }

  private Path copyTo(String table) throws IOException {
    Path from = directory.resolve("shadow/f").resolve(store("t"));
    Path to = directory.resolve(store(table)).resolve("detached");
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path copy = to.resolve(from.relativize(file));
        Files.createDirectories(copy.getParent());
        Files.copy(file, copy);
      }
    }
    return to;
  }

  private void attachTo(String table) throws IOException {
    copyTo(table);
    run("TRUNCATE TABLE " + table, "ALTER TABLE " + table + " ATTACH PARTITION ALL");
    assertThat(numbers("CHECK TABLE " + table + " SETTINGS check_query_single_value_result = 1"))
        .containsExactly(1);
    try (Stream<Path> files = Files.walk(directory.resolve(store(table)))) {
      assertThat(files).noneMatch(file -> file.endsWith(FrozenFile.NAME));
    }
  }

  @Test
  void followsTheAltersThatWerePending() throws IOException {
    run(
        "CREATE TABLE t" + COLUMNS + "ORDER BY k",
        ROWS,
        "SYSTEM STOP MERGES t",
        "SET alter_sync = 0",
        "ALTER TABLE t DROP COLUMN y",
        "ALTER TABLE t RENAME COLUMN x TO y",
        FREEZE,
        "CREATE TABLE u AS t");
    for (String table : List.of("t", "u")) {
      attachTo(table);
      assertThat(numbers("SELECT y FROM " + table + " ORDER BY k")).containsExactly(20, 10);
    }
  }

  @Test
  void followsLaterAltersAfterARestart() throws IOException {
    run("CREATE TABLE t" + COLUMNS + "ORDER BY k", ROWS, FREEZE, "ALTER TABLE t DROP COLUMN y");
    close();
    open();
    run("ALTER TABLE t ADD COLUMN z Int32 DEFAULT 7", "ALTER TABLE t RENAME COLUMN x TO y");
    attachTo("t");
    assertThat(numbers("SELECT y + z FROM t ORDER BY k")).containsExactly(27, 17);
  }

  @Test
  void goesByNamesIfAnotherProgramHasAlteredTheTable() throws IOException {
    run(
        "CREATE TABLE t" + COLUMNS + "ORDER BY k",
        ROWS,
        FREEZE,
        "ALTER TABLE t RENAME COLUMN x TO z");
    Path history = directory.resolve(store("t")).resolve("detached_history.txt");
    byte[] known = Files.readAllBytes(history);
    run("ALTER TABLE t RENAME COLUMN z TO x");
    Files.write(history, known);
    attachTo("t");
    assertThat(numbers("SELECT x FROM t ORDER BY k")).containsExactly(20, 10);
  }

  @Test
  void losesAnIndexThatTheTableDefinesOtherwise() throws IOException {
    String table =
        " (k Int32, x Int32, y Int32, INDEX i %s TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY k";
    run(
        "CREATE TABLE t" + table.formatted("x"),
        "CREATE TABLE u" + table.formatted("y"),
        ROWS,
        FREEZE);
    attachTo("u");
    assertThat(numbers("SELECT k FROM u WHERE y = 400")).containsExactly(2);
  }

  @Test
  void keepsTheDefaultsOfItsTable() throws IOException {
    run(
        "CREATE TABLE t" + COLUMNS + "ORDER BY k",
        "CREATE TABLE u (k Int32, x Int32, y Int32, z Int32) ENGINE = MergeTree ORDER BY k",
        ROWS,
        "ALTER TABLE t ADD COLUMN z Int32 DEFAULT x + 1",
        FREEZE);
    attachTo("u");
    assertThat(numbers("SELECT z FROM u ORDER BY k")).containsExactly(21, 11);
  }

  @Test
  void isRefusedUnderOtherKeys() throws IOException {
    run("CREATE TABLE t" + COLUMNS + "ORDER BY k", ROWS, FREEZE);
    for (String keys : List.of("ORDER BY x", "ORDER BY (k, x)", "ORDER BY k PARTITION BY x")) {
      run("CREATE OR REPLACE TABLE u" + COLUMNS + keys);
      assertThatThrownBy(() -> attachTo("u"), keys)
          .hasMessageContaining("frozen in a table with another");
      assertThat(numbers("SELECT k FROM u")).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ORDER BY toHour(d) | d DateTime('Asia/Tokyo'), x Int32 | ORDER BY toHour(d) | false
          ORDER BY x PARTITION BY toDate(d) | d DateTime('Asia/Tokyo'), x Int32 | ORDER BY x PARTITION BY toDate(d) | false
          ORDER BY toHour(d) | d DateTime('UTC'), x Int32 | ORDER BY toHour(d) | true
          ORDER BY d | d DateTime('Asia/Tokyo'), x Int32 | ORDER BY d | true
          ORDER BY d | d DateTime, x Int32, z Int32 DEFAULT -x | PRIMARY KEY d ORDER BY (d, z) | false
          ORDER BY d | d DateTime, x Int32, z Int32 DEFAULT 7 | PRIMARY KEY d ORDER BY (d, z) | true
          """)
  void needsTheSameValuesOfItsKeys(String keys, String columns, String otherKeys, boolean fits)
      throws IOException {
    run(
        "CREATE TABLE t (d DateTime, x Int32) ENGINE = MergeTree " + keys,
        "CREATE TABLE u (" + columns + ") ENGINE = MergeTree " + otherKeys,
        "INSERT INTO t VALUES ('2020-01-01 20:00:00', 1), ('2020-01-01 20:00:00', 2)",
        FREEZE);
    if (fits) {
      attachTo("u");
    } else {
      assertThatThrownBy(() -> attachTo("u"))
          .hasMessageContaining("frozen in a table with another");
    }
    assertThat(numbers("SELECT x FROM u")).hasSize(fits ? 2 : 0);
  }

  /** Regression: the merged part of one table hid the parts of the other. */
  @Test
  void isHiddenOnlyByAPartOfItsOwnTable() throws IOException {
    run("CREATE TABLE t" + COLUMNS + "ORDER BY k", "CREATE TABLE u AS t", ROWS, FREEZE);
    copyTo("u");
    run("CREATE OR REPLACE TABLE t AS u", "INSERT INTO t (k) VALUES (3)");
    run("INSERT INTO t (k) VALUES (4)", "OPTIMIZE TABLE t FINAL", FREEZE);
    copyTo("u");
    run("ALTER TABLE u ATTACH PARTITION ALL");
    assertThat(numbers("SELECT k FROM u ORDER BY k")).containsExactly(1, 2, 3, 4);

    run("ALTER TABLE t UPDATE x = 1 WHERE 1", FREEZE);
    copyTo("t");
    run("TRUNCATE TABLE t", "ALTER TABLE t ATTACH PARTITION ALL");
    assertThat(numbers("SELECT x FROM t")).containsExactly(1, 1);
  }

  @Test
  void isFoldedByTheShorterKeyOfItsNewTable() throws IOException {
    String columns = COLUMNS.replace("MergeTree", "ReplacingMergeTree");
    run(
        "CREATE TABLE t" + columns + "PRIMARY KEY k ORDER BY (k, x)",
        "CREATE TABLE u" + columns + "ORDER BY k",
        "INSERT INTO t VALUES (1, 1, 0), (1, 2, 0)",
        "OPTIMIZE TABLE t FINAL",
        FREEZE);
    attachTo("u");
    run("OPTIMIZE TABLE u FINAL SETTINGS optimize_skip_merged_partitions = 1");
    assertThat(numbers("SELECT x FROM u")).containsExactly(2);
  }

  @Test
  void isFoldedByTheRulesOfItsNewTable() throws IOException {
    run(
        "CREATE TABLE t" + COLUMNS + "ORDER BY k",
        "CREATE TABLE u AS t ENGINE = ReplacingMergeTree(x) ORDER BY k",
        ROWS,
        "INSERT INTO t VALUES (1, 30, 0)",
        "OPTIMIZE TABLE t FINAL",
        FREEZE);
    attachTo("u");
    assertThat(numbers("SELECT x FROM u FINAL ORDER BY k")).containsExactly(30, 10);
  }

  @Test
  void hasItsLightweightUpdates() throws IOException {
    run(
        "CREATE TABLE t"
            + COLUMNS
            + "ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1",
        ROWS,
        "INSERT INTO t VALUES (3, 30, 0)",
        "UPDATE t SET x = 5 WHERE k = 2",
        FREEZE);
    attachTo("t");
    assertThat(numbers("SELECT x FROM t ORDER BY k")).containsExactly(20, 5, 30);
  }

  @Test
  void isRefusedIfItsRecordIsDamaged() throws IOException {
    run("CREATE TABLE t" + COLUMNS + "ORDER BY k", ROWS, FREEZE);
    Files.writeString(copyTo("t").resolve("all_1_1_0").resolve(FrozenFile.NAME), "format");
    assertThatThrownBy(() -> run("ALTER TABLE t ATTACH PARTITION ALL"))
        .hasMessageContaining("copy the frozen part again");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SYSTEM START MERGES t",
        "SYSTEM STOP MERGES t",
        "ALTER TABLE t APPLY PATCHES SETTINGS mutations_sync = 0",
        "ALTER TABLE t RENAME COLUMN y TO z SETTINGS alter_sync = 0",
        "OPTIMIZE TABLE t FINAL",
        "UPDATE t SET y = 0 WHERE k = 2"
      })
  void hasTheValuesOfItsPatches(String beforeTheFreeze) throws IOException {
    run(
        "CREATE TABLE t"
            + COLUMNS
            + "PARTITION BY k % 2 ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1",
        ROWS,
        "INSERT INTO t VALUES (3, 30, 500), (5, 50, 600)",
        "UPDATE t SET x = x + 1 WHERE k < 4",
        "DELETE FROM t WHERE k = 5 SETTINGS lightweight_delete_mode = 'lightweight_update_force'");
    assertThat(
            numbers(
                    "SELECT toInt32(count()) FROM system.parts WHERE active AND name LIKE 'patch-%'")
                .get(0))
        .isPositive();
    run(beforeTheFreeze, FREEZE, "CREATE TABLE u AS t");
    for (String table : List.of("t", "u")) {
      attachTo(table);
      assertThat(numbers("SELECT x FROM " + table + " ORDER BY k")).containsExactly(21, 11, 31);
    }
  }
}
