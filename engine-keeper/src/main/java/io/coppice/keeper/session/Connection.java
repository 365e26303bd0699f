package io.coppice.keeper.session;

import io.coppice.keeper.raft.Member;
import io.coppice.keeper.state.AccessList;
import io.coppice.keeper.state.Command;
import io.coppice.keeper.state.Identity;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import io.coppice.keeper.wire.RefusedException;
import io.coppice.keeper.wire.Status;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * One client's connection. Its requests are answered in order: a read waits for the writes before
 * it, and runs before the next write is committed. Confined to the clients' thread.
 */
public final class Connection {
  private static final System.Logger LOG = System.getLogger(Connection.class.getName());
  private static final int ERROR_RESULT_BYTES = 13;
  private static final int EVENT_XID = -1;
  private static final int CONNECTED = 3;
  private static final int PASSWORD_BYTES = 16;
  private static final int MAX_WAITING = 2000;
  private static final int MAX_WAITING_READS = 32;
  private static final int MAX_WAITING_BYTES = 2 << 20;
  private static final int MAX_IDENTITIES = 32;
  private static final int MAX_CREDENTIAL_BYTES = 1024;
  private static final long HANDSHAKE_MILLIS = 10_000;
  private static final long RESEND_MILLIS = 1000;
  private static final long LEADERLESS_MILLIS = 3000;

  /**
   * A request that has not been answered.
   *
   * @param bytes the command if it goes through the log; the answer's body if the status is known;
   *     else the request's body
   * @param known its status if that is known without running it, else null
   */
  private record Waiting(
      int xid,
      int opCode,
      byte[] bytes,
      boolean logged,
      List<Identity> identities,
      Status known,
      long sinceNanos) {}

  private final Clients clients;
  private final Member replica;
  private final Link link;
  private final long id;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private List<Identity> identities;
  private Command.Connect connect;
  private boolean readOnlyFlag;
  private boolean maybeClickHouse;
  private boolean loggedFull;
  private long seenZxid;

  /** 0 until the session is open on this connection. */
  private long epoch;

  private long nextRequest;
  private int waitingReads;
  private long waitingBytes;
  private long progressMillis;
  private boolean closing;
  private boolean closed;

  Connection(Clients clients, Link link, long id, String address) {
    this.clients = clients;
    this.link = link;
    this.id = id;
    replica = clients.replica();
    identities = List.of(new Identity("ip", address));
    progressMillis = clients.host.nowMillis();
  }

  long id() {
    return id;
  }

  /** The id of its session; 0 before the handshake. */
  public long session() {
    return connect == null ? 0 : connect.session();
  }

  public String address() {
    return identities.get(0).id();
  }

  public int waitingCount() {
    return waiting.size();
  }

  /** Whether it takes another packet now. If not, {@link Link#resume} says when to ask again. */
  public boolean isReady() {
    return !closing
        && (connect == null || epoch != 0)
        && waiting.size() < MAX_WAITING
        && waitingReads < MAX_WAITING_READS
        && waitingBytes < MAX_WAITING_BYTES
        && !link.isCongested()
        && (waiting.isEmpty() || clients.hasRoom());
  }

  /** Handles a packet, given without its length. A malformed header closes the connection. */
  public void receive(byte[] packet) {
    PacketReader in = new PacketReader(packet);
    try {
      if (!admit()) {
        return;
      } else if (connect == null) {
        handshake(in);
      } else {
        request(in.int32(), in.int32(), in);
      }
    } catch (MalformedPacketException e) {
      close();
    }
  }

  /** Refuses a request that is too large to be read. The session goes on. */
  public void refuseOversized(int xid, int opCode) {
    if (epoch == 0) {
      close();
    } else if (admit()) {
      enqueue(xid, opCode, new byte[0], false, Status.BAD_ARGUMENTS);
    }
  }

  /**
   * Refuses a multi that is too large, with a result for each operation. ClickHouse reports a
   * failed multi without such results as a bug of its own.
   *
   * @param failed the index of the operation at which the request became too large
   */
  public void refuseOversizedMulti(int xid, int operationCount, int failed) {
    if (epoch == 0 || operationCount > clients.limits.responseBytes() / ERROR_RESULT_BYTES) {
      refuseOversized(xid, OpCode.MULTI);
    } else if (admit()) {
      PacketWriter out = new PacketWriter();
      Status.BAD_ARGUMENTS.writeFailedMulti(out, operationCount, failed);
      out.int32(OpCode.ERROR).bool(true).int32(-1);
      enqueue(xid, OpCode.MULTI, out.toByteArray(), false, Status.OK);
    }
  }

