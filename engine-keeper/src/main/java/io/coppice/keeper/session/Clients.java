package io.coppice.keeper.session;

import io.coppice.base.error.EngineException;
import io.coppice.keeper.raft.Host;
import io.coppice.keeper.raft.Member;
import io.coppice.keeper.raft.Replica;
import io.coppice.keeper.state.Command;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.Status;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The connections of one member, and its replica's listener. Confined to one thread. */
public final class Clients implements Replica.Listener {
  /** Above this, only connections without waiting requests are read. */
  private static final long MAX_WAITING_BYTES = 16 << 20;

  /** Counts since the start, and the current number of watches. */
  public record Counts(
      long received,
      long sent,
      long answered,
      long latencyNanos,
      long mostLatencyNanos,
      int watches) {}

  final Host host;
  final ClientLimits limits;
  final Watches watches;
  long receivedCount;
  long sentCount;
  long waitingBytes;

  private final Consumer<EngineException> onFailure;
  private final Map<Long, Connection> byId = new LinkedHashMap<>();
  private final Map<Long, Connection> bySession = new HashMap<>();
  private Member replica;
  private long answeredCount;
  private long latencyNanos;
  private long mostLatencyNanos;
  private int leaderTerm;
  private long leaderSeenMillis;

  public Clients(Host host, ClientLimits limits, Consumer<EngineException> onFailure) {
    this.host = host;
    this.limits = limits;
    this.onFailure = onFailure;
    watches = new Watches(limits.watchBytes());
  }

  /** Names the replica whose listener this is, before the first connection. */
  public void serve(Replica source) {
    serve((Member) source);
  }

  /** The same for a replica on another thread. */
  public void serve(Member source) {
    replica = source;
    leaderSeenMillis = host.nowMillis();
  }

  Member replica() {
    return replica;
  }

  /** Begins a connection from this IP address. */
  public Connection accept(Link link, String address) {
    Connection connection = new Connection(this, link, host.random().nextLong(), address);
    byId.put(connection.id(), connection);
    return connection;
  }

  void forget(Connection connection) {
    byId.remove(connection.id());
    bySession.remove(connection.session(), connection);
    watches.removeAll(connection);
  }

  boolean hasRoom() {
    return waitingBytes < MAX_WAITING_BYTES;
  }

  void answered(long nanos) {
    answeredCount++;
    latencyNanos += nanos;
    mostLatencyNanos = Math.max(mostLatencyNanos, nanos);
  }

  public List<Connection> connections() {
    return List.copyOf(byId.values());
  }

  public Counts counts() {
    return new Counts(
        receivedCount, sentCount, answeredCount, latencyNanos, mostLatencyNanos, watches.count());
  }

  @Override
  public void committed(Outcome outcome) {
    if (outcome.status() == Status.SESSION_MOVED) {
      return;
    }
    if (outcome.command() instanceof Command.Expire expire) {
      disconnect(expire.session());
    }
    outcome.events().forEach(event -> watches.fire(event, outcome.tree().zxid()));
    if (outcome.command() instanceof Command.Connect connect) {
      connected(connect, outcome);
    } else if (outcome.command() instanceof Command.Request request
        && bySession.containsKey(request.session())) {
      bySession.get(request.session()).committed(outcome);
      if (request.opCode() == OpCode.CLOSE_SESSION) {
        disconnect(request.session());
      }
    }
  }

  private void connected(Command.Connect connect, Outcome outcome) {
    if (outcome.status() == Status.OK) {
      disconnect(connect.session());
    }
    Connection connection = byId.get(connect.connection());
    if (connection != null) {
      if (outcome.status() == Status.OK) {
        bySession.put(connect.session(), connection);
      }
      connection.connected(outcome);
    }
  }

  private void disconnect(long session) {
    Optional.ofNullable(bySession.get(session)).ifPresent(Connection::close);
  }

  /** Clients find out what they have missed by setting their watches again. */
  @Override
  public void replaced() {
    closeAll();
  }

  @Override
  public void tick() {
    long now = host.nowMillis();
    boolean newLeader = replica.leader() != 0 && replica.term() != leaderTerm;
    if (replica.leader() != 0) {
      leaderSeenMillis = now;
      leaderTerm = replica.term();
    }
    if (!replica.isTrusted()) {
      closeAll();
    }
    connections().forEach(connection -> connection.tick(now, now - leaderSeenMillis, newLeader));
  }

  @Override
  public void failed(EngineException cause) {
    closeAll();
    onFailure.accept(cause);
  }

  public void closeAll() {
    connections().forEach(Connection::close);
  }
}
