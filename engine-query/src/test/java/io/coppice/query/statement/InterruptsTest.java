package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Interrupts at random moments, on real files and threads. They used to close the files of a
 * commit, which lost rows, doubled them, or closed the table for all.
 */
@Tag("sweep")
@Timeout(300)
class InterruptsTest {

  @TempDir Path directory;

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());

  private Engine open() {
    return Engine.open(
        EngineConfig.at(directory)
            .withReplication(
                ReplicationConfig.of(keeper.connect()).withTransport(new InProcessTransport())));
  }

  private static String sql(Engine engine, String sql) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), sql);
  }

  /** A statement, and what it does to the keys of the table. */
  private record Change(String sql, Consumer<TreeSet<Integer>> effect) {}

  private static Change change(int round, SplittableRandom random) {
    int k = 3 * round;
    int some = random.nextInt(3);
    return switch (random.nextInt(8)) {
      case 0 -> new Change("TRUNCATE TABLE t", TreeSet::clear);
      case 1 ->
          new Change(
              "ALTER TABLE t DROP PARTITION " + some, keys -> keys.removeIf(x -> x % 3 == some));
      case 2 ->
          new Change(
              "DELETE FROM t WHERE k % 4 = " + some, keys -> keys.removeIf(x -> x % 4 == some));
      case 3 -> new Change("OPTIMIZE TABLE t FINAL", keys -> {});
      case 4 -> new Change("SELECT sum(k) FROM t", keys -> {});
      default ->
          new Change(
              "INSERT INTO t VALUES (%s), (%s), (%s)".formatted(k, k + 1, k + 2),
              keys -> Collections.addAll(keys, k, k + 1, k + 2));
    };
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "MergeTree PARTITION BY k % 3 ORDER BY k",
        "MergeTree PARTITION BY k % 3 ORDER BY k SETTINGS non_replicated_deduplication_window = 100",
        "ReplicatedMergeTree('/t', 'a') PARTITION BY k % 3 ORDER BY k"
      })
  void anInterruptedStatementSucceedsOrLeavesNothing(String engineClause) throws Exception {
    long seed = Seeds.seed();
    SplittableRandom random = new SplittableRandom(seed);
    TreeSet<Integer> keys = new TreeSet<>();
    try (Engine engine = open()) {
      sql(engine, "CREATE TABLE t (k Int32) ENGINE = " + engineClause);
      for (int round = 0; round < Seeds.count(Sweep.size(25, 200)); round++) {
        Change change = change(round, random);
        if (!interrupted(engine, change.sql(), random.nextInt(3) * random.nextLong(3_000_000))) {
          expect(engine, keys, "after the failure of " + change.sql());
          sql(engine, change.sql());
        }
        change.effect().accept(keys);
        expect(engine, keys, "after " + change.sql());
      }
    }
    try (Engine engine = open()) {
      expect(engine, keys, "after a restart");
    }
  }

  private static void expect(Engine engine, TreeSet<Integer> keys, String when) throws IOException {
    assertThat(sql(engine, "SELECT k FROM t ORDER BY k"))
        .as(when)
        .isEqualTo(keys.stream().map(String::valueOf).collect(Collectors.joining("\n")));
  }

  /** Runs a statement on a thread that is interrupted again and again; whether it succeeded. */
  private static boolean interrupted(Engine engine, String sql, long afterNanos) throws Exception {
    FutureTask<Boolean> statement =
        new FutureTask<>(
            () -> {
              try {
                sql(engine, sql);
                return true;
              } catch (EngineException e) {
                assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.QUERY_WAS_CANCELLED);
                assertThat(Thread.currentThread().isInterrupted()).isTrue();
                return false;
              }
            });
    Thread thread = new Thread(statement);
    thread.start();
    for (int i = 0; i < 3; i++) {
      thread.join(afterNanos / 1_000_000, 1 + (int) (afterNanos % 999_999));
      thread.interrupt();
    }
    return statement.get();
  }

  @Test
  void anInterruptedThreadClosesItsEngineWithoutLosingAcknowledgedRows() throws IOException {
    Thread.currentThread().interrupt();
    try (Engine engine = open()) {
      assertThat(Thread.interrupted()).isTrue();
      sql(engine, "CREATE TABLE t (k Int32) ENGINE = MergeTree ORDER BY k");
      sql(
          engine,
          "INSERT INTO t SETTINGS async_insert = 1, wait_for_async_insert = 0,"
              + " async_insert_use_adaptive_busy_timeout = 0,"
              + " async_insert_busy_timeout_max_ms = 600000 VALUES (1)");
      Appender appender = engine.table("t").appender(AppenderSettings.DEFAULT);
      appender.append(2);
      Thread.currentThread().interrupt();
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
    try (Engine engine = open()) {
      expect(engine, new TreeSet<>(List.of(1, 2)), "after the close");
    }
  }
}
