package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.fixtures.peer.PeerException;
import io.coppice.fixtures.peer.SocketProxy;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * ClickHouse 18.16.1 and Coppice replicas on one real ZooKeeper, each with its interserver port.
 */
final class Shard implements AutoCloseable {
  private static final Duration PATIENCE =
      Duration.ofSeconds(Long.getLong("coppice.patience", 120));

  /** How long tests go on that are short by themselves. */
  static final Duration LONG_RUN = Duration.ofMinutes(Long.getLong("coppice.minutes", 0));

  /** A long run keeps to a server's default; in a short one the machine's speed must not count. */
  private static final int STOP_SECONDS = LONG_RUN.isZero() ? 100 : 10;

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
  Ours add(String name) {
    Ours node = new Ours(name);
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

  /** The names below a znode. */
  List<String> children(String path) {
    return looking.session().children(path);
  }

  /** What ALTERs and mutations of /t are committed to. */
  List<String> altered() {
    List<String> state = new ArrayList<>(looking.session().children("/t/mutations"));
    Collections.sort(state);
    for (String name : List.of("/t/columns", "/t/metadata")) {
      state.add(
          looking.session().get(name).map(node -> node.version() + node.text()).orElseThrow());
    }
    return state;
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
      expire("r1");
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

  /** A server in a JVM of its own. */
  final class Ours implements Node {
    private final String name;
    private Process process;
    private volatile Client client;
    private final List<SocketProxy> ways = new ArrayList<>();

    Ours(String name) {
      this.name = name;
    }

    @Override
    public List<String> sql(String statement, String... settings) {
      return client.sql(statement, settings).lines().toList();
    }

    @Override
    public void kill() {
      process.destroyForcibly().onExit().join();
      expire(name);
      try {
        Closing.all(List.copyOf(ways));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      ways.clear();
    }

    /** Has it stop by itself, and tells how long that took. */
    Duration stop() throws IOException, InterruptedException {
      long begun = System.nanoTime();
      process.getOutputStream().close();
      assertThat(
              process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS) && process.exitValue() == 0)
          .as(
              "%s has stopped well; %s",
              name, ourLog().lines().filter(line -> line.startsWith("Exception")).toList())
          .isTrue();
      Duration taken = Duration.ofNanos(System.nanoTime() - begun);
      kill();
      return taken;
    }

    private String way(int port) throws IOException {
      SocketProxy proxy = new SocketProxy(port);
      ways.add(proxy);
      return proxy.address();
    }

    /** Those to ZooKeeper and those of clients. */
    void cutConnections() {
      ways.forEach(SocketProxy::reset);
    }

    /** Changes its disk; tells what it holds. */
    List<Integer> trouble(TroubledServer.Trouble trouble) {
      try {
        process.outputWriter().append(trouble + "\n").flush();
        return Stream.of(process.inputReader().readLine().split(" "))
            .map(Integer::valueOf)
            .toList();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    List<String> openFiles() {
      List<String> files = new ArrayList<>();
      try (Stream<Path> links = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
        for (Path link : links.toList()) {
          files.add(Files.readSymbolicLink(link).toString());
        }
      } catch (IOException e) {
        throw new AssertionError("files are being closed", e);
      }
      return files;
    }

    @Override
    public void start() {
      try {
        process =
            new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+UseSerialGC",
                    "-Xmx384m",
                    "-XX:+ExitOnOutOfMemoryError",
                    "-cp",
                    System.getProperty("java.class.path"),
                    TroubledServer.class.getName(),
                    directory.resolve(name).toString(),
                    way(zookeeper.port()),
                    name,
                    Integer.toString(STOP_SECONDS))
                .redirectError(
                    ProcessBuilder.Redirect.appendTo(directory.resolve("ours.log").toFile()))
                .start();
        client =
            new Client(
                URI.create(
                    "http://" + way(URI.create(process.inputReader().readLine()).getPort()) + "/"));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public String toString() {
      return name;
    }
  }

  String hosts() {
    return "127.0.0.1:" + zookeeper.port();
  }

  /** What the Coppice replicas have logged. */
  String ourLog() throws IOException {
    return Files.readString(directory.resolve("ours.log"));
  }

  /** Ends the session of a replica of /t, instead of waiting for its timeout. */
  void expire(String replica) {
    looking
        .session()
        .get("/t/replicas/" + replica + "/is_active")
        .ifPresent(node -> zookeeper.expire(node.ephemeralOwner()));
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
