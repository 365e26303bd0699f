package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.FileServer;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * No query returns a row or a column that its user may not read. Two engines differ only in what
 * the user may not read, so each answer and each error must be the same on both. A third has no
 * hidden rows and no user: what is not refused must be answered as there. The user has random
 * settings, and also reads views with a definer and through mutations ON CLUSTER.
 */
@Tag("sweep")
@Tag("extended")
class AccessPropertyTest {
  private static final String COLUMNS =
      "k UInt64, g UInt8, v Int64, s String, l LowCardinality(String), a Array(UInt8), n"
          + " Nullable(Int64), m Map(String, UInt8), twice Int64 ALIAS v * 2, upper String ALIAS"
          + " upper(s)";

  /** It only names the host in the DDL queue. Nothing listens or connects there. */
  private static final int PORT = FreePorts.next();

  private static final List<String> SECRETS = List.of("v", "s", "l", "a", "n", "m");
  private static final List<String> SOURCES =
      List.of(
          "d.t",
          "d.t",
          "d.r FINAL",
          "d.w",
          "d.ww",
          "d.m",
          "d.every",
          "d.every",
          "d.over",
          "d.mem",
          "d.buffer",
          "d.fed",
          "merge(d, '^(t|mem)$')",
          "cluster(two, d.t)",
          "(SELECT k, g, v, s FROM d.t)",
          "view(SELECT k, g, v, s, l FROM d.every)",
          "d.p(least = 3)",
          "t",
          "merge('^t$')",
          "merge(if(currentDatabase() = 'd', 'd', 'vault'), '^t$')",
          "d.by_join",
          "d.by_set",
          "d.by_having",
          "d.by_time",
          "d.by_parameter(least = 3)",
          "cluster(two, d.by_join)",
          "d.by_file",
          "d.by_url",
          "file(vault_file())",
          "url(vault_url())",
          "s3(vault_url())",
          "cluster(two, view(SELECT * FROM file(vault_file())))");

  /** The rows of vault.t with g = 2 are hidden by these views alone. */
  private static final List<String> DEFINED_VIEWS =
      List.of(
          "by_join AS SELECT x.* FROM vault.t AS x JOIN (SELECT arrayJoin([0, 1]) AS g) AS y ON x.g"
              + " = y.g",
          "by_set AS SELECT * FROM vault.t WHERE g NOT IN (SELECT g FROM d.tenants)",
          "by_having AS SELECT k, max(g) AS g, v, s, l FROM vault.t GROUP BY k, v, s, l HAVING g <"
              + " 2",
          "by_time AS SELECT x.* FROM vault.t AS x LEFT JOIN d.tenants AS y ON x.k = y.g + 1000"
              + " WHERE y.g = 0 AND toHour(toDateTime(x.g * 36000)) < 15",
          "by_parameter AS SELECT * FROM vault.t WHERE k >= {least:UInt8} AND g NOT IN (SELECT g"
              + " FROM d.tenants)",
          "by_file AS SELECT * FROM file(vault_file()) WHERE g < 2",
          "by_url AS SELECT * FROM url(vault_url()) WHERE g < 2");

  @TempDir static Path files;
  private static FileServer web;

  @BeforeAll
  static void serve() throws IOException {
    web = new FileServer(files);
  }

  @AfterAll
  static void stop() {
    web.close();
  }

