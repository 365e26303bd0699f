package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.SimTime;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.engine.Durability;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a stop does not wait for. All of it would take a day, or until the test lets it go on. */
@Timeout(value = 110, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StopTest {
  private static final int PARTS = 80;
  private static final String REPLICATED = "ReplicatedMergeTree('/t', '{replica}')";

  @TempDir Path directory;
  private final List<CoppiceServer> servers = new ArrayList<>();
  private final List<Gate> gates = new ArrayList<>();
  private EmbeddedZooKeeper zookeeper;
  private TimeSource time = TimeSource.system();
  private ServerConfig config =
      ServerConfig.NONE
          .with("http_port", 0)
          .with("interserver_http_port", 0)
          .with("shutdown_wait_unfinished", 0)
          .with("replicated_fetches_http_receive_timeout", 86_400);

  /** Keeps the operations of a disk that match until it is opened. */
  private final class Gate implements DiskHook {
    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    private final CompletableFuture<Void> opened = new CompletableFuture<>();
    private final AtomicInteger passed = new AtomicInteger();
    private volatile String kept;

    Gate(String kept) {
      this.kept = kept;
      gates.add(this);
    }

    @Override
    public void before(String operation, String path) {
      if ((operation + " " + path).matches(kept)) {
        reached.complete(null);
        opened.join();
        passed.incrementAndGet();
      }
    }

    void open() {
      opened.complete(null);
    }
  }

  @BeforeEach
  void begin() {
    zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
  }

  @AfterEach
  void end() {
    gates.forEach(Gate::open);
    servers.forEach(CoppiceServer::close);
    zookeeper.close();
  }

  private CoppiceServer start(String name, String engine) throws IOException {
    return start(name, engine, (operation, path) -> {});
  }

  private CoppiceServer start(String name, String engine, DiskHook hook) throws IOException {
    Disk disk = DiskHook.at(directory.resolve(name), hook);
    CoppiceServer server =
        new CoppiceServer(
            config
                .with("path", directory.resolve(name))
                .with("zookeeper/hosts", zookeeper.settings().hosts())
                .with("macros/replica", name),
            said ->
                EngineConfig.on(disk)
                    .withReplication(said.replication().orElseThrow())
                    .withDurability(Durability.FAST)
                    .withTime(time));
    servers.add(server);
    sql(
        server,
        "CREATE TABLE IF NOT EXISTS t (x UInt64) ENGINE = "
            + engine
            + " ORDER BY x SETTINGS old_parts_lifetime = 0, cleanup_delay_period = 1");
    return server;
  }

  private static String sql(CoppiceServer server, String statement, String... settings) {
    return new Client(server.addresses().get(0)).sql(statement, settings).strip();
  }

  private static void until(CoppiceServer server, String query, Object answer) {
    Shard.eventually(() -> assertThat(sql(server, query)).isEqualTo(answer.toString()));
  }

  private static CompletableFuture<Void> aside(Runnable work) {
    return CompletableFuture.runAsync(work, task -> new Thread(task).start());
  }

  private static void awaitTablesClosed(CoppiceServer server) {
    Shard.eventually(
        () -> assertThatThrownBy(() -> server.engine().table("t")).hasMessageContaining("closed"));
  }

  private long partsOnDisk() throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("a"))) {
      return files.filter(file -> file.endsWith("checksums.txt")).count();
    }
  }

  private CoppiceServer withManyParts(String engine, DiskHook hook) throws IOException {
    CoppiceServer server = start("a", engine, hook);
    sql(server, "ALTER TABLE t MODIFY SETTING max_bytes_to_merge_at_max_space_in_pool = 1");
    try (SmallThresholds parts = SmallThresholds.logging(false)) { // the gates are on the disk
      for (int x = 0; x < PARTS; x++) {
        sql(server, "INSERT INTO t VALUES (" + x + ")");
      }
    }
    return server;
  }

  /** Stops a server while it is at a gate, which opens when the table has been told. */
  private static void stopAt(Gate gate, CoppiceServer server) {
    gate.reached.join();
    Table table = server.engine().table("t");
    CompletableFuture<Void> closed = aside(server::close);
    Shard.eventually(() -> assertThatThrownBy(table::rowCount).isInstanceOf(EngineException.class));
    gate.open();
    closed.join();
  }

  /** Has a statement outdate many parts, and stops the server while the first is being deleted. */
  private void stopWhileDeleting(String engine, String statement, int newParts) throws IOException {
    Gate deleting = new Gate("deleteRecursively delete_tmp_.*");
    CoppiceServer server = withManyParts(engine, deleting);
    sql(server, statement, "alter_sync=0");
    stopAt(deleting, server);
    assertThat(partsOnDisk()).as("all but that one").isGreaterThanOrEqualTo(PARTS + newParts - 1L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", REPLICATED})
  @Tag("slow")
  void neitherTheStopNorTheNextStartWaitsUntilMergedPartsAreDeleted(String engine)
      throws IOException {
    stopWhileDeleting(engine, "OPTIMIZE TABLE t FINAL", 1);
    Gate deleting = new Gate("rename all_.*");
    CoppiceServer server = start("a", engine, deleting);
    deleting.reached.join();
    sql(server, "INSERT INTO t VALUES (1000)");
    assertThat(sql(server, "SELECT count() FROM t")).isEqualTo(Integer.toString(PARTS + 1));
    deleting.open();
    Shard.eventually(() -> assertThat(server.engine().table("t").allParts()).hasSize(2));
    server.close();
    assertThat(partsOnDisk()).isEqualTo(2);
  }

  @Test
  @Tag("extended")
  void aDropThatTheStopCutsShortIsFinishedAfterTheNextStart() throws IOException {
    stopWhileDeleting(REPLICATED, "ALTER TABLE t DROP PARTITION tuple()", 0);
    CoppiceServer server = start("a", REPLICATED);
    sql(server, "SYSTEM SYNC REPLICA t");
    assertThat(sql(server, "SELECT count() FROM t")).isEqualTo("0");
    server.close();
    assertThat(partsOnDisk()).as("not even detached").isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", REPLICATED})
  @Tag("slow")
  void aMergeOfManyPartsOpensNoMoreOfThem(String engine) throws IOException {
    Gate reading = new Gate("open .*data.bin");
    CoppiceServer server = withManyParts(engine, reading);
    sql(server, "ALTER TABLE t RESET SETTING max_bytes_to_merge_at_max_space_in_pool");
    stopAt(reading, server);
    assertThat(reading.passed).as("one for each merge").hasValueLessThan(10);
  }

  @Test
  void theCheckOfASuspectedPartOpensNoMoreFilesAndBreaksNothing() throws IOException {
    Gate reading = new Gate("");
    CoppiceServer server = start("a", REPLICATED, reading);
    sql(server, "INSERT INTO t VALUES (1)");
    reading.kept = "(open|readAll) .*";
    Table table = server.engine().table("t");
    table.replica().orElseThrow().check(table.parts().get(0).name());
    stopAt(reading, server);
    assertThat(reading.passed).hasValue(1);
    assertThat(sql(start("a", REPLICATED), "SELECT x FROM t")).isEqualTo("1");
  }

  /** The peer falls silent before its headers for one row, and in the body for many. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "1, stop",
    "100000, stop",
    "100000, DETACH TABLE t SYNC",
    "100000, TRUNCATE TABLE t",
    "100000, SYSTEM RESTART REPLICA t"
  })
  void aFetchFromASilentPeerEndsWhenItIsNotWantedAnyMore(int rows, String end) throws IOException {
    Gate sending = new Gate("");
    sql(start("a", REPLICATED, sending), "INSERT INTO t SELECT number FROM numbers(" + rows + ")");
    sending.kept = "open primary.*";
    CoppiceServer fetching = start("b", REPLICATED);
    sending.reached.join();
    if (!end.equals("stop")) {
      sql(fetching, end);
    }
    fetching.close();
    sending.open();
    CoppiceServer again = start("b", REPLICATED);
    sql(again, "SYSTEM SYNC REPLICA t");
    assertThat(sql(again, "SELECT count() FROM t"))
        .isEqualTo(Integer.toString(end.startsWith("TRUNCATE") ? 0 : rows));
  }

  @Test
  @Tag("extended")
  void aStatementThatOnlyWaitsIsCutAndCountsOnceWhenItIsSentAgain() throws IOException {
    CoppiceServer server = start("a", REPLICATED);
    CoppiceServer other = start("b", REPLICATED);
    sql(other, "SYSTEM STOP FETCHES t");
    String insert = "INSERT INTO t VALUES (1)";
    CompletableFuture<Void> waiting =
        aside(() -> sql(server, insert, "insert_quorum=2", "insert_quorum_timeout=86400000"));
    until(server, "SELECT count() FROM t", 1);
    server.close();
    assertThatThrownBy(waiting::join).isInstanceOf(CompletionException.class);
    assertThat(sql(other, "SELECT active_replicas FROM system.replicas")).isEqualTo("1");
    CoppiceServer again = start("a", REPLICATED);
    until(again, "SELECT is_readonly FROM system.replicas", 0);
    sql(other, "SYSTEM START FETCHES t");
    sql(again, insert, "insert_quorum=2");
    assertThat(sql(other, "SELECT count() FROM t")).isEqualTo("1");
  }

  @Test
  @Tag("extended")
  void aDiskThatHangsIsWaitedForUntilTheLimit() throws IOException {
    SimTime clock = new SimTime(1_800_000_000_000L);
    time = clock;
    Gate hanging = new Gate("deleteRecursively delete_tmp_.*");
    CoppiceServer server = start("a", "MergeTree", hanging);
    sql(server, "INSERT INTO t VALUES (1)");
    sql(server, "OPTIMIZE TABLE t FINAL");
    hanging.reached.join();
    CompletableFuture<Void> stopped = aside(server::stop);
    awaitTablesClosed(server);
    assertThat(stopped).isNotDone();
    clock.advance(Duration.ofSeconds(5));
    assertThatThrownBy(stopped::join)
        .hasMessageContaining(
            "after shutdown_timeout, 5 s, the server was still closing the tables");
    hanging.open();
    server.stop();
    assertThat(sql(start("a", "MergeTree"), "SELECT x FROM t")).isEqualTo("1");
  }

  @Test
  void aLimitThatLeavesNoTimeForClosingIsRefused() {
    config = config.with("shutdown_wait_unfinished", 7).with("shutdown_timeout", 7);
    assertThatThrownBy(() -> start("a", "MergeTree")).hasMessageContaining("shutdown_timeout");
  }
}
