package io.coppice.bench;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * The milliseconds that a query takes in each engine. A figure that was not measured is NaN.
 *
 * @param uncached Coppice's time without the cache of columns
 * @param cached its time with that cache
 * @param cacheBytes the heap that the cache took for this query alone
 */
record QueryTimes(double uncached, double cached, double cacheBytes, double chdb, double duckdb) {
  /** The head of a Markdown table of {@link #row}s. */
  static final String HEAD =
      "| | no cache, ms | cache, ms | cache, MB | chDB, ms | DuckDB, ms | no cache : chDB"
          + " | cache : chDB | no cache : DuckDB | cache : DuckDB |\n"
          + "|---".repeat(10)
          + "|";

  /** The times of work that the cache has no part in, such as a load. */
  static QueryTimes withoutCache(double coppice, double chdb, double duckdb) {
    return new QueryTimes(coppice, Double.NaN, Double.NaN, chdb, duckdb);
  }

  /** The geometric mean of each time, and the largest size of the cache. */
  static QueryTimes mean(List<QueryTimes> all) {
    return new QueryTimes(
        mean(all, QueryTimes::uncached),
        mean(all, QueryTimes::cached),
        all.stream().mapToDouble(QueryTimes::cacheBytes).max().orElse(Double.NaN),
        mean(all, QueryTimes::chdb),
        mean(all, QueryTimes::duckdb));
  }

  /** The geometric mean of a figure. */
  static <T> double mean(List<T> all, ToDoubleFunction<T> figure) {
    return Math.exp(all.stream().mapToDouble(figure).map(Math::log).average().orElse(Double.NaN));
  }

  /** The smaller of two times, of which the first may be missing. */
  static double least(double before, double now) {
    return Double.isNaN(before) ? now : Math.min(before, now);
  }

  double uncachedRatio() {
    return chdb / uncached;
  }

  double cachedRatio() {
    return chdb / cached;
  }

  /** A row under the {@link #HEAD}. A ratio above 1 means that Coppice is faster. */
  String row(String name) {
    return String.format(
            Locale.ROOT,
            "| %s | %.2f | %.2f | %.1f | %.2f | %.2f | %.2f | %.2f | %.2f | %.2f |",
            name,
            uncached,
            cached,
            cacheBytes / 1e6,
            chdb,
            duckdb,
            uncachedRatio(),
            cachedRatio(),
            duckdb / uncached,
            duckdb / cached)
        .replace("| NaN ", "| ");
  }
}
