package io.coppice.replicated.health;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.replicated.insert.MovedParts;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.shared.ListedPart;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.stream.Stream;

/**
 * Deletes what is old: parts, entries of the log, ids of blocks, mutations. Every replica does, and
 * a transaction that another was faster than is refused and left at that. Thread-safe.
 */
public final class Cleanup {
  /** Each pull lists the log, so one that is longer by so many entries is trimmed sooner. */
  private static final int LONG_LOG = 300;

  private static final Duration LONG_LOG_PERIOD = Duration.ofSeconds(1);

  private final Tenure tenure;
  private final Replica replica;
  private final TablePaths paths;
  private final Duty duty;
  private final Runnable periodic;

  private final List<IdWindow> windows;

  public Cleanup(Tenure tenure) {
    this(tenure, () -> {});
  }

  /** A cleanup that runs an action in each period, also while it is stopped. */
  public Cleanup(Tenure tenure, Runnable periodic) {
    this.periodic = periodic;
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.paths = tenure.paths();
    this.windows =
        TablePaths.WINDOW_DIRECTORIES.stream().map(one -> new IdWindow(tenure, one)).toList();
    this.duty = tenure.duty("clean up", Lane.COORDINATION, this::run);
    Duty trimming = tenure.duty("trim the log", Lane.COORDINATION, this::trimLongLog);
    tenure.onChange(
        () -> {
          if (isLogLong()) {
            trimming.wakeIn(LONG_LOG_PERIOD);
          }
        });
  }

  /** Cleans up when the period has passed, and so on. */
  public void start() {
    // A short window of deduplication is kept to, whatever the period is.
    long seconds =
        Stream.of(
                ReplicaSettings.CLEANUP_PERIOD,
                ReplicaSettings.DEDUP_SECONDS,
                ReplicaSettings.ASYNC_DEDUP_SECONDS)
            .mapToLong(setting -> replica.settings().time(setting).toSeconds())
            .min()
            .orElseThrow();
    duty.wakeIn(Duration.ofSeconds(Math.max(1, seconds)));
  }

  private void run() throws IOException {
    start();
    periodic.run();
    if (replica.stopped().contains(Activity.CLEANUP)) {
      return;
    }
    replica
        .registry()
        .forget(
            tenure,
            replica.parts().expired().stream()
                .filter(part -> replica.parts().covering(part).isPresent())
                .toList());
    int replicasVersion = tenure.require(Read.data(paths.replicas())).version();
    List<String> entries = tenure.session().children(paths.log());
    List<Peer> peers = tenure.peers();
    if (peers.stream().noneMatch(peer -> peer.active() && peer.lost())) { // else one is cloning
      trimLog(entries, peers, replicasVersion);
      trimMutations(peers);
    }
    windows.forEach(
        ids -> ids.trim(peers.stream().anyMatch(Peer::server), this::coordinatorMillis));
    MovedParts.trim(tenure, this::coordinatorMillis);
    replica.shard().lookForOldIds(tenure);
  }

  private boolean isLogLong() {
    return tenure.log().length() > LONG_LOG
        && replica.allCurrent()
        && tenure.log().length() - LONG_LOG > replica.settings().number(ReplicaSettings.MIN_LOGS);
  }

  /** Only while all replicas are active: one that restarts has the whole period to come back. */
  private void trimLongLog() {
    if (!isLogLong() || replica.stopped().contains(Activity.CLEANUP)) {
      return;
    }
    int replicasVersion = tenure.require(Read.data(paths.replicas())).version();
    List<Peer> peers = tenure.peers();
    if (peers.stream().allMatch(peer -> peer.active() != peer.lost())) {
      trimLog(tenure.session().children(paths.log()), peers, replicasVersion);
    }
  }

  /**
   * Keeps what active replicas need, and for those that are away up to a limit: beyond it they are
   * lost.
   */
  private void trimLog(List<String> entries, List<Peer> peers, int replicasVersion) {
    long least = Math.max(1, replica.settings().number(ReplicaSettings.MIN_LOGS));
    if (entries.size() <= least) {
      return;
    }
    long most =
        Math.min(
            entries.size(), Math.max(least, replica.settings().number(ReplicaSettings.MAX_LOGS)));
    long horizon = SequentialName.number(entries.get((int) (entries.size() - most)));
    long first =
        peers.stream()
            .filter(peer -> !peer.lost() && (peer.active() || peer.logPointer() >= horizon))
            .mapToLong(Peer::logPointer)
            .reduce(SequentialName.number(entries.get((int) (entries.size() - least))), Math::min);
    List<Peer> left =
        peers.stream().filter(peer -> !peer.lost() && peer.logPointer() < first).toList();
    List<Op> guards = new ArrayList<>(List.of(Op.check(paths.replicas(), replicasVersion)));
    peers.stream().filter(peer -> !peer.active()).forEach(peer -> guards.add(peer.unchanged()));
    left.forEach(peer -> guards.add(Op.set(peer.paths().lost(), "1")));
    for (List<Op> piece :
        tenure.pieces(
            entries.stream()
                .filter(name -> SequentialName.number(name) < first)
                .map(name -> Op.delete(paths.log() + "/" + name))
                .toList())) {
      List<Op> ops = Stream.concat(guards.stream(), piece.stream()).toList();
      if (tenure.multi(ops) instanceof Refused refused) {
        replica.log(
            Level.DEBUG, "the log is not trimmed now: %s changed", ops.get(refused.index()).path());
        return;
      }
      replica.hit(Probe.LOG_TRIMMED);
      for (Peer peer : left) {
        replica.hit(Probe.REPLICA_MARKED_LOST);
        replica.log(
            Level.WARNING,
            "replica %s is too far behind; it will clone another when it is back",
            peer.name());
      }
    }
  }

  private void trimMutations(List<Peer> peers) throws IOException {
    long kept = replica.settings().number(ReplicaSettings.KEPT_MUTATIONS);
    NavigableMap<String, MutationEntry> all = tenure.log().mutations().entries();
    if (kept == 0 || all.size() <= kept) {
      return;
    }
    String done =
        peers.stream()
            .filter(peer -> !peer.lost())
            .map(Peer::mutationPointer)
            .min(Comparator.naturalOrder())
            .orElse("");
    NavigableMap<String, MutationEntry> finished = all.headMap(done, true);
    boolean detached =
        replica.shared().isPresent()
            && !SharedParts.list(tenure).in(ListedPart.State.DETACHED).isEmpty();
    int oldest = detached ? 0 : replica.oldestPartVersion();
    // New replicas learn from the mutation of an ALTER how to read the parts from before it.
    Znodes.each(
        tenure.session(),
        finished.entrySet().stream()
            .limit(Math.max(0, finished.size() - kept))
            .filter(one -> one.getValue().alterVersion() <= oldest)
            .map(one -> Op.delete(paths.mutations() + "/" + one.getKey()))
            .toList());
  }

  /** The coordinator tells its time only by what it writes. */
  private long coordinatorMillis() {
    String node = replica.own().of("flags");
    tenure.commit(List.of(Op.set(node, "")));
    return tenure.require(Read.data(node)).modifiedMillis();
  }
}
