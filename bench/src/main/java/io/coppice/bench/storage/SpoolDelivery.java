package io.coppice.bench.storage;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.EngineConfig;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/** Inserts the rows into a Distributed table, whose one shard is a server on loopback. */
public class SpoolDelivery extends TableBenchmark {
  private CoppiceServer shard;

  @Override
  EngineConfig configure(EngineConfig config) {
    shard =
        owned(
            new CoppiceServer(
                ServerConfig.NONE
                    .with("path", directory.resolve("shard"))
                    .with("listen_host", "127.0.0.1")
                    .with("http_port", 0)
                    .with("tcp_port", 0),
                own -> own.withDurability(durability)));
    int port = shard.nativeAddresses().get(0).getPort();
    return config.withClusters(
        Cluster.of("one", Cluster.Shard.of(Cluster.Replica.at("127.0.0.1", port))));
  }

  @Override
  void prepare() throws IOException {
    run("CREATE TABLE d AS source ENGINE = Distributed(one, default, t)");
    run("SYSTEM STOP DISTRIBUTED SENDS d");
  }

  @Setup(Level.Invocation)
  public void empty() throws IOException {
    renew(shard.newSession());
  }

  /** Until the rows are in the spool's files. */
  @Benchmark
  public void spool() throws IOException {
    run("INSERT INTO d SELECT * FROM source");
    expect(0, shard.engine().table("t").rowCount(), "rows in the shard");
  }

  /** Until the shard has stored them too. */
  @Benchmark
  public void spoolAndSend() throws IOException {
    spool();
    send();
  }

  @TearDown(Level.Invocation)
  public void check() throws IOException {
    send();
    expect(rowCount, shard.engine().table("t").rowCount(), "rows in the shard");
  }

  private void send() throws IOException {
    run("SYSTEM FLUSH DISTRIBUTED d");
  }
}
