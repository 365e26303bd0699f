package io.coppice.cli.demo;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.cli.server.LocalCluster;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.Shell;
import io.coppice.coordination.Ensemble;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.cluster.Cluster.Shard;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.runtime.Temporary;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Flights;
import io.coppice.keeper.Keeper;
import io.coppice.language.statement.TableName;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;

/** The demo's flights on two shards, one of which is down for a while. */
final class ShardsDemo {
  private static final int BATCH_ROWS = 20_000;
  private static final int BATCHES = 3;
  private static final String ENGINE = "Distributed(two, default, flights, cityHash64(origin))";

  private static final String LOOPBACK = "127.0.0.1";

  /** The embedded engine's name in the cluster. Nothing connects to it. */
  private static final String FIRST = "first.invalid";

  private static final int FIRST_PORT = 9000;

  private final Shell shell;
  private long inserted;

  ShardsDemo(Shell shell) {
    this.shell = shell;
  }

  void run() throws IOException {
    // The sender's warnings about the stopped shard are expected; the demo prints the last one.
    Logger log = Logger.getLogger("io.coppice.distributed");
    log.setLevel(Level.SEVERE);
    try {
      show();
    } finally {
      log.setLevel(null);
    }
  }

  private void show() throws IOException {
    try (Temporary temporary = new Temporary("coppice-shards");
        Keeper keeper = Keeper.start(temporary.directory().resolve("keeper"));
        Ensemble ensemble = keeper.connect()) {
      int port = LocalCluster.ports(0, 1).get(0);
      ServerConfig second = second(temporary.directory().resolve("second"), port, keeper.port());
      Cluster two =
          Cluster.of(
              "two",
              Shard.of(Replica.at(FIRST, FIRST_PORT).withLocal(true)),
              Shard.of(Replica.at(LOOPBACK, port)));
      try (Engine first =
              Engine.open(
                  EngineConfig.at(temporary.directory().resolve("first"))
                      .withClusters(two)
                      .withReplication(ReplicationConfig.of(ensemble)));
          ArrowBatches flights = Flights.open(first.allocator(), BATCH_ROWS)) {
        ClusterDdl.start(first, DdlConfig.of(FIRST, FIRST_PORT));
        say("");
        say("-- Two shards, this engine and a server: ENGINE = " + ENGINE);
        DistributedTable table;
        try (CoppiceServer server = new CoppiceServer(second)) {
          Session session = new Session(first);
          session.execute(Flights.createSql("flights ON CLUSTER two")).close();
          session
              .execute("CREATE TABLE all_flights ON CLUSTER two AS flights ENGINE = " + ENGINE)
              .close();
          say("CREATE TABLE ON CLUSTER two has created flights and all_flights on both");
          table = (DistributedTable) first.storage(TableName.of("all_flights"));
          insert(flights, table);
          count(first, table, server);
        }
        say("Shard 2 is stopped");
        insert(flights, table);
        say(
            "%s wait on the disk for shard 2"
                .formatted(
                    Amounts.count(
                        table.queues().stream().mapToLong(queue -> queue.pending().files()).sum(),
                        "file")));
        table
            .queues()
            .forEach(queue -> queue.lastError().ifPresent(e -> say("  " + e.getMessage())));
        try (CoppiceServer server = new CoppiceServer(second)) {
          say("Shard 2 is back");
          count(first, table, server);
        }
      }
    }
  }

  private static ServerConfig second(Path directory, int port, int keeperPort) {
    String shards = "remote_servers/two/shard/";
    return ServerConfig.NONE
        .with("path", directory)
        .with("http_port", 0)
        .with("tcp_port", port)
        .with("interserver_http_port", 0)
        .with("zookeeper/hosts", LOOPBACK + ":" + keeperPort)
        .with("distributed_ddl/host_name", LOOPBACK)
        .with(shards + "0/replica/host", FIRST)
        .with(shards + "0/replica/port", FIRST_PORT)
        .with(shards + "1/replica/host", LOOPBACK)
        .with(shards + "1/replica/port", port);
  }

  private void insert(ArrowBatches flights, DistributedTable table) throws IOException {
    long before = inserted;
    for (int i = 0; i < BATCHES && flights.next(); i++) {
      try (StorageInsert insert = table.insert(InsertSettings.DEFAULT)) {
        insert.add(flights.batch());
        inserted += insert.finish().rows();
      }
    }
    say("Inserted " + Amounts.count(inserted - before, "flight"));
  }

  private void count(Engine first, DistributedTable table, CoppiceServer second) {
    table.flush(Map.of());
    long one = first.table("flights").rowCount();
    long two = second.engine().table("flights").rowCount();
    say(
        "Shard 1 has %s and shard 2 has %s: %s of %s"
            .formatted(
                Amounts.count(one),
                Amounts.count(two),
                Amounts.count(one + two),
                Amounts.count(inserted, "flight")));
    if (one + two != inserted) {
      throw new EngineException(
          ErrorCode.LOGICAL_ERROR,
          "the demo's two shards have more or fewer flights than were inserted; please report"
              + " this as a bug");
    }
  }

  private void say(String line) {
    shell.line(line);
    shell.flush();
  }
}
