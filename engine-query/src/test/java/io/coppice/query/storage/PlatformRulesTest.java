package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.NameRules;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tables on the simulated disks of Windows and macOS, and directories copied between systems. */
class PlatformRulesTest {
  private static final String TWINS =
      """
      CREATE TABLE t (k UInt32, a UInt32, A String, aux Nullable(UInt32), nul Array(UInt8),
        pair Tuple(x UInt32, X UInt32), j JSON,
        INDEX i a TYPE minmax, INDEX I A TYPE set(10), INDEX w A TYPE text(tokenizer = splitByNonAlpha))
      ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0
      """;
  private static final String FILL =
      """
      INSERT INTO t SELECT number, 1, 'two', 3, [4], (5, 6), '{"id": 7, "ID": 8}' FROM numbers(10)
      """;
  private static final String READ =
      "SELECT count(), a, A, aux, nul, pair.x, pair.X, toString(j.id), toString(j.ID) FROM t GROUP"
          + " BY ALL";

  private SimDisk disk;
  private Engine engine;

  private void open(SimDisk on) {
    close();
    disk = on;
    engine = Engine.open(EngineConfig.on(disk).withBackgroundThreads(0));
  }

  @AfterEach
  void close() {
    if (engine != null) {
      engine.close();
      engine = null;
    }
  }

  private String sql(String... statements) throws IOException {
    String last = "";
    for (String statement : statements) {
      last = Texts.tsv(new Session(engine), engine.allocator(), statement);
    }
    return last;
  }

  /** Opens a copy by a tool that overwrites files and leaves out those that it cannot name. */
  private void openCopy(NameRules rules) throws IOException {
    close();
    SimDisk copy = new SimDisk(2, rules);
    copy("", copy);
    open(copy);
  }

  private void copy(String directory, SimDisk to) throws IOException {
    to.createDirectories(directory);
    for (Disk.Entry entry : disk.list(directory)) {
      String path = DiskPath.join(directory, entry.name());
      if (to.nameRules().objection(path).isPresent()) {
        continue;
      }
      if (entry.directory()) {
        copy(path, to);
      } else {
        AtomicFile.write(to, path, disk.readAll(path, 1 << 20));
      }
    }
  }

