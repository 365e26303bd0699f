package io.coppice.query.analyze;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Event;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Prepared;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Repeated and prepared queries give the same columns, rows and error codes with the caches of
 * syntax trees and plans as without them, whatever changes between their runs.
 */
@Tag("sweep")
@Tag("extended")
class PlanCachePropertyTest {

  private static final int STEPS = 400;

  /** Few queries recur in one history, so that their plans are reused. */
  private static final int QUERIES_IN_HISTORY = 10;

  private static final List<String> QUERIES =
      List.of(
          "SELECT * FROM %s WHERE k = ?",
          "SELECT * FROM %s WHERE k >= {key:Int64}",
          "SELECT * EXCEPT (s) APPLY toString FROM %s WHERE k != ?",
          "SELECT k, v + 1, toTypeName(v), s FROM %s PREWHERE k < 9 WHERE v > ? ORDER BY 1",
          "SELECT k + ? AS n, s FROM %s WHERE n > 2",
          "SELECT n FROM %s WHERE (k + ? AS n) > 2",
          "WITH ? AS n SELECT k, n FROM %s",
          "SELECT t.k, x.k FROM %s WHERE k = ?",
          "SELECT t.k FROM %s WHERE k != ?",
          "SELECT x.k FROM %s AS x WHERE k != ?",
          "SELECT k FROM %s ORDER BY k DESC LIMIT ?",
          "SELECT k %% 3 AS g, sum(v), max(s), count() FROM %s WHERE k != ? GROUP BY g",
          "SELECT k %% 3 AS g, sum(v), max(s), count() FROM %s GROUP BY g HAVING count() > ?",
          "SELECT k %% 3 AS g, sum(v), max(s), count() FROM %s GROUP BY g WITH ROLLUP",
          "SELECT k %% 3 AS g, sum(v), max(s), count() FROM %s GROUP BY g WITH TOTALS",
          "SELECT k %% 2, count() FROM %s WHERE k != ? GROUP BY 1",
          "SELECT -k AS k, max(k) FROM %s GROUP BY k",
          "SELECT k, sum(v) OVER w FROM %s WHERE k != ? WINDOW w AS (ORDER BY k)",
          "SELECT k, sum(v) OVER w FROM %s WHERE k != ? WINDOW w AS (ORDER BY k DESC)",
          "SELECT k, rank() OVER (ORDER BY k) FROM %s WHERE arrayJoin([1, ?]) > 0",
          "SELECT k, rank() OVER (ORDER BY k) FROM %s WHERE k > 2",
          "SELECT k, rank() OVER (ORDER BY k) FROM %s FINAL",
          "SELECT toString(toDateTime(k * 3600)) AS at, toTypeName(min(at)) FROM %s GROUP BY at",
          "SELECT f(k), count() FROM %s WHERE k != ? GROUP BY 1",
          "SELECT k FROM %s WHERE f(k) > ?",
          "SELECT k, currentDatabase(), currentUser(), getSetting('max_block_size') FROM %s",
          "SELECT k, (SELECT count() FROM u) FROM %s WHERE k != ?",
          "SELECT k, k IN (SELECT max(k) FROM u) FROM %s",
          "SELECT k, k IN keys FROM %s",
          "SELECT k FROM %s WHERE k IN (SELECT k + ? FROM u)",
          "SELECT k, count() FROM %s AS x WHERE EXISTS (SELECT 1 FROM u WHERE u.k = x.k + ?) GROUP BY k",
          "SELECT k, ? AS outer_value, (SELECT outer_value) FROM %s",
          "SELECT sum(v), count() FROM (SELECT * FROM %s WHERE k != ?) WHERE k < 7",
          "SELECT k FROM %s WHERE k = ? UNION ALL SELECT max(k) FROM u",
          "SELECT x.k, u.v FROM %s AS x JOIN u ON x.k = u.k WHERE x.k > ? AND u.v != ?",
          "SELECT x.k, u.s FROM %s AS x LEFT JOIN u ON x.v = u.k WHERE u.k = ?",
          "SELECT x.k, u.k FROM %s AS x, u WHERE x.k = ? AND u.k = 3 OR x.k = 3 AND u.k = ?",
          "WITH a AS (SELECT * FROM %s WHERE k >= ?) SELECT a.k, b.v FROM a JOIN a AS b USING k",
          "SELECT * FROM (SELECT k, count() AS n FROM %s GROUP BY k) WHERE k <= ? AND n >= ?",
          "SELECT k FROM (SELECT k, rank() OVER (ORDER BY k) AS n FROM %s) WHERE n <= ?",
          "SELECT k FROM (SELECT k, 2 AS c FROM %s) WHERE k IN (c, 5) OR c = ?",
          "SELECT k, v FROM %s FINAL PREWHERE k != ? WHERE k BETWEEN ? AND 5",
          "SELECT count(), min(k), max(length(s)) FROM %s WHERE k IN (?, ?)",
          "SELECT k FROM %s WHERE k > ? ORDER BY k DESC LIMIT 2",
          "SELECT k FROM %s WHERE k %% ? = ?",
          "SELECT count() FROM %s",
          "SELECT k + k + k FROM %s WHERE k IN (?, 1) OR k IN ?");

