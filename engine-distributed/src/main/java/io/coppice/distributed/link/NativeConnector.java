package io.coppice.distributed.link;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.Timeouts;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Connects to replicas over the native protocol, and keeps idle connections for the next send.
 * Thread-safe; the owner closes it.
 */
public final class NativeConnector implements ShardConnector, AutoCloseable {
  private static final int MAX_IDLE = 64;

  /** Firewalls forget idle connections in silence, and such a one would cost a whole timeout. */
  private static final Duration LONGEST_IDLE = Duration.ofSeconds(20);

  private final Optional<SSLContext> tls;
  private final Timeouts timeouts;
  private final TimeSource time;
  private final BufferAllocator allocator;

  /** The longest idle first. */
  @GuardedBy("this")
  private final Deque<Idle> idle = new ArrayDeque<>();

  @GuardedBy("this")
  private boolean closed;

  private record Idle(Replica replica, NativeClient client, long sinceNanos) {}

  /**
   * A connector.
   *
   * @param tls for replicas that are secure; the JVM's default if empty
   * @param allocator for the buffers of connections; must outlive this
   */
  public NativeConnector(
      Optional<SSLContext> tls, Timeouts timeouts, TimeSource time, BufferAllocator allocator) {
    this.tls = tls;
    this.timeouts = timeouts;
    this.time = time;
    this.allocator = allocator;
  }

  /** Where and how the native protocol reaches a replica. */
  public Endpoint endpoint(Replica replica) {
    return new Endpoint(
        replica.host(),
        replica.port(),
        replica.defaultDatabase(),
        replica.user(),
        replica.password(),
        replica.secure() ? Optional.of(tls.orElseGet(NativeConnector::jvmTls)) : Optional.empty());
  }

  private static SSLContext jvmTls() {
    try {
      return SSLContext.getDefault();
    } catch (NoSuchAlgorithmException e) {
      throw new EngineException(
          ErrorCode.SUPPORT_IS_DISABLED,
          "can't connect securely to a replica of the cluster, because this JVM cannot"
              + " set up TLS; check its javax.net.ssl properties and their key store and trust"
              + " store",
          e);
    }
  }

  @Override
  public ShardConnection connect(Replica replica) {
    Optional<NativeClient> kept = take(replica);
    while (kept.isPresent() && !kept.get().reusable()) {
      kept.get().close();
      kept = take(replica);
    }
    try {
      NativeClient client =
          kept.isPresent()
              ? kept.get()
              : NativeClient.connect(endpoint(replica), timeouts, allocator);
      return new NativeConnection(client, () -> release(replica, client));
    } catch (IOException e) {
      throw NativeConnection.failure(e);
    }
  }

  private synchronized Optional<NativeClient> take(Replica replica) {
    closeExpired();
    Optional<Idle> found =
        idle.stream().filter(one -> one.replica().equals(replica)).reduce((first, last) -> last);
    found.ifPresent(idle::remove);
    return found.map(Idle::client);
  }

  private synchronized void release(Replica replica, NativeClient client) {
    if (closed || !client.reusable()) {
      client.close();
    } else {
      idle.addLast(new Idle(replica, client, time.monotonicNanos()));
      closeExpired();
    }
  }

  /** Closes the connections that have been idle for long. */
  public synchronized void closeExpired() {
    long nowNanos = time.monotonicNanos();
    while (idle.size() > MAX_IDLE
        || (!idle.isEmpty() && nowNanos - idle.getFirst().sinceNanos() > LONGEST_IDLE.toNanos())) {
      idle.removeFirst().client().close();
    }
  }

  /** Closes the idle connections; those in use are closed when they are released. */
  @Override
  public synchronized void close() {
    closed = true;
    List<Idle> all = new ArrayList<>(idle);
    idle.clear();
    all.forEach(one -> one.client().close());
  }
}
