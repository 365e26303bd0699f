package io.coppice.engine.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.EngineTest;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.Table;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.scan.BatchStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.apache.arrow.vector.BigIntVector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** A patch finds its row, and no other, whenever the settings for row ids change. */
@ParameterizedClass(name = "min_bytes_for_wide_part = {0}")
@ValueSource(ints = {0, 1_000_000})
class RowIdsTest {
  private static final String DELETE_LATER =
      "ALTER TABLE t DELETE WHERE a = 1 SETTINGS mutations_sync = 0";

  @TempDir Path directory;
  private final int widePartBytes;
  private Engine engine;
  private Table table;

  RowIdsTest(int widePartBytes) {
    this.widePartBytes = widePartBytes;
  }

  @BeforeEach
  void open() throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0));
    table =
        engine.createTable(
            "CREATE TABLE t (a Int64, b Int64) ENGINE = MergeTree ORDER BY a"
                + " SETTINGS min_bytes_for_wide_part = "
                + widePartBytes);
    EngineTest.insert(table, engine.allocator(), 1, 2, 3);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  /** Rows of different blocks got equal ids, and an update of one changed both. */
  @Test
  void aMergeWithOnlyOffsetsKeepsIdsDistinct() throws IOException {
    enable(0, 1);
    EngineTest.insert(table, engine.allocator(), 4, 5, 6);
    table.optimize(OptimizeOptions.FINAL);
    enable(1, 1);
    engine.alterTable(DELETE_LATER);
    update();
    engine.runBackgroundWork();

    assertThat(rowsWhere("b != 0")).containsExactly(2L);
    assertThat(rowsWhere("b = 0")).containsExactly(3L, 4L, 5L, 6L);
  }

  /** The mutated part had no ids, so every read of the updated column failed. */
  @Test
  void aPendingPatchOutlivesTheSettings() throws IOException {
    enable(1, 1);
    engine.alterTable(DELETE_LATER);
    update();
    enable(0, 0);
    engine.runBackgroundWork();

    assertThat(rowsWhere("b != 0")).containsExactly(2L);
    assertThat(rowsWhere("b = 0")).containsExactly(3L);
  }

  @Test
  void aMergeThatBeganWithoutIdsIsRepeated() throws IOException {
    for (int a = 10; a < 20; a++) {
      EngineTest.insert(table, engine.allocator(), a, a, a);
    }
    updateDuringNextTask();

    assertThat(table.parts()).filteredOn(part -> !part.name().patch()).hasSizeLessThan(11);
    assertThat(rowsWhere("b != 0")).containsExactly(2L);
    assertThat(rowsWhere("b = 0")).hasSize(32);
  }

  @Test
  void aMutationThatBeganWithoutIdsIsRepeated() throws IOException {
    engine.alterTable(DELETE_LATER);
    updateDuringNextTask();

    assertThat(rowsWhere("b != 0")).containsExactly(2L);
    assertThat(rowsWhere("b = 0")).containsExactly(3L);
  }

  @Test
  @Tag("extended")
  void optimizeSucceedsWhileTheSettingsChange() throws Exception {
    for (int round = 1; round <= 10; round++) {
      enable(0, 0);
      table.optimize(OptimizeOptions.FINAL);
      table.storage().clean();
      FutureTask<?> optimize = new FutureTask<>(() -> table.optimize(OptimizeOptions.FINAL));
      new Thread(optimize).start();
      while (table.storage().runningMerges().isEmpty() && !optimize.isDone()) {
        Thread.onSpinWait();
      }
      enable(1, 1);
      update();
      optimize.get();

      assertThat(rowsWhere("b = " + round)).containsExactly(2L);
    }
  }

  /** A quoted 0 was read as on. */
  @Test
  void aSettingInQuotesCanBeOff() throws IOException {
    EngineTest.insert(table, engine.allocator(), 4);
    for (String off : List.of("'0'", "'false'")) {
      engine.alterTable("ALTER TABLE t MODIFY SETTING enable_block_offset_column = " + off);
      table.optimize(OptimizeOptions.FINAL);

      assertThat(rowsWhere("_block_offset = 0")).containsExactly(1L);
    }
  }

  private void updateDuringNextTask() throws IOException {
    try (BackgroundTask task = ((MergeTreeStorage) table.storage()).nextWork().orElseThrow()) {
      enable(1, 1);
      update();
      assertThatThrownBy(
              () -> {
                while (task.advance()) {}
              })
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ABORTED));
    }
    engine.runBackgroundWork();
  }

  private void enable(int numbers, int offsets) throws IOException {
    engine.alterTable(
        "ALTER TABLE t MODIFY SETTING enable_block_number_column = %s, enable_block_offset_column = %s"
            .formatted(numbers, offsets));
  }

  private void update() {
    engine.updateRows((UpdateRows) Parser.statement("UPDATE t SET b = b + 1 WHERE a = 2"));
  }

  private List<Long> rowsWhere(String condition) throws IOException {
    List<Long> keys = new ArrayList<>();
    try (BatchStream rows = table.scan().columns("a").where(condition).open(engine.allocator())) {
      while (rows.next()) {
        BigIntVector found = (BigIntVector) rows.batch().getVector("a");
        for (int row = 0; row < rows.batch().getRowCount(); row++) {
          keys.add(found.get(row));
        }
      }
    }
    return keys;
  }
}