  private static final List<String> TABLES = List.of("t", "t", "t", "u", "w", "other.t");

  private static final List<Object> VALUES =
      Arrays.asList(
          0,
          1,
          2,
          3,
          3,
          5,
          -1,
          256,
          Long.MAX_VALUE,
          Long.MIN_VALUE,
          BigInteger.TWO.pow(64),
          2.5,
          0.0,
          -0.0,
          Double.NaN,
          new BigDecimal("3.00"),
          null,
          true,
          "3",
          "s",
          "",
          LocalDate.of(1970, 1, 4),
          List.of(1, 2),
          List.of());

  /** Each {@code %s} becomes a table. */
  private static final List<String> CHANGES =
      List.of(
          "INSERT INTO %s (k) SELECT count() + 20 FROM t",
          "INSERT INTO keys SELECT count() FROM keys",
          "ALTER TABLE %s MODIFY COLUMN v Float64",
          "ALTER TABLE %s MODIFY COLUMN v Nullable(Int32)",
          "ALTER TABLE %s ADD COLUMN extra UInt8 DEFAULT 7 FIRST",
          "ALTER TABLE %s ADD COLUMN extra UInt8 MATERIALIZED 7 FIRST",
          "ALTER TABLE %s MODIFY COLUMN extra REMOVE MATERIALIZED",
          "ALTER TABLE %s MODIFY COLUMN s String FIRST",
          "ALTER TABLE %s DROP COLUMN extra",
          "ALTER TABLE %s RENAME COLUMN s TO extra",
          "ALTER TABLE %s RENAME COLUMN extra TO s",
          "RENAME TABLE t TO gone, u TO t, gone TO u",
          "EXCHANGE TABLES %s AND %s",
          "DROP TABLE %s",
          "CREATE OR REPLACE TABLE %s ENGINE = ReplacingMergeTree ORDER BY k"
              + " AS SELECT toInt16(number) AS k, number / 2 AS v, 'new' AS s FROM numbers(6)",
          "CREATE OR REPLACE TABLE %s ENGINE = Memory"
              + " AS SELECT number AS k, toUInt8(number) AS v, [number] AS s FROM numbers(4)",
          "CREATE OR REPLACE VIEW w AS SELECT k, v * 2 AS v, s FROM t WHERE k > 1",
          "CREATE OR REPLACE VIEW w AS SELECT k, f(k) AS v, toString(k) AS s FROM u",
          "CREATE OR REPLACE FUNCTION f AS (x) -> x + 1",
          "CREATE OR REPLACE FUNCTION f AS (x) -> x / 2",
          "DROP FUNCTION f",
          "GRANT SELECT ON *.* TO ann",
          "GRANT SELECT ON *.* TO ann",
          "REVOKE SELECT ON %s FROM ann",
          "REVOKE SELECT(v) ON %s FROM ann",
          "CREATE ROW POLICY OR REPLACE p ON %s USING k < 4 TO ann",
          "CREATE ROW POLICY OR REPLACE p ON %s USING k > 2 TO ann",
          "CREATE ROW POLICY OR REPLACE p ON %s USING k < length(currentUser()) TO reader",
          "DROP ROW POLICY p ON %s",
          "GRANT reader TO ann",
          "REVOKE reader FROM ann",
          "GRANT SELECT ON %s TO reader",
          "REVOKE SELECT ON *.* FROM reader",
          "ALTER SETTINGS PROFILE default SETTINGS join_use_nulls = 1",
          "ALTER SETTINGS PROFILE default SETTINGS NONE",
          "CREATE OR REPLACE VIEW w SQL SECURITY NONE AS SELECT * FROM t WHERE k != 3",
          "CREATE OR REPLACE VIEW w AS SELECT t.k AS k, u.v AS v, t.s AS s FROM t LEFT JOIN u ON t.v = u.k",
          "ALTER TABLE %s ADD PROJECTION by_k (SELECT k, count() GROUP BY k)",
          "ALTER TABLE %s DROP PROJECTION by_k",
          "DELETE FROM %s WHERE k = 2");

