package io.coppice.replicated.table;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.SessionLostException;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.execute.Downloads;
import io.coppice.replicated.execute.FetchInfo;
import io.coppice.replicated.health.Activation;
import io.coppice.replicated.health.Membership;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.plan.Alters;
import io.coppice.replicated.plan.Awaited;
import io.coppice.replicated.plan.Leader;
import io.coppice.replicated.plan.MergePlanner;
import io.coppice.replicated.plan.MoveWatch;
import io.coppice.replicated.plan.Partitions;
import io.coppice.replicated.plan.ShardMove;
import io.coppice.replicated.producer.HeldPositions;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.QueueInfo;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.PartForms;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.RestoreReservation;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.transaction.PendingTransactions;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * One replica of a table: what SYSTEM statements do to it and system tables tell of it, and the way
 * into the protocol for its engine.
 *
 * <p>Thread-safe. Methods that change something wait for the coordinator, and throw
 * TABLE_IS_READ_ONLY while there is none; reading rows never needs it. Its table opens and closes
 * it.
 */
public final class ReplicatedTable {
  private static final int DROP_ATTEMPTS = 3;

  /** How long a consistent read waits for the rest of a transaction. */
  private static final Duration HIDDEN_WAIT = Duration.ofSeconds(5);

  private final Replica replica;
  private final Downloads downloads;
  private final ReplicaRestarter restarter;
  private final MoveWatch moves;

  /** A replica that does nothing until it is started. */
  public ReplicatedTable(Replica replica) {
    this.replica = replica;
    this.downloads = new Downloads(replica);
    this.restarter = new ReplicaRestarter(replica, downloads);
    this.moves = new MoveWatch(replica, restarter::enter);
  }

  /** For a query across shards, before its snapshot. */
  @Internal
  public MoveWatch.Mark markMoves() {
    return moves.mark();
  }

  /** The positions of the table's producers. */
  public HeldPositions positions() {
    return restarter.positions();
  }

  // For operators

  /** The path of the table's znodes. */
  public String path() {
    return replica.paths().root();
  }

  /** The name of this replica. */
  public String name() {
    return replica.name();
  }

  /** Whether it takes no inserts now; asks nobody. */
  public boolean readOnly() {
    return restarter.now().isEmpty();
  }

  /** How it is. Asks the coordinator, if there is one. */
  public ReplicaStatus status() {
    return status(true);
  }

  /**
   * How it is. Without asking the coordinator it tells nothing of the other replicas, the end of
   * the log and lost parts.
   */
  public ReplicaStatus status(boolean asking) {
    boolean canLead = replica.settings().flag(ReplicaSettings.CAN_LEAD);
    int version = replica.local().history().version();
    int suspected = restarter.checks().waiting();
    Optional<Tenure> entered = restarter.enter();
    try {
      if (entered.isPresent()) {
        Tenure tenure = entered.get();
        SortedMap<String, Boolean> replicas = new TreeMap<>();
        if (!asking) {
          boolean leads = canLead && replica.shard().leader().map(name()::equals).orElse(true);
          return new ReplicaStatus(
              path(),
              name(),
              Optional.empty(),
              false,
              leads,
              canLead,
              version,
              suspected,
              tenure.log().pointer(),
              0,
              tenure.log().pulledMillis(),
              0,
              replicas);
        }
        tenure.peers().forEach(peer -> replicas.put(peer.name(), peer.active()));
        return new ReplicaStatus(
            path(),
            name(),
            Optional.empty(),
            false,
            canLead && Leader.of(tenure).name().equals(name()),
            canLead,
            version,
            suspected,
            tenure.log().pointer(),
            tenure.session().children(replica.paths().log()).stream()
                .mapToLong(SequentialName::number)
                .max()
                .orElse(0),
            tenure.log().pulledMillis(),
            Znodes.number(tenure.session().get(replica.paths().of("lost_part_count"))),
            replicas);
      }
    } catch (SessionLostException e) {
      replica.log(Level.DEBUG, "its status is that of a read-only one: %s", e.getMessage());
    } finally {
      entered.ifPresent(Tenure::leave);
    }
    boolean expired = latest().map(tenure -> tenure.session().ended()).orElse(true);
    return new ReplicaStatus(
        path(),
        name(),
        Optional.of(restarter.reason()),
        expired,
        false,
        canLead,
        version,
        suspected,
        0,
        0,
        0,
        0,
        new TreeMap<>());
  }

