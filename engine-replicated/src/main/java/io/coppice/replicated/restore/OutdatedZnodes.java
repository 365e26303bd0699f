package io.coppice.replicated.restore;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.health.Watermark;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes the znodes of a table that ZooKeeper has from a copy, so that a restore can fill it anew.
 * One transaction deletes {@code metadata} and the {@code host} of every replica. From then on
 * there is no table, no replica can commit, and any restoring replica may delete the rest.
 * Stateless.
 */
final class OutdatedZnodes {
  private OutdatedZnodes() {}

  /**
   * Returns unless the table has gone on from the copy, or a server is working with it.
   *
   * @param changedMillis when this replica last changed its parts
   * @throws EngineException UNEXPECTED_ZOOKEEPER_ERROR
   */
  static void requireDeletable(Replica replica, Coordinator session, long changedMillis) {
    List<Peer> others =
        Peer.all(session, replica.paths()).stream()
            .filter(peer -> !peer.name().equals(replica.name()))
            .toList();
    if (!others.isEmpty() && hasNewRows(replica, session, changedMillis)) {
      throw replica.error(
          ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
          "can't restore this replica: the other replicas have taken rows since ZooKeeper"
              + " went back to an older state, so each side has rows that the other lacks. To"
              + " keep their rows, run SYSTEM DROP REPLICA '%s' FROM TABLE %s on one of them."
              + " To keep this replica's rows, stop the others, and drop each of them with that"
              + " statement on this server. Then run SYSTEM RESTORE REPLICA on each replica, on"
              + " the dropped ones last; their extra parts move to detached/",
          replica.name(),
          replica.local().create().name().text());
    }
    for (Peer peer : others) {
      if (peer.active() && peer.server()) {
        throw replica.error(
            ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
            "can't restore while the ClickHouse replica %s is active with the outdated znodes; detach the table there first",
            peer.name());
      }
    }
  }

  /**
   * Whether an active replica has this one's rows and definition, so that the copy lacks only its
   * fetches and merges. Names and versions tell that only while no other change has reused them.
   */
  static boolean lackNoChange(Replica replica, Coordinator session, Watermark seen)
      throws IOException {
    Optional<Znode> own = session.read(List.of(Read.children(replica.own().parts()))).get(0);
    if (replica.shared().isPresent()
        || own.filter(node -> node.createdMillis() == seen.createdMillis()).isEmpty()
        || Znodes.number(session.get(replica.own().lost())) == 1 // the log may lack entries
        || !actionsSince(replica, session, seen.changedMillis())
            .allMatch(Action.MergeParts.class::isInstance)
        || session
            .get(replica.paths().metadata())
            .filter(node -> node.version() >= replica.local().history().version())
            .isEmpty()) {
      return false;
    }
    List<PartName> local = replica.parts().active().stream().map(Part::name).toList();
    VirtualParts here = VirtualParts.of(local);
    if (Replica.partNames(Znodes.names(own)).stream()
        .map(here::holding)
        .anyMatch(Optional::isEmpty)) {
      return false; // it has dropped a part
    }
    List<Peer> serving =
        Peer.all(session, replica.paths()).stream()
            .filter(peer -> peer.serving() && !peer.loader() && !peer.name().equals(replica.name()))
            .toList();
    return Peer.parts(session, serving).values().stream()
        .map(VirtualParts::of)
        .anyMatch(
            theirs ->
                local.stream()
                    .map(theirs::holding)
                    .collect(Collectors.toSet())
                    .equals(theirs.names().stream().map(Optional::of).collect(Collectors.toSet())));
  }

  private static boolean hasNewRows(Replica replica, Coordinator session, long changedMillis) {
    return actionsSince(replica, session, changedMillis)
        .anyMatch(
            action ->
                action instanceof Action.GetPart
                    || action instanceof Action.AttachPart
                    || action instanceof Action.ReplaceRange);
  }

  private static Stream<Action> actionsSince(
      Replica replica, Coordinator session, long changedMillis) {
    long pointer = Znodes.number(session.get(replica.own().logPointer()));
    String log = replica.paths().log();
    List<String> unseen =
        session.children(log).stream()
            .filter(name -> SequentialName.number(name) >= pointer)
            .toList();
    return Znodes.data(session, log, unseen).values().stream()
        .filter(node -> node.createdMillis() > changedMillis)
        .map(node -> LogEntry.parse(node.text()).action());
  }

  /** Ends the table, unless another replica has. */
  static void delete(Replica replica, Coordinator session) {
    TablePaths paths = replica.paths();
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Optional<Znode> replicas = session.read(List.of(Read.children(paths.replicas()))).get(0);
      if (replicas.isEmpty() || session.get(replica.own().host()).isEmpty()) {
        return;
      }
      // The marker goes with the outdated table, so a request that arrives late spares the new one.
      String marker = replica.own().of("coppice_outdated_" + session.sessionId());
      Znodes.each(session, List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, marker, "")));
      List<Op> ops = new ArrayList<>();
      ops.add(Op.delete(marker));
      ops.add(Op.check(replica.own().host(), Op.ANY));
      ops.add(Op.check(paths.replicas(), replicas.get().version()));
      ops.add(Op.delete(paths.metadata()));
      for (String name : replicas.get().children()) {
        String host = paths.replica(name).host();
        session.get(host).ifPresent(node -> ops.add(Op.delete(host)));
      }
      if (Znodes.answered(session.multi(ops)) instanceof MultiResult.Refused refused
          && refused.reason() == MultiResult.Reason.NO_AUTH) {
        throw Znodes.unexpected(ops, refused);
      }
    }
    throw Znodes.overtaken("delete the outdated znodes of " + paths.root());
  }

  /** Takes a table that has been ended to where an interrupted DROP leaves it. */
  static void finish(TablePaths paths, Coordinator session) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      if (session.get(paths.metadata()).isPresent() || session.get(paths.replicas()).isEmpty()) {
        return;
      }
      List<Op> ops = new ArrayList<>(Znodes.deletion(session, List.of(paths.replicas())));
      ops.removeIf(op -> op.path().equals(paths.replicas()));
      List<List<Op>> pieces = new ArrayList<>(Op.split(ops, session.requestLimitBytes() / 2));
      pieces.add(List.of(Op.delete(paths.replicas()), Op.create(paths.of("dropped"), "")));
      // A piece that arrives late must not touch the new table.
      session
          .pipeline(
              pieces.stream()
                  .map(
                      piece ->
                          Stream.concat(Stream.of(Op.checkAbsent(paths.metadata())), piece.stream())
                              .toList())
                  .toList())
          .forEach(Znodes::answered);
    }
    throw Znodes.overtaken("delete the outdated znodes of " + paths.root());
  }
}
