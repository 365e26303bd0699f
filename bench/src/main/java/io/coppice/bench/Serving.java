package io.coppice.bench;

import io.coppice.base.check.Check;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Lineitem;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * Two Coppice servers beside two of 18.16.1, asked in turns by the same client over HTTP: rows of
 * lineitem in, the same out, and a large part from one replica to the other. That server never
 * waits for the disk, so these do not either.
 *
 * <pre>bench/run Serving [ROWS [MEGABYTES_OF_THE_PART [ROUNDS]]]</pre>
 */
public final class Serving {
  private static final int PIECES = 16;
  private static final List<String> FORMATS = List.of("TSV", "Native");
  private static final String WIDE =
      "CREATE TABLE wide (k UInt64, a UInt64, b UInt64, c UInt64, d UInt64) ENGINE = ReplicatedMergeTree('/wide/%s', '{replica}') ORDER BY k";

  private final int rows;
  private final long partRows;
  private final int rounds;
  private final Figures figures = new Figures();
  private final Path directory = BenchData.directory().resolve("serving");

  /** By their ports. */
  private record Pair(int first, int second) {}

  Serving(int rows, int megabytes, int rounds) {
    this.rows = rows / PIECES * PIECES;
    this.partRows = megabytes * 1_000_000L / 36; // LZ4 halves the key alone
    this.rounds = rounds;
  }

  /** Runs, and prints the medians of the rounds. */
  public static void main(String[] arguments) throws Exception {
    int[] sizes = {1_000_000, 1000, 5};
    for (int i = 0; i < arguments.length; i++) {
      sizes[i] = Integer.parseInt(arguments[i]);
    }
    System.setProperty("http.maxConnections", Integer.toString(PIECES));
    new Serving(sizes[0], sizes[1], sizes[2]).run(System.out);
  }

  void run(PrintStream out) throws Exception {
    BenchData.deleteRecursively(directory);
    try (ClickHousePeer peer = ClickHousePeer.up(directory, 2, "--log-level", "warning");
        CoppiceServer a = start("a", peer);
        CoppiceServer b = start("b", peer)) {
      List<Pair> pairs =
          List.of(
              new Pair(a.addresses().get(0).getPort(), b.addresses().get(0).getPort()),
              new Pair(peer.httpPort(1), peer.httpPort(2)));
      Map<String, List<byte[]>> bodies = bodies();
      for (Pair pair : pairs) {
        makePart(pair);
      }
      for (int round = -2 * rounds;
          round < rounds;
          round++) { // twice as many before them, for the JIT
        if (round == 0) {
          figures.clear();
        }
        for (Pair pair : round < 0 ? pairs.subList(0, 1) : pairs) {
          for (String format : FORMATS) {
            insert(pair, format, bodies.get(format), 1);
            insert(pair, format, bodies.get(format), PIECES);
            select(pair, format);
          }
          if (round >= -2) {
            fetch(pair);
          }
        }
      }
    }
    figures.print(out);
    BenchData.deleteRecursively(directory);
  }

  private CoppiceServer start(String name, ClickHousePeer peer) {
    return new CoppiceServer(
        ServerConfig.NONE
            .with("path", directory.resolve(name))
            .with("zookeeper/hosts", "127.0.0.1:" + peer.zooKeeperPort())
            .with("macros/replica", name)
            .with("http_port", 0)
            .with("interserver_http_port", 0)
            .with("durability", "fast"),
        config -> config.withProfile(Profile.CLASSIC));
  }

  private Map<String, List<byte[]>> bodies() throws IOException {
    Map<String, List<byte[]>> bodies = new HashMap<>();
    try (BufferAllocator allocator = new RootAllocator();
        ArrowBatches batches =
            Lineitem.open(rows / 5e6, BenchData.MONEY, allocator, rows / PIECES)) {
      for (int i = 0; i < PIECES && batches.next(); i++) {
        for (String format : FORMATS) {
          ByteArrayOutputStream body = new ByteArrayOutputStream();
          try (BatchWriter writer =
              BatchWriter.open(
                  DataFormat.named(format), body, batches.schema(), ZoneOffset.UTC, allocator)) {
            writer.write(batches.batch());
          }
          bodies.computeIfAbsent(format, any -> new ArrayList<>()).add(body.toByteArray());
        }
      }
    }
    return bodies;
  }

