package io.coppice.replicated.restore;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.health.Membership;
import io.coppice.replicated.health.Watermark;
import io.coppice.replicated.producer.HeldPositions;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.RestoreReservation;
import io.coppice.replicated.replica.RestoresZnode;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.transaction.PendingTransactions.Member;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;

/**
 * The restore of one replica. The statement only records the request. The steps are part of
 * becoming active and may be repeated, so a restore continues after a crash or a lost session.
 *
 * <pre>
 *   REQUESTED  delete the table's znodes if they are older than this replica has seen them;
 *              save hard links to all parts; join the table, and claim it if it never had a part
 *   SAVED      delete the parts under their old names; with the claim, add the saved ones;
 *              reuse those that the table has, detach the others
 *   FETCHING   only if rows were detached that the table may have: wait for the queue
 * </pre>
 *
 * <p>Thread-safe. The steps are called by one thread at a time, while no tenure is served.
 */
public final class Restoration {
  private final Replica replica;
  private final Watermark watermark;
  private final HeldPositions positions;
  private final SavedParts saved;
  private final Turn requesting;
  private volatile RestorePhase phase;
  private volatile boolean forced;
  private volatile Optional<EngineException> refusal = Optional.empty();

  /** False while it is known that no earlier attempt has detached parts. */
  private volatile boolean resumed = true;

  /** Reads how far an earlier process has come. */
  public Restoration(Replica replica) {
    this(replica, new Watermark(replica));
  }

  /** Reads how far an earlier process has come, and shares the replica's watermark. */
  public Restoration(Replica replica, Watermark watermark) {
    this(replica, watermark, new HeldPositions(replica));
  }

  /**
   * Reads how far an earlier process has come, and shares the replica's watermark and positions.
   */
  public Restoration(Replica replica, Watermark watermark, HeldPositions positions) {
    this.positions = positions;
    this.watermark = watermark;
    this.replica = replica;
    this.saved = new SavedParts(replica);
    this.requesting = new Turn(replica.services().scheduler(), "restore the replica");
    try {
      phase = RestorePhase.read(replica.local().directory());
    } catch (IOException e) {
      throw replica.typed(e);
    }
  }

  /** Says whether it restores a part without its failing mutations, or a part of a transaction. */
  public void force(boolean now) {
    forced = now;
  }

  /** How far it has come. */
  public RestorePhase phase() {
    return phase;
  }

  /** Whether the replica has yet to join and to sort its parts. */
  public boolean pending() {
    return phase == RestorePhase.REQUESTED || phase == RestorePhase.SAVED;
  }

  /** Why the last request was withdrawn before anything was changed. */
  public Optional<EngineException> refusal() {
    return refusal;
  }

  /**
   * Records the request, unless a restore is under way. A replica that cannot be the first, and has
   * nothing to add, goes on with the outdated znodes instead.
   *
   * @return whether the request is new
   * @throws EngineException BAD_ARGUMENTS if the replica has its current znodes; as {@link
   *     OutdatedZnodes#requireDeletable}
   */
  public boolean request() {
    return requesting.take(
        () -> {
          if (pending()) {
            return false;
          }
          Coordinator session = replica.ensemble().session();
          session.sync();
          boolean outdated = watermark.isAhead(session);
          if (!outdated && joined(session)) {
            if ((forced && cancelReservation(session)) || phase == RestorePhase.FETCHING) {
              refusal = Optional.empty();
              return false;
            }
            throw nothingToRestore(session);
          }
          try {
            if (outdated) {
              OutdatedZnodes.requireDeletable(replica, session, watermark.changedMillis());
              if (joined(session)) {
                RestoredPartners partners = RestoredPartners.ofClaim(replica, session);
                if (!forced
                    && partners.mayBeTorn()
                    && OutdatedZnodes.lackNoChange(replica, session, watermark)) {
                  watermark.lower(session);
                  refusal = Optional.empty();
                  return false;
                }
                partners.taking(forced);
              }
            }
            refusal = Optional.empty();
            resumed = phase != RestorePhase.NONE;
            enter(RestorePhase.REQUESTED);
          } catch (IOException e) {
            throw replica.typed(e);
          }
          return true;
        });
  }

