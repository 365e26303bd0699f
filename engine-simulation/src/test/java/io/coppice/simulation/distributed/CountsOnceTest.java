package io.coppice.simulation.distributed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimShardNetwork.Fault;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The table of shards in docs/reference/deduplication.md, for every way of sending. */
@Tag("simulation")
@Tag("extended")
class CountsOnceTest {
  private static final Cluster CLUSTER =
      Cluster.of("c", Cluster.Shard.of(Cluster.Replica.at("shard", 9000)));

  private enum Way {
    FOREGROUND,
    SINGLE_FILES,
    BATCHED,
    BATCHED_THEN_SPLIT
  }

  /**
   * The rows 1 and 2 are inserted, and the reply to the send of row 1 is lost, so that it is sent
   * again. Then the client repeats its insert of row 3.
   */
  @ParameterizedTest
  @CsvSource({
    // table of the shard, id, times of row 1: background, foreground; times of row 3
    "replicated, rows, 1, 1, 1",
    "replicated, token, 1, 1, 1",
    "replicated, none, 1, 2, 2",
    "replicated, select, 1, 2, 2",
    "window, rows, 1, 1, 1",
    "window, token, 1, 1, 1",
    "window, none, 1, 2, 2",
    "window, select, 1, 2, 2",
    "plain, rows, 2, 2, 2",
    "plain, token, 2, 2, 2",
    "plain, none, 2, 2, 2",
    "plain, select, 2, 2, 2"
  })
  void rowsCountAsDocumented(String table, String id, int resent, int inForeground, int repeated) {
    for (Way way : Way.values()) {
      try (SimWorld world = new SimWorld(1)) {
        SimReplica shard = world.add("shard");
        SimReplica front = world.add("front", config -> config.withClusters(CLUSTER), same -> same);
        shard.sql(
            "CREATE TABLE t (k Int64) ENGINE = "
                + switch (table) {
                  case "replicated" -> "ReplicatedMergeTree('/t', 'r') ORDER BY k";
                  case "window" ->
                      "MergeTree ORDER BY k SETTINGS non_replicated_deduplication_window = 100";
                  default -> "MergeTree ORDER BY k";
                });
        front.sql(
            "CREATE TABLE d (k Int64) ENGINE = Distributed(c, default, t)"
                + " SETTINGS background_insert_batch = "
                + (way != Way.SINGLE_FILES));
        front.sql(insert(0, id, way));
        world.run(Duration.ofSeconds(1));

        front.sql("SYSTEM STOP DISTRIBUTED SENDS");
        world.shards().failNext(Fault.LOSE_REPLY);
        if (way == Way.FOREGROUND) {
          assertThatThrownBy(() -> front.sql(insert(1, id, way)))
              .isInstanceOf(EngineException.class);
        } else if (way == Way.BATCHED_THEN_SPLIT) {
          world.shards().failNext(Fault.OUT_OF_MEMORY);
        }
        front.sql(insert(1, id, way));
        front.sql(insert(2, id, way));
        front.sql("SYSTEM START DISTRIBUTED SENDS");
        world.run(Duration.ofMinutes(1));

        front.sql("SYSTEM STOP DISTRIBUTED SENDS");
        front.sql(insert(3, id, way));
        front.sql(insert(3, id, way));
        front.sql("SYSTEM FLUSH DISTRIBUTED d");

        int first = way == Way.FOREGROUND ? inForeground : resent;
        int second = way == Way.BATCHED || way == Way.BATCHED_THEN_SPLIT ? resent : 1;
        assertThat(shard.sql("SELECT toInt64(count()) FROM t WHERE k > 0 GROUP BY k ORDER BY k"))
            .as("%s", way)
            .containsExactly("" + first, "" + second, "" + repeated);
      }
    }
  }

  private static String insert(int key, String id, Way way) {
    return "INSERT INTO d SETTINGS distributed_foreground_insert = "
        + (way == Way.FOREGROUND)
        + switch (id) {
          case "token" -> ", insert_deduplication_token = 'row %s' VALUES (%<s)".formatted(key);
          case "none" -> ", insert_deduplicate = 0 VALUES (%s)".formatted(key);
          case "select" -> " SELECT " + key;
          default -> " VALUES (%s)".formatted(key);
        };
  }
}
