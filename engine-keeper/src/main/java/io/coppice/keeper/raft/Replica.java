package io.coppice.keeper.raft;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Command;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.store.Changelog;
import io.coppice.keeper.store.Entry;
import io.coppice.keeper.store.Evidence;
import io.coppice.keeper.store.LogContents;
import io.coppice.keeper.store.MemberFile;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.store.Snapshots;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.RaftMessage;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * One member of an ensemble. It puts commands into the log by way of the leader, and tells its
 * listener what is committed. Confined to the thread of its {@link Host}.
 *
 * <p>A follower whose digest differs from an entry's does not append the entry and tells the
 * leader. If the entry is committed anyway, a majority agrees with the leader and the follower is
 * outvoted. If a majority refuses it, the leader is outvoted and the others elect a new one. An
 * outvoted member stores its evidence, and then either opens its directory anew to recover, or
 * stops.
 */
public final class Replica implements Member {
  private static final System.Logger LOG = System.getLogger(Replica.class.getName());
  private static final long TICK_MILLIS = 100;
  private static final int FORWARD_BYTES = 2 << 20;

  /**
   * Is told what happens, on the replica's thread. It may call {@link #submit} and {@link #touch}.
   */
  public interface Listener {
    /** A command is committed, and {@link #tree} is the tree after it. */
    void committed(Outcome outcome);

    /** A snapshot has replaced the tree or is going to, so some commands are not reported. */
    void replaced();

    /** A new leader has truncated entries that were never committed. */
    default void rolledBack() {}

    /** Called ten times a second. */
    void tick();

    /** The replica has stopped for good. It still has to be closed. */
    void failed(EngineException cause);
  }

  /**
   * A replica at one moment.
   *
   * @param leader 0 if none is known
   * @param syncedFollowers empty unless this member leads
   * @param recoveryCount the recoveries of this process, and those whose evidence it found at its
   *     start
   */
  public record Report(
      int id,
      int leader,
      int term,
      Membership members,
      List<Integer> syncedFollowers,
      long committedIndex,
      long lastIndex,
      long snapshotIndex,
      long snapshotCount,
      long syncCount,
      long recoveryCount,
      long damagedSnapshotCount) {
    /** A report of a member that has met no damage. */
    public Report(
        int id,
        int leader,
        int term,
        Membership members,
        List<Integer> syncedFollowers,
        long committedIndex,
        long lastIndex,
        long snapshotIndex,
        long snapshotCount,
        long syncCount) {
      this(
          id,
          leader,
          term,
          members,
          syncedFollowers,
          committedIndex,
          lastIndex,
          snapshotIndex,
          snapshotCount,
          syncCount,
          0,
          0);
    }
  }

  private final ReplicaConfig config;
  private final Disk disk;
  private final Host host;
  private final Listener listener;
  private final Changelog.SegmentFiles segments;
  private final MemberFile member;
  private final FirstStart firstStart;
  private final Deque<byte[]> inbox = new ArrayDeque<>();
  private final Set<Long> touched = new LinkedHashSet<>();
  private long inboxBytes;
  private long recoveryCount;
  private boolean pumping;
  private boolean closed;

  // A recovery replaces these.
  private Loop loop;
  private Snapshots files;
  private Changelog changelog;
  private SnapshotStore snapshots;
  private Speculation state;
  private boolean recovering;

  /** What the disk holds, until Raft has started. */
  private LogContents log;

  private Snapshot start;
  private Consensus consensus;
  private Leadership leadership;
  private Membership members;
  private int knownLeader;
  private long tickCount;

  /** The entry that this follower refuses, and the term of the leader that sent it. */
  private long disputedIndex;

  private int disputedTerm;

