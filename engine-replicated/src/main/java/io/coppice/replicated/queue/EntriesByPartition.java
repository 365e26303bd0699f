package io.coppice.replicated.queue;

import io.coppice.parts.name.PartName;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Entries of a queue by the partitions that they touch. The queue's lock guards it. */
final class EntriesByPartition {
  /** Stands for the partition of an entry that is about the whole table. */
  static final String WHOLE_TABLE = "";

  private final Map<String, Set<QueueEntry>> entries = new HashMap<>();

  /** A patch part counts in the partition whose rows it changes. */
  static String partition(PartName name) {
    return name.patchedPartition().orElse(name.partition());
  }

  void add(QueueEntry entry) {
    for (String partition : entry.partitions()) {
      entries.computeIfAbsent(partition, any -> new LinkedHashSet<>()).add(entry);
    }
  }

  boolean remove(QueueEntry entry) {
    boolean removed = false;
    for (String partition : entry.partitions()) {
      Set<QueueEntry> its = entries.get(partition);
      if (its != null) {
        removed |= its.remove(entry);
        if (its.isEmpty()) {
          entries.remove(partition);
        }
      }
    }
    return removed;
  }

  boolean contains(QueueEntry entry) {
    return in(entry.partitions().get(0)).contains(entry);
  }

  Set<QueueEntry> in(String partition) {
    return entries.getOrDefault(partition, Set.of());
  }

  /** Those of a name's partition. */
  Stream<QueueEntry> beside(PartName name) {
    return in(partition(name)).stream();
  }

  /** The first that matches, among those of the whole table and of an entry's partitions. */
  Optional<QueueEntry> firstBeside(QueueEntry entry, Predicate<QueueEntry> which) {
    return entries.isEmpty()
        ? Optional.empty()
        : Stream.concat(Stream.of(WHOLE_TABLE), entry.partitions().stream())
            .flatMap(partition -> in(partition).stream())
            .filter(which)
            .findFirst();
  }
}
