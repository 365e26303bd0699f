package io.coppice.engine.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.EngineTest;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.PartEvent;
import io.coppice.engine.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A merge that cannot be done, and parts that one has made needless. */
class FailingMergeTest {
  @TempDir Path directory;
  private final SimTime time = new SimTime(1_700_000_000_000L);

  private Engine open() {
    return Engine.open(
        EngineConfig.at(directory)
            .withTime(time)
            .withDurability(Durability.FAST)
            .withBackgroundThreads(0));
  }

  private static Table create(Engine engine, String settings) {
    return engine.createTable(
        "CREATE TABLE t (a Int64) ENGINE = MergeTree ORDER BY a SETTINGS " + settings);
  }

  private static long failures(Engine engine) {
    return engine.statistics().parts().stream()
        .filter(event -> event.merge().flatMap(PartEvent.Merge::failure).isPresent())
        .count();
  }

  @Test
  void partsWaitLongerAfterEachFailureAndTheTableSaysWhy() throws IOException {
    try (Engine engine = open()) {
      Table table = create(engine, "min_age_to_force_merge_seconds = 1, parts_to_throw_insert = 2");
      EngineTest.insert(table, engine.allocator(), 1, 2, 3);
      EngineTest.insert(table, engine.allocator(), 4, 5, 6);
      damage(table, "all_1_1_0");
      time.advance(Duration.ofSeconds(5));

      int failures = 0;
      for (int seconds : new int[] {1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300}) {
        engine.runBackgroundWork();
        assertThat(failures(engine)).isEqualTo(++failures);
        time.advance(Duration.ofSeconds(seconds).minusMillis(1));
        engine.runBackgroundWork(); // too early
        assertThat(failures(engine)).isEqualTo(failures);
        time.advance(Duration.ofMillis(1));
      }

      assertThatThrownBy(() -> EngineTest.insert(table, engine.allocator(), 7))
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.TOO_MANY_PARTS))
          .hasMessageContaining("no merge is running: the last merge failed: ")
          .hasMessageContaining("all_1_1_0");
      assertThat(table.parts()).hasSize(2);
    }
  }

  @Test
  void partitionsWithoutTheDamageAreMerged() throws IOException {
    try (Engine engine = open()) {
      Table table =
          engine.createTable(
              "CREATE TABLE t (a Int64) ENGINE = MergeTree PARTITION BY a % 2 ORDER BY a SETTINGS"
                  + " min_age_to_force_merge_seconds = 1");
      for (int i = 0; i < 6; i++) {
        EngineTest.insert(table, engine.allocator(), i);
      }
      damage(table, "0_1_1_0");
      time.advance(Duration.ofSeconds(5));

      engine.runBackgroundWork();

      assertThat(table.parts().stream().map(part -> part.name().text()))
          .containsExactly("0_1_1_0", "0_3_3_0", "0_5_5_0", "1_2_6_1");
    }
  }

  /** Turns a byte of a part's data. */
  private static void damage(Table table, String part) throws IOException {
    Path data = Path.of(table.dataPaths().get(0), part, "data.bin");
    byte[] bytes = Files.readAllBytes(data);
    bytes[bytes.length / 2] ^= 0x40;
    Files.write(data, bytes);
  }

  @Test
  void mergedPartsStayAsLongAsTheTableSays() throws IOException {
    try (Engine engine = open()) {
      Table table = create(engine, "old_parts_lifetime = 10");
      merge(engine, table);
      time.advance(Duration.ofSeconds(9));
      table.storage().clean();
      assertThat(table.allParts()).hasSize(3);
      time.advance(Duration.ofSeconds(1));
      table.storage().clean();
      assertThat(table.allParts()).hasSize(1);

      engine.alterTable("ALTER TABLE t MODIFY SETTING old_parts_lifetime = 2");
      merge(engine, table);
      time.advance(Duration.ofSeconds(2));
      table.storage().clean();
      assertThat(table.allParts()).hasSize(1);
    }
  }

  @Test
  void aRollupThatThereIsNotIsMissedAtOnce() {
    try (Engine engine = open()) {
      assertThatThrownBy(
              () ->
                  engine.createTable(
                      "CREATE TABLE g (Path String, Time DateTime, Value Float64, Timestamp Int64)"
                          + " ENGINE = GraphiteMergeTree('nosuch') ORDER BY (Path, Time)"))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_ELEMENTS_IN_CONFIG));
    }
  }

  private static void merge(Engine engine, Table table) throws IOException {
    EngineTest.insert(table, engine.allocator(), 1);
    EngineTest.insert(table, engine.allocator(), 2);
    assertThat(table.optimize(OptimizeOptions.FINAL)).isEmpty();
  }
}
