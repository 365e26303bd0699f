package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tables of 26.7 with projections are changed here; 26.7 then answers as it does of tables without
 * any that it changed itself: no projection is left that tells of old rows.
 */
@Tag("peer")
class ProjectionsPeerTest {
  private static final String PROJECTIONS =
      ", PROJECTION sums (SELECT s, sum(v), count() GROUP BY s), PROJECTION sorted (SELECT a, v ORDER BY v)";
  private static final List<String> CHANGES =
      List.of(
          "ALTER TABLE %s UPDATE v = v + 1000 WHERE a < 50",
          "ALTER TABLE %s DELETE WHERE a < 50",
          "DELETE FROM %s WHERE a < 50",
          "UPDATE %s SET v = 1001 WHERE a < 50",
          "ALTER TABLE %s CLEAR COLUMN v",
          "ALTER TABLE %s DROP COLUMN other",
          "ALTER TABLE %s MODIFY TTL toDateTime(if(a < 50, 1000000000, 4000000000))",
          "ALTER TABLE %s DROP PROJECTION IF EXISTS sums",
          "OPTIMIZE TABLE %s FINAL");
  private static final List<String> ASKED =
      List.of(
          "SELECT s, sum(v), count() FROM %s GROUP BY s ORDER BY s",
          "SELECT a FROM %s WHERE v IN (1, 1001) ORDER BY a",
          "CHECK TABLE %s SETTINGS check_query_single_value_result = 1");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {0, 1 << 20})
  void partsThatChangeKeepProjectionsOfTheirNewRows(int wideBytes) throws IOException {
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      peer.run("SET mutations_sync = 2");
      for (int i = 0; i < CHANGES.size(); i++) {
        fill(peer, "t" + i, PROJECTIONS, wideBytes);
        fill(peer, "plain" + i, "", wideBytes);
        peer.run(CHANGES.get(i).formatted("plain" + i));
      }
    }
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (int i = 0; i < CHANGES.size(); i++) {
        session.execute(CHANGES.get(i).formatted("t" + i)).close();
      }
      for (String needed :
          List.of("DROP COLUMN v", "RENAME COLUMN s TO z", "MODIFY COLUMN v String")) {
        assertThatThrownBy(() -> engine.alterTable("ALTER TABLE t0 " + needed))
            .hasMessageContaining("projection sums");
      }
    }
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      for (int i = 0; i < CHANGES.size(); i++) {
        for (String sql : ASKED) {
          assertThat(peer.text(sql.formatted("t" + i)))
              .as("%s; %s", CHANGES.get(i), sql)
              .isEqualTo(peer.text(sql.formatted("plain" + i)));
        }
      }
      String counts =
          "SELECT length(projections) FROM system.parts WHERE table = 't0' AND active ORDER BY name";
      assertThat(peer.text(counts)).isEqualTo("2\n2");
    }
  }

  private static void fill(ChdbPeer peer, String table, String projections, int wideBytes) {
    peer.run(
        "CREATE TABLE %s (a UInt32, s String, v Int64, other Int8%s)".formatted(table, projections)
            + " ENGINE = MergeTree ORDER BY a SETTINGS index_granularity = 8,"
            + " lightweight_mutation_projection_mode = 'rebuild', enable_block_number_column = 1, enable_block_offset_column = 1,"
            + " max_bytes_to_merge_at_max_space_in_pool = 1, min_bytes_for_wide_part = "
            + wideBytes);
    for (int from : new int[] {0, 100}) {
      peer.run(
          "INSERT INTO %s SELECT number, toString(number %% 7), number, 1 FROM numbers(%s, 100)"
              .formatted(table, from));
    }
  }
}
