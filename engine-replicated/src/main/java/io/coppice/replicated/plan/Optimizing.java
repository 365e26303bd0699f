package io.coppice.replicated.plan;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.merge.select.MergeDecision;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * OPTIMIZE of a replicated table.
 *
 * @param partition the id of one, which is merged whole
 * @param last FINAL: all partitions unless one is named, also those that are one part
 * @param deduplicateBy columns; none for all
 */
public record Optimizing(
    Optional<String> partition,
    boolean last,
    boolean skipMerged,
    boolean deduplicate,
    List<String> deduplicateBy,
    boolean cleanup) {
  /** How often it waits for entries that were planned for the partition meanwhile. */
  private static final int MAX_WAITS = 10;

  public Optimizing {
    deduplicateBy = List.copyOf(deduplicateBy);
  }

  /** Plans the merges and waits for them; says why none was planned, or not for each partition. */
  public Optional<String> run(Tenures tenures, Awaited awaited) {
    Replica replica = tenures.replica();
    List<Optional<String>> partitions =
        tenures.during(
            tenure -> {
              tenure.session().sync();
              tenure.log().pull();
              return partition.isPresent() || !last
                  ? List.of(partition)
                  : tenure.queue().virtualParts().names().stream()
                      .filter(part -> !part.patch() && !VirtualParts.range(part))
                      .map(PartName::partition)
                      .distinct()
                      .map(Optional::of)
                      .toList();
            });
    List<Waiting.Logged> entries = new ArrayList<>();
    List<String> reasons = new ArrayList<>();
    for (Optional<String> one : partitions) {
      boolean decided = false;
      for (int attempt = 0; !decided; attempt++) {
        if (attempt == Znodes.MOST_ATTEMPTS) {
          throw Znodes.overtaken("optimize " + replica);
        }
        // A whole partition can be merged only when what is planned for it is done.
        boolean calm =
            one.isPresent()
                && replica.stopped().stream().allMatch(Activity.CLEANUP::equals)
                && (attempt == 0 || awaitCommits(tenures, one.get(), awaited))
                && tenures.await(replica.progress(), awaited.limit(), awaiting(one.get()));
        boolean patient = calm && attempt < MAX_WAITS;
        decided =
            tenures.during(
                tenure ->
                    attempt(
                        tenure,
                        one,
                        patient,
                        awaited.who() != Awaited.Who.NOBODY,
                        entries,
                        reasons));
      }
    }
    new Waiting(tenures, awaited).forEntries(entries);
    return reasons.stream().findFirst();
  }

  /** Whether a block number is in use among the parts of a partition. */
  private static boolean isCommittingBetween(ReplicaMergePredicate predicate, String partition) {
    long last =
        predicate.parts().stream().mapToLong(part -> part.name().minBlock()).max().orElse(0);
    return predicate.inUse().get(partition).lower(last) != null;
  }

  /** Waits until the block numbers that are in use among the parts are committed or given up. */
  private static boolean awaitCommits(Tenures tenures, String partition, Awaited awaited) {
    Replica replica = tenures.replica();
    long last =
        replica.parts().activeIn(partition).stream()
            .mapToLong(part -> part.name().minBlock())
            .max()
            .orElse(0);
    Read numbers = Read.children(replica.paths().blockNumbers(partition));
    return tenures.await(
        replica.news(),
        awaited.limit(),
        tenure ->
            Znodes.names(tenure.session().read(List.of(tenure.watched(numbers))).get(0)).stream()
                .noneMatch(name -> SequentialName.number(name) < last));
  }

  /** Whether nothing is left to wait for before a partition is merged. */
  private static Predicate<Tenure> awaiting(String partition) {
    return tenure -> {
      Map<String, MutationEntry> obstacles = obstacles(tenure, partition);
      return obstacles.isEmpty()
          ? tenure.queue().openIn(partition).isEmpty()
          : obstacles.values().stream().anyMatch(one -> Alters.failure(tenure, one).isPresent());
    };
  }

  /** The mutations that keep the parts of a partition from being merged, by their names. */
  private static Map<String, MutationEntry> obstacles(Tenure tenure, String partition) {
    List<Part> parts = tenure.replica().parts().activeIn(partition);
    Map<String, MutationEntry> obstacles = new TreeMap<>(tenure.log().unfinished());
    obstacles
        .values()
        .removeIf(
            mutation -> {
              long behind =
                  parts.stream().filter(part -> MutationList.awaits(mutation, part.name())).count();
              return behind == 0
                  || (behind == parts.size() && !tenure.replica().local().precedesMerges(mutation));
            });
    return obstacles;
  }

  /** Fails if a mutation is the reason why a partition is not merged. */
  private static void refuseUnmutated(Tenure tenure, String partition) {
    List<Part> parts = tenure.replica().parts().activeIn(partition);
    for (Map.Entry<String, MutationEntry> one : tenure.log().unfinished().entrySet()) {
      if (parts.stream().anyMatch(part -> MutationList.awaits(one.getValue(), part.name()))) {
        throw tenure
            .replica()
            .error(
                ErrorCode.UNFINISHED,
                "partition %s can't be merged before mutation %s has finished; see system.mutations",
                partition,
                one.getKey());
      }
    }
  }

  private MergeDecision choose(Tenure tenure, Optional<String> one, ReplicaMergePredicate predicate)
      throws IOException {
    return tenure
        .replica()
        .local()
        .choose(
            predicate.parts(),
            predicate,
            (chooser, now) ->
                one.isPresent()
                    ? chooser.wholePartition(now, one.get(), last, skipMerged)
                    : chooser.optimize(now));
  }

  private boolean attempt(
      Tenure tenure,
      Optional<String> one,
      boolean patient,
      boolean waits,
      List<Waiting.Logged> entries,
      List<String> reasons)
      throws IOException {
    List<Op> fence = Leader.requireNoServer(tenure, "optimize");
    List<String> partitions =
        one.map(List::of).orElseGet(() -> ReplicaMergePredicate.allPartitions(tenure));
    List<String> likely = partitions;
    if (one.isEmpty()) {
      MergeDecision hope = choose(tenure, one, ReplicaMergePredicate.hoped(tenure, partitions));
      if (hope instanceof MergeDecision.Nothing nothing) {
        reasons.add(nothing.reason());
        return true;
      }
      likely = hope.merge().map(merge -> List.of(merge.range().partition())).orElse(partitions);
    }
    ReplicaMergePredicate predicate = ReplicaMergePredicate.read(tenure, likely);
    MergeDecision decision = choose(tenure, one, predicate);
    if (decision.merge().isEmpty() && likely.size() < partitions.size()) {
      predicate = ReplicaMergePredicate.read(tenure, partitions);
      decision = choose(tenure, one, predicate);
    }
    if (decision instanceof MergeDecision.Nothing nothing) {
      if (patient
          && (!awaiting(one.orElseThrow()).test(tenure)
              || (waits && isCommittingBetween(predicate, one.get()))
              || !predicate.parts().equals(ReplicaMergePredicate.active(tenure, partitions)))) {
        return false;
      }
      one.filter(any -> waits).ifPresent(id -> refuseUnmutated(tenure, id));
      reasons.add(nothing.reason());
    }
    if (decision.merge().isEmpty()) {
      return true;
    }
    Optional<Waiting.Logged> entry =
        predicate.commit(
            tenure,
            fence,
            List.of(
                MergePlanner.action(decision.merge().get(), deduplicate, deduplicateBy, cleanup)));
    if (entry.isPresent()) {
      entries.add(entry.get());
      tenure.log().pullAfterCommit();
    }
    return entry.isPresent();
  }
}
