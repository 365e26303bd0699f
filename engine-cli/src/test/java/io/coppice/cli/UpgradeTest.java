package io.coppice.cli;

import static io.coppice.cli.ServerProcess.eventually;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.fixtures.peer.MinioPeer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Follows the runbook's upgrade from each recorded release: three keepers, and the shards of the
 * servers a and b, and of c. The seed chooses the order of the six processes. Clients insert all
 * the time, and repeat some inserts on a server that may be of the other release. From ba281d02 on,
 * producers also fill a Replicated database whose tables are shared in MinIO.
 */
@Tag("peer")
@Timeout(1200)
class UpgradeTest {
  private static final int KEEPERS = 3;
  private static final int ROWS = 4;
  private static final int PLAIN_CLIENTS = 3;
  private static final int INSERTS_AFTER_A_STEP = 4;
  private static final Duration PAUSE = Duration.ofMillis(250);

  /** Whether r and p have pending mutations, p has patches, and both have detached parts. */
  private static final String UNFINISHED_WORK =
      """
      SELECT (SELECT count() > 0 FROM system.mutations WHERE table = 'r' AND NOT is_done),
        (SELECT count() > 0 FROM system.mutations WHERE table = 'p' AND NOT is_done),
        (SELECT count() > 0 FROM system.parts WHERE active AND name LIKE 'patch-%'),
        (SELECT uniqExact(table) = 2 FROM system.detached_parts)
      """;

  /** Inserts of three keys whose retries every release from c3a5bef4 on knows. */
  private static final List<String> LOG_FORMS =
      List.of(
          "log VALUES (%s, 0, ''), (%s, 0, ''), (%s, 0, '')",
          "log (note, k) VALUES ('', %s), ('', %s), ('', %s)",
          "log FORMAT JSONEachRow {\"k\":%s,\"at\":1} {\"k\":%s,\"at\":1} {\"k\":%s,\"at\":1}",
          "log (k) SETTINGS insert_deduplication_token = '%s' VALUES (%<s), (%s), (%s)",
          "log (k) SETTINGS async_insert = 1, async_insert_deduplicate = 1 VALUES (%s), (%s), (%s)",
          "entry (k) VALUES (%s), (%s), (%s)",
          "logs (k) VALUES (%s), (%s), (%s)",
          "logs (k) SETTINGS insert_deduplication_token = 'split %s' VALUES (%<s), (%s), (%s)",
          "logs SETTINGS distributed_foreground_insert = 1 VALUES (%s, 0, ''), (%s, 0, ''), (%s, 0, '')",
          "logs SETTINGS distributed_foreground_insert = 1 FORMAT JSONEachRow {\"k\":%s,\"at\":1} {\"k\":%s,\"at\":1} {\"k\":%s,\"at\":1}");

  @TempDir Path directory;
  private final List<String> logs = new ArrayList<>();
  private final List<Integer> keeperPorts = FreePorts.next(2 * KEEPERS);
  private final Map<Integer, Process> keepers = new HashMap<>();
  private final List<ServerProcess> servers = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Client> clients = new ArrayList<>();
  private volatile boolean inserting = true;
  private final List<Integer> absentPorts = Stream.generate(FreePorts::next).limit(20).toList();
  private MinioPeer minio;

  @AfterEach
  void killAll() throws InterruptedException {
    inserting = false;
    threads.shutdownNow();
    for (ServerProcess server : servers) {
      server.kill();
    }
    for (Process keeper : keepers.values()) {
      keeper.destroyForcibly().waitFor();
    }
    if (minio != null) {
      minio.close();
    }
  }

  private void startKeeper(int id, UnaryOperator<ProcessBuilder> release) throws IOException {
    keepers.put(
        id,
        release
            .apply(
                KeeperCommands.onLoopback(directory, id - 1, keeperPorts, "snapshot_distance=300"))
            .start());
  }

