package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** All parts of a mutation see the same rows of a dictionary, whichever replica rewrites them. */
class LookupStoriesTest {
  private static void mutate(UnaryOperator<Coordinator> fault) {
    try (SimWorld world = new SimWorld(Seeds.seed())) {
      SimReplica a = world.add("a", config -> config, fault);
      SimReplica b = world.add("b", config -> config, fault);
      world.everywhere(
          "CREATE TABLE t (k UInt64, n Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY k ORDER BY k");
      String dictionary =
          "CREATE DICTIONARY d (k UInt64, n Int64) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY 'SELECT number AS k, %s AS n FROM numbers(9)')) LAYOUT(HASHED()) LIFETIME(0)";
      a.sql(dictionary.formatted(1));
      b.sql(dictionary.formatted(2));
      a.sql("INSERT INTO t VALUES (1, 0)");
      world.settle();
      a.sql("SYSTEM STOP FETCHES t");
      b.sql("INSERT INTO t VALUES (2, 0)");
      a.sql("ALTER TABLE t UPDATE n = dictGet('d', 'n', k) WHERE 1 SETTINGS mutations_sync = 0");
      world.run(Duration.ofMinutes(2));
      a.sql("SYSTEM START FETCHES t");
      world.check();
      for (SimReplica replica : List.of(a, b)) {
        assertThat(replica.sql("SELECT n FROM t")).as("the values").containsExactly("1", "1");
      }
    }
  }

  @Test
  void theRowsOfTheStatementsReplicaCount() {
    mutate(session -> session);
  }

  @Test
  void aDigestThatIsNotRecordedIsCaught() {
    assertThatThrownBy(() -> mutate(PlantedFaults.ignoring(".*/coppice_lookup_digests")))
        .hasMessageContaining("the values");
  }
}
