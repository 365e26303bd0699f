package io.coppice.replicated.health;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.replicated.insert.DroppedIds;
import io.coppice.replicated.insert.MovedParts;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.replica.AttachedBlocks;
import io.coppice.replicated.replica.CoordinatorClock;
import io.coppice.replicated.replica.MutationSets;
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
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Deletes what is old: parts, entries of the log, ids of blocks, mutations. Every replica does, and
 * a transaction that another was faster than is refused and left at that.
 *
 * <p>It asks the coordinator a period after a change, and when something has become old. So an idle
 * table makes no request. Thread-safe.
 */
public final class Cleanup {
  /** Each pull lists the log, so one that is longer by so many entries is trimmed sooner. */
  private static final int LONG_LOG = 300;

  private static final Duration LONG_LOG_PERIOD = Duration.ofSeconds(1);

  /** An alarm stays with the scheduler until it is due, so none is set for later. */
  private static final Duration MAX_SLEEP = Duration.ofHours(1);

  private final Tenure tenure;
  private final Replica replica;
  private final TablePaths paths;
  private final Duty duty;
  private final BooleanSupplier periodic;
  private final List<IdWindow> windows;
  private final CoordinatorClock clock;
  private final AtomicBoolean changed = new AtomicBoolean(true);

  // Confined to the duty.
  private boolean logDue;
  private OptionalLong idsDueNanos = OptionalLong.empty();

  public Cleanup(Tenure tenure) {
    this(tenure, () -> false);
  }

  /**
   * A cleanup that begins with an action, also while it is stopped.
   *
   * @param periodic returns whether it must run in the next period even without a change
   */
  public Cleanup(Tenure tenure, BooleanSupplier periodic) {
    this.clock = new CoordinatorClock(tenure.replica().time());
    this.periodic = periodic;
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.paths = tenure.paths();
    this.windows =
        TablePaths.WINDOW_DIRECTORIES.stream()
            .map(one -> new IdWindow(tenure, one, clock))
            .toList();
    this.duty = tenure.yieldingDuty("clean up", this::run);
    tenure.onCommit(this::noteChange);
    Duty trimming = tenure.duty("trim the log", Lane.COORDINATION, this::trimLongLog);
    tenure.onChange(
        () -> {
          noteChange();
          if (isLogLong()) {
            trimming.wakeIn(LONG_LOG_PERIOD);
          }
        });
  }

  private void noteChange() {
    if (tenure.ended()) {
      duty.cancelAlarm();
    } else if (!changed.getAndSet(true)) {
      start();
    }
  }

  /** Cleans up when the period has passed, and from then on as needed. */
  public void start() {
    duty.wakeIn(period());
  }

  private Duration period() {
    // A short window of deduplication is kept to, whatever the period is.
    long seconds =
        Stream.of(
                ReplicaSettings.CLEANUP_PERIOD,
                ReplicaSettings.DEDUP_SECONDS,
                ReplicaSettings.ASYNC_DEDUP_SECONDS)
            .mapToLong(setting -> replica.settings().time(setting).toSeconds())
            .min()
            .orElseThrow();
    return Duration.ofSeconds(Math.max(1, seconds));
  }

  private void run() throws IOException {
    long now = replica.time().monotonicNanos();
    // A replica that does not pull hears of no change.
    boolean deaf = replica.stopped().contains(Activity.PULLING_REPLICATION_LOG);
    if (changed.getAndSet(false) || deaf) {
      logDue = true;
      idsDueNanos = OptionalLong.of(now);
    }
    if (periodic.getAsBoolean() || deaf) {
      start();
    }
    if (replica.stopped().contains(Activity.CLEANUP)) {
      return;
    }
    if (replica.registry().hasOutdated()) {
      start();
      replica
          .registry()
          .forget(
              tenure,
              replica.parts().expired().stream()
                  .filter(part -> replica.parts().covering(part).isPresent())
                  .toList());
    }
    logDue = logDue && (deaf || hasSurplus()) && !trimLogAndMutations();
    if (logDue) {
      start();
    }
    if (idsDueNanos.isPresent() && idsDueNanos.getAsLong() - now <= 0) {
      idsDueNanos = trimIds();
    }
    if (idsDueNanos.isPresent()) {
      long nanos = Math.min(idsDueNanos.getAsLong() - now, MAX_SLEEP.toNanos());
      duty.wakeIn(Duration.ofNanos(Math.max(nanos, period().toNanos())));
    }
  }

