package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.Closing;
import io.coppice.base.seed.Seeds;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.DistributionConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.RandomQueries;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.ChdbServerPeer;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Queries across shards in which ClickHouse is a shard, or the server that merges. */
@Tag("peer")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ShardedSelectPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int QUERIES = Seeds.count(100, 200);

  /** A table and queries within what 18.16 has. */
  private static final String OLD_TABLE =
      "CREATE TABLE %s (id UInt64, k Int32, s String, n Nullable(Int64), f Float64, d Date)"
          + " ENGINE = MergeTree ORDER BY id";

  private static final String OLD_ROWS =
      "INSERT INTO %s SELECT number AS x, toInt32(x %% 11 - 2), toString(x %% 37),"
          + " nullIf(toInt64(x %% 7), 0), x / 4, toDate('2024-01-01') + x %% 90 FROM numbers(3000) WHERE %s";
  private static final List<String> OLD_QUERIES =
      List.of(
          "SELECT count(), sum(id), avg(k), min(s), max(d), sum(f) FROM old",
          "SELECT k % 3 AS m, uniq(id), uniq(s), uniq(f), uniqExact(s), uniqExact(d) FROM old GROUP BY m ORDER BY m",
          "SELECT s, countIf(k > 1), sumIf(f, k IN (1, 2)), maxIf(s, k = 99) FROM old WHERE d < '2024-02-01' GROUP BY s HAVING count() > 2 ORDER BY s LIMIT 2, 5",
          "SELECT count(), min(k), any(s) FROM old WHERE id > 99999",
          "SELECT id, n, concat(s, 'x') AS c FROM old WHERE s LIKE '1%' ORDER BY c DESC, id LIMIT 3, 4",
          "SELECT DISTINCT k + 1 AS x FROM old ORDER BY x",
          "SELECT k, id FROM old ORDER BY id DESC LIMIT 1 BY k",
          "SELECT sum(id) FROM old WHERE id GLOBAL IN (SELECT number * 3 FROM numbers(10))");

  private static final String DOCUMENTS =
      "CREATE TABLE %s (id UInt64, j JSON(k UInt8), o ALIAS j.^o) ENGINE = MergeTree ORDER BY j.k";

  private static final String DOCUMENT_ROWS =
      "INSERT INTO %s SELECT number AS x, concat('{\"k\":', x %% 3, ',\"s\":\"s', x %% 5, '\",\"o\":{\"n\":', x,"
          + " '},\"l\":[{\"a\":', x %% 2, '}]}') FROM numbers(40) WHERE %s";

  private static final List<String> DOCUMENT_QUERIES =
      List.of(
          "SELECT j.s::String AS s, sum(j.o.n.:Int64), uniqExact(j.k) FROM docs WHERE j.k != 1 GROUP BY s ORDER BY s",
          "SELECT j.k, count(j.s), max(dynamicElement(j.o.n, 'Int64')) FROM docs GROUP BY j.k ORDER BY j.k",
          "SELECT j, j.s, j.^o, j.l[].a, docs.j.o.n + 1, o.n FROM docs WHERE j.o.n > 5 ORDER BY j.o.n.:Int64 LIMIT 3",
          "SELECT j AS d, d.s, JSONAllPaths(d) FROM docs ORDER BY id LIMIT 2",
          "SELECT j.k AS k, argMax(toString(j), id), argMin(j.s.:String, id) FROM docs GROUP BY k ORDER BY k",
          "SELECT distinctJSONPaths(j), distinctJSONPathsAndTypes(j), distinctDynamicTypes(j.s) FROM docs",
          "SELECT DISTINCT j.s FROM docs ORDER BY j.s SETTINGS allow_suspicious_types_in_order_by = 1");

  private final List<CoppiceServer> servers = new ArrayList<>();
  private Path directory;
  private ClickHousePeer classic;
  private ChdbServerPeer modern;
  private Engine engine;
  private Session whole;

  @BeforeAll
  void start(@TempDir Path temporary) throws IOException {
    directory = temporary;
    for (int i = 0; i < 2; i++) {
      servers.add(NativeSql.start(directory.resolve("server" + i), ""));
      Client http = new Client(servers.get(i).addresses().get(0));
      ShardedRows.createShare(http::sql, i, 2);
      http.sql(DOCUMENTS.formatted("share.docs"));
      http.sql(DOCUMENT_ROWS.formatted("share.docs", "x % 2 = " + i));
      http.sql(OLD_TABLE.formatted("share.old"));
      http.sql(OLD_ROWS.formatted("share.old", "x % 2 = " + i));
    }
    classic = ClickHousePeer.up(directory.resolve("classic"));
    classic.run("CREATE DATABASE share");
    classic.run(OLD_TABLE.formatted("share.old"));
    classic.run(OLD_ROWS.formatted("share.old", "x % 2 = 1"));
    modern = ChdbServerPeer.start(directory.resolve("modern"), "");
    ShardedRows.createShare(modern::text, 1, 2);
    modern.text(DOCUMENTS.formatted("share.docs"));
    modern.text(DOCUMENT_ROWS.formatted("share.docs", "x % 2 = 1"));
    Clusters clusters =
        Clusters.of(
            Cluster.of("modern", shard(port(0)), shard(modern.tcpPort())),
            Cluster.of("classic", shard(port(0)), shard(classic.tcpPort(1))));
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("engine"))
                .withDistribution(DistributionConfig.of(clusters)));
    whole = new Session(engine);
    for (String sql :
        List.of(
            RandomQueries.CREATE,
            RandomQueries.INSERT,
            OLD_TABLE.formatted("old"),
            OLD_ROWS.formatted("old", "1"),
            DOCUMENTS.formatted("docs"),
            DOCUMENT_ROWS.formatted("docs", "1"),
            "CREATE DATABASE dist",
            "CREATE TABLE dist.docs AS docs ENGINE = Distributed(modern, share, docs)",
            "CREATE TABLE dist.t AS t ENGINE = Distributed(modern, share, t)",
            "CREATE TABLE dist.old AS old ENGINE = Distributed(classic, share, old)")) {
      whole.execute(sql).close();
    }
  }

  @AfterAll
  void stop() throws IOException {
    Closing.all(engine, classic, modern, servers.get(0), servers.get(1));
  }

  private int port(int server) {
    return NativeSql.port(servers.get(server));
  }

  private static Cluster.Shard shard(int port) {
    return Cluster.Shard.of(Replica.at("127.0.0.1", port));
  }

  private ShardedRows.Asking in(Session session, String format) {
    return sql -> ShardedRows.text(session, sql, format, engine.allocator());
  }

  private List<String> differencesAsInitiator(List<String> queries) throws IOException {
    Session sharded = new Session(engine);
    sharded.execute("USE dist").close();
    sharded.execute("SET distributed_product_mode = 'global'").close();
    return ShardedRows.differences(
        queries, in(whole, ShardedRows.FORMAT), in(sharded, ShardedRows.FORMAT));
  }

  @Test
  void coppiceMergesItsOwnShardWithOneOfTheModernEngine() throws IOException {
    List<String> queries = new ArrayList<>(ShardedRows.queries(SEED, QUERIES));
    queries.add("SELECT sumCount(n), sumCount(dec), sumCountIf(n, b), sumCount(i128) FROM t");
    queries.add(
        "SELECT NULL, [], [NULL], (1, NULL), id FROM t WHERE dt < now() ORDER BY id LIMIT 2");
    queries.add(
        "SELECT k, SUM(id), sum(id), countIf(arrayExists(k -> k > 1, arr)) FROM (SELECT * FROM t) GROUP BY k ORDER BY k");
    queries.add("SELECT NULL, id + 1 AS n FROM (SELECT * FROM t) ORDER BY n DESC LIMIT 2");
    assertThat(differencesAsInitiator(queries)).isEmpty();
  }

  @Test
  void theModernEngineGetsNoSettingThatItLacks() throws IOException {
    String own = " SETTINGS use_columns_cache = 0, coppice_use_plan_cache = 0";
    String numbers = "(SELECT number AS id FROM numbers(9)" + own + ")";
    assertThat(
            differencesAsInitiator(
                List.of(
                    "SELECT count() FROM t" + own,
                    "SELECT count() FROM (SELECT id FROM t" + own + ")",
                    "SELECT count() FROM t WHERE id IN " + numbers,
                    "SELECT count() FROM t JOIN " + numbers + " AS few USING (id)")))
        .isEmpty();
  }

  @Test
  void pathsOfDocumentsGoToShardsInBothDirections() throws IOException {
    assertThat(differencesAsInitiator(DOCUMENT_QUERIES)).isEmpty();
    String remote =
        "FROM remote('127.0.0.1:%s,127.0.0.1:%s', share.docs) AS docs".formatted(port(0), port(1));
    assertThat(
            ShardedRows.differences(
                DOCUMENT_QUERIES,
                in(whole, "TSV"),
                sql -> modern.text(sql.replace("FROM docs", remote)) + "\n"))
        .isEmpty();
  }

  @Test
  void coppiceMergesItsOwnShardWithOneOfTheClassicEngine() throws IOException {
    List<String> queries = new ArrayList<>(OLD_QUERIES);
    OLD_QUERIES.forEach(sql -> queries.add(sql.replace("FROM old", "FROM (SELECT * FROM old)")));
    queries.add("SELECT k, SUM(id), sum(id) FROM old GROUP BY k HAVING k > 1 ORDER BY k");
    queries.add(
        "SELECT k, sum(n), quantileExact(0.9)(f), argMax(s, id) FROM old GROUP BY k ORDER BY k");
    assertThat(differencesAsInitiator(queries)).isEmpty();
    String remote = "SELECT count() FROM remote('127.0.0.1:" + classic.tcpPort(1) + "', share.old)";
    assertThat(in(whole, "TSV").ask(remote)).isEqualTo("1500\n");
  }

  @Test
  void theClassicEngineMergesTwoShardsOfCoppice() {
    String remote =
        "FROM remote('127.0.0.1:%s,127.0.0.1:%s', share.old)".formatted(port(0), port(1));
    assertThat(
            ShardedRows.differences(
                OLD_QUERIES,
                in(whole, "TSV"),
                sql -> classic.text(sql.replace("FROM old", remote))))
        .isEmpty();
  }

  @Test
  void theModernEngineMergesTwoShardsOfCoppiceAndInsertsIntoThem() throws IOException {
    String shard = "<shard><replica><host>127.0.0.1</host><port>%s</port></replica></shard>";
    Path config =
        Files.writeString(
            directory.resolve("clusters.xml"),
            "<clickhouse><remote_servers><two>%s%s</two></remote_servers></clickhouse>"
                .formatted(shard.formatted(port(0)), shard.formatted(port(1))));
    try (ChdbPeer peer = ChdbPeer.start(directory.resolve("initiator"), config)) {
      peer.run(RandomQueries.CREATE.replace("TABLE t", "TABLE whole"));
      peer.run(RandomQueries.INSERT.replace("INTO t", "INTO whole"));
      peer.run("CREATE TABLE sharded AS whole ENGINE = Distributed(two, share, t, id)");
      peer.run("SET distributed_product_mode = 'global'");
      // With it, 26.7 refuses quantile(1)(x) beside another quantile of x.
      peer.run("SET optimize_syntax_fuse_functions = 0");
      Function<String, ShardedRows.Asking> over =
          table ->
              sql ->
                  new String(
                      peer.query(
                          sql.replaceAll("FROM t\\b", "FROM " + table + " AS t"),
                          ShardedRows.FORMAT),
                      StandardCharsets.UTF_8);
      List<String> queries = new ArrayList<>(ShardedRows.queries(SEED + 1, QUERIES));
      queries.removeIf(sql -> sql.contains("sum(DISTINCT")); // refused, see below
      queries.addAll(
          List.of(
              "SELECT sum(k), count(k), avg(k), sum(n), avg(n), count(n), avg(f + 1.5) FROM t",
              "SELECT id, count() FROM t GROUP BY id ORDER BY id LIMIT 5, 3 SETTINGS optimize_skip_unused_shards = 1",
              "SELECT id, k FROM t ORDER BY id LIMIT 1 BY id LIMIT 4 SETTINGS optimize_skip_unused_shards = 1",
              "SELECT k, id FROM t ORDER BY id LIMIT 1, 2 BY k LIMIT 5",
              "SELECT id, s FROM t WHERE id IN (3, 4) ORDER BY id SETTINGS optimize_skip_unused_shards = 1",
              "SELECT id + 0.5, id - -1, 'it''s', [1, 2], NULL, d + 1, toDate('2020-01-01') FROM t ORDER BY id LIMIT 2",
              "SELECT countIf(d > '2024-02-01'), countIf(d > toDate('2024-02-01')) FROM t",
              "SELECT sumIf(id, dec > toDecimal32(1.5, 2)), countIf(e = 'red'), countIf(dt < toDateTime64('2024-01-03 00:00:00.5', 3)), countIf(b = true) FROM t",
              "SELECT arrayConcat(arr, [1, 2]) AS a, max(f * 2.0), min(concat(s, toString(1 + 1))), [], max(id) - 1 FROM t GROUP BY a ORDER BY a",
              "SELECT countIf(dt > now() - INTERVAL 1 DAY), max(if(b, 1e100, NULL)), uniqExact((k, 'a')) FROM t",
              "SELECT toStartOfMonth(d) AS m, sum(dec * 2), sum(id > (SELECT 7)) FROM t GROUP BY m ORDER BY m",
              "SELECT count() FROM t WHERE has((SELECT groupArray(number) FROM numbers(500)), id)"));
      assertThat(ShardedRows.differences(queries, over.apply("whole"), over.apply("sharded")))
          .isEmpty();
      assertThat(peer.text("SELECT _shard_num, count() FROM sharded GROUP BY 1 ORDER BY 1"))
          .isEqualTo("1\t1000\n2\t1000");

      for (CoppiceServer server : servers) {
        server.engine().createTable(RandomQueries.CREATE.replace("TABLE t", "TABLE share.copy"));
      }
      peer.run("CREATE TABLE copy AS whole ENGINE = Distributed(two, share, copy, id)");
      peer.run("INSERT INTO copy SELECT * FROM whole WHERE id < 1000");
      peer.run("SYSTEM FLUSH DISTRIBUTED copy");
      peer.run(
          "INSERT INTO copy SETTINGS distributed_foreground_insert = 1 SELECT * FROM whole WHERE id >= 1000");
      assertThat(peer.text("SELECT * FROM copy ORDER BY id"))
          .isEqualTo(peer.text("SELECT * FROM whole ORDER BY id"));
      for (String aggregate : List.of("countIf(k IN (1, 2))", "sum(DISTINCT k)")) {
        assertThatThrownBy(() -> peer.text("SELECT " + aggregate + " FROM sharded"))
            .hasMessageContaining("NOT_IMPLEMENTED");
      }
    }
  }
}
