package io.coppice.keeper.net;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.keeper.raft.Handoff;
import io.coppice.keeper.raft.Host;
import io.coppice.keeper.raft.Replica;
import io.coppice.keeper.raft.ReplicaConfig;
import io.coppice.keeper.session.ClientLimits;
import io.coppice.keeper.session.Clients;
import io.coppice.keeper.session.Monitoring;
import io.coppice.keeper.state.Command;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.PreallocatedFile;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * A running member: one event loop for the replica, its disk and its peers, one for the clients,
 * and one thread for snapshots. Thread-safe, but its methods must not be called from those threads.
 */
@SuppressWarnings("FutureReturnValueIgnored") // timers are never cancelled
public final class Node {
  private static final System.Logger LOG = System.getLogger(Node.class.getName());
  private static final long HAND_OVER_MILLIS = 1000;

  private final NioEventLoopGroup group =
      new NioEventLoopGroup(1, (Runnable task) -> daemon(task, "coppice-keeper").start());
  private final EventLoop loop = group.next();
  private final NioEventLoopGroup clientGroup =
      new NioEventLoopGroup(1, (Runnable task) -> daemon(task, "coppice-keeper-clients").start());
  private final EventLoop clientLoop = clientGroup.next();
  private final ExecutorService background =
      Executors.newSingleThreadExecutor(task -> daemon(task, "coppice-keeper-snapshots"));
  private final Host host = new LoopHost(loop);
  private final Host clientHost = new LoopHost(clientLoop);
  private final TimeSource time;
  private final Clients clients;
  private final Monitoring monitoring;
  private Replica replica;
  private PeerPort peers;
  private Optional<InetSocketAddress> plain = Optional.empty();
  private Optional<InetSocketAddress> secure = Optional.empty();
  private Optional<InetSocketAddress> metrics = Optional.empty();

  /**
   * Opens the directory and the ports, and starts the replica.
   *
   * @param onFailure called on an event loop if the replica stops by itself, perhaps before this
   *     returns
   */
  public Node(
      Path directory,
      ReplicaConfig config,
      NetworkConfig network,
      ClientLimits limits,
      Consumer<EngineException> onFailure)
      throws IOException {
    this(directory, config, network, limits, TimeSource.system(), onFailure);
  }

  /** The same with another clock for the times of znodes. */
  public Node(
      Path directory,
      ReplicaConfig config,
      NetworkConfig network,
      ClientLimits limits,
      TimeSource time,
      Consumer<EngineException> onFailure)
      throws IOException {
    this(directory, () -> {}, config, network, limits, time, onFailure);
  }

