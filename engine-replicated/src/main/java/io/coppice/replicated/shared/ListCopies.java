package io.coppice.replicated.shared;

import io.coppice.base.object.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The objects that hold copies of a shared table's part list, for the case that ZooKeeper is lost.
 * A key is the location, {@code list/}, the list's version in 16 hexadecimal digits, a hyphen and
 * the number of the writer. So the newest copy has the last key, however late an older one arrives.
 * Stateless.
 */
public final class ListCopies {
  private static final String FOLDER = "list/";

  private ListCopies() {}

  private static NavigableSet<String> keys(ObjectStore store, ObjectKeys table) throws IOException {
    NavigableSet<String> keys = new TreeSet<>();
    String prefix = table.location() + FOLDER;
    store.list(prefix, object -> keys.add(object.key()));
    keys.removeIf(key -> !key.substring(prefix.length()).matches("[0-9a-f]{16}-[0-9]+"));
    return keys;
  }

  /** Whether a key is that of a copy. */
  public static boolean has(ObjectKeys table, String key) {
    return key.startsWith(table.location() + FOLDER);
  }

  /** The key of the newest copy. */
  public static Optional<String> newest(ObjectStore store, ObjectKeys table) throws IOException {
    return Optional.ofNullable(keys(store, table).pollLast());
  }

  /** Uploads a copy unless one as new is there, and deletes the older ones. */
  public static void save(ObjectStore store, SharedUploads.Writer writer, long version, byte[] copy)
      throws IOException {
    NavigableSet<String> keys = keys(store, writer.keys());
    String start = writer.keys().location() + FOLDER + "%016x-".formatted(version);
    if (keys.ceiling(start) == null) {
      store.write(start + writer.number(), copy);
    }
    delete(store, new ArrayList<>(keys.headSet(start)));
  }

  /** Deletes all copies. */
  public static void delete(ObjectStore store, ObjectKeys table) throws IOException {
    delete(store, new ArrayList<>(keys(store, table)));
  }

  private static void delete(ObjectStore store, List<String> keys) throws IOException {
    if (!keys.isEmpty()) {
      store.delete(keys);
    }
  }
}
