package io.coppice.simulation.distributed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.seed.Seeds;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.catalog.Layout;
import io.coppice.language.statement.TableName;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Spooled rows reach the servers that they were meant for, however the cluster changes. */
class RenumberedShardsTest {
  private static final String FLUSH = "SYSTEM FLUSH DISTRIBUTED d";

  private final SimWorld world = new SimWorld(Seeds.seed());
  private final Map<String, SimReplica> shards = new TreeMap<>();
  private final Map<String, List<String>> expected = new TreeMap<>();
  private final boolean internal = world.random().nextBoolean();
  private List<String> hosts = List.of("a", "b", "c");
  private SimReplica front;
  private int next;

  @BeforeEach
  void create() {
    for (String name : List.of("a", "b", "c", "new")) {
      shards.put(name, world.add(name));
      expected.put(name, new ArrayList<>());
    }
    world.everywhere(
        "CREATE TABLE t (k UInt32) ORDER BY k SETTINGS non_replicated_deduplication_window = 1000");
    front = world.add("front", config -> config.withClusters(cluster()), session -> session);
    front.sql("CREATE TABLE d (k UInt32) ENGINE = Distributed(c, default, t, k)");
    insert();
  }

  @AfterEach
  void close() {
    world.close();
  }

  private Cluster cluster() {
    return new Cluster(
        "c",
        hosts.stream()
            .map(host -> new Cluster.Shard(1, internal, List.of(Cluster.Replica.at(host, 9000))))
            .toList());
  }

  private void reload(List<String> now) {
    hosts = now;
    front.engine().distribution().replaceClusters(Clusters.of(cluster()));
  }

  private void insert() {
    front.sql("SYSTEM STOP DISTRIBUTED SENDS d");
    for (int left = hosts.size(); left > 0; left--, next++) {
      front.sql("INSERT INTO d VALUES (" + next + ")");
      expected.get(hosts.get(next % hosts.size())).add(Integer.toString(next));
    }
  }

  private Map<String, List<String>> delivered() {
    front.sql(FLUSH);
    Map<String, List<String>> rows = new TreeMap<>();
    shards.forEach((name, shard) -> rows.put(name, shard.sql("SELECT k FROM t ORDER BY k")));
    return rows;
  }

  @Test
  void filesFollowTheirServersThroughReloadsAndCrashes() {
    for (int round = 0; round < 12; round++) {
      List<String> order = new ArrayList<>(shards.keySet());
      Collections.shuffle(order, new Random(world.random().nextLong()));
      reload(order);
      if (world.random().nextInt(3) == 0) {
        front.crash();
        front.start();
      }
      insert();
    }
    assertThat(delivered()).isEqualTo(expected);
  }

  @Test
  void thePlantedLossOfTheRecordsIsNoticed() throws IOException {
    Disk table =
        front.disk().within(Layout.store(front.engine().storage(TableName.of("d")).uuid()));
    for (Disk.Entry file : table.list("", name -> name.endsWith(".servers"))) {
      table.delete(file.name());
    }
    table.syncDirectory("");
    reload(List.of("b", "a", "c"));
    front.crash();
    front.start();
    assertThat(delivered()).isNotEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFilesOfARemovedShardWait(boolean forced) {
    reload(List.of("b", "c"));
    insert();
    assertThatThrownBy(() -> front.sql(FLUSH))
        .hasMessageContainingAll("[a:9000]", "send_to_renumbered_shard");
    assertThat(shards.get("b").sql("SELECT k FROM t ORDER BY k")).isEqualTo(expected.get("b"));
    if (forced) {
      front.sql("ALTER TABLE d MODIFY SETTING send_to_renumbered_shard = 1");
      expected.get("b").add(0, expected.get("a").remove(0));
    } else {
      reload(List.of("b", "c", "a"));
    }
    assertThat(delivered()).isEqualTo(expected);
  }

  @Test
  void aNewServerTakesTheFilesOfTheOneThatItReplaces() {
    reload(List.of("new", "b", "c"));
    expected.get("new").add(expected.get("a").remove(0));
    insert();
    assertThat(delivered()).isEqualTo(expected);
  }
}
