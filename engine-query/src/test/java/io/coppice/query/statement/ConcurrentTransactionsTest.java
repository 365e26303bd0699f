package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Lookups;
import io.coppice.engine.Transaction;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.statement.TableName;
import io.coppice.query.Session;
import io.coppice.query.fixture.Tenants;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Transfers between two tables balance for every reader and in every backup, beside inserts and
 * background merges.
 */
class ConcurrentTransactionsTest {
  private static final int WRITERS = 3;
  private static final int TRANSFERS = 12;
  private static final int ACCOUNTS = 4;

  /**
   * Each transfer takes 1 from table a, adds 1 to table b, and inserts a receipt, which the view
   * counts.
   */
  private static final String TOTALS =
      "SELECT arrayJoin([(SELECT -sum(v) FROM $.a), (SELECT sum(v) FROM $.b), (SELECT sum(receipt) FROM $.a), (SELECT sum(n) FROM $.receipts)])";

  private interface Work {
    void run(Session session, int round) throws IOException;
  }

  private final Engine engine =
      Engine.open(
          EngineConfig.on(new SimDisk(Seeds.seed())).withThreads(2).withBackgroundThreads(2));
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile boolean done;

  @AfterEach
  void close() throws InterruptedException {
    done = true;
    threads.shutdownNow();
    assertThat(threads.awaitTermination(5, TimeUnit.MINUTES)).isTrue();
    engine.close();
  }

  /** The load waited for the transaction's lock, and a default under that lock for the load. */
  @Test
  void aDefaultLoadsADictionaryWhileAnotherLoadWaitsForItsTable() throws IOException {
    Session main = new Session(engine);
    main.update("CREATE TABLE t ORDER BY k AS SELECT toUInt64(1) AS k");
    main.update(
        "CREATE DICTIONARY x (k UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 't')) LAYOUT(DIRECT())");
    Lookups lookups = engine.objects().lookups();
    List<Integer> counts = new ArrayList<>();
    try (Transaction open = engine.begin();
        EngineSnapshot waiting =
            open.write(
                all ->
                    all.snapshot(
                        table -> {
                          counts.add(
                              CompletableFuture.supplyAsync(
                                      () -> open.objects().lookup("x", false).rows().count(),
                                      threads)
                                  .orTimeout(1, TimeUnit.MINUTES)
                                  .join());
                          return Optional.empty();
                        }))) {
      TableVersion dictionary = open.catalog().require(TableName.of("default", "x"));
      counts.add(lookups.rows(dictionary, waiting).count());
    }
    assertThat(counts).containsExactly(1, 1);
  }

  /** A Join table's added column reads another table while it loads. */
  @Test
  void aDefaultLoadsAJoinTableWhileAnotherLoadWaitsForItsTable() throws IOException {
    Session main = new Session(engine);
    main.update("CREATE TABLE i ENGINE = Join(ANY, LEFT, k) AS SELECT 1 AS k, 2 AS v");
    main.update("CREATE TABLE j ENGINE = Join(ANY, LEFT, k) AS SELECT 1 AS k, 2 AS v");
    main.update("ALTER TABLE j ADD COLUMN w UInt8 DEFAULT joinGet('i', 'v', k)");
    main.update("INSERT INTO i VALUES (2, 3)");
    List<Integer> counts = new ArrayList<>();
    try (Transaction open = engine.begin();
        EngineSnapshot waiting =
            open.write(
                all ->
                    all.snapshot(
                        table -> {
                          if (table.name().table().equals("i")) {
                            counts.add(
                                CompletableFuture.supplyAsync(
                                        () -> open.objects().lookup("i", true).rows().count(),
                                        threads)
                                    .orTimeout(1, TimeUnit.MINUTES)
                                    .join());
                          }
                          return Optional.empty();
                        }))) {
      TableVersion join = open.catalog().require(TableName.of("default", "j"));
      counts.add(engine.objects().lookups().rows(join, waiting).count());
    }
    assertThat(counts).containsExactly(2, 1);
  }

