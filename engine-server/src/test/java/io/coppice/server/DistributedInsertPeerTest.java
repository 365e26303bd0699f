package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.catalog.Layout;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.ChdbServerPeer;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Distributed inserts and spool files between Coppice and both real engines. */
@Tag("peer")
class DistributedInsertPeerTest {
  private static final String COLUMNS =
      "(k UInt64, s String, t DateTime, n Nullable(Int32), a Array(UInt16), l"
          + " LowCardinality(String), e Enum8('x' = 1, 'y' = 2), m Decimal(9, 2), `odd name`"
          + " FixedString(2))";
  private static final String ROWS =
      "SELECT number, toString(number * 7), toDateTime(1500000000 + number),"
          + " if(number %% 3 = 0, NULL, toInt32(number)), [toUInt16(number %% 9)],"
          + " toString(number %% 4), CAST(toInt8(1 + number %% 2) AS Enum8('x' = 1, 'y' = 2)),"
          + " toDecimal32(number %% 100, 2), toFixedString('ab', 2) FROM numbers(%s, %s)";
  private static final String TABLE =
      "CREATE TABLE t " + COLUMNS + " ENGINE = MergeTree ORDER BY k";
  private static final String ALL = "SELECT k, s, t, n, a, l, e, toFloat64(m), `odd name` FROM ";

  @TempDir Path directory;
  private CoppiceServer shard;
  private Client ours;

  @BeforeEach
  void startShard() throws IOException {
    shard = NativeSql.start(directory.resolve("shard"), "");
    ours = new Client(shard.addresses().get(0));
    ours.sql(TABLE);
  }

  @AfterEach
  void stopShard() {
    shard.close();
  }

  private static Cluster.Shard at(int port) {
    return Cluster.Shard.of(Replica.at("127.0.0.1", port));
  }

  private static void run(Engine engine, String... statements) throws IOException {
    Session session = new Session(engine);
    for (String statement : statements) {
      session.execute(statement).close();
    }
  }

  /** What the shard with a remainder has of so many rows. */
  private String expected(int count, int shards, int remainder) {
    ours.sql(TABLE.replace("CREATE TABLE t", "CREATE OR REPLACE TABLE expected"));
    ours.sql("INSERT INTO expected " + ROWS.formatted(0, count));
    return ours.sql(ALL + "expected WHERE k % " + shards + " = " + remainder + " ORDER BY k")
        .strip();
  }

  @Test
  void ourTableInsertsIntoBothEngines() throws IOException {
    try (ClickHousePeer classic = ClickHousePeer.up(directory.resolve("classic"));
        ChdbServerPeer modern = ChdbServerPeer.start(directory.resolve("modern"), "");
        Engine front =
            Engine.open(
                EngineConfig.at(directory.resolve("front"))
                    .withClusters(Cluster.of("c", at(classic.tcpPort(1)), at(modern.tcpPort()))))) {
      classic.run(TABLE);
      modern.run(TABLE + " SETTINGS non_replicated_deduplication_window = 100");
      run(
          front,
          "CREATE TABLE d " + COLUMNS + " ENGINE = Distributed(c, default, t, k)",
          "SYSTEM STOP DISTRIBUTED SENDS",
          "INSERT INTO d " + ROWS.formatted(0, 10),
          "INSERT INTO d " + ROWS.formatted(10, 10),
          "INSERT INTO d " + ROWS.formatted(20, 100_000),
          "INSERT INTO d SETTINGS distributed_foreground_insert = 1 " + ROWS.formatted(100_020, 10),
          "SYSTEM FLUSH DISTRIBUTED d");
      assertThat(classic.text(ALL + "t ORDER BY k").equals(expected(100_030, 2, 0))).isTrue();
      assertThat(modern.text(ALL + "t ORDER BY k").strip().equals(expected(100_030, 2, 1)))
          .isTrue();

      // Other column types, a batch of small files, and ids that 26.7 understands.
      classic.run("TRUNCATE TABLE t");
      modern.run("TRUNCATE TABLE t");
      run(front, "CREATE TABLE e (k UInt16, n String) ENGINE = Distributed(c, default, t, k)");
      run(front, "SYSTEM STOP DISTRIBUTED SENDS");
      for (int i = 0; i < 10; i++) {
        run(front, "INSERT INTO e VALUES (%s, '%<s')".formatted(i));
      }
      for (int i = 0; i < 2; i++) {
        run(
            front,
            "INSERT INTO e SETTINGS insert_deduplication_token = 'a' VALUES (11, '%s')"
                .formatted(i),
            "INSERT INTO e SELECT 13, '0' FROM numbers(2)"
                + " SETTINGS max_block_size = 1, min_insert_block_size_rows = 1");
      }
      run(front, "SYSTEM FLUSH DISTRIBUTED e");
      assertThat(classic.text("SELECT count(), sum(n) FROM t")).isEqualTo("5\t20");
      assertThat(
              modern.text(
                  "SELECT countIf(k < 10), countIf(k = 11), countIf(k = 13), sum(n) FROM t"))
          .isEqualTo("5\t1\t4\t25\n");
    }
  }

