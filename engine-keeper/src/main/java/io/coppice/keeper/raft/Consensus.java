package io.coppice.keeper.raft;

import io.coppice.keeper.state.Command;
import io.coppice.keeper.store.Changelog;
import io.coppice.keeper.store.Entry;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshot;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.statemachine.StateMachine;
import io.microraft.transport.Transport;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/**
 * One MicroRaft node, and its callbacks into the changelog, the snapshots and the state machine.
 * Once the loop has stopped, the callbacks do nothing and no message leaves.
 */
@SuppressWarnings(
    "FutureReturnValueIgnored") // results come through the log; whoever asked asks again
final class Consensus implements RaftStore, StateMachine, Transport {
  /** The leader appends nothing while so many entries are not committed. */
  static final int MAX_PENDING_ENTRIES = 10_000;

  private final Host host;
  private final Loop loop;
  private final Changelog changelog;
  private final SnapshotStore snapshots;
  private final Speculation state;
  private final Replica.Listener listener;
  private final RaftNode raft;
  private final int self;
  private final MajorityGate gate = new MajorityGate();

  /** The last index of a follower whose refusal is being handled. */
  private final Map<Integer, Long> shortLogs = new HashMap<>();

  private boolean takingSnapshot;
  private Snapshot installing;

  Consensus(
      ReplicaConfig config,
      Host host,
      Loop loop,
      Changelog changelog,
      SnapshotStore snapshots,
      Speculation state,
      Replica.Listener listener,
      RestoredRaftState restored) {
    this.host = host;
    this.loop = loop;
    this.changelog = changelog;
    this.snapshots = snapshots;
    this.state = state;
    this.listener = listener;
    this.self = config.id();
    // MicroRaft's log is a ring of this size plus the distance; it must hold what was restored.
    int room =
        Math.max(
                MAX_PENDING_ENTRIES,
                restored.getLogEntries().size() - config.snapshotDistance() + MAX_PENDING_ENTRIES)
            + 100;
    raft =
        RaftNode.newBuilder()
            .setGroupId(RaftModels.GROUP)
            .setRestoredState(restored)
            .setConfig(
                RaftConfig.newBuilder()
                    .setLeaderElectionTimeoutMillis(400)
                    .setLeaderHeartbeatPeriodSecs(1)
                    .setLeaderHeartbeatTimeoutSecs(2)
                    .setCommitCountToTakeSnapshot(config.snapshotDistance())
                    .setMaxPendingLogEntryCount(room)
                    .setTransferSnapshotsFromFollowersEnabled(false)
                    .build())
            .setStore(this)
            .setStateMachine(this)
            .setTransport(this)
            .setExecutor(loop)
            .setModelFactory(new StampingFactory())
            .setClock(new MonotonicClock(host))
            .setRandom(new Random(host.random().nextLong()))
            .build();
  }

  void start() {
    raft.start()
        .exceptionally(
            e -> {
              loop.guard(
                  () -> {
                    throw new IllegalStateException("Raft did not start", e);
                  });
              return null;
            });
  }

  int term() {
    return raft.getTerm().getTerm();
  }

  /** 0 if none is known. */
  int leader() {
    return Endpoint.idOf(raft.getTerm().getLeaderEndpoint());
  }

  boolean hasTerminated() {
    return raft.getStatus() == RaftNodeStatus.TERMINATED;
  }

  /** The members by the newest entry about them, committed or not. */
  Membership members() {
    return RaftModels.membership(raft.getEffectiveMembers());
  }

  boolean isChangingMembers() {
    return raft.getEffectiveMembers().getLogIndex() != raft.getCommittedMembers().getLogIndex();
  }

  void append(byte[] command) {
    raft.replicate(command);
    loop.drain();
  }

  void change(Entry.Kind kind, int member, String address) {
    raft.changeMembership(
        new Endpoint(member, address),
        RaftModels.mode(kind),
        raft.getCommittedMembers().getLogIndex());
  }

  void transferLeadership(int member) {
    raft.transferLeadership(Endpoint.of(member));
  }

  void handle(RaftMessage message, long senderLastIndex) {
    if (message instanceof AppendEntriesFailureResponse) {
      shortLogs.put(Endpoint.idOf(message.getSender()), senderLastIndex);
    }
    if (message instanceof AppendEntriesSuccessResponse response && isGated(response)) {
      List<Integer> followers = members().voters().stream().filter(id -> id != self).toList();
      loop.guard(changelog::flush); // the leader is the third
      gate.pass(response, followers).forEach(raft::handle);
    } else {
      raft.handle(message);
    }
    if (message instanceof PreVoteResponse response && !response.isGranted()) {
      loop.execute(() -> learnTerm(response.getTerm()));
    }
    loop.drain();
    shortLogs.clear();
  }

  /**
   * MicroRaft ignores the term of a refused pre-vote. If only members with an old term have the
   * longest log, none is ever elected.
   */
  private void learnTerm(int ofRefusal) {
    // A refusal for another reason can have the term that was asked for.
    if (leader() == 0 && ofRefusal > term() + 1) {
      ((RaftNodeImpl) raft).toFollower(ofRefusal);
    }
  }

  private boolean isGated(AppendEntriesSuccessResponse response) {
    Collection<RaftEndpoint> voters = raft.getEffectiveMembers().getVotingMembers();
    return voters.size() == MajorityGate.VOTERS
        && voters.contains(response.getSender())
        && response.getTerm() == term()
        && leader() == self;
  }

