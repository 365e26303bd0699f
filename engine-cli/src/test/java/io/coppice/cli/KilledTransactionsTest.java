package io.coppice.cli;

import static io.coppice.cli.ServerProcess.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.keeper.Keeper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three server processes take transactions on two replicated tables and a view, and are killed. Now
 * and then one loses its disk, or stops fetching. {@code -Dcoppice.minutes} makes it longer.
 */
@Tag("slow")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class KilledTransactionsTest {
  private static final int MIN_KILLS = 4;
  private static final Pattern CODE = Pattern.compile("Code: (\\d+)");
  private static final List<String> TABLES = List.of("debits", "credits", "totals");

  /** The number of transactions that each table has, and the sum of their ids. */
  private static final String BALANCES =
      """
      SELECT intDiv(count(), 2), intDiv(sum(id), 2) FROM debits
      UNION ALL SELECT count(), sum(id) FROM credits
      UNION ALL SELECT intDiv(sum(n), 2), intDiv(sum(id), 2) FROM totals""";

  private final Random random = new Random(Seeds.seed());
  private final List<ServerProcess> servers = new ArrayList<>();
  private final List<ReadWriteLock> taking =
      Stream.<ReadWriteLock>generate(ReentrantReadWriteLock::new).limit(3).toList();
  private final ExecutorService clients = Executors.newCachedThreadPool();
  private final AtomicInteger transactions = new AtomicInteger();
  private final AtomicInteger sessions = new AtomicInteger();
  private final AtomicInteger answered = new AtomicInteger();
  private final AtomicInteger refused = new AtomicInteger();
  private volatile boolean running = true;
  @TempDir Path directory;
  private Keeper keeper;

  @AfterEach
  void stop() throws Exception {
    running = false;
    clients.shutdownNow();
    for (ServerProcess server : servers) {
      server.kill();
    }
    keeper.close();
  }

  private void start(ServerProcess server) throws Exception {
    server.start(
        """
        zookeeper: {hosts: '127.0.0.1:%s', session_timeout_ms: 8000}
        macros: {replica: %s}
        interserver_http_port: 0
        """
            .formatted(keeper.port(), server.name));
  }

  /** The table credits comes last, after the view. */
  private void createTables(ServerProcess server) throws Exception {
    for (String table : List.of("totals", "debits", "credits")) {
      String engine = table.equals("totals") ? "Summing" : "";
      eventually(
          () ->
              server.sql(
                  """
                  CREATE TABLE IF NOT EXISTS %s (side UInt8, id Int64, n Int64)
                  ENGINE = Replicated%sMergeTree('/%1$s', '{replica}') PARTITION BY side ORDER BY side
                  SETTINGS old_parts_lifetime = 2, cleanup_delay_period = 1, replicated_deduplication_window = 100000"""
                      .formatted(table, engine)));
      if (table.equals("debits")) {
        eventually(
            () ->
                server.sql(
                    "CREATE MATERIALIZED VIEW IF NOT EXISTS v TO totals AS SELECT * FROM debits"));
      }
    }
  }

  /** The insert into credits comes first, and fails on a server that still lacks the view. */
  private String transact(ServerProcess server, int id) throws IOException {
    String session = "session_id=s" + sessions.incrementAndGet();
    server.sql("BEGIN", session);
    session += "&session_check=1";
    server.sql("INSERT INTO credits VALUES (0, %s, 1)".formatted(id), session);
    server.sql("INSERT INTO debits VALUES (0, %s, 1), (1, %1$s, 1)".formatted(id), session);
    return server.sql("COMMIT", session + "&close_session=1");
  }

  private Void write() throws Exception {
    while (running) {
      int id = transactions.incrementAndGet();
      eventually(
          () -> {
            int index = random.nextInt(3);
            Lock shared = taking.get(index).readLock();
            shared.lock();
            try {
              return transact(servers.get(index), id);
            } finally {
              shared.unlock();
            }
          });
      pauseUpTo(200);
    }
    return null;
  }

  private Void read(ServerProcess server) {
    while (running) {
      try {
        List<String> balances = server.sql(BALANCES).lines().toList();
        assertThat(balances).as(server.name).hasSize(3).containsOnly(balances.get(0));
        answered.incrementAndGet();
      } catch (IOException e) {
        // The server is down, lacks a table after the loss of its disk, or catches up.
        Matcher code = CODE.matcher(String.valueOf(e.getMessage()));
        if (code.find()) {
          assertThat(code.group(1)).as(e.getMessage()).isIn("60", "369");
          refused.addAndGet(code.group(1).equals("369") ? 1 : 0);
        }
      }
      pauseUpTo(200);
    }
    return null;
  }

  private void pauseUpTo(int millis) {
    TimeSource.system().pause(Duration.ofMillis(random.nextInt(millis)));
  }

  private void awaitTransactions(List<Future<Void>> tasks) throws Exception {
    int wanted = transactions.get() + 5 + random.nextInt(20);
    while (transactions.get() < wanted) {
      pauseUpTo(100);
      for (Future<Void> task : tasks) {
        if (task.isDone()) {
          task.get();
        }
      }
    }
  }

  @Test
  void tablesThatAreWrittenTogetherAlwaysBalanceOnEveryReplica() throws Exception {
    keeper = Keeper.start(directory.resolve("keeper"));
    for (int i = 0; i < 3; i++) {
      servers.add(new ServerProcess(directory, "r" + i));
      start(servers.get(i));
      createTables(servers.get(i));
    }
    List<Future<Void>> tasks = new ArrayList<>();
    tasks.add(clients.submit(this::write));
    tasks.add(clients.submit(this::write));
    servers.forEach(server -> tasks.add(clients.submit(() -> read(server))));
    long endNanos =
        System.nanoTime() + TimeUnit.MINUTES.toNanos(Integer.getInteger("coppice.minutes", 0));
    int kills = 0;
    for (; kills < MIN_KILLS || System.nanoTime() < endNanos; kills++) {
      ServerProcess victim = servers.get(random.nextInt(3));
      if (kills % MIN_KILLS == 1) {
        victim.sql("SYSTEM STOP FETCHES " + TABLES.get(random.nextInt(3)));
      }
      awaitTransactions(tasks);
      if (kills % MIN_KILLS == 2) {
        replaceDisk(victim);
      } else {
        victim.kill();
        awaitTransactions(tasks);
        start(victim);
      }
    }
    running = false;
    for (Future<Void> task : tasks) {
      task.get();
    }
    long count = transactions.get();
    System.out.printf(
        "%s kills, %s transactions, %s reads, %s refused while a replica caught up%n",
        kills, count, answered.get(), refused.get());
    for (ServerProcess server : servers) {
      sync(server);
      assertThat(server.sql(BALANCES).lines())
          .as(server.name)
          .containsOnly(count + "\t" + count * (count + 1) / 2);
    }
    assertThat(answered.get()).isGreaterThan(kills);
  }

  private static void sync(ServerProcess server) throws Exception {
    for (String table : TABLES) {
      eventually(() -> server.sql("SYSTEM SYNC REPLICA " + table + " LIGHTWEIGHT"));
    }
  }

  /** The victim first ceases to take transactions, so that the others can fetch all its rows. */
  private void replaceDisk(ServerProcess victim) throws Exception {
    Lock exclusive = taking.get(servers.indexOf(victim)).writeLock();
    exclusive.lock();
    try {
      for (ServerProcess other : servers) {
        sync(other);
      }
      victim.kill();
    } finally {
      exclusive.unlock();
    }
    new LocalDisk(directory).deleteRecursively(victim.name);
    start(victim);
    for (String table : TABLES) {
      eventually(
          () ->
              victim.sql(
                  "SYSTEM DROP REPLICA '%s' FROM ZKPATH '/%s'".formatted(victim.name, table)));
    }
    createTables(victim);
  }
}
