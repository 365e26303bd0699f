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
import java.util.ArrayList;
import java.util.List;

/**
 * The time of an ON CLUSTER statement that does nothing, on three Coppice servers and on three of
 * 18.16.1, which take turns on one ZooKeeper.
 *
 * <pre>bench/run OnCluster [STATEMENTS]</pre>
 */
public final class OnCluster {
  private static final int HOSTS = 3;
  private static final int WARM_UP = 1000;
  private static final byte[] STATEMENT =
      "DROP TABLE IF EXISTS default.nothing ON CLUSTER shards".getBytes(StandardCharsets.UTF_8);

  private OnCluster() {}

  public static void main(String[] arguments) throws IOException {
    int statements = arguments.length == 0 ? 100 : Integer.parseInt(arguments[0]);
    Path directory = BenchData.directory().resolve("on-cluster");
    BenchData.deleteRecursively(directory);
    Figures figures = new Figures();
    List<CoppiceServer> servers = new ArrayList<>();
    try (ClickHousePeer peer = ClickHousePeer.up(directory, HOSTS, "--log-level", "warning")) {
      try {
        for (int host = 1; host <= HOSTS; host++) {
          servers.add(start(directory, peer, host));
        }
        URI ours = servers.get(0).addresses().get(0);
        URI theirs = URI.create("http://127.0.0.1:" + peer.httpPort(1));
        for (int i = -WARM_UP; i < statements; i++) {
          if (i == 0) {
            figures.clear();
          }
          for (URI initiator : i < 0 ? List.of(ours) : List.of(ours, theirs)) {
            figures.note(initiator, "a statement on 3 hosts, ms", millis(initiator));
          }
        }
      } finally {
        servers.forEach(CoppiceServer::close);
      }
    }
    figures.print(System.out);
    BenchData.deleteRecursively(directory);
  }

  /** A server with a queue of its own, and a native port beside those of the peer. */
  private static CoppiceServer start(Path directory, ClickHousePeer peer, int host) {
    ServerConfig config =
        ServerConfig.NONE
            .with("path", directory.resolve("coppice" + host))
            .with("zookeeper/hosts", "127.0.0.1:" + peer.zooKeeperPort())
            .with("http_port", 0)
            .with("interserver_http_port", 0)
            .with("tcp_port", peer.tcpPort(host) + 1)
            .with("distributed_ddl/path", "/coppice/ddl");
    for (int shard = 1; shard <= HOSTS; shard++) {
      String replica = "remote_servers/shards/shard/" + (shard - 1) + "/replica/";
      config =
          config
              .with(replica + "host", "127.0.0.1")
              .with(replica + "port", peer.tcpPort(shard) + 1);
    }
    return new CoppiceServer(config);
  }

  private static double millis(URI server) throws IOException {
    long start = System.nanoTime();
    HttpURLConnection http = (HttpURLConnection) server.toURL().openConnection();
    http.setDoOutput(true);
    http.getOutputStream().write(STATEMENT);
    try (InputStream in = http.getInputStream()) {
      String rows = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      if (rows.lines().filter(row -> row.contains("\t0\t\t")).count() != HOSTS) {
        throw new IOException(server + " answered " + rows);
      }
    }
    return (System.nanoTime() - start) / 1e6;
  }
}
