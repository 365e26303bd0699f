package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.cli.admin.RemoteServer;
import io.coppice.cli.options.S3Options;
import io.coppice.cli.server.LocalCluster;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.Split;
import io.coppice.engine.scan.TableScan;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.fixtures.peer.S3FaultProxy;
import io.coppice.fixtures.peer.S3Peer;
import io.coppice.language.text.ByteText;
import io.coppice.parts.scan.BatchStream;
import io.coppice.query.Session;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Shared tables on MinIO: what servers do with them, and reading them without a server. */
@Tag("peer")
@Timeout(300)
@ParameterizedClass
@EnumSource(S3Peer.Kind.class)
class SharedReadPeerTest {
  @Parameter S3Peer.Kind kind;

  private static final String SHARED = "disk = 's3', shared_storage = 1";
  private static final String QUICK =
      ", old_parts_lifetime = 0, cleanup_delay_period = 1, max_cleanup_delay_period = 1, cleanup_delay_period_random_add = 0";

  /** Too large to lie in a manifest. */
  private static final String ROWS = "SELECT number, hex(SHA256(toString(number))) FROM numbers";

  @TempDir static Path temporary;
  private static Path directory;
  private static S3Peer s3Peer;
  private static LocalCluster cluster;
  private static S3Endpoint bucket;
  private static Path keys;

  @BeforeParameterizedClassInvocation
  static void start(S3Peer.Kind kind) throws IOException {
    directory = Files.createDirectory(temporary.resolve(kind.name()));
    s3Peer = kind.start(directory);
    bucket = new S3Endpoint(s3Peer.url(""), S3Peer.KEY, S3Peer.SECRET, "");
    keys = Files.write(directory.resolve("keys"), List.of(S3Peer.KEY, S3Peer.SECRET));
    S3Options s3 = new S3Options();
    s3.endpoint = s3Peer.url("data");
    s3.keysFile = keys;
    cluster = new LocalCluster(directory.resolve("cluster"), 1, 2, 0, 0, s3);
  }

  @AfterParameterizedClassInvocation
  static void stop() throws IOException {
    Closing.all(cluster, s3Peer);
  }

  private static String sql(int server, String statement) throws IOException {
    return new RemoteServer(cluster.servers().get(server).addresses().get(0), "default")
        .send("", statement)
        .strip();
  }

  private static void run(String... statements) throws IOException {
    for (String statement : statements) {
      sql(0, statement);
    }
  }

  private static void create(String table, String columns, String settings) throws IOException {
    run(
        "CREATE TABLE %s ON CLUSTER local (%s) ENGINE = ReplicatedMergeTree('/%1$s', '{replica}') ORDER BY k SETTINGS %s"
            .formatted(table, columns, SHARED + settings));
  }

  @Test
  void aTableIsReadFromItsBucketWithoutZooKeeper() throws IOException {
    create("alone", "k UInt64, s String", "");
    run("INSERT INTO alone " + ROWS + "(1000)", "INSERT INTO alone VALUES (1000, '')");
    run("ALTER TABLE alone FREEZE");
    String kept = " FROM system.coppice_shared_parts WHERE table = 'alone'";
    String location = sql(0, "SELECT any(location)" + kept);
    assertThat(sql(1, "SELECT sum(objects), sum(length(lost_objects))" + kept))
        .isEqualTo(s3Peer.keys(location).size() + "\t0");
    Cli.Result result =
        Cli.run(
            "local",
            "--s3-endpoint",
            bucket.url(),
            "--s3-keys-file",
            keys,
            "-q",
            "SELECT count(), sum(k) FROM sharedLocation('%s')".formatted(location));
    assertThat(result.text().strip()).as(result.err()).isEqualTo("1001\t500500");
  }

  private static String zookeeper() {
    return "127.0.0.1:" + cluster.keeperPort();
  }

  private static Cli.Result local(Object... more) {
    Stream<Object> always =
        Stream.of(
            "local",
            "--zookeeper",
            zookeeper(),
            "--s3-endpoint",
            bucket.url(),
            "--s3-keys-file",
            keys);
    return Cli.run(Stream.concat(always, Stream.of(more)).toArray());
  }

  private static String withoutServer(String table, String query) {
    Cli.Result result = local("-q", query.formatted("sharedTable('/" + table + "')"));
    assertThat(result.status()).as(result.err()).isZero();
    return result.text().strip();
  }

  /** A query, with %s for the table, gives this on both replicas and without a server. */
  private static void requireEverywhere(String table, String query, String expected)
      throws IOException {
    for (int server = 0; server < 2; server++) {
      sql(server, "SYSTEM SYNC REPLICA " + table + " LIGHTWEIGHT");
      assertThat(sql(server, query.formatted(table))).isEqualTo(expected);
    }
    assertThat(withoutServer(table, query)).isEqualTo(expected);
  }

