package io.coppice.server;

import static io.coppice.server.OneHostCluster.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.FileServer;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.parse.Parser;
import io.coppice.query.Session;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A random condition, in a random session, selects the same rows by every route: in mutations, on
 * the hosts of a cluster, on shards, in views, policies, SQL functions and correlated subqueries. A
 * route may refuse it only as {@link #REFUSALS} says. {@code -Dcoppice.minutes=N} goes on with
 * further seeds.
 */
@Tag("sweep")
@Tag("extended")
class RoutesPropertyTest {
  /** The limits that the manual states. */
  private static final Pattern REFUSALS = Pattern.compile("a correlated subquery is not supported");

  private static final String PATCHED =
      " SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1";

  @TempDir Path directory;
  private OneHostCluster cluster;
  private final Map<String, Function<Trial, List<String>>> routes = new LinkedHashMap<>();
  private int marks;

  /** A condition in the session of its author. What is stored is read in another session. */
  private record Trial(String condition, List<String> author, List<String> reader) {}

  @Test
  void aConditionSelectsTheSameRowsByEveryRoute() throws IOException {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    long first = Seeds.seed();
    System.out.println("RoutesPropertyTest: seeds from " + first);
    Map<String, Integer> answered = new TreeMap<>();
    List<String> wrong = new ArrayList<>();
    try (FileServer web = new FileServer(directory.resolve("files"));
        OneHostCluster started = new OneHostCluster(directory, web)) {
      cluster = started;
      createTables();
      addRoutes();
      addFileRoutes(web);
      int count = Seeds.count(Sweep.size(10, 60));
      long seed = first;
      for (; (seed < first + count || System.nanoTime() < end) && wrong.size() < 10; seed++) {
        try (SmallThresholds small = SmallThresholds.drawIfOdd(seed)) {
          int before = wrong.size();
          compare(seed, answered, wrong);
          if (wrong.size() > before) {
            System.out.println(small);
          }
        }
      }
      System.out.println(
          "RoutesPropertyTest: " + (seed - first) + " conditions, answers " + answered);
    }
    assertThat(wrong).isEmpty();
    assertThat(answered.keySet()).containsExactlyInAnyOrderElementsOf(routes.keySet());
  }

  /** Shards resolve an expression again, which must neither lose a setting nor add the reader's. */
  @Test
  void theSettingsOfNullsHoldByEveryRouteAndOnlyForTheirAuthor() throws IOException {
    List<String> off = List.of("USE shop", "SET prefer_localhost_replica = 0");
    List<String> on =
        List.of(
            off.get(0),
            off.get(1) + ", transform_null_in = 1, aggregate_functions_null_for_empty = 1");
    try (OneHostCluster started = new OneHostCluster(directory)) {
      cluster = started;
      createTables();
      addRoutes();
      query(
          "inner setting",
          "SELECT k FROM (SELECT k, n FROM shop.far SETTINGS transform_null_in = 1) WHERE $");
      query("subquery over shards", "SELECT k FROM (SELECT k, n FROM shop.far) WHERE $");
      query("key on shards", "SELECT k FROM shop.far GROUP BY k, ($) AS found HAVING found");
      query("state of shards", "SELECT k FROM shop.far GROUP BY k HAVING max($)");
      List<String> wrong = new ArrayList<>();
      for (String condition :
          List.of(
              "n NOT IN (2)",
              "n IN (3, NULL) OR k = ifNull((SELECT max(k) FROM gone WHERE 0), 2)",
              "n IN (SELECT nullIf(number, 0) FROM numbers(3))")) {
        assertThat(selected(on, condition).orElseThrow())
            .isNotEqualTo(selected(off, condition).orElseThrow());
        for (Trial trial : List.of(new Trial(condition, on, off), new Trial(condition, off, on))) {
          compare(0, trial, selected(trial.author(), condition), new TreeMap<>(), wrong);
        }
      }
      assertThat(wrong).isEmpty();
      Session naming = session(List.of("SET enable_named_columns_in_function_tuple = 1"));
      assertThat(OneHostCluster.values(naming, "SELECT k FROM shop.far WHERE (k, x) IN ((2, 0))"))
          .containsExactly("2");
      for (String query :
          List.of(
              "SELECT (k AS a, x AS b) FROM shop.far",
              "SELECT k FROM (SELECT k, x FROM shop.far) WHERE (k AS a, x AS b).1 = 2")) {
        assertThatThrownBy(() -> OneHostCluster.values(naming, query), query)
            .hasMessageContaining("across shards");
      }
      String twice = "remote('127.0.0.1:%1$s,127.0.0.1:%1$s', shop.t)".formatted(cluster.port);
      for (String query :
          List.of(
              "SELECT toString((sum(k), count(), avgIf(k, k > 1), uniq(k))) FROM $ WHERE k > 99",
              "SELECT toString((max(k), count())) FROM (SELECT k FROM $) WHERE k > 99",
              "SELECT toString((n GLOBAL IN (SELECT nullIf(number, 0) FROM numbers(3)) AS found, max(k))) FROM $ GROUP BY found",
              "SELECT n FROM $ GROUP BY n HAVING max(n) NOT IN (SELECT nullIf(number, 0) FROM numbers(3))")) {
        assertThat(OneHostCluster.values(session(on), query.replace("$", twice)))
            .as(query)
            .isEqualTo(OneHostCluster.values(session(on), query.replace("$", "shop.t")));
      }
    }
  }

  /** A parameter may be named after any column or alias that the lambda's body does not mention. */
  @Test
  void theNameOfAParameterChangesNoResult() throws IOException {
    // The ALIAS column hour reads at, and the alias twice reads k.
    String form = "(k * 2 AS twice) >= 0 AND arrayExists(# -> (# + hour + twice) % 3 = 0, [1])";
    List<String> names = new ArrayList<>(List.of("at", "k"));
    List<String> others = List.of("x", "n", "s", "day", "list", "doc", "mark", "number", "t");
    names.add(others.get(Math.floorMod(Seeds.seed(), others.size())));
    try (FileServer web = new FileServer(directory.resolve("files"));
        OneHostCluster started = new OneHostCluster(directory, web)) {
      cluster = started;
      createTables();
      addRoutes();
      addFileRoutes(web);
      List<String> session = List.of("USE shop");
      List<String> expected = selected(session, form.replace("#", "unused")).orElseThrow();
      assertThat(expected).isNotEmpty();
      List<String> wrong = new ArrayList<>();
      for (String name : names) {
        Trial trial = new Trial(form.replace("#", name), session, session);
        routes.forEach(
            (route, rows) -> {
              try {
                if (!rows.apply(trial).equals(expected)) {
                  wrong.add(route + " with " + name + "\n");
                }
              } catch (EngineException e) {
                if (!REFUSALS.matcher(e.getMessage()).find()) {
                  wrong.add(route + " with " + name + ": " + e.getMessage() + "\n");
                }
              }
            });
      }
      assertThat(wrong).isEmpty();
    }
  }

  private void compare(long seed, Map<String, Integer> answered, List<String> wrong) {
    RandomConditions random = new RandomConditions(seed);
    Trial trial;
    Optional<List<String>> expected;
    do {
      trial = new Trial(random.condition(), random.session(), random.session());
      expected = selected(trial.author(), trial.condition());
    } while (expected.isEmpty());
    compare(seed, trial, expected, answered, wrong);
  }

  private void compare(
      long seed,
      Trial trial,
      Optional<List<String>> expected,
      Map<String, Integer> answered,
      List<String> wrong) {
    for (Map.Entry<String, Function<Trial, List<String>>> route : routes.entrySet()) {
      // A policy is computed in its table's database with the default settings.
      Optional<List<String>> rows =
          route.getKey().startsWith("policy")
              ? selected(List.of("USE shop"), trial.condition())
              : expected;
      String where = "seed %s, route %s, %s: ".formatted(seed, route.getKey(), trial);
      try {
        if (rows.isPresent()) {
          List<String> found = route.getValue().apply(trial);
          answered.merge(route.getKey(), 1, Integer::sum);
          if (!found.equals(rows.get())) {
            wrong.add(where + "expected " + rows.get() + ", found " + found + "\n");
          }
        }
      } catch (EngineException e) {
        // Shards take a policy's set only as a list, and small thresholds shorten the longest list.
        boolean tooLong =
            seed % 2 != 0
                && route.getKey().equals("policy on shards")
                && e.code() == ErrorCode.SET_SIZE_LIMIT_EXCEEDED;
        if (!tooLong && !REFUSALS.matcher(e.getMessage()).find()) {
          wrong.add(where + e.getMessage() + "\n");
        }
      }
    }
  }

  /** Empty if a plain SELECT fails for any row, as for a NULL that is cast. */
  private Optional<List<String>> selected(List<String> session, String condition) {
    try {
      Session own = session(session);
      // An operand that a WHERE happens to skip may be computed by another route.
      Expression parsed = Parser.expression(condition);
      OneHostCluster.values(
          own, "SELECT ignore(" + String.join(", ", operands(parsed)) + ") FROM shop.t");
      return Optional.of(OneHostCluster.values(own, "SELECT k FROM shop.t WHERE " + condition));
    } catch (EngineException e) {
      assertThat(e.code())
          .as(condition + ": " + e.getMessage())
          .isNotIn(ErrorCode.LOGICAL_ERROR, ErrorCode.SYNTAX_ERROR);
      return Optional.empty();
    }
  }

  private static List<String> operands(Expression expression) {
    List<String> all = new ArrayList<>();
    if (expression.bare() instanceof FunctionCall call) {
      boolean lazy = call.name().matches("and|or|if");
      for (Expression argument : call.arguments()) {
        all.addAll(lazy ? List.of(argument.text()) : List.of());
        all.addAll(operands(argument));
      }
    }
    all.add("1");
    return all;
  }

  private Session session(List<String> statements) {
    return cluster.admin(statements.toArray(String[]::new));
  }

  private void createTables() {
    cluster.admin(
        "CREATE DATABASE shop",
        "CREATE DATABASE pub",
        "CREATE DATABASE logged ENGINE = Replicated('/logged', 'one', 'one')",
        "CREATE USER ann",
        "GRANT SELECT, dictGet, REMOTE ON *.* TO ann",
        "CREATE FUNCTION above AS (v) -> v + (SELECT count() FROM gone WHERE k > 3)",
        "CREATE FUNCTION is_gone AS (k) -> k IN (SELECT k FROM gone)");
    for (String table :
        List.of(
            "shop.t MergeTree ORDER BY (at, k) SETTINGS index_granularity = 4",
            "shop.fed Null",
            "shop.patched MergeTree ORDER BY k" + PATCHED,
            "shop.marked MergeTree ORDER BY k",
            "shop.replica ReplicatedMergeTree('/replica', 'one') ORDER BY k",
            "logged.marked MergeTree ORDER BY k")) {
      String[] parts = table.split(" ", 2);
      cluster.admin(
          "CREATE TABLE %s (%s) ENGINE = %s"
              .formatted(parts[0], RandomConditions.COLUMNS, parts[1]),
          "INSERT INTO " + parts[0] + " " + RandomConditions.ROWS);
    }
    cluster.admin("CREATE TABLE shop.far AS shop.t ENGINE = Distributed(c, shop, t)");
    for (String database : List.of("shop", "default", "pub")) {
      cluster.admin(
          "USE " + database,
          "CREATE TABLE gone (k UInt64, at DateTime, doc JSON, n UInt8) ENGINE = MergeTree ORDER BY"
              + " k",
          "INSERT INTO gone SELECT k, at, doc, 1 FROM shop.t WHERE k = 3 OR k %% %s = 1"
              .formatted(database.length()),
          "INSERT INTO gone SETTINGS input_format_try_infer_datetimes = 0 SELECT 30, at, line, 2"
              + " FROM shop.t WHERE k = 2",
          "CREATE TABLE gone_keys ENGINE = Memory AS SELECT k FROM gone",
          "CREATE DICTIONARY names (k UInt64, n UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE"
              + " 'gone')) LAYOUT(HASHED()) LIFETIME(0)");
    }
  }

  private void addRoutes() {
    query("shard", "SELECT k FROM shop.far WHERE $");
    query(
        "subquery on a shard", "SELECT k FROM shop.far WHERE k IN (SELECT k FROM shop.t WHERE $)");
    query(
        "join on a shard",
        "SELECT a.k FROM shop.far AS a JOIN (SELECT k FROM shop.t WHERE $) AS b ON a.k = b.k");
    query("view on a shard", "SELECT k FROM cluster(c, view(SELECT k FROM shop.t WHERE $))");
    query(
        "correlated",
        "SELECT number FROM numbers(24) AS o WHERE EXISTS (SELECT 1 FROM shop.t WHERE k = o.number"
            + " AND ($))");
    query(
        "outer columns",
        "SELECT k FROM shop.t WHERE EXISTS (SELECT 1 FROM numbers(1) WHERE number <= k AND ($))");
    marked("mutation", "shop.marked", "ALTER TABLE shop.marked");
    marked("replicated mutation", "shop.replica", "ALTER TABLE shop.replica");
    marked("on cluster", "shop.marked", "ALTER TABLE shop.marked ON CLUSTER c");
    marked("replicated database", "logged.marked", "ALTER TABLE logged.marked");
    routes.put(
        "lightweight update", trial -> marked(trial, "shop.patched", "UPDATE shop.patched SET"));
    stored(
        "assignment",
        "SELECT k FROM shop.marked WHERE mark = 1",
        "ALTER TABLE shop.marked UPDATE mark = ifNull(($) != 0, 0) WHERE 1");
    stored(
        "delete",
        "SELECT k FROM shop.t WHERE k NOT IN (SELECT k FROM shop.rest)",
        "CREATE OR REPLACE TABLE shop.rest CLONE AS shop.t",
        "DELETE FROM shop.rest WHERE $");
    stored(
        "table on cluster",
        "SELECT k FROM pub.copy",
        "CREATE OR REPLACE TABLE pub.copy ON CLUSTER c ENGINE = MergeTree ORDER BY k AS SELECT k"
            + " FROM shop.t WHERE $");
    stored(
        "definer's view",
        "SELECT k FROM pub.v",
        "CREATE OR REPLACE VIEW pub.v SQL SECURITY NONE AS SELECT k FROM shop.t WHERE $");
    stored(
        "view on cluster",
        "SELECT k FROM cluster(c, pub.v)",
        "CREATE OR REPLACE VIEW pub.v ON CLUSTER c SQL SECURITY NONE AS SELECT k FROM shop.t WHERE"
            + " $");
    stored(
        "view with parameters",
        "SELECT k FROM pub.v(least = 0)",
        "CREATE OR REPLACE VIEW pub.v SQL SECURITY NONE AS SELECT k FROM shop.t WHERE k >="
            + " {least:UInt8} AND ($)");
    routes.put("view", this::invokersView);
    routes.put("around a view", this::aroundView);
    routes.put("materialized view", this::materializedView);
    routes.put("function", this::function);
    routes.put("policy", trial -> policy(trial, "shop.t"));
    routes.put("policy on shards", trial -> policy(trial, "shop.far"));
  }

  /** The rows of the table, in files below the server's {@code user_files_path}. */
  private void addFileRoutes(FileServer web) throws IOException {
    String columns = RandomConditions.COLUMNS.replaceFirst(" hour UInt8 ALIAS [^,]*,", "");
    String structure = "'" + columns.replace("'", "''") + "'";
    Path files = directory.resolve("files");
    cluster.admin(
        "INSERT INTO FUNCTION file('%s/bucket/{_partition_id}.native') PARTITION BY k %% 2 SELECT * FROM shop.t"
            .formatted(files));
    String arguments = "bucket/{0,1}.native', Native, " + structure + ")";
    Map<String, String> functions =
        Map.of(
            "file", "file('" + files + "/" + arguments,
            "url", "url('" + web.url("") + arguments,
            "s3", "s3('" + web.url("") + arguments);
    functions.forEach(
        (name, function) -> {
          String read = "WITH toHour(v.at) AS hour SELECT k FROM " + function + " AS v WHERE $";
          query(name, read);
          query(name + " on a shard", "SELECT k FROM cluster(c, view(" + read + "))");
          stored(
              name + " in a view",
              "SELECT k FROM pub.v",
              "CREATE OR REPLACE VIEW pub.v SQL SECURITY NONE AS " + read);
        });
    byte[] rows = Files.readAllBytes(files.resolve("bucket/0.native"));
    byte[] more = Files.readAllBytes(files.resolve("bucket/1.native"));
    routes.put(
        "input",
        trial -> {
          String insert =
              "INSERT INTO FUNCTION file('%s/kept.csv') SETTINGS engine_file_truncate_on_insert = 1 WITH toHour(v.at) AS hour SELECT k FROM input(%s) AS v WHERE %s FORMAT Native"
                  .formatted(files, structure, trial.condition());
          try {
            session(trial.author())
                .execute(
                    insert,
                    new SequenceInputStream(
                        new ByteArrayInputStream(rows), new ByteArrayInputStream(more)))
                .close();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return OneHostCluster.values(
              cluster.admin(), "SELECT k FROM file('" + files + "/kept.csv', CSV, 'k UInt64')");
        });
  }

  private void query(String route, String query) {
    routes.put(
        route,
        trial ->
            OneHostCluster.values(session(trial.author()), query.replace("$", trial.condition())));
  }

  private void stored(String route, String read, String... statements) {
    routes.put(
        route,
        trial -> {
          Session author = session(trial.author());
          for (String sql : statements) {
            run(author, sql.replace("$", trial.condition()));
          }
          return OneHostCluster.values(session(trial.reader()), read);
        });
  }

  private void marked(String route, String table, String alter) {
    routes.put(route, trial -> marked(trial, table, alter + " UPDATE"));
  }

  private List<String> marked(Trial trial, String table, String update) {
    int mark = ++marks + 1;
    run(
        session(trial.author()),
        "SET mutations_sync = 2",
        update + " mark = " + mark + " WHERE " + trial.condition());
    return OneHostCluster.values(
        cluster.admin(), "SELECT k FROM " + table + " WHERE mark = " + mark);
  }

  /** Its reader chooses the zone unless its author has named one. */
  private List<String> invokersView(Trial trial) {
    run(
        session(trial.author()),
        "CREATE OR REPLACE VIEW pub.v AS SELECT k FROM shop.t WHERE " + trial.condition());
    Session reader = session(trial.reader());
    if (trial.author().stream().noneMatch(sql -> sql.contains("session_timezone"))) {
      run(reader, "SET session_timezone = ''");
    }
    return OneHostCluster.values(reader, "SELECT k FROM pub.v");
  }

  /** The condition moves into a view that has other settings. */
  private List<String> aroundView(Trial trial) {
    run(session(trial.reader()), "CREATE OR REPLACE VIEW pub.v AS SELECT * FROM shop.t");
    return OneHostCluster.values(
        session(trial.author()),
        "SELECT k FROM pub.v WHERE "
            + trial.condition().replaceAll("\\bhour\\b(?!')", "toHour(v.at)"));
  }

  private List<String> materializedView(Trial trial) {
    run(
        session(trial.author()),
        "CREATE OR REPLACE MATERIALIZED VIEW pub.fed ENGINE = Memory AS SELECT k FROM shop.fed"
            + " WHERE "
            + trial.condition());
    try {
      return OneHostCluster.values(
          run(session(trial.reader()), "INSERT INTO shop.fed SELECT * FROM shop.t"),
          "SELECT k FROM pub.fed");
    } finally {
      cluster.admin("DROP VIEW pub.fed SYNC");
    }
  }

  private List<String> function(Trial trial) {
    String columns = "k, x, n, s, at, precise, tokyo, day, times, list, doc, line, d, hour";
    run(
        session(trial.reader()),
        "CREATE OR REPLACE FUNCTION chosen AS (" + columns + ") -> " + trial.condition());
    return OneHostCluster.values(
        session(trial.author()), "SELECT k FROM shop.t WHERE chosen(" + columns + ")");
  }

  private List<String> policy(Trial trial, String table) {
    run(
        session(trial.author()),
        "USE shop",
        "CREATE ROW POLICY OR REPLACE p ON shop.t USING " + trial.condition() + " TO ann");
    return OneHostCluster.values(
        cluster.login("ann", trial.reader().toArray(String[]::new)), "SELECT k FROM " + table);
  }
}
