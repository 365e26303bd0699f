package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.replicated.log.LogEntry;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("simulation")
@Tag("extended")
class RollingUpgradeTest {
  private int rowCount;

  @Test
  void replicasThatPinDifferentFormatsWorkTogetherAndNoneWritesBeyondItsPin() {
    try (SimWorld world = new SimWorld(1)) {
      List<SimReplica> replicas = Stream.of("a", "b", "c").map(world::add).toList();
      Map<String, Integer> pins = new HashMap<>(Map.of("a", 4, "b", 4, "c", 4));
      Set<Integer> written = new TreeSet<>();
      world
          .keeper()
          .observe(
              (session, ops, result) ->
                  ops.stream()
                      .filter(op -> op.path().equals("/t/log/log-"))
                      .forEach(
                          op -> {
                            String text = new String(op.data(), StandardCharsets.UTF_8);
                            int version = text.charAt("format version: ".length()) - '0';
                            assertThat(version)
                                .as(text)
                                .isLessThanOrEqualTo(
                                    pins.get(LogEntry.parse(text).sourceReplica()));
                            written.add(version);
                          }));
      world.everywhere(
          "CREATE TABLE t (id Int32, v Int32) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY id"
              + " SETTINGS index_granularity_bytes = 0, replicated_format_version = 4, old_parts_lifetime = 1");
      for (int pin : List.of(6, 8)) {
        for (SimReplica next : replicas) {
          if (pins.containsValue(4)) {
            assertThatThrownBy(() -> replicas.get(0).sql("ALTER TABLE t RENAME COLUMN v TO w"))
                .hasMessageContaining("replicated_format_version");
          }
          next.stop();
          work(world);
          next.start();
          pins.put(next.name(), pin);
          next.sql("ALTER TABLE t MODIFY SETTING replicated_format_version = " + pin);
          work(world);
          world.check();
        }
      }
      replicas.get(0).sql("ALTER TABLE t RENAME COLUMN v TO w");
      replicas.get(1).sql("OPTIMIZE TABLE t FINAL DEDUPLICATE BY id");
      world.check();
      assertThat(written).containsExactly(4, 6);
      for (SimReplica replica : replicas) {
        assertThat(replica.sql("SELECT count(), sum(w) FROM t"))
            .containsExactly(rowCount + "\t" + rowCount);
      }
    }
  }

  /** Each replica inserts a row, which it then sends to all others too, and updates it once. */
  private void work(SimWorld world) {
    for (SimReplica replica : world.running()) {
      String insert = "INSERT INTO t (id, v) VALUES (" + ++rowCount + ", 0)";
      replica.sql(insert);
      world.everywhere(insert);
      replica.sql("ALTER TABLE t UPDATE v = v + 1 WHERE id = " + rowCount);
    }
    world.running().get(0).sql("ALTER TABLE t ADD COLUMN c" + rowCount + " Int8");
    world.running().get(1).sql("OPTIMIZE TABLE t FINAL");
    world.settle();
  }
}
