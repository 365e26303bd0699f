package io.coppice.keeper;

import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.keeper.session.Connection;
import io.coppice.keeper.session.Link;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import io.coppice.keeper.wire.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A client of a {@link Simulation}. It pipelines writes and watched reads, and moves between
 * members.
 */
final class SimClient {
  private static final int TIMEOUT_MILLIS = 6000;
  private static final int SET_WATCHES_XID = -8;

  /** A request; {@code write} is null for a read. */
  private record Sent(int xid, SimChecks.Write write) {}

  private final Simulation world;
  private final SimChecks checks;
  private final Random random;
  private final String name;
  private final Deque<Sent> sent = new ArrayDeque<>();
  private Wire wire;
  private boolean connected;
  private long session;
  private byte[] password = new byte[16];
  private long seenZxid;
  private long heardMillis;
  private int xid;

  /** The version of the register when a watch was set that has not fired; -1 without one. */
  private int watchedVersion = -1;

  long acknowledgedCount;

  SimClient(Simulation world, String name) {
    this.world = world;
    this.name = name;
    checks = world.checks;
    random = world.random;
  }

  void step() {
    world.after(20 + random.nextInt(300), this::step);
    if (wire != null
        && (!wire.server.isAlive()
            || world.nowMillis() - heardMillis > 4000
            || world.faulty && random.nextInt(60) == 0)) {
      if (random.nextBoolean()) {
        wire.server.clientThread.run(wire.connection::close);
      }
      wire = null;
      if (world.faulty && random.nextInt(5) == 0) {
        forgetSession();
      }
    }
    if (wire == null) {
      connect();
    } else if (connected && world.writing) {
      for (int left = 1 + random.nextInt(4); left > 0 && sent.size() < 50; left--) {
        request();
      }
    } else if (connected) {
      wire.toServer(Requests.packet(-2, OpCode.PING, new PacketWriter()));
    }
  }

  private void forgetSession() {
    session = 0;
    watchedVersion = -1;
  }

  private void connect() {
    SimMember member = world.anyMember();
    if (member.process != null) {
      sent.clear();
      connected = false;
      heardMillis = world.nowMillis();
      wire = new Wire(member.process);
      wire.toServer(Requests.handshake(seenZxid, TIMEOUT_MILLIS, session, password));
    }
  }

