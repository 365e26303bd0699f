package io.coppice.query.mutation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A lightweight UPDATE changes the rows that it names, also when parts move between tables. */
class MovedPatchesTest {
  @TempDir Path directory;
  private Engine engine;
  private Session session;

  private void openEngine() {
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("data"))
                .withBackgroundThreads(0)
                .withDurability(Durability.FAST));
    session = new Session(engine);
  }

  @BeforeEach
  void open() throws IOException {
    openEngine();
    run(
        "CREATE TABLE t (k Int32, v Int32, INDEX i v TYPE minmax, PROJECTION p (SELECT sum(v)))"
            + " ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 1,"
            + " enable_block_offset_column = 1, min_rows_for_wide_part = 3, min_bytes_for_wide_part = 0",
        "CREATE TABLE e AS t");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String sql : statements) {
      session.execute(sql).close();
    }
  }

  private List<String> texts(String query) throws IOException {
    return session.query(String.class, query);
  }

  private List<String> rows(String table) throws IOException {
    return texts("SELECT concat(k, ':', v) FROM " + table + " ORDER BY k");
  }

  private void copyToDetached(String part) throws IOException {
    SecondNames.ofDirectory(
        new LocalDisk(directory.resolve("data")),
        store("t") + "/" + part,
        store("e") + "/detached/" + part);
  }

  private String store(String table) throws IOException {
    String uuid = texts("SELECT uuid FROM system.tables WHERE name = '" + table + "'").get(0);
    return "store/" + uuid.substring(0, 3) + "/" + uuid;
  }

  /** Regression: each command on parts failed, because it first wrote all patches. */
  @Tag("extended")
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          DROP PART 'all_1_1_0'            | 2:12 9:9
          DETACH PART 'all_1_1_0'          | 2:12 9:9
          DROP PARTITION tuple()           | 9:9
          DETACH PARTITION tuple()         | 2:12 9:9
          REPLACE PARTITION tuple() FROM e | 3:3 9:9
          """)
  void aDamagedPartWithAPatchCanBeRemoved(String command, String rows) throws IOException {
    run(
        "INSERT INTO t VALUES (1, 1)",
        "INSERT INTO t VALUES (2, 2)",
        "INSERT INTO e VALUES (3, 3)",
        "UPDATE t SET v = v + 10 WHERE 1");
    Path file = directory.resolve("data").resolve(store("t")).resolve("all_1_1_0/data.bin");
    byte[] bytes = Files.readAllBytes(file);
    bytes[0] ^= 1;
    Files.write(file, bytes);
    assertThatThrownBy(() -> run("ALTER TABLE t FREEZE")).hasMessageContaining("all_1_1_0");

    run("ALTER TABLE t " + command, "INSERT INTO t VALUES (9, 9)");
    for (String part :
        texts("SELECT name FROM system.detached_parts WHERE name LIKE 'all_2_2_0%'")) {
      run("ALTER TABLE t ATTACH PART '" + part + "'");
    }
    run("ALTER TABLE t FREEZE", "OPTIMIZE TABLE t FINAL");

    assertThat(rows("t")).containsExactly(rows.split(" "));
  }

  @Test
  void anIndexThatIsAddedBeforeAttachDoesNotUseTheFilesOfAnotherTable() throws IOException {
    run("ALTER TABLE t ADD INDEX j v + 1 TYPE minmax", "INSERT INTO t VALUES (1, 1)");
    copyToDetached(texts("SELECT _part FROM t").get(0));

    run("ALTER TABLE e ADD INDEX j v + 9 TYPE minmax", "ALTER TABLE e ATTACH PARTITION tuple()");

    assertThat(texts("SELECT toString(k) FROM e WHERE v + 9 = 10")).containsExactly("1");
  }

  /** The part kept its block numbers, so a patch also found the target's rows with equal ones. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"copy", "move", "attach", "restore"})
  void rowsFromAnotherTableGetBlockNumbersOfTheirOwn(String way) throws IOException {
    for (String second : List.of("(2, 2)", "(2, 2), (3, 3)")) { // a Compact and a Wide part
      run("CREATE OR REPLACE TABLE e AS t", "CREATE OR REPLACE TABLE t AS e");
      run("INSERT INTO t VALUES (1, 1)", "INSERT INTO t VALUES " + second);
      run("OPTIMIZE TABLE t FINAL", "INSERT INTO e VALUES (11, 11), (12, 12)");
      String backup = "File('%s/backup%s')".formatted(directory, second.length());
      switch (way) {
        case "copy" -> run("ALTER TABLE e ATTACH PARTITION tuple() FROM t");
        case "move" -> run("ALTER TABLE t MOVE PARTITION tuple() TO TABLE e");
        case "attach" -> {
          copyToDetached("all_1_2_1");
          run("ALTER TABLE e ATTACH PARTITION ALL");
        }
        default ->
            run(
                "BACKUP TABLE t TO " + backup,
                "RESTORE TABLE t AS e FROM " + backup + " SETTINGS allow_non_empty_tables = 1");
      }
      assertThat(texts("CHECK TABLE e SETTINGS check_query_single_value_result = 1"))
          .containsExactly("1");
      // The mutation renames the merged part, so the patch must find its row by block and offset.
      run(
          "OPTIMIZE TABLE e FINAL",
          "ALTER TABLE e DELETE WHERE k = 3 SETTINGS mutations_sync = 0",
          "UPDATE e SET v = 100 WHERE k = 1");
      engine.runBackgroundWork();
      assertThat(rows("e")).containsExactly("1:100", "2:2", "11:11", "12:12");
    }
  }

  @Test
  void aDetachedPatchPartIsNotAttached() throws IOException {
    run("INSERT INTO t VALUES (1, 1)", "UPDATE t SET v = 100 WHERE k = 1");
    run("INSERT INTO e VALUES (11, 11)");
    String patch = texts("SELECT name FROM system.parts WHERE name LIKE 'patch%'").get(0);
    copyToDetached(patch);

    assertThatThrownBy(() -> run("ALTER TABLE e ATTACH PART '" + patch + "'"))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.SUPPORT_IS_DISABLED));
    assertThatThrownBy(() -> run("ALTER TABLE e ATTACH PARTITION ALL")).hasMessageContaining(patch);

    assertThat(rows("e")).containsExactly("11:11");
    assertThat(texts("SELECT name FROM system.detached_parts")).containsExactly(patch);
  }

  /** A replica gets patches from ClickHouse and cannot write them into its parts. */
  @Test
  void aReplicaRefusesToCopyAPartWithoutItsPatches() throws IOException {
    run("INSERT INTO t VALUES (1, 1)", "UPDATE t SET v = 100 WHERE k = 1");
    engine.close();
    Path definition = directory.resolve("data/metadata/default/t.sql");
    Files.writeString(
        definition,
        Files.readString(definition).replace("= MergeTree", "= ReplicatedMergeTree('/t', 'r')"));
    openEngine();

    assertThatThrownBy(() -> run("ALTER TABLE e ATTACH PARTITION tuple() FROM t"))
        .hasMessageContaining("APPLY PATCHES");
    assertThat(rows("e")).isEmpty();
  }

  /** An update between writing the patches and moving the part stayed behind, and was lost. */
  @Test
  @Tag("extended")
  void noUpdateIsLostWhileItsPartMoves() throws IOException {
    run("INSERT INTO t VALUES (1, 0)");
    CompletableFuture<Void> moving =
        CompletableFuture.runAsync(
            () -> {
              Session other = new Session(engine);
              try {
                for (int i = 0; i < 12; i++) {
                  other.update("ALTER TABLE t MOVE PARTITION tuple() TO TABLE e");
                  other.update("ALTER TABLE e MOVE PARTITION tuple() TO TABLE t");
                }
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    int seen = 0;
    try {
      while (!moving.isDone()) {
        run("UPDATE t SET v = v + 1 WHERE k = 1");
        // There is no row while the part is away.
        for (int value : session.query(int.class, "SELECT v FROM t")) {
          assertThat(value).isGreaterThanOrEqualTo(seen);
          seen = value;
        }
      }
    } finally {
      moving.join();
    }
    assertThat(session.query(int.class, "SELECT v FROM t").get(0)).isGreaterThanOrEqualTo(seen);
  }
}
