package io.coppice.bench;

import io.coppice.bench.QueryTimer.Times;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.statement.TableName;
import io.coppice.parts.nativeformat.NativeReader;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * How fast are merges, updates and reads with FINAL beside chDB, in one run over the same parts?
 * For each kind of table ten parts of lineitem are merged whose keys lie among each other; where
 * rows are folded, each key is in two of them.
 *
 * <pre>
 * bench/run Changes [--rows 600000] [--rounds 5] [--threads 2] [--only TABLE|FINAL] [--no-chdb]
 * </pre>
 *
 * <p>Neither waits for the disk. Both engines start from the same files, linked to a new table for
 * each round, and take turns. The least time of each counts, chDB's as its own call takes. Run it
 * under {@code taskset -c 0} for figures of one processor. {@link QueryTimer} times FINAL without
 * and with the cache of columns.
 */
public final class Changes {
  private static final int PARTS = 10;
  private static final double WARM_UP_MILLIS = 6_000;
  private static final String KEY = " ORDER BY (l_orderkey, l_linenumber)";

  /** Keeps parts apart until OPTIMIZE merges them. */
  private static final String APART = " SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1";

  private final Options options;
  private final PrintStream out;

  /**
   * What was asked for.
   *
   * @param rows of a part
   */
  record Options(int rows, int rounds, int threads, Optional<String> only, boolean chdb) {
    static Options of(String... arguments) {
      int rows = 600_000;
      int rounds = 5;
      int threads = 2;
      Optional<String> only = Optional.empty();
      boolean chdb = true;
      for (int i = 0; i < arguments.length; i++) {
        switch (arguments[i]) {
          case "--rows" -> rows = Integer.parseInt(arguments[++i]);
          case "--rounds" -> rounds = Integer.parseInt(arguments[++i]);
          case "--threads" -> threads = Integer.parseInt(arguments[++i]);
          case "--only" -> only = Optional.of(arguments[++i]);
          case "--no-chdb" -> chdb = false;
          default -> throw new IllegalArgumentException("unknown option " + arguments[i]);
        }
      }
      return new Options(rows, rounds, threads, only, chdb);
    }
  }

  /**
   * A kind of table.
   *
   * @param name of the row printed
   * @param table its name
   * @param create all but the name, empty for a lineitem as it is
   * @param select what a row of lineitem is in it
   * @param twice whether each key is in two parts
   * @param bar the least speed that is asked of a merge, chDB's being 1
   */
  private record Kind(
      String name, String table, String create, String select, boolean twice, double bar) {}

  private static final List<Kind> KINDS =
      List.of(
          new Kind("plain", "plain", "ENGINE = MergeTree", "*", false, 0.9),
          new Kind("Replacing", "replacing", "ENGINE = ReplacingMergeTree", "*", true, 0.7),
          new Kind("Summing", "summing", "ENGINE = SummingMergeTree", "*", true, 0.7),
          new Kind(
              "Aggregating",
              "aggregating",
              "(l_orderkey Int64, l_linenumber Int32, n SimpleAggregateFunction(sum, UInt64), price"
                  + " SimpleAggregateFunction(sum, Float64), discount SimpleAggregateFunction(max,"
                  + " Float64), first SimpleAggregateFunction(min, Date), last"
                  + " SimpleAggregateFunction(max, Date), mode SimpleAggregateFunction(any,"
                  + " String)) ENGINE = AggregatingMergeTree",
              "l_orderkey, l_linenumber, 1, l_extendedprice, l_discount, l_shipdate, l_receiptdate,"
                  + " l_shipmode",
              true,
              0.7));

  /** What is done with the parts of a table, in a table of its own. */
  private record Deed(String name, String sql, boolean reads, double bar) {}

  Changes(Options options, PrintStream out) {
    this.options = options;
    this.out = out;
  }

  /** Merges and measures; see the class. */
  public static void main(String[] arguments) throws IOException {
    new Changes(Options.of(arguments), System.out).run();
  }

  void run() throws IOException {
    Path ours = BenchData.directory().resolve("changes-ours");
    Path theirs = BenchData.directory().resolve("changes-theirs");
    BenchData.deleteRecursively(ours);
    BenchData.deleteRecursively(theirs);
    try (Engine engine = open(ours)) {
      fill(engine);
    }
    if (options.chdb()) {
      copy(ours, theirs);
    }
    out.printf(
        "%s parts of %s rows, %s processors, least of %s%n",
        PARTS, options.rows(), Runtime.getRuntime().availableProcessors(), options.rounds());
    out.println(Times.HEAD);
    try (Engine engine = open(ours);
        ChdbPeer peer = options.chdb() ? ChdbPeer.start(theirs) : null) {
      for (Kind kind : KINDS) {
        measure(
            kind, new Deed("merge", "OPTIMIZE TABLE %s FINAL", false, kind.bar()), engine, peer);
      }
      measure(
          KINDS.get(0),
          new Deed(
              "update",
              "ALTER TABLE %s UPDATE l_quantity = l_quantity + 1 WHERE 1 SETTINGS mutations_sync"
                  + " = 2",
              false,
              0.8),
          engine,
          peer);
      for (Kind kind : KINDS.subList(1, KINDS.size())) {
        String price = kind.table().equals("aggregating") ? "price" : "l_extendedprice";
        measure(
            kind,
            new Deed(
                "FINAL",
                "SELECT count(), sum("
                    + price
                    + ") FROM %s FINAL SETTINGS max_threads = "
                    + options.threads(),
                true,
                0.5),
            engine,
            peer);
      }
    }
    BenchData.deleteRecursively(ours);
    BenchData.deleteRecursively(theirs);
  }