  @Override
  public void send(RaftEndpoint target, RaftMessage message) {
    if (target == null) {
      // MicroRaft acknowledges a snapshot to its leader, and installing it can make it forget the
      // leader. To the leader this is a lost message.
      return;
    }
    loop.guard(
        () -> {
          int member = Endpoint.idOf(target);
          if (message instanceof AppendEntriesRequest append
              && append.getPreviousLogIndex() > shortLogs.getOrDefault(member, Long.MAX_VALUE)) {
            // MicroRaft steps back one entry for each refusal. This one is certain, so it needs no
            // round trip.
            raft.handle(
                RaftModels.failure(
                    target,
                    append.getTerm(),
                    append.getPreviousLogIndex() + 1,
                    append.getFlowControlSequenceNumber()));
            return;
          }
          if (message instanceof AppendEntriesSuccessResponse) {
            changelog.flush();
          }
          host.send(member, RaftCodec.encode(message, state.lastIndex(), changelog::command));
        });
  }

  @Override
  public boolean isReachable(RaftEndpoint endpoint) {
    return true;
  }

  @Override
  public Object getNewTermOperation() {
    return new Command.NewTerm().encode();
  }

  @Override
  public Object runOperation(long index, Object operation) {
    loop.guard(() -> state.commit(index, listener::committed));
    return null;
  }

  @Override
  public void takeSnapshot(long index, Consumer<Object> chunks) {
    loop.guard(() -> state.commit(index, listener::committed)); // a change of members is not run
    takingSnapshot = true;
    chunks.accept(RaftModels.SNAPSHOT_HANDLE);
  }

  @Override
  public void persistSnapshotChunk(SnapshotChunk chunk) {
    loop.guard(
        () -> {
          if (!takingSnapshot) {
            installing = snapshots.adopt();
            return;
          }
          takingSnapshot = false;
          changelog.markCommitted(chunk.getIndex());
          changelog.flush();
          Membership members = RaftModels.membership(chunk.getGroupMembersView());
          snapshots.write(
              new Snapshot(
                  chunk.getIndex(),
                  chunk.getTerm(),
                  members.index() == 0 ? Membership.INITIAL : members,
                  state.committed()));
        });
  }

  /** Also called at the start, for the snapshot that is loaded already. */
  @Override
  public void installSnapshot(long index, List<Object> chunks) {
    loop.guard(
        () -> {
          if (installing != null) {
            changelog.endAt(installing.index(), installing.term());
            state.reset(installing);
            installing = null;
            listener.replaced();
          }
        });
  }

  @Override
  public void persistLogEntries(List<LogEntry> entries) {
    loop.guard(
        () -> {
          for (LogEntry logEntry : entries) {
            Entry entry = RaftModels.entry(logEntry);
            state.append(entry);
            changelog.append(entry);
          }
        });
  }

  @Override
  public void truncateLogEntriesFrom(long index) {
    loop.guard(
        () -> {
          state.truncateFrom(index);
          changelog.endAt(index - 1, state.termAt(index - 1));
          listener.rolledBack();
        });
  }

  @Override
  public void persistAndFlushTerm(RaftTermPersistentState term) {
    loop.guard(
        () -> {
          changelog.vote(term.getTerm(), Endpoint.idOf(term.getVotedFor()));
          changelog.flush();
        });
  }

  @Override
  public void flush() {
    loop.guard(changelog::flush);
  }

  /**
   * The changelog is compacted when the snapshot has reached the disk, which is later. A leader
   * names an index before the snapshot if a follower lags a little, and goes on sending from there.
   */
  @Override
  public void truncateLogEntriesUntil(long index) {
    snapshots.keepLogAfter(index);
  }

  /** MicroRaft never holds a part of a snapshot. */
  @Override
  public void deleteSnapshotChunks(long index, int count) {}

  /** Whether this member votes follows from the snapshot and the log. */
  @Override
  public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState endpoint) {}

  /** They are in the member file. */
  @Override
  public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) {}

  /** MicroRaft builds an entry only on the leader, just before appending it. */
  private final class StampingFactory extends DefaultRaftModelFactory {
    @Override
    public LogEntry.LogEntryBuilder createLogEntryBuilder() {
      return new StampingBuilder();
    }
  }

  private final class StampingBuilder implements LogEntry.LogEntryBuilder {
    private long index;
    private int term;
    private Object operation;

    @Override
    public LogEntry.LogEntryBuilder setIndex(long value) {
      index = value;
      return this;
    }

    @Override
    public LogEntry.LogEntryBuilder setTerm(int value) {
      term = value;
      return this;
    }

    @Override
    public LogEntry.LogEntryBuilder setOperation(Object value) {
      operation = value;
      return this;
    }

    @Override
    public LogEntry build() {
      if (operation instanceof byte[] command) {
        loop.guard(() -> operation = state.stamp(index, term, command, host.time().wallMillis()));
      }
      return RaftModels.FACTORY
          .createLogEntryBuilder()
          .setIndex(index)
          .setTerm(term)
          .setOperation(operation)
          .build();
    }
  }

  /** Keeps elections independent of the wall clock. MicroRaft takes 0 for long ago. */
  private static final class MonotonicClock extends Clock {
    private final Host host;
    private final long offsetMillis;

    MonotonicClock(Host host) {
      this.host = host;
      offsetMillis = 1_000_000 - host.nowMillis();
    }

    @Override
    public long millis() {
      return host.nowMillis() + offsetMillis;
    }

    @Override
    public Instant instant() {
      return Instant.ofEpochMilli(millis());
    }

    @Override
    public ZoneId getZone() {
      return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
      return this;
    }
  }
}
