package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.InsertResult;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The inserting replica hears of its quorum before the replica that has completed it. */
class QuorumReadStoriesTest extends TwoReplicas {
  private boolean answered;

  private void insertWhileTheAnswerTakes(long seconds) {
    create();
    world.everywhere(table("u"));
    delayTheAnswer("t", seconds);
    insert(a, 1, "insert_quorum = 2");
    assertThat(answered).isFalse();
  }

  private void delayTheAnswer(String table, long seconds) {
    b.ensemble()
        .afterNext(
            SimEnsemble.touching("/" + table + "/replicas/b/parts/"),
            () -> {
              seconds(seconds);
              answered = true;
            });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT x FROM t",
        "SELECT count() FROM t",
        "SELECT (SELECT max(x) FROM t)",
        "SELECT x FROM merge('^t$')",
        "SELECT x FROM t SETTINGS select_sequential_consistency = 1",
        "INSERT INTO u SELECT * FROM t; SELECT x FROM u",
        "ALTER TABLE t FREEZE; SELECT countIf(is_frozen) FROM system.parts",
        "BEGIN TRANSACTION; SELECT x FROM t"
      })
  void aStatementSeesTheRows(String script) {
    insertWhileTheAnswerTakes(1);
    assertThat(lastResult(script)).containsExactly("1");
  }

  private List<String> lastResult(String script) {
    List<String> last = List.of();
    try (SimClient client = b.connect()) {
      for (String statement : script.split("; ", -1)) {
        last = client.sql(statement);
      }
    }
    return last;
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT x FROM t", "SELECT x FROM u", "BEGIN; SELECT x FROM t"})
  void eachTableShowsATransaction(String script) {
    create();
    world.everywhere(table("u"));
    delayTheAnswer("u", 1);
    TwoTables.commit(
        a,
        List.of(
            "SET insert_quorum = 2",
            "INSERT INTO t VALUES (0, 1, 1)",
            "INSERT INTO u VALUES (0, 1, 1)"));
    assertThat(answered).isFalse();
    assertThat(lastResult(script)).containsExactly("1");
  }

  @Test
  void rowsThatAnotherEntryBringsInAMergedPartAreSeen() {
    create();
    b.sql("SYSTEM STOP FETCHES t");
    IntStream.range(10, 22).forEach(x -> insert(a, x));
    SimWorld.Task<InsertResult> waiting =
        world.begin(
            () ->
                insert(
                    a,
                    1,
                    "insert_quorum = 2, coppice_producer = 'p', coppice_producer_sequence = 0"));
    seconds(1);
    a.sql("OPTIMIZE TABLE t FINAL");
    seconds(1);
    delayTheAnswer("t", 1);
    b.sql("SYSTEM START FETCHES t");
    waiting.join();
    assertThat(answered).isFalse();
    assertThat(rows(b)).contains(1);
  }

  @Test
  void theTableIsNotDroppedAsEmpty() {
    insertWhileTheAnswerTakes(1);
    refused(ErrorCode.TABLE_NOT_EMPTY, () -> b.sql("DROP TABLE IF EMPTY t"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aScanSeesTheRows(boolean consistent) throws IOException {
    insertWhileTheAnswerTakes(1);
    Scan scan = consistent ? b.table("t").scanConsistent() : b.table("t").scan();
    try (BufferAllocator allocator = new RootAllocator();
        BatchStream rows = scan.open(allocator)) {
      assertThat(rows.next()).isTrue();
    }
  }

  @Test
  void theRowsAreCounted() {
    insertWhileTheAnswerTakes(1);
    assertThat(b.table("t").rowCount()).isEqualTo(1);
  }

  @Test
  void aReadOfAnotherTableDoesNotWait() {
    insertWhileTheAnswerTakes(1);
    assertThat(b.sql("SELECT count() FROM u")).containsExactly("0");
    assertThat(answered).isFalse();
  }

  @Test
  void readsGoOnWhileZooKeeperIsSilent() {
    insertWhileTheAnswerTakes(10);
    for (int i = 0; i < 20; i++) {
      assertThat(rows(b)).isEmpty();
    }
    refused(
        ErrorCode.REPLICA_IS_NOT_IN_QUORUM,
        () -> b.sql("SELECT x FROM t SETTINGS select_sequential_consistency = 1"));
    endsWith(1);
  }
}