  /** The same for a member that stops when it has lost the lock of its directory. */
  public Node(
      Path directory,
      LocalDisk.Fence fence,
      ReplicaConfig config,
      NetworkConfig network,
      ClientLimits limits,
      TimeSource time,
      Consumer<EngineException> onFailure)
      throws IOException {
    this.time = time;
    clients = new Clients(clientHost, limits, onFailure);
    Handoff handoff = new Handoff(host, clientHost, clients);
    monitoring = new Monitoring(clients);
    try {
      replica =
          new Replica(
              config,
              LocalDisk.fenced(new LocalDisk(directory), fence),
              path ->
                  new PreallocatedFile(
                      directory.resolve(path), config.logLimits().aheadBytes(), fence),
              host,
              handoff);
      clients.serve(handoff);
      handoff.attach(replica);
      peers = new PeerPort(config.id(), network, loop, host, replica);
      loop.submit(replica::start).syncUninterruptibly();
      // A keeper that runs alone leads now, and one that has failed has said so.
      loop.submit(handoff::publish).syncUninterruptibly();
      clientLoop.submit(() -> {}).syncUninterruptibly();
      if (!network.peers().isEmpty()) {
        listen(
            group,
            network.peers().get(config.id()),
            pipeline(network.peerTls(), TlsRole.SERVER, peers::newChannel));
      }
      ClientPort port = new ClientPort(network, clients, monitoring);
      plain = network.plain().map(address -> listen(address, port::newChannel));
      TlsRole role = network.clientCertificates() ? TlsRole.VERIFYING_SERVER : TlsRole.SERVER;
      secure =
          network
              .secure()
              .map(
                  address ->
                      listen(
                          clientGroup,
                          address,
                          pipeline(network.clientTls(), role, port::newChannel)));
      metrics =
          network
              .metrics()
              .map(address -> listen(address, () -> new MetricsChannel(monitoring, clientHost)));
    } catch (IOException | RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  static Thread daemon(Runnable task, String name) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Which end of a TLS connection a socket is. */
  enum TlsRole {
    CLIENT,
    SERVER,
    /** Admits only clients with a trusted certificate. */
    VERIFYING_SERVER
  }

  static ChannelInitializer<Channel> pipeline(
      Optional<SSLContext> tls, TlsRole role, Supplier<FramedChannel> handler) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel channel) {
        FramedChannel framed = handler.get();
        tls.ifPresent(
            context -> {
              SSLEngine engine = context.createSSLEngine();
              engine.setUseClientMode(role == TlsRole.CLIENT);
              engine.setNeedClientAuth(role == TlsRole.VERIFYING_SERVER);
              channel.pipeline().addLast(new SslHandler(engine));
            });
        channel.pipeline().addLast(framed);
      }
    };
  }

  private InetSocketAddress listen(InetSocketAddress wanted, Supplier<FramedChannel> handler) {
    return listen(clientGroup, wanted, pipeline(Optional.empty(), TlsRole.SERVER, handler));
  }

  private static InetSocketAddress listen(
      NioEventLoopGroup group, InetSocketAddress wanted, ChannelInitializer<Channel> pipeline) {
    InetSocketAddress address = NetworkConfig.resolve(wanted);
    ChannelFuture bound =
        new ServerBootstrap()
            .group(group)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childHandler(pipeline)
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new EngineException(
          ErrorCode.NETWORK_ERROR,
          "the keeper cannot listen on "
              + wanted.getHostString()
              + ":"
              + wanted.getPort()
              + ": "
              + bound.cause()
              + "; check that the port is free, and that the address belongs to this host",
          bound.cause());
    }
    return new InetSocketAddress(
        address.getAddress(), ((InetSocketAddress) bound.channel().localAddress()).getPort());
  }

  public Optional<InetSocketAddress> plainAddress() {
    return plain;
  }

  public Optional<InetSocketAddress> secureAddress() {
    return secure;
  }

  public Optional<InetSocketAddress> metricsAddress() {
    return metrics;
  }

  /** Answers a four-letter word. */
  public String answer(String word) {
    return call(clientLoop, () -> monitoring.answer(word));
  }

  /** See {@link Monitoring#mode}. */
  public Optional<String> mode() {
    return call(clientLoop, monitoring::mode);
  }

  /** Asks the leader to end a session. */
  public void expire(long session) {
    host.later(() -> replica.submit(new Command.Expire(session).encode()));
  }

  private static <T> T call(EventLoop loop, Callable<T> task) {
    return loop.submit(task).syncUninterruptibly().getNow();
  }

  /**
   * Hands the leadership on, closes all connections and files, and ends the threads. Called once.
   */
  public void close() {
    try {
      if (replica != null) {
        handOver();
        clientLoop.submit(clients::closeAll).syncUninterruptibly();
        call(loop, this::closeReplica);
      }
    } finally {
      clientGroup.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
      group.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
      // A snapshot that is being written must not outlive the directory's lock.
      CompletableFuture.runAsync(background::shutdown, background).join();
    }
  }

  private void handOver() {
    if (call(loop, replica::handOver)) {
      long until = host.nowMillis() + HAND_OVER_MILLIS;
      while (host.nowMillis() < until && !call(loop, this::follows)) {
        host.time().pause(Duration.ofMillis(5));
      }
    }
  }

  private boolean follows() {
    return replica.leader() != 0 && replica.leader() != replica.report().id();
  }

  private Void closeReplica() {
    peers.close();
    try {
      replica.close();
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot close the keeper's files; nothing that was acknowledged is lost: " + e);
    }
    return null;
  }

  private final class LoopHost implements Host {
    private final Random random = new SecureRandom();
    private final EventLoop thread;

    LoopHost(EventLoop thread) {
      this.thread = thread;
    }

    @Override
    public void later(Runnable task) {
      try {
        thread.execute(task);
      } catch (RejectedExecutionException e) {
        LOG.log(System.Logger.Level.DEBUG, "the keeper is closed", e);
      }
    }

    @Override
    public void schedule(long delayMillis, Runnable task) {
      thread.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void background(Runnable work) {
      background.execute(work);
    }

    @Override
    public void send(int member, byte[] message) {
      peers.send(member, message);
    }

    @Override
    public void membersChanged(Membership membership) {
      peers.learn(membership);
    }

    @Override
    public TimeSource time() {
      return time;
    }

    @Override
    public Random random() {
      return random;
    }
  }
}
