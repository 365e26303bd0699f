package io.coppice.bench.tpcds;

import io.coppice.base.check.Check;
import io.coppice.bench.Answers;
import io.coppice.bench.BenchData;
import io.coppice.bench.BenchOptions;
import io.coppice.bench.QueryTimer.Times;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Loads TPC-DS's {@code store_sales} from a Parquet file beside chDB, which writes the file. Nearly
 * all columns are Nullable, and half are decimals.
 *
 * <pre>bench/run ParquetLoads [--scale 1] [--rounds 5]</pre>
 *
 * <p>Both engines use all cores, and neither syncs or merges. They take turns, the least time
 * counts, and their tables must have the same rows.
 */
public final class ParquetLoads {
  private static final String CHECKSUM =
      "SELECT toString(sum(cityHash64(toString(tuple(*))))) FROM t";

  private ParquetLoads() {}

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws IOException {
    run(System.out, arguments);
  }

  static void run(PrintStream out, String... arguments) throws IOException {
    Map<String, String> options =
        BenchOptions.of(arguments, Map.of("--scale", "1", "--rounds", "5"));
    Path rows = GeneratedRows.file("store_sales", Double.parseDouble(options.get("--scale")));
    Path directory = Files.createTempDirectory(BenchData.directory(), "parquet-loads");
    Path file = directory.resolve("sales.parquet");
    try (ChdbPeer peer = ChdbPeer.start(directory.resolve("chdb"));
        Engine engine =
            Engine.open(
                EngineConfig.at(directory.resolve("coppice")).withDurability(Durability.FAST))) {
      Session session = new Session(engine);
      peer.run(
          "INSERT INTO FUNCTION file('%s') SELECT * FROM file('%s', TSV, '%s')"
              .formatted(file, rows, columns()));
      out.println("| | Coppice, ms | chDB, ms | ratio |\n|---|---|---|---|");
      for (String form : List.of("SELECT * FROM file('%s')", "FROM INFILE '%s' FORMAT Parquet")) {
        String insert = "INSERT INTO t " + form.formatted(file);
        double ours = Double.NaN;
        double theirs = Double.NaN;
        for (int round = 0; round < Integer.parseInt(options.get("--rounds")); round++) {
          renew(session, peer);
          ours = Times.least(ours, Answers.millis(insert, session));
          theirs = Times.least(theirs, Answers.millis(insert, peer));
        }
        Check.invariant(
            session.query(String.class, CHECKSUM).get(0).equals(peer.text(CHECKSUM)),
            "the tables differ after %s",
            insert);
        out.printf(
            Locale.ROOT,
            "| %s | %.0f | %.0f | %.2f |%n",
            form.formatted(file.getFileName()),
            ours,
            theirs,
            theirs / ours);
      }
    } finally {
      BenchData.deleteRecursively(directory);
    }
  }

  private static void renew(Session session, ChdbPeer peer) throws IOException {
    for (String sql :
        List.of(
            "DROP TABLE IF EXISTS t SYNC",
            "CREATE TABLE t (" + columns() + ") ENGINE = MergeTree ORDER BY (item, ticket)",
            "SYSTEM STOP MERGES t")) {
      session.execute(sql).close();
      peer.run(sql);
    }
  }

  private static String columns() {
    return String.join(
        ", ",
        nullable("time", 2, "Int32"),
        "item Int32",
        nullable("key", 6, "Int32"),
        "ticket Int32",
        "quantity Nullable(Int32)",
        nullable("amount", 12, "Decimal(7, 2)"));
  }

  private static String nullable(String name, int count, String type) {
    return IntStream.range(0, count)
        .mapToObj(i -> name + i + " Nullable(" + type + ")")
        .collect(Collectors.joining(", "));
  }
}
