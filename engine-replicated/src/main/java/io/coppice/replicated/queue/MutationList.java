package io.coppice.replicated.queue;

import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.MutationEntry;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The mutations of a table at one moment. Each has a block number of its own in each partition: its
 * version there. Immutable.
 *
 * @param entries by the names of their znodes
 */
public record MutationList(NavigableMap<String, MutationEntry> entries) {
  /** No mutations. */
  public static final MutationList NONE = new MutationList(new TreeMap<>());

  public MutationList {
    entries = Collections.unmodifiableNavigableMap(new TreeMap<>(entries));
  }

  /** Whether a part has yet to go through a mutation. */
  public static boolean awaits(MutationEntry mutation, PartName part) {
    return mutation.blockNumbers().getOrDefault(part.partition(), -1L) > part.dataVersion();
  }

  /** Those that a part has yet to go through, by version. */
  public NavigableMap<Long, MutationEntry> pending(PartName part) {
    NavigableMap<Long, MutationEntry> pending = new TreeMap<>();
    for (MutationEntry entry : entries.values()) {
      if (awaits(entry, part)) {
        pending.put(entry.blockNumbers().get(part.partition()), entry);
      }
    }
    return pending;
  }

  /** The mutations that another list lacks. */
  public Stream<MutationEntry> notIn(MutationList other) {
    return entries.keySet().stream()
        .filter(name -> !other.entries.containsKey(name))
        .map(entries::get);
  }

  /** The highest version in a partition; 0 if there is none. */
  public long version(String partition) {
    return entries.values().stream()
        .mapToLong(entry -> entry.blockNumbers().getOrDefault(partition, 0L))
        .max()
        .orElse(0);
  }
}
