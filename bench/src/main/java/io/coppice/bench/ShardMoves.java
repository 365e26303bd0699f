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
  private static final int MOVES = 6;

  private ShardMoves() {}

  public static void main(String[] arguments) throws IOException {
    long rows = arguments.length == 0 ? 10_000_000 : Long.parseLong(arguments[0]);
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
        String path = shards.equals(ours) ? "/coppice" : "/peer";
        for (int shard = 0; shard < 2; shard++) {
          sql(
              shards.get(shard),
              "CREATE TABLE t (p UInt8, k UInt64, a UInt64, b UInt64) ENGINE = ReplicatedMergeTree('%s/%d', 'r') PARTITION BY p ORDER BY k"
                  .formatted(path, shard));
        }
        sql(
            shards.get(0),
            "INSERT INTO t SELECT 1, number, intHash64(number), rand64() FROM numbers(%d)"
                .formatted(rows));
        sql(shards.get(0), "OPTIMIZE TABLE t PARTITION 1 FINAL");
        long bytes =
            Long.parseLong(
                sql(shards.get(0), "SELECT sum(bytes_on_disk) FROM system.parts WHERE active"));
        for (int move = 0; move < MOVES; move++) {
          URI from = shards.get(move % 2);
          URI to = shards.get(1 - move % 2);
          long start = System.nanoTime();
          if (shards.equals(ours)) {
            sql(
                from,
                "ALTER TABLE t MOVE PARTITION 1 TO SHARD '%s/%d'".formatted(path, 1 - move % 2));
          } else {
            sql(to, "ALTER TABLE t FETCH PARTITION 1 FROM '%s/%d'".formatted(path, move % 2));
            sql(to, "ALTER TABLE t ATTACH PARTITION 1");
            sql(from, "ALTER TABLE t DROP PARTITION 1");
          }
          figures.note(shards.get(0), "a move, MB/s", bytes * 1e3 / (System.nanoTime() - start));
          if (!sql(to, "SELECT count() FROM t").equals(Long.toString(rows))) {
            throw new IOException(to + " lacks rows");
          }
        }
      }
    }
    figures.print(System.out);
    BenchData.deleteRecursively(directory);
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
