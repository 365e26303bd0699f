package io.coppice.replicated.insert;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.QuorumEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The ids by which a loader knows the parts of a file again. Those of {@link DedupIds} are not
 * enough: 18.16 keeps the last 100, and a load may have thousands.
 *
 * <pre>
 *   coppice_loads/FILE/PARTITION_BLOCK     holds the part's name; made by the part's commit
 * </pre>
 *
 * <p>ClickHouse does not know these znodes, so it leaves them when it drops a part or gives it up.
 * Before a file is loaded, {@link #settle} deletes those whose rows are not in the table.
 * Stateless.
 */
public final class LoadIds {
  /** How long after its last load a file is known at least. */
  static final Duration KEPT = Duration.ofDays(7);

  private LoadIds() {}

  /** The id of the rows that a block of a file has for a partition. */
  public static String of(String file, String partition, long block) {
    return TablePaths.LOADS + "/" + file + "/" + partition + "_" + block;
  }

  /** Makes the place for the ids of a file, and forgets files that are old. */
  public static void open(Coordinator session, TablePaths paths, String file) {
    String all = paths.of(TablePaths.LOADS);
    String own = all + "/" + file;
    Znodes.each(session, List.of(Op.create(all, ""), Op.create(own, ""), Op.set(own, "")));
    Map<String, Znode> files = Znodes.data(session, all);
    long nowMillis = files.values().stream().mapToLong(Znode::modifiedMillis).max().orElse(0);
    List<String> old =
        files.keySet().stream()
            .filter(name -> nowMillis - files.get(name).modifiedMillis() > KEPT.toMillis())
            .map(name -> all + "/" + name)
            .toList();
    Znodes.each(session, Znodes.deletion(session, old));
  }

  /**
   * Deletes the ids of a file whose parts were given up or dropped.
   *
   * @param storing which replicas keep the table's rows
   * @return what can't be told yet, if anything: then it is to be asked again
   */
  public static Optional<String> settle(
      Coordinator session, TablePaths paths, String file, Predicate<Peer> storing) {
    String own = paths.of(TablePaths.LOADS) + "/" + file;
    session.sync();
    Map<String, Znode> ids = Znodes.data(session, own);
    if (ids.isEmpty()) {
      return Optional.empty();
    }
    // In the order in which a part passes through them, so that it is seen in one.
    Set<String> waiting = new HashSet<>(session.children(paths.quorumParallel()));
    session
        .get(paths.quorumStatus())
        .ifPresent(status -> waiting.add(QuorumEntry.parse(status.text()).part().text()));
    Set<String> givenUp = Set.copyOf(session.children(paths.quorumFailed()));
    List<Peer> peers =
        Peer.all(session, paths).stream().filter(Peer::serving).filter(storing).toList();
    List<List<PartName>> coming = peers.stream().map(peer -> coming(session, peer)).toList();
    List<List<PartName>> held = List.copyOf(Peer.parts(session, peers).values());
    Map<String, Znode> counters = Znodes.data(session, paths.blockNumbers());

    List<Op> gone = new ArrayList<>();
    for (Map.Entry<String, Znode> id : ids.entrySet()) {
      PartName part = PartName.parse(id.getValue().text());
      if (waiting.contains(part.text())) {
        return Optional.of("part " + part + " of an earlier load waits for its quorum");
      }
      if (peers.isEmpty()) {
        return Optional.of("no replica is active");
      }
      // After FORGET PARTITION other rows may have got the same block number.
      Znode counter = counters.get(part.partition());
      if (givenUp.contains(part.text())
          || counter == null
          || counter.createdZxid() > id.getValue().createdZxid()
          || held.stream().noneMatch(parts -> covers(parts, part))) {
        gone.add(Op.delete(own + "/" + id.getKey()));
        continue;
      }
      for (int i = 0; i < peers.size(); i++) {
        if (!covers(held.get(i), part) && !covers(coming.get(i), part)) {
          return Optional.of(
              "replica %s lacks part %s of an earlier load, which others have, so it may be being dropped"
                  .formatted(peers.get(i).name(), part));
        }
      }
    }
    Znodes.each(session, gone);
    return Optional.empty();
  }

  private static List<PartName> coming(Coordinator session, Peer peer) {
    return peer.queue(session).stream()
        .filter(entry -> entry.action() instanceof Action.GetPart)
        .map(QueueEntry::produces)
        .flatMap(List::stream)
        .toList();
  }

  private static boolean covers(List<PartName> parts, PartName part) {
    return parts.stream().anyMatch(there -> there.covers(part));
  }
}
