package io.coppice.bench;

import io.coppice.base.error.EngineException;
import io.coppice.bench.QueryTimer.Times;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.SampleColumns;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Times every signature of every declared function beside chDB, in each {@link FunctionCase.Form},
 * and prints the worst first. Meanwhile each case goes to the standard error. A query reads the
 * arguments from one merged part and makes the column of results. The answers for the first rows
 * must equal chDB's.
 *
 * <pre>
 * bench/run Functions [--rows 2000000] [--threads 2] [--warm-up 0.06] [--rounds 2]
 *     [--only REGEX] [--forms plain,nullable] [--no-chdb] [--no-answers] [--reuse-chdb] [--cpu]
 * </pre>
 *
 * <p>{@code --only} is searched in "family: signature". Coppice runs each query until the JIT has
 * been almost idle for the seconds of the warm-up; the first of these runs is reported too. Then
 * the engines take turns, and the least time of each counts. {@link QueryTimer} times Coppice
 * without and with its cache of columns. The tables are kept for the next run. {@code --reuse-chdb}
 * keeps chDB's times as well, and {@code --cpu} counts the CPU time of Coppice's threads, which a
 * busy machine changes less. These two serve the work on one function, and give no figure to
 * publish.
 */
public final class Functions {
  private static final String COMPARED_ROWS = " WHERE id < 3000";

  /**
   * For NULL, ClickHouse gives what happens to lie under it, or a Nullable tuple, which Coppice
   * lacks.
   */
  private static final String DIFFERENT_FOR_NULL = "assumeNotNull.*|IPv[46]CIDRToRange.*, nullable";

  private final PrintStream out;
  private long rows = 2_000_000;
  private int threads = 2;
  private double warmUpSeconds = 0.06;
  private int rounds = 2;
  private Pattern only = Pattern.compile("");
  private String forms = "";
  private boolean withChdb = true;
  private boolean withAnswers = true;
  private boolean reuseChdb;
  private boolean cpu;

  private final Properties chdbMillis = new Properties();
  private final List<Timing> timings = new ArrayList<>();
  private final List<String> refused = new ArrayList<>();
  private final List<String> unequal = new ArrayList<>();

  private record Timing(FunctionCase of, double firstMillis, Times times) {}

  Functions(PrintStream out, String... arguments) {
    this.out = out;
    for (int i = 0; i < arguments.length; i++) {
      switch (arguments[i]) {
        case "--rows" -> rows = Long.parseLong(arguments[++i]);
        case "--threads" -> threads = Integer.parseInt(arguments[++i]);
        case "--warm-up" -> warmUpSeconds = Double.parseDouble(arguments[++i]);
        case "--rounds" -> rounds = Integer.parseInt(arguments[++i]);
        case "--only" -> only = Pattern.compile(arguments[++i]);
        case "--forms" -> forms = arguments[++i];
        case "--no-chdb" -> withChdb = false;
        case "--no-answers" -> withAnswers = false;
        case "--cpu" -> cpu = true;
        case "--reuse-chdb" -> reuseChdb = true;
        default -> throw new IllegalArgumentException("unknown option " + arguments[i]);
      }
    }
  }

  /** Measures and prints the tables; see the class. */
  public static void main(String[] arguments) throws IOException {
    new Functions(System.out, arguments).run();
  }

  void run() throws IOException {
    List<String> table = FunctionCase.table(rows);
    Path root =
        BenchData.directory().resolve("functions-%s-%08x".formatted(rows, table.hashCode()));
    Path kept = root.resolve("chdb-" + threads + ".properties");
    if (reuseChdb && Files.exists(kept)) {
      try (Reader in = Files.newBufferedReader(kept)) {
        chdbMillis.load(in);
      }
    }
    EngineConfig config =
        EngineConfig.at(root.resolve("coppice"))
            .withThreads(threads)
            .withDurability(Durability.FAST);
    try (Engine engine = Engine.open(config);
        ChdbPeer peer = withChdb ? ChdbPeer.start(root.resolve("chdb")) : null) {
      Session session = new Session(engine);
      load(table, root.resolve("coppice.loaded"), sql -> Answers.millis(sql, session));
      if (peer != null) {
        load(table, root.resolve("chdb.loaded"), peer::run);
        peer.run("SET allow_deprecated_error_prone_window_functions = 1");
      }
      QueryTimer timer = new QueryTimer(engine, this::warmUp);
      Map<SampleColumns.Kind, String> literals = new HashMap<>();
      for (FunctionDeclaration function : io.coppice.parts.expression.Functions.all()) {
        for (FunctionCase one :
            FunctionCase.of(
                function,
                kind -> literals.computeIfAbsent(kind, k -> literal(k, session, engine)))) {
          if (only.matcher(function.family() + ": " + one.signature()).find()
              && (forms.isEmpty() || forms.contains(one.form().label()))) {
            measure(one, timer, session, engine, peer);
          }
        }
      }
    }
    if (reuseChdb) {
      try (Writer to = Files.newBufferedWriter(kept)) {
        chdbMillis.store(to, "chDB's milliseconds");
      }
    }
    print();
    if (!unequal.isEmpty()) {
      throw new IllegalStateException("the answers differ from chDB's: " + unequal);
    }
  }

