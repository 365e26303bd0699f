package io.coppice.query.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lightweight UPDATEs of 26.7, read, merged and mutated here; 26.7 then reads what came of it. */
@Tag("peer")
class PatchPeerTest {
  private static final List<String> ASKED =
      List.of(
          "SELECT * FROM t ORDER BY id",
          "SELECT id FROM t WHERE v = -1 ORDER BY id",
          "SELECT count(), sum(v), max(s) FROM t",
          "SELECT count() FROM t WHERE id < 12",
          "SELECT s, count() FROM t GROUP BY s ORDER BY s",
          "SELECT id, late FROM t WHERE late = 3 OR l = 'x' ORDER BY id");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "OPTIMIZE TABLE t FINAL",
        "ALTER TABLE t UPDATE v = v + 1 WHERE id % 3 = 0",
        "ALTER TABLE t DELETE WHERE id % 3 = 0",
        "ALTER TABLE t DETACH PARTITION tuple(); ALTER TABLE t ATTACH PARTITION tuple()"
      })
  void rowsAreTheSameBeforeAndAfter(String change) throws IOException {
    String theirs;
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      peer.run(
          "CREATE TABLE t (id UInt32, s String, v Int64, l LowCardinality(String), n"
              + " Nullable(Int32), INDEX i v TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY"
              + " id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1,"
              + " min_bytes_for_wide_part = 0, index_granularity = 8, auto_statistics_types = ''");
      peer.run("SYSTEM STOP MERGES t");
      for (int i = 0; i < 3; i++) {
        peer.run(
            "INSERT INTO t SELECT %s + number, concat('s', toString(number)), number * 2, 'l',"
                    .formatted(i * 30)
                + " number FROM numbers(30)");
      }
      peer.run("ALTER TABLE t ADD COLUMN late UInt32 DEFAULT id + 1");
      peer.run("UPDATE t SET v = -1 WHERE id % 4 = 0");
      peer.run("UPDATE t SET s = 'p', v = v * 10, n = NULL WHERE id % 5 = 1");
      peer.run("UPDATE t SET late = 3, l = 'x' WHERE id = 7 OR id = 67");
      peer.run(
          "DELETE FROM t WHERE id IN (8, 9, 33) SETTINGS lightweight_delete_mode ="
              + " 'lightweight_update_force'");
      peer.run("INSERT INTO t (id, s, v) VALUES (200, 'after', -1)");
      theirs = answers(peer);
    }
    String names;
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      assertThat(answers(session, engine)).isEqualTo(theirs);
      assertThat(Texts.tsv(session, engine.allocator(), "CHECK TABLE t").lines())
          .hasSize(8)
          .allMatch(line -> line.contains("\t1\t"));
      for (String statement : change.split("; ")) {
        session.execute(statement).close();
      }
      String ours = answers(session, engine);
      if (!change.contains("WHERE")) {
        assertThat(ours).isEqualTo(theirs);
      }
      theirs = ours;
      names = Texts.tsv(session, engine.allocator(), NAMES);
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      assertThat(peer.text(NAMES)).isEqualTo(names);
      assertThat(answers(peer)).isEqualTo(theirs);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"min_bytes_for_wide_part = 0", "index_granularity = 4"})
  void updatesWriteTheSameBytes(String form) throws IOException {
    List<String> statements =
        List.of(
            "SET max_threads = 1",
            "CREATE TABLE t (id UInt32, s String CODEC(ZSTD(3)), v Int64 CODEC(Delta, LZ4), l"
                + " LowCardinality(String), n Nullable(Int32), f Array(UInt8), m Int64 MATERIALIZED"
                + " v + 1) ENGINE = MergeTree PARTITION BY id % 2 ORDER BY id SETTINGS "
                + form
                + ", enable_block_number_column = 1, enable_block_offset_column = 1,"
                + " auto_statistics_types = ''",
            "SYSTEM STOP MERGES t",
            "INSERT INTO t SELECT number, toString(number), number, 'l', number, [1] FROM"
                + " numbers(100)",
            "INSERT INTO t SELECT number, toString(number), number, 'l', number, [2] FROM"
                + " numbers(100, 50)",
            "INSERT INTO t SELECT number, 's', 0, 'l', NULL, [] FROM numbers(150, 1)",
            "INSERT INTO t SELECT number, 's', 0, 'l', NULL, [] FROM numbers(152, 1)",
            "INSERT INTO t SELECT number, 's', 0, 'l', NULL, [] FROM numbers(154, 1)",
            "INSERT INTO t SELECT number, 's', 0, 'l', NULL, [] FROM numbers(156, 1)",
            "UPDATE t SET v = v + 1, s = 'new' WHERE id % 3 = 0",
            "UPDATE t SET l = s, n = NULL, f = [v, 2] WHERE id > 90",
            "UPDATE t SET n = 0 WHERE id > 20",
            "DELETE FROM t WHERE id % 7 = 0 SETTINGS lightweight_delete_mode ="
                + " 'lightweight_update'");
    try (ChdbPeer peer = ChdbPeer.start(directory.resolve("their"));
        Engine engine =
            Engine.open(EngineConfig.at(directory.resolve("our")).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (String statement : statements) {
        peer.run(statement);
        session.execute(statement).close();
      }
      assertThat(Texts.tsv(session, engine.allocator(), HASHES)).isEqualTo(peer.text(HASHES));
    }
  }

  private static final String HASHES =
      "SELECT name, partition, rows, bytes_on_disk, hash_of_all_files FROM system.parts WHERE table"
          + " = 't' AND active ORDER BY name";

  /** Patches that all parts have got are taken away by each engine at a time of its own. */
  private static final String NAMES =
      "SELECT name FROM system.parts WHERE table = 't' AND active AND name NOT LIKE 'patch%' ORDER"
          + " BY name";

  private static String answers(ChdbPeer peer) {
    StringBuilder all = new StringBuilder();
    ASKED.forEach(sql -> all.append(peer.text(sql)).append("\n\n"));
    return all.toString();
  }

  private static String answers(Session session, Engine engine) throws IOException {
    StringBuilder all = new StringBuilder();
    for (String sql : ASKED) {
      all.append(Texts.tsv(session, engine.allocator(), sql)).append("\n\n");
    }
    return all.toString();
  }

  /** Updates of two sets of columns take turns, so that merged patches overlap in time. */
  @Test
  void patchesMergedWithEachOtherHaveTheSameBytesAndTheNewestValueOfEachRow() throws IOException {
    List<String> statements = new ArrayList<>();
    statements.add("SET lightweight_delete_mode = 'lightweight_update_force', max_threads = 1");
    statements.add(
        "CREATE TABLE t (id UInt32, s String, v Int64) ENGINE = MergeTree ORDER BY id SETTINGS"
            + " enable_block_number_column = 1, enable_block_offset_column = 1,"
            + " auto_statistics_types = '', max_bytes_to_merge_at_max_space_in_pool = 1");
    statements.add("INSERT INTO t SELECT number, 's', 0 FROM numbers(40)");
    statements.add("INSERT INTO t SELECT number, 's', 0 FROM numbers(40, 40)");
    for (int i = 2; i < 5; i++) {
      statements.add("UPDATE t SET v = %s WHERE id %% %1$s = 0".formatted(i));
      statements.add("UPDATE t SET v = -%s, s = '%1$s' WHERE id %% %1$s = 1".formatted(i));
      statements.add("DELETE FROM t WHERE id = " + i * 15);
    }
    String rows;
    try (ChdbPeer peer = ChdbPeer.start(directory.resolve("their"));
        Engine engine =
            Engine.open(EngineConfig.at(directory.resolve("our")).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (String statement : statements) {
        peer.run(statement);
        session.execute(statement).close();
        if (statement.startsWith("UPDATE")) {
          String count = "SELECT count() FROM t";
          assertThat(Texts.tsv(session, engine.allocator(), count)).isEqualTo(peer.text(count));
        }
      }
      rows = peer.text(ASKED.get(0));
      String patches = "SELECT DISTINCT partition_id FROM system.parts WHERE name LIKE 'patch%'";
      for (String partition : peer.text(patches).lines().toList()) {
        String merge = "OPTIMIZE TABLE t PARTITION ID '" + partition + "' FINAL";
        peer.run(merge);
        session.execute(merge).close();
        assertThat(Texts.tsv(session, engine.allocator(), ASKED.get(0))).isEqualTo(rows);
      }
      assertThat(Texts.tsv(session, engine.allocator(), HASHES))
          .isEqualTo(peer.text(HASHES))
          .hasLineCount(5);
      session.execute("OPTIMIZE TABLE t FINAL SETTINGS optimize_throw_if_noop = 1").close();
      assertThat(Texts.tsv(session, engine.allocator(), ASKED.get(0))).isEqualTo(rows);
    }
    try (ChdbPeer peer = ChdbPeer.start(directory.resolve("our"))) {
      assertThat(peer.text(ASKED.get(0))).isEqualTo(rows);
    }
  }
}
