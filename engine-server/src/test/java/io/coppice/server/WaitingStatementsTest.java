package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.engine.Durability;
import io.coppice.engine.EngineConfig;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Statements that read nothing end by KILL QUERY and by max_execution_time, and what they began
 * comes to its end without them. The clock stands still, so no wait ends by itself.
 */
@Timeout(value = 170, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WaitingStatementsTest {
  private static final String REPLICATED = "ReplicatedMergeTree('/t', '{replica}')";

  /** How a statement is ended. */
  enum End {
    KILL(ErrorCode.QUERY_WAS_CANCELLED, "was killed"),
    TIME(ErrorCode.TIMEOUT_EXCEEDED, "max_execution_time");

    final ErrorCode code;
    final String words;

    End(ErrorCode code, String words) {
      this.code = code;
      this.words = words;
    }
  }

  @TempDir Path directory;
  private final SimTime time = new SimTime(1_800_000_000_000L);
  private final List<CoppiceServer> servers = new ArrayList<>();
  private final CompletableFuture<Void> reached = new CompletableFuture<>();
  private final CompletableFuture<Void> opened = new CompletableFuture<>();
  private volatile String kept = "";
  private EmbeddedZooKeeper zookeeper;

  @BeforeEach
  void begin() {
    zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
  }

  @AfterEach
  void end() {
    opened.complete(null);
    servers.forEach(CoppiceServer::close);
    zookeeper.close();
  }

  private Client start(String name, String engine) throws IOException {
    Disk disk =
        DiskHook.at(
            directory.resolve(name),
            (operation, path) -> {
              if ((operation + " " + path).matches(kept)) {
                reached.complete(null);
                opened.join();
              }
            });
    CoppiceServer server =
        new CoppiceServer(
            ServerConfig.NONE
                .with("path", directory.resolve(name))
                .with("http_port", 0)
                .with("interserver_http_port", 0)
                .with("zookeeper/hosts", zookeeper.settings().hosts())
                .with("macros/replica", name),
            said ->
                EngineConfig.on(disk)
                    .withReplication(said.replication().orElseThrow())
                    .withDurability(Durability.FAST)
                    .withTime(time));
    servers.add(server);
    Client client = new Client(server.addresses().get(0));
    client.sql("CREATE TABLE t (x UInt64, v UInt8) ENGINE = " + engine + " ORDER BY x");
    return client;
  }

  private static CompletableFuture<String> send(Client client, String sql, String... settings) {
    return CompletableFuture.supplyAsync(
        () -> client.sql(sql, "query_id=it&max_execution_time=3", String.join("&", settings)),
        task -> new Thread(task).start());
  }

  private void finish(Client client, End end) {
    if (end == End.KILL) {
      assertThat(client.sql("KILL QUERY WHERE query_id = 'it'")).hasLineCount(1);
    } else {
      time.advance(Duration.ofSeconds(3));
    }
  }

  private static void failed(CompletableFuture<String> statement, ErrorCode code, End end) {
    assertThatThrownBy(statement::join)
        .cause()
        .hasMessageContaining(end.words)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  /** Sends a statement, and ends it when it waits. */
  private void endWaiting(Client client, End end, ErrorCode code, String sql, String... settings) {
    CompletableFuture<String> statement = send(client, sql, settings);
    Shard.eventually(
        () ->
            assertThat(
                    statement.isDone()
                        || Thread.getAllStackTraces().values().stream()
                            .anyMatch(WaitingStatementsTest::asleep))
                .isTrue());
    assertThat(statement).isNotDone();
    finish(client, end);
    failed(statement, code, end);
  }

  private static boolean asleep(StackTraceElement[] stack) {
    return Stream.of(Cancellation.class, SimTime.class)
        .allMatch(
            type ->
                Stream.of(stack)
                    .anyMatch(
                        frame ->
                            frame.getClassName().equals(type.getName())
                                && frame.getMethodName().equals("await")));
  }

  private void until(Client client, String query, String answer) {
    Shard.eventually(
        () -> {
          time.advance(Duration.ofSeconds(1));
          assertThat(client.sql(query).strip()).isEqualTo(answer);
        });
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void anInsertThatWaitsForItsQuorumSaysThatItMayHaveCounted(End end) throws IOException {
    Client a = start("a", REPLICATED);
    Client b = start("b", REPLICATED);
    b.sql("SYSTEM STOP FETCHES t");
    String insert = "INSERT INTO t VALUES (1, 1)";
    endWaiting(a, end, ErrorCode.UNKNOWN_STATUS_OF_INSERT, insert, "insert_quorum=2");
    endWaiting(b, end, end.code, "SYSTEM SYNC REPLICA t");
    b.sql("SYSTEM START FETCHES t");
    a.sql(insert, "insert_quorum=2");
    assertThat(b.sql("SELECT count() FROM t")).isEqualTo("1\n");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void changesThatWaitForAnotherReplicaReachItLater(End end) throws IOException {
    Client a = start("a", REPLICATED);
    Client b = start("b", REPLICATED);
    a.sql("INSERT INTO t VALUES (1, 1)", "insert_quorum=2");
    b.sql("SYSTEM STOP REPLICATION QUEUES t");
    for (String change :
        List.of(
            "OPTIMIZE TABLE t FINAL",
            "ALTER TABLE t UPDATE v = 7 WHERE 1",
            "ALTER TABLE t ADD COLUMN n UInt8 DEFAULT 5")) {
      endWaiting(a, end, end.code, change, "alter_sync=2", "mutations_sync=2");
    }
    b.sql("SYSTEM START REPLICATION QUEUES t");
    until(b, "SELECT * FROM t", "1\t7\t5");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void statementsThatWaitForARunningMutationLeaveItAlone(End end) throws IOException {
    Client a = start("a", "MergeTree");
    a.sql("INSERT INTO t VALUES (1, 1)");
    kept = "create.*tmp_mut.*";
    a.sql("ALTER TABLE t UPDATE v = 2 WHERE 1", "mutations_sync=0");
    reached.join();
    endWaiting(a, end, end.code, "OPTIMIZE TABLE t FINAL");
    endWaiting(a, end, end.code, "ALTER TABLE t UPDATE v = v * 3 WHERE 1", "mutations_sync=1");
    opened.complete(null);
    until(a, "SELECT v FROM t", "6");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void anAsynchronousInsertIsWrittenThoughNobodyWaitsForIt(End end) throws IOException {
    Client a = start("a", "MergeTree");
    endWaiting(
        a,
        end,
        end.code,
        "INSERT INTO t VALUES (1, 1)",
        "async_insert=1&async_insert_use_adaptive_busy_timeout=0&async_insert_busy_timeout_ms=5000");
    until(a, "SELECT count() FROM t", "1");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void aReplicaIsRestoredToTheEndOnceItsPartsAreDetached(End end) throws IOException {
    Client a = start("a", REPLICATED);
    a.sql("INSERT INTO t VALUES (1, 1)");
    a.sql("DETACH TABLE t SYNC");
    try (Ensemble ensemble = zookeeper.connect()) {
      Znodes.each(ensemble.session(), Znodes.deletion(ensemble.session(), List.of("/t")));
    }
    a.sql("ATTACH TABLE t");
    kept = "rename all_0_0_0";
    CompletableFuture<String> statement = send(a, "SYSTEM RESTORE REPLICA t");
    reached.join();
    finish(a, end);
    opened.complete(null);
    assertThat(statement.join()).isEmpty();
    assertThat(a.sql("SELECT count() FROM t")).isEqualTo("1\n");
  }

  private void endAtTheDisk(End end, String operation, String sql) throws IOException {
    Client a = start("a", "MergeTree");
    a.sql("INSERT INTO t SELECT number, 1 FROM numbers(100000)");
    kept = operation;
    CompletableFuture<String> statement = send(a, sql);
    reached.join();
    finish(a, end);
    opened.complete(null);
    failed(statement, end.code, end);
    assertThat(a.sql("SELECT name, rows FROM system.parts")).isEqualTo("all_1_1_0\t100000\n");
    assertThat(a.sql("CHECK TABLE t", "check_query_single_value_result=1")).isEqualTo("1\n");
  }

  @ParameterizedTest
  @EnumSource
  void theMergeOfAnOptimizeEndsWithIt(End end) throws IOException {
    endAtTheDisk(end, "create.*tmp_merge.*", "OPTIMIZE TABLE t FINAL");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void aCheckEndsAmidAPartAndFindsNoFaultInThat(End end) throws IOException {
    endAtTheDisk(end, "open .*bin", "CHECK TABLE t");
  }
}