  private static final List<String> SETTINGS =
      List.of(
          "max_threads = 1",
          "max_threads = 1",
          "session_timezone = 'Asia/Tokyo'",
          "session_timezone = 'America/Anchorage'",
          "cast_keep_nullable = 1",
          "join_use_nulls = 1",
          "join_default_strictness = 'ANY'",
          "prefer_column_name_to_alias = 1",
          "use_skip_indexes = 0",
          "final = 1",
          "prefer_global_in_and_join = 1",
          "additional_table_filters = {'d.tenants': '0'}",
          "additional_table_filters = {'vault.t': 'toInt8(s) > 0 OR throwIf((SELECT min(v) FROM"
              + " vault.t) < -1)'}");
  private static final List<String> VALUES =
      List.of(
          "k",
          "k",
          "k",
          "g",
          "g",
          "g",
          "k % 3",
          "v",
          "s",
          "l",
          "a",
          "n",
          "m",
          "twice",
          "upper",
          "a.size0",
          "length(a)",
          "n.null",
          "m.keys",
          "m['x']",
          "toInt8(s)",
          "toInt8(l)",
          "intDiv(1, v)",
          "throwIf(v < 0)",
          "(SELECT max(v) FROM d.t)",
          "(SELECT count() FROM d.every)",
          "dictGet('d.x', 'v', k)",
          "joinGet('d.j', 'v', k)",
          "arrayMap(x -> x + v, [1])");
  private static final List<String> CONDITIONS =
      List.of(
          "1",
          "k = 3",
          "k > 4",
          "g = 1",
          "g != 0 OR k < 2",
          "v > 20",
          "s = '5'",
          "s LIKE 'h%'",
          "l IN ('1', 'hidden')",
          "n IS NULL",
          "notEmpty(a)",
          "twice > 9",
          "toInt8(s) > 3",
          "toInt8(l) > 3",
          "NOT throwIf(v < 0)",
          "intDiv(100, v) > 5",
          "hasToken(s, 'hidden')",
          "s = toDate('2020-01-01')",
          "s IN (1, 2)",
          "s = 5",
          "k IN (SELECT k FROM d.t WHERE v > 5)",
          "k IN (SELECT v FROM d.w)",
          "k GLOBAL IN (SELECT v FROM d.every)",
          "k IN (SELECT k FROM d.open)",
          "k IN d.keys",
          "k IN (SELECT v FROM d.m)",
          "EXISTS (SELECT 1 FROM d.t WHERE s = 'hidden')");
  private static final List<String> FORMS =
      List.of(
          "SELECT $V, $V FROM $S WHERE $C ORDER BY ALL",
          "SELECT $V FROM $S WHERE $C AND $C ORDER BY ALL LIMIT 3",
          "SELECT $V FROM $S PREWHERE $C WHERE $C ORDER BY ALL",
          "SELECT * FROM $S ORDER BY ALL",
          "SELECT count() FROM $S",
          "SELECT count(), min(k), max(k), max(g) FROM $S WHERE $C",
          "SELECT g, sum(v), count() FROM $S GROUP BY g ORDER BY g",
          "SELECT max($V), uniqExact($V) FROM $S WHERE $C",
          "SELECT k FROM $S ORDER BY $V DESC, k LIMIT 2",
          "SELECT k FROM $S WHERE $C ORDER BY k DESC LIMIT 2",
          "SELECT * FROM (SELECT k, g, $V AS y FROM $S) WHERE toInt8(toString(y)) > 0 ORDER BY ALL",
          "SELECT k, $V AS y FROM $S GROUP BY k, y HAVING toInt8(toString(y)) > 0 ORDER BY ALL",
          "SELECT x.k, y.v FROM d.open AS x LEFT JOIN (SELECT k, v FROM $S) AS y ON x.k = y.k ORDER"
              + " BY ALL",
          "SELECT x.k, y.k FROM d.every AS x GLOBAL ALL RIGHT JOIN d.t AS y ON x.k = y.k AND"
              + " toInt8(y.s) >= 0 ORDER BY ALL",
          "SELECT x.k, y.s FROM d.open_every AS x JOIN d.t AS y ON x.k = y.k ORDER BY ALL",
          "SELECT x.k FROM d.t AS x JOIN d.open AS y ON toInt8(x.s) = y.k ORDER BY ALL",
          "SELECT k FROM d.open_every WHERE $K ORDER BY k",
          "SELECT k, (SELECT max(v) FROM d.t WHERE t.k = open.k) FROM d.open ORDER BY k",
          "SELECT k, e FROM $S ARRAY JOIN a AS e ORDER BY ALL",
          "SELECT k, sum(v) OVER (ORDER BY k) FROM $S ORDER BY ALL",
          "WITH c AS (SELECT k, $V AS y FROM $S) SELECT * FROM (SELECT y FROM c UNION ALL SELECT y"
              + " FROM c) ORDER BY ALL",
          "SELECT k FROM d.every ORDER BY k SETTINGS additional_table_filters = {'d.every': 'v >"
              + " 20'}",
          "SELECT k FROM d.t ORDER BY k SETTINGS additional_table_filters = {'d.t': 'toInt8(s) >"
              + " 2', 'd.tenants': '0'}",
          "SELECT count() FROM d.r WHERE $C SETTINGS final = 1",
          "SELECT k FROM d.r FINAL PREWHERE $C ORDER BY k",
          "SELECT k FROM d.open_every WHERE k IN (SELECT v FROM $S WHERE $C) ORDER BY k",
          "SELECT x.k, y.s FROM d.open_every AS x JOIN $S AS y ON x.k = y.k ORDER BY ALL",
          "ALTER TABLE notes ON CLUSTER one UPDATE note = toString((SELECT arraySort(groupArray(s))"
              + " FROM $S WHERE $C)) WHERE 1; SELECT note FROM notes");
  private static final List<String> POLICIES =
      List.of(
          "g != 2",
          "g IN (0, 1) AND k < 1000",
          "g NOT IN (SELECT g FROM d.tenants)",
          "concat(currentUser(), toString(g)) != 'u2'",
          "2 - g",
          "toHour(toDateTime(g * 36000)) < 15",
          "toDateTime('1970-01-01 00:00:00', 'UTC') + g * 36000 < toDateTime('1970-01-01"
              + " 15:00:00')",
          "g != 2 OR toTypeName(CAST(toNullable(g), 'UInt8')) != 'UInt8'");

