package io.coppice.bench.embedding;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The time from the start of a JVM to its first answer, with the one jar and with DuckDB's driver.
 * The JVMs have no option.
 *
 * <p>{@code bench/first-answer} compiles it alone, and gives it the two jars, an empty directory
 * and the number of runs.
 */
public final class FirstAnswer {
  private static final String GROUP = "SELECT name, sum(id) FROM %s GROUP BY name ORDER BY name";

  private FirstAnswer() {}

  /** Runs statements, and prints the first row of the last. */
  public static final class Program {
    private Program() {}

    public static void main(String[] arguments) throws SQLException {
      try (Connection connection = DriverManager.getConnection(arguments[0]);
          Statement statement = connection.createStatement()) {
        for (int i = 1; i < arguments.length - 1; i++) {
          statement.execute(arguments[i]);
        }
        try (ResultSet rows = statement.executeQuery(arguments[arguments.length - 1])) {
          rows.next();
          System.out.println(rows.getString(1));
        }
      }
    }
  }

  private record Side(String jar, String url, String files) {}

  private record Job(String name, boolean stored, List<String> statements, String answer) {}

  public static void main(String[] arguments) throws Exception {
    int runs = Integer.parseInt(arguments[3]);
    Path root = Path.of(arguments[2]);
    String parquet = root.resolve("t.parquet").toString();
    List<Side> sides =
        List.of(
            new Side(arguments[0], "jdbc:coppice:%s", "file('%s')"),
            new Side(arguments[1], "jdbc:duckdb:%s.db", "read_parquet('%s')"));
    String create = "CREATE TABLE t (id BIGINT, name VARCHAR(20))";
    String insert = "INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'a')";
    for (Side side : sides) {
      seconds(side, root.resolve("stored"), List.of(create, insert, "SELECT 1"), "1");
    }
    seconds(
        sides.get(1),
        root.resolve("stored"),
        List.of("COPY t TO '" + parquet + "'", "SELECT 1"),
        "1");
    System.out.println("| first answer | Coppice, s | DuckDB, s | ratio |");
    for (Job job :
        List.of(
            new Job("SELECT 1", false, List.of("SELECT 1"), "1"),
            new Job(
                "CREATE, INSERT, GROUP BY",
                false,
                List.of(create, insert, GROUP.formatted("t")),
                "a"),
            new Job("GROUP BY of a stored table", true, List.of(GROUP.formatted("t")), "a"),
            new Job("GROUP BY of a Parquet file", false, List.of(GROUP), "a"))) {
      List<List<Double>> times = List.of(new ArrayList<>(), new ArrayList<>());
      for (int run = 0; run < runs; run++) {
        for (int i = 0; i < sides.size(); i++) {
          String file = sides.get(i).files().formatted(parquet);
          List<String> statements =
              job.statements().stream().map(sql -> sql.formatted(file)).toList();
          Path database =
              job.stored()
                  ? root.resolve("stored")
                  : Files.createTempDirectory(root, "").resolve("new");
          times.get(i).add(seconds(sides.get(i), database, statements, job.answer()));
        }
      }
      double ours = median(times.get(0));
      double theirs = median(times.get(1));
      System.out.printf(
          Locale.ROOT, "| %s | %.2f | %.2f | %.2f |%n", job.name(), ours, theirs, theirs / ours);
    }
  }

  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }

  /** The seconds until a new JVM has printed the answer. */
  private static double seconds(Side side, Path database, List<String> statements, String answer)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-cp", side.jar() + File.pathSeparator + System.getProperty("java.class.path")));
    command.addAll(List.of(Program.class.getName(), side.url().formatted(database)));
    command.addAll(statements);
    long start = System.nanoTime();
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    String line = process.inputReader(StandardCharsets.UTF_8).readLine();
    double seconds = (System.nanoTime() - start) / 1e9;
    if (process.waitFor() != 0 || !answer.equals(line)) {
      throw new IllegalStateException(
          "%s answered %s, expected %s".formatted(command, line, answer));
    }
    return seconds;
  }
}
