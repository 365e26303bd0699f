package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.simulation.SimClient;
import java.io.IOException;
import java.util.List;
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
    b.ensemble()
        .afterNext(
            SimEnsemble.touching("/t/replicas/b/parts/"),
            () -> {
              seconds(seconds);
              answered = true;
            });
    insert(a, 1, "insert_quorum = 2");
    assertThat(answered).isFalse();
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
        "BEGIN TRANSACTION; SELECT x FROM t"
      })
  void aStatementSeesTheRows(String script) {
    insertWhileTheAnswerTakes(1);
    List<String> last = List.of();
    try (SimClient client = b.connect()) {
      for (String statement : script.split("; ", -1)) {
        last = client.sql(statement);
      }
    }
    assertThat(last).containsExactly("1");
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
