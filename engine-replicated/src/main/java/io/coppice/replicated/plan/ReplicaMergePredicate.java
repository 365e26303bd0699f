package io.coppice.replicated.plan;

import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.merge.select.CandidatePart;
import io.coppice.merge.select.MergePredicate;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.Tenure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Tells which parts of some partitions may be merged or mutated. It is read in this order: the
 * parts, the block numbers in use, the log. So a number between two of these parts is in use, or in
 * the log, or will never be a part. Confined to one thread.
 *
 * @param logVersion that a transaction requires which acts on this
 * @param held parts that a quorum keeps as they are
 * @param unmerged the last parts of quorums, which 18.16 does not merge. Nor does it mutate them,
 *     so that its mutations never end; here they do
 */
record ReplicaMergePredicate(
    List<Part> parts,
    Map<String, NavigableSet<Long>> inUse,
    int logVersion,
    VirtualParts virtual,
    MutationList mutations,
    Predicate<PartName> held,
    Collection<PartName> unmerged,
    Predicate<PartName> changing,
    Predicate<MutationEntry> precedesMerges)
    implements MergePredicate {

  /** Without asking the coordinator: what is not possible by this is not at all. */
  static ReplicaMergePredicate hoped(Tenure tenure, Collection<String> partitions) {
    return of(
        tenure, partitions, active(tenure, partitions), Map.of(), Op.ANY, part -> false, List.of());
  }

  /** The active parts of some partitions, in order. */
  static List<Part> active(Tenure tenure, Collection<String> partitions) {
    return partitions.stream()
        .sorted()
        .flatMap(id -> tenure.replica().parts().activeIn(id).stream())
        .toList();
  }

  /** The partitions that have active parts. */
  static List<String> allPartitions(Tenure tenure) {
    return tenure.replica().parts().active().stream()
        .map(part -> part.name().partition())
        .distinct()
        .toList();
  }

  /** 3 RTT, with a request for each partition. */
  static ReplicaMergePredicate read(Tenure tenure, Collection<String> partitions) {
    List<Part> parts = active(tenure, partitions);
    Map<String, NavigableSet<Long>> inUse = BlockLocks.inUse(tenure, partitions);
    int logVersion = tenure.log().pull();
    Quorums quorums = Quorums.read(tenure);

    Collection<PartName> last =
        tenure.replica().settings().classic() ? quorums.lastParts().values() : List.of();
    return of(
        tenure, partitions, parts, inUse, logVersion, part -> quorums.required(part) > 0, last);
  }

  private static ReplicaMergePredicate of(
      Tenure tenure,
      Collection<String> partitions,
      List<Part> parts,
      Map<String, NavigableSet<Long>> inUse,
      int logVersion,
      Predicate<PartName> held,
      Collection<PartName> unmerged) {
    Set<String> patched = new HashSet<>();
    List<QueueEntry> open =
        partitions.stream().flatMap(id -> tenure.queue().openIn(id).stream()).toList();
    // After the queue: a part is active before its entry is done.
    partitions.stream()
        .filter(id -> !tenure.replica().parts().patchesOf(id).isEmpty())
        .forEach(patched::add);
    open.forEach(
        entry -> entry.produces().forEach(part -> part.patchedPartition().ifPresent(patched::add)));
    List<PartName> ranges =
        open.stream().flatMap(entry -> entry.drops().or(entry::clears).stream()).toList();
    Map<String, Boolean> preceding = new HashMap<>();
    return new ReplicaMergePredicate(
        parts.stream().filter(part -> !part.name().patch()).toList(),
        inUse,
        logVersion,
        tenure.queue().virtualParts(partitions),
        tenure.log().mutations(),
        held,
        unmerged,
        part ->
            patched.contains(part.partition())
                || ranges.stream().anyMatch(range -> !range.disjoint(part)),
        mutation ->
            preceding.computeIfAbsent(
                mutation.commands(), any -> tenure.replica().local().precedesMerges(mutation)));
  }

  /** Why no entry may take a part now. */
  Optional<String> against(PartName part) {
    if (changing.test(part)) {
      return Optional.of("part " + part + " is being dropped, cleared or patched");
    }
    Optional<PartName> future = virtual.holding(part);
    if (!future.equals(Optional.of(part))) {
      return Optional.of(
          "part " + part + future.map(name -> " is to become " + name).orElse(" is gone"));
    }
    return held.test(part)
        ? Optional.of("part " + part + " waits for its quorum")
        : Optional.empty();
  }

  @Override
  public Optional<String> against(CandidatePart part) {
    if (mutations.pending(part.name()).values().stream().anyMatch(precedesMerges)) {
      return Optional.of("part " + part.name() + " must be mutated before it is merged");
    }
    return unmerged.contains(part.name())
        ? Optional.of("part " + part.name() + " is the latest part that was inserted with a quorum")
        : against(part.name());
  }

  @Override
  public Optional<String> against(CandidatePart leftPart, CandidatePart rightPart) {
    PartName left = leftPart.name();
    PartName right = rightPart.name();
    if (!left.partition().equals(right.partition())) {
      return Optional.of("parts " + left + " and " + right + " are of different partitions");
    }
    Long number =
        inUse
            .getOrDefault(left.partition(), Collections.emptyNavigableSet())
            .higher(left.maxBlock());
    if (number != null && number < right.minBlock()) {
      return Optional.of("block " + number + " behind part " + left + " is being committed");
    }
    List<PartName> between =
        virtual.within(left.partition(), left.maxBlock() + 1, right.minBlock() - 1);
    if (!between.isEmpty()) {
      return Optional.of("part " + between.get(0) + " is not here yet");
    }
    return mutations.pending(left).keySet().equals(mutations.pending(right).keySet())
        ? Optional.empty()
        : Optional.of("parts " + left + " and " + right + " have different pending mutations");
  }

  /**
   * Appends entries, unless another that takes parts has come since this was read; tells the last.
   */
  Optional<Waiting.Logged> commit(Tenure tenure, List<Op> with, List<? extends Action> actions) {
    Replica replica = tenure.replica();
    List<Op> ops = new ArrayList<>(with);
    ops.add(Op.set(tenure.paths().log(), "", logVersion));
    for (Action action : actions) {
      if (action instanceof Action.DropRange drop) {
        ops.addAll(SharedParts.removal(tenure, drop.range(), drop.detach()));
      }
    }
    actions.forEach(
        action ->
            ops.add(replica.append(replica.entry(action).withCompact(compact(replica, action)))));
    if (tenure.multiMarked(ops) instanceof Committed committed) {
      return Optional.of(Waiting.Logged.last(ops, committed));
    }
    replica.hit(Probe.LOG_MOVED_WHILE_PLANNING);
    return Optional.empty();
  }

  /** Every replica gives the result of a merge the type that its entry names. */
  private boolean compact(Replica replica, Action action) {
    return action instanceof Action.MergeParts merge
        && replica
            .local()
            .mergesToCompact(
                parts.stream()
                    .filter(part -> merge.sources().contains(part.name()))
                    .flatMap(part -> part.loaded().stream())
                    .toList());
  }
}