  private void assertRefused(String statement, String message) {
    assertThatThrownBy(() -> sql(statement))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BAD_ARGUMENTS))
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @EnumSource(names = {"CASE_INSENSITIVE", "WINDOWS"})
  void columnsPathsAndIndexesMayDifferOnlyInCase(NameRules rules) throws IOException {
    open(new SimDisk(1, rules));
    sql(TWINS, FILL, FILL, "OPTIMIZE TABLE t FINAL");
    assertThat(sql(READ)).isEqualTo("20\t1\ttwo\t3\t[4]\t5\t6\t7\t8");
    sql(
        "ALTER TABLE t UPDATE A = 'nine' WHERE 1 SETTINGS mutations_sync = 1",
        "ALTER TABLE t RENAME COLUMN aux TO con",
        "ALTER TABLE t RENAME COLUMN con TO aux",
        "DELETE FROM t WHERE k = 0");
    open(disk.reboot());
    for (NameRules next : List.of(NameRules.CASE_SENSITIVE, NameRules.WINDOWS)) {
      assertThat(sql(READ)).isEqualTo("18\t1\tnine\t3\t[4]\t5\t6\t7\t8");
      assertThat(sql("SELECT count() FROM t WHERE a = 1 AND hasToken(A, 'nine')")).isEqualTo("18");
      assertThat(sql("CHECK TABLE t SETTINGS check_query_single_value_result = 1")).isEqualTo("1");
      openCopy(next);
    }
    assertThat(sql("TRUNCATE TABLE t", "SELECT count() FROM t")).isEqualTo("0");
  }

  @Test
  void namesInSmallLettersGiveTheSamePartsEverywhere() throws IOException {
    Set<String> hashes = new HashSet<>();
    for (NameRules rules : NameRules.values()) {
      open(new SimDisk(1, rules));
      hashes.add(
          sql(
              "CREATE TABLE t (k UInt32, `größe` Array(Nullable(String)), INDEX i k TYPE minmax)"
                  + " ENGINE = MergeTree PARTITION BY k ORDER BY k SETTINGS min_bytes_for_wide_part"
                  + " = 0",
              "INSERT INTO t VALUES (1, ['x'])",
              "SELECT hash_of_all_files FROM system.parts WHERE table = 't'"));
    }
    assertThat(hashes).singleElement().asString().hasSize(32);
  }

  @Test
  void aPartFromLinuxGetsATwinOfItsColumn() throws IOException {
    open(new SimDisk(1, NameRules.CASE_SENSITIVE));
    sql(
        "CREATE TABLE t (k UInt32, A UInt32) ENGINE = MergeTree ORDER BY k SETTINGS"
            + " min_bytes_for_wide_part = 0",
        "INSERT INTO t VALUES (1, 2)");
    openCopy(NameRules.WINDOWS);
    sql(
        "ALTER TABLE t ADD COLUMN a UInt32",
        "ALTER TABLE t UPDATE a = 3 WHERE 1 SETTINGS mutations_sync = 1");
    assertThat(sql("SELECT * FROM t")).isEqualTo("1\t2\t3");
  }

  @Test
  void aPartThatACopyHasDamagedIsRefusedAndTheAdviceHelps() throws IOException {
    SimDisk linux = new SimDisk(1, NameRules.CASE_SENSITIVE);
    open(linux);
    sql(TWINS, FILL);
    String rows = sql(READ);
    assertThatThrownBy(
            () -> {
              openCopy(NameRules.CASE_INSENSITIVE);
              sql(READ);
            })
        .hasMessageContaining("differ only in case")
        .hasMessageContaining("max_file_name_length");
    open(linux);
    sql("ALTER TABLE t MODIFY SETTING max_file_name_length = 0", "OPTIMIZE TABLE t FINAL");
    openCopy(NameRules.WINDOWS);
    assertThat(sql(READ)).isEqualTo(rows);
  }

  @ParameterizedTest
  @EnumSource(names = {"CASE_INSENSITIVE", "WINDOWS"})
  void aDefinitionNeverReplacesOneInAnotherCase(NameRules rules) throws IOException {
    open(new SimDisk(1, rules));
    sql(
        "CREATE DATABASE d",
        "CREATE DATABASE e",
        "CREATE FUNCTION mine AS x -> x",
        "CREATE TABLE u (k UInt8) ENGINE = Memory",
        "CREATE TABLE t (k UInt8, K UInt8, PROJECTION p (SELECT * ORDER BY K)) ENGINE = MergeTree"
            + " ORDER BY k",
        "INSERT INTO t VALUES (1, 2)",
        "CREATE USER ann",
        "CREATE USER Ann");
    for (String statement :
        List.of(
            "CREATE TABLE T (k UInt8) ENGINE = MergeTree ORDER BY k",
            "CREATE OR REPLACE TABLE T ENGINE = MergeTree ORDER BY k AS SELECT 1 AS k",
            "CREATE VIEW T AS SELECT 1",
            "RENAME TABLE u TO T",
            "RENAME TABLE t TO T",
            "CREATE DATABASE D",
            "RENAME DATABASE e TO D",
            "CREATE FUNCTION Mine AS x -> 2 * x",
            "ALTER TABLE t ADD PROJECTION P (SELECT * ORDER BY K)",
            "CREATE TABLE v (k UInt8, K UInt8) ENGINE = MergeTree PARTITION BY (k, K) ORDER BY"
                + " k")) {
      assertRefused(statement, "differ only in case");
    }
    open(disk.reboot());
    assertThat(sql("SELECT *, mine(3) FROM t")).isEqualTo("1\t2\t3");
    assertThat(sql("SHOW TABLES")).isEqualTo("t\nu");
    assertThat(sql("SELECT count() FROM system.users WHERE lower(name) = 'ann'")).isEqualTo("2");
    assertThat(sql("RENAME TABLE t TO other", "RENAME TABLE other TO T", "SELECT * FROM T"))
        .isEqualTo("1\t2");
  }

  @Test
  void windowsRefusesTheNamesOfDevices() throws IOException {
    open(new SimDisk(1, NameRules.WINDOWS));
    assertRefused("CREATE TABLE aux (k UInt8) ENGINE = Memory", "device");
    assertRefused("CREATE DATABASE Con", "device");
    assertRefused(
        "CREATE TABLE t (k UInt8, PROJECTION nul (SELECT count())) ENGINE = MergeTree ORDER BY k",
        "device");
    assertThat(
            sql(
                "CREATE TABLE `a:b.` (`c?` UInt8) ENGINE = MergeTree ORDER BY () SETTINGS"
                    + " min_bytes_for_wide_part = 0",
                "INSERT INTO `a:b.` VALUES (1)",
                "SELECT * FROM `a:b.`"))
        .isEqualTo("1");
  }

  @Test
  void aCopyThatHasLostADefinitionIsRefused() throws IOException {
    SimDisk linux = new SimDisk(1, NameRules.CASE_SENSITIVE);
    open(linux);
    sql(
        "CREATE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT 1 AS k",
        "CREATE TABLE T ENGINE = MergeTree ORDER BY k AS SELECT 2 AS k");
    assertThatThrownBy(() -> openCopy(NameRules.CASE_INSENSITIVE))
        .hasMessageContaining("differ only in case");
    open(linux);
    sql("RENAME TABLE T TO u");
    open(linux);
    openCopy(NameRules.WINDOWS);
    assertThat(sql("SELECT * FROM t, u")).isEqualTo("1\t2");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "OPTIMIZE TABLE t FINAL",
        "ALTER TABLE t UPDATE v = 0 WHERE 1 SETTINGS mutations_sync = 1",
        "ALTER TABLE t RENAME COLUMN v TO w",
        "ALTER TABLE t DROP PARTITION ALL",
        "ALTER TABLE t DETACH PARTITION ALL; ALTER TABLE t ATTACH PARTITION ALL",
        "ALTER TABLE t REPLACE PARTITION () FROM u",
        "ALTER TABLE t MOVE PARTITION () TO TABLE u",
        "ALTER TABLE t FREEZE WITH NAME 'f'; ALTER TABLE t UNFREEZE WITH NAME 'f'",
        "TRUNCATE TABLE t",
        "EXCHANGE TABLES t AND u",
        "DROP TABLE t"
      })
  void onWindowsAStatementPassesAReaderWithOpenFiles(String statements) throws IOException {
    open(new SimDisk(1, NameRules.WINDOWS));
    sql(
        "CREATE TABLE t (k UInt32, v UInt64) ENGINE = MergeTree ORDER BY k"
            + " SETTINGS min_bytes_for_wide_part = 0, old_parts_lifetime = 0",
        "CREATE TABLE u AS t",
        "INSERT INTO u VALUES (1, 1)",
        "INSERT INTO t SELECT number, sipHash64(number) FROM numbers(100000)");
    String part =
        sql("SELECT replaceRegexpAll(path, '^sim:/|/$', '') FROM system.parts WHERE table = 't'");
    long rows = 0;
    try (QueryResult result =
        new Session(engine).execute("SELECT * FROM t SETTINGS max_threads = 1")) {
      RowCursor cursor = result.rows();
      for (; rows < 10 && cursor.next(); rows++) {
        assertThat(cursor.getLong("k")).isEqualTo(rows);
      }
      assertThatThrownBy(() -> disk.rename(part, part + "_moved")).hasMessageContaining("is open");
      sql(statements.split("; "));
      while (cursor.next()) {
        rows++;
      }
    }
    assertThat(rows).isEqualTo(100000);
    open(disk.reboot());
    assertThat(sql("SELECT count() FROM system.detached_parts")).isEqualTo("0");
  }
}
