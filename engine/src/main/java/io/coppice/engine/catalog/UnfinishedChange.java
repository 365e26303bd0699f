package io.coppice.engine.catalog;

import io.coppice.base.disk.Disk;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What a reader must know of a change that the {@link Journal} has not carried out yet. Small files
 * count as changed. Directories count as they were, because their writer may still rename them.
 *
 * @param files the contents that files get, by their paths; empty for one that goes
 * @param halfRenamed the new paths of the directories, unless all have them
 */
public record UnfinishedChange(Map<String, Optional<String>> files, Set<String> halfRenamed) {
  /**
   * Reads the journal of a data directory, and changes nothing.
   *
   * @param others the other disks by name
   */
  public static UnfinishedChange of(Disk disk, Map<String, Disk> others) throws IOException {
    Map<String, Optional<String>> files = new HashMap<>();
    Set<String> renamed = new HashSet<>();
    boolean anyLeft = false;
    for (Journal.Change change : Journal.stored(disk).orElse(List.of())) {
      if (change.to().isEmpty() || change.path().endsWith(Layout.SQL)) {
        files.put(change.path(), change.content());
      } else {
        renamed.add(change.to().get());
        Optional<Disk> holder =
            change.disk().isEmpty() ? Optional.of(disk) : change.disk().map(others::get);
        anyLeft |= holder.isEmpty() || holder.get().exists(change.path());
      }
    }
    return new UnfinishedChange(files, anyLeft ? renamed : Set.of());
  }
}
