package io.coppice.architecture.ci;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The file {@code .ci/durations.tsv}: the time of each long test class, and the rounds that run it.
 * A class keeps its share when the times are refreshed, or it could miss its turn.
 */
final class Durations {
  static final int SHARES = 3;

  /** A class that takes less runs in every round. */
  private static final double CHEAP_SECONDS = 5;

  private static final double UNLISTED_SECONDS = 30;
  private static final String EVERY_ROUND = "all";
  private static final String HEADER =
      """
      # Long test classes: name, seconds, share. The share of a round's number modulo 3 has its turn.
      # The share "all", classes under 5 seconds and unlisted classes always run. A run writes this
      # file with its own times to target/ci/durations.tsv; copy that here to refresh it.
      """;

  private record Row(double seconds, String share) {}

  private final Map<String, Row> rows = new TreeMap<>();

  Durations(String text) {
    for (String line : text.lines().filter(l -> !l.isBlank() && !l.startsWith("#")).toList()) {
      String[] fields = line.split("\t", -1);
      if (fields.length != 3 || !fields[2].matches("[012]|" + EVERY_ROUND)) {
        throw new IllegalArgumentException("expected a class, seconds and 0, 1, 2 or all: " + line);
      }
      rows.put(fields[0], new Row(Double.parseDouble(fields[1]), fields[2]));
    }
  }

  /** The expected time of a class. */
  double seconds(String name) {
    return rows.containsKey(name) ? rows.get(name).seconds() : UNLISTED_SECONDS;
  }

  /** Whether every round runs the class, even when its time is used up. */
  boolean runsAlways(String name) {
    Row row = rows.get(name);
    return row == null || row.seconds() < CHEAP_SECONDS || row.share().equals(EVERY_ROUND);
  }

  boolean hasTurn(int round, String name) {
    return rows.containsKey(name)
        && rows.get(name).share().equals(String.valueOf(Math.floorMod(round, SHARES)));
  }

  /** Sets a class's time. A new class joins the share that takes the least time. */
  void record(String name, double seconds) {
    String lightest =
        IntStream.range(0, SHARES)
            .mapToObj(String::valueOf)
            .min(Comparator.comparingDouble(this::secondsOfShare))
            .orElseThrow();
    rows.put(name, new Row(seconds, rows.containsKey(name) ? rows.get(name).share() : lightest));
  }

  private double secondsOfShare(String share) {
    return rows.values().stream()
        .filter(row -> row.share().equals(share))
        .mapToDouble(Row::seconds)
        .sum();
  }

  /** The text of the file, with only the named classes. */
  String text(List<String> names) {
    return rows.entrySet().stream()
        .filter(e -> names.contains(e.getKey()))
        .map(
            e ->
                String.format(
                    Locale.ROOT,
                    "%s\t%.1f\t%s\n",
                    e.getKey(),
                    e.getValue().seconds(),
                    e.getValue().share()))
        .collect(Collectors.joining("", HEADER, ""));
  }
}