  /** Notes that the client has asked for ClickHouse Keeper's features, as ClickHouse does first. */
  void askedForFeatures() {
    maybeClickHouse = true;
  }

  /**
   * The code by which this client is told a status. ClickHouse crashes on a code that it does not
   * know. No release knows QUOTA_EXCEEDED, and only recent ones know ClickHouse Keeper's -10.
   */
  int code(Status status) {
    if (status != Status.QUOTA_EXCEEDED) {
      return status.code();
    }
    if (!loggedFull) {
      loggedFull = true;
      LOG.log(
          System.Logger.Level.WARNING,
          "refusing requests of "
              + address()
              + ": the tree has reached max_memory_usage_soft_limit, or the watches their limit");
    }
    return (maybeClickHouse ? Status.BAD_ARGUMENTS : status).code();
  }

  private boolean admit() {
    clients.receivedCount++;
    if (!replica.isTrusted()) {
      close();
    }
    return !closing;
  }

  private void handshake(PacketReader in) {
    int protocol = in.int32();
    seenZxid = in.int64();
    int timeoutMillis =
        Math.max(
            clients.limits.leastTimeoutMillis(),
            Math.min(clients.limits.mostTimeoutMillis(), in.int32()));
    long session = in.int64();
    byte[] password = in.buffer();
    readOnlyFlag = in.hasMore();
    maybeClickHouse = !readOnlyFlag; // the releases that ask for no features send no such flag
    if (protocol != 0 || password.length > MAX_CREDENTIAL_BYTES) {
      throw new MalformedPacketException("unsupported handshake");
    }
    boolean resume = session != 0;
    if (!resume) {
      session = clients.host.random().nextLong() >>> 1 | 1;
      password = new byte[PASSWORD_BYTES];
      clients.host.random().nextBytes(password);
    }
    connect = new Command.Connect(session, id, resume, timeoutMillis, password);
    resend();
  }

  /** The handshake has been committed, so this member has all that the client has seen anywhere. */
  void connected(Outcome outcome) {
    boolean accepted = outcome.status() == Status.OK;
    if (epoch != 0 || accepted && seenZxid > outcome.tree().zxid()) {
      close(); // the client has seen another ensemble's history
      return;
    }
    PacketWriter out = new PacketWriter().int32(0).int32(accepted ? connect.timeoutMillis() : 0);
    out.int64(accepted ? session() : 0)
        .buffer(accepted ? connect.password() : new byte[PASSWORD_BYTES]);
    send(readOnlyFlag ? out.bool(false) : out);
    if (accepted) {
      epoch = outcome.tree().zxid();
      replica.touch(session());
      link.resume();
    } else {
      close();
    }
  }

  private void request(int xid, int opCode, PacketReader in) {
    replica.touch(session());
    if (opCode == OpCode.PING) {
      send(header(xid, Status.OK));
    } else if (opCode == OpCode.AUTH) {
      Status status = authenticate(in);
      closing = status != Status.OK;
      enqueue(xid, opCode, new byte[0], false, status);
    } else if (OpCode.loggedName(opCode).isPresent()) {
      byte[] command =
          new Command.Request(session(), epoch, nextRequest++, identities, opCode, in.rest())
              .encode();
      closing = opCode == OpCode.CLOSE_SESSION;
      enqueue(xid, opCode, command, true, null);
      replica.submit(command);
    } else {
      enqueue(xid, opCode, in.rest(), false, null);
    }
  }

  private Status authenticate(PacketReader in) {
    in.skip(4);
    String scheme = in.string();
    byte[] credentials = in.buffer();
    if (!scheme.equals("digest") || credentials.length > MAX_CREDENTIAL_BYTES) {
      return scheme.equals("ip") ? Status.OK : Status.AUTH_FAILED;
    }
    Identity identity = Identity.ofDigest(credentials);
    Set<Identity> more = new LinkedHashSet<>(identities);
    clients
        .limits
        .superIdentity()
        .filter(identity::equals)
        .ifPresent(any -> more.add(Identity.SUPER));
    more.add(identity);
    if (more.size() > MAX_IDENTITIES) {
      return Status.AUTH_FAILED;
    }
    identities = List.copyOf(more);
    return Status.OK;
  }

  private void enqueue(int xid, int opCode, byte[] bytes, boolean logged, Status known) {
    Waiting request =
        new Waiting(
            xid, opCode, bytes, logged, identities, known, clients.host.time().monotonicNanos());
    if (waiting.isEmpty()) {
      progressMillis = request.sinceNanos() / 1_000_000;
    }
    waiting.add(request);
    account(request, 1);
    answerLocalRequests();
  }

