package io.coppice.replicated.restore;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.replicated.health.Membership;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.RestoreReservation;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.TransactionGuards;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.transaction.PendingTransactions.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides whether a replica may fill a table that it restores. Another replica may lack a
 * transaction without knowing of it, so one replica must fill all tables that transactions connect.
 * It takes a {@link RestoreReservation} of each with its first claim.
 *
 * <p>An object is one look at ZooKeeper. Its operations are refused if what they rest on has
 * changed. Confined to one thread.
 */
final class RestoredPartners {
  private final Replica replica;
  private final Coordinator session;
  private final String own;

  /** The tables that are open here under this replica's name, by their paths. */
  private final Map<String, Member> open = new LinkedHashMap<>();

  private final List<Op> ops = new ArrayList<>();
  private final List<String> objections = new ArrayList<>();

  /** The other replicas that have filled a connected table, or will. */
  private final Set<String> sources = new TreeSet<>();

  private Optional<String> awaited = Optional.empty();
  private boolean mayBeTorn;

  private RestoredPartners(Replica replica, Coordinator session) {
    this.replica = replica;
    this.session = session;
    this.own = replica.paths().root();
    replica.transactions().ifPresent(this::learnLinks);
  }

  /** Looks at the tables that are connected with one that the replica is about to claim. */
  static RestoredPartners ofClaim(Replica replica, Coordinator session) {
    RestoredPartners partners = new RestoredPartners(replica, session);
    partners.reserve();
    return partners;
  }

  /** The znodes that are left may name partners of which the replica has not read yet. */
  private void learnLinks(Member member) {
    member.neighbours().forEach(other -> open.put(other.key().path(), other));
    Map<String, List<String>> links = TransactionGuards.links(session, open.keySet());
    Set<String> absent = new TreeSet<>();
    links.values().forEach(absent::addAll);
    absent.removeAll(open.keySet());
    List<String> dropped = TransactionGuards.dropped(session, List.copyOf(absent));
    try {
      for (Map.Entry<String, List<String>> table : links.entrySet()) {
        Member linked = open.get(table.getKey());
        Set<String> unknown = new TreeSet<>(table.getValue());
        dropped.forEach(unknown::remove);
        unknown.removeAll(linked.partners()); // a detached one has not fallen behind by this look
        linked.pair(unknown);
      }
    } catch (IOException e) {
      throw replica.typed(e);
    }
  }

  private void reserve() {
    Optional<Member> member = replica.transactions().filter(Member::takesPart);
    Set<String> group = member.map(Member::group).orElse(Set.of(own));
    Map<String, RestoreReservation> reserved = RestoreReservation.read(session, group);
    reserved.values().stream().filter(this::isForeign).forEach(this::objectTo);
    Optional<RestoreReservation> ofOwn = Optional.ofNullable(reserved.get(own));
    if (member.isEmpty()) {
      ops.add(ofOwn.map(RestoreReservation::deleting).orElse(RestoreReservation.absent(own)));
      return;
    }
    ops.add(
        ofOwn
            .map(one -> one.givenTo(replica.name()))
            .orElse(RestoreReservation.creating(own, replica.name())));
    ops.addAll(TransactionGuards.linking(session, replica.paths(), member.get().partners()));
    if (!member.get().areAllOpen()) {
      awaited = Optional.of("the server to open its tables");
      return;
    }
    for (String path : group) {
      if (!path.equals(own)) {
        inspect(new TablePaths(path), Optional.ofNullable(reserved.get(path)));
      }
    }
    mayBeTorn = group.stream().filter(open::containsKey).map(open::get).anyMatch(Member::mayBeTorn);
    if (mayBeTorn) {
      objections.add(
          "it may have only a part of a transaction. Restore the transaction's tables on another replica first"
              + (replica.registry().hasUndecided()
                  ? ", or restart this server, which then reads the parts of its unanswered commit"
                  : "")
              + adviceIfAlone());
    }
  }

  /** Whether the only objection is that the replica may have a part of a transaction. */
  boolean mayBeTorn() {
    return mayBeTorn && objections.size() == 1;
  }

  private boolean isForeign(RestoreReservation reservation) {
    return !reservation.replica().equals(replica.name());
  }

  private void objectTo(RestoreReservation reservation) {
    sources.add(reservation.replica());
    objections.add(
        "replica %s has begun to restore the tables that were written together with it, and this one may lack a transaction. Restore %s there first"
            .formatted(reservation.replica(), reservation.table()));
  }

  private void objectTo(TablePaths other, Optional<RestoreClaim> claim) {
    claim.ifPresent(one -> sources.add(one.replica()));
    String objection =
        "%s was restored from %s, so the two may get only a part of a transaction. Restore this table there first"
            .formatted(
                other.root(), claim.map(one -> "replica " + one.replica()).orElse("elsewhere"));
    objections.add(objection + adviceIfAlone());
  }

  /** Perhaps only this replica finds the znodes outdated. */
  private String adviceIfAlone() {
    return session.get(replica.own().host()).isEmpty()
        ? ""
        : ". If there is nothing to restore, run SYSTEM DROP REPLICA '%s' FROM ZKPATH '%s' there and try again"
            .formatted(replica.name(), own);
  }

