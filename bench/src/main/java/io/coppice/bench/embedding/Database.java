package io.coppice.bench.embedding;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;

/** The tables of {@link WriteJob}s in one engine. The table {@code stock} has the even keys. */
final class Database implements AutoCloseable {
  private static final int BLOCK_BYTES = 4096;

  private final Path directory;
  private final String url;
  private final boolean coppice;
  private final long rows;
  private final Connection first;
  private final AtomicLong serial = new AtomicLong();
  private final SplittableRandom seeds = new SplittableRandom(1);

  private Database(Path directory, String url, boolean coppice, long rows) throws SQLException {
    this.directory = directory;
    this.url = url;
    this.coppice = coppice;
    this.rows = rows;
    this.first = DriverManager.getConnection(url);
  }

  static Database coppice(Path directory, long rows) throws SQLException {
    return new Database(directory, "jdbc:coppice:" + directory + "?standard_sql=true", true, rows);
  }

  static Database duckDb(Path directory, long rows) throws IOException, SQLException {
    Path file = Files.createDirectories(directory).resolve("duck.db");
    return new Database(directory, "jdbc:duckdb:" + file, false, rows);
  }

  private void run(String sql) throws SQLException {
    try (Statement statement = first.createStatement()) {
      statement.execute(sql);
    }
  }

  private String numbers(long count) {
    return (coppice ? "numbers(%s)" : "range(%s) r(number)").formatted(count);
  }

  void loadStock() throws SQLException {
    run("CREATE TABLE stock (item BIGINT PRIMARY KEY, amount BIGINT NOT NULL, name VARCHAR)");
    run(
        "INSERT INTO stock SELECT 2 * number, number * 7919 % 100003, concat('item ', number % 5000) FROM "
            + numbers(rows));
  }

  void load() throws SQLException {
    loadStock();
    run("CREATE TABLE log (id BIGINT, stamp TIMESTAMP, text VARCHAR)");
    run("CREATE TABLE orders (id BIGINT PRIMARY KEY, item BIGINT, amount BIGINT)");
    run("CREATE TABLE accounts (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
    run("INSERT INTO accounts SELECT number, 1000 FROM " + numbers(rows / 20));
    run(
        coppice
            ? "CREATE TABLE latest (id BIGINT NOT NULL, amount BIGINT NOT NULL) ENGINE = ReplacingMergeTree ORDER BY id"
            : "CREATE TABLE latest (id BIGINT PRIMARY KEY, amount BIGINT NOT NULL)");
    run("INSERT INTO latest SELECT number, number % 1000 FROM " + numbers(rows / 2));
  }

  /** The space that the files take, in whole blocks. */
  long sizeBytes() {
    AtomicLong bytes = new AtomicLong();
    try {
      Files.walkFileTree(
          directory,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              if (!file.endsWith("coppice.reserve")) {
                bytes.addAndGet((attributes.size() + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES);
              }
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException deleted) {
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.get();
  }

  /** Merges Coppice's tables, and returns the size of their parts. */
  long mergedBytes() throws SQLException {
    for (String table : List.of("stock", "log", "orders", "accounts", "latest")) {
      if (number("SELECT count(*) FROM system.tables WHERE name = '" + table + "'") > 0) {
        run("OPTIMIZE TABLE " + table + " FINAL");
      }
    }
    return number(
        "SELECT sum(bytes_on_disk) FROM system.parts WHERE active AND name NOT LIKE 'patch%'");
  }

  private long number(String query) throws SQLException {
    try (Statement statement = first.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      result.next();
      return result.getLong(1);
    }
  }

  synchronized Client client() throws SQLException {
    return new Client(DriverManager.getConnection(url), seeds.split());
  }

  @Override
  public void close() throws SQLException {
    first.close();
  }

  /** Some statements. */
  interface Work {
    void run() throws SQLException;
  }

  /** A connection that keeps its prepared statements. Confined to one thread. */
  final class Client implements AutoCloseable {
    private final Connection connection;
    private final SplittableRandom random;
    private final Map<String, PreparedStatement> prepared = new HashMap<>();
    private long conflicts;

    private Client(Connection connection, SplittableRandom random) {
      this.connection = connection;
      this.random = random;
    }

    boolean isCoppice() {
      return coppice;
    }

    /** A number below the rows of {@code stock}, divided by a factor. */
    long random(int divisor) {
      return random.nextLong(rows / divisor);
    }

    /** A key that {@code stock} was loaded with. */
    long item() {
      return 2 * random(1);
    }

    /** The key at an index of a sequence of distinct keys that {@code stock} was loaded with. */
    long scattered(long first, long index) {
      return 2 * ((first / 2 + index * 1_000_003) % rows);
    }

    /** An odd key that has not been given yet, at a random place among the even ones. */
    long newItem() {
      long count = serial();
      return 2 * (count * 1_000_003 % rows + count / rows * rows) + 1;
    }

    long serial() {
      return serial.incrementAndGet();
    }

    long conflicts() {
      return conflicts;
    }

    private PreparedStatement bound(String sql, Object... values) throws SQLException {
      PreparedStatement statement = prepared.get(sql);
      if (statement == null) {
        statement = connection.prepareStatement(sql);
        prepared.put(sql, statement);
      }
      for (int i = 0; i < values.length; i++) {
        statement.setObject(i + 1, values[i]);
      }
      return statement;
    }

    void update(String sql, Object... values) throws SQLException {
      bound(sql, values).executeUpdate();
    }

    void batch(String sql, int count, IntFunction<List<Object>> values) throws SQLException {
      for (int i = 0; i < count; i++) {
        bound(sql, values.apply(i).toArray()).addBatch();
      }
      prepared.get(sql).executeBatch();
    }

    /** Reads all rows of a query. */
    void query(String sql, Object... values) throws SQLException {
      try (ResultSet result = bound(sql, values).executeQuery()) {
        while (result.next()) {
          result.getObject(1);
        }
      }
    }

    /** Runs a transaction, again after each conflict. */
    void transaction(Work work) throws SQLException {
      connection.setAutoCommit(false);
      while (true) {
        try {
          work.run();
          connection.commit();
          break;
        } catch (SQLException e) {
          if (!"40001".equals(e.getSQLState())
              && !String.valueOf(e.getMessage()).contains("onflict")) {
            throw e;
          }
          conflicts++;
          connection.rollback();
          closeStatements(); // DuckDB closes one that has failed
        }
      }
      connection.setAutoCommit(true);
    }

    private void closeStatements() throws SQLException {
      for (PreparedStatement statement : prepared.values()) {
        statement.close();
      }
      prepared.clear();
    }

    @Override
    public void close() throws SQLException {
      closeStatements();
      connection.close();
    }
  }
}