  private interface Statements {
    void run(String sql) throws IOException;
  }

  @Test
  void refusedFilesFollowAChangeOfTheTableOnEachEngineAndAreNeverStoredTwice() throws IOException {
    try (ClickHousePeer classic = ClickHousePeer.up(directory.resolve("classic"));
        ChdbServerPeer modern = ChdbServerPeer.start(directory.resolve("modern"), "");
        Engine front =
            Engine.open(
                EngineConfig.at(directory.resolve("front"))
                    .withClusters(
                        Cluster.of(
                            "c",
                            at(classic.tcpPort(1)),
                            at(modern.tcpPort()),
                            at(NativeSql.port(shard)))))) {
      List<Statements> shards = List.of(classic::run, modern::run, ours::sql);
      for (Statements one : shards) {
        one.run("CREATE TABLE r (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k");
        one.run(
            "CREATE MATERIALIZED VIEW ratios ENGINE = MergeTree ORDER BY q AS SELECT intDiv(6,"
                + " length(toString(v)) - 2) AS q FROM default.r");
      }
      run(
          front,
          "CREATE TABLE d (k UInt8, v String) ENGINE = Distributed(c, default, r, k)",
          "SYSTEM STOP DISTRIBUTED SENDS");
      // The shard's type refuses the first, and its view the second.
      for (String value : List.of("text", "10")) {
        run(front, "INSERT INTO d SELECT number, '%s' FROM numbers(3)".formatted(value));
        assertThatThrownBy(() -> run(front, "SYSTEM FLUSH DISTRIBUTED d"))
            .hasMessageContaining("broken/");
      }
      run(front, "SYSTEM START DISTRIBUTED SENDS", "SYSTEM FLUSH DISTRIBUTED d");
      for (Statements one : shards) {
        one.run("DROP TABLE ratios");
        one.run("ALTER TABLE r MODIFY COLUMN v String");
      }
      run(front, "SYSTEM FLUSH DISTRIBUTED d");
      String stored = "SELECT countIf(v = 'text'), countIf(v = '10') <= 1 FROM r";
      assertThat(ours.sql(stored).strip()).isEqualTo("1\t1");
      assertThat(List.of(classic.text(stored), modern.text(stored).strip()))
          .as("tables without a UUID")
          .containsOnly("0\t1");
      run(
          front,
          "ALTER TABLE d MODIFY SETTING retry_broken_files = 1",
          "SYSTEM FLUSH DISTRIBUTED d");
      assertThat(List.of(classic.text(stored), modern.text(stored).strip())).containsOnly("1\t1");
      assertThat(ours.sql("SELECT v FROM r ORDER BY v")).isEqualTo("10\ntext\n");
      assertThat(new Session(front).query(String.class, "SELECT v FROM brokenRows(d)"))
          .containsExactly("10", "10");
      // ClickHouse does not say which shards of its own Distributed table have stored rows.
      classic.run("CREATE TABLE spread (k UInt8, v UInt8) ENGINE = Distributed(one, default, r)");
      run(
          front,
          "CREATE TABLE e AS d ENGINE = Distributed(c, default, spread, k)",
          "SYSTEM STOP DISTRIBUTED SENDS",
          "INSERT INTO e VALUES (0, 'text')");
      assertThatThrownBy(() -> run(front, "SYSTEM FLUSH DISTRIBUTED e"))
          .hasMessageContaining("may have stored the rows");
    }
  }

  private Path chdbConfig(int... weights) throws IOException {
    StringBuilder shards = new StringBuilder();
    for (int weight : weights) {
      shards.append(
          "<shard><weight>%s</weight><replica><host>127.0.0.1</host><port>%s</port></replica></shard>"
              .formatted(weight, NativeSql.port(shard)));
    }
    return Files.writeString(
        directory.resolve("chdb.xml"),
        "<clickhouse><remote_servers><c>" + shards + "</c></remote_servers></clickhouse>");
  }

  private EngineConfig front(Path data) {
    return EngineConfig.at(data).withClusters(Cluster.of("c", at(NativeSql.port(shard))));
  }

  @Test
  void dataDirectoryWithASpoolGoesBothWaysWith267() throws IOException {
    Path data = directory.resolve("data");
    try (ChdbPeer modern = ChdbPeer.start(data, chdbConfig(1))) {
      modern.run(
          "CREATE TABLE d "
              + COLUMNS
              + " ENGINE = Distributed(c, default, t, k) SETTINGS flush_on_detach = 0");
      modern.run("INSERT INTO d " + ROWS.formatted(0, 10));
      modern.run("INSERT INTO d " + ROWS.formatted(10, 50_000));
    }
    assertThat(ours.sql("SELECT count() FROM t")).isEqualTo("0\n");
    try (Engine engine = Engine.open(front(data))) {
      run(engine, "SYSTEM FLUSH DISTRIBUTED d");
      assertThat(ours.sql("SELECT count() FROM t")).isEqualTo("50010\n");
      run(
          engine,
          "CREATE TABLE e AS d",
          "SYSTEM STOP DISTRIBUTED SENDS",
          "INSERT INTO d " + ROWS.formatted(50_010, 50_000),
          "INSERT INTO e " + ROWS.formatted(100_010, 10) + " ORDER BY ALL",
          "INSERT INTO e SETTINGS insert_deduplication_token = 'claimed', max_block_size = 5, min_insert_block_size_rows = 5 "
              + ROWS.formatted(100_020, 10)
              + " ORDER BY number");
    }
    assertThat(ours.sql("SELECT count() FROM t")).isEqualTo("50010\n");
    try (ChdbPeer modern = ChdbPeer.start(data, chdbConfig(1))) {
      modern.run("SYSTEM FLUSH DISTRIBUTED d");
      modern.run("SYSTEM FLUSH DISTRIBUTED e");
    }
    assertThat(ours.sql(ALL + "t ORDER BY k").strip().equals(expected(100_030, 1, 0))).isTrue();
  }

