package io.coppice.simulation;

import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.quorum.QuorumPeer;

/** A real ZooKeeper of three servers in this process. */
final class ThreeServers implements AutoCloseable {
  private static final int FAST_LEADER_ELECTION = 3;
  private static final int TICK_MILLIS = 1000;
  private static final int LIMIT_TICKS = 20;

  private final List<QuorumPeer> servers = new ArrayList<>();

  /** Returns when they have a leader. Clients are taken at an address. */
  ThreeServers(Path directory, String address) throws IOException {
    System.setProperty("zookeeper.admin.enableServer", "false");
    Map<Long, QuorumPeer.QuorumServer> members = new HashMap<>();
    for (long id = 1; id <= 3; id++) {
      members.put(id, new QuorumPeer.QuorumServer(id, freeAddress(), freeAddress()));
    }
    for (long id = 1; id <= 3; id++) {
      Path files = Files.createDirectories(directory.resolve("server" + id));
      ServerCnxnFactory clients = new NIOServerCnxnFactory();
      clients.configure(new InetSocketAddress(address, 0), 0);
      servers.add(
          new QuorumPeer(
              members,
              files.toFile(),
              files.toFile(),
              FAST_LEADER_ELECTION,
              id,
              TICK_MILLIS,
              LIMIT_TICKS,
              LIMIT_TICKS,
              LIMIT_TICKS,
              clients));
    }
    servers.forEach(QuorumPeer::start);
    leader();
  }

  private static InetSocketAddress freeAddress() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
  }

  List<Integer> ports() {
    return servers.stream().map(QuorumPeer::getClientPort).toList();
  }

  String hosts() {
    return ports().stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
  }

  private QuorumPeer leader() {
    Predicate<QuorumPeer> leads =
        server ->
            server.getPeerState() == QuorumPeer.ServerState.LEADING
                && server.getZabState() == QuorumPeer.ZabState.BROADCAST;
    RetryingClients.await(() -> servers.stream().anyMatch(leads));
    return servers.stream().filter(leads).findFirst().orElseGet(this::leader);
  }

  void expire(long sessionId) {
    leader().getActiveServer().expire(sessionId);
  }

  void killLeader() {
    QuorumPeer leader = leader();
    servers.remove(leader);
    kill(leader);
  }

  private static void kill(QuorumPeer server) {
    server.shutdown();
    RetryingClients.await(() -> !server.isAlive());
  }

  @Override
  public void close() {
    servers.forEach(ThreeServers::kill);
  }
}
