package io.coppice.replicated.health;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.DetachRecord;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ReplicaMark;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The parts of one replica with rows that the other replicas await and cannot get from each other,
 * or that a DETACH has found on no other replica. If all others are lost, they also need this
 * replica's queue and log pointer to clone. The last replica of a table has none, because nobody
 * awaits them. Nor has a replica of a shared table, whose parts are in the bucket. Immutable.
 *
 * @param others the replicas that stay
 */
public record LastCopies(List<PartName> parts, List<Peer> others) {
  private static final LastCopies NONE = new LastCopies(List.of(), List.of());

  /** Reads them from ZooKeeper. */
  public static LastCopies of(Coordinator session, TablePaths paths, String replica) {
    session.sync();
    List<Peer> peers = Peer.all(session, paths).stream().filter(peer -> !peer.loader()).toList();
    Optional<Peer> own = peers.stream().filter(peer -> peer.name().equals(replica)).findFirst();
    if (own.isEmpty() || peers.size() == 1 || session.get(paths.shared().root()).isPresent()) {
      return NONE;
    }
    List<Peer> others =
        staying(session, peers.stream().filter(peer -> !peer.equals(own.get())).toList());
    List<PartName> parts =
        VirtualParts.of(Peer.parts(session, List.of(own.get())).get(own.get())).names();
    if (others.isEmpty() || (own.get().lost() && parts.isEmpty())) {
      return NONE;
    }
    // An inactive replica may be dead, so its znodes prove nothing for a replica that awaits a
    // part.
    List<Peer> active = others.stream().filter(Peer::active).toList();
    Set<PartName> last =
        new TreeSet<>(lackedBy(session, paths, active.isEmpty() ? others : active, parts));
    if (active.isEmpty() && others.size() > 1) {
      others.stream()
          .filter(peer -> !peer.lost())
          .forEach(peer -> last.addAll(lackedBy(session, paths, List.of(peer), parts)));
    }
    last.addAll(detachedNowhere(session, paths, others, parts));
    return new LastCopies(List.copyOf(last), others);
  }

  /**
   * The parts that this replica has yet to detach, and that no other replica has or will detach.
   * Nobody fetches such a part any more. A replica records its copy before it gives up the part.
   */
  private static List<PartName> detachedNowhere(
      Coordinator session, TablePaths paths, List<Peer> others, List<PartName> parts) {
    // Release 1.0.0 and ClickHouse do not record what they have detached.
    if (!others.stream()
        .allMatch(peer -> peer.mark().filter(ReplicaMark::storedSets).isPresent())) {
      return List.of();
    }
    VirtualParts held = held(session, others);
    List<PartName> doubtful = parts.stream().filter(part -> held.holding(part).isEmpty()).toList();
    List<String> names = others.stream().map(Peer::name).toList();
    return DetachRecord.onlyCopies(session, paths, names, doubtful).values().stream()
        .flatMap(List::stream)
        .toList();
  }

  private static List<PartName> lackedBy(
      Coordinator session, TablePaths paths, List<Peer> peers, List<PartName> parts) {
    // A lost replica keeps only what the replica that it clones has.
    List<Peer> sound = peers.stream().filter(peer -> !peer.lost()).toList();
    VirtualParts held = held(session, sound);
    List<PartName> doubtful = parts.stream().filter(part -> held.holding(part).isEmpty()).toList();
    return doubtful.isEmpty() ? doubtful : awaitedByAll(session, paths, sound, doubtful);
  }

  /** Those of some replicas whose tables are not dropped. */
  static List<Peer> staying(Coordinator session, List<Peer> peers) {
    Iterator<Optional<Znode>> marks =
        session
            .read(peers.stream().map(peer -> Read.data(peer.paths().leaving())).toList())
            .iterator();
    List<Peer> staying = new ArrayList<>();
    for (Peer peer : peers) {
      if (marks.next().isEmpty()) {
        staying.add(peer);
      }
    }
    return staying;
  }

  private static VirtualParts held(Coordinator session, List<Peer> peers) {
    Map<Peer, List<PartName>> parts = peers.isEmpty() ? Map.of() : Peer.parts(session, peers);
    return VirtualParts.of(parts.values().stream().flatMap(List::stream).toList());
  }

  /**
   * A replica that lacks a part may have its sources, or have dropped it. The log, the queues and
   * the parts are read in the order in which entries move, so that none is missed.
   */
  private static List<PartName> awaitedByAll(
      Coordinator session, TablePaths paths, List<Peer> peers, List<PartName> doubtful) {
    long from = peers.stream().mapToLong(Peer::logPointer).min().orElse(Long.MAX_VALUE);
    NavigableMap<String, Znode> log =
        Znodes.data(
            session,
            paths.log(),
            session.children(paths.log()).stream()
                .filter(name -> SequentialName.number(name) >= from)
                .toList());
    List<List<QueueEntry>> toDo = new ArrayList<>();
    for (Peer peer : peers) {
      List<QueueEntry> entries = new ArrayList<>(peer.queue(session));
      log.forEach(
          (name, node) -> {
            if (SequentialName.number(name) >= peer.logPointer()) {
              entries.add(new QueueEntry(name, node.text()));
            }
          });
      toDo.add(entries);
    }
    VirtualParts held = held(session, peers);
    List<PartName> last = new ArrayList<>(doubtful);
    for (List<QueueEntry> entries : toDo) {
      VirtualParts missing = missing(entries, held);
      last.removeIf(
          part -> missing.within(part.partition(), part.minBlock(), part.maxBlock()).isEmpty());
    }
    return last;
  }

  /** The parts that some entries are to fetch, and that no staying replica has. */
  private static VirtualParts missing(List<QueueEntry> entries, VirtualParts held) {
    VirtualParts dropped =
        VirtualParts.of(entries.stream().flatMap(entry -> entry.drops().stream()).toList());
    VirtualParts missing = new VirtualParts();
    for (QueueEntry entry : entries) {
      for (int i = 0; entry.sources().isEmpty() && i < entry.produces().size(); i++) {
        PartName part = entry.produces().get(i);
        if (held.holding(part).isEmpty() && dropped.holding(part).isEmpty()) {
          missing.add(part);
        }
      }
    }
    return missing;
  }

  /** Whether the other replicas need nothing of this one. */
  public boolean isEmpty() {
    return parts.isEmpty() && (others.isEmpty() || !others.stream().allMatch(Peer::lost));
  }

  /** Whether a replica that stays is active, so that it may fetch the parts soon. */
  public boolean mayBeFetched() {
    return others.stream().anyMatch(Peer::active);
  }

  /** The parts and the replicas that lack them, for a message. */
  public String text() {
    return "%s that the replicas %s lack"
        .formatted(
            parts.isEmpty()
                ? "the only current state of the table"
                : parts.size() == 1
                    ? "the part " + parts.get(0)
                    : parts.size() + " parts, such as " + parts.get(0) + ",",
            others.stream().map(Peer::name).toList());
  }

  /**
   * The refusal of a statement that would destroy rows.
   *
   * @param problem what would be lost, and how to keep it
   */
  public static EngineException refusal(String problem) {
    return EngineException.of(
        ErrorCode.TABLE_WAS_NOT_DROPPED,
        "%s. Nothing was changed. With %s = 1 the statement goes on, and those rows are lost",
        problem,
        ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
  }
}
