package io.coppice.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.check.Check;
import io.coppice.fixtures.peer.ChdbServerPeer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Clients send short and long queries over HTTP while rows arrive at a steady rate. A Coppice
 * server, without and with its cache of columns, takes turns with a server of 26.7.
 *
 * <pre>
 * bench/run MixedClients [--rows 3000000] [--clients 16] [--seconds 20] [--warm-up 30] [--rounds 3]
 *     [--inserts 5] [--insert-rows 1000]
 * </pre>
 *
 * <p>The table is that of the workload {@code logs}, with merges on. Each client waits for its
 * answer, and then sends its next query. One query in five is long, and is one of that workload.
 * The others look up one trace, or some minutes of one service. Both servers get the same sequence,
 * and must first give the same answers.
 *
 * <p>{@code --inserts} a second fill a new day, which is dropped after each turn. An insert's time
 * counts from when it was due. Inserts are synchronous, and neither server syncs its files. All
 * other settings are the defaults.
 */
public final class MixedClients {
  private static final int QUERIES_PER_LONG = 5;
  private static final int INSERT_THREADS = 8;
  private static final int MAX_BODIES = 50;
  private static final int TRACES = 1000;
  private static final int SERVICES = 40;
  private static final int WEEK_MINUTES = 7 * 24 * 60;
  private static final LocalDateTime FIRST_MINUTE = LocalDateTime.of(2024, 10, 24, 0, 0);
  private static final String NEW_DAY = "'2024-10-31'";

  /** The workload's own short query, which would always ask for the same trace. */
  private static final String ONE_TRACE = "one trace";

  private final PrintStream out;
  private final Map<String, String> options;
  private final Workload logs;
  private final List<String> longQueries;
  private final List<byte[]> bodies = new ArrayList<>();
  private List<String> traces = List.of();

  /**
   * A server.
   *
   * @param settings of its queries, as parameters of a URL
   */
  private record Server(URI address, String settings, Supplier<Duration> cpu) {
    byte[] send(String parameters, byte[] body) throws IOException {
      HttpURLConnection http =
          (HttpURLConnection) address.resolve("/?" + parameters).toURL().openConnection();
      http.setDoOutput(true);
      http.setFixedLengthStreamingMode(body.length);
      try (OutputStream request = http.getOutputStream()) {
        request.write(body);
      }
      boolean good = http.getResponseCode() == HttpURLConnection.HTTP_OK;
      try (InputStream response = good ? http.getInputStream() : http.getErrorStream()) {
        byte[] answer = response.readAllBytes();
        if (!good) {
          throw new IOException(new String(answer, UTF_8));
        }
        return answer;
      }
    }

    byte[] ask(String sql) throws IOException {
      return send(settings, sql.getBytes(UTF_8));
    }

    String text(String sql) throws IOException {
      return new String(ask(sql), UTF_8).strip();
    }

    void insert(byte[] rows) throws IOException {
      send("async_insert=0&query=INSERT+INTO+logs+FORMAT+Native", rows);
    }
  }

  /** The time of one query. */
  private record Sample(boolean isShort, double millis) {}

  MixedClients(PrintStream out, String... arguments) throws IOException {
    this.out = out;
    this.options =
        BenchOptions.of(
            arguments,
            Map.of(
                "--rows", "3000000",
                "--clients", "16",
                "--seconds", "20",
                "--warm-up", "30",
                "--rounds", "3",
                "--inserts", "5",
                "--insert-rows", "1000"));
    this.logs = Logs.workload(number("--rows"));
    this.longQueries =
        logs.queries().stream()
            .filter(query -> !query.name().equals(ONE_TRACE))
            .map(Workload.Query::sql)
            .toList();
  }

  /** Measures, and prints a table without and one with the cache of columns. */
  public static void main(String[] arguments) throws Exception {
    new MixedClients(System.out, arguments).run();
  }

  private int number(String option) {
    return Integer.parseInt(options.get(option));
  }

