package io.coppice.engine.table;

import io.coppice.engine.alter.Footprint;
import io.coppice.engine.background.PartReservations;
import io.coppice.engine.store.Mutations.Mutation;
import io.coppice.engine.store.Patches;
import io.coppice.merge.select.CandidatePart;
import io.coppice.merge.select.MergePredicate;
import io.coppice.merge.select.TablePredicate;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The parts of some partitions of a plain table at one moment, and which of them may be merged.
 *
 * @param away parts that are in use or left alone for now
 * @param hindered whether an obstacle can go while the active parts stay the same
 */
record MergeSurvey(
    List<Part> parts, Set<PartName> away, Map<String, MergePredicate> byPartition, boolean hindered)
    implements MergePredicate {
  /**
   * @param partitions in order
   * @param inBackground whether merges keep to the snapshots of open transactions
   */
  static MergeSurvey of(
      TableState table,
      TableState.Present present,
      Collection<String> partitions,
      Function<List<PartName>, Set<PartName>> awayAmong,
      PartReservations inUse,
      boolean inBackground) {
    PartSet set = table.partSet();
    List<Part> parts = new ArrayList<>();
    Set<PartName> away = new HashSet<>();
    Map<String, MergePredicate> predicates = new HashMap<>();
    boolean hindered = false;
    for (String partition : partitions) {
      // Before the parts are listed, so that work which ends meanwhile is either seen or waited
      // for.
      away.addAll(awayAmong.apply(set.activeIn(partition).stream().map(Part::name).toList()));
      List<Part> settled = table.arriving().settled(set, partition);
      hindered |= settled.size() < set.activeIn(partition).size();
      if (settled.isEmpty()) {
        continue;
      }
      List<PartName> names = settled.stream().map(Part::name).toList();
      PartName first = names.get(0);
      parts.addAll(settled);

      List<Long> borders = new ArrayList<>();
      present.mutations().all().stream()
          .filter(one -> one.reaches(first))
          .forEach(one -> borders.add(one.number()));
      if (first.patch()) {
        String patched = first.patchedPartition().orElseThrow();
        // In this order, a merge that ends meanwhile counts as busy or by its result.
        List<OptionalLong> coming =
            inUse.versions(set.activeIn(patched).stream().map(Part::name).toList());
        borders.addAll(
            Patches.borders(
                Stream.concat(set.activeIn(patched).stream(), settled.stream())
                    .map(Part::name)
                    .toList(),
                first,
                coming));
      }
      // One of level 0 without a mutation keeps no merge from closing its gap.
      List<PartName> others = set.uncoveredInactive(partition);
      List<PartName> waiting = waiting(table, present, settled);
      List<TableContents> snapshots = inBackground ? table.publisher().pinned() : List.of();
      predicates.put(
          partition,
          SnapshotBorders.around(
              new TablePredicate(waiting, borders, OptionalLong.empty(), others),
              settled,
              snapshots));
      hindered |=
          first.patch()
              || !others.isEmpty()
              || snapshots.stream().anyMatch(one -> !settled.stream().allMatch(one::hasRowsOf));
    }
    return new MergeSurvey(parts, away, predicates, hindered || !away.isEmpty());
  }

  MergeSurvey without(Set<PartName> more) {
    Set<PartName> all = new HashSet<>(away);
    all.addAll(more);
    return new MergeSurvey(parts, all, byPartition, hindered);
  }

  @Override
  public Optional<String> against(CandidatePart part) {
    return away.contains(part.name())
        ? Optional.of("part " + part.name() + " is being merged or mutated")
        : byPartition.get(part.name().partition()).against(part);
  }

  @Override
  public Optional<String> against(CandidatePart left, CandidatePart right) {
    String partition = left.name().partition();
    return partition.equals(right.name().partition())
        ? byPartition.get(partition).against(left, right)
        : Optional.of("the parts are of two partitions");
  }

  /** The parts that must be mutated before they are merged. */
  private static List<PartName> waiting(
      TableState table, TableState.Present present, List<Part> parts) {
    Set<PartName> awaited = awaitedByPlace(table, present, parts.stream().map(Part::name).toList());
    // What a merge writes is as the table is now: it may not be changed once more.
    return parts.stream()
        .filter(
            part ->
                present.changes(part.name())
                    || awaited.contains(part.name())
                    || CombinedRows.awaitMutation(table, present, part.name())
                    || awaitsInputs(present, part))
        .map(Part::name)
        .toList();
  }

  /** Whether a pending mutation changes the inputs of a default that a merge would store. */
  private static boolean awaitsInputs(TableState.Present present, Part part) {
    List<Mutation> pending = present.mutations().pending(part.name());
    if (pending.isEmpty() || part.name().patch()) {
      return false;
    }
    TableDefinition now = present.definition();
    Footprint merge = Footprint.ofDefaults(now, part.loaded().orElseThrow()::holds);
    return !merge.reads().isEmpty()
        && pending.stream()
            .anyMatch(one -> Footprint.of(one.commands().orElse(List.of()), now).affects(merge));
  }

  /** The parts in which a pending mutation reads virtual columns that a merge would change. */
  static Set<PartName> awaitedByPlace(
      TableState table, TableState.Present present, List<PartName> names) {
    long oldest = names.stream().mapToLong(PartName::dataVersion).min().orElse(0);
    List<Predicate<PartName>> byPlace =
        present.mutations().since(oldest).stream()
            .filter(one -> names.stream().anyMatch(part -> !part.patch() && one.awaits(part)))
            .map(one -> RowPlaces.neededBy(one, table))
            .toList();
    return names.stream()
        .filter(part -> byPlace.stream().anyMatch(one -> one.test(part)))
        .collect(Collectors.toSet());
  }
}