  private static TableScan scan(String table) {
    return ScanCatalog.ofShared(zookeeper(), Map.of("t", "/" + table), bucket)
        .newScan("default", "t");
  }

  private static List<String> rows(Split split) throws IOException {
    List<String> rows = new ArrayList<>();
    try (BufferAllocator allocator = new RootAllocator();
        BatchStream batches = split.open(allocator)) {
      while (batches.next()) {
        batches.batch().contentToTSVString().lines().skip(1).forEach(rows::add);
      }
    }
    return rows;
  }

  /** Reads the splits as another process would. */
  private static List<String> sent(ScanPlan plan) throws IOException {
    List<String> rows = new ArrayList<>();
    for (Split split : plan.splits()) {
      byte[] bytes = split.toBytes();
      assertThat(ByteText.of(bytes) + split).doesNotContain(S3Peer.KEY, S3Peer.SECRET);
      assertThat(Split.fromBytes(bytes).toBytes()).isEqualTo(bytes);
      rows.addAll(rows(Split.fromBytes(bytes).withBuckets(bucket)));
    }
    return rows;
  }

  private static void requireFailure(ThrowingCallable call, ErrorCode code, String text) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code))
        .hasMessageContaining(text);
  }

  private static String location(String table) throws IOException {
    return sql(
        0,
        "SELECT extract(value, 'location: (\\\\S+)') FROM system.zookeeper WHERE path = '/%s' AND name = 'coppice_shared'"
            .formatted(table));
  }

  private static void awaitNoObjects(String location) throws Exception {
    ServerProcess.eventually(
        () -> {
          if (!s3Peer.keys(location).isEmpty()) {
            throw new IOException("objects stay: " + s3Peer.keys(location));
          }
          return "";
        });
  }

  @Test
  void partsOfOlderVersionsAndDeletedRowsAreReadAsAReplicaReadsThem() throws IOException {
    create("altered", "k UInt32, s String, gone UInt8 DEFAULT 7", ", index_granularity = 100");
    run(
        "INSERT INTO altered (k, s) " + ROWS + "(3000)",
        "DELETE FROM altered WHERE k % 3 = 0",
        "INSERT INTO altered (k, s) " + ROWS + "(3000, 1000)");
    sql(0, "SYSTEM STOP MERGES altered");
    sql(1, "SYSTEM STOP MERGES altered");
    run(
        "ALTER TABLE altered ADD COLUMN twice UInt64 DEFAULT k * 2",
        "ALTER TABLE altered RENAME COLUMN s TO text, DROP COLUMN gone SETTINGS alter_sync = 0");
    assertThatNoException()
        .isThrownBy(() -> ServerProcess.eventually(() -> sql(0, "SELECT text FROM altered")));
    String query = "SELECT * FROM %s WHERE k >= 500 ORDER BY k";
    String expected = sql(0, query.formatted("altered"));
    assertThat(expected.lines()).hasSize(2667);
    assertThat(withoutServer("altered", query)).isEqualTo(expected);
    assertThat(withoutServer("altered", "SELECT count() FROM %s")).isEqualTo("3000");
    try (ScanPlan plan =
        scan("altered").filter(Filter.atLeast("k", 500)).sorted(true).splitBytes(50_000).plan()) {
      assertThat(plan.splits()).hasSizeGreaterThan(2);
      assertThat(plan.estimatedRows()).isLessThan(4000);
      assertThat(sent(plan)).isEqualTo(expected.lines().toList());
      assertThat(rows(plan.splits().get(0))).startsWith(expected.lines().findFirst().get());
    }
  }

  @Test
  void finalWorksForTheEnginesThatMergeRows() throws IOException {
    int number = 0;
    for (String engine :
        List.of(
            "Replacing,v",
            "Summing",
            "Aggregating",
            "Collapsing,sign",
            "VersionedCollapsing,sign,v")) {
      String table = "final" + number++;
      run(
          "CREATE TABLE %s (k Nullable(UInt8), v UInt8, sign Int8) ENGINE = Replicated%s) PARTITION BY tuple() ORDER BY k SETTINGS allow_nullable_key = 1, %s"
              .formatted(
                  table, engine.replaceFirst("\\w+", "$0MergeTree('/" + table + "', 'r'"), SHARED),
          "SYSTEM STOP MERGES " + table,
          "INSERT INTO " + table + " VALUES (1, 2, 1), (2, 1, 1), (NULL, 1, 1)",
          "INSERT INTO " + table + " VALUES (1, 1, 1), (2, 1, -1)");
      String query = "SELECT * FROM %s FINAL ORDER BY ALL";
      String expected = sql(0, query.formatted(table));
      assertThat(withoutServer(table, query)).as(engine).isEqualTo(expected);
      try (ScanPlan plan = scan(table).finalRows(true).plan()) {
        assertThat(sent(plan))
            .containsExactlyInAnyOrderElementsOf(expected.replace("\\N", "null").lines().toList());
      }
    }
  }

  @Test
  void aPlanOutlivesItsTableAndFailsClearlyWithoutItsLease() throws Exception {
    create("leased", "k UInt32, s String", QUICK);
    run("INSERT INTO leased " + ROWS + "(2000)", "INSERT INTO leased " + ROWS + "(2000, 2000)");
    String location = location("leased");
    try (Ensemble zookeeper = ZooKeeperEnsemble.of(ZooKeeperSettings.of(zookeeper()));
        ScanPlan plan =
            ScanCatalog.ofShared(zookeeper, Map.of("t", "/leased/"), bucket)
                .newScan("default", "t")
                .plan()) {
      run("OPTIMIZE TABLE leased FINAL", "DROP TABLE leased ON CLUSTER local SYNC");
      assertThat(sent(plan)).hasSize(4000);
      zookeeper.close();
      awaitNoObjects(location);
      requireFailure(() -> sent(plan), ErrorCode.S3_ERROR, "lost its lease");
      requireFailure(() -> rows(plan.splits().get(0)), ErrorCode.S3_ERROR, "lost its lease");
    }
    requireFailure(() -> scan("leased"), ErrorCode.UNKNOWN_TABLE, "/leased");
  }

  @Test
  void mistakesAreRefusedAndLeaveNoLease() throws IOException {
    create("mistaken", "k UInt32", "");
    assertThat(withoutServer("mistaken", "SELECT count() FROM %s")).isEqualTo("0");
    run("INSERT INTO mistaken VALUES (1)");
    try (ScanPlan plan = scan("mistaken").plan()) {
      Split split = Split.fromBytes(plan.splits().get(0).toBytes());
      requireFailure(() -> rows(split), ErrorCode.BAD_ARGUMENTS, "withBuckets");
      requireFailure(
          () -> rows(split.withBuckets(bucket.at(bucket.url().replace("bucket", "other")))),
          ErrorCode.BAD_ARGUMENTS,
          "/other");
    }
    S3Endpoint wrong = new S3Endpoint(bucket.url(), S3Peer.KEY, "wrong-secret", "");
    assertThatThrownBy(
            () ->
                ScanCatalog.ofShared(zookeeper(), Map.of("t", "/mistaken"), wrong)
                    .newScan("default", "t")
                    .plan())
        .isInstanceOf(EngineException.class)
        .hasMessageNotContaining("wrong-secret")
        .hasMessageNotContaining("lease");
    requireFailure(() -> scan("a//b"), ErrorCode.BAD_ARGUMENTS, "ZooKeeper path");
    requireFailure(
        () -> run("SELECT * FROM sharedTable('/mistaken', 'default')"),
        ErrorCode.BAD_ARGUMENTS,
        "s3 or cache");
    requireFailure(
        () -> run("SELECT nothing FROM sharedTable('/mistaken')"),
        ErrorCode.UNKNOWN_IDENTIFIER,
        "nothing");
    assertThat(Cli.run("local", "-q", "SELECT * FROM sharedTable('/mistaken')").err())
        .containsIgnoringCase("ZooKeeper");
    assertThat(Cli.run("local", "--s3-keys-file", keys, "-q", "SELECT 1").err())
        .contains("--s3-endpoint");
    assertThat(
            sql(0, "SELECT count() FROM system.zookeeper WHERE path = '/mistaken/coppice_readers'"))
        .isEqualTo("0");
  }

  @Test
  void theSplitsOfAnEnginesTableInS3AreReadElsewhereWhileThePlanIsOpen() throws IOException {
    try (Ensemble zookeeper = ZooKeeperEnsemble.of(ZooKeeperSettings.of(zookeeper()));
        Engine engine =
            Engine.open(
                EngineConfig.at(directory.resolve("live"))
                    .withReplication(ReplicationConfig.of(zookeeper))
                    .withStorage(
                        StorageConfig.NONE.withDisk(
                            DiskConfig.s3("s3", bucket.at(s3Peer.url("live/"))))))) {
      Session session = new Session(engine);
      for (String kind :
          List.of(
              "MergeTree ORDER BY k SETTINGS disk = 's3'",
              "ReplicatedMergeTree('/live', 'r') ORDER BY k SETTINGS " + SHARED)) {
        session.execute("CREATE TABLE t (k UInt32, s String) ENGINE = " + kind).close();
        session.execute("INSERT INTO t " + ROWS + "(2000)").close();
        session.execute("INSERT INTO t VALUES (2000, '')").close();
        Split split;
        try (ScanPlan plan = engine.table("t").newScan().plan()) {
          split = plan.splits().get(0);
          session.execute("OPTIMIZE TABLE t FINAL").close();
          session.execute("DROP TABLE t").close();
          assertThat(sent(plan)).as(kind).hasSize(2001).doesNotHaveDuplicates();
        }
        requireFailure(split::toBytes, ErrorCode.ABORTED, "closed");
      }
    }
  }

  @Test
  void viewsProjectionsTextIndexesAndTtlWork() throws IOException {
    create(
        "rich",
        "k UInt32, s String, day Date DEFAULT if(k < 100, '2001-01-01', '2101-01-01'), INDEX words s TYPE text(tokenizer = splitByNonAlpha), PROJECTION counts (SELECT k % 2, count() GROUP BY k % 2)",
        "");
    create("fed", "k UInt32", "");
    run(
        "CREATE MATERIALIZED VIEW feeding TO fed AS SELECT k FROM rich WHERE k % 10 = 0",
        "INSERT INTO rich (k, s) SELECT number, concat('word', toString(number), ' all') FROM numbers(20000)",
        "ALTER TABLE rich MODIFY TTL day + INTERVAL 1 DAY SETTINGS mutations_sync = 2, alter_sync = 2",
        "OPTIMIZE TABLE rich FINAL SETTINGS alter_sync = 2");
    requireEverywhere("fed", "SELECT count() FROM %s", "2000");
    requireEverywhere(
        "rich",
        "SELECT k %% 2, count() FROM %s GROUP BY k %% 2 ORDER BY 1 SETTINGS force_optimize_projection = 1",
        "0\t9950\n1\t9950");
    requireEverywhere(
        "rich",
        "SELECT k FROM %s WHERE hasAnyTokens(s, ['word7', 'word777']) SETTINGS force_data_skipping_indices = 'words'",
        "777");
    assertThat(sql(1, "CHECK TABLE rich SETTINGS check_query_single_value_result = 1"))
        .isEqualTo("1");
  }

  @Test
  void backupsAreRestoredAfterTheTableAndItsObjectsAreGone() throws Exception {
    String sum = "SELECT count(), uniqExact(s) FROM %s";
    create("saved", "k UInt32, s String", QUICK);
    run("INSERT INTO saved " + ROWS + "(2000)");
    sql(1, "INSERT INTO saved " + ROWS + "(2000, 10)");
    requireEverywhere("saved", sum, "2010\t2010");
    String location = location("saved");
    String inS3 = "S3('%s', '%s', '%s')".formatted(s3Peer.url("backup"), S3Peer.KEY, S3Peer.SECRET);
    Session owner = new Session(cluster.servers().get(0).engine()); // clients may not name S3
    owner.execute("BACKUP TABLE saved TO " + inS3).close();
    run(
        "BACKUP TABLE saved ON CLUSTER local TO File('all')",
        "DROP TABLE saved ON CLUSTER local SYNC");
    awaitNoObjects(location);

    run("RESTORE TABLE saved ON CLUSTER local FROM File('all')");
    requireEverywhere("saved", sum, "2010\t2010");
    create("copy", "k UInt32, s String", QUICK);
    owner.execute("RESTORE TABLE saved AS copy FROM " + inS3).close();
    requireEverywhere("copy", sum, "2010\t2010");
  }

  @Test
  void aCacheDiskServesAReplicaAndAReaderWithoutRequests() throws IOException {
    create("cached", "k UInt32, s String", "");
    run("INSERT INTO cached " + ROWS + "(20000)");
    try (S3FaultProxy proxy = s3Peer.proxy()) {
      Path config =
          Files.writeString(
              directory.resolve("cache.yaml"),
              "storage_configuration: {disks: {cache: {type: cache, disk: s3, path: '%s', max_size: 100Mi}}}"
                  .formatted(directory.resolve("cache")));
      Function<String, String> third =
          query -> {
            Cli.Result result =
                Cli.run(
                    "local",
                    "--path",
                    directory.resolve("third"),
                    "--config",
                    config,
                    "--zookeeper",
                    zookeeper(),
                    "--s3-endpoint",
                    proxy.url("third/"),
                    "--s3-keys-file",
                    keys,
                    "-q",
                    query);
            return result.text() + result.err();
          };
      String query = "SELECT uniqExact(s) FROM cached";
      assertThat(
              third.apply(
                  "CREATE TABLE cached (k UInt32, s String) ENGINE = ReplicatedMergeTree('/cached', 'r3') ORDER BY k SETTINGS disk = 'cache', shared_storage = 1; SYSTEM SYNC REPLICA cached; "
                      + query))
          .isEqualTo("20000\n");
      long cold = proxy.replyBytes();
      assertThat(third.apply(query + "; SELECT uniqExact(s) FROM sharedTable('/cached', 'cache')"))
          .isEqualTo("20000\n20000\n");
      assertThat(proxy.replyBytes() - cold).isLessThan(cold / 10);
    }
  }

  /** Each znode below a path with the zxid of its last change. */
  static Map<String, Long> znodes(Coordinator session, String path) {
    Map<String, Long> all = new TreeMap<>();
    session.get(path).ifPresent(node -> all.put(path, node.modifiedZxid()));
    session.children(path).forEach(name -> all.putAll(znodes(session, path + "/" + name)));
    return all;
  }

  @Test
  void clickHouseAndLoadsAreRefusedAndChangeNothing() throws IOException {
    String join =
        "CREATE TABLE t (k UInt32) ENGINE = ReplicatedMergeTree('/closed', '%s') ORDER BY k";
    Cli.Result made =
        local(
            "--path",
            directory.resolve("closed"),
            "-q",
            join.formatted("r1") + " SETTINGS " + SHARED + "; INSERT INTO t VALUES (1)");
    assertThat(made.status()).as(made.err()).isZero();
    Path config =
        Files.writeString(
            directory.resolve("chdb.xml"),
            "<clickhouse><zookeeper><node><host>127.0.0.1</host><port>%s</port></node></zookeeper><interserver_http_host>127.0.0.1</interserver_http_host></clickhouse>"
                .formatted(cluster.keeperPort()));
    try (Ensemble looking = ZooKeeperEnsemble.of(ZooKeeperSettings.of(zookeeper()));
        ClickHousePeer old = ClickHousePeer.up(directory.resolve("old"), 1, "--zk", zookeeper());
        ChdbPeer recent = ChdbPeer.start(directory.resolve("recent"), config)) {
      Map<String, Long> before = znodes(looking.session(), "/closed");
      assertThatThrownBy(() -> old.run(join.formatted("old"))).hasMessageContaining("Cannot parse");
      assertThatThrownBy(() -> recent.run(join.formatted("recent")))
          .hasMessageContaining("Cannot parse");
      Cli.Result load =
          Cli.run(
              "load",
              "--zookeeper",
              zookeeper(),
              "--table-path=/closed",
              Files.writeString(directory.resolve("rows.tsv"), "2\n"));
      assertThat(load.status()).isNotZero();
      assertThat(load.err()).contains("shared_storage", "INSERT");
      Map<String, Long> after = znodes(looking.session(), "/closed");
      assertThat(after).isEqualTo(before);
    }
    assertThat(withoutServer("closed", "SELECT * FROM %s")).isEqualTo("1");
  }

  @Test
  void theClusterCommandTakesKeysFromTheEnvironmentAndItsExampleWorks() throws Exception {
    ProcessBuilder command =
        Cli.process(
            directory,
            "cluster",
            "--shards=1",
            "--http-port=0",
            "--tcp-port=0",
            "--s3-endpoint",
            s3Peer.url("tried/"));
    command
        .environment()
        .putAll(Map.of("AWS_ACCESS_KEY_ID", S3Peer.KEY, "AWS_SECRET_ACCESS_KEY", S3Peer.SECRET));
    Process process = command.redirectErrorStream(true).start();
    try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
      String example =
          lines
              .lines()
              .peek(line -> assertThat(line).doesNotContain(S3Peer.SECRET))
              .filter(line -> line.contains("curl"))
              .findFirst()
              .orElseThrow();
      RemoteServer server = new RemoteServer(URI.create(example.strip().split(" ")[1]), "default");
      server.send("", example.split("\"")[1]);
      server.send("", "INSERT INTO t SETTINGS insert_quorum = 2 VALUES (1)");
      assertThat(s3Peer.keys("tried/"))
          .filteredOn(key -> !key.contains("/list/"))
          .allMatch(key -> key.contains("/shared/"))
          .filteredOn(key -> !key.contains("/0/"))
          .as("a manifest beside the markers, of which replicas that start at once write one each")
          .hasSize(1);
    } finally {
      process.destroy();
      process.waitFor();
    }
  }
}
