package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** On a full disk nothing could be dropped from a plain table, and monitoring said nothing. */
class FullDiskTest {
  private static final String ROWS =
      "SELECT sum(total_rows) FROM system.tables WHERE database = 'd' AND name = 't'";

  private SimDisk disk = new SimDisk(1).withCapacity(8 << 20);
  private Engine engine;
  private int fillers;

  @BeforeEach
  void fillTheDisk() throws IOException {
    open();
    sql("CREATE DATABASE d");
    sql(
        "CREATE TABLE d.t (k UInt32, v UInt32) ENGINE = MergeTree PARTITION BY k % 20 ORDER BY k"
            + " SETTINGS non_replicated_deduplication_window = 100");
    sql("CREATE MATERIALIZED VIEW d.v ENGINE = MergeTree ORDER BY k AS SELECT k FROM d.t");
    sql("INSERT INTO d.t SELECT number, 1 FROM numbers(200)");
    sql("INSERT INTO d.t VALUES (1, 2)");
    sql("ALTER TABLE d.t DETACH PARTITION 19");
    sql("ALTER TABLE d.t FREEZE PARTITION 18 WITH NAME 'f'");
    fill();
  }

  private void open() {
    engine = Engine.open(EngineConfig.on(disk).withBackgroundThreads(0));
  }

  private void fill() throws IOException {
    try (WritableFile file = disk.create("filler" + fillers++)) {
      file.write(ByteBuffer.allocate((int) disk.freeBytes()));
    }
  }

  private void cutPower() {
    disk = disk.reboot();
    engine.close();
    open();
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String sql) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), sql);
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          DROP TABLE d.t SYNC                                                          | \\N
          DROP VIEW d.v                                                                | 191
          DROP DATABASE d                                                              | \\N
          TRUNCATE TABLE d.t                                                           | 0
          ALTER TABLE d.t DROP PARTITION 1                                             | 180
          ALTER TABLE d.t DROP PART '0_1_1_0', DROP PARTITION 2                        | 171
          ALTER TABLE d.t DROP COLUMN v                                                | 191
          ALTER TABLE d.t DROP DETACHED PARTITION 19 SETTINGS allow_drop_detached = 1  | 191
          ALTER TABLE d.t UNFREEZE WITH NAME 'f'                                       | 191
          """)
  void statementsThatFreeSpaceWork(String statement, String rows) throws IOException {
    sql(statement);
    assertThat(sql(ROWS)).isEqualTo(rows);
    cutPower();
    assertThat(sql(ROWS)).isEqualTo(rows);
  }

  @Test
  void theyWorkAgainWhenTheFreedSpaceIsTaken() throws IOException {
    for (int partition = 0; partition < 19; partition++) {
      sql("ALTER TABLE d.t DROP PARTITION " + partition);
      fill();
    }
    assertThat(sql(ROWS)).isEqualTo("0");
  }

  @Test
  void aReaderKeepsDroppedPartsThatNoRestartBringsBack() throws IOException {
    SimDisk found;
    try (QueryResult reader = new Session(engine).execute("SELECT k FROM d.t")) {
      assertThat(reader.next()).isTrue();
      long rows = reader.batch().getRowCount();
      sql("TRUNCATE TABLE d.t");
      assertThat(sql(ROWS)).isEqualTo("0");
      while (rows < 191 && reader.next()) {
        rows += reader.batch().getRowCount();
      }
      assertThat(rows).isEqualTo(191);
      found = disk.reboot();
    }
    engine.close();
    disk = found.withCapacity(1L << 40);
    try (Engine readOnly = Engine.open(EngineConfig.on(disk).withReadOnly(true))) {
      assertThat(readOnly.table("d.t").parts()).isEmpty();
    }
    open();
    assertThat(sql(ROWS)).isEqualTo("0");
    sql("INSERT INTO d.t SELECT number, 1 FROM numbers(200)"); // with the same names and ids
    cutPower();
    assertThat(sql(ROWS)).isEqualTo("200");
  }

  /** Regression: only the list kept them dropped, and ClickHouse ignores that. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void partsThatAreStillReadNeedNoListOnceThereIsRoomOrTheTableIsClosed(boolean room)
      throws IOException {
    AbstractMergeTreeStorage table = engine.table("d.t").storage();
    table.state().resources().housekeeping().close();
    Disk directory = table.state().directory();
    Predicate<Disk.Entry> list = file -> file.name().startsWith("dropped_");
    SimDisk found;
    try (QueryResult reader =
        new Session(engine).execute("SELECT k FROM d.t SETTINGS max_threads = 1")) {
      assertThat(reader.next()).isTrue();
      sql("TRUNCATE TABLE d.t");
      table.clean();
      assertThat(directory.list("")).anyMatch(list);
      if (room) {
        disk.withCapacity(1L << 40);
        table.clean();
      } else {
        sql("DETACH TABLE d.t");
      }
      assertThat(directory.list("")).noneMatch(list);
      found = disk.reboot();
    }
    engine.close();
    disk = found;
    open();
    assertThat(sql(ROWS)).isEqualTo("0");
  }

  @Test
  void otherStatementsFailPlainlyAndChangeNothing() throws IOException {
    for (String statement :
        new String[] {
          "INSERT INTO d.t VALUES (7, 7)",
          "DELETE FROM d.t WHERE k = 1",
          "ALTER TABLE d.t ADD COLUMN c Int8",
          "CREATE TABLE d.n (k Int8) ENGINE = MergeTree ORDER BY k"
        }) {
      assertThatThrownBy(() -> sql(statement), statement)
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR))
          .hasMessageContaining("No space left")
          .hasMessageNotContaining("java.");
    }
    assertThat(sql(ROWS)).isEqualTo("191");
  }

  @Test
  void monitoringReportsIt() throws IOException {
    String findings =
        "SELECT fields['severity'], fields['problem'] FROM system.coppice_status WHERE kind = 'finding'";
    assertThat(sql(findings)).startsWith("error\tThe disk of ").contains("is full");
    assertThat(sql("SELECT name, free_space FROM system.disks")).isEqualTo("default\t0");
    disk.delete("filler0");
    assertThat(sql(findings)).isEmpty();
  }
}