  private Optional<Tenure> latest() {
    return restarter.latest().map(ReplicaRestarter.Wired::tenure);
  }

  /**
   * For how many seconds it has lacked inserted rows; asks nobody. A replica that is read-only, is
   * cloning another or has lost a part may lack rows of any age, and counts from 1970.
   */
  public long delaySeconds() {
    long now = replica.nowSeconds();
    long hidden =
        now - replica.transactions().map(one -> one.waitingSinceSeconds().orElse(now)).orElse(now);
    return restarter
        .now()
        .filter(any -> !isBehindTransactions())
        .map(
            wired ->
                wired.tenure().queue().open(QueueEntry::gets).stream()
                    .map(QueueEntry::entry)
                    .mapToLong(
                        entry ->
                            entry.sourceReplica().isEmpty() ? now : now - entry.createTimeSeconds())
                    .reduce(Math.max(0, hidden), Math::max))
        .orElse(now);
  }

  /** Whether it refuses reads, because it may lack a part of a transaction. */
  @Internal
  public boolean isBehindTransactions() {
    return replica.transactions().filter(PendingTransactions.Member::isBehind).isPresent();
  }

  /** Whether it knows a transaction that it has yet to show. */
  @Internal
  public boolean hasPendingTransactions() {
    return replica.transactions().filter(PendingTransactions.Member::isWaiting).isPresent();
  }

  /** The paths of the tables whose parts it waits for, before it shows a transaction. */
  @Internal
  public Set<String> awaitedTables() {
    return replica.transactions().map(PendingTransactions.Member::awaitedTables).orElse(Set.of());
  }

  private long lastTransaction() {
    return replica.transactions().map(PendingTransactions.Member::lastNumber).orElse(0L);
  }

  private boolean showsTransactions(long last) {
    return replica.transactions().map(one -> !one.isBehind() && one.showsUpTo(last)).orElse(true);
  }

  /** What it has yet to do, as far as it knows; asks nobody. */
  public List<QueueInfo> queue() {
    return latest().map(tenure -> tenure.queue().info()).orElse(List.of());
  }

  /** The parts that are on their way here. */
  public List<FetchInfo> fetches() {
    return downloads.now();
  }

  /** The table's mutations, as far as it knows; asks nobody. */
  public List<MutationStatus> mutations() {
    List<PartName> running =
        queue().stream()
            .filter(QueueInfo::executing)
            .map(info -> info.entry().action())
            .flatMap(
                action ->
                    action instanceof Action.MutatePart mutate
                        ? Stream.of(mutate.source())
                        : Stream.empty())
            .toList();
    List<MutationStatus> all = new ArrayList<>();
    latest()
        .ifPresent(
            tenure ->
                tenure
                    .log()
                    .mutations()
                    .entries()
                    .forEach(
                        (id, entry) -> {
                          List<PartName> toDo = MergePlanner.toDo(tenure, entry);
                          all.add(
                              new MutationStatus(
                                  id,
                                  entry,
                                  toDo.stream().filter(running::contains).toList(),
                                  toDo,
                                  Alters.failure(tenure, entry)));
                        }));
    return all;
  }

  /** What is being merged, or why nothing is. */
  public String explainMerges() {
    if (replica.stopped().contains(Activity.MERGES)) {
      return "merges are stopped, SYSTEM START MERGES resumes them";
    }
    long queued =
        queue().stream().filter(info -> info.entry().action() instanceof Action.MergeParts).count();
    return queued > 0
        ? queued + " merges are in system.replication_queue"
        : "no merge is planned: "
            + restarter.now().map(now -> now.planner().reason()).orElseGet(restarter::reason);
  }

  /** Puts the merges that are due into the log at once. Returns whether there were any. */
  @Internal
  public boolean planMerges() {
    return restarter.during(tenure -> restarter.latest().orElseThrow().planner().plan());
  }

  /**
   * SYSTEM SYNC REPLICA: waits until this replica has what was committed anywhere before the call.
   *
   * @throws EngineException TIMEOUT_EXCEEDED naming an entry that is left, and why
   */
  public void sync(SyncMode mode, Duration limit) {
    sync(mode, Set.of(), limit);
  }

