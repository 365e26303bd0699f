package io.coppice.parts.cache;

import io.coppice.base.bytes.Heap;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What readers have derived from parts, up to a number of bytes: the rows of patches, the filters
 * of unique keys, and the bounds of granules.
 *
 * <p>A hit takes no lock, and only marks its entry as used. The entries wait in a queue. To make
 * room, the first one is dropped unless it is marked; then it loses the mark and goes to the end.
 * An entry of a retired part is dropped in the same way, but also while there is room. So it stays
 * as long as an old snapshot keeps using it. Thread-safe.
 */
public final class DerivedCache implements Heap.Cache {
  /** Keeps nothing. */
  public static final DerivedCache NONE = new DerivedCache(0);

  /** A key, a node of the map, and the headers of a small value. */
  private static final int ENTRY_BYTES = 256;

  /** Each new entry takes so many others through the queue, so that those of retired parts go. */
  private static final int STEPS_PER_ENTRY = 4;

  /** A full cache {@linkplain #admits admits} one in so many entries. */
  private static final int MISSES_PER_ADMISSION = 16;

  /**
   * Names something that follows from the files of one part or two.
   *
   * @param subject equal for the same thing
   */
  public record Key(CachedPart part, CachedPart other, Object subject) {
    public Key(CachedPart part, Object subject) {
      this(part, part, subject);
    }
  }

  private static final class Entry {
    final Key key;
    final Object value;
    long sizeBytes;
    volatile boolean used = true;

    Entry(Key key, Object value) {
      this.key = key;
      this.value = value;
    }
  }

  private final long limitBytes;
  private final Map<Key, Entry> entries = new ConcurrentHashMap<>();
  private final Queue<Entry> queue = new ArrayDeque<>();
  private volatile long sizeBytes;
  private long missCount;

  /** A cache of at most so many bytes of heap. */
  public DerivedCache(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** The value of a key, or null. */
  public <T> T get(Key key, Class<T> type) {
    Entry entry = entries.get(key);
    if (entry == null) {
      return null;
    }
    if (!entry.used) {
      entry.used = true;
    }
    return type.cast(entry.value);
  }

  /**
   * Whether to make a value that the caller can do without. If more values are in use than fit,
   * most would be dropped before their second use.
   */
  public synchronized boolean admits(long valueBytes) {
    long bytes = ENTRY_BYTES + valueBytes;
    return sizeBytes + bytes <= allowedBytes()
        || (bytes <= allowedBytes() && ++missCount % MISSES_PER_ADMISSION == 0);
  }

  /**
   * Keeps a value if it fits. A value that has grown is put again.
   *
   * @return the value that the key has already, or else this one
   */
  public synchronized <T> T put(Key key, Class<T> type, T value, long valueBytes) {
    Entry entry = entries.get(key);
    long bytes = ENTRY_BYTES + valueBytes;
    long allowedBytes = allowedBytes();
    if (entry == null) {
      if (bytes > allowedBytes) {
        return value;
      }
      dropRetired(STEPS_PER_ENTRY);
      shrinkTo(allowedBytes - bytes);
      entry = new Entry(key, value);
      entries.put(key, entry);
      queue.add(entry);
    }
    if (bytes > entry.sizeBytes) {
      sizeBytes += bytes - entry.sizeBytes;
      entry.sizeBytes = bytes;
      shrinkTo(allowedBytes);
    }
    return type.cast(entry.value);
  }

  /** The other caches give way to this one. */
  private long allowedBytes() {
    return Math.min(limitBytes, Heap.freeBytes());
  }

  /** Drops the entries of retired parts that were not used since the previous call. */
  public synchronized void dropRetired() {
    dropRetired(queue.size());
  }

  private void dropRetired(int steps) {
    for (int left = Math.min(steps, queue.size()); left > 0; left--) {
      Key first = queue.element().key;
      if (first.part.isRetired() || first.other.isRetired()) {
        dropFirst(true);
      } else {
        queue.add(queue.remove());
      }
    }
  }

  private synchronized void shrinkTo(long mostBytes) {
    // Readers mark entries meanwhile, so each is spared only once.
    for (int spared = queue.size(); sizeBytes > Math.max(0, mostBytes); spared--) {
      dropFirst(spared > 0);
    }
  }

  private synchronized void dropFirst(boolean sparesUsed) {
    Entry first = queue.remove();
    if (sparesUsed && first.used) {
      first.used = false;
      queue.add(first);
    } else {
      entries.remove(first.key);
      sizeBytes -= first.sizeBytes;
    }
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void shrink() {
    if (sizeBytes > 0 && sizeBytes > Heap.roomFor(this)) {
      shrinkTo(Heap.roomFor(this));
    }
  }

  @Override
  public void clear() {
    shrinkTo(0);
  }
}
