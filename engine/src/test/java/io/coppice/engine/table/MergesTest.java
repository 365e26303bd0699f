package io.coppice.engine.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.PartEvent;
import io.coppice.engine.PartInfo;
import io.coppice.engine.Table;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.runtime.IoAction;
import io.coppice.language.statement.TableName;
import io.coppice.parts.scan.BatchStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Merges of tables: by themselves, asked for, stopped, and with what else happens to parts. */
class MergesTest {
  @TempDir Path directory;
  private final SimTime time = new SimTime(1_700_000_000_000L);
  private Engine engine;

  @BeforeEach
  void open() {
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withTime(time)
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0));
  }

  @AfterEach
  void close() {
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
    engine.close();
  }

  private Table table(String more) {
    return engine.createTable(
        "CREATE TABLE t (a Int64) ENGINE = MergeTree PARTITION BY a % 10 ORDER BY a " + more);
  }

  private static void insert(Engine into, Table table, long... values) throws IOException {
    try (BigIntVector vector = new BigIntVector("a", into.allocator())) {
      vector.allocateNew(values.length);
      for (int i = 0; i < values.length; i++) {
        vector.set(i, values[i]);
      }
      vector.setValueCount(values.length);
      VectorSchemaRoot batch = VectorSchemaRoot.of(vector);
      batch.setRowCount(values.length);
      table.insert(batch);
    }
  }

  private void insert(Table table, long... values) throws IOException {
    insert(engine, table, values);
  }

  private static List<String> parts(Table table) {
    return table.parts().stream().map(part -> part.name().text()).toList();
  }

  private static List<Long> rows(Engine of, Table table) throws IOException {
    List<Long> rows = new ArrayList<>();
    try (BatchStream batches = table.scan().open(of.allocator())) {
      while (batches.next()) {
        BigIntVector values = (BigIntVector) batches.batch().getVector(0);
        for (int row = 0; row < batches.batch().getRowCount(); row++) {
          rows.add(values.get(row));
        }
      }
    }
    rows.sort(null);
    return rows;
  }

  @Test
  void smallPartsMeltTogetherByThemselves() throws IOException {
    Table table = table("");
    for (int i = 0; i < 40; i++) {
      insert(table, i * 10L);
      engine.runBackgroundWork();
    }

    assertThat(table.parts().size()).isLessThan(10);
    assertThat(rows(engine, table)).hasSize(40).doesNotHaveDuplicates();
    assertThat(engine.statistics().parts())
        .filteredOn(event -> event.kind() == PartEvent.Kind.MERGE_PARTS)
        .isNotEmpty()
        .allSatisfy(event -> assertThat(event.merge().get().reason()).isEqualTo("RegularMerge"));
    table.storage().state().partSet().checkInvariants();
  }

  @Test
  void optimizeMergesWhatIsAskedFor() throws IOException {
    Table table = table("");
    insert(table, 0, 1);
    insert(table, 10, 11);
    insert(table, 20);
    assertThat(parts(table)).containsExactly("0_1_1_0", "0_3_3_0", "0_5_5_0", "1_2_2_0", "1_4_4_0");

    Optional<String> one =
        table.optimize(new OptimizeOptions(Optional.of("1"), false, false, List.of(), false));
    assertThat(one).isEmpty();
    assertThat(parts(table)).containsExactly("0_1_1_0", "0_3_3_0", "0_5_5_0", "1_2_4_1");

    assertThat(table.optimize(OptimizeOptions.FINAL)).isEmpty();
    assertThat(parts(table)).containsExactly("0_1_5_1", "1_2_4_2");
    assertThat(table.optimize(OptimizeOptions.ONE)).isPresent();
    assertThat(rows(engine, table)).containsExactly(0L, 1L, 10L, 11L, 20L);
  }

  @Test
  void stoppedMergesAreRefusedUntilTheyStartAgain() throws IOException {
    Table table = table("");
    table.stopMerges(true);
    for (int i = 0; i < 20; i++) {
      insert(table, 0);
    }
    engine.runBackgroundWork();

    assertThat(table.parts()).hasSize(20);
    assertThatThrownBy(() -> table.optimize(OptimizeOptions.FINAL))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ABORTED))
        .hasMessageContaining("SYSTEM START MERGES");

    table.stopMerges(false);
    engine.runBackgroundWork();
    assertThat(table.parts().size()).isLessThan(20);
  }

  @Test
  void aMergeGoesThroughTheAltersThatCameMeanwhile() throws IOException {
    Table table = table("");
    insert(table, 0);
    insert(table, 10);
    BackgroundTask merge = begun(table);
    merge.advance();

    engine.alterTable("ALTER TABLE t MODIFY SETTING old_parts_lifetime = 1");
    engine.alterTable(
        "ALTER TABLE t ADD COLUMN b String DEFAULT 'x', DROP COLUMN b SETTINGS alter_sync = 0");
    engine.alterTable("ALTER TABLE t ADD COLUMN c Int64 DEFAULT a + 1");
    engine.alterTable("ALTER TABLE t RENAME COLUMN c TO d SETTINGS alter_sync = 0");
    finish(merge);
    assertThat(table.mutations()).allMatch(mutation -> !mutation.toDo().isEmpty());
    engine.runBackgroundWork();
    assertThat(table.mutations()).allMatch(mutation -> mutation.toDo().isEmpty());

    assertThat(table.parts()).hasSize(1);
    assertThat(table.parts().get(0).name().level()).isEqualTo(1);
    assertThat(rows(engine, table)).containsExactly(0L, 10L);
    table.storage().state().partSet().checkInvariants();
  }

  @Test
  void aMergeOfDroppedPartsIsThrownAway() throws IOException {
    Table table = table("");
    insert(table, 0);
    insert(table, 10);
    BackgroundTask merge = begun(table);

    engine.truncateTable(TableName.of("default", "t"), false);
    assertThatThrownBy(() -> finish(merge))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ABORTED));

    assertThat(rows(engine, table)).isEmpty();
    assertThat(table.directory().list("")).noneMatch(e -> e.name().startsWith("tmp_merge"));
    insert(table, 20);
    assertThat(rows(engine, table)).containsExactly(20L);
  }

  @Test
  void aTableThatIsDroppedTakesItsMergesAlong() throws IOException {
    Table table = table("");
    insert(table, 0);
    insert(table, 10);
    BackgroundTask merge = begun(table);

    engine.dropTable("t");
    assertThatThrownBy(() -> finish(merge)).isInstanceOf(EngineException.class);

    assertThat(table.directory().exists("")).isFalse();
  }

  /** A merge of all parts of the only partition, begun as the background does. */
  private BackgroundTask begun(Table table) throws IOException {
    engine.alterTable("ALTER TABLE t MODIFY SETTING min_age_to_force_merge_seconds = 1");
    time.advance(java.time.Duration.ofSeconds(5));
    return table.storage().nextWork().orElseThrow();
  }

  private static void finish(BackgroundTask work) throws IOException {
    try (work) {
      while (work.advance()) {}
    }
  }

  @Test
  @Tag("extended")
  void theEngineClosesInTheMidstOfMergesAndLosesNothing() throws IOException {
    Path other = directory.resolve("threads");
    EngineConfig config =
        EngineConfig.at(other).withDurability(Durability.FAST).withBackgroundThreads(2);
    int count = 0;
    for (int round = 0; round < 5; round++) {
      try (Engine threaded = Engine.open(config)) {
        Table table =
            round == 0
                ? threaded.createTable("CREATE TABLE t (a Int64) ENGINE = MergeTree ORDER BY a")
                : threaded.table("t");
        for (int i = 0; i < 30; i++) {
          insert(threaded, table, count++);
        }
      }
    }
    try (Engine threaded = Engine.open(config)) {
      assertThat(rows(threaded, threaded.table("t"))).hasSize(count).doesNotHaveDuplicates();
      assertThat(threaded.table("t").loadReport().broken()).isEmpty();
    }
  }

  @Test
  void whatExpiresGoesByItselfWhenItsTimeHasCome() throws IOException {
    Table table =
        engine.createTable(
            "CREATE TABLE e (a Int64) ENGINE = MergeTree ORDER BY a TTL toDateTime(a)");
    long now = time.wallMillis() / 1000;
    insert(table, now + 100, now + 1000, now + 100_000);
    engine.runBackgroundWork();
    assertThat(rows(engine, table)).hasSize(3);

    time.advance(java.time.Duration.ofSeconds(200));
    engine.runBackgroundWork();
    assertThat(rows(engine, table)).containsExactly(now + 1000, now + 100_000);

    // A partition waits for merge_with_ttl_timeout before it is written anew for a few rows more.
    time.advance(java.time.Duration.ofSeconds(1000));
    engine.runBackgroundWork();
    assertThat(rows(engine, table)).containsExactly(now + 1000, now + 100_000);
    time.advance(java.time.Duration.ofHours(4));
    engine.runBackgroundWork();
    assertThat(rows(engine, table)).containsExactly(now + 100_000);
  }

  @Test
  @Tag("extended")
  void optimizeWaitsForWhatTheBackgroundBeginsAtTheSameTime() throws IOException {
    EngineConfig config =
        EngineConfig.at(directory.resolve("threads"))
            .withDurability(Durability.FAST)
            .withBackgroundThreads(2);
    try (Engine threaded = Engine.open(config)) {
      for (int round = 0; round < 20; round++) {
        Table table =
            threaded.createTable(
                "CREATE OR REPLACE TABLE t (a Int64) ENGINE = MergeTree ORDER BY a TTL"
                    + " toDateTime(a)");
        insert(threaded, table, 1000, 4_000_000_000L);
        assertThat(table.optimize(OptimizeOptions.FINAL)).isEmpty();
        assertThat(rows(threaded, table)).containsExactly(4_000_000_000L);
      }
    }
  }

  @Test
  void stoppedTtlMergesLeaveWhatHasExpired() throws IOException {
    Table table =
        engine.createTable(
            "CREATE TABLE e (a Int64) ENGINE = MergeTree ORDER BY a TTL toDateTime(a)");
    long now = time.wallMillis() / 1000;
    table.stopTtlMerges(true);
    insert(table, now - 100);
    insert(table, now + 100_000);
    engine.runBackgroundWork();
    assertThat(table.optimize(OptimizeOptions.FINAL)).isEmpty();
    assertThat(rows(engine, table)).containsExactly(now - 100, now + 100_000);

    table.stopTtlMerges(false);
    assertThat(table.optimize(OptimizeOptions.FINAL)).isEmpty();
    assertThat(rows(engine, table)).containsExactly(now + 100_000);
  }

  /** A merge once reached across the number of a slow insert, and covered its part. */
  @Test
  void anInsertThatIsOvertakenIsNotMergedOver() throws IOException {
    engine.close();
    IoAction overtaking =
        () -> {
          for (int i = 3; i <= 20; i++) {
            insert(engine, engine.table("t"), i * 10L);
          }
          engine.runBackgroundWork();
        };
    Disk disk = beforeRenaming(new SimDisk(1), "0_2_2_0", overtaking);
    engine = Engine.open(EngineConfig.on(disk).withTime(time).withBackgroundThreads(0));
    Table table = table("");
    insert(engine, table, 10);
    insert(engine, table, 20);
    assertThat(table.parts()).hasSize(20);
    engine.runBackgroundWork();
    assertThat(table.parts()).extracting(PartInfo::rows).containsExactly(20L);
  }

  /** A disk on which something happens just before a part gets its name. */
  private static Disk beforeRenaming(Disk disk, String part, IoAction work) {
    InvocationHandler calls =
        (self, method, arguments) -> {
          if (method.getName().equals("rename") && arguments[1].toString().endsWith(part)) {
            work.run();
          }
          try {
            Object result = method.invoke(disk, arguments);
            return result instanceof Disk inner ? beforeRenaming(inner, part, work) : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return (Disk)
        Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, calls);
  }
}
