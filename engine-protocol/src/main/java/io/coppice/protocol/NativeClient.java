package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.TableName;
import io.coppice.parts.stream.DirectMemory;
import java.io.IOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * A connection to the native port of ClickHouse or Coppice, for one statement at a time.
 *
 * <pre>{@code
 * try (NativeClient client = NativeClient.connect(endpoint, Timeouts.DEFAULT, allocator);
 *     RemoteInsert insert = client.insert(QueryPacket.of("INSERT INTO t VALUES"))) {
 *   insert.write(batch);
 *   insert.finish();
 * }
 * }</pre>
 *
 * <p>Errors are of three kinds. A {@link ServerException} is the server's answer. An {@link
 * IOException} is trouble with the connection, a timeout or a malformed reply: the outcome of the
 * statement is unknown. Any other {@link EngineException} is of this side, such as the cancellation
 * of the waiting thread's statement. Confined to one thread; the owner closes it.
 */
public final class NativeClient implements AutoCloseable {
  private static final Set<ErrorCode> OF_THIS_SIDE =
      Set.of(
          ErrorCode.QUERY_WAS_CANCELLED,
          ErrorCode.TIMEOUT_EXCEEDED,
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          ErrorCode.CANNOT_ALLOCATE_MEMORY);

  private final Connection connection;
  private final Endpoint endpoint;
  private final BufferAllocator allocator;
  private final ServerHello server;
  private Timeouts timeouts;
  private Runnable check = () -> Cancellation.current().check();
  private RuntimeException checkFailure;
  private boolean idle;

  private NativeClient(
      Connection connection,
      Endpoint endpoint,
      Timeouts timeouts,
      int revision,
      BufferAllocator allocator)
      throws IOException {
    this.connection = connection;
    this.endpoint = endpoint;
    this.allocator = allocator;
    connection.whileWaiting(this::runCheck);
    // A server that accepts connections but is frozen must not hold up the next replica.
    connection.timeouts(Timeouts.of(timeouts.handshake()));
    connection.send(
        new ClientHello(revision, endpoint.database(), endpoint.user(), endpoint.password())
            .packet());
    server = reply(ServerPacket.HELLO, () -> ServerHello.read(connection.reader(), revision));
    connection.send(ClientHello.addendum(server.revision()));
    timeouts(timeouts);
  }

  /**
   * Connects and logs in.
   *
   * @param allocator for buffers and for the blocks that are received; must outlive the client
   */
  public static NativeClient connect(
      Endpoint endpoint, Timeouts timeouts, BufferAllocator allocator) throws IOException {
    return connect(endpoint, timeouts, Revision.CURRENT, allocator);
  }

