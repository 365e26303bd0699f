package io.coppice.keeper;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.thread.Periodic;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.keeper.net.NetworkConfig;
import io.coppice.keeper.net.Node;
import io.coppice.keeper.raft.ReplicaConfig;
import io.coppice.keeper.session.ClientLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A ZooKeeper-compatible server in this process, alone or as a member of an ensemble. It closes
 * itself when its disk fails, or its tree diverges and it may not recover, and says so through
 * {@link #stopped}. Thread-safe; its owner closes it.
 *
 * <pre>{@code
 * try (Keeper keeper = Keeper.start(directory);
 *     Ensemble ensemble = keeper.connect()) {
 *   ...
 * }
 * }</pre>
 */
public final class Keeper implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Keeper.class.getName());

  private final CompletableFuture<EngineException> failure = new CompletableFuture<>();
  private final CompletableFuture<Optional<EngineException>> stopped = new CompletableFuture<>();
  private final DirectoryClaim claim;
  private final Node node;
  private final Periodic renewals = new Periodic("coppice-keeper-lock");
  private boolean closed;

  private Keeper(SettingsReader settings, ReplicaConfig.Tampering tampering, TimeSource time)
      throws IOException {
    ReplicaConfig replica = settings.replica(tampering);
    NetworkConfig network = settings.network();
    ClientLimits limits = settings.clients();
    claim = new DirectoryClaim(settings.path());
    try {
      node =
          new Node(settings.path(), claim.lock, replica, network, limits, time, failure::complete);
    } catch (IOException | RuntimeException | Error e) {
      claim.close();
      throw e;
    }
  }

  /** Starts one that runs alone, on a free port of the loopback address. */
  public static Keeper start(Path directory) {
    return start(KeeperSettings.at(directory));
  }

  /**
   * Starts one that continues with what its directory holds. It returns when the ports are open; a
   * member of an ensemble answers clients once a majority has elected a leader.
   *
   * @throws EngineException INVALID_CONFIG_PARAMETER; ABORTED or NETWORK_ERROR if the directory or
   *     a port is in use; CORRUPTED_DATA; CHECKSUM_DOESNT_MATCH after a divergence;
   *     KEEPER_EXCEPTION
   */
  public static Keeper start(KeeperSettings settings) {
    return start(settings, ReplicaConfig.Tampering.NONE);
  }

  /** As {@link #start(KeeperSettings)}, with another clock for the times of znodes. */
  @Internal
  public static Keeper start(KeeperSettings settings, TimeSource time) {
    return start(settings, ReplicaConfig.Tampering.NONE, time);
  }

  static Keeper start(KeeperSettings settings, ReplicaConfig.Tampering tampering) {
    return start(settings, tampering, TimeSource.system());
  }

  @SuppressWarnings("FutureReturnValueIgnored") // stopped() reports the result
  private static Keeper start(
      KeeperSettings settings, ReplicaConfig.Tampering tampering, TimeSource time) {
    SettingsReader reader = new SettingsReader(settings);
    Keeper keeper;
    try {
      keeper = new Keeper(reader, tampering, time);
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.KEEPER_EXCEPTION,
          "cannot start the keeper in "
              + reader.path()
              + ": "
              + e
              + "; check the directory's permissions and its disk, and start the keeper again",
          e);
    }
    if (keeper.failure.isDone()) {
      keeper.close();
      throw keeper.failure.join();
    }
    keeper.renewals.start(Duration.ofSeconds(1), keeper.claim.lock::renew);
    keeper.failure.thenAcceptAsync(
        cause -> {
          LOG.log(System.Logger.Level.ERROR, cause.getMessage());
          keeper.close();
        },
        task -> new Thread(task, "coppice-keeper-close").start());
    return keeper;
  }

  /** Where clients connect: the plain port, or the one with TLS if there is no other. */
  public InetSocketAddress address() {
    return node.plainAddress().or(node::secureAddress).orElseThrow();
  }

  /** The port of {@link #address}. */
  public int port() {
    return address().getPort();
  }

  /** Where clients connect with TLS. */
  public Optional<InetSocketAddress> secureAddress() {
    return node.secureAddress();
  }

  /** Where Prometheus finds {@code /metrics}. */
  public Optional<InetSocketAddress> metricsAddress() {
    return node.metricsAddress();
  }

  /** The default settings of a client of this member. */
  public ZooKeeperSettings clientSettings() {
    InetAddress bound = address().getAddress();
    String host =
        (bound.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : bound).getHostAddress();
    return ZooKeeperSettings.of((host.contains(":") ? "[" + host + "]" : host) + ":" + port());
  }

  /** One more client of this member, which the caller closes. */
  public ZooKeeperEnsemble connect() {
    return ZooKeeperEnsemble.of(clientSettings());
  }

  /**
   * {@code standalone}, {@code leader}, {@code follower} or {@code observer}; empty while it does
   * not answer clients.
   */
  public synchronized Optional<String> mode() {
    return closed ? Optional.empty() : node.mode();
  }

  /** Asks the leader to end a session, as if its timeout had passed. It does not wait. */
  public void expire(long sessionId) {
    node.expire(sessionId);
  }

  /** Completes when it is closed: with the reason if it closed itself, else empty. */
  public CompletableFuture<Optional<EngineException>> stopped() {
    return stopped.copy();
  }

  /** Stops it; its files stay. A leader first hands over to another member. Twice is harmless. */
  @Override
  public void close() {
    try {
      closeOnce();
    } finally {
      stopped.complete(Optional.ofNullable(failure.getNow(null)));
    }
  }

  private synchronized void closeOnce() {
    if (!closed) {
      closed = true;
      try (claim;
          renewals) {
        node.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
