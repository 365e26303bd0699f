package io.coppice.bench;

import io.coppice.parts.nativeformat.NativeReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.c.ArrowArrayStream;
import org.apache.arrow.c.Data;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.duckdb.DuckDBConnection;
import org.duckdb.DuckDBResultSet;

/** The tables in DuckDB, in a file of its own. Confined to one thread. */
public final class DuckDbTables implements AutoCloseable {
  private static final long BATCH_ROWS = 65_409;

  private final Connection connection;
  private final BufferAllocator allocator;

  private DuckDbTables(Connection connection, BufferAllocator allocator) {
    this.connection = connection;
    this.allocator = allocator;
  }

  /** Opens an empty database in a directory. */
  public static DuckDbTables open(Path directory, int threads, BufferAllocator allocator)
      throws IOException, SQLException {
    BenchData.deleteRecursively(directory);
    Files.createDirectories(directory);
    return reopen(directory, threads, allocator);
  }

  /** Opens the database that a directory has. */
  public static DuckDbTables reopen(Path directory, int threads, BufferAllocator allocator)
      throws SQLException {
    Connection connection =
        DriverManager.getConnection("jdbc:duckdb:" + directory.resolve("bench.duckdb"));
    try (Statement statement = connection.createStatement()) {
      statement.execute("SET threads = " + threads);
      statement.execute("SET TimeZone = 'UTC'");
    }
    return new DuckDbTables(connection, allocator);
  }

  /**
   * Makes a table of the batches of a Native file, sorted; returns milliseconds.
   *
   * @param columns what to select of the batches, where times are numbers of seconds
   */
  double load(String table, Path nativeFile, String columns, String orderBy)
      throws IOException, SQLException {
    try (FileChannel channel = FileChannel.open(nativeFile);
        NativeBatches batches =
            new NativeBatches(
                new NativeReader(channel, nativeFile.toString(), allocator), allocator);
        ArrowArrayStream stream = ArrowArrayStream.allocateNew(allocator);
        Statement statement = connection.createStatement()) {
      statement.execute("DROP TABLE IF EXISTS " + table);
      Data.exportArrayStream(allocator, batches, stream);
      connection.unwrap(DuckDBConnection.class).registerArrowStream("incoming", stream);
      long start = System.nanoTime();
      statement.execute(
          "CREATE TABLE " + table + " AS SELECT " + columns + " FROM incoming ORDER BY " + orderBy);
      statement.execute("CHECKPOINT");
      return (System.nanoTime() - start) / 1e6;
    }
  }

  /** Makes a table of a Parquet file, sorted; returns milliseconds. */
  double loadParquet(String table, Path file, String orderBy) throws SQLException {
    long start = System.nanoTime();
    try (Statement statement = connection.createStatement()) {
      statement.execute(
          "CREATE TABLE %s AS SELECT * FROM read_parquet('%s') ORDER BY %s"
              .formatted(table, file, orderBy));
      statement.execute("CHECKPOINT");
    }
    return (System.nanoTime() - start) / 1e6;
  }

  /** Creates a table and fills it from a TSV file without escapes, sorted by the key's columns. */
  public void loadText(String table, String create, Path file, List<String> key)
      throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(create);
      statement.execute(
          "COPY %s FROM '%s' (DELIMITER '\t', NULL '\\N', HEADER false, QUOTE '', AUTO_DETECT false)"
              .formatted(table, file));
      if (!key.isEmpty()) {
        statement.execute(
            "CREATE OR REPLACE TABLE %1$s AS FROM %1$s ORDER BY %2$s"
                .formatted(table, String.join(", ", key)));
      }
      statement.execute("CHECKPOINT");
    }
  }

  /** The values of a query's rows. */
  public List<List<Object>> rows(String sql) throws SQLException {
    List<List<Object>> rows = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(dialect(sql))) {
      while (result.next()) {
        List<Object> row = new ArrayList<>();
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          row.add(result.getObject(i));
        }
        rows.add(row);
      }
    }
    return rows;
  }

  /** Runs a query and reads its answer to Arrow; returns milliseconds. */
  public double ask(String sql) throws IOException {
    long start = System.nanoTime();
    try (Statement statement = connection.createStatement();
        DuckDBResultSet result = (DuckDBResultSet) statement.executeQuery(dialect(sql));
        ArrowReader reader = (ArrowReader) result.arrowExportStream(allocator, BATCH_ROWS)) {
      while (reader.loadNextBatch()) {
        // Read, as the other engines' are.
      }
    } catch (SQLException e) {
      throw new IOException("DuckDB has failed to run " + sql, e);
    }
    return (System.nanoTime() - start) / 1e6;
  }

  /** The question in DuckDB's words. */
  static String dialect(String sql) {
    return sql.replaceAll("toDate\\(('[^']*')\\)", "DATE $1")
        .replace("countIf(", "count_if(")
        .replace("argMax(", "arg_max(")
        .replace("\\\\", "\\")
        .replace("replaceRegexpOne(", "regexp_replace(")
        .replace("match(", "regexp_matches(")
        .replace("has(", "list_contains(")
        .replace("toMinute(", "minute(")
        .replaceAll("length\\((url|referrer|lower)", "strlen($1")
        .replaceAll("toStartOf(Minute|Hour)\\(", "date_trunc('$1', ")
        .replaceAll("quantileExact\\((.*?)\\)\\((\\w+)\\)", "quantile_disc($2, $1)")
        .replaceAll("uniqExact\\((\\w+)\\)", "count(DISTINCT $1)");
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