  private void inspect(TablePaths other, Optional<RestoreReservation> reserved) {
    Member member = open.get(other.root());
    if (member == null) {
      objections.add(
          ("it lacks the table at %s, which transactions have written together with this"
                  + " one. Attach that table, or first restore a replica that has both")
              .formatted(other.root()));
      return;
    }
    String host = other.replica(replica.name()).host();
    boolean joined = session.get(host).isPresent();
    boolean exists = Membership.find(session, other).isPresent();
    Optional<RestoreClaim> claim = exists ? RestoreClaim.read(session, other) : Optional.empty();
    Optional<RestoreClaim> foreign = claim.filter(one -> !one.replica().equals(replica.name()));
    if (joined && !member.isAhead(session)) {
      if (!member.pullLog()) { // it may list a transaction that this table lacks
        awaited = Optional.of(other.root() + " to read its log");
      } else if (member.isBehind() && foreign.isPresent()) {
        objectTo(other, foreign);
      }
    } else if (!joined && exists && isTaken(other, foreign)) {
      objectTo(other, foreign);
    } else if (reserved.isEmpty()) {
      Znodes.createAncestors(session, other.root());
      ops.add(RestoreReservation.creating(other.root(), replica.name()));
      ops.add(exists ? RestoreClaim.unchanged(other, claim) : stillMissing(other));
      if (joined) {
        ops.add(Op.check(host, Op.ANY)); // a claim of new znodes may have the same version
      }
    }
  }

  private boolean isTaken(TablePaths other, Optional<RestoreClaim> foreign) {
    return foreign.filter(one -> !one.finished()).isPresent()
        || !session.children(other.blockNumbers()).isEmpty();
  }

  private Op stillMissing(TablePaths other) {
    return Op.checkAbsent(session.get(other.root()).isEmpty() ? other.root() : other.metadata());
  }

  /**
   * Whether the replica that decides for the connected tables has joined this one, and had nothing
   * to add. The table then stays empty.
   */
  boolean isSettledElsewhere() {
    return RestoreReservation.of(session, replica).isEmpty()
        && sources.stream()
            .anyMatch(name -> session.get(replica.paths().replica(name).host()).isPresent());
  }

  /**
   * The operations that follow those which take the claim.
   *
   * @throws EngineException unless it is forced: CANNOT_RESTORE_TABLE; PART_IS_TEMPORARILY_LOCKED
   *     while another table cannot tell
   */
  List<Op> taking(boolean forced) {
    if (!forced && !objections.isEmpty()) {
      throw refusal(objections.get(0));
    }
    if (!forced && awaited.isPresent()) {
      throw replica.error(
          ErrorCode.PART_IS_TEMPORARILY_LOCKED,
          "the restore waits for %s, and then continues by itself",
          awaited.get());
    }
    return ops;
  }

  /**
   * The operations that go with joining a table that others have filled.
   *
   * @throws EngineException CANNOT_RESTORE_TABLE unless it is forced
   */
  static List<Op> joining(
      Replica replica, Coordinator session, Optional<RestoreClaim> claim, boolean forced) {
    if (forced) {
      return RestoreReservation.of(session, replica).map(RestoreReservation::deleting).stream()
          .toList();
    }
    RestoredPartners partners = new RestoredPartners(replica, session);
    if (RestoreReservation.heldBy(session, replica).isPresent()) {
      throw partners.refusal(
          "the table now has other rows than this replica, but the tables that"
              + " transactions wrote together with it have this replica's rows. Drop the table's"
              + " other replicas first");
    }
    if (session.get(RestoreClaim.member(replica)).isEmpty()) {
      replica.transactions().ifPresent(member -> partners.requireKnownTo(claim, member));
    }
    return List.of();
  }

  /**
   * A source that has never heard of a partner lacks the transactions that the partner keeps. So
   * does a table that CREATE has made anew, which has no claim.
   */
  private void requireKnownTo(Optional<RestoreClaim> claim, Member member) {
    Set<String> unknown = new TreeSet<>(member.partners());
    TransactionGuards.links(session, replica.paths()).forEach(unknown::remove);
    for (String path : unknown) {
      Member other = open.get(path);
      if (other != null
          && !other.isBehind()
          && session.get(new TablePaths(path).replica(replica.name()).host()).isPresent()
          && !other.isAhead(session)) {
        throw refusal(
            claim.isPresent()
                ? "the table was restored from replica %s, which lacks its transactions with %s. Drop the table there first"
                    .formatted(claim.get().replica(), path)
                : "the table was made anew, and may lack its transactions with %s. Drop its other replicas first"
                    .formatted(path));
      }
    }
  }

  private EngineException refusal(String why) {
    return replica.error(
        ErrorCode.CANNOT_RESTORE_TABLE,
        "can't restore the table from this replica: %s. With %s = 1 the restore goes"
            + " on, and can leave transactions incomplete",
        why,
        ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
  }
}
