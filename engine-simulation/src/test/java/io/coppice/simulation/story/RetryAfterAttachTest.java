package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.simulation.SimReplica;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Deduplication ids count while their rows are in the table, also after DETACH and ATTACH. */
@Tag("extended")
class RetryAfterAttachTest extends TwoReplicas {
  private static final String FIRST =
      "SETTINGS insert_deduplication_token = 'x' VALUES (1, 1, 0), (2, 2, 0)";
  private static final String SECOND = "SETTINGS insert_deduplication_token = 'y' VALUES (1, 3, 0)";

  enum Kind {
    PLAIN,
    REPLICATED
  }

  /** The machine that gets the ATTACH and the retries. */
  private SimReplica other;

  private void fill(Kind kind) {
    if (kind == Kind.PLAIN) {
      a.sql(
          "CREATE TABLE t "
              + COLUMNS
              + " ENGINE = MergeTree PARTITION BY p ORDER BY x"
              + " SETTINGS non_replicated_deduplication_window = 20");
    } else {
      create();
    }
    other = kind == Kind.PLAIN ? a : b;
    stored(FIRST);
    stored(SECOND);
    seconds(5);
  }

  private long stored(String rest) {
    return other.insert("INSERT INTO t " + rest).rows();
  }

  private void alter(SimReplica machine, String command) {
    machine.sql("ALTER TABLE t " + command + " SETTINGS alter_sync = 2, mutations_sync = 2");
    seconds(5);
  }

  private String partOf(int x) {
    return "'" + other.sql("SELECT _part FROM t WHERE x = " + x).get(0) + "'";
  }

  @ParameterizedTest
  @EnumSource
  void aRetryCountsOnceAfterEachAttach(Kind kind) {
    fill(kind);
    for (int i = 0; i < 3; i++) {
      alter(a, "DETACH PARTITION 1");
      alter(a, "DETACH PARTITION 2");
      assertThat(stored("VALUES (1, " + (10 + i) + ", 0)")).isOne();
      other.stop();
      other.start();
      seconds(5);
      alter(other, "ATTACH PARTITION 1");
      alter(other, "ATTACH PARTITION 2");
      if (i != 1) {
        assertThat(stored(FIRST) + stored(SECOND)).isZero();
      }
    }
    assertThat(other.sql("SELECT count() FROM t")).containsExactly("6");
  }

  @ParameterizedTest
  @EnumSource
  void detachedRowsCanBeInsertedAgain(Kind kind) {
    fill(kind);
    alter(a, "DETACH PARTITION 1");
    assertThat(stored(SECOND)).isOne();
    assertThat(stored(FIRST)).isOne();
  }

  @ParameterizedTest
  @EnumSource
  void onlyTheIdsOfAttachedPartsComeBackAndTheyGoWithThem(Kind kind) {
    fill(kind);
    world.everywhere("SYSTEM STOP MERGES");
    String third = "VALUES (3, 4, 0)";
    String fourth = "VALUES (3, 5, 0)";
    stored(third);
    stored(fourth);
    seconds(5);
    String part = partOf(4);
    alter(a, "DETACH PARTITION 3");
    alter(other, "ATTACH PART " + part);
    assertThat(stored(third)).isZero();
    assertThat(stored(fourth)).isOne();
    alter(other, "DROP PART " + partOf(4));
    assertThat(stored(third)).isOne();
  }

  @ParameterizedTest
  @CsvSource({"PLAIN, false", "PLAIN, true", "REPLICATED, false", "REPLICATED, true"})
  void aMergedPartBringsNoIdOfAPartThatItSpans(Kind kind, boolean attachedBefore) {
    fill(kind);
    world.everywhere("SYSTEM STOP MERGES");
    String spanned = "VALUES (3, 5, 0)";
    if (attachedBefore) {
      stored(spanned);
      alter(a, "DETACH PARTITION 3");
    }
    stored("VALUES (3, 4, 0)");
    if (attachedBefore) {
      alter(other, "ATTACH PARTITION 3");
    } else {
      stored(spanned);
    }
    stored("VALUES (3, 6, 0)");
    alter(other, "DETACH PART " + partOf(5));
    world.everywhere("SYSTEM START MERGES");
    other.sql("OPTIMIZE TABLE t FINAL");
    String part = partOf(4);
    alter(other, "DETACH PARTITION 3");
    alter(other, "ATTACH PART " + part);
    assertThat(stored("VALUES (3, 4, 0)")).isZero();
    assertThat(stored(spanned)).isOne();
  }

  @ParameterizedTest
  @EnumSource
  void theIdOfDeletedRowsDropsNoDifferentInsertAfterAnAttach(Kind kind) {
    fill(kind);
    String blocks = "SETTINGS max_insert_block_size = 1, min_insert_block_size_rows = 1 VALUES ";
    stored(blocks + "(3, 4, 0), (3, 5, 0)");
    other.sql("OPTIMIZE TABLE t FINAL");
    alter(a, "DELETE WHERE x = 4");
    alter(a, "DETACH PARTITION 3");
    alter(other, "ATTACH PARTITION 3");
    assertThat(stored(blocks + "(3, 4, 0), (3, 6, 0)")).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource
  void aViewCountsTheRetryOnceToo(Kind kind) {
    fill(kind);
    other.sql(
        "CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY x"
            + " SETTINGS non_replicated_deduplication_window = 20 AS SELECT x FROM t");
    String insert = "SETTINGS insert_deduplication_token = 'z' VALUES (3, 4, 0)";
    stored(insert);
    seconds(5);
    alter(a, "DETACH PARTITION 3");
    alter(other, "ATTACH PARTITION 3");
    assertThat(stored(insert)).isZero();
    assertThat(other.sql("SELECT x FROM v")).containsExactly("4");
  }
}