  @Test
  void keysOfEveryTypeGoToTheShardsThat267Chooses() throws IOException {
    int[] weights = {1, 2, 4};
    Cluster cluster =
        new Cluster(
            "c",
            Arrays.stream(weights)
                .mapToObj(weight -> at(NativeSql.port(shard)).withWeight(weight))
                .toList());
    String files =
        "SELECT table, substring(data_path, length(data_path) - 15) AS shard, data_files"
            + " FROM system.distribution_queue WHERE data_files > 0 ORDER BY table, shard";
    try (ChdbPeer modern = ChdbPeer.start(directory.resolve("theirs"), chdbConfig(weights));
        CoppiceServer front =
            new CoppiceServer(
                ServerConfig.NONE.with("path", directory.resolve("front")).with("http_port", 0),
                config -> config.withClusters(cluster))) {
      Client client = new Client(front.addresses().get(0));
      for (Consumer<String> engine : List.<Consumer<String>>of(modern::run, client::sql)) {
        int table = 0;
        for (String type :
            List.of("Int8", "Int16", "Int32", "Int64", "UInt8", "UInt32", "UInt64")) {
          for (int key : new int[] {-128, -3, -2, -1, 5}) {
            engine.accept(
                "CREATE TABLE d%s (k %s) ENGINE = Distributed(c, default, t, k) SETTINGS flush_on_detach = 0"
                    .formatted(++table, type));
            engine.accept("SYSTEM STOP DISTRIBUTED SENDS d" + table);
            engine.accept(
                "INSERT INTO d%s SELECT to%s(%s + number) FROM numbers(1)"
                    .formatted(table, type, key));
          }
        }
      }
      assertThat(client.sql(files).strip()).hasLineCount(35).isEqualTo(modern.text(files));
    }
  }

  private static void moveSpool(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path file : all.filter(path -> path.toString().endsWith(".bin")).toList()) {
        Path target = to.resolve(from.relativize(file));
        Files.createDirectories(target.getParent());
        Files.move(file, target);
      }
    }
  }

  @Test
  void spoolFilesGoBothWaysWith1816() throws IOException {
    int port = NativeSql.port(shard);
    String create = "CREATE TABLE d " + COLUMNS + " ENGINE = Distributed(%s, default, t, k)";
    try (ClickHousePeer classic =
            ClickHousePeer.up(directory.resolve("classic"), 2, "--zk", "none");
        Engine front =
            Engine.open(front(directory.resolve("front")).withProfile(Profile.CLASSIC))) {
      run(front, create.formatted("c"));
      Path ourSpool =
          directory.resolve("front").resolve(Layout.store(front.storage(TableName.of("d")).uuid()));
      Path theirSpool = classic.tableDirectory("default", "d");

      // Its files wait for its stopped second server; we send them when that is back.
      classic.run(TABLE);
      classic.query(2, TABLE, "TSV");
      classic.run(create.formatted("shards"));
      classic.stop(2);
      classic.run("INSERT INTO d " + ROWS.formatted(0, 100));
      classic.run("INSERT INTO d " + ROWS.formatted(100, 100));
      classic.run("DETACH TABLE d");
      classic.start(2);
      moveSpool(theirSpool, ourSpool);
      run(front, "SYSTEM FLUSH DISTRIBUTED d");
      assertThat(
              new String(classic.query(2, ALL + "t ORDER BY k", "TSV"), StandardCharsets.UTF_8)
                  .strip())
          .isEqualTo(expected(200, 2, 1));

      // It sends our files to our shard, whose address is the name of their directory.
      run(
          front,
          "SYSTEM STOP DISTRIBUTED SENDS",
          "SET use_compact_format_in_distributed_parts_names = 0",
          "INSERT INTO d " + ROWS.formatted(0, 100) + " ORDER BY ALL");
      moveSpool(ourSpool, theirSpool);
      assertThat(theirSpool.resolve("default@127%2E0%2E0%2E1:" + port)).isNotEmptyDirectory();
      classic.run("ATTACH TABLE d");
      String rows = expected(100, 1, 0);
      Shard.eventually(() -> assertThat(ours.sql(ALL + "t ORDER BY k").strip()).isEqualTo(rows));
    }
  }
}
