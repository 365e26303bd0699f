package io.coppice.engine.insert;

import io.coppice.engine.store.DeduplicationLog;
import io.coppice.engine.table.TableContents;
import io.coppice.engine.table.TableState;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.function.Predicate;

/**
 * The deduplication ids that drops have taken from a plain table, by the parts that have their
 * rows. They are kept as long as such a part, which a transaction's snapshot may show. Those of
 * rows that were cancelled or deleted before are kept with the snapshots. Thread-safe.
 */
final class ForgottenIds {
  private final TableState table;
  private final Map<Part, Map<String, DeduplicationLog.Entry>> byPart = new WeakHashMap<>();
  private final Map<TableContents, Map<String, DeduplicationLog.Entry>> bySnapshot =
      new WeakHashMap<>();

  ForgottenIds(TableState table) {
    this.table = table;
  }

  synchronized void add(List<DeduplicationLog.Entry> entries) {
    if (entries.isEmpty()) {
      return;
    }
    Map<String, NavigableMap<Long, List<DeduplicationLog.Entry>>> partitions = new HashMap<>();
    for (DeduplicationLog.Entry entry : entries) {
      partitions
          .computeIfAbsent(entry.part().partition(), any -> new TreeMap<>())
          .computeIfAbsent(entry.part().minBlock(), any -> new ArrayList<>())
          .add(entry);
    }
    partitions.forEach(
        (partition, blocks) ->
            table.partSet().partsIn(partition).forEach(part -> add(part, blocks)));
    for (TableContents snapshot : table.publisher().ofTransactions()) {
      Predicate<PartName> emptied = snapshot.emptied();
      for (DeduplicationLog.Entry entry : entries) {
        if (emptied.test(entry.part())) {
          bySnapshot.computeIfAbsent(snapshot, any -> new HashMap<>()).put(entry.block(), entry);
        }
      }
    }
  }

  private void add(Part part, NavigableMap<Long, List<DeduplicationLog.Entry>> blocks) {
    PartName name = part.name();
    blocks.subMap(name.minBlock(), true, name.maxBlock(), true).values().stream()
        .flatMap(List::stream)
        .forEach(
            entry ->
                byPart.computeIfAbsent(part, any -> new HashMap<>()).put(entry.block(), entry));
  }

  /** Whether one of some parts, which the table has given up, has the rows of an insert. */
  synchronized boolean anyIn(List<Part> some, List<PartIds> ids) {
    return some.stream()
        .filter(part -> part.state() != PartState.ACTIVE)
        .map(byPart::get)
        .filter(Objects::nonNull)
        .anyMatch(entries -> hasAny(entries, ids));
  }

  /** Whether a snapshot has had an insert, of which it shows no rows. */
  synchronized boolean anyEmptiedIn(TableContents snapshot, List<PartIds> ids) {
    return bySnapshot.containsKey(snapshot) && hasAny(bySnapshot.get(snapshot), ids);
  }

  private static boolean hasAny(Map<String, DeduplicationLog.Entry> entries, List<PartIds> ids) {
    return !new KnownIds(id -> Optional.ofNullable(entries.get(id)), any -> Set.of(), any -> false)
        .parts(ids)
        .isEmpty();
  }
}