  private interface Statements {
    void run(String sql) throws IOException;
  }

  private static void load(List<String> table, Path loaded, Statements engine) throws IOException {
    if (!Files.exists(loaded)) {
      engine.run("DROP DICTIONARY IF EXISTS places");
      for (String name : List.of("samples", "place_rows", "labels")) {
        engine.run("DROP TABLE IF EXISTS " + name + " SYNC");
      }
      for (String statement : table) {
        engine.run(statement);
      }
      Files.createFile(loaded);
    }
  }

  private static String literal(SampleColumns.Kind kind, Session session, Engine engine) {
    String query = "SELECT toString(" + kind.column(1) + ") FROM samples WHERE id = 2";
    try {
      String text = Answers.text(query, session, engine.allocator()).replace("\n", "");
      return "CAST('" + text + "', '" + kind.type() + "')";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void measure(
      FunctionCase one, QueryTimer timer, Session session, Engine engine, ChdbPeer peer)
      throws IOException {
    String sql = one.query("") + " SETTINGS max_threads = " + threads;
    double first;
    try {
      first = millis(sql, timer.uncached());
    } catch (EngineException e) {
      if (one.form() == FunctionCase.Form.PLAIN) {
        throw e;
      }
      refused.add(one.label() + " (Coppice: " + e.code() + ")");
      return;
    }
    double known = Double.parseDouble(chdbMillis.getProperty(sql, "NaN"));
    List<Integer> errors = new ArrayList<>();
    QueryTimer.Timed theirs =
        () -> {
          if (peer == null || !Double.isNaN(known)) {
            return known;
          }
          ChdbPeer.Answer answer = peer.ask(sql, "Null");
          if (!answer.ok()) {
            errors.add(answer.code());
          }
          return answer.millis();
        };
    Times times = timer.measure(in -> millis(sql, in), rounds, 0, theirs, QueryTimer.Timed.NONE);
    if (!errors.isEmpty()) {
      refused.add(one.label() + " (chDB: code " + errors.get(0) + ")");
      return;
    }
    chdbMillis.setProperty(sql, Double.toString(times.chdb()));
    timings.add(new Timing(one, first, times));
    System.err.println(times.row(one.label()));
    String few = one.query(COMPARED_ROWS) + " SETTINGS max_threads = 1";
    if (peer != null
        && withAnswers
        && one.function().deterministic()
        && !one.label().matches(DIFFERENT_FOR_NULL)
        && !Answers.equal(few, session, engine.allocator(), peer, out)) {
      out.println("  in " + few);
      unequal.add(one.label());
    }
  }

  /**
   * Runs a query until the JIT has been almost idle for the seconds of the warm-up, or ten times as
   * long.
   */
  private void warmUp(QueryTimer.Timed query) throws IOException {
    CompilationMXBean jit = ManagementFactory.getCompilationMXBean();
    double limit = warmUpSeconds * 1000;
    for (double spent = 0, quiet = 0; quiet < limit && spent < 10 * limit; ) {
      long compiled = jit.getTotalCompilationTime();
      double millis = query.millis();
      spent += millis;
      quiet = jit.getTotalCompilationTime() - compiled > millis / 10 ? 0 : quiet + millis;
    }
  }

  private double millis(String sql, Session session) throws IOException {
    long before = cpu ? cpuNanos() : 0;
    double millis = Answers.millis(sql, session);
    return cpu ? (cpuNanos() - before) / 1e6 : millis;
  }

  private static long cpuNanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    return Arrays.stream(threads.getAllThreadIds()).map(threads::getThreadCpuTime).sum();
  }

  private void print() {
    out.printf(Locale.ROOT, "%,d rows, %d threads each%n", rows, threads);
    out.println(Times.HEAD.replace("\n", " first run, ms |\n|---"));
    timings.sort(Comparator.comparingDouble(one -> one.times().uncachedRatio()));
    for (Timing one : timings) {
      out.printf(Locale.ROOT, "%s %.1f |%n", one.times().row(one.of().label()), one.firstMillis());
    }
    out.println(
        "\n| geometric means | cases | no cache | under 0.5 | cache | under 0.5 | largest cache, MB | first runs |");
    out.println("|---".repeat(8) + "|");
    printMeans(one -> one.of().function().family());
    printMeans(one -> "form: " + one.of().form().label());
    printMeans(one -> "all");
    refused.forEach(label -> out.println("refused: " + label));
  }

  private void printMeans(java.util.function.Function<Timing, String> group) {
    timings.stream()
        .collect(Collectors.groupingBy(group, TreeMap::new, Collectors.toList()))
        .forEach(this::printMean);
  }

  private void printMean(String name, List<Timing> some) {
    List<Times> times = some.stream().map(Timing::times).toList();
    Times mean = Times.mean(times);
    out.printf(
        Locale.ROOT,
        "| %s | %d | %.2f | %d | %.2f | %d | %.1f | %.2f |%n",
        name,
        some.size(),
        mean.uncachedRatio(),
        times.stream().filter(one -> one.uncachedRatio() < 0.5).count(),
        mean.cachedRatio(),
        times.stream().filter(one -> one.cachedRatio() < 0.5).count(),
        mean.cacheBytes() / 1e6,
        mean.chdb() / Times.mean(some, Timing::firstMillis));
  }
}