  void run() throws IOException, InterruptedException, ExecutionException {
    Path directory = BenchData.directory().resolve("mixed-clients").toAbsolutePath();
    BenchData.deleteRecursively(directory);
    Path config =
        Files.writeString(
            Files.createDirectories(directory).resolve("server.yaml"), "durability: fast\n");
    try (ServerProcess process =
            new ServerProcess(directory.resolve("coppice"), Optional.of(config));
        ChdbServerPeer peer = ChdbServerPeer.start(directory.resolve("clickhouse"), "")) {
      Server uncached = new Server(process.address(), "use_columns_cache=0", process::cpu);
      Server cached = new Server(process.address(), "", process::cpu);
      Server theirs = new Server(URI.create("http://127.0.0.1:" + peer.httpPort()), "", peer::cpu);
      load(cached);
      load(theirs);
      prepareInput(theirs);
      requireEqualAnswers(cached, theirs);

      Figures without = new Figures("26.7");
      Figures with = new Figures("26.7");
      for (Server server : List.of(uncached, cached, theirs)) {
        turn(server, 0, number("--warm-up"));
      }
      for (int round = 1; round <= number("--rounds"); round++) {
        int seconds = number("--seconds");
        turn(uncached, round, seconds)
            .forEach((name, value) -> without.note(uncached, name, value));
        turn(cached, round, seconds).forEach((name, value) -> with.note(cached, name, value));
        turn(theirs, round, seconds)
            .forEach(
                (name, value) -> {
                  without.note(theirs, name, value);
                  with.note(theirs, name, value);
                });
      }
      out.printf(
          Locale.ROOT,
          "%d clients on %,d rows, beside %d inserts of %,d rows a second%n%nWithout the cache of"
              + " columns:%n%n",
          number("--clients"),
          logs.rows(),
          number("--inserts"),
          number("--insert-rows"));
      without.print(out);
      out.printf("%nWith the cache of columns:%n%n");
      with.print(out);
    } finally {
      BenchData.deleteRecursively(directory);
    }
  }

  private void load(Server server) throws IOException {
    GeneratedTable table = logs.tables().get(0);
    server.ask(table.createSql());
    server.insert(Files.readAllBytes(table.file("Native")));
    server.ask("OPTIMIZE TABLE logs FINAL");
    server.ask("ALTER TABLE logs RESET SETTING max_bytes_to_merge_at_max_space_in_pool");
  }

  /** The new day repeats the last one. */
  private void prepareInput(Server source) throws IOException {
    String lastDay = " FROM logs WHERE toDate(ts) = toDate(%s) - 1".formatted(NEW_DAY);
    int rows = number("--insert-rows");
    long count =
        Math.min(MAX_BODIES, Long.parseLong(source.text("SELECT count()" + lastDay)) / rows);
    Check.argument(count > 0, "a day has fewer rows than an insert");
    for (int i = 0; i < count; i++) {
      bodies.add(
          source.ask(
              "SELECT * REPLACE (ts + INTERVAL 1 DAY AS ts) FROM (SELECT *%s ORDER BY ts, trace_id, service LIMIT %s OFFSET %s) FORMAT Native"
                  .formatted(lastDay, rows, i * rows)));
    }
    traces =
        source
            .text("SELECT trace_id FROM logs ORDER BY cityHash64(trace_id, ts) LIMIT " + TRACES)
            .lines()
            .toList();
  }

  private String shortQuery(SplittableRandom random) {
    String service = "service = 'service-%s'".formatted(1 + random.nextInt(SERVICES));
    String from =
        FIRST_MINUTE.plusMinutes(random.nextInt(WEEK_MINUTES)).toString().replace('T', ' ') + ":00";
    return switch (random.nextInt(4)) {
      case 0 ->
          "SELECT ts, service, message FROM logs WHERE trace_id = '%s' ORDER BY ts"
              .formatted(traces.get(random.nextInt(traces.size())));
      case 1 ->
          "SELECT ts, host, level, message FROM logs WHERE %s AND ts >= '%s' ORDER BY ts LIMIT 20"
              .formatted(service, from);
      case 2 ->
          "SELECT level, count(), max(duration_ms) FROM logs WHERE %s AND ts >= '%s' AND ts < toDateTime('%<s', 'UTC') + 3600 GROUP BY level ORDER BY level"
              .formatted(service, from);
      default ->
          "SELECT status, count() FROM logs WHERE %s AND ts >= %s GROUP BY status ORDER BY status"
              .formatted(service, NEW_DAY);
    };
  }

  private void requireEqualAnswers(Server ours, Server theirs) throws IOException {
    SplittableRandom random = new SplittableRandom(0);
    List<String> queries = new ArrayList<>(longQueries);
    Stream.generate(() -> shortQuery(random)).limit(40).forEach(queries::add);
    for (Server server : List.of(ours, theirs)) {
      server.insert(bodies.get(0));
    }
    for (String sql : queries) {
      Check.invariant(
          Answers.whole(ours.text(sql)).equals(Answers.whole(theirs.text(sql))),
          "the answers differ: %s",
          sql);
    }
    dropNewDay(ours, 1);
    dropNewDay(theirs, 1);
  }

