package io.coppice.query.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What {@code system.merges} shows between the steps of a task. */
class RunningMergesTest {
  private static final String BYTES =
      "SELECT is_mutation, memory_usage > 0, round(bytes_written_uncompressed / bytes_read_uncompressed, 1), thread_id FROM system.merges WHERE bytes_read_uncompressed BETWEEN 1 AND total_size_bytes_uncompressed - 1";

  @Test
  void aMergeAndAMutationShowTheirMemoryThreadAndBytes() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update("CREATE TABLE t (k UInt64, v UInt64) ENGINE = ReplacingMergeTree ORDER BY k");
      for (int part = 0; part < 10; part++) {
        session.update(
            "INSERT INTO t SELECT number * 5 + %s, 1 FROM numbers(30000)".formatted(part % 5));
      }
      String thread = "\t" + Thread.currentThread().getId();
      assertThat(steps(engine, session, BYTES)).contains("0\t1\t0.5" + thread);
      session.update("ALTER TABLE t UPDATE v = k WHERE 1 SETTINGS mutations_sync = 0");
      assertThat(steps(engine, session, BYTES)).contains("1\t1\t1" + thread);
    }
  }

  @Test
  void columnsProjectionsAndReasonsForWaitingAreShown() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update(
          "CREATE TABLE t (k UInt64, v UInt64, PROJECTION p (SELECT * ORDER BY v), PROJECTION q (SELECT sum(k))) ENGINE = MergeTree ORDER BY k");
      for (int part = 0; part < 10; part++) {
        session.update("INSERT INTO t VALUES (?, 1)", part);
      }
      String query =
          "SELECT columns_written, projections_completed, current_projection, current_projection_parts_merging, projections_remaining FROM system.merges";
      assertThat(steps(engine, session, query))
          .containsSubsequence("0\t[]\t\t0\t[]", "2\t[]\tp\t10\t['q']", "2\t['p']\tq\t10\t[]");
      assertThat(
              session.query(
                  String.class, "SELECT DISTINCT removal_state FROM system.parts WHERE NOT active"))
          .containsExactly("Part waits for its removal");
      session.update("SYSTEM STOP MERGES t");
      session.update("ALTER TABLE t UPDATE v = k WHERE 1 SETTINGS mutations_sync = 0");
      assertThat(
              session.query(
                  String.class, "SELECT toString(parts_postpone_reasons) FROM system.mutations"))
          .containsExactly("{'all_1_10_1':'merges are stopped'}");
    }
  }

  private static List<String> steps(Engine engine, Session session, String query)
      throws IOException {
    List<String> seen = new ArrayList<>();
    try (BackgroundTask task = engine.tables().get(0).storage().nextWork().orElseThrow()) {
      while (task.advance()) {
        seen.add(Texts.tsv(session, engine.allocator(), query));
      }
    }
    return seen;
  }
}
