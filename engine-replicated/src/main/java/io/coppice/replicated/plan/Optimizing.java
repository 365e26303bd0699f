package io.coppice.replicated.plan;

import io.coppice.coordination.Op;
import io.coppice.merge.select.MergeDecision;
import io.coppice.parts.name.PartName;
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
import java.util.Optional;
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
                && tenures.await(replica.progress(), awaited.limit(), awaiting(one.get()));
        boolean patient = calm && attempt < MAX_WAITS;
        decided = tenures.during(tenure -> attempt(tenure, one, patient, entries, reasons));
      }
    }
    new Waiting(tenures, awaited).forEntries(entries);
    return reasons.stream().findFirst();
  }

  private static Predicate<Tenure> awaiting(String partition) {
    return tenure ->
        tenure.queue().openIn(partition).isEmpty()
            && tenure.log().unfinished().values().stream()
                .filter(
                    mutation ->
                        tenure.replica().parts().activeIn(partition).stream()
                            .anyMatch(part -> MutationList.awaits(mutation, part.name())))
                .noneMatch(tenure.replica().local()::precedesMerges);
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
              || !predicate.parts().equals(ReplicaMergePredicate.active(tenure, partitions)))) {
        return false;
      }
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
      tenure.log().pull();
    }
    return entry.isPresent();
  }
}
