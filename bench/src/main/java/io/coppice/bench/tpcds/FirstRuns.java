package io.coppice.bench.tpcds;

import io.coppice.base.check.Check;
import io.coppice.bench.Answers;
import io.coppice.engine.Engine;
import io.coppice.query.Session;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs each query once in a new JVM, whose only flag is the one that Arrow needs. */
final class FirstRuns {
  private FirstRuns() {}

  /** The milliseconds of each named query of a folder. Opening the engine is not counted. */
  static List<Double> measure(Path tables, int threads, Path queries, List<String> names)
      throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                FirstRuns.class.getName(),
                tables.toString(),
                Integer.toString(threads),
                queries.toString()));
    command.addAll(names);
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      List<Double> millis = output.lines().map(Double::valueOf).toList();
      Check.invariant(
          process.onExit().join().exitValue() == 0,
          "the new JVM failed after %d queries",
          millis.size());
      return millis;
    } finally {
      process.destroyForcibly();
    }
  }

  /** The new JVM. It prints a line for each query. */
  public static void main(String[] arguments) throws IOException {
    Map<String, String> queries = SqlFiles.read(Path.of(arguments[2]));
    try (Engine engine = StoredTables.open(Path.of(arguments[0]), Integer.parseInt(arguments[1]))) {
      Session session = StoredTables.session(engine);
      for (int i = 3; i < arguments.length; i++) {
        System.out.println(Answers.millis(queries.get(arguments[i]), session));
      }
    }
  }
}
