package io.coppice.replicated.producer;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ReplicaMark;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Finds the parts that may have rows of a producer, and that too few replicas have. A position
 * names only the parts of the last insert, and none after a restore. Stateless.
 */
public final class UnfetchedParts {
  private UnfetchedParts() {}

  /**
   * Those that an active replica has yet to fetch. If enough replicas are active, one of them lacks
   * each part that lacks its quorum.
   *
   * @throws EngineException TOO_FEW_LIVE_REPLICAS if too few are
   */
  public static List<PartName> of(Tenure tenure, String key, int quorum) {
    Coordinator session = tenure.session();
    List<Peer> peers = tenure.peers();
    List<Peer> active = peers.stream().filter(Peer::active).toList();
    String own = tenure.replica().name();
    if (active.stream().filter(peer -> !peer.loader() || peer.name().equals(own)).count()
        < quorum) {
      throw tenure
          .replica()
          .error(
              ErrorCode.TOO_FEW_LIVE_REPLICAS,
              "the producer's rows cannot reach their quorum: a replica has left, and fewer"
                  + " than the quorum of %d are active; start more replicas, or lower"
                  + " insert_quorum",
              quorum);
    }
    long pointer = active.stream().mapToLong(Peer::logPointer).min().orElse(0);
    String log = tenure.paths().log();
    List<String> unread =
        session.children(log).stream()
            .filter(name -> SequentialName.number(name) >= pointer)
            .toList();
    // The log comes first, because its entries move to the queues.
    List<QueueEntry> entries = new ArrayList<>();
    Znodes.data(session, log, unread)
        .forEach((name, node) -> entries.add(new QueueEntry(name, node.text())));
    active.forEach(peer -> entries.addAll(peer.queue(session)));
    List<VirtualParts> held =
        Peer.parts(session, active).values().stream().map(VirtualParts::of).toList();
    Predicate<String> keys = PositionKey.ofSamePosition(key);
    Predicate<PartName> scarce =
        part -> held.stream().filter(one -> one.holding(part).isPresent()).count() < quorum;
    return entries.stream()
        .filter(entry -> entry.gets() && mayBeOf(keys, entry.entry().blockId()))
        .filter(entry -> scarce.test(entry.produces().get(0)))
        .filter(entry -> !isOfOtherWriter(tenure, peers, key, entry))
        .map(entry -> entry.produces().get(0))
        .distinct()
        .toList();
  }

  /** An entry without an id, as that of a restore, may bring any rows. */
  private static boolean mayBeOf(Predicate<String> keys, String blockId) {
    return LoggedPosition.parse(blockId)
        .map(logged -> keys.test(logged.key()))
        .orElse(blockId.isEmpty());
  }

  /**
   * Whether an entry is of an insert without deduplication and without a producer. A restore has
   * such entries too, but it edits the positions after its parts. 1 RTT.
   */
  private static boolean isOfOtherWriter(
      Tenure tenure, List<Peer> peers, String key, QueueEntry entry) {
    PartName part = entry.produces().get(0);
    Optional<Peer> source =
        peers.stream()
            .filter(peer -> peer.name().equals(entry.entry().sourceReplica()) && !peer.loader())
            .filter(
                peer -> peer.server() || peer.mark().filter(ReplicaMark::knowsSources).isPresent())
            .findFirst();
    if (source.isEmpty()
        || !entry.entry().blockId().isEmpty()
        || !(entry.action() instanceof Action.GetPart)
        || part.level() > 0
        || part.mutation() > 0) {
      return false;
    }
    List<Optional<Znode>> nodes =
        tenure
            .session()
            .read(
                List.of(
                    Read.data(tenure.paths().of(ProducerZnodes.ROOT)),
                    Read.data(source.get().paths().part(part))));
    return nodes
        .get(0)
        // The position in a view's target is restored before the parts, so no edit may follow them.
        .filter(root -> root.version() == 0 || PositionKey.isResumed(key))
        .flatMap(root -> nodes.get(1).filter(node -> node.createdZxid() > root.modifiedZxid()))
        .isPresent();
  }
}
