package io.coppice.engine.catalog;

import io.coppice.language.statement.TableName;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** The names of the tables that have a key, such as the views of a source. Immutable. */
public final class NameIndex<K> {
  /** The order of the catalog: by database, then by table. */
  public static final Comparator<TableName> ORDER =
      (one, other) -> {
        int side = one.database().orElse("").compareTo(other.database().orElse(""));
        return side != 0 ? side : one.table().compareTo(other.table());
      };

  public static final NameIndex<TableName> BY_NAME = new NameIndex<>(emptyMap());
  public static final NameIndex<UUID> BY_UUID =
      new NameIndex<>(PersistentMap.empty(UUID.class, Comparator.naturalOrder()));

  private final PersistentMap<K, PersistentMap<TableName, Boolean>> names;

  private NameIndex(PersistentMap<K, PersistentMap<TableName, Boolean>> names) {
    this.names = names;
  }

  /** A map in the order of the catalog. */
  public static <V> PersistentMap<TableName, V> emptyMap() {
    return PersistentMap.empty(TableName.class, ORDER);
  }

  /** The names of a key, in the order of the catalog. */
  public Set<TableName> get(K key) {
    PersistentMap<TableName, Boolean> found = names.get(key);
    return found == null ? Set.of() : found.keySet();
  }

  public Set<K> keys() {
    return names.keySet();
  }

  /** The index after a table has changed its keys. */
  public NameIndex<K> moved(TableName name, List<K> from, List<K> to) {
    if (from.equals(to)) {
      return this;
    }
    PersistentMap<K, PersistentMap<TableName, Boolean>> next = names;
    for (K key : from) {
      PersistentMap<TableName, Boolean> left = next.getOrDefault(key, emptyMap()).without(name);
      next = left.isEmpty() ? next.without(key) : next.with(key, left);
    }
    for (K key : to) {
      next = next.with(key, next.getOrDefault(key, emptyMap()).with(name, true));
    }
    return new NameIndex<>(next);
  }
}
