package io.coppice.bench;

import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The time to move a partition to another shard: with MOVE PARTITION TO SHARD between two Coppice
 * servers, and with FETCH, ATTACH and DROP PARTITION between two of 18.16.1.
 *
 * <pre>bench/run ShardMoves [ROWS]</pre>
 */
public final class ShardMoves {
  private static final String OURS = "/coppice";
  private static final int WARM_UP = 4;
  private static final int MOVES = 5;

  private ShardMoves() {}

  public static void main(String[] arguments) throws IOException {
    long rows = arguments.length == 0 ? 3_000_000 : Long.parseLong(arguments[0]);
    Path directory = BenchData.directory().resolve("shard-moves");
    BenchData.deleteRecursively(directory);
    Figures figures = new Figures();
    try (ClickHousePeer peer = ClickHousePeer.up(directory, 2, "--log-level", "warning");
        CoppiceServer first = start(directory.resolve("coppice1"), peer);
        CoppiceServer second = start(directory.resolve("coppice2"), peer)) {
      List<URI> ours = List.of(first.addresses().get(0), second.addresses().get(0));
      List<URI> theirs =
          Stream.of(1, 2)
              .map(host -> URI.create("http://127.0.0.1:" + peer.httpPort(host)))
              .toList();
      for (List<URI> shards : List.of(ours, theirs)) {
        String path = shards.equals(ours) ? OURS : "/peer";
        for (int shard = 0; shard < 2; shard++) {
          sql(
              shards.get(shard),
              "CREATE TABLE t (p UInt8, k UInt64, a UInt64, b UInt64) ENGINE = ReplicatedMergeTree('%s/%s', 'r') PARTITION BY p ORDER BY k"
                  .formatted(path, shard));
        }
        for (int move = 0; move < WARM_UP + MOVES; move++) {
          double speed = move(shards.get(0), shards.get(1), path, move, rows);
          if (move >= WARM_UP) {
            figures.note(path, "a move, MB/s", speed);
          }
        }
      }
    }
    figures.print(System.out);
    BenchData.deleteRecursively(directory);
  }

  /** Fills a partition of one part, and returns the megabytes a second at which it moves. */
  private static double move(URI from, URI to, String path, int partition, long rows)
      throws IOException {
    sql(
        from,
        "INSERT INTO t SELECT %s, number, intHash64(number), rand64() FROM numbers(%s)"
            .formatted(partition, rows));
    sql(from, "OPTIMIZE TABLE t PARTITION " + partition + " FINAL");
    long bytes =
        Long.parseLong(sql(from, "SELECT sum(bytes_on_disk) FROM system.parts WHERE active"));
    long start = System.nanoTime();
    if (path.equals(OURS)) {
      sql(from, "ALTER TABLE t MOVE PARTITION %s TO SHARD '%s/1'".formatted(partition, path));
    } else {
      sql(to, "ALTER TABLE t FETCH PARTITION %s FROM '%s/0'".formatted(partition, path));
      sql(to, "ALTER TABLE t ATTACH PARTITION " + partition);
      sql(from, "ALTER TABLE t DROP PARTITION " + partition);
    }
    long nanos = System.nanoTime() - start;
    String count = sql(to, "SELECT count() FROM t WHERE p = " + partition);
    if (!count.equals(Long.toString(rows))) {
      throw new IOException(to + " has " + count + " rows of partition " + partition);
    }
    return bytes * 1e3 / nanos;
  }

  /** It does not sync, as 18.16.1 does not. */
  private static CoppiceServer start(Path directory, ClickHousePeer peer) {
    return new CoppiceServer(
        ServerConfig.NONE
            .with("path", directory)
            .with("durability", "fast")
            .with("zookeeper/hosts", "127.0.0.1:" + peer.zooKeeperPort())
            .with("http_port", 0)
            .with("interserver_http_port", 0));
  }

  private static String sql(URI server, String statement) throws IOException {
    HttpURLConnection http = (HttpURLConnection) server.toURL().openConnection();
    http.setDoOutput(true);
    http.getOutputStream().write(statement.getBytes(StandardCharsets.UTF_8));
    boolean ok = http.getResponseCode() == HttpURLConnection.HTTP_OK;
    try (InputStream in = ok ? http.getInputStream() : http.getErrorStream()) {
      String answer = new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
      if (!ok) {
        throw new IOException(statement + ": " + answer);
      }
      return answer;
    }
  }
}
