package io.coppice.keeper.raft;

import io.coppice.keeper.store.Entry;
import io.coppice.keeper.store.Membership;
import java.util.Collections;
import java.util.List;

/**
 * Replaces one of three or five voters: add a learner, remove the old member, promote the learner.
 * The leader takes one step each time it is asked, so an interrupted replacement can be continued.
 *
 * <p>Two faults of MicroRaft 0.9 can each elect a leader without all committed entries. The order
 * avoids a leader that removes itself, and {@link MajorityGate} makes four voters safe.
 */
public record Replacement(int oldMember, int newMember, String address) {
  /** How far a replacement is. */
  public enum Stage {
    DONE,
    UNDER_WAY,
    NOT_THE_LEADER,
    REFUSED
  }

  /** A stage, and what is being waited for or why it was refused. */
  public record Progress(Stage stage, String detail) {}

  Progress step(int leader, Consensus consensus, List<Integer> synced) {
    Membership members = consensus.members();
    List<Integer> voters = members.voters();
    boolean removed = !members.ids().contains(oldMember);
    boolean complete = voters.size() % 2 == 1;
    if (consensus.isChangingMembers()) {
      return underWay("waiting for a change of the members to be committed");
    } else if (removed && voters.contains(newMember) && complete) {
      return new Progress(Stage.DONE, "the voters are " + voters);
    } else if (voters.size() == 1) {
      return refused(
          "a keeper that runs alone has no ensemble in which it could be replaced; restore"
              + " its directory from a copy instead");
    } else if (complete ? !voters.contains(oldMember) : !removed) {
      return refused(
          complete
              ? "member " + oldMember + " is not among the voters " + voters
              : "another replacement is unfinished, and the voters are "
                  + voters
                  + "; repeat its command to finish it");
    } else if (newMember <= Math.max(oldMember, Collections.max(voters))) {
      return refused(
          "the new member needs an id above all earlier ones, and the voters are " + voters);
    }
    for (Membership.Member member : members.members()) {
      if (!member.voter() && (member.id() != newMember || !member.address().equals(address))) {
        if (member.id() >= newMember) {
          return refused(
              "member "
                  + member.id()
                  + " was added at "
                  + member.address()
                  + "; use that, or a higher id");
        }
        return change(consensus, Entry.Kind.REMOVE, member.id(), "removing the unfinished member ");
      }
    }
    List<Integer> staying = voters.stream().filter(id -> id != oldMember && id != leader).toList();
    List<Integer> up = staying.stream().filter(synced::contains).toList();
    int needed = (voters.size() - 1) / 2 + (leader == oldMember ? 1 : 0);
    if (!members.ids().contains(newMember)) {
      return change(consensus, Entry.Kind.ADD_LEARNER, newMember, "adding member ");
    } else if (!synced.contains(newMember)) {
      return underWay("waiting for member " + newMember + " at " + address + " to catch up");
    } else if (removed) {
      return change(consensus, Entry.Kind.PROMOTE, newMember, "promoting member ");
    } else if (up.size() < needed) {
      return underWay("waiting until " + needed + " of the members " + staying + " are up");
    } else if (leader == oldMember) {
      consensus.transferLeadership(up.get(0));
      return underWay("moving the leadership to member " + up.get(0));
    }
    return change(consensus, Entry.Kind.REMOVE, oldMember, "removing member ");
  }

  private Progress change(Consensus consensus, Entry.Kind kind, int member, String doing) {
    consensus.change(kind, member, member == newMember ? address : "");
    return underWay(doing + member);
  }

  private static Progress underWay(String detail) {
    return new Progress(Stage.UNDER_WAY, detail);
  }

  private static Progress refused(String detail) {
    return new Progress(Stage.REFUSED, detail);
  }
}
