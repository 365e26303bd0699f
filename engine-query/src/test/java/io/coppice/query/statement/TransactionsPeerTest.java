package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After a clean stop, ClickHouse finds just the committed rows, and can merge and mutate them. */
@Tag("peer")
class TransactionsPeerTest {
  private static final String ALL = "SELECT arraySort(groupArray(k * 100 + v)) FROM t";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "min_bytes_for_wide_part = 0",
        "index_granularity = 2",
        "enable_block_number_column = 1, enable_block_offset_column = 1"
      })
  void clickHouseFindsTheCommittedRows(String settings) throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session own = new Session(engine);
      run(
          own,
          "CREATE TABLE t (k Int32, v Int32) PARTITION BY k % 3 ORDER BY k SETTINGS " + settings);
      run(
          own,
          "INSERT INTO t (k) VALUES (1), (2), (3); INSERT INTO t (k) VALUES (4), (5), (6), (9); UPDATE t SET v = 1 WHERE k > 2");
      Session open = new Session(engine);
      run(
          open,
          "BEGIN; UPDATE t SET v = 99 WHERE 1; INSERT INTO t (k) VALUES (20), (21); INSERT INTO t (k) VALUES (22)");
      run(
          own,
          "BEGIN; UPDATE t SET v = 7 WHERE k = 1; DELETE FROM t WHERE k = 6; ALTER TABLE t DROP PARTITION 2; INSERT INTO t (k) VALUES (7), (8)");
      run(new Session(engine), "OPTIMIZE TABLE t PARTITION 1 FINAL");
      run(own, "COMMIT; BEGIN; UPDATE t SET v = 2 WHERE k = 8; COMMIT");
      run(
          own,
          "INSERT INTO t (k) SELECT number * 3 FROM numbers(10, 5); BEGIN; DELETE FROM t WHERE k = 33; COMMIT; BEGIN; DELETE FROM t WHERE k BETWEEN 30 AND 39; COMMIT");
    }
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      assertThat(peer.text(ALL).strip()).isEqualTo("[107,301,401,700,802,901,4200]");
      assertThat(peer.text("SELECT name FROM system.detached_parts")).isBlank();
      assertThat(peer.text("CHECK TABLE t SETTINGS check_query_single_value_result = 1").strip())
          .isEqualTo("1");
      peer.run("ALTER TABLE t UPDATE v = v + 1 WHERE 1 SETTINGS mutations_sync = 1");
      peer.run("OPTIMIZE TABLE t FINAL");
      assertThat(peer.text(ALL).strip()).isEqualTo("[108,302,402,701,803,902,4201]");
    }
  }

  private static void run(Session session, String statements) throws IOException {
    for (String sql : statements.split("; ", -1)) {
      session.update(sql);
    }
  }
}