  private void account(Waiting request, int sign) {
    waitingReads += request.logged() ? 0 : sign;
    waitingBytes += (long) sign * request.bytes().length;
    clients.waitingBytes += (long) sign * request.bytes().length;
  }

  private Waiting dequeue() {
    Waiting request = waiting.remove();
    account(request, -1);
    long nowNanos = clients.host.time().monotonicNanos();
    progressMillis = nowNanos / 1_000_000;
    clients.answered(nowNanos - request.sinceNanos());
    return request;
  }

  private void answerLocalRequests() {
    while (!waiting.isEmpty() && !waiting.element().logged()) {
      Waiting request = dequeue();
      Status status = request.known();
      PacketWriter out = header(request.xid(), Status.OK);
      try {
        if (status == null) {
          new LocalRequest(
                  replica.tree(),
                  clients.watches,
                  this,
                  request.identities(),
                  new PacketReader(request.bytes()),
                  out,
                  clients.limits.responseBytes())
              .answer(request.opCode());
          status = Status.OK;
        } else {
          out.raw(request.bytes());
        }
      } catch (RefusedException e) {
        status = e.status();
      } catch (MalformedPacketException e) {
        status = Status.MARSHALLING_ERROR;
      }
      send(status == Status.OK ? out : header(request.xid(), status));
      boolean lostWatches =
          status != Status.OK
              && (request.opCode() == OpCode.SET_WATCHES
                  || request.opCode() == OpCode.SET_WATCHES_WITH_PERSISTENT);
      if (status == Status.AUTH_FAILED || lostWatches) {
        close(); // clients ignore the status of setWatches, and would wait for events in vain
      }
    }
  }

  /** The oldest waiting write has been committed. */
  void committed(Outcome outcome) {
    Waiting request = dequeue();
    PacketWriter out = header(request.xid(), outcome.status());
    int bodyAt = out.sizeBytes();
    out.raw(outcome.response());
    if (request.opCode() == OpCode.MULTI) {
      adaptErrors(ByteBuffer.wrap(outcome.response()), out, bodyAt);
    }
    send(out);
    answerLocalRequests();
    link.resume();
  }

  /** Puts this client's {@link #code} into the results of a multi that has failed. */
  private void adaptErrors(ByteBuffer results, PacketWriter out, int bodyAt) {
    for (int at = 0;
        at + ERROR_RESULT_BYTES <= results.limit() && results.getInt(at) == OpCode.ERROR;
        at += ERROR_RESULT_BYTES) {
      if (results.getInt(at + 5) == Status.QUOTA_EXCEEDED.code()) {
        int code = code(Status.QUOTA_EXCEEDED);
        out.setInt32(bodyAt + at + 5, code);
        out.setInt32(bodyAt + at + 9, code);
      }
    }
  }

  void tell(Outcome.Event event, long zxid) {
    if (event.acl().allows(AccessList.READ, identities)) {
      PacketWriter out = new PacketWriter().int32(EVENT_XID).int64(zxid).int32(0);
      send(out.int32(event.type().ordinal() + 1).int32(CONNECTED).string(event.path()));
    }
  }

  private PacketWriter header(int xid, Status status) {
    return new PacketWriter().int32(xid).int64(replica.tree().zxid()).int32(code(status));
  }

  private void send(PacketWriter packet) {
    clients.sentCount++;
    link.send(packet);
  }

  /**
   * Submits again what is not committed. The session's request numbers keep it from running twice.
   */
  void resend() {
    progressMillis = clients.host.nowMillis();
    if (connect != null && epoch == 0) {
      replica.submit(connect.encode());
    }
    waiting.stream().filter(Waiting::logged).forEach(request -> replica.submit(request.bytes()));
  }

  /** Without a leader the session may expire unnoticed, so its client is sent to another member. */
  void tick(long nowMillis, long leaderlessMillis, boolean newLeader) {
    long idleMillis = nowMillis - progressMillis;
    if (connect == null
        ? idleMillis > HANDSHAKE_MILLIS
        : leaderlessMillis > Math.min(LEADERLESS_MILLIS, connect.timeoutMillis() / 3)) {
      close();
    } else if (connect != null && (epoch == 0 || !waiting.isEmpty())) {
      replica.touch(session()); // its pings may be stuck behind requests that are not being read
      if (newLeader || idleMillis >= RESEND_MILLIS) {
        resend();
      }
    }
  }

  /** Closes the connection. Its session lives on until it is resumed or expires. */
  public void close() {
    if (!closed) {
      closed = true;
      closing = true;
      waiting.forEach(request -> account(request, -1));
      waiting.clear();
      clients.forget(this);
      link.close();
    }
  }
}
