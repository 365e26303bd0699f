package io.coppice.replicated.health;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.MultiResult.Reason;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.plan.Leader;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.TransactionGuards;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.shared.DroppedObjects;
import io.coppice.replicated.znode.ReplicaMark;
import io.coppice.replicated.znode.TableSchema;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Makes and deletes the znodes of tables and replicas. Each step may be repeated. Stateless. */
public final class Membership {
  private static final List<String> OF_TABLES =
      List.of(
          "log",
          "blocks",
          "block_numbers",
          "nonincrement_block_numbers",
          "leader_election",
          "temp",
          "temp/abandonable_lock-insert",
          "temp/abandonable_lock-other",
          "quorum",
          "quorum/last_part",
          "quorum/failed_parts",
          "mutations");
  private static final List<String> OF_NEWER_TABLES =
      List.of(
          "quorum/parallel",
          "async_blocks",
          "deduplication_hashes",
          "alter_partition_version",
          "lost_part_count",
          "part_moves_shard",
          "lightweight_updates",
          "lightweight_updates/in_progress");
  private static final List<String> OF_REPLICAS =
      List.of(
          "host",
          "log_pointer",
          "queue",
          "parts",
          "flags",
          "min_unprocessed_insert_time",
          "max_processed_insert_time",
          "mutation_pointer");

  private static final String SHARED_ID = "table_shared_id";

  private Membership() {}

  /**
   * A table that is there.
   *
   * @param modern whether a version later than 18.16 has been at it
   */
  public record Existing(TableSchema schema, boolean modern) {}

  /** What a coordinator says of a table; empty if there is none. */
  public static Optional<Existing> find(Coordinator session, TablePaths paths) {
    session.sync();
    List<Optional<Znode>> nodes =
        session.read(
            Stream.of(
                    paths.metadata(),
                    paths.columns(),
                    paths.replicas(),
                    paths.leaderElection() + "/" + Leader.EVERYBODY)
                .map(Read::data)
                .toList());
    return nodes
        .get(0)
        .filter(metadata -> nodes.get(2).isPresent())
        .map(
            metadata ->
                new Existing(
                    new TableSchema(metadata.text(), Znodes.text(nodes.get(1))),
                    nodes.get(3).isPresent()));
  }

  /** What makes the nodes of a table that are the same for all, parents first. */
  static List<Op> layout(TablePaths paths, boolean classic, UUID identity) {
    List<Op> ops = new ArrayList<>();
    OF_TABLES.forEach(node -> ops.add(Op.create(paths.of(node), "")));
    if (!classic) {
      OF_NEWER_TABLES.forEach(node -> ops.add(Op.create(paths.of(node), "")));
      ops.add(Op.create(paths.of("pinned_part_uuids"), "{\"part_uuids\":\"[]\"}"));
      ops.add(Op.create(paths.of(SHARED_ID), identity.toString()));
    }
    return ops;
  }

  /**
   * Makes a replica, and its table if it is the first. One that has never been active is what an
   * earlier attempt left, and is taken over.
   *
   * @throws EngineException REPLICA_ALREADY_EXISTS; METADATA_MISMATCH or INCOMPATIBLE_COLUMNS when
   *     the table is defined otherwise
   */
  public static void join(
      Coordinator session,
      TablePaths paths,
      String name,
      UUID identity,
      TableSchema schema,
      boolean classic) {
    join(session, paths, name, identity, schema, classic, List::of);
  }

