package io.coppice.bench.embedding;

import io.coppice.base.check.Check;
import io.coppice.base.disk.LocalDisk;
import io.coppice.bench.BenchOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Opens a database of many small tables and reads one, through the drivers of Coppice and DuckDB,
 * in turns and in one JVM. It prints the medians of the later rounds.
 */
public final class Opening {
  private static final int ROWS = 1000;
  private static final List<String> STEPS = List.of("open and read one table", "close");

  private Opening() {}

  /**
   * @param numbers a source of the column "number"
   */
  private record Side(String url, String numbers) {
    void load(int tables) throws SQLException {
      try (Connection connection = DriverManager.getConnection(url);
          Statement statement = connection.createStatement()) {
        for (int table = 0; table < tables; table++) {
          statement.execute(
              "CREATE TABLE t%s (id BIGINT PRIMARY KEY, name VARCHAR, day DATE, amount%1$s BIGINT)"
                  .formatted(table));
          statement.execute(
              "INSERT INTO t%s SELECT number, concat('item ', number), DATE '2025-01-01', 1 FROM %s"
                  .formatted(table, numbers));
        }
      }
    }

    /** The milliseconds of each step. */
    double[] round(int table) throws SQLException {
      long start = System.nanoTime();
      long read;
      try (Connection connection = DriverManager.getConnection(url);
          Statement statement = connection.createStatement();
          ResultSet sum =
              statement.executeQuery("SELECT sum(amount%s) FROM t%1$s".formatted(table))) {
        Check.argument(sum.next() && sum.getLong(1) == ROWS, "a wrong sum from %s", url);
        read = System.nanoTime();
      }
      return new double[] {(read - start) / 1e6, (System.nanoTime() - read) / 1e6};
    }
  }

  public static void main(String[] arguments) throws Exception {
    Map<String, String> options =
        BenchOptions.of(arguments, Map.of("--tables", "140", "--rounds", "21"));
    int tables = Integer.parseInt(options.get("--tables"));
    int rounds = Integer.parseInt(options.get("--rounds"));
    Path root = Files.createDirectories(Path.of(System.getProperty("coppice.bench.dir", "target")));
    Path directory = Files.createTempDirectory(root, "opening");
    try {
      List<Side> sides =
          List.of(
              new Side(
                  "jdbc:coppice:" + directory.resolve("coppice") + "?standard_sql=true",
                  "numbers(" + ROWS + ")"),
              new Side(
                  "jdbc:duckdb:" + directory.resolve("duck.db"), "range(" + ROWS + ") r(number)"));
      for (Side side : sides) {
        side.load(tables);
      }
      double[][][] millis = new double[sides.size()][rounds][];
      for (int round = 0; round < rounds; round++) {
        for (int side = 0; side < sides.size(); side++) {
          millis[side][round] = sides.get(side).round(round % tables);
        }
      }
      System.out.println("| ms | Coppice | DuckDB | ratio |\n|---|---|---|---|");
      for (int step = 0; step < STEPS.size(); step++) {
        double ours = laterMedian(millis[0], step);
        double theirs = laterMedian(millis[1], step);
        System.out.printf(
            Locale.ROOT,
            "| %s | %.1f | %.1f | %.2f |%n",
            STEPS.get(step),
            ours,
            theirs,
            theirs / ours);
      }
    } finally {
      new LocalDisk(root).deleteRecursively(directory.getFileName().toString());
    }
  }

  private static double laterMedian(double[][] rounds, int step) {
    double[] later =
        Arrays.stream(rounds)
            .skip(rounds.length / 3)
            .mapToDouble(one -> one[step])
            .sorted()
            .toArray();
    return later[later.length / 2];
  }
}
