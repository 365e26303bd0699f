package io.coppice.engine.ddl;

import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Tells running statements which names have lost or changed their tables. Thread-safe. */
final class NameWatches {
  private final Set<Watch> open = ConcurrentHashMap.newKeySet();

  /** Collects such names until it is closed. */
  final class Watch implements AutoCloseable {
    private final Set<TableName> changed = ConcurrentHashMap.newKeySet();

    /** Whether the name has had another table or none, even if only for a while. */
    boolean changed(TableName name) {
      return changed.contains(name);
    }

    @Override
    public void close() {
      open.remove(this);
    }
  }

  Watch watch() {
    Watch watch = new Watch();
    open.add(watch);
    return watch;
  }

  /** Notes a change of the catalog, once lookups see it. */
  void published(List<TableName> names, CatalogVersion before, CatalogVersion after) {
    for (Watch watch : open) {
      names.stream()
          .filter(name -> !before.storage(name).equals(after.storage(name)))
          .forEach(watch.changed::add);
    }
  }
}
