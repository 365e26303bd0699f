package io.coppice.bench;

import io.coppice.bench.QueryTimer.Times;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.statement.TableName;
import io.coppice.parts.nativeformat.NativeReader;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * How fast are loading and queries through statements beside chDB and DuckDB, in one run over the
 * same rows, each engine with as many threads? For every query the rows must be equal; the least
 * time of each engine counts, chDB's as its own call takes.
 *
 * <pre>
 * bench/run Queries [--scale 1] [--rounds 7] [--threads 2] [--only NAME|load] [--no-chdb] [--no-duckdb]
 * </pre>
 *
 * <p>Before a query counts each engine is asked it for four seconds, unless one round is all that
 * is wanted. Then the engines take turns, so that what else the machine does is shared out. It
 * prints a row of {@link Times} for each query, and says if its bar is missed without the cache.
 */
public final class Queries {
  private static final int LOADS = 5;
  private static final double WARM_UP_MILLIS = 4_000;

  /** Short queries get more rounds, because seven of a few milliseconds say little. */
  private static final double MIN_MILLIS = 500;

  private final Options options;
  private final PrintStream out;
  private final List<Times> all = new ArrayList<>();

  /**
   * What was asked for.
   *
   * @param only the name of the one query to run, or of a table
   */
  record Options(
      double scale, int rounds, int threads, Optional<String> only, boolean chdb, boolean duckdb) {
    static Options of(String... arguments) {
      double scale = 1;
      int rounds = 7;
      int threads = 2;
      Optional<String> only = Optional.empty();
      boolean chdb = true;
      boolean duckdb = true;
      for (int i = 0; i < arguments.length; i++) {
        switch (arguments[i]) {
          case "--scale" -> scale = Double.parseDouble(arguments[++i]);
          case "--rounds" -> rounds = Integer.parseInt(arguments[++i]);
          case "--threads" -> threads = Integer.parseInt(arguments[++i]);
          case "--only" -> only = Optional.of(arguments[++i]);
          case "--no-chdb" -> chdb = false;
          case "--no-duckdb" -> duckdb = false;
          default -> throw new IllegalArgumentException("unknown option " + arguments[i]);
        }
      }
      return new Options(scale, rounds, threads, only, chdb, duckdb);
    }
  }

  Queries(Options options, PrintStream out) {
    this.options = options;
    this.out = out;
  }

  /** Loads and asks; see the class. */
  public static void main(String[] arguments) throws IOException, SQLException {
    new Queries(Options.of(arguments), System.out).run();
  }

