package io.coppice.keeper.raft;

import io.coppice.keeper.state.Command;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshots;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import io.microraft.model.message.RaftMessage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * What members send each other. The bytes are a type byte and then the fields in the order in which
 * this file and {@link RaftCodec} write them. The peer handshake carries the version of the format.
 */
sealed interface Message {
  /** What a member gets while it fetches a snapshot. */
  sealed interface Transfer extends Message {
    Snapshots.Key key();
  }

  /** One of MicroRaft's messages, and the sender's last log index. */
  record Raft(RaftMessage message, long senderLastIndex) implements Message {}

  /** Commands for the leader to append. */
  record Forward(List<byte[]> commands) implements Message {
    byte[] encode() {
      PacketWriter out = new PacketWriter().int8(20).int32(commands.size());
      commands.forEach(out::buffer);
      return out.toByteArray();
    }
  }

  /** Tells the leader which sessions were heard from. */
  record Touch(Collection<Long> sessions) implements Message {
    byte[] encode() {
      PacketWriter out = new PacketWriter().int8(21).int32(sessions.size());
      sessions.forEach(out::int64);
      return out.toByteArray();
    }
  }

  /** Tells the leader that an entry was refused, and which digest the sender computed. */
  record Dispute(int term, long index, long digest) implements Message {
    byte[] encode() {
      return new PacketWriter().int8(22).int32(term).int64(index).int64(digest).toByteArray();
    }
  }

  /**
   * Asks for a snapshot file from an offset on.
   *
   * @param ownZnodes the size of a tree for which the sender takes an {@link Offer}, or 0. ba281d02
   *     neither writes nor reads this field, so it never gets the messages that it does not know
   */
  record Fetch(Snapshots.Key key, long offset, int ownZnodes) implements Message {
    byte[] encode() {
      return begin(23, key).int64(offset).int32(ownZnodes).toByteArray();
    }
  }

  /** Answers {@link Fetch}: the sender can send only what differs, by {@link TreeSync}. */
  record Offer(Snapshots.Key key, Membership membership) implements Transfer {
    byte[] encode() {
      PacketWriter out = begin(27, key);
      membership.write(out);
      return out.toByteArray();
    }
  }

  /** A numbered request of {@link TreeSync}. */
  record Question(Snapshots.Key key, long number, byte[] bytes) implements Message {
    byte[] encode() {
      return begin(28, key).int64(number).buffer(bytes).toByteArray();
    }
  }

  /** Answers the {@link Question} with this number. */
  record Answer(Snapshots.Key key, long number, byte[] bytes) implements Transfer {
    byte[] encode() {
      return begin(29, key).int64(number).buffer(bytes).toByteArray();
    }
  }

  /** Answers {@link Fetch}. No bytes mean the end of the file. */
  record Piece(Snapshots.Key key, long offset, byte[] bytes) implements Transfer {
    byte[] encode() {
      return begin(24, key).int64(offset).buffer(bytes).toByteArray();
    }
  }

  /** Asks the leader which snapshot is its newest. */
  record AskLatest() implements Message {
    byte[] encode() {
      return new byte[] {25};
    }
  }

  /** Answers {@link AskLatest}; the index 0 stands for the initial tree. */
  record Latest(Snapshots.Key key) implements Message {
    byte[] encode() {
      return begin(26, key).toByteArray();
    }
  }

  /** Reads a message, or throws {@link MalformedPacketException}. */
  static Message decode(int sender, byte[] bytes) {
    PacketReader in = new PacketReader(bytes);
    int type = in.int8();
    return switch (type) {
      case 20 -> new Forward(list(in, () -> checked(in.buffer())));
      case 21 -> new Touch(list(in, in::int64));
      case 22 -> new Dispute(in.int32(), in.int64(), in.int64());
      case 23 -> new Fetch(key(in), in.int64(), in.hasMore() ? in.int32() : 0);
      case 24 -> new Piece(key(in), in.int64(), in.buffer());
      case 25 -> new AskLatest();
      case 26 -> new Latest(key(in));
      case 27 -> new Offer(key(in), Membership.read(in));
      case 28 -> new Question(key(in), in.int64(), in.buffer());
      case 29 -> new Answer(key(in), in.int64(), in.buffer());
      default -> new Raft(RaftCodec.read(type, Endpoint.of(sender), in), in.int64());
    };
  }

  private static PacketWriter begin(int type, Snapshots.Key key) {
    return new PacketWriter().int8(type).int64(key.index()).int32(key.term());
  }

  private static Snapshots.Key key(PacketReader in) {
    return new Snapshots.Key(in.int64(), in.int32());
  }

  /** A command that can be decoded. One that cannot must never reach a log. */
  static byte[] checked(byte[] command) {
    Objects.requireNonNull(Command.decode(command));
    return command;
  }

  private static <T> List<T> list(PacketReader in, Supplier<T> item) {
    List<T> items = new ArrayList<>();
    for (int left = in.count(); left > 0; left--) {
      items.add(item.get());
    }
    return items;
  }
}
