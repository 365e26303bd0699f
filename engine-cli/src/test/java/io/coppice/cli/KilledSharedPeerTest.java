package io.coppice.cli;

import static io.coppice.cli.ServerProcess.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.Closing;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.fixtures.peer.MinioPeer;
import io.coppice.fixtures.peer.S3FaultProxy;
import io.coppice.keeper.Keeper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Server processes that share a table in MinIO are killed while clients insert, mutate and read.
 * One loses its disk, and MinIO goes away for a moment. {@code -Dcoppice.minutes} makes it longer.
 */
@Tag("peer")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class KilledSharedPeerTest {
  private static final int MIN_KILLS = 6;
  private static final int INSERTS_OF_CLIENT = 8;
  private static final int ROWS = 300;
  private static final String CREATE =
      """
      CREATE TABLE IF NOT EXISTS t (batch UInt32, k UInt32, s String, note UInt32)
      ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY batch % 2 ORDER BY (batch, k)
      SETTINGS disk = 's3', shared_storage = 1, min_rows_for_wide_part = 2000, min_bytes_for_wide_part = 0,
        old_parts_lifetime = 1, cleanup_delay_period = 1, max_cleanup_delay_period = 1,
        cleanup_delay_period_random_add = 0, shared_storage_sweep_period = 2,
        replicated_deduplication_window = 1000000""";
  private static final String VALUE = "hex(SHA256(toString(batch * 1000 + k)))";

  /** The batches that have each of their rows once, with the right value; 0 for any other. */
  private static final String BATCHES =
      "SELECT if(count() = %s AND uniqExactIf(k, s = %s) = %1$s, batch, 0) FROM %%s GROUP BY batch"
          .formatted(ROWS, VALUE);

  private final Random random = new Random(Seeds.seed());
  private final List<ServerProcess> servers = new ArrayList<>();
  private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
  private final AtomicInteger batches = new AtomicInteger();
  private final ExecutorService clients = Executors.newCachedThreadPool();

  @TempDir Path directory;
  private MinioPeer minio;
  private S3FaultProxy proxy;
  private Keeper keeper;

  @BeforeEach
  void startTheStores() throws IOException {
    minio = MinioPeer.start(directory);
    proxy = minio.proxy();
    keeper = Keeper.start(directory.resolve("keeper"));
  }

  @AfterEach
  void stop() throws Exception {
    clients.shutdownNow();
    for (ServerProcess server : servers) {
      server.kill();
    }
    Closing.all(keeper, proxy, minio);
  }

  private void start(ServerProcess server) throws Exception {
    server.start(
        """
        zookeeper: {hosts: '127.0.0.1:%s', session_timeout_ms: 5000}
        macros: {replica: %s}
        interserver_http_port: 0
        storage_configuration:
          disks:
            s3: {type: s3, endpoint: '%s', access_key_id: %s, secret_access_key: %s}
        """
            .formatted(
                keeper.port(),
                server.name,
                proxy.url(server.name + "/"),
                MinioPeer.KEY,
                MinioPeer.SECRET));
  }

  private ServerProcess add() throws Exception {
    ServerProcess server = new ServerProcess(directory, "r" + servers.size());
    servers.add(server);
    start(server);
    eventually(() -> server.sql(CREATE));
    return server;
  }

  private static String insert(int batch) {
    return "INSERT INTO t SELECT %s AS batch, number AS k, %s, 0 FROM numbers(%s) SETTINGS insert_deduplication_token = 'batch %1$s'"
        .formatted(batch, VALUE, ROWS);
  }

  private void onAny(String statement) throws Exception {
    eventually(() -> servers.get(random.nextInt(3)).sql(statement));
  }

  private static List<Integer> numbers(String lines) {
    return lines.lines().map(Integer::valueOf).toList();
  }

  private List<Integer> withoutServer() {
    Cli.Result result =
        Cli.run(
            "local",
            "--zookeeper=127.0.0.1:" + keeper.port(),
            "--s3-endpoint=" + minio.url(""),
            "--s3-access-key=" + MinioPeer.KEY,
            "--s3-secret-key=" + MinioPeer.SECRET,
            "-q",
            BATCHES.formatted("sharedTable('/t')"));
    assertThat(result.status()).as(result.err()).isZero();
    return numbers(result.text());
  }

  /** What clients do around one kill. Each repeats a statement until it is acknowledged. */
  private List<Future<Integer>> startClients(int round, Semaphore inserted) {
    Callable<Integer> inserting =
        () -> {
          for (int i = 0; i < INSERTS_OF_CLIENT; i++) {
            int batch = batches.incrementAndGet();
            onAny(insert(batch));
            acknowledged.add(batch);
            inserted.release();
          }
          return round;
        };
    Callable<Integer> mutatingAndReading =
        () -> {
          onAny("ALTER TABLE t UPDATE note = %s WHERE k = 1".formatted(round));
          List<Integer> before = List.copyOf(acknowledged);
          assertThat(new HashSet<>(withoutServer())).doesNotContain(0).containsAll(before);
          return round;
        };
    return Stream.of(inserting, inserting, mutatingAndReading).map(clients::submit).toList();
  }

  private void pauseUpTo(int millis) {
    TimeSource.system().pause(Duration.ofMillis(random.nextInt(millis)));
  }

  @Test
  void noAcknowledgedRowIsLostOrDoubled() throws Exception {
    List<ServerProcess> three = List.of(add(), add(), add());
    long endNanos =
        System.nanoTime() + TimeUnit.MINUTES.toNanos(Integer.getInteger("coppice.minutes", 0));
    int kills = 0;
    while (kills < MIN_KILLS || System.nanoTime() < endNanos) {
      Semaphore inserted = new Semaphore(0);
      List<Future<Integer>> running = startClients(kills, inserted);
      assertThat(inserted.tryAcquire(random.nextInt(2 * INSERTS_OF_CLIENT), 5, TimeUnit.MINUTES))
          .isTrue();
      pauseUpTo(200);
      ServerProcess victim = three.get(random.nextInt(3));
      victim.kill();
      boolean diskLost = kills % MIN_KILLS == 2;
      if (diskLost) {
        new LocalDisk(directory).deleteRecursively(victim.name);
      }
      if (kills++ % MIN_KILLS == 4) {
        proxy.fail(S3FaultProxy.Fault.HANG_UP);
      }
      start(victim);
      proxy.fail(S3FaultProxy.Fault.NONE);
      if (diskLost) {
        eventually(() -> victim.sql("SYSTEM DROP REPLICA '" + victim.name + "' FROM ZKPATH '/t'"));
        eventually(() -> victim.sql(CREATE));
      }
      for (Future<Integer> client : running) {
        client.get();
      }
    }
    System.out.printf("%s kills, %s inserts%n", kills, acknowledged.size());

    for (ServerProcess server : three) {
      eventually(() -> server.sql("SYSTEM SYNC REPLICA t"));
      assertThat(numbers(server.sql(BATCHES.formatted("t"))))
          .as(server.name)
          .containsExactlyInAnyOrderElementsOf(acknowledged);
      assertThat(server.sql("CHECK TABLE t SETTINGS check_query_single_value_result = 1"))
          .isEqualTo("1");
    }
    for (ServerProcess server : three) {
      server.kill();
    }
    assertThat(withoutServer()).containsExactlyInAnyOrderElementsOf(acknowledged);
    for (ServerProcess server : three) {
      start(server);
      eventually(() -> server.sql("DROP TABLE IF EXISTS t SYNC"));
    }
    eventually(
        () -> {
          if (!minio.keys("").isEmpty()) {
            throw new IOException("objects stay after DROP: " + minio.keys(""));
          }
          return "";
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"HANG_UP", "SILENCE"})
  @Timeout(120)
  void aServerStopsAndStartsWhileTheStoreIsAway(S3FaultProxy.Fault outage) throws Exception {
    ServerProcess server = add();
    server.sql(insert(1));
    server.sql(insert(3));
    server.sql("SYSTEM STOP MERGES t");
    server.sql("ALTER TABLE t UPDATE note = length(s) WHERE 1 SETTINGS mutations_sync = 0");
    proxy.fail(outage);
    long requests = proxy.requests();
    server.sql("SYSTEM START MERGES t");
    while (proxy.requests() == requests) {
      pauseUpTo(20);
    }
    long began = System.nanoTime();
    assertThat(server.stop()).isEqualTo(143);
    long stopped = System.nanoTime();
    start(server);
    System.out.printf(
        "%s: stopped in %s ms, started in %s ms%n",
        outage, (stopped - began) / 1_000_000, (System.nanoTime() - stopped) / 1_000_000);
    proxy.fail(S3FaultProxy.Fault.NONE);
    eventually(() -> server.sql(insert(2)));
    assertThat(numbers(server.sql(BATCHES.formatted("t")))).containsExactlyInAnyOrder(1, 2, 3);
    assertThat(server.sql("SELECT count() FROM system.detached_parts")).isEqualTo("0");
  }
}
