package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.keeper.Keeper;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.UnaryOperator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A server of {@code records.tar.gz}, configured alike for the recorder and for the tests. */
final class RecordedServer implements AutoCloseable {
  final Engine engine;
  private final Ensemble zookeeper;
  private final Session session;

  /**
   * @param name its directory below {@code root}, and its macro {@code replica}
   * @param config changes the default configuration of that directory
   */
  RecordedServer(Path root, String name, Keeper keeper, UnaryOperator<EngineConfig> config)
      throws IOException {
    Path directory = Files.createDirectories(root.resolve(name));
    zookeeper = keeper.connect();
    engine =
        Engine.open(
            config
                .apply(EngineConfig.at(directory))
                .withReplication(ReplicationConfig.of(zookeeper).withMacro("replica", name)));
    Destinations backups = Destinations.NONE.withDisk("backups", new LocalDisk(root));
    engine.backups().configure(engine.backups().config().withDestinations(backups));
    session = new Session(engine);
  }

  /**
   * Adds two clusters, and sets the clock to a fixed hour. The shards of {@code own} are the
   * databases s1 and s2. Those of {@code foreign} discard rows and know no claims, as ClickHouse.
   *
   * @param weight of the first shard of both
   */
  static UnaryOperator<EngineConfig> withShards(int weight) {
    Cluster.Replica self = Cluster.Replica.thisEngine();
    Cluster own =
        shards("own", weight, self.withDefaultDatabase("s1"), self.withDefaultDatabase("s2"));
    Cluster foreign =
        shards(
            "foreign",
            weight,
            Cluster.Replica.at("127.0.0.1", 1),
            Cluster.Replica.at("127.0.0.1", 2));
    return config ->
        config
            .withTime(new ClockFrom(Instant.parse("2026-01-01T00:00:00Z")))
            .withDistribution(config.distribution().withConnector(replica -> new ForeignShard()))
            .withClusters(own, foreign);
  }

  private static Cluster shards(
      String name, int weight, Cluster.Replica first, Cluster.Replica second) {
    return Cluster.of(name, Cluster.Shard.of(first).withWeight(weight), Cluster.Shard.of(second));
  }

  private record ClockFrom(Instant start, long startNanos) implements TimeSource {
    ClockFrom(Instant start) {
      this(start, TimeSource.system().monotonicNanos());
    }

    @Override
    public long wallMillis() {
      return start.plusNanos(monotonicNanos() - startNanos).toEpochMilli();
    }

    @Override
    public long monotonicNanos() {
      return TimeSource.system().monotonicNanos();
    }
  }

  private static final class ForeignShard implements ShardConnection {
    @Override
    public boolean coppice() {
      return false;
    }

    @Override
    public List<Column> begin(Request request) {
      return List.of(new Column("k", "UInt32"));
    }

    @Override
    public void write(VectorSchemaRoot block) {}

    @Override
    public void finish() {}

    @Override
    public void close() {}
  }

  void run(String... statements) throws IOException {
    for (String sql : statements) {
      session.execute(sql).close();
    }
  }

  void commit(String... statements) throws IOException {
    run("BEGIN");
    run(statements);
    run("COMMIT");
  }

  void sync(String... tables) throws IOException {
    for (String table : tables) {
      run("SYSTEM SYNC REPLICA " + table);
    }
  }

  /** The only value of a query, as text. */
  String value(String query) throws IOException {
    return session.query(String.class, "SELECT toString(assumeNotNull((" + query + ")))").get(0);
  }

  String sums(String... tables) throws IOException {
    return sums(session, tables);
  }

  /** The sum of the column k in each table, with spaces between. */
  static String sums(Session session, String... tables) throws IOException {
    StringJoiner sums = new StringJoiner(" ");
    for (String table : tables) {
      sums.add(session.query(String.class, "SELECT toString(sum(k)) FROM " + table).get(0));
    }
    return sums.toString();
  }

  /** Requires that a statement fails, and returns the message. */
  String refuses(ErrorCode code, String sql) {
    EngineException e = assertThrows(EngineException.class, () -> run(sql), sql);
    assertThat(e.code()).as(e.getMessage()).isEqualTo(code);
    return e.getMessage();
  }

  /** Waits until a znode has so many children whose names begin with a prefix. */
  void awaitChildren(String path, String prefix, int count) throws Exception {
    ServerProcess.eventually(
        () -> {
          List<String> names = zookeeper.session().children(path);
          if (names.stream().filter(name -> name.startsWith(prefix)).count() != count) {
            throw new IOException(path + " has " + names);
          }
          return path;
        });
  }

  @Override
  public void close() throws IOException {
    try (zookeeper) {
      engine.close();
    }
  }
}
