package io.coppice.keeper.state;

import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import io.coppice.keeper.wire.RefusedException;
import java.util.ArrayList;
import java.util.List;

/**
 * What a log entry asks of the state machine. Its bytes are a type byte and then the record's
 * components in order, in the encoding of {@link PacketWriter}.
 */
public sealed interface Command {
  byte[] encode();

  /** What it is, for messages. Data and passwords are left out. */
  String describe();

  /** Whether applying it to this tree would do nothing and answer nobody, as for a duplicate. */
  boolean isRedundant(Tree tree);

  /** Reads what {@link #encode} wrote. */
  static Command decode(byte[] bytes) {
    PacketReader in = new PacketReader(bytes);
    int type = in.int8();
    return switch (type) {
      case 0 -> new NewTerm();
      case 1 -> new Connect(in.int64(), in.int64(), in.bool(), in.int32(), in.buffer());
      case 2 ->
          new Request(in.int64(), in.int64(), in.int64(), identities(in), in.int32(), in.rest());
      case 3 -> new Expire(in.int64());
      case 4 -> new Reap(in.string());
      default -> throw new MalformedPacketException("unknown command type " + type);
    };
  }

  private static List<Identity> identities(PacketReader in) {
    List<Identity> identities = new ArrayList<>(2);
    for (int left = in.count(); left > 0; left--) {
      identities.add(Identity.read(in));
    }
    return identities;
  }

  /** A leader's first entry. */
  record NewTerm() implements Command {
    @Override
    public byte[] encode() {
      return new byte[] {0};
    }

    @Override
    public String describe() {
      return "a new leader's first entry";
    }

    @Override
    public boolean isRedundant(Tree tree) {
      return true;
    }
  }

  /** Opens a session, or moves one to a new connection. */
  record Connect(long session, long connection, boolean resume, int timeoutMillis, byte[] password)
      implements Command {
    @Override
    public byte[] encode() {
      return new PacketWriter()
          .int8(1)
          .int64(session)
          .int64(connection)
          .bool(resume)
          .int32(timeoutMillis)
          .buffer(password)
          .toByteArray();
    }

    @Override
    public String describe() {
      return (resume ? "resuming" : "opening") + " session 0x" + Session.nameOf(session);
    }

    @Override
    public boolean isRedundant(Tree tree) {
      Session known = tree.session(session);
      return known != null && (!resume || known.connection() == connection);
    }
  }

  /**
   * A client's request.
   *
   * @param number counts the logged requests of one epoch of the session, from 0
   * @param identities of the client when it sent the request
   * @param body the request as the client sent it, without its header
   */
  record Request(
      long session, long epoch, long number, List<Identity> identities, int opCode, byte[] body)
      implements Command {
    @Override
    public byte[] encode() {
      PacketWriter out = new PacketWriter().int8(2).int64(session).int64(epoch).int64(number);
      out.int32(identities.size());
      identities.forEach(identity -> identity.write(out));
      return out.int32(opCode).raw(body).toByteArray();
    }

    @Override
    public String describe() {
      return OpCode.loggedName(opCode).orElse("request " + opCode)
          + paths()
          + " of session 0x"
          + Session.nameOf(session);
    }

    private String paths() {
      PacketReader in = new PacketReader(body);
      try {
        return opCode != OpCode.MULTI
            ? " " + in.string()
            : " " + Operation.readMulti(in).stream().map(Operation::path).limit(20).toList();
      } catch (MalformedPacketException | RefusedException e) {
        return "";
      }
    }

    @Override
    public boolean isRedundant(Tree tree) {
      Session known = tree.session(session);
      return known == null || known.epoch() != epoch || known.nextRequest() != number;
    }
  }

  /** The leader's decision that a session has timed out. */
  record Expire(long session) implements Command {
    @Override
    public byte[] encode() {
      return new PacketWriter().int8(3).int64(session).toByteArray();
    }

    @Override
    public String describe() {
      return "the expiry of session 0x" + Session.nameOf(session);
    }

    @Override
    public boolean isRedundant(Tree tree) {
      return tree.session(session) == null;
    }
  }

  /** Deletes an empty container or a znode whose time to live has passed, if it still is one. */
  record Reap(String path) implements Command {
    @Override
    public byte[] encode() {
      return new PacketWriter().int8(4).string(path).toByteArray();
    }

    @Override
    public String describe() {
      return "the expiry of " + path;
    }

    @Override
    public boolean isRedundant(Tree tree) {
      return tree.find(path) == null;
    }
  }
}
