package io.coppice.coordination.zookeeper;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;

/**
 * A single real ZooKeeper server in this process, for demonstrations and tests. It asks nobody who
 * they are and never deletes old logs. Thread-safe.
 */
public final class EmbeddedZooKeeper implements AutoCloseable {
  private static final int TICK_MILLIS = 200;
  private static final int LONGEST_SESSION_MILLIS = 600_000;

  private final FileTxnSnapLog files;
  private final ZooKeeperServer server;
  private final ServerCnxnFactory connections = new NIOServerCnxnFactory();
  private final InetSocketAddress address;
  private final AtomicBoolean closed = new AtomicBoolean();

  private EmbeddedZooKeeper(Path directory, InetSocketAddress wanted)
      throws IOException, InterruptedException {
    files = new FileTxnSnapLog(directory.toFile(), directory.toFile());
    server = new ZooKeeperServer(files, TICK_MILLIS, "");
    server.setMaxSessionTimeout(LONGEST_SESSION_MILLIS);
    try {
      connections.configure(wanted, 0);
      connections.startup(server);
    } catch (IOException | InterruptedException | RuntimeException e) {
      close();
      throw e;
    }
    address = new InetSocketAddress(wanted.getAddress(), connections.getLocalPort());
  }

  /** Starts one on a free port of the loopback address. The caller closes it. */
  public static EmbeddedZooKeeper start(Path directory) {
    return start(directory, new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  /**
   * Starts one that goes on with what the directory holds. The caller closes it.
   *
   * @throws EngineException KEEPER_EXCEPTION if the directory or the address can't be used
   */
  public static EmbeddedZooKeeper start(Path directory, InetSocketAddress address) {
    Thread.UncaughtExceptionHandler ofHost = Thread.getDefaultUncaughtExceptionHandler();
    try {
      return new EmbeddedZooKeeper(directory, address);
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.KEEPER_EXCEPTION,
          "can't start ZooKeeper in "
              + directory
              + " at "
              + address
              + ": "
              + e
              + "; check that the directory is writable and that the port is free",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED,
          "the thread was interrupted while the embedded ZooKeeper was starting; start it"
              + " again",
          e);
    } finally {
      // ZooKeeper installs a handler that would hide the uncaught exceptions of the whole program.
      Thread.setDefaultUncaughtExceptionHandler(ofHost);
    }
  }

  /** Where it listens. */
  public InetSocketAddress address() {
    return address;
  }

  /** The port that it listens on. */
  public int port() {
    return address.getPort();
  }

  /** The default settings of a client of it. */
  public ZooKeeperSettings settings() {
    String host = address.getAddress().getHostAddress();
    return ZooKeeperSettings.of((host.contains(":") ? "[" + host + "]" : host) + ":" + port());
  }

  /** One more client of it, which the caller closes. */
  public ZooKeeperEnsemble connect() {
    return ZooKeeperEnsemble.of(settings());
  }

  /** Lets a session expire, as if its timeout had passed. */
  public void expire(long sessionId) {
    server.expire(sessionId);
  }

  /** Stops the server; its files stay. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      connections.shutdown();
      try {
        files.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