  /**
   * The same; if replicas are named, LIGHTWEIGHT does not wait for what others put into the log.
   */
  public void sync(SyncMode mode, Set<String> from, Duration limit) {
    String newest =
        restarter.during(
            tenure -> {
              tenure.session().sync();
              tenure.log().pull();
              tenure.log().store();
              restarter.latest().orElseThrow().schema().follow();
              return tenure.queue().newest();
            });
    // A fetch may bring the awaited rows in one part with those of a later transaction.
    AtomicLong lastWhenThrough = new AtomicLong(-1);
    BooleanSupplier shown =
        () -> {
          lastWhenThrough.compareAndSet(-1, lastTransaction());
          return showsTransactions(lastWhenThrough.get());
        };
    // What the replica asks for by itself stands for an older entry, or for a part that broke.
    Predicate<QueueEntry> older =
        entry -> entry.storedUpTo(newest) || entry.entry().sourceReplica().isEmpty();
    Predicate<QueueEntry> awaited =
        switch (mode) {
          case DEFAULT -> older;
          case STRICT -> entry -> true;
          case LIGHTWEIGHT ->
              older
                  .and(entry -> entry.sources().isEmpty())
                  .and(
                      entry ->
                          from.isEmpty()
                              || entry.entry().sourceReplica().isEmpty()
                              || from.contains(entry.entry().sourceReplica()));
          case PULL -> entry -> false;
        };
    if (!restarter.await(
        replica.progress(),
        limit,
        tenure ->
            restarter.checks().waiting() == 0
                && tenure.log().isThrough(awaited)
                && (mode == SyncMode.PULL || shown.getAsBoolean())
                && !tenure.ended())) {
      List<QueueInfo> left = queue();
      if (left.isEmpty() && !readOnly() && !shown.getAsBoolean()) {
        throw replica.error(
            ErrorCode.TIMEOUT_EXCEEDED,
            "after %d s the replica still waits for the tables %s, which transactions have"
                + " written together with it; see their entries in system.replication_queue",
            limit.toSeconds(),
            awaitedTables());
      }
      throw replica.error(
          ErrorCode.TIMEOUT_EXCEEDED,
          "the replication queue has not drained: %s entries are left after %s s: %s",
          left.size(),
          limit.toSeconds(),
          left.stream()
              .findFirst()
              .filter(first -> !readOnly())
              .map(
                  first ->
                      first.node()
                          + " "
                          + first
                              .failure()
                              .map(why -> "has failed: " + why.getMessage())
                              .orElse(first.postponeReason()))
              .orElseGet(restarter::reason));
    }
  }

  /**
   * SYSTEM STOP and START. What runs of that kind is cancelled. It holds until the table is closed.
   */
  public void stop(Activity activity, boolean stop) {
    if (!(stop ? replica.stopped().add(activity) : replica.stopped().remove(activity))) {
      return;
    }
    latest()
        .ifPresent(
            tenure -> {
              tenure
                  .queue()
                  .retry(
                      entry ->
                          activity == Activity.FETCHES
                              ? entry.gets() || !stop
                              : activity == Activity.MERGES && !entry.sources().isEmpty());
              tenure.log().wake();
              tenure.changed();
            });
  }

  /**
   * SYSTEM RESTART REPLICA: reads all anew from the coordinator, and compares the parts with it.
   */
  public void restart() {
    restarter.end("it is restarted");
    restarter.during(tenure -> tenure);
  }

  /**
   * SYSTEM RESTORE REPLICA: creates the znodes again after the coordinator has lost them. The first
   * replica fills the table with its parts. The others reuse their equal parts and move the rest to
   * {@code detached/}. Once accepted, a restore continues by itself after any interruption.
   *
   * @throws EngineException BAD_ARGUMENTS if the znodes are there; METADATA_MISMATCH or
   *     INCOMPATIBLE_COLUMNS if the path has another table; UNFINISHED if it continues in the
   *     background
   */
  public void restore() {
    restore(false);
  }

  /**
   * As {@link #restore()}. If forced, a part whose unfinished mutations fail goes without them, and
   * a part of a transaction goes without the rest.
   */
  @Internal
  public void restore(boolean forced) {
    restarter.restoration().force(forced);
    new RestoreStatement(restarter).run();
  }

