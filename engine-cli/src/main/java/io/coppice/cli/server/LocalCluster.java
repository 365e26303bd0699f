package io.coppice.cli.server;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.net.PortClaims;
import io.coppice.cli.options.S3Options;
import io.coppice.keeper.Keeper;
import io.coppice.server.CoppiceServer;
import io.coppice.server.loopback.LoopbackCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Servers of several shards and replicas in this process, on loopback, with an embedded keeper.
 * They form the cluster {@link #NAME}. The owner closes it.
 */
public final class LocalCluster implements AutoCloseable {
  static final String NAME = "local";

  private final Path directory;
  private final Keeper keeper;
  private final List<CoppiceServer> servers = new CopyOnWriteArrayList<>();

  /**
   * Starts the servers, shard by shard.
   *
   * @param httpPort of the first server; the others count up from it. 0 picks free ports
   * @param tcpPort the same for the native protocol
   */
  public LocalCluster(Path directory, int shards, int replicas, int httpPort, int tcpPort)
      throws IOException {
    this(directory, shards, replicas, httpPort, tcpPort, new S3Options());
  }

  /** Starts servers that also have a disk in S3, each in a folder of its own. */
  public LocalCluster(
      Path directory, int shards, int replicas, int httpPort, int tcpPort, S3Options s3)
      throws IOException {
    this.directory = directory;
    requireAllServers(directory, shards, replicas);
    List<Integer> tcpPorts = ports(tcpPort, shards * replicas);
    keeper = Keeper.start(directory.resolve("keeper"));
    LoopbackCluster layout =
        new LoopbackCluster(NAME, directory, keeper.port(), replicas, tcpPorts);
    boolean started = false;
    try {
      for (int i = 0; i < tcpPorts.size(); i++) {
        servers.add(
            new CoppiceServer(
                s3.addedTo(layout.config(i), layout.serverDirectory(i).getFileName() + "/")
                    .with("http_port", httpPort == 0 ? 0 : httpPort + i)));
      }
      started = true;
    } finally {
      if (!started) {
        close();
      }
    }
  }

  /** A server whose first start has failed leaves a directory without tables. */
  private static boolean hasTables(Path server) throws IOException {
    if (!Files.exists(server.resolve("store"))) {
      return false;
    }
    try (Stream<Path> files = Files.walk(server.resolve("store"), 3)) {
      return files.anyMatch(file -> file.toString().endsWith(".sql"));
    }
  }

  /** A smaller cluster would leave rows out. */
  private static void requireAllServers(Path directory, int shards, int replicas)
      throws IOException {
    for (Path beyond :
        List.of(
            LoopbackCluster.serverDirectory(directory, shards + 1, 1),
            LoopbackCluster.serverDirectory(directory, 1, replicas + 1))) {
      if (hasTables(beyond)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "the directory %s belongs to a larger cluster than --shards and --replicas"
                + " describe; give that cluster's numbers, or another --path",
            beyond);
      }
    }
  }

  /** The cluster's definition needs the native ports before the servers open them. */
  public static List<Integer> ports(int first, int count) throws IOException {
    if (first != 0) {
      return IntStream.range(first, first + count).boxed().toList();
    }
    try (PortClaims free = new PortClaims()) {
      return free.next(count);
    }
  }

  /** The servers, shard by shard. */
  public List<CoppiceServer> servers() {
    return List.copyOf(servers);
  }

  Path directory() {
    return directory;
  }

  public int keeperPort() {
    return keeper.port();
  }

  @Override
  public synchronized void close() {
    try (keeper) {
      servers.parallelStream().forEach(CoppiceServer::close);
    }
  }
}
