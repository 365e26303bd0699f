package io.coppice.bench;

import static io.coppice.bench.GeneratedTable.any;
import static io.coppice.bench.GeneratedTable.oneOf;
import static io.coppice.bench.GeneratedTable.skewed;

import io.coppice.bench.GeneratedTable.Column;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** What the users of a shop do in sixty days, for product analytics and for rollups. */
final class Actions {
  private static final String LOW = "LowCardinality(String)";
  private static final String UNMERGED = " SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1";

  private static final int INSERT_COUNT = 50;

  private static final List<String> ROLLUPS =
      List.of(
          "CREATE TABLE incoming AS late_actions ENGINE = Null",
          "CREATE TABLE hourly (event %1$s, country %1$s, hour DateTime('UTC'), actions SimpleAggregateFunction(sum, UInt64),"
                  .formatted(LOW)
              + " revenue SimpleAggregateFunction(sum, UInt64), slowest"
              + " SimpleAggregateFunction(max, UInt16), users AggregateFunction(uniq, UInt64),"
              + " mean_millis AggregateFunction(avg, UInt16), latency"
              + " AggregateFunction(quantilesTiming(0.5, 0.99), UInt16)) ENGINE ="
              + " AggregatingMergeTree ORDER BY (event, country, hour)"
              + UNMERGED,
          "CREATE MATERIALIZED VIEW to_hourly TO hourly AS SELECT event, country, toStartOfHour(ts)"
              + " AS hour, count() AS actions, sum(cents) AS revenue, max(millis) AS slowest,"
              + " uniqState(user_id) AS users, avgState(millis) AS mean_millis,"
              + " quantilesTimingState(0.5, 0.99)(millis) AS latency FROM incoming GROUP BY"
              + " event, country, hour",
          "CREATE TABLE by_user (user_id UInt64, actions SimpleAggregateFunction(sum, UInt64),"
              + " revenue SimpleAggregateFunction(sum, UInt64), last_time AggregateFunction(argMax,"
              + " DateTime('UTC'), DateTime('UTC'))) ENGINE = AggregatingMergeTree ORDER BY user_id"
              + UNMERGED,
          "CREATE MATERIALIZED VIEW to_by_user TO by_user AS SELECT user_id, count() AS actions,"
              + " sum(cents) AS revenue, argMaxState(ts, ts) AS last_time FROM incoming GROUP"
              + " BY user_id");

  private Actions() {}

  static Workload analytics(long rows) throws IOException {
    String seconds = "intDiv(number * 5184000, %s)".formatted(rows);
    GeneratedTable actions = table("actions", rows, seconds, "toDate(ts), event, user_id");
    return new Workload(
        "product",
        List.of(actions),
        List.of(),
        Workload.readQueries("product-queries.sql", UnaryOperator.identity()),
        false);
  }

  /**
   * Each insert makes a part of each rollup. Rows arrive up to five days late, so a group is in
   * several parts.
   */
  static Workload rollups(long rows) throws IOException {
    String seconds = "intDiv(number * 5184000, %s) + %s %% 432000".formatted(rows, any(8));
    Column delivery =
        new Column("delivery", "UInt8", "intDiv(number * %s, %s)".formatted(INSERT_COUNT, rows));
    List<String> derived = new ArrayList<>(ROLLUPS);
    for (int i = 0; i < INSERT_COUNT; i++) {
      derived.add("INSERT INTO incoming SELECT * FROM late_actions WHERE delivery = " + i);
    }
    return new Workload(
        "rollup",
        List.of(table("late_actions", rows, seconds, "delivery, ts", delivery)),
        derived,
        Workload.readQueries("rollup-queries.sql", UnaryOperator.identity()),
        false);
  }

  /** A visit has about four actions, which lie among those of 64 other visits. */
  private static GeneratedTable table(
      String name, long rows, String seconds, String orderBy, Column... more) {
    long userCount = rows / 16 + 1;
    String visit = "intDiv(number, 256) * 64 + %s %% 64".formatted(any(1));
    String user =
        "intHash64(toUInt64(%s * pow(cityHash64(%s) / 18446744073709551616., 2)))"
            .formatted(userCount, visit);
    List<Column> columns =
        List.of(
            new Column("ts", "DateTime('UTC')", "1704067200 + " + seconds),
            new Column("user_id", "UInt64", "who"),
            new Column(
                "event",
                LOW,
                oneOf(
                    "number, 2", "view", "click", "search", "cart", "signup", "purchase", "share")),
            new Column("country", LOW, "concat('C', toString(%s))".formatted(skewed("who, 3", 30))),
            new Column(
                "page", "String", "concat('/item/', toString(%s))".formatted(skewed(4, 20_000))),
            new Column("millis", "UInt16", skewed(5, 3000)),
            new Column("cents", "UInt32", GeneratedTable.rare(6, 20, skewed(7, 50_000))));
    String draws = "SELECT number, %s AS who FROM numbers(%s)".formatted(user, rows);
    List<Column> all = Stream.concat(columns.stream(), Stream.of(more)).toList();
    return new GeneratedTable(name, rows, all, List.of(), "MergeTree", orderBy, draws, true);
  }
}
