package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** ClickHouse 26.7 opens a directory whose mutations have left partitions out. */
@Tag("peer")
class ManyPartitionsPeerTest {
  private static final String TOTALS = "SELECT count(), sum(v) FROM d.t";

  @Test
  void itFinishesThemWithoutChangingARow(@TempDir Path directory) throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update("CREATE DATABASE d");
      session.update(
          "CREATE TABLE d.t (p UInt8, v Int64) ENGINE = MergeTree PARTITION BY p ORDER BY p");
      session.update("INSERT INTO d.t SELECT number, 1 FROM numbers(20)");
      session.update("ALTER TABLE d.t UPDATE v = v + 100 WHERE p = 7");
      session.update("DELETE FROM d.t WHERE p = 8");
      session.update("INSERT INTO d.t VALUES (7, 1), (8, 1), (9, 1)");
      session.update("OPTIMIZE TABLE d.t FINAL");
      assertThat(engine.table("d.t").parts())
          .filteredOn(part -> part.name().mutation() > 0)
          .hasSize(2);
    }
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      peer.run("ALTER TABLE d.t DELETE WHERE v < 0 SETTINGS mutations_sync = 1");
      assertThat(peer.text("SELECT sum(is_done) FROM system.mutations")).isEqualTo("3");
      assertThat(peer.text(TOTALS)).isEqualTo("22\t122");
    }
    try (Engine engine = Engine.open(EngineConfig.at(directory))) {
      engine.runBackgroundWork();
      assertThat(Texts.tsv(new Session(engine), engine.allocator(), TOTALS)).isEqualTo("22\t122");
    }
  }
}
