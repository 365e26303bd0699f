package io.coppice.bench;

import java.util.List;

/**
 * Loads, merges and queries a table of page views beside chDB and DuckDB. The options are those of
 * {@link Workloads}.
 *
 * <pre>
 * bench/run WebAnalytics [options]
 * </pre>
 */
public final class WebAnalytics {
  private WebAnalytics() {}

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws Exception {
    new Workloads(System.out, List.of("web"), arguments).run();
  }
}
