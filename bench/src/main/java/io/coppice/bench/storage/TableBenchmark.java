package io.coppice.bench.storage;

import io.coppice.base.check.Check;
import io.coppice.bench.BenchData;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * What the storage benchmarks share: an engine in a temporary directory, with an empty copy {@code
 * t} of the user's table, and the rows in the Memory table {@code source}.
 *
 * <pre>bench/run bench.storage -p create=table.sql -p rows=rows.parquet</pre>
 *
 * <p>Statements come in files, because JMH splits a parameter at its commas. The files are only
 * read. Inserts do not fold rows, so that every benchmark can check its count.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
public abstract class TableBenchmark {
  private static final String DEFAULT = "default";
  private static final String DEFAULT_CREATE =
      """
      CREATE TABLE events (at DateTime('UTC'), site UInt32, kind LowCardinality(String), page String,
        price Nullable(Decimal(9, 2))) ENGINE = MergeTree ORDER BY (site, at)
      """;
  private static final String DEFAULT_ROWS =
      """
      SELECT 1700000000 + intDiv(number, 100), intHash32(number) % 200, toString(number % 7),
        concat('/item/', toString(intHash64(number) % 20000)), nullIf(number % 50, 0)
      FROM numbers(1000000)
      """;

  /** A file with the table's CREATE statement. */
  @Param(DEFAULT)
  public String create = DEFAULT;

  /** A file of rows whose name tells its format, or a file {@code *.sql} with a SELECT. */
  @Param(DEFAULT)
  public String rows = DEFAULT;

  @Param("DURABLE")
  public Durability durability = Durability.DURABLE;

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  Path directory;
  TableCopy table;
  Engine engine;
  Session session;
  long rowCount;

  /** Opens the engine and reads the rows. */
  @Setup(Level.Trial)
  public void open() throws Exception {
    Check.argument(
        create.equals(DEFAULT) || !rows.equals(DEFAULT), "a table of your own needs -p rows=FILE");
    table =
        new TableCopy(create.equals(DEFAULT) ? DEFAULT_CREATE : Files.readString(Path.of(create)));
    directory =
        Files.createTempDirectory(Files.createDirectories(BenchData.directory()), "storage");
    resources.push(() -> BenchData.deleteRecursively(directory));
    try {
      engine =
          owned(
              Engine.open(
                  configure(
                      EngineConfig.at(directory.resolve("engine")).withDurability(durability))));
      session = new Session(engine);
      run("SET optimize_on_insert = 0, use_columns_cache = 0");
      run(table.local());
      run("CREATE TABLE source AS t ENGINE = Memory");
      run("INSERT INTO source " + input());
      rowCount = count("source");
      Check.argument(rowCount > 0, "%s has no rows", rows);
      prepare();
    } catch (IOException | RuntimeException e) {
      close(); // JMH does not tear down after a failed setup
      throw e;
    }
  }

  /** Stops what was started, and deletes the directory. */
  @TearDown(Level.Trial)
  public void close() throws Exception {
    if (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } finally {
        close();
      }
    }
  }

  private String input() throws IOException {
    if (rows.equals(DEFAULT)) {
      return DEFAULT_ROWS;
    }
    return rows.endsWith(".sql")
        ? Files.readString(Path.of(rows))
        : "FROM INFILE " + quoted(Path.of(rows));
  }

  /** Starts the services that the engine needs, and names them in its configuration. */
  EngineConfig configure(EngineConfig config) {
    return config;
  }

  /** Runs once, when the rows are there. */
  void prepare() throws IOException {}

  final <T extends AutoCloseable> T owned(T resource) {
    resources.push(resource);
    return resource;
  }

  final void run(String sql) throws IOException {
    session.execute(sql).close();
  }

  /** Replaces {@code t} with an empty table that does not merge. */
  final void renew(Session in) throws IOException {
    for (String sql :
        List.of("DROP TABLE IF EXISTS t SYNC", table.local(), "SYSTEM STOP MERGES t")) {
      in.execute(sql).close();
    }
  }

  final void fill() throws IOException {
    run("INSERT INTO t SELECT * FROM source");
  }

  final long count(String from) throws IOException {
    return session.query(Long.class, "SELECT toInt64(count()) FROM " + from).get(0);
  }

  static void expect(long expected, long found, String what) {
    Check.invariant(found == expected, "expected %d %s, found %d", expected, what, found);
  }

  static String quoted(Path path) {
    return "'" + path.toAbsolutePath().toString().replace("\\", "\\\\").replace("'", "\\'") + "'";
  }
}
