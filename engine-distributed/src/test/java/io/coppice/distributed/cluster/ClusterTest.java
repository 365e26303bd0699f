package io.coppice.distributed.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.cluster.Cluster.Shard;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ClusterTest {
  private static Cluster weighted(int... weights) {
    return new Cluster(
        "c",
        Arrays.stream(weights).mapToObj(w -> Shard.of(Replica.at("h", 1)).withWeight(w)).toList());
  }

  @Test
  void shardsOwnConsecutiveSlotsByWeight() {
    ShardSelector selector = new ShardSelector(weighted(0, 1, 0, 2, 0));
    assertThat(LongStream.range(0, 6).mapToInt(selector::shardIndex).toArray())
        .containsExactly(1, 3, 3, 1, 3, 3);
    assertThat(selector.shardIndex(-1)).as("2^64 - 1 is a multiple of 3").isEqualTo(1);
  }

  @Test
  void clusterWithoutWeightTakesNoRows() {
    assertThatThrownBy(() -> new ShardSelector(weighted(0, 0))).hasMessageContaining("weight 0");
  }

  @Test
  void unknownClustersAndShardsAreNamed() {
    assertThatThrownBy(() -> Clusters.of(weighted(1)).require("d"))
        .hasMessage("cluster d is not configured; the clusters are c");
    assertThatThrownBy(() -> weighted(1, 1).shard(3)).hasMessageContaining("no shard 3");
  }

  @Test
  void passwordsAreNotPrinted() {
    Cluster cluster = Cluster.of("c", Shard.of(Replica.at("::1", 1).withCredentials("u", "pw")));
    assertThat(cluster.toString()).contains("u@[::1]:1").doesNotContain("pw");
  }
}
