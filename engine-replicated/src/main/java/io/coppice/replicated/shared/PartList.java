package io.coppice.replicated.shared;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.shared.ListedPart.State;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The parts of a shared table at one moment. The list changes in the transactions that commit
 * inserts, merges, mutations and drops, so its active parts have each row exactly once. Immutable.
 */
public final class PartList {
  public static final PartList EMPTY = new PartList(List.of());

  private final List<ListedPart> all;
  private final Map<PartName, ListedPart> active = new TreeMap<>();
  private final VirtualParts names;

  private PartList(List<ListedPart> all) {
    this.all = all;
    in(State.ACTIVE).forEach(one -> active.put(one.part(), one));
    this.names = VirtualParts.of(active.keySet());
  }

  /** Reads the list. 1 RTT. */
  public static PartList read(Coordinator session, SharedPaths paths) {
    return of(
        session
            .read(List.of(Read.children(paths.parts())))
            .get(0)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.UNKNOWN_TABLE,
                        "there is no shared table at %s in ZooKeeper; check the path against"
                            + " zookeeper_path in system.replicas",
                        paths.table()))
            .children());
  }

  /** The list whose znodes have these names. */
  public static PartList of(List<String> nodes) {
    return new PartList(nodes.stream().map(ListedPart::parse).toList());
  }

  /** The operations that move an entry to a later state. They are refused if it has moved. */
  public static List<Op> move(SharedPaths paths, ListedPart part, State later) {
    return List.of(Op.delete(paths.part(part)), Op.create(paths.part(part.in(later)), ""));
  }

  public List<ListedPart> all() {
    return all;
  }

  public List<ListedPart> in(State state) {
    return all.stream().filter(one -> one.state() == state).toList();
  }

  /** The active parts, in the order of their names. */
  public List<ListedPart> active() {
    return List.copyOf(active.values());
  }

  public boolean isActive(PartName part) {
    return active.containsKey(part);
  }

  /** The active part that has the rows of a part. */
  public Optional<ListedPart> covering(PartName part) {
    return names.holding(part).map(active::get);
  }

  /** The active parts that have a block in common with a part or range. */
  public List<ListedPart> overlapping(PartName range) {
    return names.within(range.partition(), range.minBlock(), range.maxBlock()).stream()
        .map(active::get)
        .toList();
  }
}
