package io.coppice.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a product's migrator needs of the configuration. */
class TableDefaultsTest {
  @RegisterExtension
  final CoppiceExtension cluster =
      CoppiceExtension.cluster(1, 2)
          .withClusterName("main")
          .withConfig("merge_tree/allow_dimensions_outside_sorting_key", true)
          .withConfig("merge_tree/index_granularity", 1024);

  @Test
  @Tag("extended")
  void everyHostGetsTheDefaultsAndItsAddressIsKnown() {
    cluster
        .replica(1, 1)
        .sql(
            "CREATE TABLE sums ON CLUSTER main (k UInt8, label String, n SimpleAggregateFunction("
                + "sum, UInt64)) ENGINE = ReplicatedAggregatingMergeTree ORDER BY k");
    assertThat(cluster.replica(1, 2).sql("SHOW CREATE sums").toString())
        .contains("allow_dimensions_outside_sorting_key = 1", "index_granularity = 1024");
    assertThat(
            cluster
                .replica(1, 2)
                .sql("SELECT DISTINCT host_address FROM system.clusters")
                .toString())
        .contains("127.0.0.1");
  }

  @Test
  void aServerDoesNotStartWithAWrongDefault() {
    assertThatThrownBy(
            () -> CoppiceExtension.cluster(1, 1).withConfig("merge_tree/max_threads", 1).start())
        .hasMessageContaining("not a table setting");
    assertThatThrownBy(
            () ->
                CoppiceExtension.cluster(1, 1)
                    .withConfig("merge_tree/index_granularity", "many")
                    .start())
        .hasMessageContaining("index_granularity");
  }
}