  /**
   * Opens the directory.
   *
   * @throws EngineException CORRUPTED_DATA or UNKNOWN_FORMAT_VERSION for its files, BAD_ARGUMENTS
   *     if it is another member's, CHECKSUM_DOESNT_MATCH if this member has diverged and may not
   *     recover
   */
  public Replica(
      ReplicaConfig config,
      Disk disk,
      Changelog.SegmentFiles segments,
      Host host,
      Listener listener)
      throws IOException {
    this.config = config;
    this.disk = disk;
    this.host = host;
    this.listener = listener;
    this.segments = segments;
    Optional<MemberFile> stored = MemberFile.read(disk);
    member = stored.orElse(new MemberFile(config.id(), config.initialVoters()));
    log = LogContents.read(disk);
    checkDirectory(stored.isPresent());
    log.requireWhole();
    recoveryCount = Evidence.archivedCount(disk);
    loop = new Loop(host, this::failed);
    open(config.recover() || disk.exists(Evidence.DIRECTORY));
    if (stored.isEmpty()) {
      FirstStart.mark(disk, member, start.index());
      member.write(disk);
    }
    firstStart = new FirstStart(disk, member, host);
    members = member.initialMembership();
  }

  private void open(boolean diverged) throws IOException {
    files = new Snapshots(disk, config.hashed(), config.zstd(), config.snapshots());
    Optional<Snapshot> own = diverged ? Optional.empty() : ownSnapshot();
    recovering = own.isEmpty();
    start = own.orElseGet(() -> Snapshot.initial(config.hashed()));
    files.prepare();
    changelog = new Changelog(disk, segments, config.logLimits(), log);
    snapshots = new SnapshotStore(disk, files, host, loop, changelog);
    state = new Speculation(config, changelog::command, start);
  }

  /** Empty if the snapshots are damaged, and the leader's can replace them. */
  private Optional<Snapshot> ownSnapshot() throws IOException {
    try {
      return Optional.of(files.recover(log));
    } catch (EngineException e) {
      if (e.code() != ErrorCode.CORRUPTED_DATA || !recoversByItself()) {
        throw e;
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "member " + config.id() + " recovers by itself from this: " + e.getMessage());
      return Optional.empty();
    }
  }

  private boolean recoversByItself() throws IOException {
    return config.initialVoters().size() > 1
        && config.recoverIntervalMillis().isPresent()
        && !Evidence.recoveredWithin(
            disk, config.recoverIntervalMillis().getAsLong(), host.time().wallMillis());
  }

