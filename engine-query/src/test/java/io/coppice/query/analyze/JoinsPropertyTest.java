package io.coppice.query.analyze;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random joins, subtotals and windows give the same rows under small thresholds. {@link
 * JoinsPeerTest} checks the rows themselves.
 */
@Tag("sweep")
@Tag("extended")
class JoinsPropertyTest {
  @Test
  void smallThresholdsChangeNoRow() throws IOException {
    try (Engine engine =
        Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(2))) {
      Session session = new Session(engine);
      session.update("SET coppice_use_plan_cache = 0");
      long last = Seeds.seed() + Seeds.count(Sweep.size(20, 400));
      for (long seed = Seeds.seed(); seed < last; seed++) {
        RandomJoinScript script = new RandomJoinScript(seed * 0x9E3779B97F4A7C15L);
        for (String sql : script.tables()) {
          session.update(sql.startsWith("CREATE") ? sql + " SETTINGS index_granularity = 2" : sql);
        }
        for (String sql : script.queries()) {
          List<String> usual = rows(engine, session, sql);
          try (SmallThresholds small = SmallThresholds.draw(seed)) {
            assertThat(rows(engine, session, sql)).as("seed %d: %s", seed, sql).isEqualTo(usual);
          }
        }
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
  }

  private static List<String> rows(Engine engine, Session session, String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), sql).lines().sorted().toList();
  }
}
