package io.coppice.spark;

import io.coppice.base.check.Check;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/**
 * Spark runs the queries of TPC-DS on Coppice's tables and on Parquet. The answers must be equal.
 * Their texts are those of Spark's own tests.
 *
 * <p>Arguments: {@code [--scale 1] [--rounds 1] [--only REGEX]}. With no rounds nothing is timed.
 */
public final class SparkTpcds {
  private SparkTpcds() {}

  public static void main(String[] arguments) throws IOException {
    Map<String, String> options =
        new TreeMap<>(Map.of("--scale", "1", "--rounds", "1", "--only", ".*"));
    for (int i = 0; i < arguments.length; i += 2) {
      Check.argument(
          i + 1 < arguments.length && options.put(arguments[i], arguments[i + 1]) != null,
          "the options are %s, each with a value",
          options.keySet());
    }
    Map<String, String> queries = queries(Path.of(System.getProperty("coppice.spark.tests")));
    queries.keySet().removeIf(name -> !name.matches(options.get("--only")));
    double scale = Double.parseDouble(options.get("--scale"));
    TpcdsTables tables =
        new TpcdsTables(
            Path.of(System.getProperty("coppice.bench.dir"), "spark-tpcds-" + scale), scale);
    SparkSession spark = Sparks.local();
    try {
      compare(
          queries,
          tables.coppice(spark),
          tables.parquet(spark),
          Integer.parseInt(options.get("--rounds")));
    } finally {
      spark.stop();
    }
  }

  private static Map<String, String> queries(Path jar) throws IOException {
    Map<String, String> queries = new TreeMap<>();
    try (FileSystem archive = FileSystems.newFileSystem(jar);
        Stream<Path> files = Files.list(archive.getPath("tpcds"))) {
      for (Path file : files.toList()) {
        queries.put(file.getFileName().toString().replace(".sql", ""), Files.readString(file));
      }
    }
    return queries;
  }

  private static void compare(
      Map<String, String> queries, SparkSession coppice, SparkSession parquet, int rounds) {
    List<String> different = new ArrayList<>();
    List<Double> ratios = new ArrayList<>();
    int empty = 0;
    for (Map.Entry<String, String> query : queries.entrySet()) {
      // Which of several equal rows a LIMIT keeps is not defined, so all rows are compared.
      String whole = query.getValue().replaceFirst("(?i)LIMIT \\d+\\s*$", "");
      List<Row> expected = sorted(parquet, whole);
      List<Row> actual = sorted(coppice, whole);
      boolean same =
          expected.size() == actual.size()
              && IntStream.range(0, actual.size())
                  .allMatch(i -> isSame(actual.get(i), expected.get(i)));
      if (!same) {
        different.add(query.getKey());
      }
      empty += expected.isEmpty() ? 1 : 0;
      System.out.printf(
          Locale.ROOT, "%-5s %7d rows %s", query.getKey(), actual.size(), same ? "same" : "DIFFER");
      if (rounds > 0) {
        ratios.add(ratio(query.getValue(), coppice, parquet, rounds, ratios.size()));
      }
      System.out.println();
    }
    System.out.println(queries.size() + " queries, " + empty + " without rows");
    if (!ratios.isEmpty()) {
      System.out.printf(
          Locale.ROOT,
          "geometric mean %.2f, lowest %.2f%n",
          Math.exp(ratios.stream().mapToDouble(Math::log).average().orElseThrow()),
          ratios.stream().min(Double::compare).orElseThrow());
    }
    Check.invariant(different.isEmpty(), "the answers to %s differ", different);
  }

  /** The sources take turns to go first, because the second finds Spark's code warmer. */
  private static double ratio(
      String query, SparkSession coppice, SparkSession parquet, int rounds, int turn) {
    List<SparkSession> sources = List.of(coppice, parquet);
    double[] millis = {Double.MAX_VALUE, Double.MAX_VALUE};
    for (int run = turn; run < turn + 2 * rounds; run++) {
      long began = System.nanoTime();
      sources.get(run % 2).sql(query).collectAsList();
      millis[run % 2] = Math.min(millis[run % 2], (System.nanoTime() - began) / 1e6);
    }
    double ratio = millis[1] / millis[0];
    System.out.printf(
        Locale.ROOT, "  Coppice %6.0f ms, Parquet %6.0f ms: %.2f", millis[0], millis[1], ratio);
    return ratio;
  }

  private static List<Row> sorted(SparkSession source, String query) {
    return source.sql(query).collectAsList().stream()
        .map(row -> Map.entry(sortKey(row), row))
        .sorted(Map.Entry.comparingByKey(Comparator.<String>naturalOrder()))
        .map(Map.Entry::getValue)
        .toList();
  }

  private static String sortKey(Row row) {
    return IntStream.range(0, row.size())
        .mapToObj(row::get)
        .map(value -> String.valueOf(value instanceof Double real ? real.floatValue() : value))
        .collect(Collectors.joining("|"));
  }

  /** A sum of floats depends on the order of the rows, so nine digits must agree. */
  private static boolean isSame(Row actual, Row expected) {
    return IntStream.range(0, expected.size())
        .allMatch(
            i ->
                Objects.equals(actual.get(i), expected.get(i))
                    || (actual.get(i) instanceof Double ours
                        && expected.get(i) instanceof Double theirs
                        && Math.abs(ours - theirs) <= 1e-9 * Math.abs(theirs)));
  }
}