  private void request() {
    if (world.onlyReading || random.nextInt(3) == 0) {
      sent.add(new Sent(++xid, null));
      wire.toServer(Requests.packet(xid, OpCode.GET_DATA, Requests.read(SimChecks.REGISTER, true)));
      return;
    }
    String unique = name + "-" + ++xid + "x".repeat(random.nextInt(10) == 0 ? 600 : 0);
    String path = "/n" + random.nextInt(6);
    List<Op> ops =
        switch (random.nextInt(8)) {
          case 0 -> List.of(Op.create(SimChecks.REGISTER, unique));
          case 1 -> List.of(Op.create(path, unique));
          case 2 -> List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, path, unique));
          case 3 ->
              List.of(Op.set(SimChecks.REGISTER, unique), Op.delete(path, random.nextInt(2) - 1));
          case 4 -> List.of(Op.create(Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL, path + "/e-", unique));
          case 5 ->
              List.of(Op.create(Op.Kind.CREATE_SEQUENTIAL, "/s-", unique), Op.set(path, unique));
          default -> List.of(Op.set(SimChecks.REGISTER, unique));
        };
    PacketWriter body = new PacketWriter();
    ops.forEach(op -> encode(body, op));
    sent.add(new Sent(xid, checks.sent(ops, Requests.end(body).toByteArray())));
    wire.toServer(Requests.packet(xid, OpCode.MULTI, body));
  }

  private static void encode(PacketWriter multi, Op op) {
    switch (op.kind()) {
      case SET ->
          Requests.add(multi, OpCode.SET_DATA, Requests.set(op.path(), op.data(), op.version()));
      case DELETE ->
          Requests.add(multi, OpCode.DELETE, Requests.versioned(op.path(), op.version()));
      default ->
          Requests.add(
              multi,
              OpCode.CREATE,
              Requests.create(
                  op.path(),
                  op.data(),
                  (op.kind().sequential() ? 2 : 0)
                      + (op.kind().name().contains("EPHEMERAL") ? 1 : 0)));
    }
  }

  private void receive(PacketReader in) {
    heardMillis = world.nowMillis();
    if (!connected) {
      handshake(in);
      return;
    }
    int answered = in.int32();
    long zxid = in.int64();
    int status = in.int32();
    if (answered == -1) {
      world.count("watch events");
      watchedVersion = -1;
    } else if (answered > 0) {
      Sent request = sent.remove();
      checks.require(request.xid() == answered, "answers are out of order");
      checks.require(zxid >= seenZxid, "a client has gone back in time");
      seenZxid = zxid;
      if (request.write() != null) {
        checks.acknowledged(request.write(), zxid, result(request.write().ops, in));
        acknowledgedCount++;
      } else {
        int version = status == 0 ? version(in) : -1;
        checks.read(zxid, version);
        world.count("reads");
        checks.require(
            watchedVersion < 0 || watchedVersion == version,
            "a change was read before its watch fired");
        watchedVersion = version;
      }
    }
  }

  private static int version(PacketReader in) {
    in.skip(in.int32() + 32);
    return in.int32();
  }

  private void handshake(PacketReader in) {
    in.skip(4);
    if (in.int32() == 0) {
      forgetSession();
      return;
    }
    if (session != 0) {
      world.count("resumed sessions");
    }
    session = in.int64();
    password = in.buffer();
    connected = true;
    if (watchedVersion >= 0) {
      wire.toServer(
          Requests.packet(
              SET_WATCHES_XID,
              OpCode.SET_WATCHES,
              new PacketWriter()
                  .int64(seenZxid)
                  .int32(1)
                  .string(SimChecks.REGISTER)
                  .int32(0)
                  .int32(0)));
    }
  }

  private static MultiResult result(List<Op> ops, PacketReader in) {
    List<String> paths = new ArrayList<>();
    for (Op op : ops) {
      int type = in.int32();
      in.skip(5);
      int error = type == OpCode.ERROR ? in.int32() : 0;
      if (error != 0) {
        Status status =
            Stream.of(Status.values())
                .filter(each -> each.code() == error)
                .findFirst()
                .orElseThrow();
        return new MultiResult.Refused(paths.size(), MultiResult.Reason.valueOf(status.name()));
      }
      paths.add(type == OpCode.CREATE ? in.string() : op.path());
      in.skip(type == OpCode.SET_DATA ? 68 : 0);
    }
    return new MultiResult.Committed(paths);
  }

  /** A TCP connection: in order, and with a delay. */
  private final class Wire implements Link {
    final SimMember.Incarnation server;
    final Connection connection;
    private final Deque<byte[]> unread = new ArrayDeque<>();

    Wire(SimMember.Incarnation server) {
      this.server = server;
      connection = server.clients.accept(this, "127.0.0.1");
    }

    void toServer(byte[] packet) {
      server.clientThread.schedule(
          1,
          () -> {
            unread.add(packet);
            read();
          });
    }

    private void read() {
      while (!unread.isEmpty() && connection.isReady()) {
        connection.receive(unread.remove());
      }
    }

    private void toClient(Runnable task) {
      world.after(
          1,
          () -> {
            if (wire == this) {
              task.run();
            }
          });
    }

    @Override
    public void send(PacketWriter packet) {
      byte[] bytes = packet.toByteArray();
      toClient(() -> receive(new PacketReader(bytes)));
    }

    @Override
    public boolean isCongested() {
      return false;
    }

    @Override
    public void resume() {
      if (!unread.isEmpty()) {
        server.clientThread.later(this::read);
      }
    }

    @Override
    public void close() {
      toClient(() -> wire = null);
    }
  }
}
