package io.coppice.server;

import static io.coppice.server.NativeSql.refused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.DistributionConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.RandomQueries;
import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.fixtures.peer.SocketProxy;
import io.coppice.parts.text.DataFormat;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Timeouts;
import io.coppice.query.InputTable;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * SELECT across shards. An embedded engine is the first of three shards and asks two servers for
 * the rest. It also has all rows in {@code default.t}; {@code dist.t} is the Distributed table.
 */
@Tag("sweep")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ShardedSelectTest {
  private final List<CoppiceServer> servers = new ArrayList<>();
  private Engine engine;
  private SocketProxy proxy;
  private Session session;
  private int closedPort;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    for (int i = 1; i <= 2; i++) {
      servers.add(
          NativeSql.start(
              directory.resolve("server" + i),
              i == 1 ? "remote_url_allow_hosts: {host_regexp: '127\\.0\\.0\\.1:\\d+'}" : ""));
      ShardedRows.createShare(http(i)::sql, i, 3);
    }
    closedPort = FreePorts.next();
    proxy = new SocketProxy(port(2));
    Replica dead = Replica.at("127.0.0.1", closedPort);
    Replica proxied = Replica.at("127.0.0.1", Integer.parseInt(proxy.address().split(":", 2)[1]));
    Cluster.Shard self = Cluster.Shard.of(Replica.thisEngine());
    Cluster.Shard second = Cluster.Shard.of(replica(1));
    Clusters clusters =
        Clusters.of(
            Cluster.of("three", self, second, Cluster.Shard.of(replica(2))),
            Cluster.of("lame", self, second, Cluster.Shard.of(dead)),
            Cluster.of("spare", self, second, Cluster.Shard.of(dead, proxied, replica(2))),
            Cluster.of("proxied", second, Cluster.Shard.of(proxied)),
            Cluster.of("pair", Cluster.Shard.of(replica(1), replica(2))),
            Cluster.of("self", self));
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("engine"))
                .withBackgroundThreads(0)
                .withDistribution(DistributionConfig.of(clusters)));
    session = new Session(engine);
    ShardedRows.createShare(this::ask, 0, 3);
    ask(RandomQueries.CREATE);
    ask(RandomQueries.INSERT);
    ask("CREATE DATABASE dist");
    for (String cluster : List.of("three", "lame", "spare")) {
      String name = cluster.equals("three") ? "t" : cluster;
      ask(
          "CREATE TABLE dist.%s AS t ENGINE = Distributed(%s, share, t, id)"
              .formatted(name, cluster));
    }
  }

  @BeforeEach
  void reset() throws IOException {
    session = new Session(engine);
    ask("USE dist");
    proxy.reset();
  }

  /** Fails too if memory was not given back. */
  @AfterAll
  void stop() throws IOException {
    Closing.all(engine, proxy, servers.get(0), servers.get(1));
  }

  private int port(int server) {
    return NativeSql.port(servers.get(server - 1));
  }

  private Replica replica(int server) {
    return Replica.at("127.0.0.1", port(server));
  }

  private Client http(int server) {
    return new Client(servers.get(server - 1).addresses().get(0));
  }

  private String ask(String sql) throws IOException {
    return ShardedRows.text(session, sql, "TSV", engine.allocator()).strip();
  }

  private List<String> differences(List<String> queries) throws IOException {
    ask("SET distributed_product_mode = 'global'");
    Session whole = new Session(engine);
    return ShardedRows.differences(
        queries,
        sql -> ShardedRows.text(whole, sql, ShardedRows.FORMAT, engine.allocator()),
        sql -> ShardedRows.text(session, sql, ShardedRows.FORMAT, engine.allocator()));
  }

  /** The rows that the last query of a shard sent. */
  private long rowsSent(int server) {
    return Long.parseLong(
        http(server)
            .sql(
                "SELECT anyLast(result_rows) FROM system.query_log WHERE type != 'QueryStart' AND (NOT is_initial_query OR query LIKE '%\\_\\_c1%' AND query NOT LIKE '%query_log%')")
            .strip());
  }

  @Test
  @Tag("extended")
  void randomQueriesOverThreeShardsEqualThoseOverOneTable() throws IOException {
    long seed = Seeds.seed();
    int count = Seeds.count(Sweep.size(120, 350), 1500);
    assertThat(differences(ShardedRows.queries(seed, count))).isEmpty();
  }

  /** A filter on arrayJoin was lost where the initiator joined the array again. */
  @Test
  void anArrayThatAFilterJoinsIsJoinedOnce() throws IOException {
    assertThat(
            differences(
                List.of(
                    "SELECT id, arrayJoin(arr) AS a, row_number() OVER (ORDER BY id, a) FROM t WHERE a = 2 ORDER BY id, a, 3",
                    "SELECT id, arrayJoin([1, 2]) AS a, count() OVER () FROM t WHERE a = 2 AND id < 9 ORDER BY id",
                    "SELECT id, count() OVER () FROM t WHERE arrayJoin([1, 2, 3]) > 1 AND id < 4 ORDER BY id",
                    "SELECT id, arrayJoin([1, 2]) AS a, arrayJoin([5, 6]) AS b, count() OVER () FROM t WHERE a = 2 AND id < 4 ORDER BY ALL",
                    "SELECT id, arrayJoin([[1, 2], [3]]) AS a, arrayJoin(a) AS b, count() OVER () FROM t WHERE b = 2 AND id < 4 ORDER BY ALL",
                    "SELECT id, arrayJoin([1, 2]) AS a, count() OVER () FROM t WHERE id < 4 ORDER BY ALL",
                    "SELECT sum(DISTINCT arrayJoin([1, 2]) AS a), count() FROM t WHERE a = 2",
                    "SELECT sum(DISTINCT id), sum(arrayJoin([1, 2])), count() FROM t WHERE id < 9")))
        .isEmpty();
  }

  private void createOnShards(String statement) throws IOException {
    ask(statement);
    http(1).sql(statement);
    http(2).sql(statement);
  }

  /** The key was computed in the zone of the session, by inserts and by the skipping of shards. */
  @Test
  void theZoneOfASessionChoosesNoShard() throws IOException {
    createOnShards(
        "CREATE TABLE share.timed (id UInt32, at DateTime) ENGINE = MergeTree ORDER BY id");
    ask(
        "CREATE TABLE timed AS share.timed ENGINE = Distributed(three, share, timed, toYYYYMMDD(at))");
    ask("SET distributed_foreground_insert = 1, optimize_skip_unused_shards = 1");
    ask("INSERT INTO timed VALUES (1, '2025-03-01 22:00:00'), (2, '2025-03-05 12:00:00')");
    ask("INSERT INTO timed SETTINGS session_timezone = 'Asia/Tokyo' VALUES (3, 1740866400)");
    assertThat(ask("SELECT uniq(_shard_num) FROM timed WHERE id != 2")).isEqualTo("1");
    ask("SET force_optimize_skip_unused_shards = 1");
    String found = "SELECT sum(id) FROM timed WHERE at ";
    assertThat(ask(found + "= '2025-03-01 22:00:00'")).isEqualTo("4");
    ask("SET session_timezone = 'Asia/Tokyo'");
    for (String condition :
        List.of(
            "= toDateTime(1740866400)",
            "= '2025-03-02 07:00:00'",
            "IN ('2025-03-02 07:00:00', '2025-03-02 07:00:01')")) {
      assertThat(ask(found + condition)).as(condition).isEqualTo("4");
    }
  }

  /** The shards were asked for such a column, and failed or gave their own. */
  @Test
  @Tag("extended")
  void anAliasOfTheDistributedTableHasItsOwnExpression() throws IOException {
    String columns =
        "(id UInt32, twice UInt64 ALIAS id * 2, more UInt16 ALIAS twice + 1, other Int64 ALIAS id %s,"
            + " pair Tuple(a UInt32, b String) ALIAS (id, 'x'), list Array(UInt64) ALIAS arrayMap(twice -> twice + id, [1, 2]))";
    createOnShards(
        "CREATE TABLE share.aliased (id UInt32, other Int64 ALIAS id + 100) ENGINE = MergeTree ORDER BY id");
    ask(
        "CREATE TABLE aliased "
            + columns.formatted("- 100")
            + " ENGINE = Distributed(three, share, aliased, id)");
    ask(
        "CREATE TABLE default.aliased "
            + columns.formatted("- 100")
            + " ENGINE = MergeTree ORDER BY id");
    for (String table : List.of("aliased", "default.aliased")) {
      ask(
          "INSERT INTO "
              + table
              + " SETTINGS distributed_foreground_insert = 1 SELECT number FROM numbers(7)");
    }
    assertThat(ask("SELECT twice, other FROM aliased WHERE id = 2")).isEqualTo("4\t-98");
    assertThat(
            differences(
                List.of(
                    "SELECT twice, more, other, pair, list FROM aliased WHERE more > 3 ORDER BY other",
                    "SELECT pair.a, pair.b, list.size0 FROM aliased ORDER BY 1",
                    "SELECT more % 3 AS k, sum(other) FROM aliased GROUP BY k ORDER BY k",
                    "SELECT arrayMap(id -> id + twice, [10]) FROM aliased ORDER BY 1",
                    "SELECT twice, sum(other) OVER (ORDER BY more) FROM aliased ORDER BY 1",
                    "SELECT twice, e FROM aliased ARRAY JOIN list AS e ORDER BY ALL",
                    "SELECT a.more, n.number FROM aliased AS a JOIN numbers(9) AS n ON a.twice = n.number ORDER BY ALL",
                    "SELECT a.other, n.number FROM numbers(9) AS n JOIN aliased AS a ON a.twice = n.number ORDER BY ALL",
                    "SELECT count() FROM aliased WHERE id GLOBAL IN (SELECT twice FROM aliased)")))
        .isEmpty();
  }

  @Test
  @Tag("extended")
  void awkwardQueriesEqualThoseOverOneTable() throws IOException {
    assertThat(
            differences(
                List.of(
                    "SELECT * FROM t ORDER BY ALL LIMIT 3",
                    "SELECT 5 AS x, count() FROM t GROUP BY x ORDER BY x",
                    "SELECT count() FROM t WHERE 0",
                    "SELECT 1 AS x, id FROM t ORDER BY x, id DESC LIMIT 2 BY x",
                    "SELECT k + 1 AS k, sum(id) AS id FROM t GROUP BY ALL ORDER BY 2 DESC, 1",
                    "SELECT k, k, count(), count() FROM t GROUP BY k, k ORDER BY k",
                    "SELECT k FROM t ORDER BY k LIMIT 3 WITH TIES",
                    "SELECT k, id FROM t ORDER BY id LIMIT 2, 2 BY k LIMIT 3, 9",
                    "SELECT k, id FROM t ORDER BY id DESC LIMIT 2 BY k LIMIT 9",
                    "SELECT DISTINCT k FROM t ORDER BY -k LIMIT 4",
                    "SELECT DISTINCT count() FROM t GROUP BY k ORDER BY 1",
                    "SELECT id FROM t ORDER BY id OFFSET 1997",
                    "SELECT id AS x FROM t HAVING x < 3 ORDER BY x",
                    "SELECT uniqExact(now()), count(1), sum(2), corr(id, u8) > 0 FROM t",
                    "SELECT sumCount(n), sumCount(dec), sumMap([k], [u8]), sumArray(arr) FROM t",
                    "SELECT sumMerge(s) FROM (SELECT sumState(id) AS s FROM t GROUP BY k)",
                    "SELECT finalizeAggregation(uniqExactState(k)), median(k), quantile(k) FROM t",
                    "SELECT k FROM t GROUP BY k HAVING k IN (SELECT 2) OR count() IN (SELECT 181) ORDER BY k",
                    "SELECT countIf(id IN (SELECT number FROM numbers(9))) FROM t",
                    "SELECT count() FROM t WHERE id GLOBAL NOT IN (SELECT number * 2 FROM numbers(100000))",
                    "SELECT count() FROM t WHERE (k, s) GLOBAL IN (SELECT k, s FROM t WHERE id < 0)",
                    "WITH 7 AS top, q AS (SELECT number FROM numbers(top)) SELECT sum(id) FROM t WHERE id IN q",
                    "SELECT arrayMap(k -> k + t.k, arr), `t`.`s` FROM t WHERE s != '\\'\\\\' ORDER BY id LIMIT 5",
                    "SELECT count() FROM numbers(3000) WHERE number IN (SELECT id FROM t)",
                    "SELECT toDateTime(1700000000 + id) FROM t WHERE toHour(toDateTime(id * 60)) = 9 ORDER BY id LIMIT 1 SETTINGS session_timezone = 'Asia/Tokyo'",
                    "SELECT count() FROM t SETTINGS max_result_rows = 1",
                    "SELECT k, count() FROM t GROUP BY k ORDER BY k LIMIT 2 SETTINGS max_result_rows = 2, result_overflow_mode = 'break', max_block_size = 2")))
        .isEmpty();
    refused(ErrorCode.NOT_AN_AGGREGATE, () -> ask("SELECT s, count() FROM t GROUP BY k"));
    refused(ErrorCode.ILLEGAL_AGGREGATION, () -> ask("SELECT k FROM t WHERE count() > 1"));
  }

  @Test
  void filtersAggregationAndLimitsRunOnTheShards() throws IOException {
    ask("SELECT k, uniq(id), avg(f) FROM t GROUP BY k");
    assertThat(rowsSent(1)).isEqualTo(11);
    ask("SELECT id FROM t ORDER BY f, id LIMIT 2, 3");
    assertThat(rowsSent(1)).isEqualTo(5);
    assertThat(ask("SELECT id, _shard_num, shardCount() FROM t WHERE id IN (4, 5) ORDER BY id"))
        .isEqualTo("4\t2\t3\n5\t3\t3");
    assertThat(rowsSent(2)).isEqualTo(1);
    assertThat(session.read().rows()).isPositive();
    assertThat(ask("SELECT count() FROM t ORDER BY 1 SETTINGS distributed_group_by_no_merge = 2"))
        .isEqualTo("666\n667\n667");
    refused(
        ErrorCode.TOO_MANY_ROWS,
        () -> ask("SELECT sum(id) FROM t SETTINGS max_rows_to_read = 1500"));
    String limited = "(SELECT number AS id FROM numbers(99) SETTINGS max_rows_to_read = 9)";
    refused(
        ErrorCode.TOO_MANY_ROWS, () -> ask("SELECT count() FROM t WHERE id GLOBAL IN " + limited));
    String partial =
        "SELECT max(id) FROM dist.t SETTINGS max_rows_to_read = 1500, read_overflow_mode = 'break'";
    refused(ErrorCode.BAD_ARGUMENTS, () -> ask("DELETE FROM share.t WHERE id > (" + partial + ")"));
  }

  @Test
  void finalAndSampleApplyOnEachShard() throws IOException {
    for (ShardedRows.Asking shard :
        List.<ShardedRows.Asking>of(this::ask, http(1)::sql, http(2)::sql)) {
      shard.ask(
          "CREATE TABLE share.r (k UInt8, v UInt8) ENGINE = ReplacingMergeTree ORDER BY k SAMPLE BY k");
      shard.ask("INSERT INTO share.r VALUES (1, 1), (200, 1)");
      shard.ask("INSERT INTO share.r VALUES (1, 10)");
    }
    assertThat(ask("SELECT sum(v) FROM cluster(three, share.r) FINAL")).isEqualTo("33");
    assertThat(ask("SELECT max(k), any(_sample_factor) FROM cluster('three', share, r) SAMPLE 1/2"))
        .isEqualTo("1\t2");
  }

  @Test
  void aPlainInReadsEachShardsOwnTableAndGlobalInThatOfTheInitiator() throws IOException {
    String next = " (SELECT id + 1 FROM share.t)";
    assertThat(ask("SELECT count() FROM t WHERE id IN" + next)).isEqualTo("0");
    assertThat(ask("SELECT count() FROM t WHERE id GLOBAL IN" + next)).isEqualTo("667");
    String twice = "SELECT count() FROM t WHERE id IN (SELECT id + 1 FROM t)";
    refused(ErrorCode.DISTRIBUTED_IN_JOIN_SUBQUERY_DENIED, () -> ask(twice));
    assertThat(ask(twice + " SETTINGS distributed_product_mode = 'local'")).isEqualTo("0");
    assertThat(ask(twice + " SETTINGS prefer_global_in_and_join = 1")).isEqualTo("1999");
    refused(
        ErrorCode.SET_SIZE_LIMIT_EXCEEDED,
        () -> ask(twice + " SETTINGS prefer_global_in_and_join = 1, max_rows_to_transfer = 9"));
  }

  @Test
  @Tag("extended")
  void joinsSubtotalsAndWindowsEqualThoseOverOneTable() throws IOException {
    assertThat(
            differences(
                List.of(
                    "SELECT a.k, count(), sum(b.u8) FROM t AS a JOIN t AS b ON a.id = b.id + 1 WHERE b.s != '' GROUP BY a.k ORDER BY 1",
                    "SELECT k, id, m FROM t GLOBAL LEFT JOIN (SELECT k, max(id) AS m FROM t WHERE k > 2 GROUP BY k) AS g USING k ORDER BY id LIMIT 9 SETTINGS join_use_nulls = 1",
                    "SELECT count() FROM t GLOBAL CROSS JOIN numbers(3) AS two",
                    "WITH q AS (SELECT number AS id FROM numbers(7)) SELECT * FROM t JOIN q USING id ORDER BY id",
                    "SELECT number, s FROM numbers(9) AS l LEFT JOIN t ON number * 3 = id AND k > 0 ORDER BY 1",
                    "SELECT count() FROM numbers(9) AS l, t WHERE id IN (SELECT number * 2 FROM numbers(10000))",
                    "SELECT e, count() FROM t LEFT ARRAY JOIN arr AS e WHERE e != 1 GROUP BY e ORDER BY e",
                    "SELECT id, arr FROM t ARRAY JOIN arr ORDER BY id, arr LIMIT 9",
                    "SELECT arrayJoin(arr) AS x, uniqExact(k) FROM t GROUP BY x ORDER BY x",
                    "SELECT k, b, sum(id), grouping(k, b) AS g FROM t GROUP BY CUBE(k, b) ORDER BY g, k, b",
                    "SELECT k, avg(id) FROM t GROUP BY GROUPING SETS ((k), ()) ORDER BY 2, 1",
                    "SELECT k, uniqExact(u8) FROM t GROUP BY k WITH TOTALS HAVING k > 3 ORDER BY k LIMIT 2",
                    "SELECT id, sum(u8) OVER w, row_number() OVER w FROM t WINDOW w AS (PARTITION BY k ORDER BY id) ORDER BY id DESC LIMIT 5",
                    "SELECT k, rank() OVER (ORDER BY sum(id)) FROM t GROUP BY k ORDER BY k",
                    "SELECT id FROM t QUALIFY rank() OVER (PARTITION BY k ORDER BY id) = 2 ORDER BY id LIMIT 3",
                    "SELECT id AS x FROM t QUALIFY x % 7 = 1 AND u8 > 3 ORDER BY x LIMIT 3",
                    "SELECT k, sum(id) AS n FROM t GROUP BY k QUALIFY n > avg(max(id) * 40) OVER () ORDER BY k")))
        .isEmpty();
  }

  @Test
  @Tag("extended")
  void setOperationsSubqueriesAndFilledRowsEqualThoseOverOneTable() throws IOException {
    assertThat(
            differences(
                List.of(
                    "SELECT * FROM (SELECT k FROM t WHERE id < 30 EXCEPT SELECT k FROM t WHERE id < 20) ORDER BY k",
                    "WITH 2 AS two SELECT k * 5 AS n, count() AS c FROM t GROUP BY n ORDER BY n WITH FILL STEP two INTERPOLATE (c AS c + 1) LIMIT 9",
                    "SELECT id * 3 AS n, s FROM t ORDER BY n DESC WITH FILL LIMIT 7",
                    "SELECT k, id FROM t ORDER BY ALL DESC LIMIT 3",
                    "WITH RECURSIVE r AS (SELECT id FROM t WHERE id = 1 UNION ALL SELECT id FROM t WHERE id GLOBAL IN (SELECT id * 3 FROM r)) SELECT * FROM r ORDER BY id",
                    "SELECT id, (SELECT max(id) FROM t AS b WHERE b.k = a.k) FROM t AS a WHERE id < 9 ORDER BY id",
                    "SELECT count() FROM t AS a WHERE NOT EXISTS (SELECT 1 FROM t AS b WHERE b.id = a.id + 5)",
                    "SELECT count() FILTER (WHERE k > 2), COLUMNS('^(id|k)$') APPLY max FROM t",
                    "SELECT k, count() FROM t GROUP BY k ORDER BY k SETTINGS limit = 2, offset = 1, additional_table_filters = {'t': 'id % 2 = 0'}")))
        .isEmpty();
  }

  @Test
  @Tag("extended")
  void aConditionAroundASubqueryGoesToTheShards() throws IOException {
    List<String> pushed =
        List.of(
            "SELECT * FROM (SELECT id + 1 AS n, s FROM t WHERE k != 1) WHERE n = 32 ORDER BY n",
            "SELECT * FROM (SELECT id, count() AS n FROM t GROUP BY id) WHERE id = 31 AND n > 0",
            "SELECT * FROM (SELECT id FROM t UNION ALL SELECT id FROM t) WHERE id = 31");
    for (String query : pushed) {
      assertThat(differences(List.of(query))).isEmpty();
      assertThat(rowsSent(1) + rowsSent(2)).as(query).isLessThanOrEqualTo(1);
    }
    assertThat(
            differences(
                List.of(
                    "SELECT * FROM (SELECT id FROM t ORDER BY id LIMIT 9) WHERE id > 5 ORDER BY id",
                    "SELECT * FROM (SELECT id, k FROM t ORDER BY id LIMIT 1 BY k) WHERE id > 2 ORDER BY id",
                    "SELECT * FROM (SELECT id, rank() OVER (ORDER BY id) FROM t) WHERE id = 31",
                    "SELECT * FROM (SELECT k, count() FROM t GROUP BY ROLLUP(k)) WHERE k = 0 ORDER BY 2",
                    "SELECT count() FROM (SELECT arrayJoin(arr) AS e FROM t) WHERE e = 1",
                    "SELECT count() FROM (SELECT id FROM t) WHERE id IN (SELECT number * 2 FROM numbers(9000))")))
        .isEmpty();
  }

  @Test
  void groupsAndLimitsAroundASubqueryAreComputedOnTheShards() throws IOException {
    for (String query :
        List.of(
            "SELECT n % 2 AS odd, sum(n), uniqExact(s) FROM (SELECT id + 1 AS n, s FROM t) GROUP BY odd ORDER BY odd",
            "WITH w AS (SELECT * FROM t) SELECT id, lower(s) FROM w ORDER BY id DESC LIMIT 2",
            "SELECT DISTINCT id % 2 AS odd FROM (SELECT * FROM t) ORDER BY odd",
            "SELECT count() FROM (SELECT id, arr FROM t) WHERE arrayExists(id -> id > 1, arr)")) {
      assertThat(differences(List.of(query))).isEmpty();
      assertThat(rowsSent(1) + rowsSent(2)).as(query).isBetween(1L, 4L);
    }
  }

  /** The states of the shards had another type, which could not be converted. */
  @Test
  void aColumnOfAnotherTypeOnTheShardsIsAggregated() throws IOException {
    ask("CREATE TABLE dist.widened (id Nullable(Int64)) ENGINE = Distributed(three, share, t)");
    assertThat(ask("SELECT sum(id), max(id), uniqExact(id) FROM widened"))
        .isEqualTo(ask("SELECT sum(id), max(id), uniqExact(id) FROM default.t"));
  }

  @Test
  void explainAnalyzeAsksTheShardsAndWorksOnBothPorts() throws IOException {
    assertThat(ask("EXPLAIN ANALYZE SELECT sum(id) FROM t WHERE id > 3"))
        .containsSubsequence("Aggregating", "I/O: rows 3 → 1", "ReadFromRemote", "(share.t)");
    String explain = "EXPLAIN ANALYZE SELECT * FROM numbers(5)";
    assertThat(http(1).sql(explain)).contains("I/O: rows 5 → 5");
    try (NativeClient client =
        NativeClient.connect(
            Endpoint.of("127.0.0.1", port(1)), Timeouts.DEFAULT, engine.allocator())) {
      assertThat(NativeSql.text(client.query(QueryPacket.of(explain)), engine.allocator()))
          .contains("I/O: rows 5 → 5");
    }
  }

  @Test
  void explainShowsWhatTheShardsRunAndAsksNone() throws IOException {
    assertThat(ask("EXPLAIN SELECT k, sum(id) FROM lame WHERE id > 3 GROUP BY k ORDER BY k"))
        .containsSubsequence(
            "Sorting",
            "Aggregating",
            "sumMerge(__c2)",
            "ReadFromRemote",
            "Shards: 1, 2, 3 of lame",
            "Query: SELECT k AS __c1, sumState(id) AS __c2 FROM share.t WHERE greater(id, 3) GROUP BY __c1");
    assertThat(ask("EXPLAIN SELECT s FROM t WHERE id = 4 SETTINGS optimize_skip_unused_shards = 1"))
        .contains("Shards: 2 of three");
  }

  @Test
  void aPlainJoinReadsEachShardsOwnTableAndAGlobalOneThatOfTheInitiator() throws IOException {
    String join = "SELECT count() FROM t AS a %s JOIN %s AS b ON a.id = b.id + 1";
    assertThat(ask(join.formatted("", "share.t"))).isEqualTo("0");
    assertThat(ask(join.formatted("GLOBAL", "share.t"))).isEqualTo("667");
    assertThat(ask(join.formatted("GLOBAL", "t"))).isEqualTo("1999");
    refused(ErrorCode.DISTRIBUTED_IN_JOIN_SUBQUERY_DENIED, () -> ask(join.formatted("", "t")));
    assertThat(ask(join.formatted("", "t") + " SETTINGS distributed_product_mode = 'local'"))
        .isEqualTo("0");
  }

  @Test
  void totalsComeOverHttp() {
    assertThat(http(1).sql("SELECT number, count() FROM numbers(2) GROUP BY number WITH TOTALS"))
        .isEqualTo("0\t1\n1\t1\n\n0\t2\n");
  }

  @Test
  void unusedShardsAreSkippedOnlyWhereTheFilterProvesIt() throws IOException {
    ask("SET optimize_skip_unused_shards = 1");
    for (String filter :
        List.of(
            "id = 3", "4 = id AND k < 99", "id IN (3, 4)", "id = 3 OR id = '4'", "id = 1 + 2")) {
      assertThat(ask("SELECT sum(id) FROM lame WHERE " + filter))
          .isEqualTo(ask("SELECT sum(id) FROM default.t WHERE " + filter));
    }
    assertThat(ask("SELECT sum(n) FROM (SELECT id AS n FROM lame) WHERE n IN (3, 4)"))
        .isEqualTo("7");
    for (String filter :
        List.of(
            "id = 5",
            "id < 2",
            "id = 3 OR k = 1",
            "id != 3",
            "id = 3.5",
            "id IN (SELECT 3)",
            "id IN (3, NULL)")) {
      refused(
          ErrorCode.ALL_CONNECTION_TRIES_FAILED, () -> ask("SELECT id FROM lame WHERE " + filter));
    }
    refused(
        ErrorCode.UNABLE_TO_SKIP_UNUSED_SHARDS,
        () -> ask("SELECT id FROM t SETTINGS force_optimize_skip_unused_shards = 1"));
  }

  @Test
  void aShardThatFailsIsNamedAndSkippedOnlyWhenUnavailableAndAskedTo() throws IOException {
    assertThatThrownBy(() -> ask("SELECT count() FROM lame"))
        .hasMessageContainingAll("shard 3 of cluster lame", "127.0.0.1:" + closedPort);
    assertThat(
            ask(
                "SELECT errors_count > 0, estimated_recovery_time > 0 FROM system.clusters WHERE cluster = 'lame' AND shard_num = 3"))
        .isEqualTo("1\t1");
    ask("SET skip_unavailable_shards = 1");
    assertThat(ask("SELECT count() FROM lame")).isEqualTo("1334");
    assertThatThrownBy(() -> ask("SELECT intDiv(1, id - 1999) FROM t"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ILLEGAL_DIVISION))
        .hasMessageContaining("shard 2 of cluster three (127.0.0.1:" + port(1) + ")");
    refused(
        ErrorCode.ALL_CONNECTION_TRIES_FAILED,
        () -> ask("SELECT * FROM cluster(three, share.absent)"));
  }

  @Test
  @Tag("extended")
  void anotherReplicaTakesOverUntilTheFirstRowHasCome() throws IOException {
    ask("SET load_balancing = 'in_order', handshake_timeout_ms = 1000");
    for (SocketProxy.Mode mode :
        List.of(SocketProxy.Mode.SWALLOW_REPLIES, SocketProxy.Mode.CUT_AT_REPLY)) {
      proxy.set(mode);
      assertThat(ask("SELECT count() FROM spare")).as("%s", mode).isEqualTo("2000");
    }
    proxy.reset();
    // The set of GLOBAL IN is read between the choice of the replicas and the query.
    InputTable.Opening cutting =
        () -> {
          proxy.reset();
          return new ByteArrayInputStream("3\n4\n5\n".getBytes(StandardCharsets.UTF_8));
        };
    session.input(
        "ids", new InputTable("ids", DataFormat.named("TSV"), Optional.of("id UInt64"), cutting));
    assertThat(ask("SELECT sum(id) FROM spare WHERE id IN ids")).isEqualTo("12");
    http(2).sql("CREATE TABLE only (k UInt8) ENGINE = MergeTree ORDER BY k AS SELECT 7");
    assertThat(ask("SELECT k FROM cluster(pair, default.only)")).isEqualTo("7");
    assertThat(ask("SELECT count() FROM clusterAllReplicas(pair, share.t)")).isEqualTo("1333");
  }

  @Test
  void aShardLostAmidItsRowsIsAnErrorAndNoShortResult() throws IOException {
    ask("SET skip_unavailable_shards = 1");
    try (QueryResult result =
        session.execute(
            "SELECT number FROM cluster(proxied, system.numbers) WHERE _shard_num = 2 OR number = 1e18")) {
      assertThat(result.next()).isTrue();
      proxy.reset();
      assertThatThrownBy(
              () -> {
                while (result.next()) {
                  assertThat(result.batch().getRowCount()).isPositive();
                }
              })
          .isInstanceOf(EngineException.class)
          .hasMessageContaining("shard 2 of cluster proxied");
    }
  }

  private void awaitEndless(int count) {
    for (int server = 1; server <= 2; server++) {
      Client client = http(server);
      Shard.eventually(
          () ->
              assertThat(client.sql("SELECT count() - 1 FROM system.processes"))
                  .isEqualTo(count + "\n"));
    }
  }

  @Test
  @Tag("extended")
  void cancellingAndALimitThatIsMetEndTheQueriesOfTheShards() throws IOException {
    try (QueryResult result =
        session.execute("SELECT count() FROM cluster(three, system.numbers)")) {
      CompletableFuture<Void> killer =
          CompletableFuture.runAsync(
              () -> {
                try {
                  awaitEndless(1);
                } finally {
                  session.cancel();
                }
              });
      refused(ErrorCode.QUERY_WAS_CANCELLED, result::next);
      killer.join();
    }
    awaitEndless(0);
    assertThat(
            ask(
                "SELECT number FROM clusterAllReplicas(pair, system.numbers) WHERE number + _shard_num = 2 LIMIT 1"))
        .isIn("0", "1");
    awaitEndless(0);
    refused(
        ErrorCode.TIMEOUT_EXCEEDED,
        () ->
            ask(
                "SELECT count() FROM cluster(pair, system.numbers) SETTINGS max_execution_time = 0.2"));
    awaitEndless(0);
  }

  @Test
  void remoteTakesPatternsAndIsForClientsOnlyWhereTheServerAllowsIt() throws IOException {
    String both = "'127.0.0.1:{%s,%s}'".formatted(port(1), port(2));
    String count = "SELECT count() FROM remote(" + both + ", share.t, 'default', '')";
    assertThat(ask(count)).isEqualTo("1333");
    assertThat(
            ask(
                "SELECT count() FROM remote('127.0.0.1:{%s|%s}', 'share', 't')"
                    .formatted(closedPort, port(2))))
        .isEqualTo("666");
    assertThat(ask("SELECT * FROM remote(" + both + ")")).isEqualTo("0\n0");
    assertThat(ask("DESCRIBE remote(" + both + ", numbers(1))")).startsWith("number\tUInt64");
    assertThat(http(1).sql(count)).isEqualTo("1333\n");
    refused(ErrorCode.UNACCEPTABLE_URL, () -> http(2).sql(count));
    refused(ErrorCode.UNACCEPTABLE_URL, () -> http(1).sql(count.replace("127.0.0.1", "localhost")));
    refused(ErrorCode.AUTHENTICATION_FAILED, () -> ask(count.replace("''", "'wrong'")));
    refused(ErrorCode.CLUSTER_DOESNT_EXIST, () -> ask("SELECT * FROM cluster(absent)"));
  }

  @Test
  void tablesThatPointAtEachOtherEndAtTheDepthLimit() throws IOException {
    ask("CREATE TABLE ping (k UInt8) ENGINE = Distributed(self, dist, pong)");
    ask("CREATE TABLE pong (k UInt8) ENGINE = Distributed(self, dist, ping)");
    refused(ErrorCode.TOO_LARGE_DISTRIBUTED_DEPTH, () -> ask("SELECT * FROM ping"));
    assertThat(
            ask(
                "SELECT uniqExact(k), count() FROM cluster(self, dist.t) WHERE id GLOBAL IN (SELECT * FROM numbers(50))"))
        .isEqualTo("11\t50");
  }

  @Test
  void otherServersGetTheRulesOfAViewAndTheSettingThatLetsAveragesWrap() throws IOException {
    String nulls = "SELECT count(CAST(nullIf(id, id), 'Dynamic')) FROM dist.t";
    ask("CREATE VIEW former_rules AS " + nulls + " SETTINGS coppice_function_rules = 'former'");
    String wraps = "SELECT ignore(avgState(toUInt64(id * 0 + 4611686018427387904))) FROM t";
    assertThat(ask(nulls)).isEqualTo("0");
    assertThat(
            ask(
                "SELECT countArray([CAST(nullIf(id, id), 'Dynamic')] AS a), countForEach(a) FROM t"))
        .isEqualTo("0\t[0]");
    assertThat(ask("SELECT * FROM former_rules")).isEqualTo(ask("SELECT count() FROM t"));
    assertThatThrownBy(() -> ask(wraps)).hasMessageContaining("overflows");
    assertThat(ask(wraps + " SETTINGS coppice_allow_value_loss = 1")).isEqualTo("0");
  }
}
