package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica finds several statements about one partition in its queue. */
@Tag("simulation")
class LaggingBarriersTest extends TwoReplicas {
  private static final String NO_MERGES = "max_replicated_merges_in_queue = 0";
  private static final String REPLACE = "ALTER TABLE t REPLACE PARTITION 0 FROM s";

  private void createWithSource(String setting) {
    create(setting, "old_parts_lifetime = 1");
    a.sql(table("s", setting));
    a.sql("INSERT INTO s VALUES (0, 2, 2)");
    insert(a, 1);
    world.settle();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO t VALUES (0, 2, 2); OPTIMIZE TABLE t FINAL; %s",
        "INSERT INTO t VALUES (0, 2, 2); %s; OPTIMIZE TABLE t FINAL",
        REPLACE + "; %s; INSERT INTO t VALUES (0, 3, 3); OPTIMIZE TABLE t FINAL",
        REPLACE + "; %s; ALTER TABLE t UPDATE v = 7 WHERE 1"
      })
  void partsComeMergedOrMutatedAroundAClearInPlace(String statements) {
    createWithSource("index_granularity_bytes = 0");
    b.stop();
    List.of(statements.formatted("ALTER TABLE t CLEAR COLUMN v IN PARTITION 0").split("; "))
        .forEach(a::sql);
    seconds(200);
    b.start();
    world.check();
    assertThat(b.sql("SELECT * FROM t ORDER BY x")).isEqualTo(a.sql("SELECT * FROM t ORDER BY x"));
  }

  @Test
  void theOldRowsAreReadUntilTheLastReplacementHasItsParts() {
    createWithSource(NO_MERGES);
    a.sql("INSERT INTO s VALUES (0, 3, 3)");
    b.sql("SYSTEM STOP FETCHES");
    a.sql(REPLACE);
    a.sql(REPLACE);
    a.sql("ALTER TABLE t DROP PART '%s'".formatted(a.parts("t").get(0)));
    a.sql(REPLACE);
    seconds(100);
    assertThat(rows(b)).containsExactly(1);
    b.crash();
    b.start();
    endsWith(2, 3);
  }

  /** Regression: the replica took that part for another table's, and stayed read-only. */
  @Test
  void aLostReplicaKnowsTheDroppedPartThatItWasFetching() {
    a.sql(table("t"));
    insert(a, 1);
    insert(a, 2);
    a.sql("OPTIMIZE TABLE t FINAL");
    seconds(5);
    a.sql("SYSTEM STOP REPLICATED SENDS t");
    b.sql(table("t"));
    b.ensemble().failNext(Fault.LOSE_REQUEST, SimEnsemble.touching("/b/parts/0_0_1"));
    b.ensemble().afterNext(SimEnsemble.touching("/b/parts/0_0_1"), b::crash);
    a.sql("SYSTEM START REPLICATED SENDS t");
    seconds(100);
    a.sql("TRUNCATE TABLE t");
    seconds(5);
    world.keeper().apply(Op.set("/t/replicas/b/is_lost", "1"));
    b.start();
    insert(b, 3);
    endsWith(3);
    assertThat(detached(b)).singleElement().asString().startsWith("ignored_0_0_1");
  }

  @Test
  void aDetachBetweenTwoReplacementsKeepsNoReplacedRows() {
    createWithSource(NO_MERGES);
    b.stop();
    a.sql(REPLACE);
    a.sql("ALTER TABLE t DETACH PARTITION 0");
    a.sql(REPLACE);
    b.start();
    endsWith(2);
    assertThat(detached(b)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplacementWhosePartsAreHereDoesNotWaitForTheNext(boolean crash) {
    createWithSource(NO_MERGES);
    b.sql(table("s", NO_MERGES));
    a.sql("INSERT INTO t VALUES (1, 9, 9)");
    world.settle();
    b.sql("SYSTEM STOP REPLICATION QUEUES t");
    a.sql("ALTER TABLE t %s PARTITION 1".formatted(crash ? "DROP" : "DETACH"));
    b.sql(REPLACE + " SETTINGS alter_sync = 0");
    assertThat(b.sql("SELECT x FROM t WHERE p = 0")).containsExactly("2");
    a.sql("INSERT INTO s VALUES (0, 3, 3)");
    a.sql(REPLACE);
    seconds(5);
    a.stop();
    if (crash) {
      b.crash();
      b.start();
    }
    b.sql("SYSTEM START REPLICATION QUEUES t");
    seconds(100);
    assertThat(rows(b)).containsExactly(2);
    a.start();
    endsWith(2, 3);
  }
}
