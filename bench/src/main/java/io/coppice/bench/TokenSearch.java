package io.coppice.bench;

import static io.coppice.bench.GeneratedTable.any;
import static io.coppice.bench.GeneratedTable.oneOf;
import static io.coppice.bench.GeneratedTable.skewed;

import io.coppice.bench.GeneratedTable.Column;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Loads, merges and searches log lines with text indexes, beside chDB. {@code bench/run
 * TokenSearch} takes the options of {@link Workloads}. Neither engine uses its query condition
 * cache.
 */
public final class TokenSearch {
  private static final List<Column> COLUMNS =
      List.of(
          new Column("ts", "DateTime", "Delta, ZSTD(1)", "1729728000 + intDiv(number, 10)"),
          new Column("id", "UInt64", "Delta, ZSTD(1)", "number"),
          new Column("service", "LowCardinality(String)", "concat('service-', toString(app))"),
          new Column(
              "body",
              "String",
              "ZSTD(1)",
              "concat(multiIf(number % 250000 = 777, 'Worker stopped: OutOfMemoryError in the heap',"
                  + " fate < 10, concat('Timeout after ', toString(took), ' ms while calling ', thing),"
                  + " fate < 20, concat('Connection refused by 10.0.', toString(app), '.', toString(person % 250)),"
                  + " fate < 80, concat('Slow request for ', thing, ', retry ', toString(fate % 5)),"
                  + " concat('Handled GET /api/v2/', thing, ' in ', toString(took), ' ms')),"
                  + " ' user=u', toString(person), ' trace=', lower(hex(intHash64(intDiv(number, 8)))))"),
          new Column(
              "attributes",
              "Map(LowCardinality(String), String)",
              "map('region', %s, if(number %% 100000 = 5, 'dump', 'build'), concat('b', toString(intDiv(number, 20000))))"
                  .formatted(oneOf("number, 4", "eu-west", "us-east", "us-west", "ap-south"))));

  private TokenSearch() {}

  /** Measures and prints a table. */
  public static void main(String[] arguments) throws Exception {
    String[] all =
        Stream.concat(
                Stream.of(
                    "--no-duckdb", "--only", "load,warm", "--set", "use_query_condition_cache = 0"),
                Stream.of(arguments))
            .toArray(String[]::new);
    new Workloads(System.out, List.of("tokens"), all).run();
  }

  static Workload workload(long rows) throws IOException {
    String draws =
        "SELECT number, %s AS app, %s %% 1000 AS fate, %s AS took, %s AS person, %s AS thing FROM numbers(%s)"
            .formatted(
                skewed(20, 41),
                any(21),
                skewed(22, 5000),
                skewed(23, 200_000),
                oneOf("number, 24", "orders", "users", "carts", "items", "invoices", "reviews"),
                rows);
    GeneratedTable lines =
        new GeneratedTable(
            "lines",
            rows,
            COLUMNS,
            List.of(
                "words body TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(body))",
                "names mapKeys(attributes) TYPE text(tokenizer = array)",
                "labels mapValues(attributes) TYPE text(tokenizer = array)"),
            "MergeTree",
            "ts",
            draws,
            true);
    return new Workload(
        "tokens",
        List.of(lines),
        Workload.readQueries("tokens-queries.sql", UnaryOperator.identity()));
  }
}
