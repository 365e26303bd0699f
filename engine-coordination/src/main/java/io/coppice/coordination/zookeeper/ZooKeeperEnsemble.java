package io.coppice.coordination.zookeeper;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.SessionLostException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Real servers, ZooKeeper's or Keeper's. Nothing is connected, and no class of their client loaded,
 * before the first {@link #session}, except to read the stores for TLS. Thread-safe.
 */
public final class ZooKeeperEnsemble implements Ensemble {
  /** How long a failure to connect is the answer to all who ask. */
  private static final long FAILURE_HOLDS_NANOS = Duration.ofSeconds(1).toNanos();

  private volatile ZooKeeperSettings settings;
  private final TimeSource time = TimeSource.system();

  /** Held while connecting; guards the failure. */
  private final Object connecting = new Object();

  private SessionLostException failure;
  private long failedNanos;

  private volatile ZooKeeperSession current;
  private volatile boolean closed;

  private ZooKeeperEnsemble(ZooKeeperSettings settings) {
    this.settings = settings;
  }

  /**
   * The ensemble that the settings name. The caller closes it.
   *
   * @throws io.coppice.base.error.EngineException INVALID_CONFIG_PARAMETER if a store for TLS
   *     cannot be used
   */
  public static ZooKeeperEnsemble of(ZooKeeperSettings settings) {
    if (settings.tls().isPresent()) {
      TlsStores.check(settings.tls().get());
    }
    return new ZooKeeperEnsemble(settings);
  }

  /**
   * A session and its server.
   *
   * @param apiVersion Keeper's; 0 for ZooKeeper
   */
  public record Connection(
      InetSocketAddress server,
      long sessionId,
      long begunMillis,
      int timeoutMillis,
      boolean ended,
      int apiVersion,
      Set<KeeperFeature> features) {
    /** Whether the server is an entry of {@link ZooKeeperSettings#members}. */
    public boolean isWith(InetSocketAddress member) {
      try {
        return member.getPort() == server.getPort()
            && (member.getHostString().equals(server.getHostString())
                || List.of(InetAddress.getAllByName(member.getHostString()))
                    .contains(server.getAddress()));
      } catch (UnknownHostException e) {
        return false;
      }
    }
  }

  /** What the next session is made with. */
  public ZooKeeperSettings settings() {
    return settings;
  }

  /** The last session that began, if any. Connects to nobody. */
  public Optional<Connection> connection() {
    return Optional.ofNullable(current).flatMap(ZooKeeperSession::connection);
  }

  /**
   * Checks other settings for the same ensemble, and changes nothing yet.
   *
   * @return the step that makes them those of later sessions. It ends the present session only if
   *     its server is no longer among the hosts
   * @throws EngineException INVALID_CONFIG_PARAMETER for another root, or a store that cannot be
   *     used
   */
  public Runnable prepare(ZooKeeperSettings other) {
    if (!other.root().equals(settings.root())) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "the root in ZooKeeper is '%s', and cannot be changed to '%s' while the server"
              + " runs; restart it to apply the change",
          settings.root(),
          other.root());
    }
    other.tls().ifPresent(TlsStores::check);
    List<InetSocketAddress> members = other.members();
    return () -> {
      boolean moved = !other.hosts().equals(settings.hosts());
      settings = other;
      ZooKeeperSession session = current;
      if (moved
          && session != null
          && session.connection().filter(one -> members.stream().anyMatch(one::isWith)).isEmpty()) {
        session.close();
      }
    };
  }

  /**
   * What the servers announce in {@code /keeper/feature_flags}; nothing if they are ZooKeeper's.
   * Keeper's own operations are not sent even then: ZooKeeper's client can't encode them, and what
   * stands in for them takes no more round trips.
   *
   * @throws SessionLostException as {@link #session} does
   */
  public Set<KeeperFeature> keeperFeatures() {
    return connected().keeperFeatures();
  }

  @Override
  public Coordinator session() {
    return connected();
  }

  private ZooKeeperSession connected() {
    ZooKeeperSession session = current;
    return session != null && session.usable() ? session : connect();
  }

  private ZooKeeperSession connect() {
    synchronized (connecting) {
      if (closed) {
        throw new SessionLostException(
            "the connection to ZooKeeper at " + settings + " was closed");
      }
      if (current != null && current.usable()) {
        return current;
      }
      if (failure != null && time.monotonicNanos() - failedNanos < FAILURE_HOLDS_NANOS) {
        throw new SessionLostException(failure.getMessage(), failure);
      }
      try {
        boolean again = current != null || failure != null;
        current = new ZooKeeperSession(settings);
        if (closed) {
          current.close();
        }
        current.begin();
        if (again) {
          System.getLogger(ZooKeeperEnsemble.class.getName())
              .log(
                  System.Logger.Level.INFO,
                  "a session with ZooKeeper at "
                      + settings
                      + " is regained: 0x"
                      + Long.toHexString(current.sessionId()));
        }
        return current;
      } catch (SessionLostException e) {
        failure = e;
        failedNanos = time.monotonicNanos();
        throw e;
      }
    }
  }

  /**
   * Ends the session, and waits for the servers to confirm it for at most the operation timeout.
   */
  @Override
  public void close() {
    closed = true;
    ZooKeeperSession session = current;
    if (session != null) {
      session.close();
    }
  }

  @Override
  public String toString() {
    return "ZooKeeper at " + settings;
  }
}