  /** The same, in one transaction with other operations, which are asked for at each attempt. */
  public static void join(
      Coordinator session,
      TablePaths paths,
      String name,
      UUID identity,
      TableSchema schema,
      boolean classic,
      Supplier<List<Op>> with) {
    TablePaths.OfReplica own = paths.replica(name);
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Optional<Existing> table = find(session, paths);
      if (table.isPresent() && removeLeaving(session, paths)) {
        dropTable(session, paths);
        continue;
      }
      table.ifPresent(there -> schema.requireSame(there.schema()));
      List<Optional<Znode>> nodes =
          session.read(
              Stream.of(paths.replicas(), own.root(), own.host()).map(Read::data).toList());
      if (nodes.get(2).isPresent()) {
        if (nodes.get(2).get().text().isEmpty()) {
          return;
        }
        throw EngineException.of(
            ErrorCode.REPLICA_ALREADY_EXISTS,
            "replica %s already exists; choose another name, or if it is permanently gone: SYSTEM DROP REPLICA '%s' FROM ZKPATH '%s'",
            own.root(),
            name,
            paths.root());
      }
      if (nodes.get(1).isPresent()) {
        leave(session, paths, name); // it was being dropped
        continue;
      }
      String last = "last added replica: " + name;
      List<Op> ops = new ArrayList<>();
      boolean first = true;
      if (table.isPresent() && nodes.get(0).isPresent()) {
        Znode replicas = nodes.get(0).get();
        first = replicas.childCount() == 0;
        // 18.16 creates the table before its first replica. Adding a replica writes this text, so
        // only a table that has it and no replicas is left from an interrupted drop.
        if (first && !replicas.text().isEmpty()) {
          dropTable(session, paths);
          continue;
        }
        ops.add(Op.set(paths.replicas(), last, replicas.version()));
      } else {
        ops.addAll(table(session, paths, schema, classic, identity));
        ops.add(Op.create(paths.replicas(), last));
      }
      ops.add(Op.create(own.root(), ""));
      OF_REPLICAS.forEach(node -> ops.add(Op.create(own.of(node), "")));
      ops.add(Op.create(own.lost(), first ? "0" : "1"));
      ops.add(Op.create(own.mark(), new ReplicaMark(0, false).text()));
      ops.add(Op.create(own.of("metadata"), schema.metadata()));
      ops.add(Op.create(own.of("columns"), schema.columns()));
      if (!classic) {
        ops.add(Op.create(own.metadataVersion(), "0"));
        ops.add(Op.create(own.of("creator_info"), identity + "|" + new UUID(0, 0)));
      }
      ops.addAll(with.get());
      if (!(Znodes.answered(session.multi(ops)) instanceof Refused refused)) {
        return;
      }
      if (refused.reason() == Reason.NO_AUTH || attempt == Znodes.MOST_ATTEMPTS - 1) {
        throw Znodes.unexpected(ops, refused);
      }
    }
    throw Znodes.overtaken("create replica " + own.root());
  }

  private static List<Op> table(
      Coordinator session, TablePaths paths, TableSchema schema, boolean classic, UUID identity) {
    finishDrop(session, paths);
    String root = paths.root();
    Znodes.createAncestors(session, root);
    List<Op> ops =
        new ArrayList<>(
            List.of(
                Op.checkAbsent(paths.of("dropped")),
                Op.create(paths.metadata(), schema.metadata()),
                Op.create(paths.columns(), schema.columns())));
    ops.addAll(layout(paths, classic, ofVersion8(identity)));
    if (!classic) {
      ops.add(
          Op.create(paths.leaderElection() + "/" + Leader.EVERYBODY, "all (multiple leaders Ok)"));
    }
    if (session.get(root).isEmpty()) {
      // 18.16 takes an existing root for a complete table, so the root comes with its children.
      ops.add(0, Op.create(root, ""));
    }
    return ops;
  }

  /**
   * Deletes a replica, and with the last one its table.
   *
   * @return false if there was no such replica
   * @throws EngineException TABLE_WAS_NOT_DROPPED if it is active
   */
  public static boolean leave(Coordinator session, TablePaths paths, String name) {
    return leave(session, paths, name, List.of());
  }

  /** SYSTEM DROP REPLICA: as {@link #leave}, unless {@link #requireExpellable} refuses. */
  public static boolean expel(Coordinator session, TablePaths paths, String name) {
    return expel(session, paths, name, false);
  }

  /**
   * As {@link #expel(Coordinator, TablePaths, String)}.
   *
   * @param allowsLoss whether rows may be given up with the replica
   */
  public static boolean expel(
      Coordinator session, TablePaths paths, String name, boolean allowsLoss) {
    return leave(session, paths, name, requireExpellable(session, paths, name, allowsLoss));
  }

  /**
   * Refuses SYSTEM DROP REPLICA of an active replica, of one with {@link LastCopies}, and of the
   * last one of a shared table, whose rows are not lost with its server. It changes nothing.
   *
   * @return the checks that keep the answer true
   * @throws EngineException TABLE_WAS_NOT_DROPPED
   */
  public static List<Op> requireExpellable(
      Coordinator session, TablePaths paths, String name, boolean allowsLoss) {
    requireValid(name);
    session.sync();
    TablePaths.OfReplica replica = paths.replica(name);
    if (session.get(replica.active()).isPresent()) {
      throw active(replica);
    }
    if (allowsLoss) {
      return List.of();
    }
    if (session.get(paths.shared().root()).isEmpty()) {
      LastCopies copies = LastCopies.of(session, paths, name);
      if (!copies.isEmpty()) {
        throw LastCopies.refusal(
            ("can't drop replica %s: it has %s. Start it, and wait until the other replicas"
                    + " have fetched them")
                .formatted(replica.root(), copies.text()));
      }
      return requireSuccessor(session, paths, name);
    }
    List<Peer> peers = Peer.all(session, paths);
    Optional<Peer> other = peers.stream().filter(peer -> !peer.name().equals(name)).findFirst();
    if (other.isEmpty() && !peers.isEmpty()) {
      throw LastCopies.refusal(
          ("can't drop replica %s: it is the last replica of a shared table, whose rows are"
                  + " in the bucket. First create the table with another replica name")
              .formatted(replica.root()));
    }
    return other.map(peer -> Op.check(peer.paths().host(), Op.ANY)).stream().toList();
  }

  /** The kept replicas of dropped tables are deleted with the last replica that stays. */
  private static List<Op> requireSuccessor(Coordinator session, TablePaths paths, String name) {
    List<Peer> all = Peer.all(session, paths);
    List<Peer> others =
        all.stream().filter(peer -> !peer.loader() && !peer.name().equals(name)).toList();
    if (others.isEmpty() || all.stream().noneMatch(peer -> peer.name().equals(name))) {
      return List.of();
    }
    Peer staying =
        LastCopies.staying(session, others).stream()
            .min(Comparator.comparing(Peer::lost))
            .orElseThrow(
                () ->
                    LastCopies.refusal(
                        "can't drop replica %s: the dropped replicas %s keep rows for it, and would be deleted too. First create the table with another replica name"
                            .formatted(
                                paths.replica(name).root(),
                                others.stream().map(Peer::name).toList())));
    return List.of(
        Op.check(staying.paths().host(), Op.ANY),
        Op.check(staying.paths().lost(), staying.lostVersion()),
        Op.checkAbsent(staying.paths().leaving()));
  }

  private static void requireValid(String name) {
    if (name.isEmpty() || name.contains("/")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "'%s' is not a valid replica name; it must not be empty or contain a slash",
          name);
    }
  }

  private static EngineException active(TablePaths.OfReplica replica) {
    return EngineException.of(
        ErrorCode.TABLE_WAS_NOT_DROPPED,
        "can't drop replica %s: it is active; run DROP TABLE on its server, or stop that"
            + " server first",
        replica.root());
  }

  /**
   * Marks the replica of a dropped table as leaving.
   *
   * @param identity the UUID of that table
   * @return false if the replica is gone, belongs to another table now, or is the only one
   */
  public static boolean markLeaving(
      Coordinator session, TablePaths paths, String name, UUID identity) {
    TablePaths.OfReplica own = paths.replica(name);
    session.sync();
    List<Optional<Znode>> nodes =
        session.read(
            Stream.of(own.host(), own.of("creator_info"), own.leaving(), paths.replicas())
                .map(Read::data)
                .toList());
    if (nodes.get(0).isEmpty()
        || nodes.get(1).filter(node -> !node.text().startsWith(identity.toString())).isPresent()
        || nodes.get(3).map(Znode::childCount).orElse(0) < 2) {
      return false;
    }
    if (nodes.get(2).isEmpty()) {
      Znodes.answered(
          session.multi(
              List.of(
                  Op.check(own.host(), nodes.get(0).get().version()),
                  Op.create(own.leaving(), ""))));
    }
    return true;
  }

  /**
   * Deletes the leaving replicas if there are no others, so that the table ends with its last DROP
   * and not at their servers' next check. Returns whether it has.
   */
  private static boolean removeLeaving(Coordinator session, TablePaths paths) {
    List<TablePaths.OfReplica> replicas =
        session.children(paths.replicas()).stream().map(paths::replica).toList();
    if (replicas.isEmpty()
        || session.read(replicas.stream().map(one -> Read.data(one.leaving())).toList()).stream()
            .anyMatch(Optional::isEmpty)) {
      return false;
    }
    for (TablePaths.OfReplica replica : replicas) {
      // Without its host, a replica that is still active can commit nothing.
      List<Op> ops = List.of(Op.check(replica.leaving(), Op.ANY), Op.delete(replica.host()));
      if (!(Znodes.answered(session.multi(ops)) instanceof Refused refused)
          || refused.index() > 0) {
        delete(session, List.of(replica.root()));
      }
    }
    return true;
  }

  private static boolean leave(
      Coordinator session, TablePaths paths, String name, List<Op> guards) {
    TablePaths.OfReplica replica = paths.replica(name);
    requireValid(name);
    // The marker goes with this replica, so a request that arrives late spares a new one of its
    // name.
    String marker = replica.of("coppice_dropping_" + session.sessionId());
    Znodes.each(session, List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, marker, "")));
    // Without its host nobody clones it or waits for it, and it cannot become active.
    List<Op> ops =
        new ArrayList<>(
            List.of(
                Op.check(replica.root(), Op.ANY),
                Op.checkAbsent(replica.active()),
                Op.delete(marker),
                Op.set(replica.lost(), "1"),
                Op.delete(replica.host())));
    ops.addAll(guards);
    int refusedAt =
        Znodes.answered(session.multi(ops)) instanceof Refused refused ? refused.index() : -1;
    if (refusedAt > 0) {
      Znodes.each(session, List.of(Op.delete(marker)));
    }
    if (refusedAt == 1) {
      throw active(replica);
    }
    if (refusedAt == 2) {
      return true; // another server has dropped it, and the name has a new replica
    }
    if (refusedAt >= ops.size() - guards.size()) {
      return expel(session, paths, name);
    }
    delete(session, List.of(replica.root()));
    if (session.get(paths.metadata()).isPresent()) {
      removeLeaving(session, paths);
      dropTable(session, paths);
    }
    return refusedAt != 0;
  }

  /**
   * Deletes a replica whose table is gone from its host, unless another table has made it again.
   *
   * @param identity the UUID of that table
   */
  public static void abandon(
      Coordinator session, TablePaths paths, String name, UUID identity, String host) {
    session.sync();
    if (session
        .get(paths.replica(name).of("creator_info"))
        .filter(creator -> !creator.text().startsWith(identity.toString()))
        .isEmpty()) {
      Activation.end(session, paths, name, Activation.identity(identity, host));
      leave(session, paths, name);
    }
  }

  /**
   * A text that tells a table from earlier ones at its path, and is equal on all its replicas. It
   * is empty unless the table's {@code table_shared_id} is a UUID of version 8, which ClickHouse
   * and release 60fa973e do not write: what they have deduplicated by stays valid.
   */
  public static Optional<String> origin(Coordinator session, TablePaths paths) {
    return session
        .get(paths.of(SHARED_ID))
        .filter(node -> node.text().matches(".{8}-.{4}-8.*"))
        .map(node -> node.text() + "-" + node.createdMillis());
  }

  private static UUID ofVersion8(UUID uuid) {
    return new UUID(
        (uuid.getMostSignificantBits() & ~0xF000L) | 0x8000L, uuid.getLeastSignificantBits());
  }

  private static void dropTable(Coordinator session, TablePaths paths) {
    List<Op> ops =
        new ArrayList<>(List.of(Op.delete(paths.replicas()), Op.create(paths.of("dropped"), "")));
    DroppedObjects.noting(session, paths.shared()).ifPresent(ops::add);
    Znodes.answered(session.multi(ops)); // refused while there are replicas
    finishDrop(session, paths);
  }

  /** One at a time: who is late must not delete what is of a new table. */
  private static void finishDrop(Coordinator session, TablePaths paths) {
    String dropped = paths.of("dropped");
    String lock = dropped + "/lock";
    if (Znodes.answered(session.multi(List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, lock, ""))))
        instanceof Committed) {
      TransactionGuards.unlink(session, paths);
      DedupIds.forgetMoved(session, paths);
      // Only what tables have: the path of another table may lie below this one's.
      Set<String> own =
          new TreeSet<>(
              List.of(
                  paths.metadata(),
                  paths.columns(),
                  paths.of(TablePaths.LOADS),
                  paths.of(TablePaths.RESTORES),
                  paths.of(TablePaths.RESTORED_PARTS),
                  paths.moves(),
                  paths.movedParts(),
                  paths.shared().root(),
                  paths.of("zero_copy_s3"),
                  paths.of("zero_copy_hdfs")));
      layout(paths, false, new UUID(0, 0)).forEach(op -> own.add(op.path()));
      delete(
          session,
          session.children(paths.root()).stream().map(paths::of).filter(own::contains).toList());
      session
          .pipeline(
              List.of(
                  List.of(Op.delete(lock), Op.delete(dropped)), List.of(Op.delete(paths.root()))))
          .forEach(Znodes::answered);
    }
  }

  private static void delete(Coordinator session, List<String> roots) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      List<Op> ops = Znodes.deletion(session, roots);
      if (ops.isEmpty()) {
        return;
      }
      session.pipeline(Op.split(ops, session.requestLimitBytes())).forEach(Znodes::answered);
    }
    throw Znodes.overtaken("delete " + roots);
  }
}