  private void insert(Pair pair, String format, List<byte[]> bodies, int clients) throws Exception {
    ask(pair.first(), "DROP TABLE IF EXISTS t");
    ask(pair.first(), BenchData.createSql("t"));
    ask(pair.first(), "SYSTEM STOP MERGES t");
    List<Callable<Long>> inserts = new ArrayList<>();
    bodies.forEach(
        body ->
            inserts.add(() -> drain(post(pair.first(), "INSERT INTO t FORMAT " + format, body))));
    long start = System.nanoTime();
    Replicas.send(inserts, clients);
    figures.note(
        pair,
        "INSERT %s, %s at a time: thousand rows/s".formatted(format, clients),
        rows * 1e6 / (System.nanoTime() - start));
    Check.invariant(number(pair.first(), "SELECT count() FROM t") == rows, "rows are missing");
  }

  private void select(Pair pair, String format) throws IOException {
    long start = System.nanoTime();
    long bytes = drain(post(pair.first(), "SELECT * FROM t FORMAT " + format, new byte[0]));
    figures.note(
        pair, "SELECT " + format + ": thousand rows/s", rows * 1e6 / (System.nanoTime() - start));
    Check.invariant(bytes > 80L * rows, "%d bytes for %d rows", bytes, rows);
  }

  private void makePart(Pair pair) throws IOException {
    ask(pair.first(), WIDE.formatted(pair.first()));
    ask(
        pair.first(),
        "INSERT INTO wide SELECT number, intHash64(number) AS a, intHash64(a) AS b, intHash64(b) AS c, intHash64(c) FROM numbers("
            + partRows
            + ")");
    while (number(pair.first(), "SELECT count() FROM system.parts WHERE active AND table = 'wide'")
        > 1) {
      ask(pair.first(), "SYSTEM SYNC REPLICA wide");
      ask(pair.first(), "OPTIMIZE TABLE wide FINAL");
    }
  }

  /** By FETCH PARTITION, as the queue of 18.16 may sleep for ten seconds first. */
  private void fetch(Pair pair) throws IOException {
    long bytes =
        number(
            pair.first(),
            "SELECT sum(bytes_on_disk) FROM system.parts WHERE active AND table = 'wide'");
    ask(pair.second(), WIDE.formatted(pair.second()));
    long start = System.nanoTime();
    ask(
        pair.second(),
        "ALTER TABLE wide FETCH PARTITION ID 'all' FROM '/wide/" + pair.first() + "'");
    figures.note(pair, "fetch of one part: MB/s", bytes * 1e3 / (System.nanoTime() - start));
    ask(pair.second(), "DROP TABLE wide");
  }

  static long number(int port, String sql) throws IOException {
    return Long.parseLong(ask(port, sql).strip());
  }

  private static String ask(int port, String sql) throws IOException {
    try (InputStream answer = post(port, sql, new byte[0])) {
      return new String(answer.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static long drain(InputStream answer) throws IOException {
    try (answer) {
      byte[] buffer = new byte[1 << 17];
      long bytes = 0;
      for (int read = 0; read >= 0; read = answer.read(buffer)) {
        bytes += read;
      }
      return bytes;
    }
  }

  static InputStream post(int port, String sql, byte[] body) throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection)
            URI.create(
                    "http://127.0.0.1:"
                        + port
                        + "/?query="
                        + URLEncoder.encode(sql, StandardCharsets.UTF_8))
                .toURL()
                .openConnection();
    connection.setDoOutput(true);
    connection.setRequestProperty("Content-Type", "application/octet-stream");
    connection.setFixedLengthStreamingMode(body.length);
    try (OutputStream out = connection.getOutputStream()) {
      out.write(body);
    }
    if (connection.getResponseCode() != HttpURLConnection.HTTP_OK) {
      throw new IOException(
          sql
              + ": "
              + new String(connection.getErrorStream().readAllBytes(), StandardCharsets.UTF_8));
    }
    return connection.getInputStream();
  }
}