  private static final List<String> SESSION_CHANGES =
      List.of(
          "USE other",
          "USE default",
          "USE default",
          "SET session_timezone = 'Asia/Tokyo'",
          "SET session_timezone = 'UTC'",
          "SET enable_positional_arguments = 0",
          "SET prefer_column_name_to_alias = 1",
          "SET asterisk_include_materialized_columns = 1",
          "SET group_by_use_nulls = 1",
          "SET aggregate_functions_null_for_empty = 1",
          "SET max_block_size = 1000",
          "SET join_use_nulls = 1",
          "SET final = 1",
          "SET query_plan_enable_optimizations = 0",
          "SET ROLE NONE",
          "SET ROLE ALL",
          "SET max_ast_elements = 13",
          "SET max_ast_elements = 50000",
          "CREATE TEMPORARY TABLE t AS SELECT 3 AS k, -1 AS v, 'temporary' AS s",
          "DROP TEMPORARY TABLE t");

  /** Two sessions with one history. Only the first uses the plan cache. */
  private record Twins(Session cached, Session plain, Map<String, Prepared> prepared) {}

  private interface Run {
    QueryResult run() throws IOException;
  }

  @Test
  void randomHistoriesGiveTheSameAnswersWithoutTheCaches() throws IOException {
    long hits = 0;
    int count = Seeds.count(Sweep.size(2, 30));
    for (int i = 0; i < count; i++) {
      hits += history(Seeds.seed() + i);
    }
    assertThat(hits).isPositive();
  }

