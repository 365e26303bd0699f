package io.coppice.replicated.shared;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Names the new objects of one replica, and knows which of them no part of the table has yet. Only
 * those are the replica's to delete. Thread-safe; no lock is held during a request.
 */
public final class SharedUploads implements ObjectDisk.Owner {
  /** Files up to this size are inside the manifest, so that a small part is one object. */
  private static final int INLINE_BYTES = 8 << 10;

  private enum State {
    /** A local file has it. */
    LOCAL,
    /** It is in a transaction whose outcome is not known. */
    OFFERED,
    /** As OFFERED, and no local file has it any more. */
    RELEASED
  }

  /** The right to publish objects, which a znode grants. */
  public record Writer(ObjectKeys keys, int number) {}

  private final ObjectStore store;
  private final String keyPrefix;

  @GuardedBy("this")
  private final Map<String, State> unpublished = new HashMap<>();

  @GuardedBy("this")
  private final List<String> discarded = new ArrayList<>();

  @GuardedBy("this")
  private Optional<Writer> writer = Optional.empty();

  @GuardedBy("this")
  private long nextId;

  /** Uploads to the store of a disk. A new table is placed below the disk's prefix. */
  public SharedUploads(ObjectStore store, String keyPrefix) {
    this.store = store;
    this.keyPrefix = keyPrefix;
  }

  public ObjectStore store() {
    return store;
  }

  public String keyPrefix() {
    return keyPrefix;
  }

  public synchronized Optional<Writer> writer() {
    return writer;
  }

  /** Goes on as another writer. The objects of the last one can only be copied from now on. */
  public synchronized void open(Writer next, long seed) {
    nextId = ObjectKeys.firstId(next.number(), seed);
    writer = Optional.of(next);
    unpublished.clear();
  }

  /** Refuses further uploads. */
  public synchronized void close() {
    writer = Optional.empty();
  }

  @Override
  public synchronized String newKey() {
    String key =
        writer
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.TABLE_IS_READ_ONLY,
                        "the shared table cannot be written while it has no ZooKeeper session; see"
                            + " system.replicas, and try again when it has one"))
            .keys()
            .key(nextId++);
    unpublished.put(key, State.LOCAL);
    return key;
  }

  @Override
  public synchronized void released(List<String> keys) {
    for (String key : keys) {
      if (unpublished.remove(key, State.LOCAL)) {
        discarded.add(key);
      } else {
        unpublished.replace(key, State.RELEASED);
      }
    }
  }

  @Override
  public int inlineBytes() {
    return INLINE_BYTES;
  }

  /** Reserves objects for one transaction; false unless all are unpublished and in no other. */
  public synchronized boolean offer(Collection<String> keys) {
    for (String key : keys) {
      if (unpublished.get(key) != State.LOCAL) {
        return false;
      }
    }
    for (String key : keys) {
      unpublished.put(key, State.OFFERED);
    }
    return true;
  }

  /** The transaction of these objects was committed, or never will be. */
  public synchronized void decide(Collection<String> keys, boolean committed) {
    for (String key : keys) {
      if (committed) {
        unpublished.remove(key);
      } else if (unpublished.remove(key, State.RELEASED)) {
        discarded.add(key);
      } else {
        unpublished.replace(key, State.LOCAL);
      }
    }
  }

  /** The ids that this replica may still publish, as of now. */
  public synchronized LongPredicate publishable() {
    ObjectKeys keys = writer.orElseThrow().keys();
    Set<String> open = Set.copyOf(unpublished.keySet());
    long unused = nextId;
    return id -> id >= unused || open.contains(keys.key(id));
  }

  /** Deletes the objects that were given up. If that fails they are left to a sweep. */
  public void deleteDiscarded() throws IOException {
    List<String> keys;
    synchronized (this) {
      keys = List.copyOf(discarded);
      discarded.clear();
    }
    if (!keys.isEmpty()) {
      store.delete(keys);
    }
  }
}