  private EngineException nothingToRestore(Coordinator session) {
    return replica.error(
        ErrorCode.BAD_ARGUMENTS,
        "nothing to restore: the replica's znodes exist in ZooKeeper%s",
        RestoreReservation.of(session, replica)
            .map(
                one ->
                    (". The table waits for replica %s to restore it. If that replica is"
                            + " gone for good, set %s = 1 to restore the table from this replica,"
                            + " which can lose rows that only the other replica had")
                        .formatted(one.replica(), ChangeKeys.COPPICE_ALLOW_ROW_LOSS))
            .orElse(""));
  }

  /** Takes the table as it is, for good. False if it waited for no other replica. */
  private boolean cancelReservation(Coordinator session) {
    Optional<RestoreReservation> reserved = RestoreReservation.of(session, replica);
    reserved.ifPresent(one -> Znodes.each(session, List.of(one.deleting())));
    return reserved.isPresent();
  }

  private void enter(RestorePhase next) throws IOException {
    next.write(replica.local().directory());
    phase = next;
  }

  private boolean joined(Coordinator session) {
    return session.get(replica.own().host()).isPresent();
  }

  /**
   * The steps before the replica becomes active.
   *
   * @param between run between parts; what it throws ends the attempt
   * @throws EngineException PART_IS_TEMPORARILY_LOCKED while another replica fills the table
   */
  public void beforeActivation(Coordinator session, Runnable between) throws IOException {
    replica.transactions().ifPresent(member -> member.compareBy(watermark::isAhead));
    if (!pending()) {
      return;
    }
    session.sync();
    // Before SAVED it has not been active with new znodes.
    if (phase == RestorePhase.REQUESTED
        && !Znodes.text(session.get(replica.own().host())).isEmpty()) {
      replica.log(
          Level.WARNING, "the table's outdated znodes are deleted; restore the other replicas too");
      OutdatedZnodes.delete(replica, session);
    }
    OutdatedZnodes.finish(replica.paths(), session);
    try {
      if (phase == RestorePhase.REQUESTED) {
        if (!joined(session)) {
          claiming(session); // refuses or waits before any work is done
          schemaToJoinWith(session);
        }
        replica.shared().ifPresent(shared -> shared.beginWithoutTable(replica, session));
        saved.save(forced, !joined(session) && !filled(session), between);
      }
      if (!joined(session)) {
        Membership.join(
            session,
            replica.paths(),
            replica.name(),
            replica.identity(),
            schemaToJoinWith(session),
            replica.settings().classic(),
            () -> claiming(session));
      }
    } catch (EngineException e) {
      if (phase == RestorePhase.REQUESTED && permanent(e) && !joined(session)) {
        saved.delete();
        refusal = Optional.of(e);
        enter(RestorePhase.NONE);
      } else if (!session.ended() && session.get(replica.paths().of("dropped/lock")).isPresent()) {
        throw replica.error(
            ErrorCode.PART_IS_TEMPORARILY_LOCKED,
            "the restore waits for another replica, which is deleting the table's old"
                + " znodes; it continues when that replica has finished");
      }
      throw e;
    }
    if (phase == RestorePhase.REQUESTED) {
      MissedAlters.note(replica, session, saved.copies());
      replica.registry().noteRestore();
    }
    // Again if it is SAVED already: a write that failed may not be durable.
    enter(RestorePhase.SAVED);
    if (!Znodes.text(session.get(replica.own().host())).isEmpty()) {
      return; // it has been active since it joined, and may have followed ALTERs
    }
    if (MissedAlters.sharesHistory(replica, session)) {
      return; // it follows the later ALTERs like any replica that was away
    }
    Optional<TableSchema> other = otherSchema(session);
    replica
        .local()
        .adoptRestored(create -> other.map(schema -> schema.appliedTo(create)).orElse(create));
  }

  private static boolean permanent(EngineException failure) {
    return List.of(
            ErrorCode.METADATA_MISMATCH,
            ErrorCode.INCOMPATIBLE_COLUMNS,
            ErrorCode.CANNOT_RESTORE_TABLE,
            ErrorCode.NOT_IMPLEMENTED)
        .contains(failure.code());
  }

