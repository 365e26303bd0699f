package io.coppice.keeper.raft;

import io.coppice.keeper.store.Entry;
import io.coppice.keeper.store.MemberFile;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshot;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.report.RaftGroupMembers;
import java.util.Collection;
import java.util.List;

/** Converts between the keeper's records and MicroRaft's. Stateless. */
final class RaftModels {
  static final RaftModelFactory FACTORY = new DefaultRaftModelFactory();
  static final String GROUP = "keeper";

  /** MicroRaft's snapshots have this as their only chunk; {@link SnapshotStore} moves the files. */
  static final String SNAPSHOT_HANDLE = "snapshot";

  private RaftModels() {}

  static Membership membership(
      long index, Collection<RaftEndpoint> members, Collection<RaftEndpoint> voters) {
    return new Membership(
        index,
        members.stream()
            .map(
                each ->
                    new Membership.Member(
                        Endpoint.idOf(each), ((Endpoint) each).address(), voters.contains(each)))
            .toList());
  }

  static Membership membership(RaftGroupMembersView view) {
    return membership(view.getLogIndex(), view.getMembers(), view.getVotingMembers());
  }

  static Membership membership(RaftGroupMembers members) {
    return membership(members.getLogIndex(), members.getMembers(), members.getVotingMembers());
  }

  private static List<RaftEndpoint> endpoints(Membership membership, boolean onlyVoters) {
    return membership.members().stream()
        .filter(member -> member.voter() || !onlyVoters)
        .<RaftEndpoint>map(member -> new Endpoint(member.id(), member.address()))
        .toList();
  }

  static RaftGroupMembersView view(Membership membership) {
    return FACTORY
        .createRaftGroupMembersViewBuilder()
        .setLogIndex(membership.index())
        .setMembers(endpoints(membership, false))
        .setVotingMembers(endpoints(membership, true))
        .build();
  }

  static Entry entry(LogEntry entry) {
    if (!(entry.getOperation() instanceof UpdateRaftGroupMembersOp change)) {
      return (Entry) entry.getOperation();
    }
    Entry.Kind kind =
        switch (change.getMode()) {
          case ADD_LEARNER -> Entry.Kind.ADD_LEARNER;
          case ADD_OR_PROMOTE_TO_FOLLOWER -> Entry.Kind.PROMOTE;
          case REMOVE_MEMBER -> Entry.Kind.REMOVE;
        };
    return new Entry(
        entry.getIndex(),
        entry.getTerm(),
        new Entry.Change(
            Endpoint.idOf(change.getEndpoint()),
            kind,
            membership(entry.getIndex(), change.getMembers(), change.getVotingMembers())));
  }

  static MembershipChangeMode mode(Entry.Kind kind) {
    return switch (kind) {
      case ADD_LEARNER -> MembershipChangeMode.ADD_LEARNER;
      case PROMOTE -> MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
      case REMOVE -> MembershipChangeMode.REMOVE_MEMBER;
    };
  }

  static LogEntry logEntry(Entry entry) {
    Entry.Change change = entry.change();
    Object operation =
        change == null
            ? entry
            : FACTORY
                .createUpdateRaftGroupMembersOpBuilder()
                .setEndpoint(Endpoint.of(change.member()))
                .setMode(mode(change.kind()))
                .setMembers(endpoints(change.after(), false))
                .setVotingMembers(endpoints(change.after(), true))
                .build();
    return FACTORY
        .createLogEntryBuilder()
        .setIndex(entry.index())
        .setTerm(entry.term())
        .setOperation(operation)
        .build();
  }

  static SnapshotChunk chunk(long index, int term, RaftGroupMembersView view) {
    return FACTORY
        .createSnapshotChunkBuilder()
        .setIndex(index)
        .setTerm(term)
        .setGroupMembersView(view)
        .setOperation(SNAPSHOT_HANDLE)
        .setSnapshotChunkIndex(0)
        .setSnapshotChunkCount(1)
        .build();
  }

  /** What MicroRaft starts from. It finds later promotions in the entries itself. */
  static RestoredRaftState restored(
      MemberFile member, Snapshot snapshot, List<Entry> entries, int term, int vote) {
    Membership initial = member.initialMembership();
    Membership members = snapshot.membership().index() == 0 ? initial : snapshot.membership();
    SnapshotEntry snapshotEntry =
        snapshot.index() == 0
            ? null
            : FACTORY
                .createSnapshotEntryBuilder()
                .setIndex(snapshot.index())
                .setTerm(snapshot.term())
                .setGroupMembersView(view(members))
                .setSnapshotChunks(List.of(chunk(snapshot.index(), snapshot.term(), view(members))))
                .build();
    return new RestoredRaftState(
        FACTORY
            .createRaftEndpointPersistentStateBuilder()
            .setLocalEndpoint(Endpoint.of(member.id()))
            .setVoting(members.voters().contains(member.id()))
            .build(),
        view(initial),
        FACTORY
            .createRaftTermPersistentStateBuilder()
            .setTerm(term)
            .setVotedFor(vote == 0 ? null : Endpoint.of(vote))
            .build(),
        snapshotEntry,
        entries.stream().map(RaftModels::logEntry).toList());
  }

  /** A request with only its first entries. */
  static AppendEntriesRequest shortened(AppendEntriesRequest request, int count) {
    return FACTORY
        .createAppendEntriesRequestBuilder()
        .setGroupId(GROUP)
        .setSender(request.getSender())
        .setTerm(request.getTerm())
        .setPreviousLogIndex(request.getPreviousLogIndex())
        .setPreviousLogTerm(request.getPreviousLogTerm())
        .setCommitIndex(request.getCommitIndex())
        .setFlowControlSequenceNumber(request.getFlowControlSequenceNumber())
        .setLogEntries(request.getLogEntries().subList(0, count))
        .build();
  }

  static RaftMessage failure(
      RaftEndpoint sender, int term, long expectedNextIndex, long flowControl) {
    return FACTORY
        .createAppendEntriesFailureResponseBuilder()
        .setGroupId(GROUP)
        .setSender(sender)
        .setTerm(term)
        .setExpectedNextIndex(expectedNextIndex)
        .setFlowControlSequenceNumber(flowControl)
        .build();
  }
}
