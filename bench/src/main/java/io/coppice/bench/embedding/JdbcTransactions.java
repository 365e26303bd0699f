package io.coppice.bench.embedding;

import io.coppice.base.disk.LocalDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Durable transactions through the drivers of Coppice and DuckDB, in turns. It prints the medians
 * of the later rounds.
 */
public final class JdbcTransactions {
  private static final int ROUNDS = 30;
  private static final int INSERTS = 10_000;
  private static final int ROWS_OF_DAY = 10_000;
  private static final String COLUMNS = " (day DATE, id BIGINT, name VARCHAR)";

  private JdbcTransactions() {}

  /**
   * @param numbers a source of the column "number", with a placeholder for its length
   */
  private record Side(Connection connection, String layout, String numbers) {
    void run(String sql) throws SQLException {
      try (Statement statement = connection.createStatement()) {
        statement.execute(sql);
      }
    }

    void load(int firstDay, int days) throws SQLException {
      run(
          "INSERT INTO sales SELECT DATE '2025-01-01' + CAST(floor(number / %s) + %s AS INT), number, concat('item ', number %% 1000) FROM "
                  .formatted(ROWS_OF_DAY, firstDay)
              + numbers.formatted(days * ROWS_OF_DAY));
    }
  }

  private interface Work {
    void run(Side side, int round) throws SQLException;
  }

  public static void main(String[] arguments) throws Exception {
    Path root = Files.createDirectories(Path.of(System.getProperty("coppice.bench.dir", "target")));
    Path directory = Files.createTempDirectory(root, "transactions");
    try (Connection coppice =
            DriverManager.getConnection(
                "jdbc:coppice:" + directory.resolve("coppice") + "?transactions=true");
        Connection duckDb =
            DriverManager.getConnection("jdbc:duckdb:" + directory.resolve("duck.db"))) {
      List<Side> sides =
          List.of(
              new Side(coppice, " PARTITION BY toYYYYMM(day) ORDER BY (day, id)", "numbers(%s)"),
              new Side(duckDb, "", "range(%s) r(number)"));
      for (Side side : sides) {
        side.run("CREATE TABLE orders" + COLUMNS + side.layout());
        side.run("CREATE TABLE sales" + COLUMNS + side.layout());
        side.load(0, 365);
        side.connection().setAutoCommit(false);
      }
      measure("10,000 single-row inserts", sides, (side, round) -> insert(side));
      measure("replacing one day of a year", sides, JdbcTransactions::replace);
    } finally {
      new LocalDisk(root).deleteRecursively(directory.getFileName().toString());
    }
  }

  private static void insert(Side side) throws SQLException {
    try (PreparedStatement insert =
        side.connection().prepareStatement("INSERT INTO orders VALUES (?, ?, ?)")) {
      for (int id = 0; id < INSERTS; id++) {
        insert.setObject(1, LocalDate.of(2025, 3, 1));
        insert.setLong(2, id);
        insert.setString(3, "item " + id);
        insert.executeUpdate();
      }
    }
  }

  private static void replace(Side side, int round) throws SQLException {
    int day = round * 12;
    side.run("DELETE FROM sales WHERE day = DATE '" + LocalDate.of(2025, 1, 1).plusDays(day) + "'");
    side.load(day, 1);
  }

  private static void measure(String name, List<Side> sides, Work work) throws SQLException {
    double[][] millis = new double[sides.size()][ROUNDS];
    for (int round = 0; round < ROUNDS; round++) {
      for (int i = 0; i < sides.size(); i++) {
        long begun = System.nanoTime();
        work.run(sides.get(i), round);
        sides.get(i).connection().commit();
        millis[i][round] = (System.nanoTime() - begun) / 1e6;
      }
    }
    double ours = laterMedian(millis[0]);
    double theirs = laterMedian(millis[1]);
    System.out.printf(
        Locale.ROOT,
        "%s: Coppice %.1f ms, DuckDB %.1f ms, ratio %.2f%n",
        name,
        ours,
        theirs,
        theirs / ours);
  }

  private static double laterMedian(double[] millis) {
    return Arrays.stream(millis, ROUNDS / 2, ROUNDS).sorted().toArray()[ROUNDS / 4];
  }
}
