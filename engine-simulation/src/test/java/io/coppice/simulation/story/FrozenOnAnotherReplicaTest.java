package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.simulation.SimReplica;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A part is frozen on the replica a, and attached on another one after some ALTERs. */
@Tag("simulation")
@Tag("extended")
class FrozenOnAnotherReplicaTest extends TwoReplicas {
  private static final String ATTACH = "ALTER TABLE t ATTACH PARTITION 0";
  private static final String KEPT = "finished_mutations_to_keep = 1";

  private void alter(String... commands) {
    for (String command : commands) {
      a.sql("ALTER TABLE t " + command + " SETTINGS alter_sync = 2, mutations_sync = 2");
    }
  }

  /** The frozen row has 20 in v, and 300 in w. */
  private void freeze() {
    create(KEPT);
    alter("ADD COLUMN w Int32");
    a.sql("INSERT INTO t VALUES (0, 1, 20, 300)");
    a.sql("ALTER TABLE t FREEZE WITH NAME 'f'");
    alter("DROP PARTITION 0");
  }

  private SimReplica joined(String columns) {
    SimReplica c = world.add("c");
    c.sql(table("t", KEPT).replace("v Int32", columns));
    seconds(5);
    copyFrozen(a, "f", c);
    return c;
  }

  @Test
  void followsTheAltersSinceTheFreeze() {
    freeze();
    alter("DROP COLUMN w", "RENAME COLUMN v TO w");
    copyFrozen(a, "f", b);
    b.sql(ATTACH);
    endsWith(1);
    assertThat(a.sql("SELECT w FROM t")).containsExactly("20");
  }

  @Test
  void aNewReplicaLearnsThemFromTheMutations() {
    freeze();
    alter("DROP COLUMN w", "ADD COLUMN w Int32");
    SimReplica c = joined("v Int32, w Int32");
    c.sql(ATTACH);
    assertThat(c.sql("SELECT v + w FROM t")).containsExactly("20");
  }

  @Test
  void aReplicaThatCannotKnowThemRefuses() {
    freeze();
    alter("DROP COLUMN w", "ADD COLUMN w Int32", "DELETE WHERE 0", "DELETE WHERE 0");
    seconds(600);
    assertThat(world.keeper().paths()).doesNotContain("/t/mutations/0000000000");
    SimReplica c = joined("v Int32, w Int32");
    refused(ErrorCode.INCOMPATIBLE_COLUMNS, () -> c.sql(ATTACH));
    c.sql(ATTACH + " SETTINGS coppice_allow_value_loss = 1");
    assertThat(c.sql("SELECT v + w FROM t")).containsExactly("320");
    alter("DROP PARTITION 0");
    copyFrozen(a, "f", b);
    b.sql(ATTACH);
    assertThat(b.sql("SELECT v + w FROM t")).containsExactly("20");
  }

  @Test
  void theAltersOfANewTableAtThatPathDoNotCount() {
    freeze();
    world.everywhere("DROP TABLE t SYNC");
    create();
    alter("ADD COLUMN w Int32", "DROP COLUMN w", "ADD COLUMN w Int32");
    copyFrozen(a, "f", b);
    b.sql(ATTACH);
    assertThat(b.sql("SELECT v + w FROM t")).containsExactly("320");
  }
}
