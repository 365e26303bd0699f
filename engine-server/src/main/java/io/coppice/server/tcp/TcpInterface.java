package io.coppice.server.tcp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.thread.Lasting;
import io.coppice.protocol.Endpoint;
import io.coppice.server.admission.Admission;
import io.coppice.server.listen.Permits;
import io.coppice.server.listen.Port;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The native ports of a server. Thread-safe; its owner closes it. */
public final class TcpInterface implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(TcpInterface.class.getName());
  private static final long WATCH_MILLIS = 100;

  /** What a cancelled statement gets to tell its client, and then to end. */
  private static final Duration LAST_WAIT = Duration.ofSeconds(1);

  private final Admission admission;
  private volatile TcpSettings settings;
  private final List<ServerSocketChannel> ports = new ArrayList<>();
  private final List<URI> addresses = new ArrayList<>();
  private final Map<ClientConnection, Thread> clients = new ConcurrentHashMap<>();
  private final List<Thread> acceptors = new ArrayList<>();
  private final Permits room;
  private final CountDownLatch closed = new CountDownLatch(1);

  @GuardedBy("this")
  private OptionalLong stoppingSinceNanos = OptionalLong.empty();

  /**
   * Opens the ports.
   *
   * @throws EngineException NETWORK_ERROR when one is in use
   */
  public TcpInterface(Admission admission, TcpSettings settings) {
    this.admission = admission;
    this.settings = settings;
    this.room = new Permits(settings.mostConnections());
    for (Port port : settings.ports()) {
      try {
        listen(port);
      } catch (IOException | UnresolvedAddressException e) {
        close();
        throw new EngineException(
            ErrorCode.NETWORK_ERROR,
            "can't listen on "
                + port
                + "; check that no other program uses the port, and that the address belongs to"
                + " this machine: "
                + e,
            e);
      }
    }
    acceptors.forEach(Thread::start);
    if (!ports.isEmpty()) {
      daemon("coppice-tcp-watch", Lasting.loop(this::watch)).start();
    }
  }

  private void listen(Port port) throws IOException {
    ServerSocketChannel channel = ServerSocketChannel.open();
    ports.add(channel);
    channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
    channel.bind(new InetSocketAddress(port.host(), port.number()), settings.mostConnections());
    addresses.add(
        URI.create(
            (port.tls().isPresent() ? "tcps://" : "tcp://")
                + Endpoint.of(port.host(), channel.socket().getLocalPort())));
    acceptors.add(daemon("coppice-tcp-accept", Lasting.loop(() -> accept(channel, port))));
  }

  private static Thread daemon(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Takes the limits of other settings for new connections. The ports must be the same. */
  public void apply(TcpSettings other) {
    settings = other;
    room.resize(other.mostConnections());
  }

  /** Where it listens, in the order of the settings' ports. */
  public List<URI> addresses() {
    return List.copyOf(addresses);
  }

  /** How many connections are open. */
  public int connectionCount() {
    return clients.size();
  }

  /** A connection beyond {@code max_connections} waits until another one ends. */
  private void accept(ServerSocketChannel channel, Port port) {
    try {
      while (channel.isOpen()) {
        room.acquire();
        try {
          serve(channel.accept(), port);
        } catch (IOException | RuntimeException | Error e) {
          room.release();
          if (channel.isOpen()) {
            LOG.log(Level.WARNING, "can't accept a connection on " + port + ": " + e);
            Thread.sleep(WATCH_MILLIS); // out of files or memory: do not spin
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the port is being closed
    }
  }

  private void serve(SocketChannel socket, Port port) throws IOException {
    ClientConnection client = ClientConnection.open(socket, port, admission, settings);
    Thread thread =
        daemon(
            "coppice-tcp",
            () -> {
              try (client) {
                client.serve();
              } finally {
                clients.remove(client);
                room.release();
              }
            });
    clients.put(client, thread);
    try {
      thread.start();
    } catch (OutOfMemoryError e) {
      clients.remove(client);
      client.close();
      throw e;
    }
  }

  private void watch() {
    try {
      while (!closed.await(WATCH_MILLIS, TimeUnit.MILLISECONDS)) {
        try {
          clients.keySet().forEach(ClientConnection::watch);
        } catch (RuntimeException | OutOfMemoryError e) {
          LOG.log(Level.WARNING, "can't look at the running statements", e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Closes the ports and the idle connections. The time of running statements starts now. */
  public synchronized void refuseNewStatements() {
    if (stoppingSinceNanos.isPresent()) {
      return;
    }
    stoppingSinceNanos = OptionalLong.of(System.nanoTime());
    try {
      Closing.all(ports);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "can't close " + settings.ports() + ": " + e);
    }
    acceptors.forEach(Thread::interrupt);
    join(acceptors, System.nanoTime() + LAST_WAIT.toNanos());
    clients.keySet().forEach(ClientConnection::closeWhenIdle);
  }

  /** Waits for running statements as long as the settings say, and cancels the rest. */
  @Override
  public synchronized void close() {
    refuseNewStatements();
    join(clients.values(), stoppingSinceNanos.getAsLong() + settings.grace().toNanos());
    clients.keySet().forEach(ClientConnection::cancelForShutdown);
    join(clients.values(), System.nanoTime() + LAST_WAIT.toNanos());
    clients.keySet().forEach(ClientConnection::abort);
    clients.values().forEach(Thread::interrupt);
    join(clients.values(), System.nanoTime() + LAST_WAIT.toNanos());
    closed.countDown();
  }

  private static void join(Collection<Thread> threads, long untilNanos) {
    try {
      for (Thread thread : threads) {
        TimeUnit.NANOSECONDS.timedJoin(thread, untilNanos - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