  @Test
  void aLoadedJoinTableShowsOthersNoUncommittedRow() {
    try (Tenants db = new Tenants(0)) {
      db.admin(
          "CREATE DICTIONARY x (k UInt64, tenant String) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' TABLE 't')) LAYOUT(DIRECT())");
      db.admin("CREATE TABLE j ENGINE = Join(ANY, LEFT, k) AS SELECT 9 AS k, 2 AS v");
      db.admin("ALTER TABLE j ADD COLUMN w String DEFAULT dictGet('x', 'tenant', k)");
      String read = "SELECT joinGet('j', 'w', 9)";
      Session writer = db.adminSession();
      assertThat(db.run(writer, "BEGIN; INSERT INTO d.t VALUES (9, 'own'); " + read))
          .isEqualTo("own");
      assertThat(db.admin(read)).isEmpty();
      assertThat(db.run(writer, read)).isEqualTo("own");
    }
  }

  @Test
  void constantsLookUpItsOwnRowsAndTheStatusHidesThem() {
    try (Tenants db = new Tenants(0)) {
      db.admin(
          "CREATE DICTIONARY x (k UInt64, v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY 'SELECT k, toUInt8(tenant) AS v FROM d.t WHERE k > 3')) LAYOUT(DIRECT())");
      db.admin("CREATE TABLE copy (v UInt8) ORDER BY v");
      Session writer = db.adminSession();
      db.run(writer, "BEGIN; INSERT INTO d.t VALUES (9, '7')");
      db.run(writer, "INSERT INTO copy VALUES (dictGet('x', 'v', 9))");
      assertThat(db.admin("SELECT element_count FROM system.dictionaries")).isEqualTo("0");
      for (String read :
          List.of(
              "SELECT sum(v) FROM copy",
              "SELECT * FROM values(dictGet('x', 'v', 9))",
              "SELECT count() FROM numbers(dictGet('x', 'v', 9))")) {
        assertThat(db.run(writer, read)).as(read).isEqualTo("7");
        assertThat(db.admin(read)).as(read).isEqualTo("0");
      }
      db.fails(
          ErrorCode.CANNOT_PARSE_TEXT,
          writer,
          "INSERT INTO d.t VALUES (10, 'secret'); SELECT * FROM x");
      assertThat(db.admin("SELECT last_exception FROM system.dictionaries"))
          .doesNotContain("secret");
    }
  }

  @Test
  void aPartitionIsLookedUpInTheSnapshot() {
    for (String change :
        List.of(
            "ALTER TABLE d.t DROP PARTITION tuple(joinGet('j', 's', 1))",
            "ALTER TABLE d.t DROP PARTITION tuple(lower(dictGet(x, 's', 1)))",
            "SET session_timezone = 'Asia/Tokyo'; DELETE FROM d.t IN PARTITION tuple(dictGet('x', 's', 1)) WHERE 1",
            "SET standard_sql = 1; DELETE FROM d.t IN PARTITION tuple(dictGet('x', 's', 1)) WHERE k > 0")) {
      try (Tenants db = new Tenants(0)) {
        db.admin("CREATE TABLE j ENGINE = Join(ANY, LEFT, k) AS SELECT 1 AS k, 'a' AS s");
        db.admin(
            "CREATE DICTIONARY x (k UInt64, s String) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'j')) LAYOUT(DIRECT())");
        Session writer = db.adminSession();
        db.run(writer, "BEGIN");
        db.admin("TRUNCATE j; INSERT INTO j VALUES (1, 'b')");
        db.run(writer, change + "; COMMIT");
        assertThat(db.admin("SELECT k FROM d.t ORDER BY k")).as(change).isEqualTo("2\n3");
      }
    }
  }

  @Test
  void aPartitionIsLookedUpOnceOutsideATransaction() {
    for (String value :
        List.of("joinGet('j', 's', 1)", "arrayMap(i -> dictGet(x, 's', i), [1])[1]")) {
      try (Tenants db = new Tenants(0)) {
        db.admin("CREATE TABLE j ENGINE = Join(ANY, LEFT, k) AS SELECT 1 AS k, 'a' AS s");
        db.admin(
            "CREATE DICTIONARY x (k UInt64, s String) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'j')) LAYOUT(DIRECT())");
        db.admin("SYSTEM STOP MERGES d.t");
        db.adminFails(
            ErrorCode.ABORTED, "ALTER TABLE d.t DELETE IN PARTITION tuple(" + value + ") WHERE 1");
        db.admin("TRUNCATE j; INSERT INTO j VALUES (1, 'b'); SYSTEM START MERGES d.t");
        db.admin("ALTER TABLE d.t DELETE WHERE k = 3");
        assertThat(db.admin("SELECT k FROM d.t")).as(value).isEqualTo("2");
      }
    }
  }

