package io.coppice.engine.backup;

import io.coppice.backup.io.Scratch;
import io.coppice.backup.run.RestoreTarget;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.disks.StorageDisk;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.language.statement.Alter.Place;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Stages each part of a RESTORE on the disk that its table would give it, so that it is written
 * once, and a table in an object store needs no local space. Confined to one thread.
 */
final class RestoreStaging implements RestoreTarget.Staging {
  private final TableRestores restores;
  private final EngineResources resources;
  private final Scratch own;
  private final Map<StorageDisk, Scratch> others = new HashMap<>();

  /** The bytes that the staged parts will take; their files are written after all are placed. */
  private final Map<StorageDisk, Long> plannedBytes = new HashMap<>();

  private final KeptParts kept;

  /** Whether this restore has got each key that it has asked for. */
  private final Map<String, Boolean> claims = new HashMap<>();

  private final Map<Shelf, Optional<String>> earlier = new HashMap<>();
  private final Map<Shelf, String> opened = new LinkedHashMap<>();

  /** The lasting places of one table on the disk of a scratch directory. */
  private record Shelf(Scratch scratch, String key) {}

  RestoreStaging(TableRestores restores, EngineResources resources, Scratch own, KeptParts kept) {
    this.kept = kept;
    kept.deleteExpired();
    this.restores = restores;
    this.resources = resources;
    this.own = own;
  }

  @Override
  public Scratch place(RestoreTarget.Wanted table, long sizeBytes, Times times) throws IOException {
    Disks disks = resources.disks();
    StoragePolicy policy = restores.policy(table);
    if (policy.disks().equals(StoragePolicy.DEFAULT.disks())) {
      return own;
    }
    TableDefinition definition = restores.definition(table);
    StorageDisk disk =
        disks.plan(
            policy,
            definition,
            sizeBytes,
            definition.ttl().isEmpty() ? Optional.empty() : times.read(),
            plannedBytes);
    return scratch(disk);
  }

  private Scratch scratch(StorageDisk disk) {
    return disk.isDefault()
        ? own
        : others.computeIfAbsent(
            disk, any -> new Scratch(disk.root(), EngineBackupHost.scratchPath(resources)));
  }

  private boolean claim(RestoreTarget.Wanted table) {
    return claims.computeIfAbsent(table.key(), kept::claim);
  }

  /** The shelves on the table's disks that an earlier run has used. */
  private List<Shelf> usedBefore(RestoreTarget.Wanted table) throws IOException {
    List<Shelf> used = new ArrayList<>();
    for (String disk : restores.policy(table).disks()) {
      Shelf shelf = new Shelf(scratch(resources.disks().disk(disk)), table.key());
      if (!earlier.containsKey(shelf)) {
        earlier.put(shelf, KeptParts.find(shelf.scratch().disk(), table.key()));
      }
      earlier.get(shelf).ifPresent(any -> used.add(shelf));
    }
    return used;
  }

  private String open(Shelf shelf) throws IOException {
    if (!opened.containsKey(shelf)) {
      opened.put(shelf, kept.open(shelf.scratch().disk(), shelf.key()));
    }
    return opened.get(shelf);
  }

  @Override
  public Place lastingPlace(RestoreTarget.Wanted table, String name, long sizeBytes, Times times)
      throws IOException {
    if (!claim(table)) {
      return RestoreTarget.Staging.super.lastingPlace(table, name, sizeBytes, times);
    }
    for (Shelf shelf : usedBefore(table)) {
      String path = open(shelf) + "/" + name;
      if (shelf.scratch().disk().exists(path)) {
        return new Place(shelf.scratch(), path, true);
      }
    }
    Scratch scratch = place(table, sizeBytes, times);
    return new Place(scratch, open(new Shelf(scratch, table.key())) + "/" + name, false);
  }

  @Override
  public boolean hasKept(RestoreTarget.Wanted table) throws IOException {
    return claim(table) && !usedBefore(table).isEmpty();
  }

  @Override
  public void forget(RestoreTarget.Wanted table) {
    if (claim(table)) {
      kept.delete(table.key());
      opened.keySet().removeIf(shelf -> shelf.key().equals(table.key()));
    }
  }

  @Override
  public void close() {
    opened.forEach(
        (shelf, path) ->
            Cleanup.run(
                "delete an empty directory",
                () -> {
                  if (shelf.scratch().disk().list(path).isEmpty()) {
                    shelf.scratch().disk().delete(path);
                  }
                }));
    claims.keySet().stream().filter(claims::get).forEach(kept::release);
    others.values().forEach(scratch -> Cleanup.run("delete staged parts", scratch::close));
  }
}
