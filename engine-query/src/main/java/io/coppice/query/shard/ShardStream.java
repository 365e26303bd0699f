package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Statement;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.Progress;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteResult;
import io.coppice.protocol.Revision;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The answer of one shard. If the connection fails before the first row has been handed on, the
 * statement is sent to another replica. Any other failure is an error that names the shard.
 * Confined to one thread; the owner closes it.
 */
final class ShardStream implements AutoCloseable {
  private final ShardContext context;
  private final LocalShard local;
  private final ReplicaChoice replicas;
  private final int number;
  private ReplicaChoice.Chosen current;
  private Statement statement;
  private Map<String, List<VectorSchemaRoot>> tables;
  private int leastRevision;

  private Optional<RemoteResult> result = Optional.empty();
  private Optional<Rows> localRows = Optional.empty();
  private Optional<VectorSchemaRoot> received = Optional.empty();
  private Progress counted = Progress.NONE;
  private long heardNanos;
  private long batchCount;
  private boolean restarted;

  /** Takes over the connection of a replica that was chosen. */
  ShardStream(
      ShardContext context,
      LocalShard local,
      ReplicaChoice replicas,
      int number,
      ReplicaChoice.Chosen first) {
    this.context = context;
    this.local = local;
    this.replicas = replicas;
    this.number = number;
    this.current = first;
  }

  /** The shard's number, from 1. */
  int number() {
    return number;
  }

  int revision() {
    return current.client().map(NativeClient::revision).orElse(Revision.CURRENT);
  }

  /**
   * Sends a statement. A local replica begins only when its rows are asked for.
   *
   * @param external tables that it can read; borrowed until this is closed
   * @param revision that another replica must speak to take the statement over
   */
  void start(Statement sent, Map<String, List<VectorSchemaRoot>> external, int revision) {
    statement = sent;
    tables = external;
    leastRevision = revision;
    guarded(this::send);
  }

  /** Whether it has given only the first rows of its first statement. */
  boolean canRestart() {
    return batchCount == 1 && !restarted;
  }

  /** Ends the statement, and sends another in its place on a new connection. */
  void restart(Statement other) throws IOException {
    cancel();
    close();
    restarted = true;
    batchCount = 0;
    current = replicas.chooseAgain(leastRevision, local).orElseThrow(replicas::unavailable);
    start(other, tables, leastRevision);
  }

  private boolean send() throws IOException {
    if (current.client().isPresent() && result.isEmpty()) {
      QueryPacket packet =
          QueryPacket.of(statement.text())
              .withClient(context.origin())
              .withSettings(context.settings().forShards());
      counted = Progress.NONE;
      result = Optional.of(current.client().get().query(packet, tables));
      heardNanos = context.time().monotonicNanos();
    }
    return true;
  }

  /** Whether {@link #next} needs no wait for the network. Reports a failure that has arrived. */
  boolean ready() {
    return guarded(
        () -> {
          send();
          if (result.isEmpty()) {
            return true;
          }
          long packets = result.get().packetCount();
          boolean ready = result.get().poll();
          countProgress();
          long now = context.time().monotonicNanos();
          if (ready || result.get().packetCount() > packets) {
            heardNanos = now;
          }
          Duration limit = current.client().orElseThrow().timeouts().receive();
          if (Duration.ofNanos(now - heardNanos).compareTo(limit) > 0) {
            throw new SocketTimeoutException(
                "nothing was received within receive_timeout, " + limit.toMillis() + " ms");
          }
          return ready;
        });
  }

  /** Waits at most this long for the next packet. */
  void await(Duration most) {
    guarded(() -> result.isEmpty() || result.get().await(most));
  }

  /** The next rows, which stay owned here until the next call; empty at the end. */
  Optional<VectorSchemaRoot> next() {
    release();
    Optional<VectorSchemaRoot> batch = guarded(this::read);
    batchCount++;
    return batch;
  }

  private Optional<VectorSchemaRoot> read() throws IOException {
    send();
    if (result.isPresent()) {
      received = result.get().next();
      countProgress();
      return received;
    }
    if (localRows.isEmpty()) {
      localRows = Optional.of(local.run(current.replica(), statement, tables));
      localRows.get().markAsOutput();
    }
    return localRows.get().next() ? Optional.of(localRows.get().batch()) : Optional.empty();
  }

  private void countProgress() {
    Progress now = result.orElseThrow().progress();
    Progress more = now.since(counted);
    context.read().expect(more.totalRows());
    counted = now;
    context.read().add(more.readRows(), more.readBytes());
  }

  @FunctionalInterface
  private interface Step<T> {
    T run() throws IOException;
  }

  private <T> T guarded(Step<T> step) {
    while (true) {
      try {
        return step.run();
      } catch (IOException e) {
        failOver(e);
      } catch (EngineException e) {
        throw context.read().cancellation().ended() ? e : failure(e);
      }
    }
  }

  /** An error with the name of this shard. */
  EngineException failure(EngineException cause) {
    return cause.within(replicas.describe(current.replica()));
  }

  private void failOver(IOException cause) {
    context.read().refuseIfCancelled();
    boolean remote = current.client().isPresent();
    ErrorCode code =
        !remote
            ? ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR
            : cause instanceof SocketTimeoutException
                ? ErrorCode.SOCKET_TIMEOUT
                : ErrorCode.NETWORK_ERROR;
    EngineException error = failure(new EngineException(code, ReplicaChoice.reason(cause), cause));
    if (batchCount > 0 || !remote) {
      throw error;
    }
    current.client().get().abort();
    disconnect();
    replicas.failed(current.replica(), ReplicaChoice.reason(cause));
    current = replicas.chooseAgain(leastRevision, local).orElseThrow(() -> error);
  }

  private void release() {
    received.ifPresent(VectorSchemaRoot::close);
    received = Optional.empty();
  }

  /** Asks the replica to end the statement, without waiting for that. */
  void cancel() {
    result.ifPresent(RemoteResult::cancel);
  }

  private void disconnect() {
    result.ifPresent(RemoteResult::close);
    result = Optional.empty();
    current.client().ifPresent(NativeClient::close);
  }

  @Override
  public void close() throws IOException {
    release();
    disconnect();
    Optional<Rows> rows = localRows;
    localRows = Optional.empty();
    if (rows.isPresent()) {
      rows.get().close();
    }
  }
}
