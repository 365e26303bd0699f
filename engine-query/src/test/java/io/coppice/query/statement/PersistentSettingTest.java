package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The setting {@code persistent} of Set and Join tables. */
class PersistentSettingTest {
  @Test
  void onlyTheTablesThatAskForItAreEmptyAfterARestart() throws IOException {
    EngineConfig config = EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0);
    try (Engine engine = Engine.open(config)) {
      Session session = new Session(engine);
      for (String table :
          List.of(
              "a (n Int8, v Int8) ENGINE = Join(ANY, LEFT, n) SETTINGS persistent = false",
              "b AS a ENGINE = Set SETTINGS persistent = 0",
              "c AS a",
              "h AS b ORDER BY n",
              "d AS a ENGINE = MergeTree ORDER BY n",
              "e AS a ENGINE = Set SETTINGS persistent = 1",
              "f AS a ENGINE = Log SETTINGS persistent = 0")) {
        session.update("CREATE TABLE " + table);
        session.update("INSERT INTO " + table.charAt(0) + " VALUES (1, 2)");
      }
      session.update("CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY n AS SELECT * FROM a");
      session.update("INSERT INTO a VALUES (2, 2)");
      session.update("SET coppice_ignore_persistent = 1");
      session.update("CREATE TABLE g ENGINE = Set SETTINGS persistent = 0 AS SELECT 1 AS n");
      assertThat(filled(engine)).isEqualTo("abcdefghv");
    }
    try (Engine engine = Engine.open(config.withReadOnly(true))) {
      assertThat(filled(engine)).isEqualTo("abcdefghv");
    }
    try (Engine engine = Engine.open(config)) {
      assertThat(filled(engine)).isEqualTo("defghv");
      Session session = new Session(engine);
      session.update("INSERT INTO a VALUES (1, 3)");
      assertThat(Texts.tsv(session, engine.allocator(), "SELECT joinGet('a', 'v', toInt8(1))"))
          .isEqualTo("3");
    }
  }

  /** The copy showed only one row for each value of its new key. */
  @Test
  void aCopyOfAJoinTableWithAnotherKeyKeepsAllRows() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update(
          "CREATE TABLE a (n Int8, v Int8) ENGINE = Join(ANY, LEFT, n) SETTINGS persistent = 0");
      for (String key : List.of("ORDER BY v", "PRIMARY KEY v", "ORDER BY n")) {
        session.update("CREATE OR REPLACE TABLE b AS a " + key);
        session.update("INSERT INTO b VALUES (1, 1), (2, 1), (2, 1)");
        assertThat(Texts.tsv(session, engine.allocator(), "SELECT sum(n) FROM b"))
            .as(key)
            .isEqualTo(key.endsWith("v") ? "5" : "3");
      }
    }
  }

  private static String filled(Engine engine) throws IOException {
    return Texts.tsv(
            new Session(engine),
            engine.allocator(),
            "SELECT name FROM system.tables WHERE total_rows > 0 AND length(name) = 1 ORDER BY name")
        .replace("\n", "");
  }
}
