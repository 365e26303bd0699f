package io.coppice.distributed.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.hash.SipHash;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.language.text.ByteText;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Writes the znodes that show one replica of a database to the others: whether it is active, and
 * which entries it has run. Used by one pass of the {@link DatabaseWorker} at a time.
 */
final class DatabaseRegistration {
  private final DatabaseWorker.Parts parts;
  private final DdlContext context;
  private final DatabaseNodes nodes;
  private final String own;
  private final String id;
  private final Supplier<EngineException> gone;
  private int pointerVersion;

  /**
   * @param gone makes the error for znodes that are missing
   */
  DatabaseRegistration(DatabaseWorker.Parts parts, Supplier<EngineException> gone) {
    this.parts = parts;
    this.context = parts.context();
    this.nodes = parts.nodes();
    this.own = nodes.replica(context.self().id());
    this.id = parts.server().id() + ":" + parts.uuid();
    this.gone = gone;
  }

  long readPointer(Coordinator session) {
    Optional<Znode> node = session.get(own + "/" + DatabaseNodes.POINTER);
    pointerVersion = node.orElseThrow(gone).version();
    return DatabaseNodes.number(node);
  }

  /** Whether the znodes are those of another server. */
  boolean isForeign(Znode replica, Optional<Znode> active) {
    return !replica.text().endsWith(":" + parts.uuid())
        || active.filter(node -> !node.text().equals(context.serverId().toString())).isPresent();
  }

  /** Whether the host has another name or port than the replica's znode. */
  boolean hasMoved(Znode replica) {
    return !replica.text().equals(id);
  }

  void activate(Coordinator session, Znode replica, Optional<Znode> active) {
    String server = context.serverId().toString();
    List<Op> ops = new ArrayList<>();
    if (hasMoved(replica)) {
      ops.add(Op.set(own, id, replica.version()));
    }
    if (active.filter(node -> node.ephemeralOwner() == session.sessionId()).isEmpty()) {
      ops.add(0, Op.check(own, replica.version()));
      active.ifPresent(stale -> ops.add(Op.delete(own + "/active")));
      ops.add(Op.create(Op.Kind.CREATE_EPHEMERAL, own + "/active", server));
      // A request of an earlier session that arrives late must not move the pointer.
      Znode last = session.get(own + "/" + DatabaseNodes.POINTER).orElseThrow(gone);
      ops.add(Op.set(own + "/" + DatabaseNodes.POINTER, last.text(), last.version()));
    }
    commit(session, "activate " + own, ops);
  }

  /** Adds Coppice's znodes to a replica or a database that ClickHouse has created. */
  void takeOver(Coordinator session) {
    long trimmed = Math.max(0, parts.log().trimmed(session, nodes.members(session)));
    Op record = Op.set(nodes.of(DatabaseNodes.TRIMMED), Long.toString(trimmed));
    DdlContext.createEach(
        session, List.of(nodes.of(DatabaseNodes.VIEWS), nodes.of(DatabaseNodes.TRIMMED)));
    commit(session, "mark " + own, List.of(record, Op.create(own + "/" + DatabaseNodes.OWN, "")));
  }

  private static void commit(Coordinator session, String what, List<Op> ops) {
    Optional<MultiResult.Refused> refused =
        ops.isEmpty() ? Optional.empty() : DdlContext.refusal(session, ops);
    if (refused.isPresent()) {
      throw DdlContext.unexpected(what, refused.get());
    }
  }

  /**
   * Only this replica reads it, to notice tables that came or went behind the log's back. The
   * definitions do not count, because a replicated table can follow an ALTER ahead of the log.
   * Release ba281d02 keeps it in the znode {@code digest}.
   */
  String namesDigest() {
    long sum = 0;
    for (String name : parts.host().names()) {
      sum += new SipHash().update(ByteText.bytes(name)).hash64();
    }
    return Long.toUnsignedString(sum);
  }

  private List<Op> advancing(long entry) {
    return List.of(
        Op.set(own + "/" + DatabaseNodes.POINTER, Long.toString(entry), pointerVersion),
        Op.set(own + "/digest", Long.toUnsignedString(parts.host().digest())),
        Op.set(own + "/" + DatabaseNodes.OWN, namesDigest()));
  }

  List<Op> status(String name, HostStatus status) {
    String self = context.self().id();
    return List.of(
        Op.create(context.entry(name) + "/finished/" + self, status.bytes()),
        Op.create(context.entry(name) + "/synced/" + self, ""));
  }

  List<Op> report(String name, HostStatus status) {
    return Stream.concat(
            advancing(DatabaseLog.number(name)).stream(), status(name, status).stream())
        .toList();
  }

  /** Moves the pointer without a status. */
  void advance(Coordinator session, long entry) {
    commit(session, "advance " + own, advancing(entry));
  }

  /** Follows each {@link #advance} and each committed {@link #report}. */
  void advanced() {
    pointerVersion++;
  }
}
