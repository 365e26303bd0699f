package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Op;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The replica b misses a DETACH, and clones a. */
@Tag("simulation")
@Tag("extended")
class CloneAfterDetachTest extends TwoReplicas {
  private static final String ATTACH = "ALTER TABLE t ATTACH PARTITION 0";

  /**
   * Regression: b kept the part until the merged one came, and so could detach it a second time.
   */
  @Test
  void aDetachedPartGoesAlthoughAMergedPartSpansIt() {
    create("max_replicated_merges_in_queue = 0", "replicated_deduplication_window = 0");
    for (int x = 1; x <= 3; x++) {
      insert(a, x);
    }
    world.settle();
    b.stop();
    a.sql("ALTER TABLE t DETACH PART '0_1_1_0'");
    a.sql("OPTIMIZE TABLE t FINAL");
    insert(a, 4); // the clone must not get the entry of the merge
    seconds(60);
    a.stop();
    world.keeper().apply(Op.set("/t/replicas/b/is_lost", "1"));
    b.start();
    seconds(5);
    assertThat(b.sql("SELECT x FROM t ORDER BY x")).containsExactly("1", "3");
    b.sql("ALTER TABLE t DETACH PARTITION 0");
    a.start();
    world.settle();
    a.sql(ATTACH);
    b.sql(ATTACH);
    endsWith(1, 2, 3, 4);
  }

  @Test
  void aDroppedPartIsNoCopyOfTheDetachedOneThatItSpans() {
    create("max_replicated_merges_in_queue = 0");
    a.sql("SYSTEM STOP FETCHES t");
    for (int x = 1; x <= 3; x++) {
      insert(b, x);
    }
    b.sql("ALTER TABLE t DETACH PART '0_1_1_0'");
    b.sql("OPTIMIZE TABLE t FINAL");
    a.sql("SYSTEM START FETCHES t");
    world.settle();
    b.stop();
    a.sql("ALTER TABLE t DROP PARTITION 0");
    seconds(60);
    world.keeper().apply(Op.set("/t/replicas/b/is_lost", "1"));
    b.start();
    world.settle();
    b.sql(ATTACH);
    endsWith(2);
  }
}
