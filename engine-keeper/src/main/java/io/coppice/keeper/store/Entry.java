package io.coppice.keeper.store;

import io.coppice.keeper.state.Command;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.state.Transaction;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;

/**
 * One entry of the Raft log: a command with the leader's stamp, or a change of the members.
 *
 * <pre>
 * int64 index, int32 term, bool changes members
 * command: int64 zxid, int64 time, bool full, int8 digest version, int64 digest, buffer command
 * change:  int32 member, int8 kind, membership
 * </pre>
 *
 * <p>The changelog drops the command's bytes of older entries from memory and reads them again when
 * asked. Confined to the replica's thread.
 */
public final class Entry {
  /**
   * What the leader adds to a command.
   *
   * @param full whether the leader's tree had reached its memory limit
   * @param digest of the tree after the command
   */
  public record Stamp(long zxid, long timeMillis, boolean full, int digestVersion, long digest) {
    /** Applies the command that carries this stamp. */
    public Outcome apply(Tree before, byte[] command) {
      return Transaction.apply(before, Command.decode(command), zxid, timeMillis, full);
    }
  }

  /** A change of one member, and the members after it. */
  public record Change(int member, Kind kind, Membership after) {}

  /** The stored number of a kind is its position here. */
  public enum Kind {
    ADD_LEARNER,
    PROMOTE,
    REMOVE
  }

  private final long index;
  private final int term;
  private final Stamp stamp;
  private final Change change;
  private final int sizeBytes;

  byte[] command;
  long segment;
  long frameOffset;

  public Entry(long index, int term, Stamp stamp, byte[] command) {
    this(index, term, stamp, command, null);
  }

  public Entry(long index, int term, Change change) {
    this(index, term, null, new byte[0], change);
  }

  private Entry(long index, int term, Stamp stamp, byte[] command, Change change) {
    this.index = index;
    this.term = term;
    this.stamp = stamp;
    this.command = command;
    this.change = change;
    sizeBytes = command.length + 64;
  }

  public static Entry read(PacketReader in) {
    long index = in.int64();
    int term = in.int32();
    if (!in.bool()) {
      return new Entry(
          index,
          term,
          new Stamp(in.int64(), in.int64(), in.bool(), in.int8(), in.int64()),
          in.buffer());
    }
    int member = in.int32();
    int kind = in.int8();
    if (kind < 0 || kind >= Kind.values().length) {
      throw new MalformedPacketException("unknown kind of membership change " + kind);
    }
    return new Entry(index, term, new Change(member, Kind.values()[kind], Membership.read(in)));
  }

  /** Writes it with its command, which {@link Changelog#command} gives. */
  public void write(PacketWriter out, byte[] commandBytes) {
    out.int64(index).int32(term).bool(change != null);
    if (change != null) {
      change.after().write(out.int32(change.member()).int8(change.kind().ordinal()));
    } else {
      out.int64(stamp.zxid()).int64(stamp.timeMillis()).bool(stamp.full());
      out.int8(stamp.digestVersion()).int64(stamp.digest()).buffer(commandBytes);
    }
  }

  public long index() {
    return index;
  }

  public int term() {
    return term;
  }

  /** Null for a change of the members. */
  public Stamp stamp() {
    return stamp;
  }

  /** Null for a command. */
  public Change change() {
    return change;
  }

  /** The command of an entry that was just read or made; null once the changelog has dropped it. */
  public byte[] commandInMemory() {
    return command;
  }

  /** About how large it is when written. */
  public int sizeBytes() {
    return sizeBytes;
  }
}
