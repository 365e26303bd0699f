package io.coppice.backup.manifest;

import io.coppice.backup.io.BackupTree;
import io.coppice.backup.io.Locations;
import io.coppice.base.check.Check;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides which backups of a tree are old. The rule applies to each directory by itself. A backup
 * also stays while one that stays builds on it, in any directory of the tree.
 *
 * @param newest how many stay in each directory; at least one
 * @param since those that were made from then on stay too
 * @param linked tells the paths that lead through a symbolic link, which stay
 */
public record RetentionRule(int newest, Instant since, Predicate<String> linked) {
  public RetentionRule {
    Check.argument(newest >= 1, "at least one backup must stay, and not %d", newest);
  }

  /**
   * What becomes of a backup.
   *
   * @param reason why it stays; empty if it is to be removed
   */
  public record Verdict(BackupTree.Found backup, Optional<String> reason) {}

  /**
   * Judges all backups. An increment comes before its base, so that removing them in this order
   * never leaves a broken chain.
   *
   * @throws EngineException if the base of some backup cannot be known
   */
  public List<Verdict> judge(BackupTree tree, Locations locations) throws IOException {
    List<BackupTree.Found> all = tree.list();
    Map<String, Manifest> manifests = new LinkedHashMap<>();
    for (BackupTree.Found one : all) {
      if (one.complete()) {
        manifests.put(one.path(), BackupChain.header(locations, tree.location(one.path())));
      } else if (one.unfinished().isEmpty()) {
        throw EngineException.of(
            ErrorCode.BACKUP_ALREADY_EXISTS,
            "%s is being written, and may build on any backup. If it has died, delete it and its"
                + " lock",
            one.path());
      }
    }
    Map<String, String> reasons = new HashMap<>();
    Map<String, Integer> counts = new HashMap<>();
    Set<String> completed = new HashSet<>();
    List<BackupTree.Found> newestFirst = new ArrayList<>(all);
    newestFirst.sort(
        Comparator.comparing((BackupTree.Found one) -> time(one, manifests))
            .thenComparing(BackupTree.Found::path)
            .reversed());
    for (BackupTree.Found one : newestFirst) {
      String directory = DiskPath.parent(one.path());
      Instant time = time(one, manifests);
      boolean counting = one.complete() && !linked.test(one.path());
      if (counting) {
        completed.add(directory);
      }
      if (linked.test(one.path())) {
        reasons.put(one.path(), "it is behind a symbolic link");
      } else if (counting && counts.merge(directory, 1, Integer::sum) <= newest) {
        reasons.put(one.path(), "it is among the newest");
      } else if (one.locked()) {
        reasons.put(one.path(), "it has a lock");
      } else if (counting
          ? !time.isBefore(since)
          : !completed.contains(directory) && !BackupTree.isHalfRemoved(one.unfinished())) {
        reasons.put(one.path(), counting ? "it is young enough" : "it can be resumed");
      }
    }
    keepBases(all, manifests, reasons);
    return incrementsFirst(newestFirst, manifests).stream()
        .map(one -> new Verdict(one, Optional.ofNullable(reasons.get(one.path()))))
        .toList();
  }

  private static Instant time(BackupTree.Found one, Map<String, Manifest> manifests) {
    return one.complete()
        ? manifests.get(one.path()).made()
        : one.unfinished().orElseThrow().started();
  }

  /** An unfinished backup has recorded only the name of its base. */
  private static boolean buildsOn(
      BackupTree.Found one, String other, Map<String, Manifest> manifests) {
    return manifests.containsKey(other)
        && (one.complete()
            ? manifests
                .get(one.path())
                .base()
                .filter(base -> base.uuid().equals(manifests.get(other).uuid()))
                .isPresent()
            : one.unfinished().orElseThrow().base().equals(DiskPath.name(other)));
  }

  private void keepBases(
      List<BackupTree.Found> all, Map<String, Manifest> manifests, Map<String, String> reasons) {
    Deque<BackupTree.Found> staying =
        new ArrayDeque<>(all.stream().filter(one -> reasons.containsKey(one.path())).toList());
    while (!staying.isEmpty()) {
      BackupTree.Found one = staying.pop();
      for (BackupTree.Found other : all) {
        boolean target =
            one.complete()
                && other.complete()
                && manifests.get(one.path()).uuid().equals(manifests.get(other.path()).uuid())
                && linked.test(one.path());
        if (!reasons.containsKey(other.path())
            && (target || buildsOn(one, other.path(), manifests))) {
          reasons.put(other.path(), one.path() + (target ? " leads to it" : " builds on it"));
          staying.add(other);
        }
      }
    }
  }

  /** Times do not give this order: they have whole seconds, and come from several clocks. */
  private static List<BackupTree.Found> incrementsFirst(
      List<BackupTree.Found> all, Map<String, Manifest> manifests) {
    List<BackupTree.Found> left = new ArrayList<>(all);
    List<BackupTree.Found> ordered = new ArrayList<>();
    while (!left.isEmpty()) {
      BackupTree.Found next =
          left.stream()
              .filter(
                  one -> left.stream().noneMatch(other -> buildsOn(other, one.path(), manifests)))
              .findFirst()
              .orElse(left.get(0));
      left.remove(next);
      ordered.add(next);
    }
    return ordered;
  }
}
