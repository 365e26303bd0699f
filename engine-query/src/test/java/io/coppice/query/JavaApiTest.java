package io.coppice.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.SecondNames;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.statement.TableName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.query.fixture.Texts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java API gives the values that SQL gives. */
class JavaApiTest {
  @TempDir Path directory;

  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0));
    session = new Session(engine);
    sql(
        "CREATE TABLE t (k Int32, v Int32) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0, enable_block_number_column = 1, enable_block_offset_column = 1");
    sql("INSERT INTO t SELECT number, 1 FROM numbers(100)");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String text) throws IOException {
    return Texts.tsv(session, engine.allocator(), text);
  }

  /** Vectors once kept the names of the columns that they were read from. */
  @Test
  void aBatchOfAQueryIsInsertedByItsAliasesAlsoWhenSliced() throws IOException {
    sql("CREATE TABLE u (k Int32, v Int32, s Array(String)) ENGINE = MergeTree ORDER BY k");
    try (QueryResult result =
        session.execute(
            "SELECT t.k AS v, t.v AS k, [toString(t.k)] AS s FROM t WHERE t.k > 6 LIMIT 2")) {
      assertThat(result.next()).isTrue();
      engine.table("u").insert(result.batch());
      try (VectorSchemaRoot slice = result.batch().slice(1)) {
        engine.table("u").insert(slice);
      }
    }
    assertThat(sql("SELECT * FROM u ORDER BY v"))
        .isEqualTo("1\t7\t['7']\n1\t8\t['8']\n1\t8\t['8']");
  }

  @Test
  void commentsMayStandBetweenAndAfterValues() throws IOException {
    sql("TRUNCATE TABLE t");
    for (String rows :
        List.of("(1, 1), -- (9, 9)\n(2, 1);  -- it's done", "/* a /* (9, 9) */ b */ (3, 1) --")) {
      session
          .execute("INSERT INTO t FORMAT Values", new ByteArrayInputStream(rows.getBytes(UTF_8)))
          .close();
    }
    assertThatThrownBy(
            () ->
                session.execute(
                    "INSERT INTO t FORMAT Values",
                    new ByteArrayInputStream("(4, 1) /* (5, 1)".getBytes(UTF_8))))
        .hasMessageContaining("expected */ to close this comment");
    assertThat(sql("SELECT k FROM t ORDER BY k")).isEqualTo("1\n2\n3");
  }

  private long sum(Scan scan, String column) throws IOException {
    long sum = 0;
    try (BatchStream rows = scan.columns(column).open(engine.allocator())) {
      while (rows.next()) {
        for (int row = 0; row < rows.batch().getRowCount(); row++) {
          sum += ((IntVector) rows.batch().getVector(0)).get(row);
        }
      }
    }
    return sum;
  }

  @Test
  void bothConditionsOfAScanHold() throws IOException {
    assertThat(sum(engine.table("t").scan().where("k < 10").where("k >= 5"), "v")).isEqualTo(5);
  }

  @Test
  void aScanOfAnActivePartSeesLightweightChanges() throws IOException {
    sql("UPDATE t SET v = 2 WHERE 1");
    sql("DELETE FROM t WHERE k < 10 SETTINGS lightweight_delete_mode = 'lightweight_update'");

    assertThat(sum(Scan.of(dataPart()), "v")).isEqualTo(180);
  }

  @Test
  void aScanOfAnActivePartSeesAPendingRename() throws IOException {
    sql("SYSTEM STOP MERGES t");
    sql("ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 0");

    assertThat(sum(Scan.of(dataPart()).table(engine.table("t").definition()), "w")).isEqualTo(100);
    assertThat(sql("SELECT count() FROM system.parts WHERE active")).isEqualTo("1");
    assertThat(
            sql("SELECT name FROM system.columns WHERE table = 't' AND data_compressed_bytes >= 0"))
        .isEqualTo("k\nw");
  }

  private LoadedPart dataPart() {
    return engine.table("t").activeParts().stream()
        .filter(part -> !part.name().patch())
        .findFirst()
        .orElseThrow()
        .loaded()
        .orElseThrow();
  }

  @Test
  void aBackupCreatesItsDirectory() throws IOException {
    TableName name = TableName.of("default", "t");
    LocalDisk backup = new LocalDisk(directory.resolve("backups/first"));

    engine.backupTable(name, name, backup);
    engine.restoreTable(backup, name, TableName.of("default", "u"), false);

    assertThat(sql("SELECT count() FROM u")).isEqualTo("100");
  }

  @Test
  void aRefusedSecondOpenLeavesTheDirectoryLocked() throws IOException, InterruptedException {
    Path data = directory.resolve("data");
    assertThatThrownBy(() -> Engine.open(data.resolve("../data")))
        .hasMessageContaining("is open for writing by pid: " + ProcessHandle.current().pid());

    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                TryLock.class.getName(),
                data.resolve("coppice.lock").toString())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .endsWith("locked");
    assertThat(other.waitFor()).isZero();
  }

  /** Says whether another process holds the lock of a file. */
  static final class TryLock {
    private TryLock() {}

    public static void main(String[] arguments) throws IOException {
      try (FileChannel file = FileChannel.open(Path.of(arguments[0]), StandardOpenOption.WRITE)) {
        System.out.print(file.tryLock() == null ? "locked" : "free");
      }
    }
  }

  @Test
  void aForeignPartIsConvertedOrRefusedWhenItIsAttached() throws IOException {
    sql("CREATE TABLE wider (k Int32, v Int64) ENGINE = MergeTree ORDER BY k");
    sql("CREATE TABLE renamed (k Int32, w Int32) ENGINE = MergeTree ORDER BY k");
    sql("CREATE TABLE other_key (k String, v Int32) ENGINE = MergeTree ORDER BY k");
    LocalDisk root = new LocalDisk(directory);
    for (String table : List.of("wider", "renamed", "other_key")) {
      SecondNames.ofDirectory(
          root, relative("t", "all_1_1_0"), relative(table, "detached/all_1_1_0"));
    }

    sql("ALTER TABLE wider ATTACH PART 'all_1_1_0'");

    assertThat(sql("SELECT sum(v) FROM wider")).isEqualTo("100");
    assertThatThrownBy(() -> sql("ALTER TABLE renamed ATTACH PART 'all_1_1_0'"))
        .hasMessageContaining(
            "has a column v that the table lacks, and lacks the table's column w");
    assertThatThrownBy(() -> sql("ALTER TABLE other_key ATTACH PART 'all_1_1_0'"))
        .hasMessageContaining("key column k has type Int32, expected String");
    assertThat(sql("SELECT table FROM system.detached_parts ORDER BY table"))
        .isEqualTo("other_key\nrenamed");
  }

  private String relative(String table, String path) {
    return directory.relativize(Path.of(engine.table(table).directory().describe(path))).toString();
  }
}
