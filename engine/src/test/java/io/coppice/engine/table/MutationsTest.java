package io.coppice.engine.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.PartEvent;
import io.coppice.engine.PartInfo;
import io.coppice.engine.Table;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.language.parse.Parser;
import io.coppice.parts.inspect.PartInspector;
import io.coppice.parts.scan.BatchStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mutations of tables: one after another, many at once, failing, killed, beside merges. */
class MutationsTest {
  private static final String LATER = " SETTINGS mutations_sync = 0";

  @TempDir Path directory;
  private final SimTime time = new SimTime(1_700_000_000_000L);
  private Engine engine;
  private Table table;

  @BeforeEach
  void create() throws IOException {
    open();
    table =
        engine.createTable(
            "CREATE TABLE t (a Int64, b Int64) ENGINE = MergeTree ORDER BY a SETTINGS"
                + " min_bytes_for_wide_part = 0, index_granularity = 100");
  }

  private void open() {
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

  private void insert(long from, int rows) throws IOException {
    try (BigIntVector a = new BigIntVector("a", engine.allocator());
        BigIntVector b = new BigIntVector("b", engine.allocator())) {
      for (int i = 0; i < rows; i++) {
        a.setSafe(i, from + i);
        b.setSafe(i, 0);
      }
      a.setValueCount(rows);
      b.setValueCount(rows);
      VectorSchemaRoot batch = VectorSchemaRoot.of(a, b);
      batch.setRowCount(rows);
      table.insert(batch);
    }
  }

  private List<String> parts() {
    return table.parts().stream().map(part -> part.name().text()).toList();
  }

  private Map<Long, Long> rows() throws IOException {
    Map<Long, Long> rows = new TreeMap<>();
    try (BatchStream batches = table.scan().columns("a", "b").open(engine.allocator())) {
      while (batches.next()) {
        BigIntVector a = (BigIntVector) batches.batch().getVector("a");
        BigIntVector b = (BigIntVector) batches.batch().getVector("b");
        for (int row = 0; row < batches.batch().getRowCount(); row++) {
          assertThat(rows.put(a.get(row), b.get(row))).as("row %d twice", a.get(row)).isNull();
        }
      }
    }
    return rows;
  }

  private MutationInfo mutation(String id) {
    return table.mutations().stream().filter(m -> m.id().equals(id)).findFirst().orElseThrow();
  }

  private void createPartitioned() throws IOException {
    table =
        engine.createTable(
            "CREATE TABLE p (a Int64, b Int64) ENGINE = MergeTree PARTITION BY intDiv(a, 10) ORDER BY a");
    insert(5, 20);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DELETE WHERE a = 12 AND b = 0                                    | 1
          DELETE WHERE a = 1                                               | 0
          DELETE WHERE a = 12 OR b = 0                                     | 012
          DELETE WHERE a = rand()                                          | 012
          DELETE WHERE intDiv(a, 10) != 1                                  | 02
          DELETE IN PARTITION 2 WHERE b = 0, UPDATE b = 1 WHERE a = 7      | 02
          DELETE WHERE a = 12, MATERIALIZE COLUMN b                        | 012
          """)
  void commandsTouchThePartitionsThatTheirConditionsAllow(String commands, String partitions)
      throws IOException {
    createPartitioned();
    MutationPartitions reach =
        new MutationPartitions(
            table.definition(), Parser.alterCommands(commands), engine.allocator());
    assertThat(table.storage().state().partSet().active())
        .filteredOn(part -> reach.mayTouch(part.name(), part.loaded().orElseThrow()))
        .extracting(part -> part.name().partition())
        .containsExactly(partitions.split(""));
  }

  @Test
  void aPartGoesThroughAllMutationsThatWaitAtOnce() throws IOException {
    insert(0, 2);
    for (int i = 0; i < 50; i++) {
      engine.alterTable("ALTER TABLE t UPDATE b = b * 2 + 1 WHERE a = 1" + LATER);
    }
    insert(5, 1); // it came after them
    engine.alterTable("ALTER TABLE t DELETE WHERE b = 0" + LATER);
    assertThat(rows()).isEqualTo(Map.of(0L, 0L, 1L, 0L, 5L, 0L));
    assertThat(mutation("mutation_2.txt").toDo()).hasSize(1);
    assertThat(mutation("mutation_53.txt").toDo()).hasSize(2);

    engine.runBackgroundWork();

    assertThat(rows()).isEqualTo(Map.of(1L, (1L << 50) - 1));
    assertThat(table.mutations()).allMatch(mutation -> mutation.toDo().isEmpty());
    assertThat(engine.statistics().parts())
        .filteredOn(event -> event.kind() == PartEvent.Kind.MUTATE_PART)
        .hasSize(1);
  }

  private long rowCount() {
    return table.parts().stream().mapToLong(PartInfo::rows).sum();
  }

  @Test
  void rowsThatHaveExpiredGoAsSoonAsATtlIsGivenOrItsColumnUpdated() throws IOException {
    insert(0, 10);
    insert(10, 2);
    engine.alterTable("ALTER TABLE t MODIFY TTL toDateTime(a * 200000000) + INTERVAL 1 YEAR");
    assertThat(rows().keySet()).containsExactly(9L, 10L, 11L);
    assertThat(parts()).containsExactly("all_1_1_0_3", "all_2_2_0_3");

    engine.alterTable("ALTER TABLE t MODIFY TTL toDateTime(b) + INTERVAL 70 YEAR");
    assertThat(rowCount()).isEqualTo(3);
    engine.alterTable("ALTER TABLE t UPDATE b = 1 WHERE a = 10");
    assertThat(rowCount()).isEqualTo(3);
    engine.alterTable("ALTER TABLE t MODIFY TTL toDateTime(b) WHERE b = 1");
    assertThat(rows().keySet()).containsExactly(9L, 11L);
  }

  @Test
  void withTtlOnlyDropPartsRowsWaitForTheOthersOfTheirPart() throws IOException {
    engine.alterTable("ALTER TABLE t MODIFY SETTING ttl_only_drop_parts = 1");
    insert(0, 10);
    insert(20, 1);
    insert(1, 2);
    engine.alterTable("ALTER TABLE t MODIFY TTL toDateTime(a * 200000000)");
    assertThat(table.parts()).extracting(PartInfo::rows).contains(10L, 1L).doesNotContain(2L);
  }

  @Test
  void aColumnThatAKeyIsComputedFromStays() throws IOException {
    engine.createTable(
        "CREATE TABLE k (a Int64, v UInt8, w UInt8, s Int8 MATERIALIZED if(v > 3, 1,"
            + " -1)) ENGINE = CollapsingMergeTree(s) ORDER BY a");
    assertThatThrownBy(() -> engine.alterTable("ALTER TABLE k UPDATE v = 1 WHERE a = 1"))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.CANNOT_UPDATE_COLUMN));
    engine.alterTable("ALTER TABLE k UPDATE w = 1 WHERE a = 1");
    engine.createTable(
        "CREATE TABLE r (a Int64, v UInt8) ENGINE = ReplacingMergeTree(v) ORDER BY a");
    assertThatThrownBy(() -> engine.alterTable("ALTER TABLE r MATERIALIZE COLUMN v"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BAD_ARGUMENTS));
  }

  @Test
  void partsWhoseRowsAreAllDeletedAreDetachedButNotWhatDroppedPartsLeave() throws IOException {
    insert(0, 2);
    engine.alterTable("ALTER TABLE t DROP PARTITION tuple()");
    insert(5, 1);
    insert(6, 1);
    engine.alterTable("ALTER TABLE t DELETE WHERE a = 5");
    engine.alterTable("ALTER TABLE t DETACH PARTITION tuple()");
    assertThat(rows()).isEmpty();
    try (Stream<Path> all = Files.walk(directory)) {
      assertThat(all.filter(path -> path.getParent().endsWith("detached")))
          .extracting(path -> path.getFileName().toString())
          .containsExactlyInAnyOrder("all_2_2_0_4", "all_3_3_0_4");
    }
    engine.alterTable("ALTER TABLE t ATTACH PARTITION tuple()");
    assertThat(rows()).isEqualTo(Map.of(6L, 0L));
  }

  @Test
  void aMutationThatFailsIsToldOfWaitsLongerEachTimeAndIsKilledForGood() throws IOException {
    insert(0, 3);
    assertThatThrownBy(
            () -> engine.alterTable("ALTER TABLE t UPDATE b = intDiv(a, a - 1) WHERE a >= 0"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNFINISHED))
        .hasMessageContaining("KILL MUTATION WHERE mutation_id = 'mutation_2.txt'");
    engine.alterTable("ALTER TABLE t UPDATE b = 7 WHERE a = 2" + LATER);
    MutationInfo failed = mutation("mutation_2.txt");
    assertThat(failed.failure().orElseThrow().part().text()).isEqualTo("all_1_1_0");
    assertThat(failed.failure().orElseThrow().code()).isEqualTo(ErrorCode.ILLEGAL_DIVISION);
    long first = failed.failure().orElseThrow().atMillis();

    engine.runBackgroundWork(); // too early
    assertThat(mutation("mutation_2.txt").failure().orElseThrow().atMillis()).isEqualTo(first);
    time.advance(Duration.ofMillis(1100));
    engine.runBackgroundWork();
    long second = mutation("mutation_2.txt").failure().orElseThrow().atMillis();
    assertThat(second).isGreaterThan(first);
    time.advance(Duration.ofMillis(1100));
    engine.runBackgroundWork(); // too early now
    assertThat(mutation("mutation_2.txt").failure().orElseThrow().atMillis()).isEqualTo(second);

    assertThat(table.killMutation(failed)).isTrue();
    engine.close();
    open();
    table = engine.table("t");
    assertThat(table.mutations()).extracting(MutationInfo::id).containsExactly("mutation_3.txt");
    engine.runBackgroundWork();
    assertThat(rows()).isEqualTo(Map.of(0L, 0L, 1L, 0L, 2L, 7L));
    assertThat(parts()).containsExactly("all_1_1_0_3");
  }

  @Test
  void whatTheDefinitionHasChangedWithIsNotKilled() throws IOException {
    insert(0, 1);
    engine.alterTable("ALTER TABLE t RENAME COLUMN b TO c SETTINGS alter_sync = 0");
    assertThat(table.killMutation(mutation("mutation_2.txt"))).isFalse();
    engine.alterTable("ALTER TABLE t RENAME COLUMN c TO b");
    assertThat(rows()).isEqualTo(Map.of(0L, 0L));
  }

  @Test
  void partsThatAreMergedWaitForTheirMutations() throws IOException {
    insert(0, 1);
    insert(1, 1);
    for (int i = 2; i < 20; i++) {
      insert(i, 1);
    }
    BackgroundTask merge = table.storage().nextWork().orElseThrow();
    assertThat(table.merges()).extracting(MergeInfo::mutation).containsExactly(false);
    engine.alterTable("ALTER TABLE t UPDATE b = a + 1 WHERE 1" + LATER);
    engine.runBackgroundWork();
    assertThat(mutation("mutation_21.txt").toDo()).isNotEmpty();

    while (merge.advance()) {}
    merge.close();
    engine.runBackgroundWork();

    assertThat(mutation("mutation_21.txt").toDo()).isEmpty();
    assertThat(rows()).hasSize(20).allSatisfy((a, b) -> assertThat(b).isEqualTo(a + 1));
    table.storage().state().partSet().checkInvariants();
  }

  @Test
  @Tag("extended")
  void aMutationThatFindsNoRowStopsAtItsNextStep() throws IOException {
    insert(0, 300_000);
    engine.alterTable("ALTER TABLE t DELETE WHERE sin(a) > 2" + LATER);
    BackgroundTask work = table.storage().nextWork().orElseThrow();
    for (int step = 0; step < 3; step++) {
      assertThat(work.advance()).isTrue();
    }
    assertThat(table.merges())
        .singleElement()
        .matches(MergeInfo::mutation)
        .matches(info -> info.result().text().equals("all_1_1_0_2"));
    table.stopMerges(true);
    assertThatThrownBy(work::advance)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ABORTED));
    work.close();
    assertThat(table.directory().list("")).noneMatch(e -> e.name().startsWith("tmp_"));
    assertThat(table.storage().nextWork()).isEmpty();
    assertThatThrownBy(() -> engine.alterTable("ALTER TABLE t DELETE WHERE a = 1"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ABORTED))
        .hasMessageContaining("SYSTEM START MERGES");

    table.stopMerges(false);
    engine.runBackgroundWork();
    assertThat(rows()).hasSize(299_999).doesNotContainKey(1L);
  }

  @Test
  void optimizeMergesPartsThatHadYetToFollowTheDefinition() throws IOException {
    insert(0, 1);
    insert(1, 1);
    engine.alterTable("ALTER TABLE t RENAME COLUMN b TO c SETTINGS alter_sync = 0");
    assertThat(table.optimize(OptimizeOptions.FINAL)).isEmpty();
    assertThat(parts()).containsExactly("all_1_2_1_3");
  }

  @Test
  void rowsAreChangedWhenTheDefinitionHasChanged() throws IOException {
    insert(0, 2);
    assertThatThrownBy(
            () -> engine.alterTable("ALTER TABLE t DELETE WHERE 1, MODIFY COLUMN nosuch String"))
        .isInstanceOf(EngineException.class);
    assertThat(rows()).hasSize(2);
    engine.alterTable("ALTER TABLE t UPDATE c = 5 WHERE a = 1, DROP COLUMN b, ADD COLUMN c Int64");
    engine.alterTable("ALTER TABLE t RENAME COLUMN c TO b");
    assertThat(rows()).isEqualTo(Map.of(0L, 0L, 1L, 5L));
  }

  @Test
  void aPartWhoseRowsAreMarkedAsDeletedFollowsANewTtl() throws IOException {
    insert(0, 3);
    engine.alterTable("ALTER TABLE t UPDATE _row_exists = 0 WHERE 1");
    insert(4_000_000_000L, 1);
    engine.alterTable("ALTER TABLE t MODIFY TTL toDateTime(a)");
    assertThat(rows()).isEqualTo(Map.of(4_000_000_000L, 0L));
  }

  @Test
  void aTtlThatThereIsNotIsNotMaterialized() {
    assertThatThrownBy(() -> engine.alterTable("ALTER TABLE t MATERIALIZE TTL"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INCORRECT_QUERY));
  }

  @Test
  void aColumnThatAMutationNeedsStaysUntilItIsDone() throws IOException {
    insert(0, 1);
    engine.alterTable("ALTER TABLE t ADD COLUMN c Int64 DEFAULT 5");
    engine.alterTable("ALTER TABLE t UPDATE b = c WHERE 1" + LATER);
    for (String taking : List.of("DROP COLUMN c", "RENAME COLUMN c TO d")) {
      assertThatThrownBy(() -> engine.alterTable("ALTER TABLE t " + taking))
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BAD_ARGUMENTS))
          .hasMessageContaining("mutation_2.txt");
    }
    engine.runBackgroundWork();
    engine.alterTable("ALTER TABLE t DROP COLUMN c");
    assertThat(rows()).isEqualTo(Map.of(0L, 5L));
  }

  @Test
  void rowsAndDefinitionChangeInAnyOrderBeforeAPartFollows() throws IOException {
    insert(0, 3);
    engine.alterTable("ALTER TABLE t ADD COLUMN c Int64 DEFAULT a + 10");
    engine.alterTable("ALTER TABLE t UPDATE c = c + 1 WHERE a = 1" + LATER);
    engine.alterTable("ALTER TABLE t MODIFY COLUMN b String SETTINGS alter_sync = 0");
    engine.alterTable("ALTER TABLE t RENAME COLUMN b TO old SETTINGS alter_sync = 0");
    engine.alterTable("ALTER TABLE t ADD COLUMN b Int64 DEFAULT 3");
    engine.alterTable("ALTER TABLE t DELETE WHERE old = '0' AND a = 2" + LATER);
    engine.alterTable("ALTER TABLE t UPDATE b = c WHERE old = '0'" + LATER);
    assertThat(rows()).isEqualTo(Map.of(0L, 3L, 1L, 3L, 2L, 3L));

    engine.runBackgroundWork();

    assertThat(rows()).isEqualTo(Map.of(0L, 10L, 1L, 12L));
    assertThat(parts()).hasSize(1);
    assertThat(
            PartInspector.of(table.directory().within(parts().get(0)), parts().get(0))
                .table(table.definition())
                .inspect(engine.allocator())
                .faults())
        .isEmpty();
  }

  /** The cleaning once took such a part away under its merge, which failed. */
  @Test
  void aPartWithoutRowsStaysWhileItIsMerged() throws IOException {
    for (int i = 0; i < 20; i++) {
      insert(i, 1);
    }
    engine.alterTable("ALTER TABLE t DELETE WHERE a = 3");
    time.advance(Duration.ofHours(1));
    try (BackgroundTask merge = table.storage().nextWork().orElseThrow()) {
      table.storage().clean(); // the part that the empty one covers
      table.storage().clean();
      while (merge.advance()) {}
    }
    assertThat(parts()).containsExactly("all_1_20_1_21");
  }
}