  private void checkDirectory(boolean used) throws IOException {
    String directory = disk.describe("");
    if (member.id() != config.id()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s belongs to member %d, not to member %d; correct the id or the directory",
          directory,
          member.id(),
          config.id());
    } else if (member.initialVoters().size() == 1 != (config.initialVoters().size() == 1)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s was first started with the members %s, and now with %s; a keeper cannot change"
              + " between running alone and in an ensemble. Start it with the original list of"
              + " members",
          directory,
          member.initialVoters(),
          config.initialVoters());
    } else if (used ? log.isAbsent() : log.term() > 0) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s has lost its %s; replace this member by a new one (coppice keeper replace), or"
              + " restore the directory from a copy if it runs alone",
          directory,
          used ? "changelog" : "member file");
    } else if (disk.exists(Evidence.DIRECTORY) && !config.recover() && !recoversByItself()) {
      throw EngineException.of(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "this keeper stopped at a digest mismatch, see %s. Its znodes were not the expected ones, and 'coppice keeper diff' names the znodes"
              + " that differ. Start the keeper with --recover to rejoin its ensemble, or restore its directory from a"
              + " copy if it runs alone",
          disk.describe(Evidence.DIRECTORY));
    }
  }

  /** Replays the log and joins the ensemble. Failures from here on go to the listener. */
  public void start() {
    loop.run(
        () -> {
          if (recovering) {
            LOG.log(
                System.Logger.Level.INFO,
                "member "
                    + config.id()
                    + " waits for a leader's snapshot to recover from; if too few sound members are left to elect one, use coppice keeper rebuild");
          } else {
            startRaft();
          }
          loop.after(TICK_MILLIS, this::tick);
        });
  }

  private void startRaft() throws IOException {
    if (log.termAt(start.index()) != start.term()) {
      changelog.endAt(start.index(), start.term());
      changelog.flush();
    }
    state.reset(start);
    snapshots.loaded(start);
    List<Entry> entries = log.after(start);
    // The snapshot at the committed mark was taken but may not have reached the disk.
    int known = (int) Math.min(entries.size(), Math.max(0, log.committedIndex() - start.index()));
    Membership membership = start.membership();
    for (Entry entry : entries.subList(0, known)) {
      state.append(entry);
      state.commit(entry.index(), outcome -> {});
      membership = entry.change() == null ? membership : entry.change().after();
    }
    if (known > 0) {
      start =
          new Snapshot(
              state.committedIndex(),
              state.termAt(state.committedIndex()),
              membership,
              state.committed());
      snapshots.write(start);
    }
    List<Entry> rest = entries.subList(known, entries.size());
    rest.forEach(state::restore);
    int term = Math.max(log.term(), start.term());
    consensus =
        new Consensus(
            config,
            host,
            loop,
            changelog,
            snapshots,
            state,
            listener,
            RaftModels.restored(member, start, rest, term, term == log.term() ? log.vote() : 0));
    log = null;
    start = null;
    consensus.start();
  }

  /**
   * The term, the vote and the log stay, so that every promise this member has made still holds.
   */
  private void recoverFrom(int leader, Snapshots.Key key) throws IOException {
    if (key.index() < log.baseIndex()) {
      return;
    }
    Loop.Task adopt =
        () -> {
          disk.createDirectories(Evidence.DIRECTORY);
          disk.syncDirectory("");
          files.moveTo(Evidence.DIRECTORY);
          start = key.index() == 0 ? start : snapshots.adopt();
          Evidence.noteRecovery(disk, host.time().wallMillis());
          Evidence.archive(disk);
          recoveryCount++;
          LOG.log(
              System.Logger.Level.INFO,
              "recovered from the snapshot of member " + leader + " at index " + key.index());
          startRaft();
        };
    if (key.index() == 0) {
      snapshots.cancel();
      adopt.run();
    } else {
      snapshots.fetch(leader, key, Optional.empty(), adopt);
    }
  }

  private void tick() throws IOException {
    loop.after(TICK_MILLIS, this::tick);
    snapshots.tick(state.committedIndex());
    if (consensus != null) {
      tickRaft();
    } else if (tickCount++ % 5 == 0) {
      config.initialVoters().stream()
          .filter(id -> id != config.id())
          .forEach(id -> host.send(id, new Message.AskLatest().encode()));
    }
    listener.tick();
  }

  private void tickRaft() {
    if (consensus.hasTerminated()) {
      throw EngineException.of(
          ErrorCode.KEEPER_EXCEPTION,
          "keeper member %d has stopped, because it was removed from its ensemble, or its"
              + " consensus protocol (Raft) has failed; if it was not replaced on purpose, read"
              + " its log and restart it",
          config.id());
    }
    Membership now = consensus.members();
    if (!now.equals(members)) {
      members = now;
      host.membersChanged(now);
    }
    int leader = consensus.leader();
    if (leader != knownLeader && members.members().size() > 1) {
      LOG.log(
          System.Logger.Level.INFO,
          "member "
              + config.id()
              + ", term "
              + term()
              + ": "
              + (leader == 0 ? "no leader" : "member " + leader + " leads"));
    }
    knownLeader = leader;
    if (leadership() != null) {
      leadership.touch(touched);
      leadership.expire(state.tip(), command -> submit(command.encode()));
    } else if (leader != 0 && !touched.isEmpty()) {
      host.send(leader, new Message.Touch(touched).encode());
    }
    touched.clear();
    schedulePump();
  }

  /** Null unless this member leads. */
  private Leadership leadership() {
    if (leader() != config.id()) {
      leadership = null;
    } else if (leadership == null || leadership.term() != term()) {
      leadership = new Leadership(term(), host, config.reapPeriodMillis());
    }
    return leadership;
  }

  @Override
  public void submit(byte[] command) {
    if (inboxBytes < config.logLimits().cacheBytes()) {
      inbox.add(command);
      inboxBytes += command.length;
      schedulePump();
    }
  }

  private void schedulePump() {
    if (!pumping && !inbox.isEmpty()) {
      pumping = true;
      loop.later(this::pump);
    }
  }

  private byte[] takeCommand() {
    inboxBytes -= inbox.element().length;
    return inbox.remove();
  }

  private void pump() {
    int leader = leader();
    while (leader == config.id() && !inbox.isEmpty() && hasRoom() && !loop.isStopped()) {
      byte[] command = takeCommand();
      if (!Command.decode(command).isRedundant(state.tip())) {
        consensus.append(command);
      }
    }
    while (leader != config.id() && !inbox.isEmpty()) {
      List<byte[]> batch = new ArrayList<>();
      for (long until = inboxBytes - FORWARD_BYTES; !inbox.isEmpty() && inboxBytes > until; ) {
        batch.add(takeCommand());
      }
      if (leader != 0) {
        host.send(leader, new Message.Forward(batch).encode());
      }
    }
    pumping = false;
  }

  private boolean hasRoom() {
    return state.lastIndex() - state.committedIndex() < Consensus.MAX_PENDING_ENTRIES
        && state.pendingBytes() < config.logLimits().cacheBytes();
  }

  @Override
  public void touch(long session) {
    touched.add(session);
  }

  /**
   * Handles a message of another member.
   *
   * @throws MalformedPacketException if it is not one, which leaves the replica as it was
   */
  public void receive(int sender, byte[] bytes) {
    Message message = Message.decode(sender, bytes);
    loop.run(() -> dispatch(sender, message));
  }

  private void dispatch(int sender, Message message) throws IOException {
    if (message instanceof Message.Transfer transfer) {
      snapshots.receive(sender, transfer);
    } else if (consensus == null) {
      if (message instanceof Message.Latest latest) {
        recoverFrom(sender, latest.key());
      }
    } else if (message instanceof Message.Raft raft) {
      handle(sender, raft.message(), raft.senderLastIndex());
    } else if (message instanceof Message.Fetch fetch) {
      snapshots.serve(sender, fetch);
    } else if (message instanceof Message.Question question) {
      snapshots.serve(sender, question);
    } else if (leadership() != null) {
      lead(sender, message);
    }
  }

  private void lead(int sender, Message message) {
    if (message instanceof Message.Forward forward) {
      forward.commands().forEach(this::submit);
    } else if (message instanceof Message.Touch touch) {
      leadership.touch(touch.sessions());
    } else if (message instanceof Message.AskLatest) {
      host.send(sender, new Message.Latest(snapshots.latest()).encode());
    } else if (message instanceof Message.Dispute dispute
        && dispute.term() == term()
        && leadership.isOutvoted(sender, dispute.index(), consensus.members().voters())) {
      state
          .outvoted(dispute.index(), dispute.digest())
          .ifPresent(
              mismatch -> {
                throw mismatch;
              });
    }
  }

  private void handle(int sender, RaftMessage message, long senderLastIndex) throws IOException {
    if (!firstStart.admits(sender, message, Math.max(senderLastIndex, state.lastIndex()))) {
      return;
    }
    boolean current = message.getTerm() >= term();
    if (current && message instanceof AppendEntriesRequest append) {
      consensus.handle(vetted(sender, append), senderLastIndex);
      // A leader that has committed an entry of its own term has committed all earlier writes.
      if (firstStart.isPending()
          && state.committedIndex() >= append.getCommitIndex()
          && state.termAt(state.committedIndex()) == append.getTerm()) {
        changelog.flush();
        firstStart.end();
      }
    } else if (current
        && message instanceof InstallSnapshotRequest install
        && install.getSnapshotChunk() != null
        && install.getSnapshotIndex() > state.committedIndex()) {
      snapshots.fetch(
          sender,
          new Snapshots.Key(install.getSnapshotIndex(), install.getSnapshotTerm()),
          Optional.of(state.committed()),
          () -> consensus.handle(install, senderLastIndex));
    } else {
      if (current
          && message instanceof AppendEntriesSuccessResponse success
          && leadership() != null) {
        leadership.acknowledged(sender, success.getLastLogIndex());
      }
      consensus.handle(message, senderLastIndex);
    }
    schedulePump();
  }

  /** The request without the entries from the first mismatch on. */
  private AppendEntriesRequest vetted(int leader, AppendEntriesRequest request) {
    List<Entry> entries = request.getLogEntries().stream().map(RaftModels::entry).toList();
    DigestMismatchException mismatch =
        state
            .vet(request.getPreviousLogIndex(), request.getPreviousLogTerm(), entries)
            .orElse(null);
    if (mismatch == null) {
      return request;
    } else if (request.getCommitIndex() >= mismatch.index()) {
      throw mismatch;
    }
    if (disputedIndex != mismatch.index() || disputedTerm != request.getTerm()) {
      LOG.log(
          System.Logger.Level.WARNING,
          "member "
              + config.id()
              + " refuses entry "
              + mismatch.index()
              + " of member "
              + leader
              + " because of its digest, and waits for the majority");
    }
    disputedIndex = mismatch.index();
    disputedTerm = request.getTerm();
    host.send(
        leader,
        new Message.Dispute(
                disputedTerm, disputedIndex, mismatch.evidence().snapshot().tree().digest())
            .encode());
    return RaftModels.shortened(request, (int) (disputedIndex - request.getPreviousLogIndex() - 1));
  }

  /** Takes the next step of a replacement, if this member leads. */
  public Replacement.Progress replace(Replacement replacement) {
    if (loop.isStopped() || leadership() == null) {
      return new Replacement.Progress(
          Replacement.Stage.NOT_THE_LEADER, "member " + config.id() + " does not lead");
    }
    Replacement.Progress progress =
        replacement.step(config.id(), consensus, leadership.synced(state.committedIndex()));
    loop.drain();
    return progress;
  }

  /** Asks another voter to lead, if this member leads and one is ready. Returns whether it did. */
  public boolean handOver() {
    Optional<Integer> next =
        loop.isStopped()
            ? Optional.empty()
            : report().syncedFollowers().stream().filter(members.voters()::contains).findFirst();
    next.ifPresent(successor -> loop.run(() -> consensus.transferLeadership(successor)));
    return next.isPresent();
  }

  @Override
  public Tree tree() {
    return state.committed();
  }

  @Override
  public boolean isTrusted() {
    return consensus != null
        && !loop.isStopped()
        && !firstStart.isPending()
        && !state.hasSuspect()
        && (disputedTerm != term() || disputedIndex <= state.lastIndex());
  }

  @Override
  public int leader() {
    return consensus == null || loop.isStopped() ? 0 : consensus.leader();
  }

  @Override
  public int term() {
    return consensus == null ? 0 : consensus.term();
  }

  public long committedIndex() {
    return state.committedIndex();
  }

  @Override
  public Report report() {
    List<Integer> synced =
        leadership() == null ? List.of() : leadership.synced(state.committedIndex());
    return new Report(
        config.id(),
        leader(),
        term(),
        members,
        synced.stream().filter(members.ids()::contains).toList(),
        state.committedIndex(),
        state.lastIndex(),
        snapshots.latest().index(),
        snapshots.writtenCount(),
        changelog.syncCount(),
        recoveryCount,
        files.damagedCount());
  }

  private void failed(Throwable cause) {
    EngineException failure =
        cause instanceof EngineException engine
            ? engine
            : new EngineException(
                ErrorCode.KEEPER_EXCEPTION,
                "the keeper in "
                    + disk.describe("")
                    + " has stopped: "
                    + cause
                    + "; remove the cause, and restart it",
                cause);
    if (cause instanceof DigestMismatchException mismatch) {
      try {
        mismatch.evidence().write(disk, mismatch.getMessage());
        if (recoversByItself()) {
          LOG.log(
              System.Logger.Level.ERROR,
              "member " + config.id() + " recovers by itself from this: " + mismatch.getMessage());
          listener.replaced();
          host.background(() -> host.later(this::reopen)); // after a snapshot that is being written
          return;
        }
      } catch (IOException | RuntimeException e) {
        failure.addSuppressed(e);
      }
    }
    listener.failed(failure);
  }

  /** Does what a new process would do. The old loop stays stopped, so its tasks never run. */
  private void reopen() {
    if (closed) {
      return;
    }
    consensus = null;
    leadership = null;
    disputedTerm = 0;
    disputedIndex = 0;
    inbox.clear();
    inboxBytes = 0;
    pumping = false;
    loop = new Loop(host, this::failed);
    loop.run(
        () -> {
          snapshots.cancel();
          changelog.close();
          log = LogContents.read(disk);
          log.requireWhole();
          open(true);
        });
    start();
  }

  /** Stops it and closes its files. */
  public void close() throws IOException {
    closed = true;
    try (Changelog open = changelog) {
      if (loop.stop()) {
        open.seal();
      }
      snapshots.cancel();
    }
  }
}
