package io.coppice.bench;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;

/**
 * Generated tables and the queries on them.
 *
 * @param tables the largest first
 * @param derived statements that create further tables, and fill them from these through views
 * @param inDuckdb whether DuckDB can run the queries
 */
record Workload(
    String name,
    List<GeneratedTable> tables,
    List<String> derived,
    List<Query> queries,
    boolean inDuckdb) {
  private static final String DUCKDB = "  DuckDB: ";

  private static final String FLAT = "  flat: ";

  Workload(String name, List<GeneratedTable> tables, List<Query> queries) {
    this(name, tables, List.of(), queries, !tables.get(0).ofDocuments());
  }

  /**
   * One query; numbers begin with 1.
   *
   * @param flatSql for a query in layers, its best form without them
   */
  record Query(int number, String name, String sql, String duckdbSql, Optional<String> flatSql) {}

  /** The workload of a name, with so many rows in its largest table or else its default number. */
  static Workload named(String name, OptionalLong rows) throws IOException {
    return switch (name) {
      case "web" -> Visits.workload(rows.orElse(5_000_000));
      case "logs" -> Logs.workload(rows.orElse(3_000_000));
      case "tokens" -> TokenSearch.workload(rows.orElse(2_000_000));
      case "metrics" -> Metrics.workload(rows.orElse(10_000_000));
      case "star" -> Sales.workload(rows.orElse(5_000_000));
      case "layers" -> Sales.inLayers(rows.orElse(5_000_000));
      case "ticks" -> Ticks.workload(rows.orElse(5_000_000));
      case "product" -> Actions.analytics(rows.orElse(5_000_000));
      case "rollup" -> Actions.rollups(rows.orElse(5_000_000));
      case "application" -> Shop.application(rows.orElse(5_000_000));
      case "groups" -> Shop.groups(rows.orElse(5_000_000));
      case "events" -> Events.workload(false, rows.orElse(2_000_000));
      case "typed-events" -> Events.workload(true, rows.orElse(2_000_000));
      default ->
          throw new IllegalArgumentException(
              "unknown workload "
                  + name
                  + "; there are web, logs, tokens, metrics, star, layers, ticks, product, rollup,"
                  + " application, groups, events and typed-events");
    };
  }

  /** The rows of the largest table. */
  long rows() {
    return tables.get(0).rows();
  }

  /**
   * Reads a resource with one query a line, after its name and a colon. A line that begins with
   * {@value #DUCKDB} has the query before it in DuckDB's dialect, and one with {@value #FLAT} its
   * flat form.
   *
   * @param expand replaces the placeholders of a line
   */
  static List<Query> readQueries(String resource, UnaryOperator<String> expand) throws IOException {
    List<Query> queries = new ArrayList<>();
    try (InputStream in = Workload.class.getResourceAsStream(resource)) {
      String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      for (String line : text.lines().map(expand).toList()) {
        if (line.startsWith(DUCKDB)) {
          Query last = queries.remove(queries.size() - 1);
          queries.add(
              new Query(
                  last.number(),
                  last.name(),
                  last.sql(),
                  line.substring(DUCKDB.length()),
                  last.flatSql()));
        } else if (line.startsWith(FLAT)) {
          Query last = queries.remove(queries.size() - 1);
          Optional<String> flat = Optional.of(line.substring(FLAT.length()));
          queries.add(new Query(last.number(), last.name(), last.sql(), last.duckdbSql(), flat));
        } else if (!line.startsWith("--")) {
          int at = Math.max(line.indexOf(": SELECT "), line.indexOf(": WITH "));
          String sql = line.substring(at + 2);
          queries.add(
              new Query(queries.size() + 1, line.substring(0, at), sql, sql, Optional.empty()));
        }
      }
    }
    return queries;
  }
}
