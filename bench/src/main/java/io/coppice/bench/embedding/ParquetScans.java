package io.coppice.bench.embedding;

import io.coppice.bench.BenchData;
import io.coppice.bench.BenchOptions;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * Queries Parquet files through the JDBC drivers of Coppice and DuckDB.
 *
 * <pre>
 * bench/run ParquetScans [--scale 1] [--rounds 5] [--warm-up 3] [--only REGEX]
 * </pre>
 *
 * <p>DuckDB writes TPC-H lineitem in three layouts. Both engines use all cores, and read the files
 * from the page cache. They take turns, the least time counts, and their answers must be equal. A
 * second ratio compares the CPU time of the process.
 */
public final class ParquetScans {
  /**
   * Files of the table.
   *
   * @param options of DuckDB's COPY
   */
  private record Layout(String name, String target, String pattern, String options) {}

  private static final List<Layout> LAYOUTS =
      List.of(
          new Layout("snappy", "snappy.parquet", "snappy.parquet", ""),
          new Layout(
              "zstd", "zstd.parquet", "zstd.parquet", ", COMPRESSION zstd, ROW_GROUP_SIZE 1000000"),
          new Layout(
              "folder",
              "folder",
              "folder/**/*.parquet",
              ", PARTITION_BY (ship_month, l_shipmode)"));

  private static final List<List<String>> QUERIES =
      List.of(
          List.of("count", "SELECT count(*) FROM %s"),
          List.of("sum", "SELECT sum(l_partkey), avg(l_quantity) FROM %s"),
          List.of(
              "Q1",
              "SELECT l_returnflag, l_linestatus, sum(l_quantity), sum(l_extendedprice),"
                  + " sum(l_extendedprice * (1 - l_discount)), sum(l_extendedprice * (1 -"
                  + " l_discount) * (1 + l_tax)), avg(l_discount), count(*) FROM %s WHERE"
                  + " l_shipdate <= DATE '1998-09-02' GROUP BY 1, 2 ORDER BY 1, 2"),
          List.of(
              "Q6",
              "SELECT sum(l_extendedprice * l_discount) FROM %s WHERE l_shipdate >= DATE"
                  + " '1994-01-01' AND l_shipdate < DATE '1995-01-01' AND l_discount BETWEEN 0.045"
                  + " AND 0.075 AND l_quantity < 24"),
          List.of("text", "SELECT count(*) FROM %s WHERE l_comment LIKE '%%special%%'"),
          List.of(
              "groups",
              "SELECT l_suppkey, sum(l_quantity) AS total FROM %s GROUP BY 1 ORDER BY 2 DESC, 1"
                  + " LIMIT 5"),
          List.of(
              "top",
              "SELECT l_orderkey, l_linenumber, l_extendedprice FROM %s ORDER BY 3 DESC, 1, 2 LIMIT"
                  + " 10"),
          List.of(
              "all columns",
              "SELECT max(l_orderkey), max(l_partkey), max(l_suppkey), max(l_linenumber),"
                  + " sum(l_quantity), sum(l_extendedprice), sum(l_discount), sum(l_tax),"
                  + " max(l_returnflag), max(l_linestatus), max(l_shipdate), max(l_commitdate),"
                  + " max(l_receiptdate), max(l_shipinstruct), max(l_shipmode), max(l_comment)"
                  + " FROM %s WHERE l_suppkey %% 7 > 0"),
          List.of(
              "key range",
              "SELECT count(*), sum(l_quantity) FROM %s WHERE l_orderkey BETWEEN 10000 AND 20000"),
          List.of(
              "one month", "SELECT count(*), sum(l_quantity) FROM %s WHERE ship_month = 199503"),
          List.of(
              "fetch",
              "SELECT l_orderkey, l_quantity, l_shipinstruct FROM %s WHERE l_partkey %% 50 = 0"));

  private final Map<String, String> options;

  /** The least times of a query, and a sum over its answer. */
  private static final class Timing {
    long wallNanos = Long.MAX_VALUE;
    long cpuNanos;
    double answer;
  }

  public ParquetScans(String... arguments) {
    this.options =
        BenchOptions.of(
            arguments, Map.of("--scale", "1", "--rounds", "5", "--warm-up", "3", "--only", ""));
  }

  public static void main(String[] arguments) throws IOException, SQLException {
    new ParquetScans(arguments).run(System.out);
  }

