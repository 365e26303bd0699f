package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.replicated.probe.Probe;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Queued merges whose results span a block number of a pending transaction. */
@Tag("simulation")
@Tag("extended")
class TransactionGapsTest extends TwoTables {
  /** Leaves a without ZooKeeper, and with a pending transaction that was never committed. */
  private void loseTheCommit(List<String> statements) {
    world.settle();
    a.ensemble()
        .beforeNext(
            COMMIT,
            () -> {
              a.ensemble().expireSession();
              a.ensemble().setReachable(false);
            });
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> commit(a, statements));
    seconds(60);
  }

  private void insertAndMerge(String table, int x) {
    b.sql("INSERT INTO %s VALUES (0, %s, 0)".formatted(table, x));
    b.sql("OPTIMIZE TABLE %s PARTITION 0".formatted(table));
  }

  @Test
  void aNumberBetweenTheSourcesIsNotWaitedFor() {
    commit(b, 1);
    loseTheCommit(List.of("INSERT INTO t VALUES (0, 5, 0)", "INSERT INTO u VALUES (0, 5, 0)"));
    a.sql("SYSTEM STOP MERGES u");
    a.sql("SYSTEM STOP FETCHES u");
    for (int x : List.of(10, 100)) {
      insertAndMerge("t", x);
      insertAndMerge("u", x);
    }
    a.ensemble().setReachable(true);
    seconds(120);
    assertThat(replica(a).awaitedTables()).isEmpty();
    assertThat(a.sql(SUMS)).containsExactly("111\t1");
  }

  /** The transaction has merged its own parts, so the first merge across it does not cover it. */
  @Test
  void aNumberInsideASourceOfNoHigherLevelIsNotWaitedFor() {
    world.everywhere("ALTER TABLE t MODIFY SETTING max_replicated_merges_in_queue = 0");
    commit(b, 1);
    // With most of the blocks, a merges by itself and fetches no result.
    IntStream.range(0, 10).forEach(v -> b.sql("INSERT INTO t VALUES (0, 0, %s)".formatted(v)));
    b.sql("OPTIMIZE TABLE t PARTITION 0");
    List<String> statements = new ArrayList<>(List.of("INSERT INTO u VALUES (0, 5, 0)"));
    for (int x = 1; x <= 40; x++) {
      statements.add("INSERT INTO t VALUES (0, %s, 1)".formatted(x));
      statements.add("SELECT count() FROM t");
    }
    loseTheCommit(statements);
    insertAndMerge("t", 10);
    insertAndMerge("t", 100);
    a.ensemble().setReachable(true);
    seconds(120);
    allShow(111, 1);
  }

  /** Leaves b with one entry for all parts of u. */
  private void shortenTheBacklogOfU() {
    b.sql("SYSTEM STOP PULLING REPLICATION LOG u");
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, 1000);
    IntStream.range(0, 100).forEach(v -> a.sql("INSERT INTO u VALUES (0, 0, %s)".formatted(v)));
    a.sql("OPTIMIZE TABLE u FINAL");
    b.sql("SYSTEM START PULLING REPLICATION LOG u");
    seconds(5);
    assertThat(world.hits(Probe.BACKLOG_SHORTENED)).isPositive();
  }

  @Test
  void aPartThatComesInsideASourceIsWaitedFor() {
    shortenTheBacklogOfU();
    a.sql("INSERT INTO u VALUES (0, 1, 0)");
    a.sql("OPTIMIZE TABLE u FINAL");
    seconds(30);
    assertThat(b.sql("SELECT type FROM system.replication_queue WHERE table = 'u'"))
        .contains("MERGE_PARTS");
    assertThat(b.sql(SUMS)).containsExactly("0\t0");
    b.sql("SYSTEM START FETCHES u");
    allShow(1000, 1001);
  }
}