  private Optional<TableSchema> otherSchema(Coordinator session) {
    return Membership.find(session, replica.paths())
        .map(Membership.Existing::schema)
        .filter(schema -> !replica.schema().same(schema));
  }

  /** A replica may differ from a filled table by what an ALTER changes, and by nothing else. */
  private TableSchema schemaToJoinWith(Coordinator session) {
    Optional<TableSchema> other = otherSchema(session);
    if (other.isEmpty()) {
      return replica.schema();
    }
    TableSchema altered =
        filled(session)
            ? TableSchema.of(
                other.get().appliedTo(replica.local().create()),
                replica.local().profile(),
                replica.settings().format())
            : replica.schema();
    altered.requireSame(other.get());
    return altered;
  }

  private boolean filled(Coordinator session) {
    return !session.children(replica.paths().blockNumbers()).isEmpty();
  }

  /** The operations that go with joining the table as it is now. */
  private List<Op> claiming(Coordinator session) {
    TablePaths paths = replica.paths();
    if (Membership.find(session, paths).isEmpty()) {
      return claim(session, Optional.empty(), 0);
    }

    Optional<RestoreClaim> claim = RestoreClaim.read(session, paths);
    Optional<RestoreClaim> open = claim.filter(one -> !one.finished());
    Optional<String> holder =
        open.map(RestoreClaim::replica)
            .filter(name -> session.get(paths.replica(name).host()).isPresent());
    if (holder.isPresent()) {
      if (holder.get().equals(replica.name())) {
        return List.of(); // an earlier request has arrived late
      }
      throw replica.error(
          ErrorCode.PART_IS_TEMPORARILY_LOCKED,
          "the restore waits for replica %s, which has begun to add its parts to the table and must finish first. If that replica is down, start it. If it is gone for good, run SYSTEM DROP REPLICA",
          holder.get());
    }
    // A claim that is still open is of a replica that was dropped.
    if (!filled(session)) {
      return claim(session, claim, session.get(paths.metadata()).map(Znode::version).orElse(0));
    }
    List<Op> ops = new ArrayList<>(RestoredPartners.joining(replica, session, claim, forced));
    ops.add(
        open.map(one -> one.finishing(paths))
            .orElseGet(() -> RestoreClaim.unchanged(paths, claim)));
    return ops;
  }

  private List<Op> claim(Coordinator session, Optional<RestoreClaim> earlier, int schemaVersion) {
    if (replica.parts().active().stream().anyMatch(part -> part.name().patch())) {
      throw replica.error(
          ErrorCode.NOT_IMPLEMENTED,
          "can't restore the table from this replica: it has patch parts, which refer to"
              + " parts by names that the restore would change; restore a ClickHouse replica first");
    }
    List<Op> ops =
        new ArrayList<>(
            RestoreClaim.taking(replica.paths(), earlier, replica.name(), schemaVersion));
    ops.addAll(MissedAlters.telling(replica, session));
    ops.addAll(RestoresZnode.restoring(replica, session));
    boolean takesPart = replica.transactions().filter(Member::takesPart).isPresent();
    boolean passedOn = earlier.filter(RestoreClaim::finished).isPresent();
    if (passedOn && phase == RestorePhase.REQUESTED && !hasRows()) {
      // It adds nothing to a table that another replica has restored, and clones nothing either.
      if (takesPart && RestoreReservation.of(session, replica).isEmpty()) {
        ops.add(RestoreReservation.creating(replica.paths().root(), replica.name()));
      }
      return ops;
    }
    RestoredPartners partners = RestoredPartners.ofClaim(replica, session);
    if (passedOn && !forced && partners.isSettledElsewhere()) {
      return List.of(RestoreClaim.unchanged(replica.paths(), earlier));
    }
    ops.addAll(partners.taking(forced));
    if (replica.transactions().filter(Member::takesPart).isPresent()) {
      ops.addAll(EarlierReplicas.telling(replica, session));
    }
    return ops;
  }

  private boolean hasRows() {
    return replica.parts().active().stream()
        .anyMatch(part -> part.loaded().orElseThrow().rowCount() > 0);
  }

