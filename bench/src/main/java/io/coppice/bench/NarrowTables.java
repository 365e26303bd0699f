package io.coppice.bench;

import io.coppice.bench.QueryTimer.Times;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.TableInsert;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.statement.TableName;
import io.coppice.parts.nativeformat.NativeReader;
import io.coppice.parts.nativeformat.NativeWriter;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Loads, merges and reads tables of a few numeric columns beside chDB: one table for each codec,
 * and one for each kind of sorting key. Coppice syncs all that it writes, and chDB nothing.
 *
 * <pre>
 * bench/run NarrowTables [--rows 5000000] [--rounds 3] [--warm-up 1] [--threads 2] [--only NAME,…]
 *                        [--fast] [--no-chdb]
 * </pre>
 *
 * <p>A round loads a Native file, merges its parts into one, and reads every value once. Then
 * {@link QueryTimer} repeats the read of the last round, without and with the cache of columns. The
 * engines take turns, the least time counts, and their answers must be equal. With {@code --fast}
 * nothing is synced.
 */
public final class NarrowTables {
  /** A thousand sensors report every ten seconds, with some jitter. */
  private static final String READINGS =
      "toUInt32(number % 1000) AS id,"
          + " toDateTime(1700000000 + intDiv(number, 1000) * 10 + intHash32(number) % 3, 'UTC') AS at,"
          + " toUInt64(intDiv(number, 1000) * 1000 + intHash32(number) % 50 * 10) AS total,"
          + " toFloat64(number % 1000 + intHash32(intDiv(number, 3000) + number % 1000) % 400) / 8 AS level";

  /** Events in no order. */
  private static final String EVENTS =
      "intHash64(number) AS id, toUInt16(intHash32(number) % 3000) AS site,"
          + " toDate(19000 + intHash32(number + 1) % 90) AS day,"
          + " toInt32(intHash32(number + 2) % 20000) - 10000 AS amount,"
          + " toUInt8(intHash32(number + 3) % 7) AS kind";

  private static final List<Narrow> TABLES =
      List.of(
          readings("LZ4", "LZ4", "LZ4"),
          readings("NONE", "NONE", "NONE"),
          readings("LZ4HC", "LZ4HC(4)", "LZ4HC(4)"),
          readings("ZSTD", "ZSTD(1)", "ZSTD(1)"),
          readings("Delta", "Delta, LZ4", "Delta, LZ4"),
          readings("Delta+ZSTD", "Delta, ZSTD(1)", "Delta, ZSTD(1)"),
          readings("DoubleDelta", "DoubleDelta", "LZ4"),
          readings("Gorilla", "LZ4", "Gorilla"),
          readings("DoubleDelta+Gorilla", "DoubleDelta, LZ4", "Gorilla, LZ4"),
          readings("FPC", "LZ4", "FPC"),
          readings("T64", "T64, LZ4", "LZ4"),
          readings("T64-bit", "T64('bit'), LZ4", "LZ4"),
          readings("GCD", "GCD, LZ4", "LZ4"),
          events("random-key", "ORDER BY id"),
          events("three-keys", "ORDER BY (site, day, amount)"),
          events("partitions", "PARTITION BY toYYYYMM(day) ORDER BY (kind, site, id)"));

  private static final List<String> STEPS = List.of("load", "merge", "read");

  /**
   * A table.
   *
   * @param file the name of the file with its rows
   * @param select those rows, from {@code number}
   * @param read a query of every column
   */
  private record Narrow(String name, String definition, String file, String select, String read) {}

  private static Narrow readings(String name, String integers, String floats) {
    return new Narrow(
        name,
        ("(id UInt32 CODEC(%1$s), at DateTime('UTC') CODEC(%1$s), total UInt64 CODEC(%1$s),"
                + " level Float64 CODEC(%2$s)) ENGINE = MergeTree ORDER BY (id, at)")
            .formatted(integers, floats),
        "readings",
        READINGS,
        "SELECT sum(id), sum(toUInt32(at)), sum(total), sum(level) FROM t");
  }

  private static Narrow events(String name, String keys) {
    return new Narrow(
        name,
        "(id UInt64, site UInt16, day Date, amount Int32, kind UInt8) ENGINE = MergeTree " + keys,
        "events",
        EVENTS,
        "SELECT sum(id), sum(site), sum(toUInt16(day)), sum(amount), sum(kind) FROM t");
  }

  private final PrintStream out;
  private final Map<String, Times> repeated = new LinkedHashMap<>();
  private long rows = 5_000_000;
  private int rounds = 3;
  private int warmUp = 1;
  private int threads = 2;
  private List<String> only = List.of();
  private Durability durability = Durability.DURABLE;
  private boolean chdb = true;

  NarrowTables(PrintStream out, String... arguments) {
    this.out = out;
    for (Iterator<String> words = List.of(arguments).iterator(); words.hasNext(); ) {
      String word = words.next();
      switch (word) {
        case "--rows" -> rows = Long.parseLong(words.next());
        case "--rounds" -> rounds = Integer.parseInt(words.next());
        case "--warm-up" -> warmUp = Integer.parseInt(words.next());
        case "--threads" -> threads = Integer.parseInt(words.next());
        case "--only" -> only = List.of(words.next().split(",", -1));
        case "--fast" -> durability = Durability.FAST;
        case "--no-chdb" -> chdb = false;
        default -> throw new IllegalArgumentException("unknown option " + word);
      }
    }
  }