  @Test
  @Tag("extended")
  void totalsAlwaysBalance() throws Exception {
    engine
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(
                Destinations.NONE.withDisk("backups", new SimDisk(1))));
    Session main = new Session(engine);
    main.update("CREATE DATABASE bank");
    for (String table : List.of("bank.a", "bank.b")) {
      main.update(
          "CREATE TABLE "
              + table
              + " (k Int32, v Int64, receipt Int64) PARTITION BY k % 2 ORDER BY k SETTINGS old_parts_lifetime = 0, min_age_to_force_merge_seconds = 1");
      main.update("INSERT INTO " + table + " (k) SELECT number FROM numbers(" + ACCOUNTS + ")");
    }
    main.update(
        "CREATE MATERIALIZED VIEW bank.receipts ENGINE = SummingMergeTree ORDER BY k AS SELECT k, receipt AS n FROM bank.a");
    List<Future<?>> writers = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      Random random = new Random(Seeds.seed() + i);
      writers.add(start(TRANSFERS, (session, round) -> transfer(session, random)));
    }
    writers.add(
        start(
            60,
            (session, round) ->
                session.update(
                    "INSERT INTO bank."
                        + (round % 2 == 0 ? "a" : "b")
                        + " (k) VALUES (100), (101)")));
    List<Future<?>> readers =
        List.of(
            start(500, ConcurrentTransactionsTest::read),
            start(20, ConcurrentTransactionsTest::restore));
    for (Future<?> writer : writers) {
      writer.get();
    }
    done = true;
    for (Future<?> reader : readers) {
      reader.get();
    }
    assertThat(total(main, "bank")).isEqualTo(WRITERS * TRANSFERS);
    assertThat(main.query(Integer.class, "SELECT count() FROM merge('bank', '^[ab]$')"))
        .containsExactly(2 * ACCOUNTS + WRITERS * TRANSFERS + 120);
    assertThat(engine.table("bank.a").storage().state().resources().versions().pinned()).isEmpty();
  }

  private Future<?> start(int rounds, Work work) {
    return threads.submit(
        () -> {
          Session session = new Session(engine);
          for (int round = 0; round == 0 || (round < rounds && !done); round++) {
            work.run(session, round);
          }
          return null;
        });
  }

  private static void transfer(Session session, Random random) throws IOException {
    while (true) {
      try (Transaction transaction = session.begin()) {
        session.update("UPDATE bank.a SET v = v - 1 WHERE k = ?", random.nextInt(ACCOUNTS));
        int to = random.nextInt(ACCOUNTS);
        long before = session.query(Long.class, "SELECT v FROM bank.b WHERE k = ?", to).get(0);
        session.update("DELETE FROM bank.b WHERE k = ?", to);
        session.update("INSERT INTO bank.b VALUES (?, ?, 0)", to, before + 1);
        session.update("INSERT INTO bank.a VALUES (?, 0, 1)", ACCOUNTS + to);
        transaction.commit();
        return;
      } catch (EngineException e) {
        if (e.code() != ErrorCode.SERIALIZATION_ERROR) {
          throw e;
        }
      }
    }
  }

  private static void read(Session session, int round) throws IOException {
    long before = total(session, "bank");
    session.update("BEGIN");
    assertThat(total(session, "bank"))
        .isGreaterThanOrEqualTo(before)
        .isEqualTo(total(session, "bank"));
    session.update(round % 2 == 0 ? "COMMIT" : "ROLLBACK");
  }

  private static void restore(Session session, int round) throws IOException {
    String place = "Disk('backups', 'b" + round + "')";
    session.execute("BACKUP DATABASE bank TO " + place).close();
    session.execute("RESTORE DATABASE bank AS restored FROM " + place).close();
    total(session, "restored");
    session.update("DROP DATABASE restored SYNC");
  }

  private static long total(Session session, String database) throws IOException {
    List<Long> totals = session.query(Long.class, TOTALS.replace("$", database));
    assertThat(totals).as(database).containsOnly(totals.get(0));
    return totals.get(0);
  }
}