  /**
   * Deletes the parts that have no znode. They are saved, and their names may be given out again.
   *
   * @throws EngineException PART_IS_TEMPORARILY_LOCKED while one of them is being read
   */
  public void beforeRecovery(Tenure tenure) throws IOException {
    EarlierReplicas.heed(tenure);
    if (phase != RestorePhase.SAVED) {
      return;
    }
    if (replica.transactions().filter(Member::takesPart).isPresent()) {
      leaveTransactions(tenure.session(), replica.transactions().get());
    }
    PartRegistry registry = replica.registry();
    registry.load(tenure);
    registry.trust();
    replica.parts().replace(List.of(), unregistered(replica.parts().active()));
    unregistered(replica.parts().parts()).forEach(replica.parts()::expire);
    replica.local().deleteUnused();
    List<PartName> left = unregistered(replica.parts().parts());
    if (!left.isEmpty()) {
      throw replica.error(
          ErrorCode.PART_IS_TEMPORARILY_LOCKED,
          "the restore waits for a query or transaction that reads part %s; let it"
              + " finish, or end it",
          left.get(0));
    }
  }

  /** Other rows may get the names that a pending transaction hides. */
  private void leaveTransactions(Coordinator session, Member member) throws IOException {
    boolean filling = RestoreReservation.heldBy(session, replica).isPresent();
    if (filling && member.isWaiting() && !member.areAllOpen()) {
      throw replica.error(
          ErrorCode.PART_IS_TEMPORARILY_LOCKED,
          "the restore waits for the server to open its tables, and then continues by" + " itself");
    }
    if (filling) {
      member.showWhole();
    }
    if (member.isWaiting()) {
      member.fallBehind(true);
    }
  }

  private List<PartName> unregistered(List<Part> parts) {
    Set<PartName> registered = replica.registry().registered();
    return parts.stream().map(Part::name).filter(name -> !registered.contains(name)).toList();
  }

  /** The steps between recovery and the start of the queue. */
  public void afterRecovery(Tenure tenure) throws IOException {
    Coordinator session = tenure.session();
    if (phase == RestorePhase.SAVED) {
      Optional<RestoreClaim> claim = RestoreClaim.read(session, replica.paths());
      if (claim
          .filter(one -> !one.finished() && one.replica().equals(replica.name()))
          .isPresent()) {
        new Publishing(tenure, saved, positions).run(claim.get());
      } else if (!positions.znodes().exist(tenure)) {
        // The first replica knew no producers, and may have had their rows all the same.
        SortedMap<String, Position> unknown = Position.unknown(positions.lastSeen());
        positions
            .znodes()
            .edit(
                tenure,
                any -> true,
                all -> unknown.forEach((key, position) -> all.putIfAbsent(key, position)));
      }
      boolean member = session.get(RestoreClaim.member(replica)).isPresent();
      boolean detachedBefore = resumed;
      resumed = true;
      boolean overlapping = new Rejoining(tenure, saved).run(claim.filter(one -> !member));
      enter(overlapping || detachedBefore ? RestorePhase.FETCHING : RestorePhase.NONE);
      replica.log(Level.INFO, "restored with %d parts", replica.parts().active().size());
    }
    if (pending()) {
      return; // requested during this attempt, which the statement ends
    }
    saved.delete();
    Znodes.each(
        session,
        List.of(Op.create(RestoreClaim.member(replica), ""))); // refused if there is no claim
    if (phase == RestorePhase.FETCHING) {
      String newest = tenure.queue().newest();
      Duty finishing =
          tenure.duty(
              "finish the restore", Scheduler.Lane.COORDINATION, () -> finish(tenure, newest));
      tenure.onChange(
          () -> {
            if (phase == RestorePhase.FETCHING) {
              finishing.wake();
            }
          });
    }
  }

  private void finish(Tenure tenure, String newest) {
    Predicate<QueueEntry> bringsRows =
        entry ->
            entry.sources().isEmpty()
                && !entry.produces().isEmpty()
                && (entry.storedUpTo(newest) || entry.entry().sourceReplica().isEmpty());
    requesting.take(
        () -> {
          if (phase == RestorePhase.FETCHING && tenure.queue().open(bringsRows).isEmpty()) {
            try {
              enter(RestorePhase.NONE);
            } catch (IOException e) {
              throw replica.typed(e);
            }
            replica.progress().raise();
          }
          return phase;
        });
  }
}
