package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import org.junit.jupiter.api.Test;

/** Parts that leave a replicated table and come back lose nothing and bring nothing back. */
class DetachedPartsTest extends TwoReplicas {
  @Test
  void aDetachedPartFollowsTheAltersOfAnotherReplica() {
    create();
    insert(a, 7);
    a.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t MODIFY COLUMN w String SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t ADD COLUMN v Int32 DEFAULT -1 SETTINGS alter_sync = 2");

    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    endsWith(7);
    assertThat(b.sql("SELECT w, v FROM t")).containsExactly("7\t-1");
  }

  @Test
  void aDetachedPartIsComputedAgainAfterAnAliasHasChanged() {
    create();
    a.sql(
        "ALTER TABLE t ADD COLUMN y Int32 ALIAS v, ADD COLUMN m Int32 MATERIALIZED y SETTINGS alter_sync = 2");
    insert(a, 7);
    a.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    b.sql("ALTER TABLE t MODIFY COLUMN y Int32 ALIAS -v SETTINGS alter_sync = 2");

    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    endsWith(7);
    assertThat(b.sql("SELECT m FROM t")).containsExactly("-7");
  }

  @Test
  void aPartitionStaysUntilItsMutationsAreDone() {
    create();
    world.everywhere(table("u"));
    a.sql("INSERT INTO t VALUES (0, 1, 1), (0, 2, 2)");
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t DELETE WHERE x = 2 SETTINGS mutations_sync = 0");

    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE t DETACH PARTITION 0"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE t MOVE PARTITION 0 TO TABLE u"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("ALTER TABLE u REPLACE PARTITION 0 FROM t"));
    world.everywhere("SYSTEM START MERGES t");
    a.sql("ALTER TABLE t DETACH PARTITION 0");
    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    endsWith(1);
  }

  @Test
  void aMutationKeepsTheZoneOfItsSessionOnAllReplicas() {
    create();
    a.sql("INSERT INTO t VALUES (0, 1, 0), (0, 2, 72000)");

    a.sql(
        "ALTER TABLE t DELETE WHERE toDate(toDateTime(v)) = '1970-01-02' SETTINGS session_timezone = 'Asia/Tokyo', mutations_sync = 2");

    endsWith(1);
  }
}
