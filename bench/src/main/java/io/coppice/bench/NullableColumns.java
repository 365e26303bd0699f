package io.coppice.bench;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * What does a Nullable column without NULLs cost, beside a plain one with the same values?
 *
 * <pre>
 * bench/run NullableColumns [--rows 2000000] [--rounds 25] [--only REGEX] [--settings 'standard_sql = 1']
 * </pre>
 *
 * <p>The two tables take turns and must give the same rows. A query runs on the calling thread, and
 * the least CPU time of that thread counts.
 */
public final class NullableColumns {
  private static final String TABLE =
      "CREATE TABLE %s (id Int32, few <Int32>, many <Int32>, n <Int64>, price <Decimal(12, 2)>, x <Float64>, day <Date32>, word <String>, text <String>) ENGINE = MergeTree ORDER BY id";
  private static final String ROWS =
      """
      INSERT INTO %s SELECT number, intHash32(number) %% 100, intHash32(number + 1) %% 100000, intHash32(number + 2),
        toDecimal64(intHash32(number + 3) %% 100000, 2) / 100, intHash32(number + 4) %% 4096 / 4,
        toDate32('2020-01-01') + intHash32(number + 5) %% 2000, concat('word', toString(intHash32(number + 6) %% 20)),
        concat('some text ', toString(intHash32(number + 7) %% 100000)) FROM numbers(%s)""";
  private static final List<String> QUERIES =
      """
      SELECT sum(n) FROM t
      SELECT sum(price), avg(price) FROM t
      SELECT min(x), max(x), avg(x) FROM t
      SELECT min(text), max(day) FROM t
      SELECT count(n), sum(few) FROM t
      SELECT count(DISTINCT many) FROM t
      SELECT count(DISTINCT text) FROM t
      SELECT sum(few * many + n) FROM t
      SELECT sum(price * (1 - price)) FROM t
      SELECT sum(CASE WHEN few < 50 THEN n ELSE 0 END) FROM t
      SELECT sum(coalesce(n, 0)) FROM t
      SELECT sum(CAST(many AS Float64)) FROM t
      SELECT sum(length(text)) FROM t
      SELECT sum(n) FROM t WHERE few < 50
      SELECT sum(n) FROM t WHERE day BETWEEN '2021-01-01' AND '2022-01-01' AND x < 500
      SELECT sum(n) FROM t WHERE few = 7 OR many < 900
      SELECT sum(n) FROM t WHERE few IN (1, 5, 70)
      SELECT sum(n) FROM t WHERE word = 'word7'
      SELECT sum(n) FROM t WHERE text LIKE '%77%'
      SELECT sum(n) FROM t WHERE many IN (SELECT many FROM t WHERE id < 9000)
      SELECT few, sum(n), avg(x), max(price) FROM t GROUP BY few ORDER BY 1
      SELECT many, sum(price) FROM t GROUP BY many ORDER BY 2, 1 LIMIT 9
      SELECT n, count(*) FROM t GROUP BY n ORDER BY 2, 1 LIMIT 9
      SELECT word, count(*) FROM t GROUP BY word ORDER BY 1
      SELECT text, count(*) FROM t GROUP BY text ORDER BY 2, 1 LIMIT 9
      SELECT few, day, count(*) FROM t GROUP BY few, day ORDER BY 3, 1, 2 LIMIT 9
      SELECT word, few, sum(x) FROM t GROUP BY word, few ORDER BY 1, 2 LIMIT 9
      SELECT EXTRACT(YEAR FROM day), count(*) FROM t GROUP BY 1 ORDER BY 1
      SELECT DISTINCT day FROM t ORDER BY 1 LIMIT 9
      SELECT n FROM t ORDER BY n LIMIT 9
      SELECT text FROM t ORDER BY text DESC LIMIT 9
      SELECT sum(a.x + b.x) FROM t a JOIN (SELECT many, x FROM t WHERE id < 20000) b ON a.many = b.many
      SELECT count(*) FROM t a JOIN (SELECT text FROM t WHERE id < 20000) b ON a.text = b.text
      SELECT max(s) FROM (SELECT sum(x) OVER (PARTITION BY few ORDER BY n) AS s FROM t WHERE id < 200000)
      """
          .lines()
          .toList();
  private static final List<String> TABLES = List.of("plain", "with_flags");

  private NullableColumns() {}

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws IOException {
    run(System.out, arguments);
  }

  static void run(PrintStream out, String... arguments) throws IOException {
    Map<String, String> options =
        BenchOptions.of(
            arguments,
            Map.of(
                "--rows",
                "2000000",
                "--rounds",
                "25",
                "--only",
                "",
                "--settings",
                "standard_sql = 0"));
    Path directory = BenchData.directory().resolve("nullable-columns");
    BenchData.deleteRecursively(directory);
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (String table : TABLES) {
        session.update(
            TABLE
                .formatted(table)
                .replaceAll("<(.+?)>", table.equals("plain") ? "$1" : "Nullable($1)"));
        session.update(ROWS.formatted(table, Long.parseLong(options.get("--rows"))));
      }
      session.update(
          "SET max_threads = 1, use_query_condition_cache = 0, " + options.get("--settings"));
      out.println("| query | plain, ms | Nullable, ms | ratio |\n|---|---|---|---|");
      List<String> queries =
          QUERIES.stream().filter(Pattern.compile(options.get("--only")).asPredicate()).toList();
      double logarithms = 0;
      for (String query : queries) {
        logarithms +=
            Math.log(ratio(out, session, query, Integer.parseInt(options.get("--rounds"))));
      }
      out.printf(
          Locale.ROOT, "| geometric mean | | | %.2f |%n", Math.exp(logarithms / queries.size()));
    } finally {
      BenchData.deleteRecursively(directory);
    }
  }

  private static double ratio(PrintStream out, Session session, String query, int rounds)
      throws IOException {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    double[] millis = {Double.MAX_VALUE, Double.MAX_VALUE};
    Set<List<String>> answers = new HashSet<>();
    for (int turn = 0; turn < 2 * rounds; turn++) {
      String text = query.replaceAll("\\bt\\b", TABLES.get(turn % 2));
      long start = threads.getCurrentThreadCpuTime();
      answers.add(answer(session, text));
      millis[turn % 2] =
          Math.min(millis[turn % 2], (threads.getCurrentThreadCpuTime() - start) / 1e6);
    }
    if (answers.size() != 1) {
      throw new IllegalStateException("the answers differ for " + query);
    }
    out.printf(
        Locale.ROOT,
        "| %s | %.2f | %.2f | %.2f |%n",
        query,
        millis[0],
        millis[1],
        millis[1] / millis[0]);
    return millis[1] / millis[0];
  }

  private static List<String> answer(Session session, String query) throws IOException {
    List<String> values = new ArrayList<>();
    try (RowCursor row = session.execute(query).rows()) {
      while (row.next()) {
        for (int i = 0; i < row.names().size(); i++) {
          values.add(row.getString(i));
        }
      }
    }
    return values;
  }
}