  public void run(PrintStream out) throws IOException, SQLException {
    Path directory = BenchData.directory().resolve("parquet-" + options.get("--scale"));
    Path data = BenchData.directory().resolve("parquet-engine");
    Pattern only = Pattern.compile(options.get("--only"));
    try (Connection coppice = DriverManager.getConnection("jdbc:coppice:" + data);
        Connection duckDb = DriverManager.getConnection("jdbc:duckdb:")) {
      if (!Files.exists(directory)) {
        write(directory, coppice, duckDb);
      }
      out.println(
          "| query | Coppice, ms | DuckDB, ms | ratio | by CPU time |\n|---|---|---|---|---|");
      List<Double> ratios = new ArrayList<>();
      for (Layout layout : LAYOUTS) {
        String files = "('" + directory + "/" + layout.pattern() + "')";
        for (List<String> query : QUERIES) {
          String name = layout.name() + " " + query.get(0);
          if (only.matcher(name).find()) {
            String own = query.get(1).formatted("file" + files);
            String other = query.get(1).formatted("read_parquet" + files);
            ratios.add(compare(name, coppice, own, duckDb, other, out));
          }
        }
      }
      double mean = Math.exp(ratios.stream().mapToDouble(Math::log).average().orElse(0));
      out.printf(Locale.ROOT, "| geometric mean | | | %.2f | |%n", mean);
    }
    BenchData.deleteRecursively(data);
  }

  private void write(Path directory, Connection coppice, Connection duckDb)
      throws IOException, SQLException {
    Path temporary = directory.resolveSibling(directory.getFileName() + ".tmp");
    BenchData.deleteRecursively(temporary);
    Path rows = temporary.resolve("rows.parquet");
    try (BufferAllocator allocator = new RootAllocator();
        Statement own = coppice.createStatement();
        Statement other = duckDb.createStatement()) {
      Path source = BenchData.nativeFile(Double.parseDouble(options.get("--scale")), allocator);
      own.execute(
          "INSERT INTO FUNCTION file('%s') SELECT * FROM file('%s')".formatted(rows, source));
      String money =
          Stream.of("l_quantity", "l_extendedprice", "l_discount", "l_tax")
              .map(column -> column + "::DECIMAL(15, 2) AS " + column)
              .collect(Collectors.joining(", "));
      for (Layout layout : LAYOUTS) {
        other.execute(
            """
            COPY (SELECT * REPLACE (%s), 100 * year(l_shipdate) + month(l_shipdate) AS ship_month
                  FROM '%s') TO '%s' (FORMAT parquet%s)\
            """
                .formatted(money, rows, temporary.resolve(layout.target()), layout.options()));
      }
    }
    Files.delete(rows);
    Files.move(temporary, directory);
  }

  private double compare(
      String name, Connection coppice, String own, Connection duckDb, String other, PrintStream out)
      throws SQLException {
    for (int i = 0; i < Integer.parseInt(options.get("--warm-up")); i++) {
      time(coppice, own, new Timing());
      time(duckDb, other, new Timing());
    }
    Timing ours = new Timing();
    Timing theirs = new Timing();
    for (int i = 0; i < Integer.parseInt(options.get("--rounds")); i++) {
      time(coppice, own, ours);
      time(duckDb, other, theirs);
    }
    if (Math.abs(ours.answer - theirs.answer) > 1e-9 * Math.abs(theirs.answer)) {
      throw new IllegalStateException(name + ": " + ours.answer + " is not " + theirs.answer);
    }
    double ratio = (double) theirs.wallNanos / ours.wallNanos;
    out.printf(
        Locale.ROOT,
        "| %s | %.1f | %.1f | %.2f | %.2f |%n",
        name,
        ours.wallNanos / 1e6,
        theirs.wallNanos / 1e6,
        ratio,
        (double) theirs.cpuNanos / ours.cpuNanos);
    return ratio;
  }

  private static long cpuNanos() {
    return ProcessHandle.current().info().totalCpuDuration().map(Duration::toNanos).orElse(0L);
  }

  private static void time(Connection connection, String sql, Timing timing) throws SQLException {
    long cpu = cpuNanos();
    long start = System.nanoTime();
    double answer = 0;
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      int columns = rows.getMetaData().getColumnCount();
      while (rows.next()) {
        for (int i = 1; i <= columns; i++) {
          Object value = rows.getObject(i);
          answer +=
              value instanceof Number number
                  ? number.doubleValue()
                  : String.valueOf(value).hashCode();
        }
      }
    }
    timing.wallNanos = Math.min(timing.wallNanos, System.nanoTime() - start);
    timing.cpuNanos += cpuNanos() - cpu;
    timing.answer = answer;
  }
}
