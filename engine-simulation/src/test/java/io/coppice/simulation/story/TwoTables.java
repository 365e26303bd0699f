package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;

/** The machines a and b with the replicated tables t and u, which transactions write together. */
abstract class TwoTables extends TwoReplicas {
  static final String SUMS = "SELECT (SELECT sum(x) FROM t), (SELECT sum(x) FROM u)";

  @BeforeEach
  void createBoth() {
    create();
    world.everywhere(table("u"));
  }

  static void commit(SimReplica on, List<String> statements) {
    try (SimClient client = on.connect()) {
      client.transaction(statements);
    }
  }

  /** Adds x to both sums, with two parts in t. */
  static void commit(SimReplica on, int x) {
    commit(
        on,
        List.of(
            "INSERT INTO t VALUES (0, %1$s, 0), (1, 0, %1$s)".formatted(x),
            "INSERT INTO u VALUES (0, %s, 0)".formatted(x)));
  }

  void allShow(int t, int u) {
    world.check();
    world.running().forEach(one -> assertThat(one.sql(SUMS)).containsExactly(t + "\t" + u));
  }
}
