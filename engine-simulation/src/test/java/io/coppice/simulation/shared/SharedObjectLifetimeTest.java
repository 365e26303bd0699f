package io.coppice.simulation.shared;

import static io.coppice.simulation.shared.SharedWorld.insert;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.simulation.SimReplica;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Statements after which a cleanup could take objects that another part or replica needs. */
@Tag("simulation")
@Tag("extended")
class SharedObjectLifetimeTest {
  /** Each statement begins with the replica that runs it. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "a ALTER TABLE t ADD COLUMN c UInt32 DEFAULT id;b ALTER TABLE t MATERIALIZE COLUMN c;a ALTER TABLE t UPDATE b = b WHERE 0",
        "a ALTER TABLE t MOVE PARTITION 1 TO TABLE u;b ALTER TABLE t REPLACE PARTITION 1 FROM u;a DROP TABLE u SYNC;b DROP TABLE u SYNC",
        "a ALTER TABLE t DETACH PARTITION 1;a DROP TABLE t SYNC;b ALTER TABLE t ATTACH PARTITION 1",
        "a ALTER TABLE t UPDATE b = 'c' WHERE 1;b ALTER TABLE t DETACH PARTITION ALL;a ALTER TABLE t ATTACH PARTITION ALL;b ALTER TABLE t DROP COLUMN b",
        "a ALTER TABLE t REPLACE PARTITION 1 FROM t;b ALTER TABLE t RENAME COLUMN a TO z;a ALTER TABLE t RENAME COLUMN z TO a",
        "b SYSTEM STOP REPLICATION QUEUES t;a ALTER TABLE t UPDATE b = 'c' WHERE 1;a OPTIMIZE TABLE t FINAL;b SYSTEM START REPLICATION QUEUES t"
      })
  void allRowsStayReadable(String statements) {
    try (SharedWorld shared = new SharedWorld(Seeds.seed())) {
      SimReplica a = shared.add("a");
      SimReplica b = shared.add("b");
      for (String table : List.of("t", "u")) {
        List.of(a, b)
            .forEach(one -> one.sql(SharedWorld.create(table, ", old_parts_lifetime = 1")));
      }
      a.sql(insert("t", 1, 1));
      b.sql(insert("t", 2, 1));
      a.sql(insert("t", 3, 2));
      for (String statement : statements.split(";", -1)) {
        shared.world.run(Duration.ofMinutes(3));
        (statement.startsWith("a") ? a : b).sql(statement.substring(2));
      }
      shared.world.run(Duration.ofMinutes(30));
      assertThat(b.sql("SELECT id FROM t WHERE right(a, 1) = 'x' ORDER BY id"))
          .containsExactly("1", "2", "3");
      shared.check();
    }
  }
}
