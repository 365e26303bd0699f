package io.coppice.server;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.fixtures.peer.PeerException;
import io.coppice.parts.name.PartName;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.server.exchange.ExchangeSettings;
import io.coppice.server.exchange.HttpTransport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * ClickHouse 18.16.1 and Coppice replicas on one real ZooKeeper, each with its interserver port.
 */
final class Shard implements AutoCloseable {
  private static final Duration PATIENCE =
      Duration.ofSeconds(Long.getLong("coppice.patience", 120));

  final ClickHousePeer peer;
  final Node server = new Server();
  private final Path directory;
  private final EmbeddedZooKeeper zookeeper;
  private final Ensemble looking;
  private final List<Node> ours = new ArrayList<>();

  /** A replica of either kind. */
  interface Node {
    /** The rows of a statement as lines of TSV. */
    List<String> sql(String statement, String... settings);

    void kill();

    void start();
  }

  Shard(Path directory) {
    this.directory = directory;
    zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
    looking = zookeeper.connect();
    peer =
        ClickHousePeer.up(
            directory.resolve("server"),
            1,
            "--zk",
            "127.0.0.1:" + zookeeper.port(),
            "--log-level",
            "debug");
  }

  /** Starts a Coppice replica. */
  Node add(String name) {
    Node node = new Embedded(name);
    ours.add(node);
    node.start();
    return node;
  }

  /** Deletes the detached parts of table t, for which 18.16 has no statement. */
  void clearDetached() {
    ours.forEach(
        node -> node.sql("ALTER TABLE t DROP DETACHED PARTITION ALL", "allow_drop_detached=1"));
    Disk detached = new LocalDisk(peer.tableDirectory("default", "t").resolve("detached"));
    try {
      for (Disk.Entry part : detached.list("")) {
        detached.deleteRecursively(part.name());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The checksums that a replica of /t has committed for a part. */
  PartHeader header(Node node, String part) {
    return Peer.all(looking.session(), new TablePaths("/t")).stream()
        .filter(replica -> replica.name().equals(node.toString()))
        .findFirst()
        .flatMap(replica -> replica.header(looking.session(), PartName.parse(part)))
        .orElseThrow(() -> new AssertionError(node + " has no znode for " + part));
  }

  /** What ClickHouse has logged. */
  List<String> log() throws IOException {
    return Files.readAllLines(
        directory.resolve("server/node1/log/server.log"), StandardCharsets.ISO_8859_1);
  }

  /** Does something until it neither fails nor is refused. */
  static void eventually(Runnable attempt) {
    TimeSource time = TimeSource.system();
    for (long begun = time.monotonicNanos(); ; time.pause(Duration.ofMillis(100))) {
      try {
        attempt.run();
        return;
      } catch (AssertionError | EngineException | PeerException e) {
        if (time.monotonicNanos() - begun > PATIENCE.toNanos()) {
          throw e;
        }
      }
    }
  }

  private final class Server implements Node {
    @Override
    public List<String> sql(String statement, String... settings) {
      return new String(
              peer.query(
                  statement,
                  "TSV"
                      + Stream.of(settings)
                          .map(setting -> "&" + setting)
                          .collect(Collectors.joining())),
              StandardCharsets.UTF_8)
          .lines()
          .toList();
    }

    @Override
    public void kill() {
      peer.kill(1);
      // Instead of waiting for its timeout.
      looking
          .session()
          .get("/t/replicas/r1/is_active")
          .ifPresent(node -> zookeeper.expire(node.ephemeralOwner()));
    }

    @Override
    public void start() {
      peer.start(1);
    }

    @Override
    public String toString() {
      return "r1";
    }
  }

  /** An engine in this JVM, which loses its port and its session before it is closed. */
  private final class Embedded implements Node {
    private final String name;
    private HttpTransport http;
    private Ensemble ensemble;
    private Engine engine;

    Embedded(String name) {
      this.name = name;
    }

    private Session session(String... settings) throws IOException {
      Session session = new Session(engine);
      for (String setting : settings) {
        session.execute("SET " + setting).close();
      }
      return session;
    }

    @Override
    public List<String> sql(String statement, String... settings) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      try (QueryResult result = session(settings).execute(statement)) {
        if (result.givesRows()) {
          try (BatchWriter writer =
              BatchWriter.open(
                  DataFormat.TSV, out, result.schema(), ZoneOffset.UTC, engine.allocator())) {
            while (result.next()) {
              writer.write(result.batch());
            }
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return out.toString(StandardCharsets.UTF_8).lines().toList();
    }

    @Override
    public void kill() {
      http.close();
      ensemble.close();
      engine.close();
    }

    @Override
    public void start() {
      http = HttpTransport.listen(ExchangeSettings.at("127.0.0.1", 0), TimeSource.system());
      ensemble = zookeeper.connect();
      engine =
          Engine.open(
              EngineConfig.at(directory.resolve(name))
                  .withDurability(Durability.FAST)
                  .withReplication(
                      ReplicationConfig.of(ensemble)
                          .withMacro("replica", name)
                          .withNetwork(
                              new ReplicationConfig.Network(
                                  http, "127.0.0.1", http.port(), Duration.ofSeconds(30)))));
    }

    @Override
    public String toString() {
      return name;
    }
  }

  @Override
  public void close() {
    try (zookeeper;
        looking;
        peer) {
      ours.forEach(Node::kill);
    }
  }
}