  /** Whether an unfinished restore has taken rows out of the table, so that reads are refused. */
  public boolean restoring() {
    return restarter.restoration().phase().hidesRows();
  }

  /**
   * A part of a shared table whose rows this replica lacks because it could not load it. It makes
   * no request.
   */
  @Internal
  public Optional<PartName> unloadedPart() {
    return replica.shared().flatMap(shared -> shared.unloadedPart(latest()));
  }

  /**
   * SYSTEM DROP REPLICA: deletes the znodes of another replica, which is gone for good.
   *
   * @return false if there is none of that name
   * @throws EngineException TABLE_WAS_NOT_DROPPED if it is active, is this one, or has the last
   *     copy of rows
   */
  public boolean dropReplica(String other) {
    return dropReplica(other, false);
  }

  /**
   * As {@link #dropReplica(String)}.
   *
   * @param allowsLoss whether rows that only that replica has are given up
   */
  public boolean dropReplica(String other, boolean allowsLoss) {
    requireOther(other);
    return Membership.expel(replica.ensemble().session(), replica.paths(), other, allowsLoss);
  }

  /** Throws what {@link #dropReplica(String, boolean)} would, and changes nothing. */
  public void checkDropReplica(String other, boolean allowsLoss) {
    requireOther(other);
    Membership.requireExpellable(replica.ensemble().session(), replica.paths(), other, allowsLoss);
  }

  private void requireOther(String other) {
    if (other.equals(name())) {
      throw replica.error(
          ErrorCode.TABLE_WAS_NOT_DROPPED,
          "SYSTEM DROP REPLICA cannot drop this server's own replica; use DROP TABLE");
    }
  }

  /** Whether each replica was active when this one last heard of it. It makes no request. */
  public SortedMap<String, Boolean> lastKnownReplicas() {
    return replica.shard().activity();
  }

  /** How many parts no replica had, since {@link #acknowledgeLostParts}. It makes no request. */
  public long unacknowledgedLostParts() {
    return replica.shard().lostParts().unacknowledged();
  }

  /**
   * SYSTEM ACKNOWLEDGE LOST ROWS: ends the finding about the parts lost so far, on all replicas.
   */
  public void acknowledgeLostParts() {
    restarter.during(
        tenure -> {
          replica.shard().lostParts().acknowledge(tenure.session(), tenure.paths());
          return tenure;
        });
  }

  /** Has a part looked through in the background, and fetched anew if it is broken. */
  public void check(PartName part) {
    restarter.checks().damaged(part);
  }

  /** Fails when what the queue and the parts promise does not hold. For tests; asks nobody. */
  public void checkInvariants() {
    replica.parts().checkInvariants();
    restarter.now().ifPresent(now -> now.tenure().queue().checkInvariants());
  }

  // For its engine

  /** Begins to become active. Does not wait. */
  public void start() {
    restarter.start();
  }

  /** Waits until it is active, or has failed to once. */
  public void awaitStart() {
    restarter.awaitAttempt();
  }

  /** Heeds settings that have changed. */
  public void reconfigure(ReplicaSettings before) {
    if (before.format() != replica.settings().format()
        || before.flag(ReplicaSettings.PREFIXED_ENDPOINT)
            != replica.settings().flag(ReplicaSettings.PREFIXED_ENDPOINT)
        || before.flag(ReplicaSettings.CAN_LEAD)
            != replica.settings().flag(ReplicaSettings.CAN_LEAD)) {
      restarter.end("its settings have changed");
      restarter.awaitAttempt();
    }
    restarter
        .now()
        .ifPresent(
            now -> {
              now.cleanup().start();
              now.tenure().changed();
            });
  }

  /** The forms that new parts get. Waits for an attempt to become active if there has been none. */
  public PartForms partForms() {
    if (!replica.shard().known() && replica.statedForms().isEmpty()) {
      restarter.awaitAttempt();
    }
    return replica.partForms();
  }

  /** For inserts and OPTIMIZE. */
  public Tenures tenures() {
    return restarter;
  }

  /** ALTERs and mutations. */
  public Alters alters() {
    return new Alters(restarter, tenure -> restarter.latest().orElseThrow().schema());
  }

