package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.check.Threshold;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Interleaves transactions that change few or many rows with inserts, merges and the writing of
 * patches. A commit must fail if another has changed one of its rows, and only then. {@code
 * -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
class RowConflictsTest {
  private static final Set<Threshold> DRAWN =
      EnumSet.of(
          Threshold.PATCH_ROWS,
          Threshold.PATCH_SHARE,
          Threshold.PATCH_APPLIED_ROWS,
          Threshold.BUFFERED_PART_BYTES,
          Threshold.BUSY_COMMITS,
          Threshold.REDO_LOG_BYTES);

  record Row(int k, int a, int b, int sum) {}

  @Test
  void onlyChangesOfTheSameRowConflict() throws IOException {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    int count = Seeds.count(Sweep.size(8, 100));
    for (int done = 0; done < count || System.nanoTime() - end < 0; done++) {
      long seed = Seeds.seed() + done;
      History history = new History(seed);
      try (SmallThresholds small = SmallThresholds.draw(seed, DRAWN::contains)) {
        history.run();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e + "\n" + history.log, e);
      }
    }
  }

  /** A session, and the model of its transaction. */
  private static final class Client {
    final String name;
    final Session session;
    final Map<Integer, Row> rows;
    final Set<Integer> written = new HashSet<>();
    final Set<Integer> writtenByOthers = new HashSet<>();

    /** The most rows that one of its statements has changed. */
    int changedMost;

    Client(String name, Engine engine, Map<Integer, Row> snapshot) {
      this.name = name;
      this.session = new Session(engine);
      this.rows = new TreeMap<>(snapshot);
    }
  }

  private static final class History {
    final StringBuilder log = new StringBuilder();
    final SplittableRandom random;
    final Map<Integer, Row> committed = new TreeMap<>();
    final List<Client> open = new ArrayList<>();
    final SimTime time = new SimTime(1_800_000_000_000L);

    /** Without row ids, a merge may make the changes of one part conflict. */
    final boolean storesIds;

    Optional<BackgroundTask> task = Optional.empty();
    SimDisk disk;
    Engine engine;
    int lastKey;
    int clients;

    History(long seed) {
      random = new SplittableRandom(seed);
      disk = new SimDisk(seed);
      storesIds = random.nextInt(4) > 0;
    }

    void run() throws IOException {
      start();
      try {
        sql(
            client(),
            "CREATE TABLE t (k Int32, a Int32, b Int32, sum Int32 MATERIALIZED a + b, INDEX i a TYPE minmax) ENGINE = MergeTree %s ORDER BY intHash32(k) SETTINGS index_granularity = 4, min_age_to_force_merge_seconds = 1, min_bytes_for_wide_part = %s"
                .formatted(
                    random.nextBoolean() ? "PARTITION BY k % 2" : "",
                    random.nextBoolean() ? 0 : 1 << 20));
        if (storesIds) {
          engine.table("t").storage().state().patchUse().begin();
        }
        for (int i = 0; i < 4; i++) {
          Client loader = client();
          insert(loader, 12);
          publish(loader);
        }
        for (int i = 0; i < 120; i++) {
          step();
        }
        finishTask();
        open.forEach(one -> one.session.end());
        disk.crash();
        engine.close();
        disk = disk.reboot();
        start();
        read(client());
      } finally {
        task.ifPresent(BackgroundTask::close);
        engine.close();
      }
    }

    void start() {
      engine =
          Engine.open(EngineConfig.on(disk).withBackgroundThreads(0).withThreads(1).withTime(time));
    }

    Client client() {
      return new Client("c" + ++clients, engine, committed);
    }

    long sql(Client client, String text) throws IOException {
      log.append(client.name).append(": ").append(text).append('\n');
      return client.session.update(text);
    }

    void step() throws IOException {
      int choice = random.nextInt(20);
      if (open.isEmpty() || (choice < 4 && open.size() < 4)) {
        Client client = client();
        sql(client, "BEGIN");
        open.add(client);
        return;
      }
      Client client = open.get(random.nextInt(open.size()));
      if (choice < 10) {
        attempt(client, () -> change(client));
      } else if (choice == 10) {
        insert(client, 1 + random.nextInt(3));
      } else if (choice == 11) {
        read(client);
      } else if (choice < 15) {
        commit(client);
      } else if (choice == 15) {
        Client alone = client();
        insert(alone, 1 + random.nextInt(6));
        publish(alone);
      } else if (choice < 19) {
        work();
      } else {
        finishTask();
        sql(client(), "OPTIMIZE TABLE t FINAL");
      }
    }

    /** Ends the task that has begun, and begins the next. */
    void work() throws IOException {
      finishTask();
      time.advance(Duration.ofSeconds(random.nextInt(8)));
      engine.table("t").storage().clean();
      task = engine.table("t").storage().nextWork();
      task.ifPresent(any -> log.append("a task begins\n"));
    }

    void finishTask() throws IOException {
      if (task.isPresent()) {
        log.append("the task ends\n");
        try (BackgroundTask running = task.get()) {
          task = Optional.empty();
          while (running.advance()) {
            time.advance(Duration.ofMillis(1));
          }
        } catch (EngineException e) {
          assertThat(e.code()).as("%s", e).isEqualTo(ErrorCode.ABORTED);
        }
      }
    }

    private interface Step {
      void run() throws IOException;
    }

    /** Returns false after a conflict, which must have its reason. */
    boolean attempt(Client client, Step step) throws IOException {
      try {
        step.run();
        return true;
      } catch (EngineException e) {
        if (e.code() != ErrorCode.SERIALIZATION_ERROR
            || (storesIds && Collections.disjoint(client.written, client.writtenByOthers))) {
          throw e;
        }
        open.remove(client);
        client.session.end();
        return false;
      }
    }

    void commit(Client client) throws IOException {
      if (mayWait(client)) {
        finishTask();
      }
      if (attempt(client, () -> sql(client, "COMMIT"))) {
        assertThat(client.written).noneMatch(client.writtenByOthers::contains);
        open.remove(client);
        publish(client);
        read(client());
      }
    }

    /** A commit that rewrites parts waits for their task, which has no thread here. */
    boolean mayWait(Client client) {
      return !storesIds || client.changedMost > Threshold.PATCH_ROWS.size();
    }

    void insert(Client client, int count) throws IOException {
      List<String> values = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        client.rows.put(++lastKey, new Row(lastKey, 0, 0, 0));
        client.written.add(lastKey);
        values.add("(" + lastKey + ", 0, 0)");
      }
      sql(client, "INSERT INTO t VALUES " + String.join(", ", values));
    }

    void change(Client client) throws IOException {
      int modulus = random.nextInt(3) == 0 ? 3 + random.nextInt(8) : lastKey;
      int rest = random.nextInt(modulus);
      List<Integer> keys = client.rows.keySet().stream().filter(k -> k % modulus == rest).toList();
      int kind = random.nextInt(7);
      String statement = kind == 0 ? "DELETE FROM t" : "UPDATE t SET ";
      UnaryOperator<Row> change;
      if (kind < 4) {
        statement += kind == 0 ? "" : "a = a + 1";
        change = row -> kind == 0 ? null : new Row(row.k(), row.a() + 1, row.b(), row.sum() + 1);
      } else if (kind < 6) {
        statement += "b = a";
        change = row -> new Row(row.k(), row.a(), row.a(), 2 * row.a());
      } else {
        statement += "a = b, b = k";
        change = row -> new Row(row.k(), row.b(), row.k(), row.b() + row.k());
      }
      keys.forEach(key -> client.rows.compute(key, (any, row) -> change.apply(row)));
      client.written.addAll(keys);
      client.changedMost = Math.max(client.changedMost, keys.size());
      assertThat(sql(client, statement + " WHERE k % " + modulus + " = " + rest))
          .isEqualTo(keys.size());
    }

    void read(Client client) throws IOException {
      int least = random.nextInt(3);
      assertThat(
              client.session.query(
                  Row.class, "SELECT k, a, b, sum FROM t WHERE a >= " + least + " ORDER BY k"))
          .isEqualTo(client.rows.values().stream().filter(row -> row.a() >= least).toList());
    }

    void publish(Client client) {
      client.written.forEach(key -> committed.compute(key, (any, old) -> client.rows.get(key)));
      open.forEach(other -> other.writtenByOthers.addAll(client.written));
    }
  }
}
