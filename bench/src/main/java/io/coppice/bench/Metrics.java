package io.coppice.bench;

import static io.coppice.bench.GeneratedTable.any;
import static io.coppice.bench.GeneratedTable.oneOf;
import static io.coppice.bench.GeneratedTable.rare;
import static io.coppice.bench.GeneratedTable.skewed;

import io.coppice.bench.GeneratedTable.Column;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Ten metrics of 200 hosts over two weeks in which summer time ends, and the states of devices in
 * two ReplacingMergeTree tables: one merged, and one with the parts of its load.
 */
final class Metrics {
  private static final String LOW = "LowCardinality(String)";
  private static final int SERIES = 2000;

  private Metrics() {}

  static Workload workload(long rows) throws IOException {
    GeneratedTable samples =
        GeneratedTable.plain(
            "samples",
            rows,
            "metric, host, ts",
            new Column(
                "metric",
                LOW,
                "['cpu','memory','disk','load','requests','errors','bytes_in','bytes_out','threads','queue'][number % 10 + 1]"),
            new Column("host", LOW, "concat('host-', toString(intDiv(number, 10) % 200))"),
            new Column("region", LOW, "concat('region-', toString(intDiv(number, 10) % 200 % 6))"),
            new Column(
                "ts",
                "DateTime('Europe/Berlin')",
                "DoubleDelta, LZ4",
                "1729468800 + intDiv(number, %s) * %s"
                    .formatted(SERIES, 1_209_600L * SERIES / Math.max(rows, SERIES))),
            new Column(
                "value",
                "Float64",
                "Gorilla, LZ4",
                "round(4 * (50 + 40 * sin(intDiv(number, %1$s) / 60 + number %% %1$s)) + %2$s %% 32) / 4"
                    .formatted(SERIES, any(1))));
    return new Workload(
        "metrics",
        List.of(
            samples,
            devices("devices", rows * 3 / 10, true),
            devices("device_updates", rows * 3 / 10, false)),
        Workload.readQueries("metrics-queries.sql", UnaryOperator.identity()));
  }

  /** Most rows are of a new device. One in ten is a later state of one of the 100,000 before. */
  private static GeneratedTable devices(String name, long rows, boolean merged) {
    List<Column> columns =
        List.of(
            new Column(
                "id",
                "UInt64",
                "number - %s".formatted(rare(2, 10, any(3) + " % least(number + 1, 100000)"))),
            new Column("version", "UInt32", "number"),
            new Column("state", LOW, oneOf("number, 4", "online", "idle", "offline", "broken")),
            new Column("battery", "UInt8", any(5) + " % 101"),
            new Column("uptime", "UInt32", skewed(6, 10_000_000)));
    String draws = "SELECT number FROM numbers(" + rows + ")";
    return new GeneratedTable(
        name, rows, columns, List.of(), "ReplacingMergeTree(version)", "id", draws, merged);
  }
}
