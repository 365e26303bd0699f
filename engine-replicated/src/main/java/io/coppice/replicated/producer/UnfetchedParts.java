package io.coppice.replicated.producer;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.SequentialName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the parts that may have rows of a producer, and that too few replicas have. A position
 * names only the parts of the last insert, and none after a restore. Stateless.
 */
public final class UnfetchedParts {
  private UnfetchedParts() {}

  /**
   * Those that an active replica has yet to fetch. The caller has checked that enough replicas are
   * active, so one of them lacks each part that lacks its quorum.
   */
  public static List<PartName> of(Tenure tenure, String key, int quorum) {
    Coordinator session = tenure.session();
    List<Peer> active = tenure.peers().stream().filter(Peer::active).toList();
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
    return entries.stream()
        .filter(entry -> entry.gets() && mayBeOf(key, entry.entry().blockId()))
        .map(entry -> entry.produces().get(0))
        .distinct()
        .filter(part -> held.stream().filter(one -> one.holding(part).isPresent()).count() < quorum)
        .toList();
  }

  /** An entry without an id, as that of a restore, may bring any rows. */
  private static boolean mayBeOf(String key, String blockId) {
    return LoggedPosition.parse(blockId)
        .map(logged -> logged.key().equals(key))
        .orElse(blockId.isEmpty());
  }
}