  /** MOVE PARTITION TO SHARD. */
  public ShardMove shardMove(String partition, TablePaths to, Awaited awaited) {
    return new ShardMove(
        restarter,
        tenure -> restarter.latest().orElseThrow().schema(),
        positions().znodes(),
        restarter.checks(),
        partition,
        to,
        awaited);
  }

  /** Commands about partitions. */
  public Partitions partitions() {
    return new Partitions(restarter);
  }

  /**
   * {@code select_sequential_consistency}: which parts a read may see that begins after this call.
   *
   * @throws EngineException REPLICA_IS_NOT_IN_QUORUM if it lacks a part that has had its quorum
   */
  public Predicate<PartName> confirmed() {
    return restarter.during(
        tenure -> {
          tenure.session().sync();
          tenure.log().pull();
          List<QueueEntry> missing =
              tenure
                  .queue()
                  .open(
                      entry ->
                          entry.gets()
                              && (entry.entry().quorum() > 0
                                  || entry.entry().sourceReplica().isEmpty()));
          VirtualParts here =
              VirtualParts.of(replica.parts().active().stream().map(Part::name).toList());
          requireNothingHidden();
          Quorums quorums = Quorums.read(tenure);
          for (QueueEntry entry : missing) {
            PartName part = entry.produces().get(0);
            if (quorums.required(part) == 0 && here.holding(part).isEmpty()) {
              throw replica.error(
                  ErrorCode.REPLICA_IS_NOT_IN_QUORUM,
                  "this replica does not yet have part %s, which may already have reached its"
                      + " quorum; ask another replica, or run SYSTEM SYNC REPLICA",
                  part);
            }
          }
          // Parts that came since may wait for a quorum; what was made of earlier ones does not.
          return part ->
              quorums.required(part) == 0
                  && (!here.within(part.partition(), part.minBlock(), part.maxBlock()).isEmpty()
                      || mayCompleteTransaction(part));
        });
  }

  /** Leaving out such a later part could tear a transaction, so its quorum is looked up. */
  private boolean mayCompleteTransaction(PartName part) {
    return replica.transactions().filter(PendingTransactions.Member::takesPart).isPresent()
        && withoutPendingQuorum().test(part);
  }

  /** A hidden part may have had its quorum. */
  private void requireNothingHidden() {
    List<PartName> hidden =
        replica.transactions().map(member -> member.readers().hidden()).orElse(List.of());
    long last = lastTransaction();
    if (!hidden.isEmpty()
        && !restarter.await(replica.progress(), HIDDEN_WAIT, any -> showsTransactions(last))) {
      throw replica.error(
          ErrorCode.REPLICA_IS_NOT_IN_QUORUM,
          "this replica can't show part %s yet, because the part waits for the other parts"
              + " of a transaction; ask another replica, or run SYSTEM SYNC REPLICA",
          hidden.get(0));
    }
  }

  /** Tells which of the parts that were active before this call wait for no quorum. */
  @Internal
  public Predicate<PartName> withoutPendingQuorum() {
    Quorums quorums = restarter.during(Quorums::read);
    return part -> quorums.required(part) == 0;
  }

  /** FETCH PARTITION without comparing the two tables. */
  public void fetchToDetached(Coordinator session, TablePaths from, Predicate<PartName> meant)
      throws IOException {
    fetchToDetached(session, from, meant, /* forced= */ true, directories -> {});
  }

  /** FETCH PARTITION with a check that does not look at the parts. */
  public void fetchToDetached(
      Coordinator session,
      TablePaths from,
      Predicate<PartName> meant,
      boolean forced,
      Runnable check)
      throws IOException {
    fetchToDetached(session, from, meant, forced, directories -> check.run());
  }

  /** Checks the downloaded parts of a FETCH, and may rewrite them. */
  @Internal
  public interface FetchCheck {
    void run(Map<PartName, String> directories) throws IOException;
  }