  private boolean hasSurplus() {
    return tenure.log().length() > Math.max(1, replica.settings().number(ReplicaSettings.MIN_LOGS))
        || hasSurplusMutations();
  }

  private boolean hasSurplusMutations() {
    long kept = replica.settings().number(ReplicaSettings.KEPT_MUTATIONS);
    return (kept > 0 && tenure.log().mutations().entries().size() > kept)
        || tenure.log().sets().mayExist();
  }

  /** False if more can go soon, because an active replica is behind. */
  private boolean trimLogAndMutations() throws IOException {
    int replicasVersion = tenure.require(Read.data(paths.replicas())).version();
    List<String> entries = tenure.session().children(paths.log());
    List<Peer> peers = tenure.peers();
    if (peers.stream().anyMatch(peer -> peer.active() && peer.lost())) {
      return false; // it is cloning
    }
    boolean trimmed = trimLog(entries, peers, replicasVersion);
    trimMutations(peers);
    if (tenure.log().sets().mayExist()) {
      tenure.log().sets().trim(peers);
    }
    String mutation =
        hasSurplusMutations()
            ? tenure.log().mutations().entries().descendingKeySet().stream().findFirst().orElse("")
            : "";
    return trimmed
        && peers.stream()
            .filter(Peer::active)
            .allMatch(
                peer ->
                    peer.logPointer() >= tenure.log().pointer()
                        && peer.mutationPointer().compareTo(mutation) >= 0);
  }

  /** Returns when the next id or record of a move will be old. */
  private OptionalLong trimIds() throws IOException {
    List<Read> reads = new ArrayList<>();
    windows.forEach(ids -> reads.add(Read.data(ids.path())));
    reads.add(Read.data(paths.movedParts()));
    reads.add(Read.data(paths.of(AttachedBlocks.NODE)));
    reads.add(Read.data(paths.of(MutationSets.NODE)));
    List<Integer> counts =
        tenure.session().read(reads).stream()
            .map(node -> node.map(Znode::childCount).orElse(0))
            .toList();
    if (counts.stream().anyMatch(count -> count > 0)) {
      tenure.log().adjust(clock);
    }
    List<Duration> waits = new ArrayList<>();
    for (int i = 0; i < windows.size(); i++) {
      windows.get(i).trim(counts.get(i), replica.shard().hasServers()).ifPresent(waits::add);
    }
    if (counts.stream().anyMatch(count -> count > 0)) {
      DroppedIds.trim(tenure, clock).ifPresent(waits::add);
    }
    if (counts.get(windows.size()) > 0) {
      MovedParts.trim(tenure, clock).ifPresent(waits::add);
    }
    replica.shard().lookForOldIds(tenure);
    if (counts.get(windows.size() + 1) > 0) {
      AttachedBlocks.trim(tenure);
    }
    if (counts.get(windows.size() + 2) > 0 && !tenure.log().sets().mayExist()) {
      tenure.log().sets().trim(tenure.peers()); // an earlier run has left them
    }
    long now = replica.time().monotonicNanos();
    return waits.stream().sorted().mapToLong(wait -> now + wait.toNanos()).findFirst();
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
   * lost. False if another replica has come between.
   */
  private boolean trimLog(List<String> entries, List<Peer> peers, int replicasVersion) {
    long least = Math.max(1, replica.settings().number(ReplicaSettings.MIN_LOGS));
    if (entries.size() <= least) {
      return true;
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
        return false;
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
    return true;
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
}
