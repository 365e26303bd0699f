package io.coppice.engine.table;

import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * The partitions of a plain table that one commit has restored, or dropped and filled again. A
 * transaction that reloads one changes no common part if the partition was empty, but it must
 * conflict. Nothing is stored, because no transaction outlasts its table's closing. Thread-safe.
 */
public final class Refills {
  /** By partition. The commit that took a block may have failed. */
  private final Map<String, Long> lastBlocks = new ConcurrentHashMap<>();

  /** Notes a part with which a commit fills a partition that it drops or restores. */
  public void note(PartName part) {
    lastBlocks.merge(part.partition(), part.maxBlock(), Math::max);
  }

  /** Forgets the partitions that are gone. The caller keeps all other writers out. */
  void trim(PartSet parts) {
    if (lastBlocks.size() > 2 * parts.active().size()) {
      lastBlocks.keySet().removeIf(partition -> parts.activeIn(partition).isEmpty());
    }
  }

  /**
   * One of the dropped partitions that another writer may have filled again since a snapshot. The
   * caller keeps all other writers out.
   */
  public Optional<String> since(
      TableContents snapshot, PartSet parts, Predicate<PartName> dropped) {
    trim(parts);
    return parts.active().stream()
        .filter(part -> part.loaded().orElseThrow().rowCount() > 0 && !snapshot.hasRowsOf(part))
        .map(Part::name)
        .filter(dropped)
        .filter(part -> part.minBlock() <= lastBlocks.getOrDefault(part.partition(), -1L))
        .map(PartName::partition)
        .distinct()
        .filter(
            partition -> lastBlocks.getOrDefault(partition, -1L) > lastBlock(snapshot, partition))
        .findFirst();
  }

  private static long lastBlock(TableContents snapshot, String partition) {
    return snapshot.visible().stream()
        .map(Part::name)
        .filter(part -> part.partition().equals(partition))
        .mapToLong(PartName::maxBlock)
        .max()
        .orElse(-1);
  }
}
