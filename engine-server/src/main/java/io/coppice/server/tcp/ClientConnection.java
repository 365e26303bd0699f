package io.coppice.server.tcp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.access.UserLimits;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UseDatabase;
import io.coppice.protocol.ClientHello;
import io.coppice.protocol.ClientPacket;
import io.coppice.protocol.Connection;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.ServerException;
import io.coppice.protocol.ServerHello;
import io.coppice.protocol.ServerPacket;
import io.coppice.protocol.TableStatus;
import io.coppice.protocol.Timeouts;
import io.coppice.query.Session;
import io.coppice.query.analyze.ExpectedTables;
import io.coppice.query.shard.TableStatuses;
import io.coppice.query.system.AccessPaths;
import io.coppice.replicated.plan.MoveWatch;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.server.admission.Account;
import io.coppice.server.admission.Admission;
import io.coppice.server.listen.Port;
import java.io.EOFException;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;

/**
 * One client of the native port, from its login to its last statement. It has one session, which
 * SET and USE change. {@link #serve} and {@link #close} are for its thread, the rest for any.
 */
final class ClientConnection implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ClientConnection.class.getName());
  private static final Duration LOGIN_TIME = Duration.ofSeconds(10);
  private static final int LOGIN_BYTES = 1 << 20;

  private static final int READS_AFTER_REFUSED_LOGIN = 8;

  /** A client that is still sending rows reads the error only when it has sent them. */
  private static final int READS_AFTER_BROKEN_PACKET = 1 << 14;

  /** The user name by which a server asks to be trusted for its cluster's secret. */
  private static final String BY_SECRET = " INTERSERVER SECRET ";

  private final Connection connection;
  private final InetSocketAddress from;
  private final Admission admission;

  /** Of the tables whose status was asked for since the last statement. */
  private final List<MoveWatch.Mark> moveMarks = new ArrayList<>();

  private final TcpSettings settings;
  private final BufferAllocator allocator;
  private final long openedNanos;
  private volatile boolean loggedIn;
  private Optional<UserLimits.OpenSession> counted = Optional.empty();
  private volatile Optional<NativeQuery> running = Optional.empty();

  @GuardedBy("this")
  private boolean busy;

  @GuardedBy("this")
  private boolean closing;

  /** What the statements of a connection share. */
  record Client(
      Admission admission,
      Connection connection,
      ClientHello hello,
      Account user,
      InetSocketAddress from,
      String quotaKey,
      Session session,
      BufferAllocator allocator) {
    int revision() {
      return hello.revision();
    }
  }

  private ClientConnection(
      Connection connection,
      InetSocketAddress from,
      Admission admission,
      TcpSettings settings,
      BufferAllocator allocator) {
    this.connection = connection;
    this.from = from;
    this.admission = admission;
    this.settings = settings;
    this.allocator = allocator;
    this.openedNanos = nowNanos();
  }

  /** Takes over a socket; closes it if that fails. */
  static ClientConnection open(
      SocketChannel socket, Port port, Admission admission, TcpSettings settings)
      throws IOException {
    List<AutoCloseable> owned = new ArrayList<>(List.of(socket));
    try {
      BufferAllocator allocator =
          admission.engine().allocator().newChildAllocator("connection", 0, Long.MAX_VALUE);
      owned.add(allocator);
      InetSocketAddress from = (InetSocketAddress) socket.getRemoteAddress();
      Connection connection =
          Connection.accepted(socket, port.tls(), Timeouts.of(LOGIN_TIME), allocator);
      return new ClientConnection(connection, from, admission, settings, allocator);
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      Closing.all(owned);
      throw e;
    }
  }

  private long nowNanos() {
    return admission.engine().config().time().monotonicNanos();
  }

  /** Answers the client until it leaves or breaks the protocol. */
  void serve() {
    try {
      try {
        Client client = login();
        try {
          answer(client);
        } finally {
          client.session().end();
        }
      } catch (RuntimeException | StackOverflowError | OutOfMemoryError e) {
        connection.whileWaiting(() -> {});
        connection.timeouts(Timeouts.of(LOGIN_TIME));
        connection.send(ServerException.packet(Admission.typed(e)));
        connection.linger(loggedIn ? READS_AFTER_BROKEN_PACKET : READS_AFTER_REFUSED_LOGIN);
      }
    } catch (IOException e) {
      if (!(e instanceof EOFException)) {
        LOG.log(Level.DEBUG, "the connection from " + from.getHostString() + " has ended: " + e);
      }
    } finally {
      counted.ifPresent(UserLimits.OpenSession::close);
    }
  }

  private Client login() throws IOException {
    connection.allowBytes(LOGIN_BYTES);
    long first = connection.reader().varUInt();
    if (first == 'G' || first == 'P') {
      connection.send(
          new ByteWriter()
              .text("HTTP/1.0 400 Bad Request\r\n\r\n")
              .text("This is the native port, for clickhouse-client; use http_port for HTTP.\r\n"));
      connection.linger(READS_AFTER_REFUSED_LOGIN);
      throw new EOFException();
    }
    if (first != ClientPacket.HELLO.number()) {
      throw new EngineException(
          ErrorCode.UNEXPECTED_PACKET_FROM_CLIENT,
          "the first packet of a client must be Hello; check that the client speaks the"
              + " native protocol");
    }
    ClientHello hello = ClientHello.read(connection.reader());
    if (hello.user().equals(BY_SECRET)) {
      throw new EngineException(
          ErrorCode.AUTHENTICATION_FAILED,
          "authentication by a cluster's secret is not supported; in the cluster"
              + " configuration of the connecting server, replace the secret by a user and a"
              + " password for each replica");
    }
    Account user =
        admission.login(
            hello.user().isEmpty() ? "default" : hello.user(), hello.password(), from.getAddress());
    Session session = admission.session(user);
    counted = Optional.of(session.open());
    // Drivers send the name default unasked, also for a user who has no grant there.
    if (!hello.database().isEmpty() && !hello.database().equals(session.database())) {
      session.execute(new UseDatabase(hello.database())).close();
    }
    String zone =
        session
            .setting(QueryKeys.SESSION_TIMEZONE.name())
            .filter(id -> !id.isEmpty())
            .orElse("UTC");
    connection.send(ServerHello.ofCoppice(hello.revision(), zone, "coppice").packet());
    String quotaKey = hello.readQuotaKey(connection.reader());
    session.quotaKey(quotaKey);
    loggedIn = true;
    return new Client(admission, connection, hello, user, from, quotaKey, session, allocator);
  }

  private void answer(Client client) throws IOException {
    while (true) {
      connection.allowBytes(settings.mostRequestBytes());
      connection.timeouts(NativeQuery.timeouts(client.session()));
      Duration idle =
          NativeQuery.limit(
              Duration.ofSeconds(
                  Math.min(
                      Integer.MAX_VALUE,
                      NativeQuery.value(client.session(), ServerKeys.IDLE_CONNECTION_TIMEOUT))));
      if (!connection.awaitInput(idle) || !begin()) {
        return;
      }
      ClientPacket packet = ClientPacket.of(connection.reader().varUInt());
      switch (packet) {
        case QUERY -> query(client);
        case PING -> connection.send(ServerPacket.PONG.begin());
        case TABLES_STATUS_REQUEST -> tablesStatus(client);
        case CANCEL, KEEP_ALIVE -> {} // a Cancel may cross the end of its statement
        case HELLO, DATA, SCALAR -> throw NativeQuery.unexpected(packet, "between statements");
      }
      if (!end()) {
        return;
      }
    }
  }

  private void query(Client client) throws IOException {
    Heap.beginStatement();
    QueryPacket packet =
        QueryPacket.read(connection.reader(), client.revision(), Parser.MAX_TEXT_CHARS);
    try (NativeQuery query = new NativeQuery(client, packet, List.copyOf(moveMarks))) {
      running = Optional.of(query);
      query.run();
    } finally {
      running = Optional.empty();
      moveMarks.clear();
    }
  }

  private void tablesStatus(Client client) throws IOException {
    moveMarks.clear();
    Map<TableName, TableStatus> found = new LinkedHashMap<>();
    Map<ReplicatedTable, MoveWatch.Mark> taken = new HashMap<>(); // taking one may wait

    for (TableName asked : TableStatus.readRequest(connection.reader())) {
      TableName name = asked.in(client.session().database());
      if (found.containsKey(TableStatuses.MOVES)
          && !name.equals(TableStatuses.MOVES)
          && admission.engine().snapshots().catalog().find(name).isEmpty()) {
        continue;
      }
      if (name.equals(TableStatuses.MOVES)) {
        found.put(asked, TableStatuses.moves(moveMarks));
      } else if (client.session().permissions().shows(AccessPaths.of(admission.engine(), name))) {
        List<MoveWatch.Mark> marks =
            ExpectedTables.replicas(admission.engine().snapshots().catalog(), name).stream()
                .map(replica -> taken.computeIfAbsent(replica, ReplicatedTable::markMoves))
                .toList();
        moveMarks.addAll(marks);
        TableStatuses.of(admission.engine(), name, marks)
            .ifPresent(status -> found.put(asked, status));
      }
    }
    connection.send(TableStatus.response(found, client.revision()));
  }

  private synchronized boolean begin() {
    busy = !closing;
    return busy;
  }

  private synchronized boolean end() {
    busy = false;
    return !closing;
  }

  /** Cuts a login that takes too long, and attends to the running statement. Never waits. */
  void watch() {
    if (!loggedIn && nowNanos() - openedNanos > LOGIN_TIME.toNanos()) {
      abort();
    }
    running.ifPresent(NativeQuery::watch);
  }

  /** Ends the connection now, or after the statement that runs. */
  synchronized void closeWhenIdle() {
    closing = true;
    if (!busy) {
      abort();
    }
  }

  void cancelForShutdown() {
    running.ifPresent(query -> query.cancel("the server is stopping"));
  }

  void abort() {
    connection.abort();
  }

  @Override
  public void close() {
    connection.close();
    allocator.close();
  }
}
