package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** MOVE PARTITION TO SHARD in a Replicated database, whose mutations come through its log. */
@Tag("simulation")
@Tag("sweep")
class DatabaseShardMoveTest {
  private static final int ROUNDS = 10;

  /** The entry that announces a new replica was taken for an unfinished statement. */
  @Test
  void rowsMoveToAShardThatHasJustJoined() {
    try (DatabaseWorld db = new DatabaseWorld(Seeds.seed(), "")) {
      db.sql(db.a, "CREATE TABLE t (k Int8) ENGINE = ReplicatedMergeTree ORDER BY k");
      db.sql(db.a, "INSERT INTO t VALUES (1)");
      SimReplica added = db.add("d", 3);
      db.cluster.sql(added, DatabaseWorld.CREATE);
      String path = db.sql(added, "SELECT zookeeper_path FROM system.replicas").get(0);
      db.sql(db.a, "ALTER TABLE t MOVE PARTITION tuple() TO SHARD '" + path + "'");
      db.world.settle(); // the target shows the part when its commit has been answered
      assertThat(db.sql(added, "SELECT k FROM t")).containsExactly("1");
    }
  }

  @Test
  @Tag("extended")
  void rowsThatGoBackAndForthGetEachMutationOnce() {
    for (long seed = Seeds.seed(); seed < Seeds.seed() + Seeds.count(Sweep.size(1, 8)); seed++) {
      try (DatabaseWorld db = new DatabaseWorld(seed, "")) {
        db.sql(db.a, "CREATE TABLE t (k Int8, v Int32) ENGINE = ReplicatedMergeTree ORDER BY k");
        db.sql(db.a, "INSERT INTO t VALUES (1, 0)");
        db.world.setWeather(new Weather(0.5, 0.05, 0, 0.2));
        for (int round = 0; round < ROUNDS; round++) {
          SimReplica from = round % 2 == 0 ? db.a : db.c;
          SimReplica to = round % 2 == 0 ? db.c : db.a;
          String path = db.sql(to, "SELECT zookeeper_path FROM system.replicas").get(0);
          SimWorld.Task<List<String>> mutation =
              db.world.begin(() -> db.sql(db.b, "ALTER TABLE t UPDATE v = v + 1 WHERE 1"));
          db.world.run(
              Duration.ofNanos((long) Math.pow(10, 5 + 4 * db.world.random().nextDouble())));
          db.sql(from, "ALTER TABLE t MOVE PARTITION tuple() TO SHARD '" + path + "'");
          mutation.join();
          assertThat(db.sql(from, "SELECT k FROM t")).isEmpty();
        }
        db.world.setWeather(Weather.CALM);
        db.converge();
        assertThat(Stream.of(db.a, db.c).flatMap(one -> db.sql(one, "SELECT v FROM t").stream()))
            .as("-Dcoppice.seed=%d", seed)
            .containsExactly("" + ROUNDS);
      }
    }
  }
}
