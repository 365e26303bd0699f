package io.coppice.bench;

import io.coppice.base.check.Check;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * GROUP BY, ORDER BY, a join, a window and IN over distinct keys that do not fit in 500 MB, beside
 * chDB.
 *
 * <pre>
 * bench/run Spilling [KEYS [QUERY]]
 * </pre>
 *
 * <p>Each query runs once in each engine, and the answers must be equal. Coppice gets only the
 * limit. chDB fails with that limit, so it has none and spills from 150 MB on, which its windows
 * and sets cannot. QUERY is the name of the one query to run.
 */
public final class Spilling {
  private static final String LIMIT = " SETTINGS max_threads = 2, max_memory_usage = 500000000";
  private static final String THRESHOLDS =
      " SETTINGS max_threads = 2, max_bytes_before_external_group_by = 150000000, max_bytes_before_external_sort ="
          + " 150000000, max_bytes_ratio_before_external_sort = 0,"
          + " max_bytes_before_external_join = 150000000";

  private Spilling() {}

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws IOException {
    long keys = arguments.length > 0 ? Long.parseLong(arguments[0]) : 100_000_000;
    Path root = BenchData.directory().resolve("spilling");
    BenchData.deleteRecursively(root);
    EngineConfig config = EngineConfig.at(root.resolve("coppice")).withDurability(Durability.FAST);
    try (ChdbPeer peer = ChdbPeer.start(root.resolve("chdb"));
        Engine engine = Engine.open(config)) {
      engine.columnCache().setLimitBytes(0); // or later queries would find what earlier ones read
      Session session = new Session(engine);
      for (String statement :
          List.of(
              "CREATE TABLE t (k UInt64, v UInt8) ENGINE = MergeTree ORDER BY tuple()",
              "SYSTEM STOP MERGES t",
              "INSERT INTO t SELECT intHash64(number), number %% 200 FROM numbers(%s)"
                  .formatted(keys),
              "CREATE TABLE u (k UInt64, w UInt32) ENGINE = MergeTree ORDER BY tuple()",
              "SYSTEM STOP MERGES u",
              "INSERT INTO u SELECT intHash64(number * 2), number FROM numbers(%s)"
                  .formatted(keys))) {
        session.execute(statement).close();
        peer.run(statement);
      }
      System.out.println("| | Coppice, s | chDB, s | ratio |\n|---|---|---|---|");
      String groups = "SELECT k, count() AS n, sum(v) AS s FROM t GROUP BY k";
      String sums = "SELECT k, sum(v) OVER (ORDER BY k) AS s FROM t";
      Map<String, String> queries = new LinkedHashMap<>();
      queries.put("GROUP BY", "SELECT count(), sum(cityHash64(k, n, s)) FROM (" + groups + ")");
      queries.put("ORDER BY", "SELECT k, v FROM t ORDER BY k LIMIT 5 OFFSET " + (keys - 5));
      queries.put("JOIN", "SELECT count(), sum(cityHash64(t.k, v, w)) FROM t JOIN u ON t.k = u.k");
      queries.put("window", "SELECT sum(cityHash64(k, s)) FROM (" + sums + ")");
      queries.put("IN", "SELECT count(), sum(v) FROM t WHERE k IN (SELECT k FROM u)");
      for (Map.Entry<String, String> query : queries.entrySet()) {
        if (arguments.length < 2 || arguments[1].equals(query.getKey())) {
          measure(query.getKey(), query.getValue(), engine, peer);
        }
      }
    } finally {
      BenchData.deleteRecursively(root);
    }
  }

  private static void measure(String name, String query, Engine engine, ChdbPeer peer)
      throws IOException {
    long start = System.nanoTime();
    String ours = Answers.text(query + LIMIT, new Session(engine), engine.allocator());
    long between = System.nanoTime();
    byte[] answer = peer.query(query + THRESHOLDS, "TSV");
    double theirSeconds = (System.nanoTime() - between) / 1e9;
    double ourSeconds = (between - start) / 1e9;
    String theirs = new String(answer, StandardCharsets.UTF_8);
    Check.invariant(ours.equals(theirs), "%s gives %s, and in chDB %s", query, ours, theirs);
    System.out.printf(
        Locale.ROOT,
        "| %s | %.1f | %.1f | %.2f |%n",
        name,
        ourSeconds,
        theirSeconds,
        theirSeconds / ourSeconds);
  }
}
