package io.coppice.bench;

import static io.coppice.bench.GeneratedTable.any;
import static io.coppice.bench.GeneratedTable.oneOf;
import static io.coppice.bench.GeneratedTable.rare;
import static io.coppice.bench.GeneratedTable.skewed;

import io.coppice.bench.GeneratedTable.Column;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;

/** A week of the logs of 40 services, with skip indexes. Summer time ends in that week. */
final class Logs {
  private static final String LOW = "LowCardinality(String)";

  private static final List<Column> COLUMNS =
      List.of(
          new Column("ts", "DateTime64(3, 'UTC')", "Delta, ZSTD(1)", "moment"),
          new Column("service", LOW, "concat('service-', toString(app))"),
          new Column("host", LOW, "concat('node-', toString(app * 5 + %s %% 8))".formatted(any(1))),
          new Column(
              "level",
              LOW,
              "multiIf(fate < 20, 'ERROR', fate < 80, 'WARN', fate < 300, 'DEBUG', 'INFO')"),
          new Column("trace_id", "String", "ZSTD(1)", "lower(hex(intHash64(intDiv(number, 4))))"),
          new Column(
              "status",
              "UInt16",
              "multiIf(fate < 20, 500 + fate % 4, fate < 80, 400 + fate % 5, fate > 950, 302, 200)"),
          new Column("duration_ms", "UInt32", "T64, LZ4", "took"),
          new Column(
              "user_id", "Nullable(UInt64)", "if(%s %% 5 = 0, NULL, person)".formatted(any(2))),
          new Column(
              "url",
              "String",
              "concat('https://api.example/v', toString(app %% 3 + 1), '/', thing, '/', %s, '?id=', toString(person))"
                  .formatted(oneOf("number, 3", "list", "get", "search", "update", "export"))),
          new Column(
              "message",
              "String",
              "ZSTD(1)",
              "multiIf(number % 250000 = 777, 'worker stopped: OutOfMemoryError in the heap',"
                  + " fate < 10, concat('timeout after ', toString(took), ' ms while calling ', thing),"
                  + " fate < 20, concat('connection refused by 10.0.', toString(app), '.', toString(person % 250)),"
                  + " fate < 80, concat('slow request for ', thing, ', retry ', toString(fate % 5)),"
                  + " concat('handled ', thing, ' request of user ', toString(person), ' in ', toString(took), ' ms'))"),
          new Column(
              "attributes",
              "Map(LowCardinality(String), String)",
              "map('region', %s, 'version', concat('1.', toString(%s)), 'method', %s)"
                  .formatted(
                      oneOf("number, 4", "eu-west", "us-east", "us-west", "ap-south", "sa-east"),
                      skewed(5, 12),
                      oneOf("number, 6", "GET", "POST", "PUT", "DELETE"))),
          new Column(
              "payload",
              "String",
              "concat('{\"user\":', toString(person), ',\"plan\":\"', %s, '\",\"cached\":', if(%s = 0, 'false', 'true'), ',\"bytes\":', toString(%s), '}')"
                  .formatted(
                      oneOf("person, 7", "free", "team", "business", "enterprise"),
                      rare(8, 3, "1"),
                      skewed(9, 1_000_000))));

  private Logs() {}

  static Workload workload(long rows) throws IOException {
    String draws =
        ("SELECT number, fromUnixTimestamp64Milli(toInt64(1729728000000 + intDiv(number * 604800000, %s)), 'UTC') AS moment,"
                + " %s AS app, %s %% 1000 AS fate, %s AS took, %s AS person, %s AS thing FROM numbers(%s)")
            .formatted(
                rows,
                skewed(20, 41),
                any(21),
                skewed(22, 5000),
                skewed(23, 200_000),
                oneOf("number, 24", "orders", "users", "carts", "items", "invoices", "reviews"),
                rows);
    GeneratedTable logs =
        new GeneratedTable(
            "logs",
            rows,
            COLUMNS,
            List.of(
                "by_trace trace_id TYPE bloom_filter(0.001) GRANULARITY 1",
                "by_token message TYPE tokenbf_v1(32768, 3, 0) GRANULARITY 1"),
            "MergeTree PARTITION BY toDate(ts)",
            "service, ts",
            draws,
            true);
    return new Workload(
        "logs", List.of(logs), Workload.readQueries("logs-queries.sql", UnaryOperator.identity()));
  }
}
