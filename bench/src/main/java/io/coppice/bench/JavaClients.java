package io.coppice.bench;

import io.coppice.base.check.Check;
import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.LocalDate;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.duckdb.DuckDBAppender;
import org.duckdb.DuckDBConnection;
import org.openjdk.jmh.annotations.Benchmark;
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
import org.openjdk.jmh.infra.Blackhole;

/**
 * Rows of Java values through the appender and JDBC, beside DuckDB's. Both engines keep a database
 * on disk and sync it, with their defaults. Each operation checks its row count or its answer.
 *
 * <pre>bench/run JavaClients</pre>
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 4, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
public class JavaClients {
  private static final int ROWS = 1_000_000;
  private static final int BATCH_ROWS = 10_000;
  private static final int POOL = 1 << 16;
  private static final LocalDate FIRST_DAY = LocalDate.of(2024, 1, 1);

  @Param({"coppice", "coppice-no-cache", "duckdb"})
  public String engine;

  private final String[] pages = new String[POOL];
  private final LocalDate[] days = new LocalDate[POOL];
  private final int[] visitors = new int[POOL];
  private final double[] amounts = new double[POOL];
  private final Random random = new Random(1);
  private Path directory;
  private Connection connection;
  private PreparedStatement point;
  private long nextId;

  /** Creates the table {@code filled} with a million rows. */
  @Setup(Level.Trial)
  public void open() throws IOException, SQLException {
    for (int i = 0; i < POOL; i++) {
      pages[i] = "/products/" + random.nextInt(20_000);
      days[i] = FIRST_DAY.plusDays(random.nextInt(366));
      visitors[i] = random.nextInt();
      amounts[i] = random.nextInt(100_000) / 100.0;
    }
    directory = BenchData.directory().resolve("java-clients");
    BenchData.deleteRecursively(directory);
    Files.createDirectories(directory);
    connection =
        DriverManager.getConnection(
            (isCoppice() ? "jdbc:coppice:" : "jdbc:duckdb:") + directory.resolve("data"));
    if (engine.endsWith("no-cache")) {
      execute("SET use_columns_cache = 0");
    }
    create("filled");
    append("filled");
    execute(isCoppice() ? "OPTIMIZE TABLE filled FINAL" : "CHECKPOINT");
    point = connection.prepareStatement("SELECT * FROM filled WHERE id = ?");
  }

  /** Begins with an empty table {@code events}. */
  @Setup(Level.Iteration)
  public void empty() throws SQLException {
    execute("DROP TABLE IF EXISTS events");
    create("events");
    nextId = 0;
  }

  /** Checks that all rows have arrived. */
  @TearDown(Level.Iteration)
  public void count() throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet count = statement.executeQuery("SELECT count(*) FROM events")) {
      Check.invariant(count.next() && count.getLong(1) == nextId, "rows are missing");
    }
  }

  @TearDown(Level.Trial)
  public void close() throws IOException, SQLException {
    if (isCoppice()) {
      long bytes = connection.unwrap(Engine.class).columnCache().sizeBytes();
      System.out.printf(Locale.ROOT, "%nthe cache of columns took %.1f MB%n", bytes / 1e6);
    }
    connection.close();
    BenchData.deleteRecursively(directory);
  }

  private boolean isCoppice() {
    return engine.startsWith("coppice");
  }

  private void execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private void create(String table) throws SQLException {
    execute(
        "CREATE TABLE "
            + table
            + " (id BIGINT NOT NULL, visitor INTEGER NOT NULL, day DATE NOT NULL,"
            + " page VARCHAR NOT NULL, amount DOUBLE NOT NULL)"
            + (isCoppice() ? " ENGINE = MergeTree ORDER BY id" : ""));
  }

  private static int pick(long id) {
    return (int) (id * 0x9E3779B97F4A7C15L >>> 48);
  }

  private void append(String table) throws SQLException {
    if (isCoppice()) {
      try (Appender rows = connection.unwrap(Engine.class).table(table).appender()) {
        for (int n = 0; n < ROWS; n++) {
          long id = nextId++;
          int i = pick(id);
          rows.appendRow(
              row -> row.add(id).add(visitors[i]).add(days[i]).add(pages[i]).add(amounts[i]));
        }
      }
      return;
    }
    try (DuckDBAppender rows = connection.unwrap(DuckDBConnection.class).createAppender(table)) {
      for (int n = 0; n < ROWS; n++) {
        long id = nextId++;
        int i = pick(id);
        rows.beginRow().append(id).append(visitors[i]).append(days[i]).append(pages[i]);
        rows.append(amounts[i]).endRow();
      }
    }
  }

  /** A million rows, up to their commit. */
  @Benchmark
  public void appender() throws SQLException {
    append("events");
  }

  /** One batch of 10,000 rows, up to its commit. */
  @Benchmark
  public int[] batch() throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement("INSERT INTO events VALUES (?, ?, ?, ?, ?)")) {
      for (int n = 0; n < BATCH_ROWS; n++) {
        int i = pick(nextId);
        insert.setLong(1, nextId++);
        insert.setInt(2, visitors[i]);
        insert.setObject(3, days[i]);
        insert.setString(4, pages[i]);
        insert.setDouble(5, amounts[i]);
        insert.addBatch();
      }
      return insert.executeBatch();
    }
  }

  /** Every value of a million rows. */
  @Benchmark
  public void read(Blackhole values) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("SELECT * FROM filled")) {
      long sum = 0;
      while (rows.next()) {
        sum += consume(rows, values);
      }
      Check.invariant(sum == ROWS * (ROWS - 1L) / 2, "the ids sum up to %d", sum);
    }
  }

  /** Every value of the row with a random key. */
  @Benchmark
  @Warmup(iterations = 12, time = 2)
  public void pointRead(Blackhole values) throws SQLException {
    long id = random.nextInt(ROWS);
    point.setLong(1, id);
    try (ResultSet rows = point.executeQuery()) {
      Check.invariant(rows.next() && consume(rows, values) == id && !rows.next(), "a wrong row");
    }
  }

  private static long consume(ResultSet row, Blackhole values) throws SQLException {
    values.consume(row.getInt(2));
    values.consume(row.getObject(3, LocalDate.class));
    values.consume(row.getString(4));
    values.consume(row.getDouble(5));
    return row.getLong(1);
  }
}
