package io.coppice.replicated.insert;

import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The ids without a partition that are written beside ClickHouse's, if a retry may put the rows
 * into another partition. The name is that of Coppice's own id, and a suffix with the version.
 *
 * <p>ClickHouse and earlier releases leave such an id behind when they drop its part. It therefore
 * counts only while another id names that part. Stateless.
 */
public final class CompanionIds {
  private static final String SUFFIX = "_companion1";

  private CompanionIds() {}

  /** The name for an id of {@link DedupIds#ANY_PARTITION}; empty for another. */
  public static Optional<String> of(String id) {
    return id.startsWith(DedupIds.ANY_PARTITION + "_")
        ? Optional.of(id + SUFFIX)
        : Optional.empty();
  }

  public static boolean isCompanion(String id) {
    return id.endsWith(SUFFIX);
  }

  /**
   * Those of a part's written ids that stand for its group. Others write ClickHouse's part by part.
   */
  public static List<String> ofGroup(List<String> written) {
    List<String> own = written.stream().filter(CompanionIds::isCompanion).toList();
    return own.isEmpty() ? written : own;
  }

  /** The same for the ids of a table. */
  static Map<String, Znode> ofGroups(Map<String, Znode> ids) {
    Set<String> parts =
        ids.keySet().stream()
            .filter(CompanionIds::isCompanion)
            .map(id -> ids.get(id).text())
            .collect(Collectors.toSet());
    Map<String, Znode> kept = new LinkedHashMap<>(ids);
    kept.keySet().removeIf(id -> !isCompanion(id) && parts.contains(ids.get(id).text()));
    return kept;
  }

  /**
   * Forgets a part that has only such ids left.
   *
   * @param found ids that were read
   * @return whether they must be read again
   */
  static boolean forgetOrphan(Tenure tenure, Map<String, Znode> found) {
    if (found.keySet().stream().noneMatch(CompanionIds::isCompanion)) {
      return false;
    }
    Set<String> unproven = new TreeSet<>();
    found.values().forEach(node -> unproven.add(BlockNote.partIn(node.text())));
    found.forEach(
        (id, node) -> {
          if (!isCompanion(id)) {
            unproven.remove(BlockNote.partIn(node.text()));
          }
        });
    for (PartName part : Replica.partNames(List.copyOf(unproven))) {
      if (DedupIds.naming(tenure, part).stream().allMatch(CompanionIds::isCompanion)) {
        tenure.multi(DedupIds.forgettingLost(tenure, part));
        return true;
      }
    }
    return false;
  }
}
