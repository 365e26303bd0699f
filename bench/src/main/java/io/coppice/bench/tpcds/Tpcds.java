package io.coppice.bench.tpcds;

import io.coppice.base.check.Check;
import io.coppice.bench.Answers;
import io.coppice.bench.BenchOptions;
import io.coppice.bench.DuckDbTables;
import io.coppice.bench.QueryTimer;
import io.coppice.bench.QueryTimer.Times;
import io.coppice.engine.Engine;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * The queries of TPC-DS under {@code standard_sql}, beside DuckDB and chDB.
 *
 * <pre>
 * bench/run Tpcds --folder DIR [--scale 1] [--threads 2] [--rounds 3] [--only 01,72]
 *     [--keys none|primary] [--chdb-rounds 1] [--chdb-seconds 5] [--chdb-gigabytes 6]
 * </pre>
 *
 * <p>The folder has {@code schema/TABLE.sql} and {@code queries/NAME.sql}, with one statement in
 * each file. All engines get the same texts, and neither MergeTree engine uses its cache of
 * conditions. Coppice's answers must equal DuckDB's. Those of chDB are not checked.
 *
 * <p>The tables are generated, merged and kept for later runs. They have no sorting key, as the
 * standard statements ask for none. With {@code --keys primary}, all three engines sort each table
 * by its integer columns that are NOT NULL.
 *
 * <p>First each engine opens its tables anew and runs every query once, Coppice in a new JVM. Then
 * the answers are compared, which also warms this JVM. Then the engines take turns as {@link
 * QueryTimer} describes. chDB takes part only in the first {@code --chdb-rounds}, and 0 leaves it
 * out. A peer's repeated time is the least of all its runs. A query that chDB refuses or does not
 * finish is named, and is left out of chDB's means only.
 */
public final class Tpcds {
  private final Map<String, String> options;
  private final Path queryFolder;
  private final Map<String, String> queries;
  private final List<String> names;
  private final StoredTables tables;

  Tpcds(String... arguments) throws IOException {
    options =
        BenchOptions.of(
            arguments,
            Map.of(
                "--folder", "",
                "--scale", "1",
                "--threads", "2",
                "--rounds", "3",
                "--only", "",
                "--keys", "none",
                "--chdb-rounds", "1",
                "--chdb-seconds", "5",
                "--chdb-gigabytes", "6"));
    String folder = options.get("--folder");
    String keys = options.get("--keys");
    String only = options.get("--only");
    Check.argument(!folder.isEmpty(), "--folder must name a folder with schema/ and queries/");
    Check.argument(List.of("none", "primary").contains(keys), "--keys must be none or primary");
    queryFolder = Path.of(folder, "queries");
    queries = SqlFiles.read(queryFolder);
    names = only.isEmpty() ? List.copyOf(queries.keySet()) : List.of(only.split(",", -1));
    for (String name : names) {
      Check.argument(queries.containsKey(name), "%s has no file %s.sql", queryFolder, name);
    }
    tables =
        new StoredTables(
            SqlFiles.read(Path.of(folder, "schema")),
            Double.parseDouble(options.get("--scale")),
            keys.equals("primary"),
            number("--threads"));
  }

  /** Loads and asks; see the class. */
  public static void main(String[] arguments) throws IOException, SQLException {
    new Tpcds(arguments).run(System.out);
  }

  private int number(String option) {
    return Integer.parseInt(options.get(option));
  }

  void run(PrintStream out) throws IOException, SQLException {
    out.println(new TreeMap<>(options));
    try (BufferAllocator allocator = new RootAllocator();
        DuckDbTables duckdb =
            DuckDbTables.reopen(tables.duckdb(allocator), tables.threads(), allocator);
        LimitedChdb chdb =
            number("--chdb-rounds") == 0
                ? null
                : new LimitedChdb(
                    tables.chdb(),
                    tables.threads(),
                    number("--chdb-seconds"),
                    number("--chdb-gigabytes") * 1_000_000_000L)) {
      compare(tables.coppice(), duckdb, chdb, out);
    }
  }

  private void compare(Path directory, DuckDbTables duckdb, LimitedChdb chdb, PrintStream out)
      throws IOException, SQLException {
    List<Double> first = FirstRuns.measure(directory, tables.threads(), queryFolder, names);
    duckdb.ask("SELECT 1"); // loads the classes that read its answers
    List<Double> firstDuckdb = new ArrayList<>();
    for (String name : names) {
      firstDuckdb.add(duckdb.ask(queries.get(name)));
    }
    List<Double> firstChdb =
        names.stream()
            .map(name -> chdb == null ? Double.NaN : chdb.millis(name, queries.get(name)))
            .toList();
    List<String> unequal = new ArrayList<>();
    List<Comparison> all = new ArrayList<>();
    try (Engine engine = StoredTables.open(directory, tables.threads())) {
      Session session = StoredTables.session(engine);
      for (String name : names) {
        if (!SameRows.in(session, queries.get(name), duckdb.rows(queries.get(name)))) {
          unequal.add(name);
        }
      }
      QueryTimer timer = new QueryTimer(engine, session, QueryTimer.WarmUp.forMillis(0));
      out.println(Comparison.head());
      for (int i = 0; i < names.size(); i++) {
        String name = names.get(i);
        String sql = queries.get(name);
        Times times =
            timer.measure(
                each -> Answers.millis(sql, each),
                number("--rounds"),
                0,
                least(firstChdb.get(i), number("--chdb-rounds"), () -> chdb.millis(name, sql)),
                least(firstDuckdb.get(i), number("--rounds"), QueryTimer.in(duckdb, sql)));
        all.add(new Comparison(name, times, first.get(i), firstChdb.get(i), firstDuckdb.get(i)));
        out.println(all.get(i).row());
      }
    }
    Comparison.summarize(all, out);
    if (chdb != null) {
      chdb.failures().forEach((name, reason) -> out.printf("chDB fails Q%s: %s%n", name, reason));
    }
    Check.invariant(unequal.isEmpty(), "the answers differ from DuckDB's: %s", unequal);
    out.printf("All %s answers equal DuckDB's.%n", names.size());
  }

  /** Runs a peer's query in so many rounds, and never gives more than the time of its first run. */
  private static QueryTimer.Timed least(double first, int rounds, QueryTimer.Timed query) {
    AtomicInteger runs = new AtomicInteger();
    return () -> runs.getAndIncrement() < rounds ? Times.least(query.millis(), first) : first;
  }
}
