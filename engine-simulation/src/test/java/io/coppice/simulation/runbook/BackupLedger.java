package io.coppice.simulation.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.io.BackupTree;
import io.coppice.backup.io.DirectoryStore;
import io.coppice.backup.io.Locations;
import io.coppice.backup.io.Scratch;
import io.coppice.backup.manifest.RetentionRule;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.language.statement.BackupLocation;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Makes, damages and prunes backups of the database {@code k}, and knows the rows that each must
 * restore. It takes nothing from their manifests.
 */
final class BackupLedger {
  private final RunbookWorld cluster;

  /** Those that are there, oldest first. */
  private final List<Entry> entries = new ArrayList<>();

  /** The paths of the backups that are damaged or gone. */
  private final Set<String> damaged = new HashSet<>();

  private int count;

  /**
   * A backup.
   *
   * @param contents empty if it was made without some rows
   */
  private record Entry(
      String path, Optional<Entry> base, Optional<Map<String, List<RowLedger.Row>>> contents) {
    String location() {
      return "Disk('b', '" + path + "')";
    }

    String restore() {
      return "RESTORE DATABASE k ON CLUSTER grid FROM " + location();
    }
  }

  BackupLedger(RunbookWorld cluster) {
    this.cluster = cluster;
  }

  /** The rows of the tables that exist, by table and machine. */
  static Map<String, List<RowLedger.Row>> contents(RunbookWorld cluster) {
    Map<String, List<RowLedger.Row>> contents = new TreeMap<>();
    for (SimReplica machine : cluster.machines) {
      for (String table :
          machine.sql(
              "SELECT name FROM system.tables WHERE database = 'k' AND engine LIKE '%MergeTree'")) {
        contents.put(
            "k." + table + " on " + machine,
            RunbookRun.rows(cluster, machine.name(), "k." + table));
      }
    }
    return contents;
  }

  private boolean isSound(Entry entry) {
    return !damaged.contains(entry.path()) && entry.base().map(this::isSound).orElse(true);
  }

  /** Makes a full backup or an increment, and returns the statement's result. */
  String backUp(String what, String settings, boolean complete) {
    cluster.world.run(Duration.ofSeconds(2)); // manifests have whole seconds
    List<Entry> bases = entries.stream().filter(this::isSound).toList();
    Optional<Entry> base =
        bases.isEmpty() || cluster.random.nextBoolean()
            ? Optional.empty()
            : Optional.of(cluster.any(bases));
    Entry entry =
        new Entry(
            (base.isPresent() && cluster.random.nextInt(3) == 0 ? "other/" : "main/") + ++count,
            base,
            complete ? Optional.of(contents(cluster)) : Optional.empty());
    String result =
        cluster
            .any(cluster.world.running())
            .sql(
                "BACKUP %s ON CLUSTER grid TO %s SETTINGS %s%s"
                    .formatted(
                        what,
                        entry.location(),
                        settings,
                        base.map(one -> ", base_backup = " + one.location()).orElse("")))
            .get(0);
    entries.add(entry);
    return result;
  }

  /** Makes a complete backup, and returns the statement that restores it. */
  String backUp() {
    assertThat(backUp("DATABASE k", "structure_only = 0", true)).endsWith("BACKUP_CREATED");
    return entries.get(entries.size() - 1).restore();
  }

  /** Deletes a backup, or deletes, cuts or changes one of its files. */
  void damage() throws IOException {
    if (entries.isEmpty()) {
      return;
    }
    Entry entry =
        cluster.random.nextBoolean() ? entries.get(entries.size() - 1) : cluster.any(entries);
    damaged.add(entry.path());
    Disk disk = cluster.backups.within(entry.path());
    List<String> files = new ArrayList<>();
    new DirectoryStore(disk, "", true).forEachFile(files::add);
    files.removeIf(file -> !file.startsWith("shards/"));
    if (files.isEmpty() || cluster.random.nextInt(4) == 0) {
      cluster.backups.deleteRecursively(entry.path());
      entries.remove(entry);
      return;
    }
    String file = cluster.any(files);
    byte[] bytes = disk.readAll(file, Integer.MAX_VALUE);
    switch (bytes.length == 0 ? 0 : cluster.random.nextInt(3)) {
      case 0 -> disk.delete(file);
      case 1 -> AtomicFile.write(disk, file, Arrays.copyOf(bytes, bytes.length / 2));
      default -> {
        bytes[cluster.random.nextInt(bytes.length)] ^= 1;
        AtomicFile.write(disk, file, bytes);
      }
    }
    if (entry.contents().isPresent()) {
      restore(entry); // may fail, but must give no other rows
    }
  }

  private Optional<Entry> newestComplete() {
    return entries.stream()
        .filter(one -> one.contents().isPresent() && isSound(one))
        .reduce((older, newer) -> newer);
  }

  void prune(boolean byContents) throws IOException {
    Optional<Entry> newest = newestComplete();
    List<Entry> later =
        newest
            .map(one -> List.copyOf(entries.subList(entries.indexOf(one), entries.size())))
            .orElse(List.of());
    String root = cluster.any(List.of("", "main"));
    boolean unmounted =
        cluster.backups.exists("other") && !root.isEmpty() && cluster.random.nextBoolean();
    if (unmounted) {
      cluster.backups.rename("other", "unmounted");
    }
    try (Scratch scratch = new Scratch(new SimDisk(0), "tmp")) {
      Locations locations =
          new Locations(Destinations.NONE.withDisk("b", cluster.backups), false, scratch);
      try (BackupTree tree = new BackupTree(locations, BackupLocation.disk("b", root))) {
        RetentionRule rule =
            new RetentionRule(
                cluster.any(List.of(1, 1, 2)), Instant.MAX, path -> false, byContents);
        RetentionRule.carryOut(
            rule.judge(tree, locations), tree, locations, new UUID(0, count), verdict -> {});
      }
    }
    if (unmounted) {
      cluster.backups.rename("unmounted", "other");
    }
    for (Entry entry : List.copyOf(entries)) {
      if (!cluster.backups.exists(entry.path() + "/.backup")) {
        entries.remove(entry);
      }
    }
    // An increment need not use the damaged file of its base, and then it can take the place.
    if (newest.filter(one -> !entries.contains(one)).isPresent()) {
      assertThat(
              later.stream().anyMatch(one -> one.contents().isPresent() && restore(one).isEmpty()))
          .as("a complete backup is left in the place of %s", newest.get().path())
          .isTrue();
    }
  }

  /** Restores a backup into a new cluster, and checks its rows unless that fails. */
  private Optional<EngineException> restore(Entry entry) {
    try (RunbookWorld fresh =
        new RunbookWorld(cluster.random.nextLong(), session -> session, cluster.backups)) {
      Optional<EngineException> failure = fresh.failure(fresh.any(fresh.machines), entry.restore());
      if (failure.isEmpty()) {
        assertThat(contents(fresh))
            .as("rows of backup %s", entry.path())
            .isEqualTo(entry.contents().orElseThrow());
      }
      return failure;
    }
  }

  void check() {
    newestComplete()
        .ifPresent(
            one -> assertThat(restore(one)).as("the error of restoring %s", one.path()).isEmpty());
  }
}