  private String requireServing(int id) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), keeperPorts.get(id - 1))) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write("srvr".getBytes(US_ASCII));
      String state = new String(socket.getInputStream().readAllBytes(), US_ASCII);
      if (!state.contains("Mode: ")) {
        throw new IOException("keeper " + id + ": " + state);
      }
      return state;
    }
  }

  private String yaml(ServerProcess server) {
    String storage =
        minio == null
            ? ""
            : "storage_configuration: {disks: {s3: {type: s3, endpoint: '%s', access_key_id: %s, secret_access_key: %s}}}\n"
                .formatted(minio.url(server.name + "/"), MinioPeer.KEY, MinioPeer.SECRET);
    return storage
        + """
        zookeeper: {hosts: '127.0.0.1:%s,127.0.0.1:%s,127.0.0.1:%s', session_timeout_ms: 8000}
        interserver_http_port: %s
        distributed_ddl: {host_name: 127.0.0.1}
        macros: {shard: %s, replica: %s}
        remote_servers:
          c:
            shard:
              - {internal_replication: true, replica: [{host: 127.0.0.1, port: %s}, {host: 127.0.0.1, port: %s}]}
              - {internal_replication: true, replica: {host: 127.0.0.1, port: %s}}
          wide: {shard: [%s]}
        """
            .formatted(
                keeperPorts.get(0),
                keeperPorts.get(1),
                keeperPorts.get(2),
                FreePorts.next(),
                server.name.equals("c") ? 2 : 1,
                server.name,
                servers.get(0).tcpPort,
                servers.get(1).tcpPort,
                servers.get(2).tcpPort,
                // So many hosts that entries get summaries. Those without a server are never
                // contacted.
                Stream.concat(servers.stream().map(each -> each.tcpPort), absentPorts.stream())
                    .map("{replica: {host: 127.0.0.1, port: %s}}"::formatted)
                    .collect(Collectors.joining(", ")));
  }

  /**
   * Sends each insert until a server has acknowledged it. It sends all columns, because 60fa973e
   * and later releases give an insert into a Distributed table different ids otherwise.
   */
  private final class Client {
    final AtomicLong acknowledged = new AtomicLong();
    final Future<Long> running;

    Client(int id, String table, List<ServerProcess> targets) {
      this(id, table, targets, false);
    }

    /** A producer begins each insert with the last row of the one before, on the other server. */
    Client(int id, String table, List<ServerProcess> targets, boolean producer) {
      running =
          threads.submit(
              () -> {
                while (inserting) {
                  long first = ROWS * acknowledged.get();
                  long from = producer ? Math.max(0, first - 1) : first;
                  String settings =
                      producer
                          ? " SETTINGS coppice_producer = 'p', coppice_producer_sequence = " + from
                          : "";
                  String insert =
                      LongStream.range(from, first + ROWS)
                          .mapToObj(row -> "(%s, %s, 0)".formatted(id, row))
                          .collect(
                              Collectors.joining(
                                  ", ", "INSERT INTO " + table + settings + " VALUES ", ""));
                  int server = id + (producer ? (int) acknowledged.get() : 0);
                  send(insert, targets, server);
                  if (acknowledged.incrementAndGet() % 3 == 0) {
                    send(insert, targets, server + 1);
                  }
                  TimeSource.system().pause(PAUSE);
                }
                return ROWS * acknowledged.get();
              });
    }

    private void send(String insert, List<ServerProcess> targets, int first) throws Exception {
      AtomicLong turn = new AtomicLong(first);
      eventually(() -> targets.get((int) (turn.getAndIncrement() % targets.size())).sql(insert));
    }

    void awaitMore() throws Exception {
      long wanted = acknowledged.get() + INSERTS_AFTER_A_STEP;
      while (acknowledged.get() < wanted) {
        if (running.isDone()) {
          throw new AssertionError("a client has stopped after " + running.get() + " rows");
        }
        TimeSource.system().pause(Duration.ofMillis(20));
      }
    }
  }

  private void sync(ServerProcess server) throws Exception {
    for (String table : List.of("t", "copy")) {
      eventually(() -> server.sql("SYSTEM SYNC REPLICA " + table));
    }
  }

  /** The last release, and an earlier one that the seed chooses; all in the full check. */
  static Stream<Release> releases() {
    List<Release> earlier = new ArrayList<>(List.of(Release.values()));
    earlier.remove(Release.LAST);
    Collections.rotate(earlier, new SplittableRandom(Seeds.seed()).nextInt(earlier.size()));
    return Stream.concat(
        earlier.stream().limit(Seeds.count(1, earlier.size())), Stream.of(Release.LAST));
  }

  @ParameterizedTest
  @MethodSource("releases")
  void eachAcknowledgedRowIsThereOnceAfterAllProcessesAreUpgraded(Release release)
      throws Exception {
    release.build();
    minio = release == Release.R60FA973E ? null : MinioPeer.start(directory);
    Stream.of("a", "b", "c").forEach(name -> servers.add(new ServerProcess(directory, name)));
    try {
      upgrade(release);
    } catch (Exception | AssertionError e) {
      for (String name : List.of("keeper0", "keeper1", "keeper2", "a", "b", "c")) {
        Path log = directory.resolve(name + ".log");
        List<String> lines = Files.exists(log) ? Files.readAllLines(log) : List.of();
        lines.stream()
            .skip(Math.max(0, lines.size() - 15))
            .forEach(line -> System.out.println(name + ": " + line));
      }
      throw e;
    }
  }

  /**
   * One producer inserts into a shared table with a view, and one into a Null table with a view.
   */
  private void startProducers() throws IOException {
    List<ServerProcess> shard = servers.subList(0, 2);
    for (ServerProcess server : shard) {
      server.sql("CREATE DATABASE r ENGINE = Replicated('/r', '{shard}', '{replica}')");
    }
    String columns = " (client UInt8, k UInt64, v UInt8) ENGINE = ";
    String shared = "ReplicatedMergeTree ORDER BY k SETTINGS disk = 's3', shared_storage = 1";
    for (String statement :
        List.of(
            "CREATE TABLE r.stored" + columns + shared,
            "CREATE TABLE r.front" + columns + "Null",
            "CREATE TABLE r.of_stored" + columns + "ReplicatedMergeTree ORDER BY k",
            "CREATE TABLE r.of_front" + columns + shared,
            "CREATE MATERIALIZED VIEW r.one TO r.of_stored AS SELECT * FROM r.stored",
            "CREATE MATERIALIZED VIEW r.two TO r.of_front AS SELECT * FROM r.front")) {
      shard.get(0).sql(statement);
    }
    clients.add(new Client(PLAIN_CLIENTS, "r.stored", shard, true));
    clients.add(new Client(PLAIN_CLIENTS + 1, "r.front", shard, true));
  }

  /** The release c3a5bef4 is the last that gives inserts other ids. */
  static Stream<Release> releasesOfRetries() {
    return Stream.of(Release.C3A5BEF4, Release.LAST);
  }

  @ParameterizedTest
  @MethodSource("releasesOfRetries")
  void aRetryOfEachFormCountsOnceWhicheverReleasesTakeIt(Release release) throws Exception {
    release.build();
    Stream.of("a", "b", "c").forEach(name -> servers.add(new ServerProcess(directory, name)));
    startAll(release);
    createLogs();
    sendLogs(0);
    List<ServerProcess> order = new ArrayList<>(servers);
    Collections.shuffle(order, new Random(new SplittableRandom(Seeds.seed()).nextLong()));
    for (ServerProcess server : order) {
      server.stop();
      server.start(yaml(server));
      sendLogs(0);
      sendLogs(1);
    }
    for (String insert : logs) {
      eventually(() -> servers.get(0).sql(insert));
    }
    checkLogs();
  }

  /** Tables with partitions, a default from the clock, and cascaded views. */
  private void createLogs() throws IOException {
    String table =
        "CREATE TABLE %s ON CLUSTER c (k UInt64, at DateTime64(6) DEFAULT now64(6), note String) ENGINE = ";
    String view = "CREATE MATERIALIZED VIEW to_%s ON CLUSTER c TO %<s AS SELECT * FROM %s";
    for (String statement :
        List.of(
            table.formatted("log") + "ReplicatedMergeTree PARTITION BY k % 3 ORDER BY k",
            table.formatted("parted") + "ReplicatedMergeTree PARTITION BY k % 3 ORDER BY k",
            table.formatted("whole") + "ReplicatedMergeTree ORDER BY k",
            table.formatted("cascaded") + "ReplicatedMergeTree ORDER BY k",
            table.formatted("logs") + "Distributed(c, default, log, k)",
            table.formatted("entry") + "Null",
            view.formatted("parted", "log"),
            view.formatted("whole", "log"),
            view.formatted("cascaded", "parted"),
            view.formatted("log", "entry"))) {
      servers.get(0).sql(statement);
    }
  }

  /** Sends new rows in each form to one replica, and then to the other. */
  private void sendLogs(int first) throws Exception {
    for (String form : LOG_FORMS) {
      long k = 3L * logs.size();
      String insert = "INSERT INTO " + form.formatted(k + 2, k, k + 1);
      logs.add(insert);
      eventually(() -> servers.get(first).sql(insert));
      eventually(() -> servers.get(1 - first).sql(insert));
    }
  }

  private void checkLogs() throws Exception {
    for (ServerProcess server : servers) {
      eventually(() -> server.sql("SYSTEM FLUSH DISTRIBUTED logs"));
    }
    for (String table : List.of("log", "parted", "whole", "cascaded")) {
      eventually(() -> servers.get(0).sql("SYSTEM SYNC REPLICA " + table));
      assertThat(
              servers
                  .get(0)
                  .sql("SELECT count(), uniqExact(k) FROM cluster(c, default." + table + ")"))
          .as(table)
          .isEqualTo("%s\t%<s".formatted(3 * logs.size()));
    }
  }

  private void checkProducers() throws Exception {
    long stored = clients.get(PLAIN_CLIENTS).running.get();
    long front = clients.get(PLAIN_CLIENTS + 1).running.get();
    for (ServerProcess server : servers.subList(0, 2)) {
      for (Map.Entry<String, Long> table :
          Map.of("r.stored", stored, "r.of_stored", stored, "r.of_front", front).entrySet()) {
        eventually(() -> server.sql("SYSTEM SYNC REPLICA " + table.getKey()));
        assertThat(server.sql("SELECT count(), uniqExact(k), max(k) + 1 FROM " + table.getKey()))
            .as("%s on %s", table.getKey(), server.name)
            .isEqualTo("%s\t%<s\t%<s".formatted(table.getValue()));
      }
      assertThat(
              server.sql(
                  "SELECT table, state, next_sequence FROM system.coppice_producers ORDER BY"
                      + " table"))
          .isEqualTo("front\tknown\t%s\nstored\tknown\t%s".formatted(front, stored));
    }
  }

  private void startAll(Release release) throws Exception {
    for (int id = 1; id <= KEEPERS; id++) {
      startKeeper(id, release::of);
    }
    eventually(() -> requireServing(1));
    for (ServerProcess server : servers) {
      server.start(yaml(server), release::of);
    }
  }

  /** Upgrades the keeper with a number, or the server with a name. */
  private void replace(String process) throws Exception {
    System.out.println("seed " + Seeds.seed() + ": upgrading " + process);
    if (Character.isDigit(process.charAt(0))) {
      int id = Integer.parseInt(process);
      keepers.get(id).destroy();
      keepers.get(id).waitFor();
      startKeeper(id, UnaryOperator.identity());
      eventually(() -> requireServing(id));
    } else {
      ServerProcess server = servers.get(process.charAt(0) - 'a');
      server.stop();
      server.start(yaml(server));
    }
  }

  /**
   * Each server still has pending mutations, patches and detached parts when it is upgraded. The
   * table r is replicated, and p is plain. Replicas of both releases detach and attach meanwhile.
   */
  @Test
  void unfinishedWorkOfTheLastReleaseIsFinished() throws Exception {
    Release.LAST.build();
    Stream.of("a", "b", "c").forEach(name -> servers.add(new ServerProcess(directory, name)));
    startAll(Release.LAST);
    leaveWorkUnfinished();
    List<String> order = new ArrayList<>(List.of("1", "2", "3", "a", "b", "c"));
    Collections.shuffle(order, new Random(new SplittableRandom(Seeds.seed()).nextLong()));
    boolean mixed = false;
    for (String process : order) {
      if (Character.isDigit(process.charAt(0))) {
        replace(process);
        continue;
      }
      int index = process.charAt(0) - 'a';
      ServerProcess server = servers.get(index);
      assertThat(server.sql(UNFINISHED_WORK)).as("the work on %s", process).isEqualTo("1\t1\t1\t1");
      replace(process);
      eventually(() -> server.sql("SYSTEM SYNC REPLICA r"));
      if (index < 2 && !mixed) {
        mixed = true;
        ServerProcess old = servers.get(1 - index);
        attachOnBoth(server, old, 0);
        attachOnBoth(old, server, 1);
        server.sql("ALTER TABLE r DETACH PARTITION 3 SETTINGS alter_sync = 2");
        attachOnBoth(old, server, 3);
        server.sql("ALTER TABLE r DETACH PARTITION 4 SETTINGS alter_sync = 2");
      }
    }
    for (ServerProcess server : servers) {
      eventually(() -> server.sql("SYSTEM SYNC REPLICA r"));
      server.sql("ALTER TABLE r ATTACH PARTITION ALL");
      server.sql("ALTER TABLE p ATTACH PARTITION ALL");
    }
    for (ServerProcess server : servers) {
      server.sql("SYSTEM SYNC REPLICA r");
      server.sql("ALTER TABLE p DELETE WHERE 0 SETTINGS mutations_sync = 1");
      assertThat(server.sql("SELECT k, v, x FROM r ORDER BY k"))
          .as("r on %s", server.name)
          .isEqualTo(finishedRows(k -> k + 1));
      assertThat(server.sql("SELECT k, v, x FROM p ORDER BY k"))
          .as("p on %s", server.name)
          .isEqualTo(finishedRows(k -> 2 * k + 1));
      assertThat(server.sql("SELECT count() FROM system.mutations WHERE NOT is_done"))
          .isEqualTo("0");
      assertThat(server.sql("SELECT sum(lost_part_count) FROM system.replicas")).isEqualTo("0");
    }
  }

  /** The partitions 0 to 2 are detached before a rename, so they miss the later mutations. */
  private void leaveWorkUnfinished() throws Exception {
    String table =
        "CREATE TABLE %s ON CLUSTER c (k UInt64, v UInt64, w UInt64) ENGINE = %s PARTITION BY k %% 6 ORDER BY k";
    servers.get(0).sql(table.formatted("r", "ReplicatedMergeTree"));
    servers
        .get(0)
        .sql(
            table.formatted("p", "MergeTree")
                + " SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1");
    List<ServerProcess> shards = List.of(servers.get(0), servers.get(2));
    Map<String, List<ServerProcess>> writers = Map.of("r", shards, "p", servers);
    for (String name : List.of("r", "p")) {
      for (ServerProcess server : writers.get(name)) {
        server.sql("INSERT INTO " + name + " SELECT number, number, 100 * number FROM numbers(24)");
        servers.get(1).sql("SYSTEM SYNC REPLICA r");
        for (int partition = 0; partition < 3; partition++) {
          server.sql(
              "ALTER TABLE %s DETACH PARTITION %s SETTINGS alter_sync = 2"
                  .formatted(name, partition));
        }
        server.sql("ALTER TABLE " + name + " RENAME COLUMN w TO x SETTINGS alter_sync = 2");
      }
    }
    for (ServerProcess server : servers) {
      server.sql("SYSTEM STOP MERGES");
      server.sql("UPDATE p SET v = 2 * v WHERE 1");
    }
    for (String name : List.of("r", "p")) {
      for (ServerProcess server : writers.get(name)) {
        server.sql("ALTER TABLE " + name + " UPDATE v = v + 1 WHERE 1 SETTINGS mutations_sync = 0");
        server.sql("ALTER TABLE " + name + " DELETE WHERE k IN (0, 4) SETTINGS mutations_sync = 0");
      }
    }
    servers.get(1).sql("SYSTEM SYNC REPLICA r PULL");
  }

  /** The second ATTACH must add no rows. */
  private static void attachOnBoth(ServerProcess first, ServerProcess second, int partition)
      throws Exception {
    for (ServerProcess server : List.of(first, second)) {
      eventually(() -> server.sql("SYSTEM SYNC REPLICA r LIGHTWEIGHT"));
      server.sql("ALTER TABLE r ATTACH PARTITION " + partition);
      assertThat(server.sql("SELECT count() FROM r WHERE k % 6 = " + partition))
          .as("partition %s on %s", partition, server.name)
          .isEqualTo("4");
    }
  }

  private static String finishedRows(LongUnaryOperator updated) {
    return LongStream.range(0, 24)
        .filter(k -> k != 4)
        .mapToObj(k -> "%s\t%s\t%s".formatted(k, k % 6 < 3 ? k : updated.applyAsLong(k), 100 * k))
        .collect(Collectors.joining("\n"));
  }

  private void upgrade(Release release) throws Exception {
    startAll(release);
    ServerProcess a = servers.get(0);
    String columns = "(client UInt8, k UInt64, v UInt8) ENGINE = ReplicatedMergeTree ORDER BY k";
    a.sql("CREATE TABLE t ON CLUSTER c " + columns);
    a.sql("CREATE TABLE copy ON CLUSTER c " + columns);
    a.sql("CREATE MATERIALIZED VIEW copying ON CLUSTER c TO copy AS SELECT client, k FROM t");
    a.sql("CREATE TABLE every ON CLUSTER c AS t ENGINE = Distributed(c, default, t, k)");
    a.sql("INSERT INTO t VALUES (9, 0, 0)");
    a.sql("CREATE TABLE steps ON CLUSTER c ENGINE = MergeTree ORDER BY () AS SELECT 0 AS n");
    clients.add(new Client(0, "t", servers.subList(0, 2)));
    clients.add(new Client(1, "t", servers.subList(0, 2)));
    clients.add(new Client(2, "every", servers));

    if (minio != null) {
      startProducers();
    }
    SplittableRandom random = new SplittableRandom(Seeds.seed());
    List<String> left = new ArrayList<>(List.of("1", "2", "3", "a", "b", "c"));
    int steps = left.size();

    while (!left.isEmpty()) {
      String next = left.remove(random.nextInt(left.size()));
      replace(next);
      for (ServerProcess server : servers) {
        sync(server);
      }
      for (Client client : clients) {
        client.awaitMore();
      }

      servers
          .get(random.nextInt(servers.size()))
          .sql("ALTER TABLE t ON CLUSTER c UPDATE v = v + 1 WHERE client = 9");
      servers
          .get(random.nextInt(servers.size()))
          .sql(
              "ALTER TABLE steps ON CLUSTER wide UPDATE n = n + 1 WHERE 1 SETTINGS mutations_sync ="
                  + " 1, distributed_ddl_output_mode = 'throw_only_active'");
    }

    inserting = false;
    if (minio != null) {
      checkProducers();
    }

    StringBuilder expected = new StringBuilder();
    for (int id = 0; id < PLAIN_CLIENTS; id++) {
      long rows = clients.get(id).running.get();
      expected.append("%s\t%s\t%s\t%s\n".formatted(id, rows, rows, rows - 1));
    }
    System.out.print("client, rows, distinct rows, last row:\n" + expected);
    for (ServerProcess server : servers) {
      eventually(() -> server.sql("SYSTEM FLUSH DISTRIBUTED every"));
    }
    for (ServerProcess server : servers) {
      sync(server);
    }
    a.sql("ALTER TABLE t DELETE WHERE 0 SETTINGS mutations_sync = 2");
    for (ServerProcess server : servers.subList(0, 2)) { // each reads its own replica
      for (String table : List.of("t", "copy")) {
        assertThat(
                server.sql(
                    "SELECT client, count(), uniqExact(k), max(k) FROM cluster(c, default.%s) WHERE client < 9 GROUP BY 1 ORDER BY 1"
                        .formatted(table)))
            .as("%s on %s", table, server.name)
            .isEqualTo(expected.toString().strip());
      }
      assertThat(server.sql("SELECT v FROM t WHERE client = 9")).isEqualTo("" + steps);
    }
    assertThat(a.sql("SELECT sum(lost_part_count) FROM clusterAllReplicas(c, system.replicas)"))
        .isEqualTo("0");
    assertThat(a.sql("SELECT groupArray(n) FROM clusterAllReplicas(c, default.steps)"))
        .isEqualTo("[%1$s,%1$s,%1$s]".formatted(steps));
    assertThat(keepers.values()).as("no digest has differed").allMatch(Process::isAlive);
  }
}