  void run() throws IOException, SQLException {
    Path duckdbDirectory = BenchData.directory().resolve("duckdb");
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = options.chdb() ? ChdbPeer.start() : null;
        DuckDbTables duckdb =
            options.duckdb()
                ? DuckDbTables.open(duckdbDirectory, options.threads(), allocator)
                : null) {
      out.printf(
          "%s threads each, scale %s, least of %s%n",
          options.threads(), options.scale(), options.rounds());
      out.println(Times.HEAD);
      measure(QuerySet.lineitem(options.scale()), allocator, peer, duckdb);
      measure(QuerySet.flights(), allocator, peer, duckdb);
      out.println(Times.mean(all).row("geometric mean of the queries"));
    }
  }

  private void measure(QuerySet set, BufferAllocator allocator, ChdbPeer peer, DuckDbTables duckdb)
      throws IOException, SQLException {
    if (!withLoads()
        && !options.only().get().equals(set.table())
        && set.questions().stream().noneMatch(q -> q.name().equals(options.only().get()))) {
      return;
    }
    Path file = set.file(options.scale(), allocator);
    double theirs = peer == null ? Double.NaN : load(peer, set, file);
    double third = duckdb == null ? Double.NaN : load(duckdb, set, file);
    if (withLoads()) {
      load(set, file, theirs, third, Durability.DURABLE).close();
    }
    try (Engine engine = load(set, file, theirs, third, Durability.FAST)) {
      for (QuerySet.Question question : set.questions()) {
        boolean wanted =
            options.only().isEmpty()
                || options.only().get().equals(question.name())
                || options.only().get().equals(set.table());
        if (wanted) {
          measure(set, question, engine, allocator, peer, duckdb);
        }
      }
    }
    BenchData.deleteRecursively(directory(set));
  }

  private static Path directory(QuerySet set) {
    return BenchData.directory().resolve("engine-" + set.table());
  }

  /** An engine with the rows as a table; the caller closes it. */
  private Engine load(QuerySet set, Path file, double theirs, double third, Durability durability)
      throws IOException {
    Least least = new Least();
    Engine engine = null;
    while (least.more()) {
      if (engine != null) {
        engine.close();
      }
      BenchData.deleteRecursively(directory(set));
      engine =
          Engine.open(
              EngineConfig.at(directory(set))
                  .withThreads(options.threads())
                  .withDurability(durability));
      new Session(engine).execute(set.createSql()).close();
      Table table = engine.table(TableName.of("default", set.table()));
      long start = System.nanoTime();
      try (FileChannel channel = FileChannel.open(file);
          NativeReader reader = new NativeReader(channel, file.toString(), engine.allocator());
          TableInsert insert = table.insert()) {
        Optional<VectorSchemaRoot> block = reader.next();
        while (block.isPresent()) {
          try (VectorSchemaRoot batch = block.get()) {
            insert.add(batch);
          }
          block = reader.next();
        }
        insert.finish();
      }
      least.add(millisSince(start));
    }
    print(
        set.table() + " load " + durability, Times.withoutCache(least.millis, theirs, third), 0.8);
    return engine;
  }

  /** The least time of loads, of which the first few seconds don't count, as with questions. */
  private final class Least {
    private double millis = Double.MAX_VALUE;
    private double warm = withLoads() ? 0 : WARM_UP_MILLIS;
    private int rounds = withLoads() ? LOADS : 1;

    boolean more() {
      return rounds > 0;
    }

    void add(double took) {
      if (warm < WARM_UP_MILLIS) {
        warm += took;
      } else {
        millis = Math.min(millis, took);
        rounds--;
      }
    }
  }

  private static double millisSince(long start) {
    return (System.nanoTime() - start) / 1e6;
  }

  private double load(DuckDbTables duckdb, QuerySet set, Path file)
      throws IOException, SQLException {
    Least least = new Least();
    while (least.more()) {
      least.add(duckdb.load(set.table(), file, set.duckdbColumns(), set.orderBy()));
    }
    return least.millis;
  }

  private double load(ChdbPeer peer, QuerySet set, Path file) {
    Least least = new Least();
    while (least.more()) {
      peer.run("DROP TABLE IF EXISTS " + set.table() + " SYNC");
      peer.run(set.createSql());
      peer.run("SYSTEM STOP MERGES " + set.table());
      String insert =
          "INSERT INTO "
              + set.table()
              + " FROM INFILE '"
              + file
              + "' SETTINGS max_threads = "
              + options.threads()
              + " FORMAT Native";
      ChdbPeer.Answer answer = peer.ask(insert, "Null");
      if (!answer.ok()) {
        throw new IllegalStateException(answer.error());
      }
      least.add(answer.millis());
    }
    return least.millis;
  }

  private void measure(
      QuerySet set,
      QuerySet.Question question,
      Engine engine,
      BufferAllocator allocator,
      ChdbPeer peer,
      DuckDbTables duckdb)
      throws IOException {
    String asked = question.sql() + " SETTINGS max_threads = " + options.threads();
    boolean once = options.rounds() == 1;
    QueryTimer.WarmUp warmUp = QueryTimer.WarmUp.forMillis(once ? 0 : WARM_UP_MILLIS);
    if (peer != null) {
      warmUp.repeat(QueryTimer.in(peer, asked));
    }
    Times times =
        new QueryTimer(engine, warmUp)
            .measure(
                session -> Answers.millis(asked, session),
                options.rounds(),
                once ? 0 : MIN_MILLIS,
                QueryTimer.in(peer, asked),
                QueryTimer.in(duckdb, question.sql()));
    print(set.table() + " " + question.name(), times, question.bar());
    all.add(times);
    if (peer != null && !question.name().equals("full scan")) {
      Answers.equal(asked, new Session(engine), allocator, peer, out);
    }
  }

  private void print(String name, Times times, double bar) {
    out.println(times.row(times.uncachedRatio() < bar ? name + " (below " + bar + ")" : name));
  }

  private boolean withLoads() {
    return options.only().map("load"::equals).orElse(true);
  }
}
