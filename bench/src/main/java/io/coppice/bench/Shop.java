package io.coppice.bench;

import static io.coppice.bench.GeneratedTable.any;
import static io.coppice.bench.GeneratedTable.oneOf;
import static io.coppice.bench.GeneratedTable.rare;
import static io.coppice.bench.GeneratedTable.skewed;

import io.coppice.bench.GeneratedTable.Column;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;

/** The tables of a shop's application. Each is sorted by its id, and has no other index. */
final class Shop {
  private static final String LOW = "LowCardinality(String)";
  private static final String MONEY = "Decimal(12, 2)";
  private static final int LINES_OF_ORDER = 4;
  private static final int PRODUCTS = 50_000;
  private static final long TWO_YEARS_SECONDS = 731 * 86_400L;

  private Shop() {}

  /** Queries that each select a customer, a week or a product. */
  static Workload application(long rows) throws IOException {
    List<GeneratedTable> tables =
        List.of(lines(rows), orders(rows), payments(rows), customers(rows), products());
    return new Workload(
        "application",
        tables,
        Workload.readQueries(
            "application-queries.sql",
            line ->
                line.replaceAll(
                    "\\$WEEK\\(([\\w.]+)\\)",
                    "$1 >= '2024-03-04 00:00:00' AND $1 < '2024-03-11 00:00:00'")));
  }

  /** GROUP BY of the order lines, from a few keys to millions. */
  static Workload groups(long rows) throws IOException {
    return new Workload(
        "groups",
        List.of(lines(rows)),
        Workload.readQueries("groups-queries.sql", UnaryOperator.identity()));
  }

  private static long customerCount(long rows) {
    return rows / 25 + 2;
  }

  /** The time of an order, which grows with its id. */
  private static String placed(String order, long rows) {
    return "toDateTime('2023-01-01', 'UTC') + intDiv(%s * %s, %s) + cityHash64(%1$s, 1) %% 600"
        .formatted(order, TWO_YEARS_SECONDS, rows / LINES_OF_ORDER + 1);
  }

  private static String money(int salt) {
    return "toDecimal64(99 + %s, 2) / 100".formatted(skewed(salt, 50_000));
  }

  private static GeneratedTable lines(long rows) {
    String order = "intDiv(number, " + LINES_OF_ORDER + ")";
    return GeneratedTable.plain(
        "order_lines",
        rows,
        "order_id, line",
        new Column("order_id", "Int64", order),
        new Column("line", "Int32", "number % " + LINES_OF_ORDER),
        new Column("product_id", "Int32", any(2) + " % " + PRODUCTS),
        new Column(
            "shipped", "DateTime('UTC')", placed(order, rows) + " + " + any(3) + " % 172800"),
        new Column("warehouse", LOW, "concat('W', toString(%s))".formatted(skewed(4, 40))),
        new Column("quantity", "Int32", skewed(5, 20)),
        new Column("price", MONEY, money(6)),
        new Column("weight", "Float64", any(7) + " % 40000 / 8"),
        new Column("lot", "Int64", any(8) + " % " + (rows / 2 + 1) + " * 7919"),
        new Column(
            "label", "String", "concat('label-', hex(%s))".formatted(skewed(9, rows / 5 + 2))));
  }

  private static GeneratedTable orders(long rows) {
    return GeneratedTable.plain(
        "orders",
        rows / LINES_OF_ORDER + 1,
        "id",
        new Column("id", "Int64", "number"),
        new Column("customer_id", "Int32", any(10) + " % " + customerCount(rows)),
        new Column("placed", "DateTime('UTC')", placed("number", rows)),
        new Column("status", LOW, oneOf("number, 11", "done", "shipped", "open", "cancelled")),
        new Column("total", MONEY, money(12)));
  }

  /** One order in fifty has none. */
  private static GeneratedTable payments(long rows) {
    String order = "(number + intDiv(number, 49))";
    return GeneratedTable.plain(
        "payments",
        rows / LINES_OF_ORDER / 50 * 49 + 1,
        "id",
        new Column("id", "Int64", "number"),
        new Column("order_id", "Int64", order),
        new Column("paid", "DateTime('UTC')", placed(order, rows) + " + " + any(13) + " % 86400"),
        new Column("method", LOW, oneOf("number, 14", "card", "transfer", "voucher")),
        new Column("amount", MONEY, money(15)),
        new Column("refunded", "Int32", rare(16, 100, "1")));
  }

  private static GeneratedTable customers(long rows) {
    return GeneratedTable.plain(
        "accounts",
        customerCount(rows),
        "id",
        new Column("id", "Int32", "number"),
        new Column("email", "String", "concat('user', toString(number), '@example.org')"),
        new Column("country", LOW, "concat('C', toString(%s))".formatted(skewed(17, 40))));
  }

  private static GeneratedTable products() {
    return GeneratedTable.plain(
        "articles",
        PRODUCTS,
        "id",
        new Column("id", "Int32", "number"),
        new Column("name", "String", "concat('Article ', toString(number))"),
        new Column("category", LOW, "concat('Category ', toString(%s %% 25))".formatted(any(18))));
  }
}