  /** Connects as a client of an older revision would. */
  public static NativeClient connect(
      Endpoint endpoint, Timeouts timeouts, int revision, BufferAllocator allocator)
      throws IOException {
    Connection connection = Connection.to(endpoint, timeouts, allocator);
    try {
      return new NativeClient(connection, endpoint, timeouts, revision, allocator);
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  public Endpoint endpoint() {
    return endpoint;
  }

  /** What the server said of itself. */
  public ServerHello server() {
    return server;
  }

  /** The revision that both sides speak. */
  public int revision() {
    return server.revision();
  }

  public Timeouts timeouts() {
    return timeouts;
  }

  /** Changes the timeouts of later waits. */
  public void timeouts(Timeouts others) {
    timeouts = others;
    connection.timeouts(others);
  }

  /** See {@link Connection#whileWaiting}. What the check throws reaches the caller unchanged. */
  public void whileWaiting(Runnable other) {
    check = other;
  }

  private void runCheck() {
    try {
      check.run();
    } catch (RuntimeException e) {
      checkFailure = e;
      throw e;
    }
  }

  /** Whether the last statement has ended in order and the server has not closed the connection. */
  public boolean reusable() {
    try {
      return idle && !connection.hasInput();
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns when the server has answered. */
  public void ping() throws IOException {
    begin(new ByteWriter().varUInt(ClientPacket.PING.number()));
    connection.flush();
    reply(ServerPacket.PONG, () -> true);
  }

  /** The status of those of the tables that the server has. */
  public Map<TableName, TableStatus> tablesStatus(List<TableName> tables) throws IOException {
    begin(TableStatus.request(tables));
    connection.flush();
    return reply(
        ServerPacket.TABLES_STATUS_RESPONSE,
        () -> TableStatus.readResponse(connection.reader(), revision()));
  }

  /** Runs a statement and drops its rows, if it has any. */
  public void execute(QueryPacket statement) throws IOException {
    try (RemoteResult result = query(statement)) {
      result.skipRest();
    }
  }

  /** Sends a statement without waiting for its answer. The caller closes the result. */
  public RemoteResult query(QueryPacket query) throws IOException {
    return query(query, Map.of());
  }

  /**
   * Sends a statement with tables that it can read by name.
   *
   * @param tables at least one batch each, which may have no rows; borrowed
   */
  public RemoteResult query(QueryPacket query, Map<String, List<VectorSchemaRoot>> tables)
      throws IOException {
    begin(query.packet(revision()));
    BlockChannel blocks = new BlockChannel(connection, revision(), query.codec(), allocator);
    try {
      for (Map.Entry<String, List<VectorSchemaRoot>> table : tables.entrySet()) {
        for (VectorSchemaRoot batch : table.getValue()) {
          blocks.write(ClientPacket.DATA.number(), table.getKey(), batch);
        }
      }
      blocks.writeHeader(ClientPacket.DATA.number(), "", BlockChannel.END);
      connection.flush();
      return new RemoteResult(this, connection, blocks);
    } catch (IOException | RuntimeException e) {
      blocks.close();
      throw e;
    }
  }

  /**
   * Sends an INSERT whose text has no data, and waits for the columns that the server expects. The
   * caller closes what is returned.
   */
  public RemoteInsert insert(QueryPacket insert) throws IOException {
    RemoteResult replies = query(insert);
    try {
      return new RemoteInsert(replies, connection);
    } catch (IOException | RuntimeException e) {
      replies.close();
      throw e;
    }
  }

  private void begin(ByteWriter packet) throws IOException {
    if (!idle) {
      throw new IOException(
          "the last statement on the connection to "
              + endpoint
              + " has not ended; read or close its result first");
    }
    idle = false;
    connection.write(packet);
  }

  /** The server has sent the last packet of a statement. */
  void ended() {
    idle = true;
  }

  /** Runs a wait that no check ends and that is short. */
  void briefly(Reading<?> wait) throws IOException {
    Runnable usual = check;
    check = () -> {};
    connection.timeouts(Timeouts.of(Duration.ofSeconds(1)));
    try {
      decode(wait);
    } finally {
      check = usual;
      connection.timeouts(timeouts);
    }
  }

  /** Reads something that the server sends. */
  @FunctionalInterface
  interface Reading<T> {
    T read() throws IOException;
  }

  /** Reads, and reports a reply that cannot be decoded as trouble with the connection. */
  <T> T decode(Reading<T> reading) throws IOException {
    try {
      checkFailure = null;
      return reading.read();
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "reading the reply of " + endpoint);
    } catch (EngineException e) {
      if (checkFailure != null) {
        throw checkFailure;
      }
      if (e instanceof ServerException || OF_THIS_SIDE.contains(e.code())) {
        throw e;
      }
      throw (IOException)
          new ProtocolException("cannot read the reply of " + endpoint + ": " + e.getMessage())
              .initCause(e);
    }
  }

  private <T> T reply(ServerPacket expected, Reading<T> body) throws IOException {
    return decode(
        () -> {
          ServerPacket packet = ServerPacket.of(connection.reader().varUInt());
          if (packet == ServerPacket.EXCEPTION) {
            throw ServerException.read(connection.reader());
          }
          if (packet != expected) {
            throw unexpected(packet);
          }
          T value = body.read();
          ended();
          return value;
        });
  }

  ProtocolException unexpected(ServerPacket packet) {
    return new ProtocolException(endpoint + " sent the unexpected packet " + packet);
  }

  /** Cuts the connection from any thread; the thread that uses it fails, and then closes it. */
  public void abort() {
    connection.abort();
  }

  /** Closes the connection, which ends a statement that still runs. Twice is harmless. */
  @Override
  public void close() {
    idle = false;
    connection.close();
  }
}
