package io.coppice.bench;

import static io.coppice.bench.GeneratedTable.any;
import static io.coppice.bench.GeneratedTable.oneOf;
import static io.coppice.bench.GeneratedTable.skewed;

import io.coppice.bench.GeneratedTable.Column;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;

/** Five days of quotes and trades of 500 symbols, of which a few have most. */
final class Ticks {
  private static final String LOW = "LowCardinality(String)";
  private static final String SYMBOL = skewed(1, 501);

  private Ticks() {}

  static Workload workload(long rows) throws IOException {
    long tradeCount = rows * 2 / 5;
    Column symbol = new Column("symbol", LOW, "concat('S', toString(%s))".formatted(SYMBOL));
    GeneratedTable quotes =
        GeneratedTable.plain(
            "quotes",
            rows,
            "symbol, ts",
            symbol,
            time(rows),
            new Column("bid", "Float64", price(rows)),
            new Column("ask", "Float64", "%s + (1 + %s %% 4) / 16".formatted(price(rows), any(3))));
    GeneratedTable trades =
        GeneratedTable.plain(
            "trades",
            tradeCount,
            "symbol, ts",
            symbol,
            time(tradeCount),
            new Column("price", "Float64", price(tradeCount)),
            new Column("size", "UInt32", skewed(4, 10_000)),
            new Column("side", LOW, "['buy', 'sell'][%s %% 2 + 1]".formatted(any(5))),
            new Column("venue", LOW, oneOf("number, 6", "XNYS", "XNAS", "BATS", "ARCX", "IEXG")));
    return new Workload(
        "ticks",
        List.of(quotes, trades),
        List.of(),
        Workload.readQueries("ticks-queries.sql", UnaryOperator.identity()),
        false);
  }

  /** No two rows of a table have the same time. */
  private static Column time(long rows) {
    long stepMicros = 432_000_000_000L / rows;
    return new Column(
        "ts",
        "DateTime64(6, 'UTC')",
        "fromUnixTimestamp64Micro(toInt64(1709510400000000 + number * %1$s + %2$s %% %1$s))"
            .formatted(stepMicros, any(7)));
  }

  /** Sixteenths, whose sums are exact in any order. */
  private static String price(long rows) {
    return "round(16 * (100 + 30 * sin(number / %1$s * 20 + %2$s)) + %3$s %% 8) / 16"
        .formatted(rows, SYMBOL, any(2));
  }
}
