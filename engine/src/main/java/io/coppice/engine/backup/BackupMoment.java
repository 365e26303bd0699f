package io.coppice.engine.backup;

import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.version.VersionStore;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.table.MutationStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The one moment at which a backup takes all tables. A version has their parts, but no mutations
 * and no positions. So those are read before and after it, until they are the same. Closing it
 * gives the version up. Confined to one thread.
 */
final class BackupMoment implements AutoCloseable {
  private static final int ATTEMPTS = 100;

  private final VersionStore store;
  private final VersionStore.Version version;
  private final Map<AbstractMergeTreeStorage, Notes> notes = new HashMap<>();
  private final Set<AbstractMergeTreeStorage> changed = new HashSet<>();

  /**
   * What a table has beside its parts.
   *
   * @param ofReplica the mutations in ZooKeeper, by their ids
   * @param positions of the producers, if it is a plain table
   */
  record Notes(
      List<Mutations.Mutation> mutations,
      Map<String, MutationEntry> ofReplica,
      SortedMap<String, Position> positions) {
    private static final Notes NONE = new Notes(List.of(), Map.of(), Collections.emptySortedMap());

    private static Notes of(AbstractMergeTreeStorage table) {
      Map<String, MutationEntry> ofReplica = new TreeMap<>();
      for (MutationStatus status :
          ReplicatedStorage.from(table).map(one -> one.protocol().mutations()).orElse(List.of())) {
        ofReplica.put(status.id(), status.entry());
      }
      return new Notes(
          table.state().mutations().all(),
          ofReplica,
          table instanceof MergeTreeStorage ? table.positions().all() : NONE.positions());
    }
  }

  private BackupMoment(VersionStore store, List<AbstractMergeTreeStorage> tables) {
    this.store = store;
    tables.forEach(table -> notes.put(table, Notes.of(table)));
    version = store.pin();
    try {
      for (int i = tables.size() - 1; i >= 0; i--) {
        if (!Notes.of(tables.get(i)).equals(notes.get(tables.get(i)))) {
          changed.add(tables.get(i));
        }
      }
    } catch (RuntimeException | Error e) {
      store.unpin(version);
      throw e;
    }
  }

  /** The present moment. The caller holds the {@code CatalogLock}. */
  static BackupMoment take(VersionStore store, Collection<AbstractMergeTreeStorage> tables) {
    List<AbstractMergeTreeStorage> order = new ArrayList<>(tables);
    for (int attempt = 1; ; attempt++) {
      BackupMoment moment = new BackupMoment(store, order);
      if (moment.changed.isEmpty() || attempt == ATTEMPTS) {
        return moment;
      }
      moment.close();
      // Busy tables are read next to the version, which leaves them the least time to change.
      order.sort(Comparator.comparing(moment.changed::contains));
    }
  }

  VersionStore.Version version() {
    return version;
  }

  /** Empty for a table that it was not taken for. */
  Notes notes(AbstractMergeTreeStorage table) {
    return notes.getOrDefault(table, Notes.NONE);
  }

  /** Whether the notes of a table are known to match its parts. */
  boolean isExact(AbstractMergeTreeStorage table) {
    return !changed.contains(table);
  }

  @Override
  public void close() {
    store.unpin(version);
  }
}
