package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.name.PartName;
import io.coppice.query.Session;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Interleaves transactions with single statements, merges, TTLs, ALTERs, backups and power cuts,
 * and compares each read and each outcome with a model of snapshot isolation. The histories must
 * give each anomaly its chance. {@code -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
@Tag("extended")
class TransactionHistoriesTest {
  private static final List<String> TABLES = List.of("a", "b");

  /** The rows whose keys are multiples of this have expired, so any merge may drop them. */
  private static final int EXPIRED = 7;

  /** What the histories must come to. */
  private enum Outcome {
    COMMIT,
    CONFLICT,
    REPEATED_MERGE,
    BACKUP_BESIDE_WRITES,
    NO_DIRTY_READ,
    NO_ABORTED_READ,
    NO_NON_REPEATABLE_READ,
    NO_PHANTOM,
    NO_READ_SKEW,
    /** Two open transactions have changed one row, and one of them commits. */
    NO_DIRTY_WRITE,
    NO_LOST_UPDATE
  }

  private static final List<Outcome> OUTCOMES = List.of(Outcome.values());
  private static final int MAX_SEEDS_FOR_OUTCOMES = 200;

  private final Set<Outcome> outcomes = new HashSet<>();

  @Test
  void everyHistoryIsOneOfSnapshotIsolation() throws IOException {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    int count = Seeds.count(Sweep.size(10, 100));
    int done = 0;
    for (;
        done < count
            || System.nanoTime() < end
            || (done < MAX_SEEDS_FOR_OUTCOMES && !outcomes.containsAll(OUTCOMES));
        done++) {
      History history = new History(Seeds.seed() + done);
      try {
        history.run();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError(
            "seed " + (Seeds.seed() + done) + ": " + e + "\n" + history.log, e);
      }
    }
    System.out.printf("TransactionHistoriesTest: %s seeds from %s%n", done, Seeds.seed());
    assertThat(outcomes).containsAll(OUTCOMES);
  }

  /** A transaction had changed the emptied part after its neighbours, and the power is cut. */
  @Test
  void aMergeAcrossAnEmptiedPartCoversIt() throws IOException {
    new History(290_026).run();
  }

  private record Key(String table, int k) {}

  /** A session, and the model of its transaction. */
  private static final class Client {
    final Session session;
    final Map<Key, Integer> rows = new HashMap<>();
    final Set<Key> written = new HashSet<>();
    final Set<Key> writtenByOthers = new HashSet<>();

    /** The tables in which others have done more than insert and merge. */
    final Set<String> disturbed = new HashSet<>();

    final Set<String> changed = new HashSet<>();

    /** The parts of table a in which it has updated rows. */
    final List<PartName> updated = new ArrayList<>();

    /** The anomalies that a read would show from now on, if it were not isolated. */
    final Set<Outcome> threats = new HashSet<>();

    long fedBefore;
    long fed;

    Client(Engine engine) {
      session = new Session(engine);
    }
  }

  private final class History {
    final StringBuilder log = new StringBuilder();
    final Random random;

    /** Whether others only insert and merge beside a transaction, so that each must commit. */
    final boolean calm;

    final Map<Key, Integer> committed = new HashMap<>();
    final List<Client> open = new ArrayList<>();
    final SimTime time = new SimTime(1_800_000_000_000L);
    SimDisk disk;
    Engine engine;
    Client outside;
    int lastKey;
    long fed;

    History(long seed) {
      random = new Random(new SplittableRandom(seed).nextLong());
      disk = new SimDisk(seed);
      calm = seed % 3 == 0;
    }

    void run() throws IOException {
      start();
      try {
        String settings =
            pick("index_granularity = 4", "min_bytes_for_wide_part = 0")
                + pick("", ", enable_block_number_column = 1, enable_block_offset_column = 1")
                + pick("", "", ", non_replicated_deduplication_window = 20");
        for (String table : TABLES) {
          sql(
              outside,
              "CREATE TABLE %s (k Int32, v Int32, x Int32, INDEX i v TYPE minmax) ENGINE = %s PARTITION BY k %% 2 ORDER BY k TTL toDate(if(k %% %s = 0, '2001-01-01', '2100-01-01')) SETTINGS old_parts_lifetime = 0, min_age_to_force_merge_seconds = 1, %s"
                  .formatted(table, pick("MergeTree", "ReplacingMergeTree"), EXPIRED, settings));
        }
        sql(
            outside,
            "CREATE MATERIALIZED VIEW fed ENGINE = SummingMergeTree ORDER BY one AS SELECT 1 AS one, count() AS n FROM a");
        for (int i = 0; i < 150; i++) {
          step();
        }
        open.forEach(one -> one.session.end());
        for (String table : TABLES) {
          assertThat(
                  engine
                      .table(table)
                      .storage()
                      .state()
                      .directory()
                      .list("", name -> name.startsWith("tmp_")))
              .isEmpty();
        }
        restart();
      } finally {
        engine.close();
      }
    }

    void start() {
      engine =
          Engine.open(EngineConfig.on(disk).withBackgroundThreads(0).withThreads(1).withTime(time));
      engine
          .backups()
          .configure(
              BackupConfig.DEFAULT.withDestinations(
                  Destinations.NONE.withDisk("backups", new SimDisk(1))));
      outside = new Client(engine);
    }

    void restart() throws IOException {
      log.append("power cut\n");
      disk.crash();
      engine.close();
      disk = disk.reboot();
      open.clear();
      start();
      snapshot(new Client(engine));
    }

    String pick(String... texts) {
      return texts[random.nextInt(texts.length)];
    }

    long sql(Client client, String text) throws IOException {
      log.append(System.identityHashCode(client) % 100).append(": ").append(text).append('\n');
      return client.session.update(text);
    }

    void step() throws IOException {
      int choice = random.nextInt(calm ? 88 : 100);
      String table = pick("a", "b");
      if (open.isEmpty() || (choice < 12 && open.size() < 3 && !calm)) {
        Client client = snapshot(new Client(engine));
        sql(client, "BEGIN");
        open.add(client);
      } else if (choice == 67) {
        backUp();
      } else if (choice < 68) {
        inTransaction(open.get(random.nextInt(open.size())), table);
      } else if (choice < 86) {
        Client alone = snapshot(new Client(engine));
        if (choice < 83 || calm) {
          for (int i = random.nextInt(4); i >= 0; i--) {
            insert(alone, table);
          }
        } else {
          change(alone, table);
        }
        publish(alone);
      } else if (choice < 95) {
        merge(table);
      } else if (choice < 99) {
        sql(
            outside,
            choice < 98
                ? "OPTIMIZE TABLE " + table + " FINAL"
                : "ALTER TABLE "
                    + table
                    + pick(
                        " CLEAR COLUMN x", " MATERIALIZE TTL", " MODIFY COMMENT '" + lastKey + "'")
                    + " SETTINGS mutations_sync = 1");
        open.forEach(one -> one.disturbed.add(table));
      } else if (random.nextBoolean()) {
        restart();
      }
    }

    /** A restored backup has the committed rows, and nothing of the open transactions. */
    void backUp() throws IOException {
      String place = "Disk('backups', 'b" + log.length() + "')";
      sql(outside, "BACKUP DATABASE default TO " + place);
      sql(outside, "RESTORE DATABASE default AS restored FROM " + place);
      Client reader = new Client(engine);
      sql(reader, "USE restored");
      requireCommitted(reader);
      sql(outside, "DROP DATABASE restored SYNC");
      if (open.stream().anyMatch(one -> !one.written.isEmpty())) {
        outcomes.add(Outcome.BACKUP_BESIDE_WRITES);
      }
    }

    void merge(String table) {
      log.append("merges\n");
      time.advance(Duration.ofSeconds(2));
      engine.runBackgroundWork();
      engine.table(table).storage().clean();
    }

    boolean isMerged(PartName old) {
      return engine
          .table("a")
          .storage()
          .state()
          .partSet()
          .covering(old)
          .filter(
              now ->
                  now.name().maxBlock() - now.name().minBlock() > old.maxBlock() - old.minBlock())
          .isPresent();
    }

    /** Checks the committed rows, and makes them the snapshot of a client's model. */
    Client snapshot(Client client) throws IOException {
      client.rows.putAll(requireCommitted(outside));
      client.fedBefore = fed;
      return client;
    }

    Map<Key, Integer> requireCommitted(Client reader) throws IOException {
      Map<Key, Integer> rows = read(reader);
      Map<Key, Integer> expected = new HashMap<>(committed);
      expected.keySet().removeIf(key -> key.k() % EXPIRED == 0 && !rows.containsKey(key));
      assertThat(rows).isEqualTo(expected);
      assertThat(readFed(reader)).isEqualTo(fed);
      return rows;
    }

    Map<Key, Integer> read(Client client) throws IOException {
      Map<Key, Integer> rows = new HashMap<>();
      for (String table : TABLES) {
        String filter = pick("", " WHERE v >= 0");
        for (Row row : client.session.query(Row.class, "SELECT k, v FROM " + table + filter)) {
          assertThat(rows.put(new Key(table, row.k()), row.v())).isNull();
        }
      }
      assertThat(
              client.session.query(
                  Integer.class, "SELECT (SELECT count() FROM a) + (SELECT count() FROM b)"))
          .containsExactly(rows.size());
      return rows;
    }

    long readFed(Client client) throws IOException {
      return client.session.query(Long.class, "SELECT sum(n) FROM fed").get(0);
    }

    void inTransaction(Client client, String table) throws IOException {
      int choice = random.nextInt(20);
      try {
        if (choice < 5) {
          for (int i = random.nextInt(5); i >= 0; i--) {
            insert(client, table);
          }
        } else if (choice < 11) {
          change(client, table);
        } else if (choice < 15) {
          assertThat(read(client)).isEqualTo(client.rows);
          assertThat(readFed(client)).isEqualTo(client.fedBefore + client.fed);
          outcomes.addAll(client.threats);
          if (open.stream().anyMatch(other -> !other.equals(client) && !other.written.isEmpty())) {
            outcomes.add(Outcome.NO_DIRTY_READ);
          }
        } else {
          open.remove(client);
          if (random.nextInt(3) == 0) {
            merge(table);
          }
          boolean repeats =
              !client.disturbed.contains("a") && client.updated.stream().anyMatch(this::isMerged);
          sql(client, choice < 19 ? "COMMIT" : "ROLLBACK");
          if (choice < 19) {
            assertThat(client.written).noneMatch(client.writtenByOthers::contains);
            publish(client);
            outcomes.add(repeats ? Outcome.REPEATED_MERGE : Outcome.COMMIT);
            if (open.stream()
                .anyMatch(other -> !Collections.disjoint(other.written, client.written))) {
              outcomes.add(Outcome.NO_DIRTY_WRITE);
            }
          } else if (!client.written.isEmpty()) {
            open.forEach(other -> other.threats.add(Outcome.NO_ABORTED_READ));
          }
        }
      } catch (EngineException e) {
        if (e.code() != ErrorCode.SERIALIZATION_ERROR
            || client.disturbed.stream()
                .noneMatch(one -> e.getMessage().contains("default." + one))) {
          throw e;
        }
        outcomes.add(
            Collections.disjoint(client.written, client.writtenByOthers)
                ? Outcome.CONFLICT
                : Outcome.NO_LOST_UPDATE);
        open.remove(client);
        client.session.end();
      }
    }

    void insert(Client client, String table) throws IOException {
      StringJoiner values = new StringJoiner(", ");
      for (int i = random.nextInt(3); i >= 0; i--) {
        set(client, new Key(table, ++lastKey), 0);
        values.add("(" + lastKey + ", 0)");
        client.fed += table.equals("a") ? 1 : 0;
      }
      sql(client, "INSERT INTO " + table + " (k, v) VALUES " + values);
    }

    /**
     * @param value null deletes the row
     */
    void set(Client client, Key key, Integer value) {
      client.rows.compute(key, (any, old) -> value);
      client.written.add(key);
    }

    void change(Client client, String table) throws IOException {
      int choice = random.nextInt(20);
      int modulus = choice == 0 ? 1 : choice < 3 ? 2 : 3 + random.nextInt(40);
      int rest = random.nextInt(modulus);
      List<Key> keys =
          client.rows.keySet().stream()
              .filter(key -> key.table().equals(table) && key.k() % modulus == rest)
              .toList();
      String where = " WHERE k % " + modulus + " = " + rest;
      client.changed.add(table);
      keys.forEach(
          key -> set(client, key, choice < 9 ? null : Integer.valueOf(client.rows.get(key) + 1)));
      if (choice < 3) {
        sql(
            client,
            choice == 0
                ? "TRUNCATE TABLE " + table
                : "ALTER TABLE " + table + " DROP PARTITION " + rest);
        return;
      }
      if (choice >= 9 && table.equals("a")) {
        client
            .session
            .query(String.class, "SELECT DISTINCT _part FROM a" + where)
            .forEach(name -> client.updated.add(PartName.parse(name)));
      }
      String verb =
          choice < 9
              ? pick("DELETE FROM $", "ALTER TABLE $ DELETE")
              : pick("UPDATE $ SET v = v + 1", "ALTER TABLE $ UPDATE v = v + 1");
      assertThat(sql(client, verb.replace("$", table) + where)).isEqualTo(keys.size());
    }

    void publish(Client client) {
      client.written.forEach(key -> committed.compute(key, (any, old) -> client.rows.get(key)));
      fed += client.fed;
      for (Client other : open) {
        client.written.stream()
            .filter(key -> key.k() % EXPIRED != 0)
            .forEach(other.writtenByOthers::add);
        other.disturbed.addAll(client.changed);
        for (Key key : client.written) {
          other.threats.add(
              other.rows.containsKey(key) ? Outcome.NO_NON_REPEATABLE_READ : Outcome.NO_PHANTOM);
        }
        if (client.written.stream().map(Key::table).distinct().count() > 1) {
          other.threats.add(Outcome.NO_READ_SKEW);
        }
      }
    }
  }

  record Row(int k, int v) {}
}
