package io.coppice.keeper.store;

import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The members of an ensemble, sorted by id.
 *
 * @param index of the log entry that made them the members; 0 for those that it started with
 */
public record Membership(long index, List<Member> members) {
  /** Stands for the members that the ensemble started with, which each member knows itself. */
  public static final Membership INITIAL = new Membership(0, List.of());

  /** A member. Only one that was added later has its address here; the others' is empty. */
  public record Member(int id, String address, boolean voter) {}

  public Membership {
    members = members.stream().sorted(Comparator.comparingInt(Member::id)).toList();
  }

  public static Membership read(PacketReader in) {
    long index = in.int64();
    List<Member> members = new ArrayList<>();
    for (int left = in.count(); left > 0; left--) {
      members.add(new Member(in.int32(), in.string(), in.bool()));
    }
    return new Membership(index, members);
  }

  public void write(PacketWriter out) {
    out.int64(index).int32(members.size());
    members.forEach(member -> out.int32(member.id()).string(member.address()).bool(member.voter()));
  }

  public List<Integer> ids() {
    return members.stream().map(Member::id).toList();
  }

  public List<Integer> voters() {
    return members.stream().filter(Member::voter).map(Member::id).toList();
  }
}
