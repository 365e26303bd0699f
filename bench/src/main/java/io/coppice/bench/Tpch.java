package io.coppice.bench;

import io.coppice.bench.QueryTimer.Times;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Money;
import io.coppice.fixtures.TpchQueries;
import io.coppice.fixtures.TpchTables;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.nativeformat.NativeWriter;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The 22 queries of TPC-H beside chDB, over the same rows and with as many threads. Answers must be
 * equal. The least time of each engine counts, chDB's as its own call takes. {@link QueryTimer}
 * times Coppice without and with its cache of columns.
 *
 * <pre>
 * bench/run Tpch [--scale 1] [--rounds 3] [--threads 2] [--money DECIMAL|FLOAT] [--only N] [--no-chdb]
 * </pre>
 *
 * <p>All queries run twice before any counts, so that the JVM has compiled their code.
 */
public final class Tpch {
  private static final int BLOCK_ROWS = 65_409;
  private static final int WARM_UP_ROUNDS = 2;

  /** A query that takes chDB longer is timed once. */
  private static final double SLOW_MILLIS = 5_000;

  private double scale = 1;
  private int rounds = 3;
  private int threads = 2;
  private Money money = Money.DECIMAL;
  private List<Integer> numbers = IntStream.rangeClosed(1, TpchQueries.COUNT).boxed().toList();
  private boolean chdb = true;

  Tpch(String... arguments) {
    for (int i = 0; i < arguments.length; i++) {
      switch (arguments[i]) {
        case "--scale" -> scale = Double.parseDouble(arguments[++i]);
        case "--rounds" -> rounds = Integer.parseInt(arguments[++i]);
        case "--threads" -> threads = Integer.parseInt(arguments[++i]);
        case "--money" -> money = Money.valueOf(arguments[++i]);
        case "--only" ->
            numbers = Stream.of(arguments[++i].split(",", -1)).map(Integer::valueOf).toList();
        case "--no-chdb" -> chdb = false;
        default -> throw new IllegalArgumentException("unknown option " + arguments[i]);
      }
    }
  }

  /** Loads and asks; see the class. */
  public static void main(String[] arguments) throws IOException {
    new Tpch(arguments).run(System.out);
  }

  void run(PrintStream out) throws IOException {
    Path directory = BenchData.directory().resolve("engine-tpch");
    BenchData.deleteRecursively(directory);
    try (ChdbPeer peer = chdb ? ChdbPeer.start() : null;
        Engine engine =
            Engine.open(
                EngineConfig.at(directory).withThreads(threads).withDurability(Durability.FAST))) {
      Session session = new Session(engine);
      if (peer != null) {
        peer.run("SET max_threads = " + threads);
      }
      for (String table : TpchTables.names()) {
        load(table, file(table, engine.allocator()), session, peer);
      }
      QueryTimer timer = new QueryTimer(engine, QueryTimer.WarmUp.forMillis(0));
      for (int round = 0; round < WARM_UP_ROUNDS; round++) {
        for (int number : numbers) {
          Answers.millis(TpchQueries.sql(number), timer.uncached());
        }
      }
      out.printf("%s threads each, scale %s, %s, least of %s%n", threads, scale, money, rounds);
      out.println(Times.HEAD);
      List<Times> all = new ArrayList<>();
      for (int number : numbers) {
        Times times = measure(TpchQueries.sql(number), timer, peer);
        out.println(times.row("Q" + number));
        all.add(times);
        check(number, session, engine.allocator(), peer);
      }
      out.println(Times.mean(all).row("geometric mean"));
      out.printf(
          Locale.ROOT,
          "median of the ratios: %.2f without the cache, %.2f with it%n",
          median(all.stream().mapToDouble(Times::uncachedRatio)),
          median(all.stream().mapToDouble(Times::cachedRatio)));
    } finally {
      BenchData.deleteRecursively(directory);
    }
  }

  /** The rows as a Native file, which is made when it is not there. */
  private Path file(String table, BufferAllocator allocator) throws IOException {
    Path file =
        BenchData.directory().resolve("tpch-" + scale + "-" + money).resolve(table + ".native");
    if (!Files.exists(file)) {
      Files.createDirectories(file.getParent());
      Path temporary = file.resolveSibling(table + ".tmp");
      try (FileChannel channel =
              FileChannel.open(
                  temporary,
                  StandardOpenOption.CREATE,
                  StandardOpenOption.WRITE,
                  StandardOpenOption.TRUNCATE_EXISTING);
          NativeWriter writer = new NativeWriter(channel, allocator);
          ArrowBatches rows = TpchTables.open(table, scale, money, allocator, BLOCK_ROWS)) {
        while (rows.next()) {
          writer.write(rows.batch());
        }
      }
      Files.move(temporary, file);
    }
    return file;
  }

  /**
   * Merges are stopped, so that both engines read the parts of the insert and nothing else runs.
   */
  private void load(String table, Path file, Session session, ChdbPeer peer) throws IOException {
    for (String sql :
        List.of(
            TpchTables.createSql(table, money),
            "SYSTEM STOP MERGES " + table,
            "INSERT INTO " + table + " FROM INFILE '" + file + "' FORMAT Native")) {
      session.execute(sql).close();
      if (peer != null) {
        peer.run(sql);
      }
    }
  }

  private Times measure(String sql, QueryTimer timer, ChdbPeer peer) throws IOException {
    double[] last = {0};
    QueryTimer.Timed theirs =
        () -> {
          last[0] = last[0] >= SLOW_MILLIS ? last[0] : QueryTimer.in(peer, sql).millis();
          return last[0];
        };
    return timer.measure(
        session -> Answers.millis(sql, session), rounds, 0, theirs, QueryTimer.Timed.NONE);
  }

  private static void check(int number, Session session, BufferAllocator allocator, ChdbPeer peer)
      throws IOException {
    String sql = TpchQueries.sql(number);
    if (peer != null
        && !TpchQueries.sameAnswer(Answers.text(sql, session, allocator), peer.text(sql))) {
      throw new IllegalStateException("the answers to query " + number + " differ");
    }
  }

  private static double median(DoubleStream figures) {
    double[] sorted = figures.sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }
}
