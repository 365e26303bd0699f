package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Caller;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Statements are killed, and interrupted, at each point in turn where they tell of progress. */
@Tag("extended")
class KilledAnywhereTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT * FROM t WHERE x % 3 = 0",
        "SELECT * FROM t FINAL",
        "SELECT * FROM t ORDER BY x",
        "SELECT * FROM t ORDER BY x DESC LIMIT 5",
        "SELECT * FROM t ORDER BY s",
        "SELECT * FROM t ORDER BY s LIMIT 5",
        "SELECT * FROM t LIMIT 2 BY s",
        "SELECT DISTINCT s FROM t",
        "SELECT max(s), uniqExact(x) FROM t",
        "SELECT x FROM t GROUP BY x HAVING count() != 10",
        "SELECT s, groupArray(x), any(x) FROM t GROUP BY s ORDER BY s",
        "SELECT s, count() FROM t FINAL GROUP BY s",
        "SELECT s, count() FROM (SELECT s, x FROM t GROUP BY s, x) GROUP BY s",
        "SELECT x FROM t UNION ALL SELECT max(x) FROM t GROUP BY s",
        "SELECT s FROM t WHERE x IN (SELECT max(x) FROM t GROUP BY s)",
        "SELECT s FROM t WHERE x = (SELECT max(x + 0) FROM t)",
        "SELECT number % 9 AS k, count() FROM numbers(200000) GROUP BY k",
        "INSERT INTO u SELECT * FROM t",
        "INSERT INTO u SELECT max(x), s FROM t GROUP BY s",
        "INSERT INTO u VALUES (1, 'a')",
        "CREATE OR REPLACE TABLE v ENGINE = MergeTree ORDER BY s AS SELECT * FROM t"
      })
  void noMemoryStaysBehind(String statement) throws IOException {
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)))) {
      Session session = new Session(engine);
      session
          .execute("CREATE TABLE t (x UInt64, s String) ENGINE = ReplacingMergeTree ORDER BY x")
          .close();
      session.execute("CREATE TABLE u AS t").close();
      session.execute("SYSTEM STOP MERGES").close();
      for (int part = 0; part < 12; part++) {
        session
            .execute(
                "INSERT INTO t SELECT number + " + part + ", toString(number % 7) FROM numbers(50)")
            .close();
      }
      sweep(
          engine,
          statement,
          () -> {
            throw new EngineException(ErrorCode.QUERY_WAS_CANCELLED, "killed");
          });
      sweep(engine, statement, Thread.currentThread()::interrupt);
    }
  }

  private static void sweep(Engine engine, String statement, Runnable kill) throws IOException {
    ServerState server = new ServerState(new ProcessList(engine.config().time(), 0), List.of());
    long before = engine.allocator().getAllocatedMemory();
    for (int point = 1; ; point++) {
      AtomicInteger left = new AtomicInteger(point);
      Runnable progress =
          () -> {
            if (left.decrementAndGet() == 0) {
              kill.run();
            }
          };
      Session session = new Session(engine).copyFor(new Caller(server, "u", false, "q", progress));
      try (QueryResult result = session.execute(statement)) {
        while (result.givesRows() && result.next()) {
          assertThat(left).hasPositiveValue();
        }
        assertThat(point).as("points, and the run that has none left").isGreaterThan(1);
        assertThat(left).hasPositiveValue();
        return;
      } catch (EngineException e) {
        assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.QUERY_WAS_CANCELLED);
      } finally {
        Thread.interrupted();
      }
      assertThat(engine.allocator().getAllocatedMemory())
          .as("at point %d", point)
          .isEqualTo(before);
    }
  }
}
