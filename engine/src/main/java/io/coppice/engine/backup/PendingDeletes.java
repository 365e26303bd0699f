package io.coppice.engine.backup;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The unfinished mutations and merges that may leave partitions of a table without rows. */
record PendingDeletes(AbstractMergeTreeStorage table, long nowSeconds) {
  /** Whether a restore of some partitions could forget more after that work than before it. */
  boolean mayLeaveStaleIds(Predicate<String> restored) throws IOException {
    Set<String> emptied = new HashSet<>();
    Set<String> filled = new HashSet<>();
    Set<String> patched = new HashSet<>();
    List<PartName> deleted = awaitingDeletes();
    try (PartSnapshot snapshot = table.state().partSet().snapshot()) {
      for (Part part : snapshot.parts()) {
        PartName name = part.name();
        name.patchedPartition().ifPresent(patched::add);
        if (name.patch() || part.loaded().orElseThrow().rowCount() == 0) {
          continue;
        }
        boolean expired = hasRowTtl() && mayHaveExpired(part);
        if (!deleted.stream().allMatch(name::disjoint) || awaitsEmptyingMerge(name, expired)) {
          emptied.add(name.partition());
        } else if (!part.loaded().orElseThrow().masked()) {
          filled.add(name.partition());
        }
      }
    }
    filled.removeAll(patched);
    emptied.removeAll(filled);
    return hasIds(emptied.stream().filter(restored).toList())
        || (filled.isEmpty()
            && !emptied.isEmpty()
            && !table.positions().some(any -> true).isEmpty());
  }

  private Optional<ReplicatedTable> replica() {
    return ReplicatedStorage.from(table).map(ReplicatedStorage::protocol);
  }

  private boolean hasIds(List<String> partitions) throws IOException {
    return replica().isPresent()
        ? ReplicaWaits.during(
            replica().get(),
            tenure -> DedupIds.deletionIn(tenure, partitions, any -> true).isPresent())
        : !partitions.isEmpty() && table.state().cancelled().isNeeded();
  }

  /** Any mutation may change when rows expire. */
  private List<PartName> awaitingDeletes() {
    return table.mutations().stream()
        .filter(one -> hasRowTtl() || one.commands().stream().anyMatch(PendingDeletes::mayDelete))
        .flatMap(one -> one.toDo().stream())
        .distinct()
        .toList();
  }

  private boolean awaitsEmptyingMerge(PartName part, boolean expired) {
    boolean anyMerge = expired || table.state().cancelsRows();
    Predicate<QueueEntry> emptying =
        entry ->
            entry.action() instanceof Action.MergeParts merge
                && (anyMerge || merge.cleanup())
                && !merge.part().disjoint(part);
    return replica()
        .filter(one -> ReplicaWaits.during(one, tenure -> tenure.queue().hasOpen(emptying)))
        .isPresent();
  }

  private boolean hasRowTtl() {
    return table.definition().ttl().stream()
        .anyMatch(rule -> rule.kind() == TtlKind.ROWS || rule.kind() == TtlKind.ROWS_WHERE);
  }

  /** A part that does not tell its times may have expired. */
  private boolean mayHaveExpired(Part part) {
    return part.loaded().orElseThrow().ttl().stream()
            .flatMap(PendingDeletes::timesOfRows)
            .mapToLong(TtlFile.Times::minSeconds)
            .min()
            .orElse(0)
        <= nowSeconds;
  }

  private static Stream<TtlFile.Times> timesOfRows(TtlFile file) {
    return Stream.concat(
        file.table().stream(),
        file.rules().getOrDefault(TtlFile.RuleKind.ROWS_WHERE, List.of()).stream()
            .map(TtlFile.Rule::times));
  }

  private static boolean mayDelete(String command) {
    try {
      return command.contains(VirtualColumns.ROW_EXISTS)
          || Parser.alterCommands(command).stream().anyMatch(Alter.Delete.class::isInstance);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return true; // another program wrote it
    }
  }
}
