package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.engine.InsertResult;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.znode.ReplicaMark;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * With default settings a replicated table knows the rows of each partition again, as releases
 * bb22a77 and 60fa973e did. Release ba281d02 knew only whole blocks.
 */
class PartitionDedupStoriesTest extends TwoReplicas {
  private static final String FIRST = "VALUES (1, 2, 0), (1, 1, 0)";
  private static final String OVERLAPPING = "VALUES (1, 2, 0), (2, 3, 0), (1, 1, 0)";

  /** The ids that releases bb22a77 and 60fa973e write by default. */
  private static final String BOTH =
      "SETTINGS insert_deduplication_version = 'compatible_double_hashes' ";

  /** The id that release ba281d02 writes by default, and the only one that its groups look for. */
  private static final String UNIFIED =
      "SETTINGS insert_deduplication_version = 'new_unified_hash' ";

  /** A spool's block, which is gathered and identified as an asynchronous insert is. */
  private static final String GATHERED = "SETTINGS coppice_block_ids = '1:' ";

  private static long stored(SimReplica into, String rest) {
    return into.insert("INSERT INTO t " + rest).rows();
  }

  private int idCount() {
    return TablePaths.ID_DIRECTORIES.stream()
        .mapToInt(directory -> world.keeper().children("/t/" + directory).size())
        .sum();
  }

  private void createWith(String column) {
    world.everywhere(table("t").replace("v Int32", "v Int32, " + column));
  }

  @Test
  void rowsOfAPartitionAreKnownWithinAnotherInsertAndEachPartHasOneZnode() {
    create();
    assertThat(stored(a, FIRST)).isEqualTo(2);
    InsertResult second = b.insert("INSERT INTO t " + OVERLAPPING);
    assertThat(List.of(second.rows(), second.duplicateRows())).containsExactly(1L, 2L);
    assertThat(stored(a, OVERLAPPING)).isZero();
    assertThat(stored(a, "VALUES (1, 1, 0), (1, 2, 0)")).isZero();
    assertThat(stored(a, "(v, x, p) VALUES (0, 3, 2), (0, 1, 1), (0, 2, 1)")).isZero();
    assertThat(stored(a, "FORMAT CSV\n2,3,0")).isZero();
    assertThat(stored(a, "SELECT 1, number + 1, 0 FROM numbers(2) ORDER BY ALL")).isZero();
    assertThat(idCount()).isEqualTo(2);
    endsWith(1, 2, 3);
    assertThat(stored(a, "VALUES (1, 1, 0)")).as("a subset is other rows").isEqualTo(1);
  }

  @Test
  void groupedInsertsAreKnownByPartitionAndKnowEarlierInserts() {
    create("max_replicated_merges_in_queue = 0");
    assertThat(stored(a, "VALUES (2, 99, 0), (1, 10, 0), (1, 11, 0)")).isEqualTo(3);
    // The other inserts arrive while the first commits wait. Two can be under way at once.
    a.ensemble().beforeNext(COMMIT, () -> seconds(1));
    a.ensemble().beforeNext(COMMIT, () -> seconds(1));
    List<Long> rows =
        IntStream.of(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 7)
            .mapToObj(
                i ->
                    world.begin(
                        () ->
                            stored(a, "VALUES (1, %s, 0), (1, %s, 0)".formatted(2 * i + 1, 2 * i))))
            .toList()
            .stream()
            .map(SimWorld.Task::join)
            .toList();
    assertThat(rows.get(5)).isZero();
    assertThat(rows.get(7) + rows.get(10)).isEqualTo(2);
    assertThat(a.parts("t")).hasSizeLessThan(11);
    for (int i = 0; i < 10; i++) {
      assertThat(stored(b, "VALUES (2, 99, 0), (1, %s, 0), (1, %s, 0)".formatted(2 * i, 2 * i + 1)))
          .isZero();
    }
    assertThat(idCount()).isEqualTo(11);
    endsWith(
        IntStream.concat(IntStream.range(0, 20), IntStream.of(99)).boxed().toArray(Integer[]::new));
  }

  @ParameterizedTest
  @ValueSource(strings = {BOTH, UNIFIED, GATHERED})
  void aRetryIsKnownByTheIdsOfEachRelease(String earlier) {
    create();
    assertThat(stored(a, earlier + OVERLAPPING)).isEqualTo(3);
    assertThat(stored(b, OVERLAPPING)).isZero();
    endsWith(1, 2, 3);
  }