  /** Measures, and prints a row for each table. */
  public static void main(String[] arguments) throws IOException {
    new NarrowTables(System.out, arguments).run();
  }

  void run() throws IOException {
    Path directory = BenchData.directory().resolve("narrow");
    BenchData.deleteRecursively(directory);
    List<Narrow> tables =
        TABLES.stream().filter(table -> only.isEmpty() || only.contains(table.name())).toList();
    out.printf(
        "%s rows, %s threads, %s; Coppice's ms, chDB's ms and the ratio%n",
        rows, threads, durability);
    out.printf("| table | %s |%n|---|---|---|---|%n", String.join(" | ", STEPS));
    double[] logs = new double[STEPS.size()];
    try (Engine engine =
            Engine.open(
                EngineConfig.at(directory).withThreads(threads).withDurability(durability));
        ChdbPeer peer = chdb ? ChdbPeer.start() : null) {
      for (Narrow table : tables) {
        double[] ratios = measure(table, engine, Optional.ofNullable(peer));
        Arrays.setAll(logs, step -> logs[step] + Math.log(ratios[step]) / tables.size());
      }
    }
    out.printf(
        Locale.ROOT,
        "| geometric mean | %.2f | %.2f | %.2f |%n",
        Math.exp(logs[0]),
        Math.exp(logs[1]),
        Math.exp(logs[2]));
    out.printf("%nRepeated reads%n%s%n", Times.HEAD);
    repeated.forEach((name, times) -> out.println(times.row(name)));
    out.println(Times.mean(List.copyOf(repeated.values())).row("geometric mean"));
    BenchData.deleteRecursively(directory);
  }

  private double[] measure(Narrow table, Engine engine, Optional<ChdbPeer> peer)
      throws IOException {
    Session session = new Session(engine);
    Path file = file(table, session, engine);
    String create =
        "CREATE TABLE t "
            + table.definition()
            + " SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1";
    String limit = " SETTINGS max_threads = " + threads;
    String load = "INSERT INTO t FROM INFILE '" + file + "'" + limit + " FORMAT Native";
    String merge = "OPTIMIZE TABLE t FINAL";
    String read = table.read() + limit;
    double[] ours = {Double.NaN, Double.NaN, Double.NaN};
    double[] theirs = ours.clone();
    for (int round = -warmUp; round < rounds; round++) {
      session.execute("DROP TABLE IF EXISTS t SYNC").close();
      session.execute(create).close();
      double[] took = {
        load(file, engine), Answers.millis(merge, session), Answers.millis(read, session)
      };
      if (round < 0) {
        continue;
      }
      keepLeast(ours, took);
      if (peer.isPresent()) {
        ChdbPeer other = peer.get();
        other.run("DROP TABLE IF EXISTS t SYNC");
        other.run(create);
        keepLeast(
            theirs,
            Answers.millis(load, other),
            Answers.millis(merge, other),
            Answers.millis(read, other));
      }
    }
    QueryTimer timer = new QueryTimer(engine, QueryTimer.WarmUp.forMillis(500.0 * warmUp));
    repeated.put(table.name(), timer.measure(read, rounds, peer.orElse(null)));
    if (peer.isPresent() && !Answers.equal(read, session, engine.allocator(), peer.get(), out)) {
      throw new IllegalStateException("the answers differ for " + table.name());
    }
    double[] ratios = new double[STEPS.size()];
    List<String> cells = new ArrayList<>();
    for (int step = 0; step < ratios.length; step++) {
      ratios[step] = theirs[step] / ours[step];
      cells.add(
          String.format(Locale.ROOT, "%.0f, %.0f, %.2f", ours[step], theirs[step], ratios[step]));
    }
    out.printf("| %s | %s |%n", table.name(), String.join(" | ", cells));
    return ratios;
  }

  private static void keepLeast(double[] least, double... took) {
    Arrays.setAll(least, step -> least[step] < took[step] ? least[step] : took[step]);
  }

  private static double load(Path file, Engine engine) throws IOException {
    long start = System.nanoTime();
    try (FileChannel channel = FileChannel.open(file);
        NativeReader reader = new NativeReader(channel, file.toString(), engine.allocator());
        TableInsert insert = engine.table(TableName.of("default", "t")).insert()) {
      for (Optional<VectorSchemaRoot> next = reader.next();
          next.isPresent();
          next = reader.next()) {
        try (VectorSchemaRoot batch = next.get()) {
          insert.add(batch);
        }
      }
      insert.finish();
    }
    return (System.nanoTime() - start) / 1e6;
  }

  /** The rows of a table as a Native file; made when it is not there. */
  private Path file(Narrow table, Session session, Engine engine) throws IOException {
    Path file = BenchData.directory().resolve(table.file() + "-" + rows + ".native");
    if (!Files.exists(file)) {
      Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
      Files.deleteIfExists(temporary);
      try (FileChannel channel =
              FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
          NativeWriter writer = new NativeWriter(channel, engine.allocator());
          QueryResult result =
              session.execute("SELECT " + table.select() + " FROM numbers(" + rows + ")")) {
        while (result.next()) {
          writer.write(result.batch());
        }
      }
      Files.move(temporary, file);
    }
    return file;
  }
}
