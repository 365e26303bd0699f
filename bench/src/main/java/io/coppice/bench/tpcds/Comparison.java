package io.coppice.bench.tpcds;

import io.coppice.bench.QueryTimer.Times;
import java.io.PrintStream;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The milliseconds of one query in each engine, repeated and the first time. A missing one is NaN.
 */
record Comparison(
    String query, Times repeated, double first, double firstChdb, double firstDuckdb) {
  private record Figure(String name, ToDoubleFunction<Comparison> value) {}

  private static final List<Figure> TIMES =
      List.of(
          new Figure("cache, ms", c -> c.repeated.cached()),
          new Figure("no cache, ms", c -> c.repeated.uncached()),
          new Figure("first, ms", c -> c.first),
          new Figure("DuckDB, ms", c -> c.repeated.duckdb()),
          new Figure("DuckDB first, ms", c -> c.firstDuckdb),
          new Figure("chDB, ms", c -> c.repeated.chdb()),
          new Figure("chDB first, ms", c -> c.firstChdb));

  private static final List<Figure> RATIOS =
      List.of(
          new Figure("cache : DuckDB", c -> c.repeated.duckdb() / c.repeated.cached()),
          new Figure("no cache : DuckDB", c -> c.repeated.duckdb() / c.repeated.uncached()),
          new Figure("first : DuckDB", c -> c.firstDuckdb / c.first),
          new Figure("cache : chDB", c -> c.repeated.chdb() / c.repeated.cached()),
          new Figure("no cache : chDB", c -> c.repeated.chdb() / c.repeated.uncached()),
          new Figure("first : chDB", c -> c.firstChdb / c.first));

  private static final List<Figure> FIGURES =
      Stream.concat(TIMES.stream(), RATIOS.stream()).toList();

  /** The head of a Markdown table of {@link #row}s. */
  static String head() {
    return FIGURES.stream().map(Figure::name).collect(Collectors.joining(" | ", "| | ", " |\n"))
        + "|---".repeat(FIGURES.size() + 1)
        + "|";
  }

  String row() {
    return FIGURES.stream()
        .map(figure -> figure.value.applyAsDouble(this))
        .map(value -> value.isNaN() ? "" : String.format(Locale.ROOT, "%.2f", value))
        .collect(Collectors.joining(" | ", "| Q" + query + " | ", " |"));
  }

  /** Prints the mean and the lowest of each ratio, over the queries that have it. */
  static void summarize(List<Comparison> all, PrintStream out) {
    out.println("\n| | queries | geometric mean | lowest |\n|---|---|---|---|");
    for (Figure ratio : RATIOS) {
      List<Comparison> measured =
          all.stream()
              .filter(each -> !Double.isNaN(ratio.value.applyAsDouble(each)))
              .sorted(Comparator.comparingDouble(ratio.value))
              .toList();
      if (!measured.isEmpty()) {
        Comparison lowest = measured.get(0);
        out.printf(
            Locale.ROOT,
            "| %s | %d | %.2f | %.2f, Q%s |%n",
            ratio.name,
            measured.size(),
            Times.mean(measured, ratio.value),
            ratio.value.applyAsDouble(lowest),
            lowest.query);
      }
    }
    out.printf(
        Locale.ROOT,
        "%nThe largest cache of one query has %.0f MB.%n",
        all.stream().mapToDouble(each -> each.repeated.cacheBytes()).max().orElse(0) / 1e6);
  }
}