  private Engine open(Path path) {
    return Engine.open(
        EngineConfig.at(path).withThreads(options.threads()).withDurability(Durability.FAST));
  }

  /** Makes the parts of all kinds, each by one insert. */
  private void fill(Engine engine) throws IOException {
    Session session = new Session(engine);
    double scale = options.rows() * PARTS / 6_000_000.0;
    run(session, BenchData.createSql("lineitem") + APART);
    try (BufferAllocator allocator = new RootAllocator()) {
      Path file = BenchData.nativeFile(scale, allocator);
      Table table = engine.table(TableName.of("default", "lineitem"));
      try (FileChannel channel = FileChannel.open(file);
          NativeReader reader = new NativeReader(channel, file.toString(), engine.allocator());
          TableInsert insert = table.insert()) {
        Optional<VectorSchemaRoot> block = reader.next();
        while (block.isPresent()) {
          try (VectorSchemaRoot batch = block.get()) {
            insert.add(batch);
          }
          block = reader.next();
        }
        insert.finish();
      }
    }
    String columns = BenchData.createSql("x").replaceFirst("(?s)^.*? x ", "").split("ENGINE")[0];
    for (Kind kind : KINDS) {
      if (wanted(kind)) {
        String create = kind.create().startsWith("(") ? kind.create() : columns + kind.create();
        run(session, "CREATE TABLE " + kind.table() + " " + create + KEY + APART);
        for (int part = 0; part < PARTS; part++) {
          // Orders of a number, 32 of which are neighbours; of half of them where keys come twice.
          String which =
              kind.twice()
                  ? "intDiv(l_orderkey, 32) % 10 = " + part / 2 * 2
                  : "intDiv(l_orderkey, 32) % 10 = " + part;
          run(
              session,
              "INSERT INTO "
                  + kind.table()
                  + " SELECT "
                  + kind.select()
                  + " FROM lineitem WHERE "
                  + which
                  + " SETTINGS max_insert_block_size = 100000000, min_insert_block_size_rows ="
                  + " 100000000, min_insert_block_size_bytes = 0, insert_deduplicate = 0");
        }
      }
    }
    run(session, "DROP TABLE lineitem SYNC");
  }

  private boolean wanted(Kind kind) {
    return options
        .only()
        .map(only -> only.equals(kind.table()) || only.equals("FINAL"))
        .orElse(true);
  }

  private void measure(Kind kind, Deed deed, Engine engine, ChdbPeer peer) throws IOException {
    if (!wanted(kind)
        || (options.only().equals(Optional.of("FINAL")) && !deed.name().equals("FINAL"))) {
      return;
    }
    QueryTimer.WarmUp warmUp =
        QueryTimer.WarmUp.forMillis(options.rounds() == 1 ? 0 : WARM_UP_MILLIS);
    Times times;
    if (deed.reads()) {
      String sql = deed.sql().formatted(kind.table());
      times = new QueryTimer(engine, warmUp).measure(sql, options.rounds(), peer);
    } else {
      Session session = new Session(engine);
      warmUp.repeat(() -> once(kind, deed, session));
      double ours = Double.NaN;
      double theirs = Double.NaN;
      for (int round = 0; round < options.rounds(); round++) {
        ours = Times.least(ours, once(kind, deed, session));
        theirs = peer == null ? theirs : Times.least(theirs, once(kind, deed, peer));
      }
      times = Times.withoutCache(ours, theirs, Double.NaN);
    }
    String verdict = times.uncachedRatio() < deed.bar() ? " (below " + deed.bar() + ")" : "";
    out.println(times.row(deed.name() + " " + kind.name() + verdict));
  }

  private static List<String> before(Kind kind) {
    return List.of(
        "CREATE TABLE m AS " + kind.table(),
        "ALTER TABLE m ATTACH PARTITION ALL FROM " + kind.table());
  }

  private static double once(Kind kind, Deed deed, Session session) throws IOException {
    for (String sql : before(kind)) {
      run(session, sql);
    }
    long start = System.nanoTime();
    run(session, deed.sql().formatted("m"));
    double millis = (System.nanoTime() - start) / 1e6;
    run(session, "DROP TABLE m SYNC");
    return millis;
  }

  private static double once(Kind kind, Deed deed, ChdbPeer peer) {
    before(kind).forEach(peer::run);
    double millis = Answers.millis(deed.sql().formatted("m"), peer);
    peer.run("DROP TABLE m SYNC");
    return millis;
  }

  private static void run(Session session, String sql) throws IOException {
    try (QueryResult result = session.execute(sql)) {
      boolean more = !result.columns().isEmpty();
      while (more) {
        more = result.next();
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.walkFileTree(
        from,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
              throws IOException {
            Files.createDirectories(to.resolve(from.relativize(directory).toString()));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Path target = to.resolve(from.relativize(file).toString());
            if (attributes.isSymbolicLink()) {
              Path linked = Files.readSymbolicLink(file);
              Files.createSymbolicLink(
                  target, linked.startsWith(from) ? to.resolve(from.relativize(linked)) : linked);
            } else {
              Files.copy(file, target);
            }
            return FileVisitResult.CONTINUE;
          }
        });
  }
}