  private void dropNewDay(Server server, int inserts) throws IOException {
    long rows = Long.parseLong(server.text("SELECT count() FROM logs WHERE ts >= " + NEW_DAY));
    Check.invariant(
        rows == (long) inserts * number("--insert-rows"), "%d inserts left %d rows", inserts, rows);
    server.ask("ALTER TABLE logs DROP PARTITION " + NEW_DAY);
  }

  /** Runs the clients and the inserts for some seconds, and returns the figures by name. */
  private Map<String, Double> turn(Server server, int round, int seconds)
      throws IOException, InterruptedException, ExecutionException {
    List<Sample> samples = new ArrayList<>();
    List<Double> insertMillis = new ArrayList<>();
    ExecutorService clients = Executors.newCachedThreadPool();
    ScheduledExecutorService writers = Executors.newScheduledThreadPool(INSERT_THREADS);
    Duration cpu = server.cpu().get();
    long start = System.nanoTime();
    long end = start + TimeUnit.SECONDS.toNanos(seconds);
    double elapsedSeconds;
    try {
      List<Future<Double>> inserts = new ArrayList<>();
      for (int i = 0; i < seconds * number("--inserts"); i++) {
        long due = start + TimeUnit.SECONDS.toNanos(i) / number("--inserts");
        byte[] body = bodies.get(i % bodies.size());
        Callable<Double> insert =
            () -> {
              server.insert(body);
              return millisSince(due);
            };
        inserts.add(writers.schedule(insert, due - System.nanoTime(), TimeUnit.NANOSECONDS));
      }
      List<Future<List<Sample>>> running = new ArrayList<>();
      for (int i = 0; i < number("--clients"); i++) {
        int client = i;
        running.add(clients.submit(() -> askUntil(end, server, round, client)));
      }
      for (Future<List<Sample>> client : running) {
        samples.addAll(client.get());
      }
      elapsedSeconds = millisSince(start) / 1000;
      for (Future<Double> insert : inserts) {
        insertMillis.add(insert.get());
      }
    } finally {
      clients.shutdownNow();
      writers.shutdownNow();
    }
    cpu = server.cpu().get().minus(cpu);
    String parts =
        server.text(
            "SELECT count() FROM system.parts WHERE active AND table = 'logs' AND partition = "
                + NEW_DAY);
    dropNewDay(server, insertMillis.size());

    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put("queries/s", samples.size() / elapsedSeconds);
    figures.put("all queries: p99, ms", quantile(samples.stream().map(Sample::millis), 0.99));
    for (boolean isShort : List.of(true, false)) {
      for (int percent : List.of(50, 99)) {
        figures.put(
            "%s queries: p%s, ms".formatted(isShort ? "short" : "long", percent),
            quantile(
                samples.stream().filter(one -> one.isShort() == isShort).map(Sample::millis),
                percent / 100.0));
      }
    }
    figures.put("inserts: p99, ms", quantile(insertMillis.stream(), 0.99));
    figures.put("server's CPU time for each query, ms", (double) cpu.toMillis() / samples.size());
    figures.put("parts of the new day at the end", Double.parseDouble(parts));
    return figures;
  }

  /** A client's queries depend on the round and its number. It sends at least one of each kind. */
  private List<Sample> askUntil(long endNanos, Server server, int round, int client)
      throws IOException {
    SplittableRandom random = new SplittableRandom(1000L * round + client);
    List<Sample> samples = new ArrayList<>();
    for (int i = client;
        samples.size() < QUERIES_PER_LONG || System.nanoTime() - endNanos < 0;
        i++) {
      boolean isShort = i % QUERIES_PER_LONG != 0;
      String sql =
          isShort
              ? shortQuery(random)
              : longQueries.get((client + samples.size() / QUERIES_PER_LONG) % longQueries.size());
      long start = System.nanoTime();
      server.ask(sql);
      samples.add(new Sample(isShort, millisSince(start)));
    }
    return samples;
  }

  private static double millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e6;
  }

  /** By the nearest rank; not a number without values. */
  private static double quantile(Stream<Double> values, double level) {
    List<Double> sorted = values.sorted().toList();
    return sorted.isEmpty() ? Double.NaN : sorted.get((int) Math.ceil(level * sorted.size()) - 1);
  }
}