  private static long history(long seed) throws IOException {
    Random random = new Random(seed);
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(seed)).withBackgroundThreads(0))) {
      Session admin = new Session(engine);
      create(admin);
      List<Twins> all =
          List.of(
              twins(new Session(engine), new Session(engine)),
              twins(Session.of(engine, "ann", "secret"), Session.of(engine, "ann", "secret")));
      List<String> queries =
          Stream.generate(() -> any(random, QUERIES).formatted(any(random, TABLES)))
              .limit(QUERIES_IN_HISTORY)
              .toList();
      List<String> history = new ArrayList<>();
      for (int step = 0; step < STEPS; step++) {
        Twins twins = any(random, all);
        int choice = random.nextInt(20);
        if (choice == 0) {
          String change = any(random, CHANGES).formatted(any(random, TABLES), any(random, TABLES));
          Session session = random.nextBoolean() ? admin : all.get(0).cached();
          // A change of a temporary table would reach only one of the twins.
          Session author = hasTemporaryTable(session) ? admin : session;
          history.add(change + " -- " + answer(() -> author.execute(change)));
        } else if (choice == 1) {
          String change = any(random, SESSION_CHANGES);
          history.add(change + " -- session " + all.indexOf(twins));
          assertThat(answer(() -> twins.cached().execute(change)))
              .isEqualTo(answer(() -> twins.plain().execute(change)));
        } else {
          String query = any(random, queries);
          Prepared prepared = twins.prepared().computeIfAbsent(query, twins.cached()::prepare);
          Object[] values = prepared.parameters().stream().map(one -> value(random)).toArray();
          // No cache has a text with a new comment.
          Prepared anew = twins.plain().prepare(query + " -- " + seed + " " + step);
          boolean asText = values.length == 0 && random.nextBoolean();
          assertThat(
                  answer(() -> asText ? twins.cached().execute(query) : prepared.execute(values)))
              .as(
                  () ->
                      "seed %s, session %s: %s with %s after%n%s"
                          .formatted(
                              seed,
                              all.indexOf(twins),
                              query,
                              Arrays.toString(values),
                              String.join("\n", history)))
              .isEqualTo(answer(() -> anew.execute(values)));
        }
      }
      return engine.statistics().count(Event.PLAN_CACHE_HITS);
    }
  }

  /** Most values are small integers, which share plans and often equal a query's literals. */
  private static Object value(Random random) {
    return random.nextInt(4) == 0 ? any(random, VALUES) : random.nextInt(7);
  }

  private static void create(Session admin) throws IOException {
    admin.update("CREATE DATABASE other");
    int rows = 8;
    for (String table : List.of("t", "u", "other.t", "other.u")) {
      admin.update(
          "CREATE TABLE %s (k UInt32, v %s, s String) ENGINE = ReplacingMergeTree ORDER BY k"
              .formatted(table, table.endsWith("t") ? "Int32" : "UInt8"));
      admin.update(
          "INSERT INTO %s SELECT number, number * 3, '%s' FROM numbers(%s)"
              .formatted(table, table, rows++));
    }
    admin.update("CREATE TABLE keys (k UInt64) ENGINE = Memory");
    admin.update("CREATE VIEW w AS SELECT * FROM t WHERE k != 1");
    admin.update("CREATE FUNCTION f AS (x) -> x * 2");
    admin.update("CREATE USER ann IDENTIFIED WITH plaintext_password BY 'secret'");
    admin.update("CREATE ROLE reader");
    admin.update("GRANT SELECT ON *.* TO reader");
    admin.update("GRANT reader TO ann");
    admin.update("CREATE SETTINGS PROFILE IF NOT EXISTS default");
    admin.update("GRANT SELECT, CREATE TEMPORARY TABLE, TABLE ENGINE ON *.* TO ann");
  }

  private static boolean hasTemporaryTable(Session session) throws IOException {
    return session.query(Long.class, "EXISTS TEMPORARY TABLE t").get(0) == 1;
  }

  private static Twins twins(Session cached, Session plain) throws IOException {
    plain.update("SET coppice_use_plan_cache = 0");
    return new Twins(cached, plain, new HashMap<>());
  }

  /** The columns and the sorted rows, or the error code. */
  private static List<String> answer(Run statement) throws IOException {
    try (QueryResult result = statement.run()) {
      List<String> lines = new ArrayList<>();
      while (result.next()) {
        lines.addAll(lines(result.batch()));
      }
      Collections.sort(lines);
      lines.add(result.columns().toString());
      result.totals().ifPresent(totals -> lines.addAll(lines(totals)));
      return lines;
    } catch (EngineException e) {
      return List.of(e.code().name());
    }
  }

  private static List<String> lines(VectorSchemaRoot batch) {
    return IntStream.range(0, batch.getRowCount())
        .mapToObj(
            row ->
                Arrays.deepToString(
                    batch.getFieldVectors().stream().map(one -> one.getObject(row)).toArray()))
        .toList();
  }

  private static <T> T any(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
