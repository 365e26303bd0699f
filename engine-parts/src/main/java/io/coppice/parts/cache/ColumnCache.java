package io.coppice.parts.cache;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.parts.expression.Values;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.SoftReference;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Columns of parts that were decoded before, kept on the heap as {@link CompactColumn}s. A column
 * is divided into <b>segments</b> of about {@link #SEGMENT_ROWS} rows. They enter one by one, and
 * leave in <b>chunks</b> of neighbours.
 *
 * <p>Time is counted in scans. A segment enters when a second scan reads it. It may displace only
 * chunks that no scan has used since its own previous read. So one large scan displaces nothing,
 * and a repeated scan that does not fit keeps a part of itself instead of thrashing. A library's
 * cache would decide only after the segment had been compacted.
 *
 * <p>The cache uses only memory that nothing else needs. It never counts against a statement, and
 * it {@linkplain #shrink shrinks} when statements take more. The garbage collector may drop chunks
 * too, so the cache cannot fill the heap. Thread-safe.
 */
public final class ColumnCache implements Heap.Cache {
  /** A segment has the granules that begin within so many rows. */
  public static final int SEGMENT_ROWS = 8192;

  private static final int CHUNK_SEGMENTS = 64;

  /** About the heap of a chunk without its segments. */
  private static final int CHUNK_BYTES = 1024;

  /** The chunks that only remember reads may take one in so many bytes of the limit. */
  private static final int HISTORY_SHARE = 32;

  private final LongSupplier freeBytes;
  private final AtomicLong scans = new AtomicLong();
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();
  private final Map<Object, Part> parts = new WeakHashMap<>();
  private final ReferenceQueue<Object> goneParts = new ReferenceQueue<>();

  /** The chunks with segments, and those without. The one that was used longest ago is first. */
  private final Set<Chunk> resident = new LinkedHashSet<>();

  private final Set<Chunk> history = new LinkedHashSet<>();
  private volatile long limitBytes;
  private volatile long sizeBytes;

  /**
   * A cached piece of a column.
   *
   * @param storedBytes about its size in the part's files, once those are decompressed
   */
  public record Segment(CompactColumn column, long storedBytes) {}

  private record Key(Object column, int chunk) {}

  /** The chunks of a part, which go when nothing refers to the part any more. */
  private static final class Part extends WeakReference<Object> {
    final Map<Key, Chunk> chunks = new HashMap<>();

    Part(Object part, ReferenceQueue<Object> queue) {
      super(part, queue);
    }
  }

  private record Content(AtomicReferenceArray<Segment> segments, Set<Values> dictionaries) {}

  private static final class Chunk {
    final Part part;
    final Key key;

    /** For each segment that is not cached, the last scan that has read it, or 0. */
    final long[] lastRead = new long[CHUNK_SEGMENTS];

    volatile SoftReference<Content> content = new SoftReference<>(null);
    long lastUse;
    long sizeBytes;

    Chunk(Part part, Key key) {
      this.part = part;
      this.key = key;
    }
  }

  /**
   * A cache of at most so many bytes.
   *
   * @param freeBytes tells how much of the owner's memory budget its other work leaves
   */
  public ColumnCache(long limitBytes, LongSupplier freeBytes) {
    this.limitBytes = limitBytes;
    this.freeBytes = freeBytes;
  }

  /** The number of a new scan, for {@link #column}. */
  public long beginScan() {
    return scans.incrementAndGet();
  }

  /**
   * One thread's access to a column during a scan.
   *
   * @param part known by its identity, and not kept alive
   * @param column equal for the same values of the part
   */
  public Column column(Object part, Object column, long scan) {
    return new Column(part, column, scan);
  }

  /** The segments of one column of one part. Confined to one thread. */
  public final class Column {
    private final Object part;
    private final Object name;
    private final long scan;
    private Chunk chunk;

    /** The scan that read the segment of the last {@link #admits} before. */
    private long previous;

    private Column(Object part, Object name, long scan) {
      this.part = part;
      this.name = name;
      this.scan = scan;
    }

    private Chunk chunkOf(int segment) {
      if (chunk == null || chunk.key.chunk() != segment / CHUNK_SEGMENTS) {
        chunk = use(part, new Key(name, segment / CHUNK_SEGMENTS), scan);
      }
      return chunk;
    }

    /** A segment, or null if it is not cached. */
    public Segment get(int segment) {
      Content content = chunkOf(segment).content.get();
      Segment found = content == null ? null : content.segments.get(segment % CHUNK_SEGMENTS);
      if (found != null) {
        hits.increment();
      }
      return found;
    }

    /** Notes a read of a segment that is not cached, and tells whether to {@link #put} it. */
    public boolean admits(int segment, long expectedBytes) {
      misses.increment();
      long[] lastRead = chunkOf(segment).lastRead;
      synchronized (ColumnCache.this) {
        previous = lastRead[segment % CHUNK_SEGMENTS];
        lastRead[segment % CHUNK_SEGMENTS] = scan;
        return previous != 0 && previous != scan && makeRoom(expectedBytes, previous);
      }
    }

    /** Adds the segment that was admitted last, unless it turns out to be too large. */
    public void put(int segment, Segment decoded) {
      add(chunkOf(segment), segment % CHUNK_SEGMENTS, decoded, previous);
    }
  }

  private synchronized Chunk use(Object identity, Key key, long scan) {
    dropGoneParts();
    Part part = parts.computeIfAbsent(identity, any -> new Part(identity, goneParts));
    Chunk chunk = part.chunks.computeIfAbsent(key, any -> new Chunk(part, key));
    if (chunk.sizeBytes > 0 && chunk.content.get() == null) { // the garbage collector was first
      empty(chunk);
    }
    chunk.lastUse = Math.max(chunk.lastUse, scan);
    Set<Chunk> order = chunk.sizeBytes > 0 ? resident : history;
    order.remove(chunk);
    order.add(chunk);
    while (history.size() > Math.max(256, limitBytes / HISTORY_SHARE / CHUNK_BYTES)) {
      drop(history.iterator().next());
    }
    return chunk;
  }

  private synchronized void add(Chunk chunk, int place, Segment segment, long previous) {
    Values dictionary = segment.column().dictionary();
    Content content = chunk.content.get();
    boolean shared =
        dictionary == null || (content != null && content.dictionaries.contains(dictionary));
    long bytes =
        segment.column().sizeBytes()
            + (shared ? 0 : CompactColumn.sizeBytes(dictionary))
            + (content == null ? CHUNK_BYTES : 0);
    if (!makeRoom(bytes, previous)
        || !chunk.equals(chunk.part.chunks.get(chunk.key)) // it has been dropped
        || (content != null && content.segments.get(place) != null)) {
      return;
    }
    if (content == null) {
      empty(chunk);
      content = new Content(new AtomicReferenceArray<>(CHUNK_SEGMENTS), new HashSet<>());
      chunk.content = new SoftReference<>(content);
      history.remove(chunk);
      resident.add(chunk);
    }
    if (!shared) {
      content.dictionaries.add(dictionary);
    }
    content.segments.set(place, segment);
    chunk.sizeBytes += bytes;
    sizeBytes += bytes;
  }

  /** Drops chunks that were last used before a scan, until so many more bytes fit. */
  private boolean makeRoom(long bytes, long beforeScan) {
    long most = allowedBytes() - bytes;
    while (most >= 0 && sizeBytes > most && resident.iterator().next().lastUse < beforeScan) {
      drop(resident.iterator().next());
    }
    return sizeBytes <= most;
  }

  private long allowedBytes() {
    return Math.min(limitBytes, Math.min(freeBytes.getAsLong(), Heap.roomFor(this)));
  }

  private synchronized void empty(Chunk chunk) {
    resident.remove(chunk);
    sizeBytes -= chunk.sizeBytes;
    chunk.sizeBytes = 0;
    chunk.content.clear();
  }

  private void drop(Chunk chunk) {
    empty(chunk);
    history.remove(chunk);
    chunk.part.chunks.remove(chunk.key);
  }

  private void dropGoneParts() {
    while (goneParts.poll() instanceof Part part) {
      List.copyOf(part.chunks.values()).forEach(this::drop);
    }
  }

  /** Drops the chunks that were used longest ago, until the rest fits beside all other work. */
  @Override
  public void shrink() {
    if (sizeBytes > 0 && sizeBytes > allowedBytes()) {
      synchronized (this) {
        while (sizeBytes > Math.max(0, allowedBytes())) {
          drop(resident.iterator().next());
        }
      }
    }
  }

  /** Forgets all segments and all reads. */
  @Override
  public synchronized void clear() {
    List.copyOf(resident).forEach(this::drop);
    List.copyOf(history).forEach(this::drop);
  }

  /** The heap that the segments take. */
  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  public long limitBytes() {
    return limitBytes;
  }

  /** Sets the most heap that the segments may take; 0 turns the cache off. */
  public void setLimitBytes(long bytes) {
    limitBytes = bytes;
    shrink();
  }

  /** How many reads of a segment the cache has served. */
  public long hitCount() {
    return hits.sum();
  }

  /** How many reads of a segment went to the part's files. */
  public long missCount() {
    return misses.sum();
  }
}
