package io.coppice.engine.transaction;

import io.coppice.coordination.Op;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.replica.TablePaths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The deduplication ids that a transaction will write into one replicated table. Its parts are
 * still merged, so the ids of an insert are kept by its partition and its private block number.
 * Confined to one thread at a time.
 */
final class StagedIds {
  private final Map<String, List<Insert>> byPartition = new HashMap<>();

  /** What follows the part's name in each id. Of equal inserts the first one counts. */
  private final Map<String, String> suffixes = new LinkedHashMap<>();

  private final TablePaths paths;
  private long checkBytes;

  private record Insert(long block, DedupIds.Ids ids) {}

  StagedIds(TablePaths paths) {
    this.paths = paths;
  }

  /**
   * The size of the request that looks for all these ids, which is more than writing them takes.
   */
  long checkBytes() {
    return checkBytes;
  }

  /**
   * @param block no higher than that of the part with the rows, and above those of earlier parts
   */
  void add(String partition, long block, DedupIds.Ids ids, String suffix) {
    if (!ids.all().isEmpty()) {
      List<String> fresh = ids.written().stream().filter(id -> !suffixes.containsKey(id)).toList();
      fresh.forEach(id -> suffixes.put(id, suffix));
      if (!fresh.isEmpty()) {
        checkBytes +=
            ids.all().stream().mapToLong(id -> Op.checkAbsent(paths.of(id)).sizeBytes()).sum();
      }
      byPartition
          .computeIfAbsent(partition, any -> new ArrayList<>())
          .add(new Insert(block, new DedupIds.Ids(fresh, ids.former())));
    }
  }

  Map<String, String> suffixes() {
    return suffixes;
  }

  /**
   * Those of some ids that are staged, each with a text as its znode would have, without a name.
   */
  Map<String, String> find(DedupIds.Ids ids) {
    Map<String, String> found = new LinkedHashMap<>();
    ids.all().stream().filter(suffixes::containsKey).forEach(id -> found.put(id, suffixes.get(id)));
    return found;
  }

  /**
   * The ids of each part.
   *
   * @param parts in the order of their blocks within each partition
   */
  List<DedupIds.Ids> of(List<PartName> parts) {
    Map<String, Integer> last = new HashMap<>();
    for (int i = 0; i < parts.size(); i++) {
      last.put(parts.get(i).partition(), i);
    }
    Map<String, Integer> next = new HashMap<>();
    Set<String> listed = new HashSet<>(suffixes.keySet());
    List<DedupIds.Ids> all = new ArrayList<>();
    for (PartName part : parts) {
      List<Insert> inserts = byPartition.getOrDefault(part.partition(), List.of());
      long end = last.get(part.partition()) == all.size() ? Long.MAX_VALUE : part.maxBlock();
      List<String> written = new ArrayList<>();
      List<String> former = new ArrayList<>();
      int at = next.getOrDefault(part.partition(), 0);
      for (; at < inserts.size() && inserts.get(at).block() <= end; at++) {
        written.addAll(inserts.get(at).ids().written());
        inserts.get(at).ids().former().stream().filter(listed::add).forEach(former::add);
      }
      next.put(part.partition(), at);
      all.add(new DedupIds.Ids(written, former));
    }
    return all;
  }
}
