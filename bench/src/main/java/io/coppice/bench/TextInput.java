package io.coppice.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Reading clean CSV and TSV, beside another build: {@code bench/run TextInput OTHER_CHECKOUT}. The
 * two launchers read the same files in turns. Each figure is the best time of the statement itself,
 * as {@code coppice local --time} prints it, so the start of the JVM does not count.
 */
public final class TextInput {
  private static final int ROWS = 3_000_000;
  private static final int ROUNDS = 3;
  private static final int REPEATS = 4;
  private static final String STRUCTURE =
      "id UInt64, name String, day Date, price Float64, at DateTime";

  private TextInput() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    if (args.length != 1) {
      throw new IllegalArgumentException("expected the directory of another built checkout");
    }
    List<Path> launchers =
        List.of(
            Path.of(System.getProperty("coppice.root"), "coppice"), Path.of(args[0], "coppice"));
    Path directory = Files.createDirectories(Path.of(System.getProperty("coppice.bench.dir")));
    System.out.println("input\tthis build, s\tthe other, s\tratio");
    for (String format : List.of("CSV", "TSV")) {
      Path file = directory.resolve("clean." + format.toLowerCase(Locale.ROOT));
      Files.deleteIfExists(file);
      seconds(
          launchers.get(0),
          "INSERT INTO FUNCTION file('%s', %s) SELECT number, concat('name ', toString(number %% 9973)), toDate(19000 + number %% 999), number / 8, toDateTime(1700000000 + number) FROM numbers(%s)"
              .formatted(file, format, ROWS));
      for (boolean typed : new boolean[] {true, false}) {
        String query =
            "SELECT count() FROM file('%s', %s%s);"
                .formatted(file, format, typed ? ", '" + STRUCTURE + "'" : "");
        double[] best = {Double.MAX_VALUE, Double.MAX_VALUE};
        for (int turn = 0; turn < 2 * ROUNDS; turn++) {
          best[turn % 2] =
              Math.min(best[turn % 2], seconds(launchers.get(turn % 2), query.repeat(REPEATS)));
        }
        System.out.printf(
            Locale.ROOT,
            "%s, %s\t%.3f\t%.3f\t%.2f%n",
            format,
            typed ? "typed" : "inferred",
            best[0],
            best[1],
            best[0] / best[1]);
      }
      Files.delete(file);
    }
  }

  /** The time of the quickest of some statements. */
  private static double seconds(Path launcher, String statements)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(launcher.toString(), "local", "--time", "--query", statements)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    process.getOutputStream().close();
    String messages = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(launcher + " failed: " + messages);
    }
    return messages
        .lines()
        .filter(line -> line.matches("[0-9]+\\.[0-9]+"))
        .mapToDouble(Double::parseDouble)
        .min()
        .orElseThrow();
  }
}