  /**
   * FETCH PARTITION: brings parts of another replicated table to {@code detached/}.
   *
   * @param forced also takes parts that have yet to follow an ALTER of their table
   * @param check runs before the parts are moved to {@code detached/}. It runs again afterwards,
   *     because an ALTER in between does not know of them. If it throws, the parts are removed
   * @throws EngineException NO_ACTIVE_REPLICAS; PARTITION_DOESNT_EXIST; PARTITION_ALREADY_EXISTS
   *     when such parts are in {@code detached/} already
   */
  @Internal
  public void fetchToDetached(
      Coordinator session,
      TablePaths from,
      Predicate<PartName> meant,
      boolean forced,
      FetchCheck check)
      throws IOException {
    if (replica.shared().isPresent()) {
      throw replica.error(
          ErrorCode.NOT_IMPLEMENTED,
          "a shared table cannot FETCH parts of other tables; use ATTACH PARTITION FROM or"
              + " INSERT SELECT");
    }
    if (Replica.partNames(replica.parts().detached()).stream().anyMatch(meant)) {
      throw replica.error(
          ErrorCode.PARTITION_ALREADY_EXISTS,
          "the parts to fetch are already in detached/; attach or drop them first");
    }
    session.sync();
    List<Peer> peers = downloads.best(Peer.all(session, from));
    Peer best =
        peers.stream()
            .max(
                Comparator.comparingLong(Peer::logPointer)
                    .thenComparingInt(peer -> -session.children(peer.paths().queue()).size()))
            .orElseThrow(
                () ->
                    replica.error(
                        ErrorCode.NO_ACTIVE_REPLICAS,
                        "can't fetch from %s: no replica is active there; start one, and try again",
                        from.root()));
    List<PartName> parts =
        VirtualParts.of(
                Replica.partNames(session.children(best.paths().parts())).stream()
                    .filter(meant)
                    .toList())
            .names();
    if (parts.isEmpty()) {
      throw replica.error(
          ErrorCode.PARTITION_DOESNT_EXIST,
          "can't fetch: the replica %s has no such parts; check the partition or part name",
          best.paths().root());
    }
    Disk disk = replica.local().directory();
    List<Downloads.Received> received = new ArrayList<>();
    int placed = 0;
    try {
      for (PartName part : parts) {
        received.add(
            downloads.fetch(
                Downloads.offer(session, peers, part)
                    .orElseThrow(
                        () ->
                            replica.error(
                                ErrorCode.NO_REPLICA_HAS_PART,
                                "can't fetch part %s: it was removed meanwhile from the"
                                    + " source table, perhaps by a merge; try again",
                                part)),
                true,
                restarter::requireOpen));
      }
      Map<PartName, String> directories = new TreeMap<>();
      received.forEach(part -> directories.put(part.part(), part.directory()));
      check.run(directories);
      replica.registry().notes().prune(); // of parts that were deleted by hand
      disk.createDirectories("detached");
      for (Downloads.Received part : received) {
        disk.rename(part.directory(), "detached/" + part.part());
        placed++;
      }
      directories.replaceAll((part, temporary) -> "detached/" + part);
      check.run(directories);
      if (!forced) {
        requireAltered(session, from, parts);
      }
      disk.syncDirectory("detached");
      disk.syncDirectory("");
    } catch (Throwable e) {
      for (Downloads.Received part : received.subList(0, placed)) {
        try {
          replica.parts().dropDetached(part.part().text());
        } catch (IOException left) {
          e.addSuppressed(left);
        }
      }
      for (Downloads.Received part : received.subList(placed, received.size())) {
        replica.registry().deleteTemporary(part.directory());
      }
      throw e;
    }
  }

  /** Reads a temporary copy of a part. */
  @Internal
  public interface CopyReader {
    void read(Disk files, PartName part) throws IOException;
  }

  /**
   * Shows copies of the parts that the queue has yet to fetch, also while fetches are stopped. The
   * table must not be shared.
   *
   * @param shown the parts that need no copy; it gets those that are read
   * @return false if some missing rows cannot be read in time
   */
  @Internal
  public boolean readMissing(Set<PartName> shown, Duration limit, CopyReader reader) {
    long deadline = replica.time().monotonicNanos() + limit.toNanos();
    return restarter.during(
        tenure -> {
          if (restarter.checks().waiting() > 0 || !showsTransactions(lastTransaction())) {
            return false;
          }
          for (QueueEntry entry : tenure.queue().open(one -> one.sources().isEmpty())) {
            for (PartName part : entry.produces()) {
              if (replica.parts().covering(part).isPresent()
                  || shown.stream().anyMatch(one -> one.covers(part))) {
                continue;
              }
              Optional<Downloads.Received> copy =
                  part.patch() ? Optional.empty() : download(tenure, part, deadline);
              if (copy.isEmpty()) {
                return false;
              }
              try {
                reader.read(
                    replica.local().directory().within(copy.get().directory()), copy.get().part());
                shown.add(copy.get().part());
              } finally {
                replica.registry().deleteTemporary(copy.get().directory());
              }
            }
          }
          return true;
        });
  }

