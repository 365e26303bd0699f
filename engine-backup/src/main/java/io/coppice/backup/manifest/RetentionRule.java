package io.coppice.backup.manifest;

import io.coppice.backup.io.BackupTree;
import io.coppice.backup.io.IncrementNotes;
import io.coppice.backup.io.Locations;
import io.coppice.base.check.Check;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.language.statement.BackupLocation;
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
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Decides which backups of a tree are old. The rule applies to each directory by itself. A backup
 * is old if enough newer ones are verified and have its tables. It also stays while one that stays
 * builds on it, in the tree or elsewhere.
 *
 * @param newest how many stay in each directory; at least one
 * @param since those that were made from then on stay too
 * @param linked tells the paths that lead through a symbolic link, which stay
 * @param byContents false if a newer backup counts whatever it has or lacks
 */
public record RetentionRule(
    int newest, Instant since, Predicate<String> linked, boolean byContents) {
  public RetentionRule {
    Check.argument(newest >= 1, "at least one backup must be kept, but the rule keeps %d", newest);
  }

  public RetentionRule(int newest, Instant since, Predicate<String> linked) {
    this(newest, since, linked, true);
  }

  /**
   * What becomes of a backup.
   *
   * @param reason why it stays; empty if it is to be removed
   * @param fault why it cannot be restored, if it was read
   * @param manifest of a complete one
   */
  public record Verdict(
      BackupTree.Found backup,
      Optional<String> reason,
      Optional<String> fault,
      Optional<Manifest> manifest) {}

  /**
   * Judges all backups. An increment comes before its base, so that removing them in this order
   * never leaves a broken chain.
   *
   * @throws EngineException if the base of some backup cannot be known
   */
  public List<Verdict> judge(BackupTree tree, Locations locations) throws IOException {
    List<BackupTree.Found> all = tree.list();
    Map<String, Manifest> manifests = new LinkedHashMap<>();
    Map<String, Holdings> holdings = new HashMap<>();
    for (BackupTree.Found one : all) {
      if (one.complete()) {
        holdings.put(one.path(), Holdings.read(locations, tree.location(one.path())));
        manifests.put(one.path(), holdings.get(one.path()).manifest());
      } else if (one.unfinished().isEmpty()) {
        throw EngineException.of(
            ErrorCode.BACKUP_ALREADY_EXISTS,
            "backup %s is still being written, and may use any other backup as its base;"
                + " prune when it has finished. If its process has died, delete that backup and"
                + " its lock file",
            one.path());
      }
    }
    Map<String, String> reasons = new HashMap<>();
    Map<String, Successors> directories = new HashMap<>();
    Set<String> completed = new HashSet<>();
    List<BackupTree.Found> newestFirst = new ArrayList<>(all);
    newestFirst.sort(
        Comparator.comparing((BackupTree.Found one) -> time(one, manifests))
            .thenComparing(BackupTree.Found::path)
            .reversed());
    for (BackupTree.Found one : newestFirst) {
      String directory = DiskPath.parent(one.path());
      Instant time = time(one, manifests);
      Successors newer =
          directories.computeIfAbsent(directory, any -> new Successors(tree, locations, this));
      boolean counting = one.complete() && !linked.test(one.path());
      if (counting) {
        completed.add(directory);
      }
      if (linked.test(one.path())) {
        reasons.put(one.path(), "it is behind a symbolic link");
      } else if (one.locked()) {
        reasons.put(one.path(), "it has a lock");
      } else if (counting
          ? !time.isBefore(since)
          : !completed.contains(directory) && !BackupTree.isHalfRemoved(one.unfinished())) {
        reasons.put(one.path(), counting ? "it is young enough" : "it can be resumed");
      } else if (counting) {
        newer.need(holdings.get(one.path())).ifPresent(why -> reasons.put(one.path(), why));
      }
      if (counting && reasons.containsKey(one.path())) {
        newer.add(one.path(), holdings.get(one.path()));
      }
    }
    Set<UUID> inTree = new HashSet<>();
    manifests.values().forEach(manifest -> inTree.add(manifest.uuid()));
    // An unfinished backup that stays may not have recorded its base, so its note counts.
    all.stream()
        .filter(one -> !reasons.containsKey(one.path()))
        .forEach(one -> one.unfinished().ifPresent(rest -> inTree.add(rest.attempt())));
    for (String path : manifests.keySet()) {
      if (!reasons.containsKey(path)) {
        try (IncrementNotes notes = new IncrementNotes(locations, tree.location(path))) {
          dependent(notes, locations, manifests.get(path), inTree)
              .ifPresent(why -> reasons.put(path, why));
        }
      }
    }
    keepBases(all, manifests, reasons);
    return incrementsFirst(newestFirst, manifests).stream()
        .map(
            one ->
                new Verdict(
                    one,
                    Optional.ofNullable(reasons.get(one.path())),
                    directories.get(DiskPath.parent(one.path())).fault(one.path()),
                    Optional.ofNullable(manifests.get(one.path()))))
        .toList();
  }

  /** Says which noted increment needs a base, beside some that are judged themselves. */
  private static Optional<String> dependent(
      IncrementNotes notes, Locations locations, Manifest base, Set<UUID> judged) {
    try {
      for (IncrementNotes.Increment one : notes.list()) {
        Optional<Manifest> manifest =
            one.complete()
                ? Optional.of(BackupChain.header(locations, one.location()))
                : Optional.empty();
        if (manifest.map(Manifest::uuid).or(one::attempt).filter(judged::contains).isEmpty()
            && manifest
                .map(
                    found -> found.base().map(Manifest.Base::uuid).equals(Optional.of(base.uuid())))
                .orElse(true)) {
          return Optional.of(one.location() + " builds on it");
        }
      }
      return Optional.empty();
    } catch (IOException | EngineException e) {
      Cancellation.current().check();
      return Optional.of("an increment may build on it: " + IoFailures.describe(e));
    }
  }

  /**
   * Removes the backups that need not stay.
   *
   * @param done gets each verdict when it has been carried out
   * @throws EngineException BACKUP_ALREADY_EXISTS if an increment of one of them has begun since
   *     they were judged
   */
  public static void carryOut(
      List<Verdict> verdicts,
      BackupTree tree,
      Locations locations,
      UUID attempt,
      Consumer<Verdict> done)
      throws IOException {
    Set<UUID> removed = new HashSet<>();
    verdicts.stream()
        .filter(one -> one.reason().isEmpty() && !one.backup().complete())
        .forEach(one -> removed.add(one.backup().unfinished().orElseThrow().attempt()));
    for (Verdict verdict : verdicts) {
      if (verdict.reason().isEmpty()) {
        if (verdict.manifest().isPresent()) {
          closeToIncrements(
              locations, tree.location(verdict.backup().path()), verdict.manifest().get(), removed);
          removed.add(verdict.manifest().get().uuid());
        }
        tree.remove(verdict.backup(), attempt);
      }
      done.accept(verdict);
    }
  }

  /**
   * @param removed the attempts that are given up, and the increments whose originals need not
   *     count if this tree is a copy
   */
  private static void closeToIncrements(
      Locations locations, BackupLocation base, Manifest manifest, Set<UUID> removed)
      throws IOException {
    try (IncrementNotes notes = new IncrementNotes(locations, base)) {
      notes.removing(true);
      Optional<String> why = dependent(notes, locations, manifest, removed);
      if (why.isPresent()) {
        notes.removing(false);
        throw EngineException.of(
            ErrorCode.BACKUP_ALREADY_EXISTS,
            "the backup %s is not removed after all, because %s; run the prune again",
            base,
            why.get());
      }
    }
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
