package io.coppice.simulation;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.fixtures.peer.SocketProxy;
import io.coppice.replicated.probe.Probe;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three replicas on three real ZooKeeper servers. */
@Tag("zookeeper")
@Timeout(300)
class RealEnsembleTest {
  private final List<SocketProxy> proxies = new ArrayList<>();
  private final AtomicReference<SocketProxy.Mode> atNextCommit = new AtomicReference<>();
  private final Set<Probe> hit = ConcurrentHashMap.newKeySet();
  private final LogCapture quiet = new LogCapture(line -> {});

  @AfterEach
  void close() throws IOException {
    quiet.close();
    for (SocketProxy proxy : proxies) {
      proxy.close();
    }
  }

  @Test
  @Tag("slow")
  void retriedInsertsAreThereOnceThoughLeadersDieConnectionsBreakAndSessionsExpire(
      @TempDir Path directory) throws Exception {
    try (ThreeServers cluster = new ThreeServers(directory, "127.0.0.1")) {
      for (int port : cluster.ports()) {
        proxies.add(new SocketProxy(port));
      }
      String behindProxies =
          proxies.stream().map(SocketProxy::address).collect(Collectors.joining(","));
      List<Ensemble> ensembles =
          List.of(
              new DecoratedEnsemble(connect(behindProxies), Tripwire::new),
              connect(cluster.hosts()),
              connect(cluster.hosts()));
      try (RetryingClients clients = new RetryingClients(ensembles, hit::add)) {
        clients.awaitInserts(0, 1, 2);
        cutCommitsUntil(Probe.IN_DOUBT_COMMITTED, SocketProxy.Mode.SWALLOW_REPLIES, clients);
        cutCommitsUntil(Probe.IN_DOUBT_NOT_COMMITTED, SocketProxy.Mode.SWALLOW_REQUESTS, clients);
        for (Ensemble ensemble : ensembles) {
          Coordinator session = RetryingClients.session(ensemble);
          cluster.expire(session.sessionId());
          RetryingClients.await(session::ended);
          clients.awaitInserts(0, 1, 2);
        }
        Coordinator session = RetryingClients.session(ensembles.get(1));
        cluster.killLeader();
        RetryingClients.await(session::ended);
        clients.awaitInserts(0, 1, 2);
        clients.requireExactlyOnce();
      }
    }
  }

  private void cutCommitsUntil(Probe probe, SocketProxy.Mode mode, RetryingClients clients)
      throws Exception {
    do {
      atNextCommit.set(mode);
      RetryingClients.await(() -> atNextCommit.get() == null);
      clients.awaitInserts(0, 1, 2);
    } while (!hit.contains(probe));
  }

  private static Ensemble connect(String hosts) {
    return ZooKeeperEnsemble.of(
        ZooKeeperSettings.of(hosts).withOperationTimeout(Duration.ofSeconds(2)));
  }

  /** Sets the proxies just as the commit of an insert leaves. */
  private final class Tripwire extends ForwardingCoordinator {
    Tripwire(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      boolean commit =
          transactions.stream()
              .anyMatch(SimEnsemble.touching("/log/log-").and(SimEnsemble.touching("/block-")));
      SocketProxy.Mode mode = commit ? atNextCommit.getAndSet(null) : null;
      if (mode == null) {
        return session.pipeline(transactions);
      }
      proxies.forEach(proxy -> proxy.set(mode));
      try {
        return session.pipeline(transactions);
      } finally {
        proxies.forEach(SocketProxy::reset);
      }
    }
  }
}
