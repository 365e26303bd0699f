package io.coppice.replicated.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.QuorumEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The ids by which a loader knows the parts of a file again. It has none of {@link DedupIds}: 18.16
 * keeps the last 100, and a load may have thousands.
 *
 * <pre>
 *   coppice_loads/FILE/PARTITION_BLOCK     holds the part's name; made by the part's commit
 * </pre>
 *
 * <p>ClickHouse does not know these znodes, so it leaves them when it drops a part or gives it up.
 * The loader compares them with the parts that the table will have when its log is worked off. A
 * part that is missing there, in a partition that has others, may have been attached under another
 * name: whether its rows are to come again only the user knows. Immutable.
 *
 * @param storing which replicas keep the table's rows
 */
public record LoadIds(Coordinator session, TablePaths paths, Predicate<Peer> storing) {
  /** How long after its last load a file is known at least. */
  static final Duration KEPT = Duration.ofDays(7);

  /** The id of the rows that a block of a file has for a partition. */
  public static String of(String file, String partition, long block) {
    return TablePaths.LOADS + "/" + file + "/" + partition + "_" + block;
  }

  /**
   * Forgets files that are old, and all parts of partitions that are empty. To be done before the
   * first file, which may fill these.
   */
  public void tidy() {
    String all = paths.of(TablePaths.LOADS);
    Znodes.each(session, List.of(Op.create(all, ""), Op.set(all, "")));
    long nowMillis = session.get(all).map(Znode::modifiedMillis).orElse(0L);
    List<String> old = new ArrayList<>();
    List<String> files = new ArrayList<>();
    Znodes.data(session, all)
        .forEach(
            (name, node) ->
                (nowMillis - node.modifiedMillis() > KEPT.toMillis() ? old : files)
                    .add(all + "/" + name));
    Znodes.each(session, Znodes.deletion(session, old));
    if (files.isEmpty()) {
      return;
    }
    Iterator<Optional<Znode>> listed =
        session.read(files.stream().map(Read::children).toList()).iterator();
    Set<String> filled =
        future().names().stream().map(PartName::partition).collect(Collectors.toSet());
    List<Op> gone = new ArrayList<>();
    for (String file : files) {
      Znodes.names(listed.next()).stream()
          .filter(id -> !filled.contains(id.substring(0, id.lastIndexOf('_'))))
          .forEach(id -> gone.add(Op.delete(file + "/" + id)));
    }
    Znodes.each(session, gone);
  }

  /**
   * Leaves a file the ids of those of its parts that are in the table.
   *
   * @param reload whether parts that are missing are to come again
   * @return what can't be told yet, if anything: then it is to be asked again
   * @throws EngineException NO_SUCH_DATA_PART when one is missing, and is not to come again
   */
  public Optional<String> settle(String file, boolean reload) {
    String own = paths.of(TablePaths.LOADS) + "/" + file;
    Znodes.each(session, List.of(Op.create(own, ""), Op.set(own, "")));
    Map<String, Znode> ids = Znodes.data(session, own);
    if (ids.isEmpty()) {
      return Optional.empty();
    }
    // In the order in which a part passes through them, so that it is seen in one.
    Set<String> waiting = new HashSet<>(session.children(paths.quorumParallel()));
    session
        .get(paths.quorumStatus())
        .ifPresent(status -> waiting.add(QuorumEntry.parse(status.text()).part().text()));
    if (ids.values().stream().map(Znode::text).anyMatch(waiting::contains)) {
      return Optional.of("parts of an earlier load wait for their quorum");
    }
    Set<String> givenUp = Set.copyOf(session.children(paths.quorumFailed()));
    VirtualParts future = future();
    Map<String, Znode> counters = Znodes.data(session, paths.blockNumbers());

    List<Op> gone = new ArrayList<>();
    for (Map.Entry<String, Znode> id : ids.entrySet()) {
      PartName part = PartName.parse(id.getValue().text());
      // After FORGET PARTITION other rows may have got the same block number.
      Znode counter = counters.get(part.partition());
      boolean surelyGone =
          givenUp.contains(part.text())
              || counter == null
              || counter.createdZxid() > id.getValue().createdZxid();
      if (!surelyGone && future.holding(part).isPresent()) {
        continue;
      }
      if (!surelyGone && !reload) {
        throw EngineException.of(
            ErrorCode.NO_SUCH_DATA_PART,
            "this file was loaded before, but its part %s is no longer in the table: it was"
                + " dropped, emptied, or attached under another name. Check whether the table"
                + " still has its rows; if not, load again with --reload",
            part);
      }
      gone.add(Op.delete(own + "/" + id.getKey()));
    }
    Znodes.each(session, gone);
    return Optional.empty();
  }

  /** What a replica will have; read in the order in which an entry becomes a part. */
  private VirtualParts future() {
    Peer witness =
        Peer.all(session, paths).stream()
            .filter(Peer::serving)
            .filter(storing)
            .max(Comparator.comparingLong(Peer::logPointer))
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.TOO_FEW_LIVE_REPLICAS,
                        "no replica of %s is active; start one",
                        paths.root()));
    List<String> unread =
        session.children(paths.log()).stream()
            .filter(name -> SequentialName.number(name) >= witness.logPointer())
            .toList();
    List<QueueEntry> entries = new ArrayList<>();
    Znodes.data(session, paths.log(), unread)
        .forEach((name, node) -> entries.add(new QueueEntry(name, node.text())));
    entries.addAll(witness.queue(session));
    List<PartName> parts = new ArrayList<>(Peer.parts(session, List.of(witness)).get(witness));
    entries.forEach(entry -> parts.addAll(entry.produces()));
    for (QueueEntry entry : entries) {
      entry.drops().ifPresent(range -> parts.removeIf(part -> VirtualParts.holds(range, part)));
    }
    return VirtualParts.of(parts);
  }
}
