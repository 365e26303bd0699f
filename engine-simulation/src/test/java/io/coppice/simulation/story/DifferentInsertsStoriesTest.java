package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.coordination.Op;
import io.coppice.simulation.SimReplica;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An insert that differs as a whole is no retry, although it shares ids with an earlier one. */
@Tag("extended")
class DifferentInsertsStoriesTest extends TwoReplicas {
  private static final String DAYS_1_2 = "VALUES (1, 1, 0), (2, 2, 0)";
  private static final String DAYS_2_3 = "VALUES (2, 2, 0), (3, 3, 0)";
  private static final String DAYS_2_4 = "VALUES (2, 2, 0), (4, 4, 0)";
  private static final String IN_BLOCKS =
      "SETTINGS max_insert_block_size = 1, min_insert_block_size_rows = 1 ";
  private static final String GATHERED = "SETTINGS coppice_block_ids = '1:' ";
  private static final String TOKEN = "SETTINGS insert_deduplication_token = 'x' ";

  private static long stored(SimReplica into, String rest) {
    return into.insert("INSERT INTO t " + rest).rows();
  }

  private void delete(String condition) {
    a.sql("ALTER TABLE t DELETE WHERE " + condition + " SETTINGS mutations_sync = 2");
  }

  private void createPlain() {
    a.sql(
        "CREATE TABLE t "
            + COLUMNS
            + " ENGINE = MergeTree PARTITION BY p ORDER BY x"
            + " SETTINGS non_replicated_deduplication_window = 100");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        IN_BLOCKS,
        GATHERED,
        "SETTINGS insert_deduplication_version = 'compatible_double_hashes' "
      })
  void aSlidingWindowIsReloadedAndEachRetryCountsOnce(String settings) {
    create();
    stored(a, DAYS_1_2);
    delete("p >= 2");
    assertThat(stored(b, settings + DAYS_2_3)).isEqualTo(2);
    assertThat(stored(a, settings + DAYS_2_3)).isZero();
    assertThat(stored(a, DAYS_1_2)).isZero();
    endsWith(1, 2, 3);
  }

  @Test
  void reloadedRowsAreKnownByPartitionUntilTheNextMutation() {
    create();
    stored(a, DAYS_1_2);
    delete("p = 2");
    stored(a, DAYS_2_3);
    assertThat(stored(b, DAYS_2_4)).isEqualTo(1);
    delete("p = 2");
    for (String retry : List.of(DAYS_1_2, DAYS_2_3, DAYS_2_4, "VALUES (3, 3, 0), (2, 2, 0)")) {
      assertThat(stored(b, retry)).as(retry).isZero();
    }
    assertThat(stored(b, "VALUES (2, 2, 0)")).isEqualTo(1);
    assertThat(stored(a, "VALUES (2, 2, 0)")).isZero();
    endsWith(1, 2, 3, 4);
  }

  @ParameterizedTest
  @ValueSource(strings = {"DELETE WHERE p = 1", "MODIFY COLUMN v Int32 CODEC(ZSTD)"})
  void aChangeThatLeavesThePartitionsRowsKeepsItsIds(String command) {
    create();
    stored(a, DAYS_1_2);
    a.sql("ALTER TABLE t " + command + " SETTINGS mutations_sync = 2");
    assertThat(stored(b, DAYS_2_3)).isEqualTo(1);
  }

  @Test
  void aMutationCountsAfterItsEntryIsRemoved() {
    create("finished_mutations_to_keep = 1");
    stored(a, DAYS_1_2);
    delete("p = 2");
    delete("p = 1 AND x = 9");
    seconds(600);
    assertThat(world.keeper().children("/t/mutations")).hasSize(1);
    assertThat(stored(b, DAYS_2_3)).isEqualTo(2);
    endsWith(1, 2, 3);
  }

  @Test
  void aRetryIsKnownByTheNotesOfRelease100() {
    create();
    stored(a, DAYS_1_2);
    stored(a, IN_BLOCKS + "VALUES (5, 5, 0), (6, 6, 0)");
    // That release stores no note for a block of one partition.
    for (String id : world.keeper().children("/t/deduplication_hashes")) {
      if (id.matches("[56]_.*")) {
        String path = "/t/deduplication_hashes/" + id;
        set(path, id.charAt(0) + "_0_0_0");
      }
    }
    a.sql("ALTER TABLE t UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 2");
    assertThat(stored(b, IN_BLOCKS + "VALUES (5, 5, 0), (6, 6, 0)")).isZero();
    endsWith(1, 2, 5, 6);
  }

  private void set(String path, String text) {
    replica(a).tenures().during(tenure -> tenure.multi(List.of(Op.set(path, text))));
  }

  @Test
  void aPlainTableStoresTheEqualBlockOfADifferentInsertAfterAnUpdate() {
    createPlain();
    stored(a, IN_BLOCKS + "VALUES (1, 1, 0), (1, 2, 0)");
    assertThat(stored(a, IN_BLOCKS + "VALUES (1, 1, 0), (1, 3, 0)")).isEqualTo(1);
    a.sql("ALTER TABLE t UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 1");
    assertThat(stored(a, IN_BLOCKS + "VALUES (1, 1, 0), (1, 4, 0)")).isEqualTo(2);
    a.sql("DETACH TABLE t");
    a.sql("ATTACH TABLE t");
    assertThat(stored(a, IN_BLOCKS + "VALUES (1, 1, 0), (1, 4, 0)")).isZero();
    assertThat(stored(a, IN_BLOCKS + "VALUES (1, 1, 0), (1, 3, 0)")).isZero();
    assertThat(stored(a, IN_BLOCKS + "VALUES (1, 1, 0), (1, 2, 0)")).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "", ", async_insert = 1, async_insert_deduplicate = 1 "})
  void aTokenIsStoredWholeOrNotAtAll(String way) {
    String token = TOKEN + (way.equals("plain") ? "" : way);
    if (way.equals("plain")) {
      createPlain();
    } else {
      create();
    }
    a.sql("INSERT INTO t " + token + DAYS_1_2);
    assertThatThrownBy(() -> a.sql("INSERT INTO t " + token + DAYS_2_3))
        .hasMessageContaining("rows for other partitions");
    assertThat(rows(a)).containsExactly(1, 2);

    a.sql("ALTER TABLE t DROP PARTITION 2");
    assertThatThrownBy(() -> a.sql("INSERT INTO t " + token + DAYS_1_2 + ", (1, 7, 0)"))
        .hasMessageContaining("another number of rows");
    a.sql("INSERT INTO t " + token + DAYS_1_2);
    assertThat(rows(a)).containsExactly(1, 2);
  }
}