  @ParameterizedTest
  @ValueSource(strings = {BOTH, GATHERED})
  void aRetryByAnotherRouteKnowsTheIdsByPartition(String other) {
    create();
    assertThat(stored(a, OVERLAPPING)).isEqualTo(3);
    assertThat(stored(b, other + OVERLAPPING)).isZero();
    endsWith(1, 2, 3);
  }

  @Test
  void rowsThatRelease60fa973eStoredAreKnownWithinAnotherInsert() {
    create();
    stored(a, BOTH + FIRST);
    assertThat(stored(b, OVERLAPPING)).isEqualTo(1);
  }

  /** Writes the znode {@code coppice} as release ba281d02 does. */
  private static final class WithEarlierMark extends ForwardingCoordinator {
    WithEarlierMark(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream()
              .map(ops -> ops.stream().map(WithEarlierMark::written).toList())
              .toList());
    }

    private static Op written(Op op) {
      return ReplicaMark.parse(new String(op.data(), StandardCharsets.UTF_8))
          .map(mark -> new ReplicaMark(mark.hostVersion(), mark.loader(), false, false).text())
          .map(
              text ->
                  new Op(op.kind(), op.path(), text.getBytes(StandardCharsets.UTF_8), op.version()))
          .orElse(op);
    }
  }

  @Test
  void besideReleaseBa281d02ItsIdIsWrittenTooUntilItLeaves() {
    SimReplica c = world.add("c", config -> config, WithEarlierMark::new);
    create();
    world.settle();
    seconds(1); // a watch tells the others of its release
    assertThat(stored(a, OVERLAPPING)).isEqualTo(3);
    assertThat(stored(c, UNIFIED + OVERLAPPING)).isZero();
    assertThat(stored(b, FIRST)).isZero();
    assertThat(idCount()).isEqualTo(4);
    c.sql("DROP TABLE t SYNC");
    c.stop();
    world.settle();
    assertThat(stored(a, "VALUES (1, 5, 0), (2, 4, 0)")).isEqualTo(2);
    assertThat(idCount()).isEqualTo(6);
  }

  private void addEarlierRelease() {
    world.add("c", config -> config, WithEarlierMark::new);
  }

  /** Other programs delete only the ids whose names begin with the partition. */
  private void deleteIdsOf(String partition) {
    for (String directory : TablePaths.ID_DIRECTORIES) {
      for (String id : world.keeper().children("/t/" + directory)) {
        if (id.startsWith(partition + "_")) {
          world.keeper().apply(Op.delete("/t/" + directory + "/" + id));
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aViewKnowsFoldedRowsAfterTheirEmptyPartIsGone(boolean mixed) {
    if (mixed) {
      addEarlierRelease();
    }
    world.everywhere(table("t").replace("MergeTree", "SummingMergeTree"));
    a.sql("CREATE MATERIALIZED VIEW copy ENGINE = MergeTree ORDER BY x AS SELECT * FROM t");
    a.sql("CREATE MATERIALIZED VIEW kept ENGINE = Memory AS SELECT * FROM t");
    for (int attempt = 0; attempt < 3; attempt++) {
      seconds(60);
      assertThat(b.parts("t")).isEmpty();
      assertThat(stored(a, "SETTINGS insert_quorum = 2 VALUES (1, 1, 0)")).isZero();
      assertThat(stored(a, "VALUES (1, 2, 0)")).isZero();
      if (mixed) {
        deleteIdsOf("1");
      }
    }
    assertThat(a.sql("SELECT count() FROM copy")).containsExactly("2");
    assertThat(a.sql("SELECT count() FROM kept")).containsExactly("2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "SETTINGS insert_deduplication_token = 'a' "})
  void besideAnEarlierReleaseARetryIsKnownInOtherPartitionsUntilADrop(String token) {
    addEarlierRelease();
    world.everywhere(
        table("t")
            .replace("v Int32", "v Int32, d UInt32 DEFAULT toUInt32(now()) + x * 1000")
            .replace("PARTITION BY p", "PARTITION BY d"));
    seconds(1);
    String rows = "(x) " + token + "VALUES (1), (2)";
    for (boolean own : List.of(true, false)) {
      assertThat(stored(a, rows)).isEqualTo(2);
      seconds(2);
      assertThat(stored(b, rows)).isZero();
      List<String> partitions = a.sql("SELECT d FROM t ORDER BY d");
      for (String partition : partitions) {
        if (own) {
          a.sql("ALTER TABLE t DROP PARTITION " + partition);
        } else {
          deleteIdsOf(partition);
        }
        if (partition.equals(partitions.get(0))) {
          assertThatThrownBy(() -> stored(b, rows)).hasMessageContaining("could lose or double");
        }
      }
    }
    assertThat(stored(b, rows)).isEqualTo(2);
  }

  @Test
  void aViewKnowsTheRetryOfAnInsertThatReleaseBa281d02StoredBesideEqualRows() {
    create();
    world.everywhere(table("copy"));
    world.everywhere("CREATE MATERIALIZED VIEW v TO copy AS SELECT * FROM t");
    stored(a, UNIFIED + "VALUES (1, 1, 0), (1, 2, 0)");
    assertThat(stored(a, UNIFIED + OVERLAPPING)).isEqualTo(3);
    assertThat(stored(a, OVERLAPPING)).isZero();
    assertThat(a.sql("SELECT count() FROM copy")).containsExactly("5");
  }

  @Test
  void aSourceOfAViewDeduplicatesByPartitionAndTheViewGetsTheNewRows() {
    create();
    world.everywhere(table("copy"));
    world.everywhere("CREATE MATERIALIZED VIEW v TO copy AS SELECT * FROM t");
    stored(a, FIRST);
    assertThat(List.of(stored(a, OVERLAPPING), stored(a, OVERLAPPING))).containsExactly(1L, 0L);
    assertThat(a.sql("SELECT x FROM copy WHERE p = 2")).containsExactly("3");
    assertThat(idCount()).isEqualTo(2);
  }

  @Test
  void aTokenCountsForEachPartitionInsteadOfTheRows() {
    create();
    String token = "SETTINGS insert_deduplication_token = '%s' ";
    stored(a, token.formatted("one") + FIRST);
    assertThat(stored(b, token.formatted("one") + "VALUES (1, 7, 0)")).isZero();
    assertThat(stored(b, token.formatted("one") + "VALUES (2, 3, 0)")).isEqualTo(1);
    assertThat(stored(b, token.formatted("two") + FIRST)).isEqualTo(2);
    assertThat(stored(b, FIRST)).isEqualTo(2);
    assertThat(idCount()).isEqualTo(4);
  }

  /** All three releases know these by their whole block. */
  @Test
  void gatheredInsertsAndPlainTablesStoreAnOverlappingInsertWhole() {
    create();
    String sorted = "VALUES (1, 1, 0), (1, 2, 0)";
    assertThat(stored(a, GATHERED + sorted)).isEqualTo(2);
    assertThat(stored(b, GATHERED + OVERLAPPING)).isEqualTo(3);
    assertThat(stored(a, GATHERED + OVERLAPPING)).isZero();
    a.sql(
        "CREATE TABLE plain %s ENGINE = MergeTree PARTITION BY p ORDER BY x SETTINGS non_replicated_deduplication_window = 9"
            .formatted(COLUMNS));
    for (String rows : List.of(sorted, OVERLAPPING, OVERLAPPING)) {
      a.sql("INSERT INTO plain " + rows);
    }
    assertThat(a.sql("SELECT count() FROM plain")).containsExactly("5");
  }

  @Test
  void equalBlocksOfOneInsertAreAllStoredOnce() {
    create();
    String blocks =
        "SETTINGS max_insert_block_size = 1, min_insert_block_size_rows = 0,"
            + " min_insert_block_size_bytes = 0 VALUES (1, 2, 0), (1, 1, 0), (1, 1, 0)";
    assertThat(List.of(stored(a, blocks), stored(b, blocks))).containsExactly(3L, 0L);
    assertThat(stored(b, "VALUES (1, 1, 0)")).isZero();
    endsWith(1, 1, 2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "r UInt64 DEFAULT rand64()",
        "r DateTime64(9) MATERIALIZED now64(9)",
        "s UUID ALIAS generateUUIDv4(), r String DEFAULT toString(s)"
      })
  void withAVaryingDefaultOnlyTheWholeInsertIsARetry(String column) {
    createWith(column);
    stored(a, "(p, x, v) " + FIRST);
    assertThat(stored(b, "(p, x, v) " + FIRST)).isZero();
    assertThat(stored(b, "(p, x, v) " + OVERLAPPING)).isEqualTo(3);
    assertThat(stored(a, "(p, x, v) " + OVERLAPPING)).isZero();
    assertThat(idCount()).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"r Int8", "r Int64 MATERIALIZED x + 1", "r Date DEFAULT today()"})
  void withAStableDefaultRowsAreKnownByPartition(String column) {
    createWith(column);
    stored(a, "(p, x, v) " + FIRST);
    assertThat(stored(b, "(p, x, v) " + OVERLAPPING)).isEqualTo(1);
    assertThat(idCount()).isEqualTo(2);
  }

  @Test
  void equalValuesOfOtherColumnsAreOtherRows() {
    createWith("e Int32 EPHEMERAL, m Int32 MATERIALIZED e");
    assertThat(stored(a, "(p, x) VALUES (1, 5)")).isEqualTo(1);
    assertThat(stored(a, "(p, v) VALUES (1, 5)")).isEqualTo(1);
    assertThat(stored(a, "(p, x, v, e) VALUES (1, 6, 0, 1)")).isEqualTo(1);
    assertThat(stored(a, "(p, x, v, e) VALUES (1, 6, 0, 2)")).isEqualTo(1);
    assertThat(stored(a, "(p, x, v, e) VALUES (1, 6, 0, 2)")).isZero();
    assertThat(stored(a, "(p, x, v, e) " + GATHERED + "VALUES (1, 6, 0, 3)")).isEqualTo(1);
    assertThat(stored(a, "(p, x, v, e) " + GATHERED + "VALUES (1, 6, 0, 4)")).isEqualTo(1);
    assertThat(stored(a, "(p, x, v, e) VALUES (1, 6, 0, 4)")).isZero();
  }

  @Test
  void rowsWithEqualKeysCountInTheirOrderAndBeforeTheyAreFolded() {
    world.everywhere(table("t").replace("ReplicatedMergeTree", "ReplicatedReplacingMergeTree"));
    stored(a, "VALUES (1, 1, 1), (1, 1, 2)");
    assertThat(stored(a, "VALUES (2, 2, 0), (1, 1, 1), (1, 1, 2)")).isEqualTo(1);
    stored(a, "VALUES (1, 1, 2), (1, 1, 1)");
    assertThat(a.sql("SELECT v FROM t FINAL WHERE p = 1")).containsExactly("1");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "ADD COLUMN added Int8 DEFAULT 5 FIRST",
        "DROP COLUMN v",
        "MODIFY COLUMN v Int64 DEFAULT 3",
        "RENAME COLUMN v TO w"
      })
  void aRetryIsKnownAfterAnAlter(String change) {
    create();
    String some = "(p, x) VALUES (1, 2), (2, 3), (1, 1)";
    String all = "(p, x, v) VALUES (1, 5, 0), (2, 6, 0), (1, 4, 0)";
    stored(a, some);
    stored(a, all);
    a.sql("ALTER TABLE t " + change + " SETTINGS alter_sync = 2");
    assertThat(stored(b, some)).isZero();
    if (change.startsWith("ADD") || change.startsWith("RENAME")) {
      assertThat(stored(b, change.startsWith("ADD") ? all : all.replace(" v)", " w)"))).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree('/t', 'a')"})
  @Tag("slow")
  void aBlockThatTheClockDividesIsWholeAfterAPowerCutAtEveryOperation(String engine) {
    a.sql(
        "CREATE TABLE t (x Int32, at DateTime64(3) DEFAULT now64(3)) ENGINE = "
            + engine
            + " PARTITION BY cityHash64(x, at) % 2 ORDER BY x SETTINGS non_replicated_deduplication_window = 9, old_parts_lifetime = 1");
    String insert = "INSERT INTO t (x) SELECT number FROM numbers(20) ORDER BY ALL";
    boolean cut = true;
    for (int operation = 0; cut; operation++) {
      a.disk().crashAt(a.disk().operations() + operation);
      try {
        a.sql(insert);
      } catch (EngineException e) {
        assertThat(a.disk().crashed()).as("%s", e).isTrue();
      }
      cut = a.disk().crashed();
      a.crash();
      a.start();
      world.settle();
      seconds(1);
      a.sql(insert);
      assertThat(rows(a))
          .as("operation %d", operation)
          .isEqualTo(IntStream.range(0, 20).boxed().toList());
      a.sql("TRUNCATE TABLE t");
      seconds(60);
    }
  }
}