  /** A part, or one that covers it, from the first replica that sends it. */
  private Optional<Downloads.Received> download(Tenure tenure, PartName part, long deadlineNanos) {
    Cancellation statement = Cancellation.current();
    Runnable wanted =
        () -> {
          statement.check();
          tenure.requireGoing();
          if (replica.time().monotonicNanos() - deadlineNanos > 0) {
            throw replica.error(
                ErrorCode.TIMEOUT_EXCEEDED, "fetching part %s has timed out; try again", part);
          }
        };
    for (Map.Entry<Peer, List<PartName>> peer :
        Peer.parts(tenure.session(), downloads.best(tenure.others())).entrySet()) {
      Optional<Downloads.Offer> offer =
          VirtualParts.of(peer.getValue())
              .holding(part)
              .flatMap(cover -> Downloads.offer(tenure.session(), List.of(peer.getKey()), cover));
      try {
        if (offer.isPresent()) {
          wanted.run();
          return Optional.of(downloads.fetch(offer.get(), false, wanted));
        }
      } catch (IOException | EngineException e) {
        statement.check();
        replica.log(System.Logger.Level.WARNING, "can't copy part %s: %s", part, e);
      }
    }
    return Optional.empty();
  }

  /** Such a part has columns or indexes that its table's definition no longer describes. */
  private void requireAltered(Coordinator session, TablePaths from, List<PartName> parts) {
    Predicate<Alter.Command> matters =
        command ->
            MutationEntry.computesColumn(command)
                || (SchemaHistory.keeps(command) && !(command instanceof Alter.ModifyColumn));
    Znodes.data(session, from.mutations())
        .forEach(
            (id, node) -> {
              MutationEntry mutation = MutationEntry.parse(node.text());
              if (mutation.alterVersion() >= 0
                  && parts.stream().anyMatch(part -> MutationList.awaits(mutation, part))
                  && mutation.parsedCommands().orElse(List.of()).stream().anyMatch(matters)) {
                throw replica.error(
                    ErrorCode.BAD_ARGUMENTS,
                    "can't fetch from %s, whose parts still await an ALTER; wait for its"
                        + " mutation %s, or set %s = 1 to fetch the parts unchanged, with columns"
                        + " that may not match the table's definition",
                    from.root(),
                    id,
                    ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
              }
            });
  }

  /** Begins nothing more, and cancels what runs. Does not wait. */
  public void halt() {
    restarter.halt();
  }

  /** Halts, and begins the work of {@link #close} in the background. */
  @Internal
  public void beginClose() {
    restarter.beginClose();
  }

  /** Halts, waits for what runs, and ceases to be active. Closing twice is harmless. */
  public void close() {
    restarter.close();
    moves.close();
  }

  /** Closes it and deletes its znodes. */
  public void drop() {
    close();
    for (int attempt = 1; ; attempt++) {
      try {
        Coordinator session = replica.ensemble().session();
        Activation.end(replica, session);
        Membership.leave(session, replica.paths(), name());
        // A table that other replicas still have must not pass for restored.
        RestoreReservation.heldBy(session, replica)
            .filter(any -> Membership.find(session, replica.paths()).isEmpty())
            .ifPresent(one -> Znodes.each(session, List.of(one.deleting())));
        return;
      } catch (SessionLostException e) {
        if (attempt == DROP_ATTEMPTS) {
          throw e.within(
              "the table is dropped here, but its znodes are left; use SYSTEM DROP REPLICA '%s' FROM ZKPATH '%s'"
                  .formatted(name(), path()));
        }
      }
    }
  }

  /** Since when the replica has tried to become active; 0 if it has not. */
  @Internal
  public long readOnlySinceMillis() {
    return restarter.inactiveMillis();
  }

  /** Why the last pull of the log has failed; empty if it has not. */
  @Internal
  public Optional<String> pullFailure() {
    return restarter.pullFailure();
  }
}
