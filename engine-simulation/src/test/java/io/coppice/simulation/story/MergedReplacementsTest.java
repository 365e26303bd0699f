package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.SimEnsemble;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What readers see when the rows of a REPLACE PARTITION come merged with later ones. */
@Tag("simulation")
class MergedReplacementsTest extends TwoTables {
  @BeforeEach
  void createSource() {
    a.sql("ALTER TABLE t MODIFY SETTING old_parts_lifetime = 1");
    a.sql(table("s"));
    a.sql("INSERT INTO s VALUES (0, 2, 2)");
  }

  private void replaceWhileBLags(Runnable laterInsert) {
    a.sql("TRUNCATE TABLE t");
    insert(a, 1);
    world.settle();
    b.sql("SYSTEM STOP FETCHES");
    a.sql("ALTER TABLE t REPLACE PARTITION 0 FROM s");
    laterInsert.run();
    a.sql("OPTIMIZE TABLE t FINAL");
    seconds(200);
  }

  @Test
  void theNewRowsNeverShowBesideTheOld() {
    // Chance decides which entry asks for the merged part first.
    for (int round = 0; round < 5; round++) {
      replaceWhileBLags(() -> insert(a, 3));
      b.ensemble()
          .beforeNext(
              SimEnsemble.touching("/t/replicas/b/parts/"),
              () -> b.sql("SYSTEM STOP REPLICATION QUEUES t"));
      b.sql("SYSTEM START FETCHES t");
      seconds(100);
      assertThat(rows(b)).containsExactly(2, 3);
      b.sql("SYSTEM START REPLICATION QUEUES t");
      endsWith(2, 3);
    }
  }

  @Test
  void aPendingTransactionDoesNotMakeThePartitionLookEmpty() {
    replaceWhileBLags(
        () ->
            commit(a, List.of("INSERT INTO t VALUES (0, 3, 3)", "INSERT INTO u VALUES (0, 3, 3)")));
    b.sql("SYSTEM START FETCHES t");
    seconds(100);
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> rows(b));
    b.sql("SYSTEM START FETCHES u");
    allShow(5, 3);
  }
}