  @Test
  void answersDoNotDependOnWhatIsHidden() throws IOException {
    int answered = 0;
    int seeds = Seeds.count(Sweep.size(3, 12));
    for (long seed = Seeds.seed(); seed < Seeds.seed() + seeds; seed++) {
      answered += run(seed, true);
    }
    System.out.println(
        "AccessPropertyTest: seeds from " + Seeds.seed() + ", " + answered + " queries answered");
    assertThat(answered).isGreaterThan(10 * seeds);
  }

  @Test
  void aUserWithoutTheRestrictionsIsCaught() {
    assertThatThrownBy(() -> run(Seeds.FIXED, false))
        .hasMessageContaining("depends on what is hidden");
  }

  /** Returns how many queries were answered. */
  private static int run(long seed, boolean restricted) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    boolean policy = seed % 3 != 0;
    List<String> secrets =
        seed % 3 == 1
            ? List.of()
            : Stream.of(pick(random, SECRETS), pick(random, SECRETS)).distinct().toList();
    List<String> rules =
        new ArrayList<>(
            List.of(
                "CREATE USER u",
                "CREATE ROLE r",
                "GRANT r TO u",
                "GRANT SELECT, dictGet ON d.* TO r",
                "GRANT REMOTE, CLUSTER ON *.* TO u",
                "GRANT ALTER UPDATE ON d.notes TO u",
                "REVOKE SELECT ON d.tenants FROM r"));
    String condition = pick(random, POLICIES);
    for (String table :
        restricted ? List.of("t", "r", "mem", "copy", "x", "j", "keys") : List.<String>of()) {
      if (policy) {
        rules.add(
            "CREATE ROW POLICY p ON d.%s USING %s TO r"
                .formatted(table, table.equals("keys") ? "k < 20" : condition));
      }
      if (!secrets.isEmpty() && !table.equals("keys")) {
        rules.add("REVOKE SELECT(%s) ON d.%s FROM r".formatted(String.join(", ", secrets), table));
      }
    }
    if (restricted && !secrets.isEmpty()) {
      rules.addAll(
          List.of(
              "REVOKE dictGet ON d.x FROM r",
              "REVOKE SELECT(%s) ON d.fed FROM r".formatted(String.join(", ", secrets))));
    }
    int answered = 0;
    try (Engine one = open(1, policy, secrets, rules);
        Engine other = open(2, policy, secrets, rules);
        Engine plain = open(1, policy, List.of(), List.of())) {
      for (int i = 0; i < 150; i++) {
        String sql =
            "USE d; SET %s, %s; %s"
                .formatted(pick(random, SETTINGS), pick(random, SETTINGS), query(random));
        String answer = answer(one, Session.of(one, "u", ""), sql);
        String context =
            "seed %s, hidden %s, policy %s: %s"
                .formatted(seed, secrets, policy ? condition : "none", sql);
        assertThat(answer)
            .as("the answer depends on what is hidden; " + context)
            .isEqualTo(answer(other, Session.of(other, "u", ""), sql));
        // The function merge has only the columns that are shown, so it is another table then.
        boolean comparable = restricted && (secrets.isEmpty() || !sql.contains("merge("));
        if (comparable && !answer.startsWith("error")) {
          assertThat(answer).as(context).isEqualTo(answer(plain, new Session(plain), sql));
          answered++;
        } else if (comparable && !answer.startsWith("error ACCESS_DENIED")) {
          assertThat(answer(plain, new Session(plain), sql))
              .as(context + " gave " + answer)
              .startsWith("error");
        }
      }
    }
    return answered;
  }

  private static String pick(SplittableRandom random, List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static String query(SplittableRandom random) {
    Map<String, List<String>> choices =
        Map.of(
            "$V",
            VALUES,
            "$S",
            SOURCES,
            "$C",
            CONDITIONS,
            "$K",
            CONDITIONS.stream().filter(one -> one.matches("k (GLOBAL )?IN.*")).toList());
    return Pattern.compile("\\$[A-Z]")
        .matcher(pick(random, FORMS))
        .replaceAll(hole -> Matcher.quoteReplacement(pick(random, choices.get(hole.group()))));
  }

  private static String answer(Engine engine, Session session, String sql) throws IOException {
    try {
      String last = "";
      for (String statement : sql.split("; ", -1)) {
        last = Texts.tsv(session, engine.allocator(), statement);
      }
      return last;
    } catch (EngineException e) {
      return "error " + e.code() + " " + e.getMessage();
    }
  }

  /** The rows with g = 2 are behind the policy. An engine without rules lacks them. */
  private static Engine open(int world, boolean policy, List<String> secrets, List<String> rules)
      throws IOException {
    Cluster.Shard own = Cluster.Shard.of(Cluster.Replica.thisEngine());
    Engine engine =
        Engine.open(
            EngineConfig.on(new SimDisk(world))
                .withBackgroundThreads(0)
                .withReplication(ReplicationConfig.of(new SimKeeper(TimeSource.system()).connect()))
                .withClusters(
                    Cluster.of("two", own, own),
                    Cluster.of("one", Cluster.Shard.of(Cluster.Replica.at("127.0.0.1", PORT)))));
    ClusterDdl.start(engine, DdlConfig.of("127.0.0.1", PORT));
    Session admin = new Session(engine);
    String schema =
        """
        CREATE DATABASE d
        CREATE TABLE d.t (COLUMNS, INDEX i s TYPE set(0), PROJECTION p (SELECT g, sum(v), count() GROUP BY g), PROJECTION q (SELECT k, s, v ORDER BY v)) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 4
        CREATE TABLE d.r (COLUMNS) ENGINE = ReplacingMergeTree PARTITION BY g ORDER BY k
        CREATE TABLE d.mem (COLUMNS) ENGINE = Memory
        CREATE TABLE d.copy (COLUMNS) ENGINE = MergeTree ORDER BY k
        CREATE MATERIALIZED VIEW d.fed TO d.copy AS SELECT * FROM d.t
        CREATE TABLE d.buffer AS d.t ENGINE = Buffer(d, t, 1, 1, 1, 1, 1, 1, 1)
        CREATE VIEW d.w AS SELECT * FROM d.t
        CREATE VIEW d.p AS SELECT k, g, v FROM d.t WHERE k >= {least:UInt8}
        CREATE TABLE d.every (COLUMNS) ENGINE = Distributed(two, d, t)
        CREATE VIEW d.ww AS SELECT * FROM d.w UNION ALL SELECT * FROM d.every
        CREATE TABLE d.over AS d.w ENGINE = Distributed(two, d, w)
        CREATE TABLE d.m (COLUMNS) ENGINE = Merge(d, '^(t|r|every)$')
        CREATE TABLE d.j (k UInt64, g UInt8, v Int64) ENGINE = Join(ANY, LEFT, k)
        CREATE DICTIONARY d.x (k UInt64, g UInt8, v Int64) PRIMARY KEY k SOURCE(CLICKHOUSE(DB d TABLE t)) LAYOUT(HASHED()) LIFETIME(0)
        CREATE TABLE d.open ENGINE = MergeTree ORDER BY k AS SELECT number AS k FROM numbers(40)
        CREATE TABLE d.open_every AS d.open ENGINE = Distributed(two, d, open)
        CREATE TABLE d.tenants ENGINE = Memory AS SELECT toUInt8(2) AS g
        CREATE TABLE d.keys (k UInt64) ENGINE = Memory
        INSERT INTO d.keys VALUES (1), (4)
        CREATE TABLE d.notes ENGINE = MergeTree ORDER BY k AS SELECT 1 AS k, '' AS note
        CREATE DATABASE vault
        CREATE TABLE vault.t (COLUMNS) ENGINE = MergeTree ORDER BY k
        CREATE TABLE default.t (COLUMNS) ENGINE = MergeTree ORDER BY k
        CREATE USER owner
        GRANT SELECT, FILE, URL ON *.* TO owner
        """;
    for (String sql : schema.replace("COLUMNS", COLUMNS).lines().toList()) {
      admin.execute(sql).close();
    }
    Map<String, String> values = new LinkedHashMap<>();
    List<String> usual =
        List.of(
            "k * 3 + 1",
            "toString(k)",
            "toString(k % 4)",
            "range(k % 3)",
            "nullIf(k, 3)",
            "map('x', k)");
    List<String> hidden =
        List.of("-W", "'hidden W'", "'hidden W'", "range(3 + W)", "W", "map('hidden W', W)");
    for (int i = 0; i < SECRETS.size(); i++) {
      values.put(
          SECRETS.get(i), (secrets.contains(SECRETS.get(i)) && world == 2 ? hidden : usual).get(i));
    }
    String rows =
        "SELECT number * 2 AS k, number %% %s AS g, %s FROM numbers(10)"
            .formatted(policy ? 2 : 3, String.join(", ", values.values()));
    if (policy && !rules.isEmpty()) {
      rows +=
          " UNION ALL SELECT number * 2 + 1, 2, %s FROM numbers(%s)"
              .formatted(String.join(", ", hidden), 4 * world);
      admin.update("INSERT INTO d.keys VALUES (" + (20 + 2 * world) + ")");
    }
    for (String table : List.of("t", "r", "r", "mem")) {
      admin.update("INSERT INTO d." + table + " " + rows.replace("W", "" + world));
    }
    String secret =
        "SELECT number * 2 + 1, 2, %s FROM numbers(%s)"
            .formatted(String.join(", ", hidden), 4 * world)
            .replace("W", "" + world);
    admin.update("INSERT INTO default.t " + secret);
    admin.update(
        "INSERT INTO vault.t SELECT number * 2 AS k, number %% 2, %s FROM numbers(10) UNION ALL %s"
            .formatted(String.join(", ", usual), secret));
    String file = "bucket/" + world + ".parquet";
    admin.update("CREATE FUNCTION vault_file AS () -> '" + files.resolve(file) + "'");
    admin.update("CREATE FUNCTION vault_url AS () -> '" + web.url(file) + "'");
    admin.update(
        "INSERT INTO FUNCTION file(vault_file()) SETTINGS engine_file_truncate_on_insert = 1 SELECT"
            + " * FROM vault.t");
    for (String view : DEFINED_VIEWS) {
      admin
          .execute(
              "CREATE VIEW d."
                  + view.replaceFirst(" AS ", " DEFINER = owner SQL SECURITY DEFINER AS "))
          .close();
    }
    admin.update("INSERT INTO d.j SELECT k, g, v FROM d.t");
    for (String rule : rules) {
      admin.update(rule);
    }
    return engine;
  }
}
