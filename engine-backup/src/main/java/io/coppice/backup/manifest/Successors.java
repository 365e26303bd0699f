package io.coppice.backup.manifest;

import io.coppice.backup.io.BackupTree;
import io.coppice.backup.io.Locations;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.IoFailures;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The backups of one directory that stay, and so can take the place of older ones. Each is read in
 * full before the first removal relies on it. Confined to one thread.
 */
final class Successors {
  private final BackupTree tree;
  private final Locations locations;
  private final RetentionRule rule;
  private final Map<String, Holdings> staying = new LinkedHashMap<>();
  private final Map<String, Optional<String>> faults = new HashMap<>();

  Successors(BackupTree tree, Locations locations, RetentionRule rule) {
    this.tree = tree;
    this.locations = locations;
    this.rule = rule;
  }

  /** Adds a backup that stays. The newest comes first. */
  void add(String path, Holdings backup) {
    staying.put(path, backup);
  }

  /** Why an older backup must stay; empty if enough of these have all that it has. */
  Optional<String> need(Holdings older) {
    if (staying.size() < rule.newest()) {
      return Optional.of("it is among the newest");
    }
    if (!enough(any -> true)) {
      return Optional.of("too few newer backups are complete and undamaged");
    }
    return older.items().stream()
        .filter(item -> rule.byContents() && !enough(newer -> newer.supersedes(older, item)))
        .findFirst()
        .map(item -> "it is among the newest of its server or cluster that have " + item.text());
  }

  private boolean enough(Predicate<Holdings> fitting) {
    return staying.entrySet().stream()
            .filter(one -> fitting.test(one.getValue()))
            .filter(
                one -> !rule.byContents() || one.getValue().manifest().scope().warnings().isEmpty())
            .filter(one -> faults.computeIfAbsent(one.getKey(), this::verify).isEmpty())
            .limit(rule.newest())
            .count()
        == rule.newest();
  }

  private Optional<String> verify(String path) {
    try (BackupChain chain = BackupChain.open(locations, tree.location(path), Optional.empty())) {
      return chain.faults("", bytes -> {}).stream().findFirst().map(Throwable::getMessage);
    } catch (IOException | EngineException e) {
      Cancellation.current().check();
      return Optional.of(IoFailures.describe(e));
    }
  }

  /** Why a backup cannot be restored, if it was read and that is so. */
  Optional<String> fault(String path) {
    return faults.getOrDefault(path, Optional.empty());
  }
}
