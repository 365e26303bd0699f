package io.coppice.parts.cache;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.parts.expression.Values;
import java.io.IOException;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.SoftReference;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Columns of parts that were decoded before, kept on the heap as {@link CompactColumn}s. A column
 * is divided into <b>segments</b> of about {@link Threshold#CACHE_SEGMENT_ROWS} rows. They enter
 * one by one, and leave in <b>chunks</b> of neighbours.
 *
 * <p>Time is counted in scans, and all scans of a statement count as one. A segment enters when a
 * second scan reads it. It may displace only chunks that no scan has used since its own previous
 * read. So one large scan displaces nothing, and a repeated scan that does not fit keeps a part of
 * itself instead of thrashing. A library's cache would decide only after the segment had been
 * compacted.
 *
 * <p>Keeping a segment costs nearly twice as much as reading it, with the garbage collector's
 * share. So a statement keeps only a few segments and what its hits pay for, and <b>defers</b> the
 * others to the {@link CacheFiller}. Where the engine is never idle, statements keep more
 * themselves, but a large one only a sixteenth of what it reads.
 *
 * <p>The cache uses only memory that nothing else needs. It never counts against a statement, and
 * it {@linkplain #shrink shrinks} when statements take more. The garbage collector may drop chunks
 * too, so the cache cannot fill the heap. A part leaves when it is {@linkplain CachedPart#retire
 * retired}. Thread-safe.
 */
public final class ColumnCache implements Heap.Cache {

  private static final int CHUNK_SEGMENTS = 64;

  /** About the heap of a chunk without its segments. */
  private static final int CHUNK_BYTES = 1024;

  /** The chunks that only remember reads may take one in so many bytes of the limit. */
  private static final int HISTORY_SHARE = 32;

  /** Keeping so many segments takes about 10 ms, so a statement does not defer them. */
  static final int SMALL_ADMISSIONS = 256;

  /** On a busy engine a statement adds so many, about 32 million values, unless it is large. */
  static final int FREE_ADMISSIONS = 4096;

  /** A statement with a scan of more rows is large. */
  private static final long MAX_FREE_ROWS = 1 << 25;

  /**
   * On a busy engine any statement adds one in so many of the segments that it reads from files.
   */
  private static final int MISSES_OF_ADMISSION = 16;

  /** Marks a segment that is not to be admitted again. */
  private static final long REFUSED = -1;

  private final LongSupplier freeBytes;
  private final LongAdder hits;
  private final LongAdder misses;

  /** The chunks of each part, with those of its projections. */
  private final Map<CachedPart, Map<Key, Chunk>> parts = new HashMap<>();

  private final ReferenceQueue<Content> collected = new ReferenceQueue<>();

  /** The chunks with segments, and those without. The one that was used longest ago is first. */
  private final Set<Chunk> resident = new LinkedHashSet<>();

  private final Set<Chunk> history = new LinkedHashSet<>();

  /** The chunks with deferred segments. */
  private final Set<Chunk> deferred = new LinkedHashSet<>();

  /** Null if nothing is deferred. */
  private CacheFiller filler;

  private long scans;

  /** The last scan that has begun on an idle engine. */
  private long scanAfterIdle;

  private volatile long limitBytes;
  private volatile long sizeBytes;

  /**
   * A cached piece of a column.
   *
   * @param storedBytes about its size in the part's files, once those are decompressed
   */
  public record Segment(CompactColumn column, long storedBytes) {}

  /** Reads one column of one part without a scan. */
  public interface Source {
    /**
     * Offers segments to {@link Column#admits}, until the supplier gives -1 or the part is gone.
     */
    void fill(Column into, IntSupplier segments, BufferAllocator allocator) throws IOException;
  }

  /** Keeps the files of a table's part. */
  public interface PartHolder {
    /** The step that releases the part; empty unless the part is active. */
    Optional<Runnable> hold(String name, CachedPart part);
  }

  /** Gives the scans of one statement the same number, and limits what they add to the cache. */
  public static final class Statement {
    /** Guarded by the cache; 0 before the first scan. */
    private long scan;

    private final LongAdder hitCount = new LongAdder();
    private long missCount;
    private long admittedCount;

    private volatile boolean large;

    /** Notes the size of one of its scans. */
    public Statement reading(long rows) {
      if (rows > MAX_FREE_ROWS) {
        large = true;
      }
      return this;
    }

    /** Three hits save what keeping one segment costs. The caller holds the cache's lock. */
    private boolean mayAdmit(boolean busy) {
      long free = large ? 0 : busy ? FREE_ADMISSIONS : SMALL_ADMISSIONS;
      return admittedCount < free
          || admittedCount < (busy ? missCount / MISSES_OF_ADMISSION : 0) + hitCount.sum() / 3;
    }
  }

  private record Key(CachedPart part, Object column, int segmentRows, int chunk) {
    /** A test may change the size of segments while the filler reads one. */
    boolean isCurrent() {
      return segmentRows == Threshold.CACHE_SEGMENT_ROWS.size();
    }
  }

  private record Content(AtomicReferenceArray<Segment> segments, Set<Values> dictionaries) {}

  private static final class SoftContent extends SoftReference<Content> {
    final Chunk chunk;

    SoftContent(Content content, Chunk chunk, ReferenceQueue<Content> queue) {
      super(content, queue);
      this.chunk = chunk;
    }
  }

  private static final class Chunk {
    final Key key;

    /** For each segment that is not cached, the last scan that has read it, 0 or REFUSED. */
    final long[] lastRead = new long[CHUNK_SEGMENTS];

    volatile SoftReference<Content> content = new SoftReference<>(null);
    long lastUse;
    long sizeBytes;

    /** A bit for each deferred segment. */
    long deferredSegments;

    /** Those may displace the chunks that were last used before this scan. */
    long displacingBefore;

    /** Null without deferred segments. */
    Source source;

    /** Whether the cache has it. A reader may hold on to it for longer. */
    boolean listed;

    Chunk(Key key) {
      this.key = key;
    }
  }

  /**
   * A cache of at most so many bytes.
   *
   * @param freeBytes tells how much of the owner's memory budget its other work leaves
   * @param hits counts the reads of a segment that the cache serves
   * @param misses counts those that go to the part's files
   */
  public ColumnCache(long limitBytes, LongSupplier freeBytes, LongAdder hits, LongAdder misses) {
    this.hits = hits;
    this.misses = misses;
    this.limitBytes = limitBytes;
    this.freeBytes = freeBytes;
  }

  /** Lets statements defer segments; null ends that. */
  synchronized void deferTo(CacheFiller given) {
    filler = given;
  }

  /** Numbers a statement at its first scan, before {@link #column}. */
  public synchronized Statement beginScan(Statement statement) {
    if (statement.scan == 0) {
      statement.scan = ++scans;
      if (filler != null && filler.noteUse()) {
        scanAfterIdle = scans;
      }
    }
    return statement;
  }

  /**
   * One thread's access to a column during a scan.
   *
   * @param column equal for the same values of the part
   */
  public Column column(CachedPart part, Object column, Statement statement) {
    return new Column(part, column, statement);
  }

  /** The segments of one column of one part. Confined to one thread. */
  public final class Column {
    private final CachedPart part;
    private final Object name;
    private final Statement statement;
    private final long scan;
    private Chunk chunk;

    /** The scan that read the segment of the last {@link #admits} before. */
    private long previous;

    /** Null if its segments cannot be deferred. */
    private Source source;

    /** The filler has no statement. */
    private Column(CachedPart part, Object name, Statement statement) {
      this.part = part;
      this.name = name;
      this.statement = statement;
      this.scan = statement == null ? Long.MAX_VALUE : statement.scan;
    }

    /** Says how segments can be read once the scan has ended. */
    public void deferWith(Source given) {
      source = given;
    }

    /** The filler keeps its chunk, also if a test changes the size of segments meanwhile. */
    private Chunk chunkOf(int segment) {
      if (statement != null && (chunk == null || chunk.key.chunk() != segment / CHUNK_SEGMENTS)) {
        chunk =
            use(
                new Key(part, name, Threshold.CACHE_SEGMENT_ROWS.size(), segment / CHUNK_SEGMENTS),
                scan);
      }
      return chunk;
    }

    /** A segment, or null if it is not cached. */
    public Segment get(int segment) {
      Content content = chunkOf(segment).content.get();
      Segment found = content == null ? null : content.segments.get(segment % CHUNK_SEGMENTS);
      if (found != null) {
        hits.increment();
        statement.hitCount.increment();
      }
      return found;
    }

    /** Notes a read of a segment that is not cached, and tells whether to {@link #put} it. */
    public boolean admits(int segment, long expectedBytes) {
      if (statement == null) {
        return admitsDeferred(expectedBytes);
      }
      misses.increment();
      long[] lastRead = chunkOf(segment).lastRead;
      synchronized (ColumnCache.this) {
        statement.missCount++;
        previous = lastRead[segment % CHUNK_SEGMENTS];
        if (!chunk.listed || previous == REFUSED || previous == scan) {
          return false;
        }
        lastRead[segment % CHUNK_SEGMENTS] = scan;
        if (previous == 0) {
          return false;
        }
        if (!statement.mayAdmit(isBusy(segment))) {
          defer(segment);
          return false;
        }
        boolean admitted = makeRoom(expectedBytes, Math.min(previous, scan));
        statement.admittedCount += admitted ? 1 : 0;
        return admitted;
      }
    }

    /**
     * Whether no idle time is to be expected: the segment was deferred in vain, or the engine was
     * not idle between its last two reads. A large statement tries deferring in any case.
     */
    private boolean isBusy(int segment) {
      return filler == null
          || source == null
          || (chunk.deferredSegments & bit(segment)) != 0
          || (!statement.large && previous >= scanAfterIdle);
    }

    private void defer(int segment) {
      if (filler == null || source == null) {
        return;
      }
      if (chunk.source == null) {
        chunk.source = source;
        chunk.displacingBefore = scan;
      }
      chunk.displacingBefore = Math.min(chunk.displacingBefore, previous);
      chunk.deferredSegments |= bit(segment);
      deferred.add(chunk);
      filler.wake();
    }

    private boolean admitsDeferred(long expectedBytes) {
      synchronized (ColumnCache.this) {
        previous = chunk.displacingBefore;
        return chunk.listed && makeRoom(expectedBytes, previous);
      }
    }

    /**
     * Notes that the segment which was admitted last is too large, so that it is not tried again.
     */
    public void refuse(int segment) {
      long[] lastRead = chunkOf(segment).lastRead;
      synchronized (ColumnCache.this) {
        lastRead[segment % CHUNK_SEGMENTS] = REFUSED;
      }
    }

    /** Adds the segment that was admitted last, unless it turns out to be too large. */
    public void put(int segment, Segment decoded) {
      add(chunkOf(segment), segment % CHUNK_SEGMENTS, decoded, Math.min(previous, scan));
    }
  }

  private static long bit(int segment) {
    return 1L << (segment % CHUNK_SEGMENTS);
  }

  /** Whether segments wait for the {@link CacheFiller}. */
  public synchronized boolean hasDeferred() {
    return !deferred.isEmpty();
  }

  /** Reads the deferred segments of one chunk while the engine is idle. A failure forgets them. */
  void fillDeferred(BooleanSupplier idle, BufferAllocator allocator) throws IOException {
    Chunk chunk;
    Source source;
    synchronized (this) {
      if (deferred.isEmpty()) {
        return;
      }
      chunk = deferred.iterator().next();
      source = chunk.source;
    }
    Column into = new Column(chunk.key.part(), chunk.key.column(), null);
    into.chunk = chunk;
    AtomicBoolean gaveWay = new AtomicBoolean();
    try {
      IntSupplier segments =
          () -> {
            gaveWay.set(!idle.getAsBoolean());
            return gaveWay.get() ? -1 : takeDeferred(chunk);
          };
      source.fill(into, segments, allocator);
    } finally {
      if (!gaveWay.get()) {
        forgetDeferred(chunk);
      }
    }
  }

  /** The next deferred segment, or -1. */
  private synchronized int takeDeferred(Chunk chunk) {
    if (chunk.deferredSegments == 0 || !chunk.key.isCurrent()) {
      return -1;
    }
    int place = Long.numberOfTrailingZeros(chunk.deferredSegments);
    chunk.deferredSegments &= ~bit(place);
    return chunk.key.chunk() * CHUNK_SEGMENTS + place;
  }

  private synchronized void forgetDeferred(Chunk chunk) {
    deferred.remove(chunk);
    chunk.deferredSegments = 0;
    chunk.source = null;
  }

  private synchronized Chunk use(Key key, long scan) {
    if (filler != null) {
      filler.noteUse();
    }
    sweep();
    CachedPart owner = key.part().owner();
    if (!owner.enters(this)) {
      return new Chunk(key);
    }
    Chunk chunk =
        parts.computeIfAbsent(owner, any -> new HashMap<>()).computeIfAbsent(key, Chunk::new);
    chunk.listed = true;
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
    if (!chunk.listed
        || !chunk.key.isCurrent()
        || (content != null && content.segments.get(place) != null)
        || !makeRoom(bytes, previous)) { // it spares this chunk, which this scan has used
      return;
    }
    if (content == null) {
      empty(chunk);
      content = new Content(new AtomicReferenceArray<>(CHUNK_SEGMENTS), new HashSet<>());
      chunk.content = new SoftContent(content, chunk, collected);
      history.remove(chunk);
      resident.add(chunk);
    }
    if (!shared) {
      content.dictionaries.add(dictionary);
    }
    content.segments.set(place, segment);
    chunk.deferredSegments &= ~bit(place);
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
    forgetDeferred(chunk);
    chunk.listed = false;
    Map<Key, Chunk> chunks = parts.get(chunk.key.part().owner());
    chunks.remove(chunk.key);
    if (chunks.isEmpty()) {
      parts.remove(chunk.key.part().owner());
    }
  }

  synchronized void forget(CachedPart part) {
    List.copyOf(parts.getOrDefault(part, Map.of()).values()).forEach(this::drop);
  }

  /** Drops the chunks that the garbage collector has emptied, so that the size is right again. */
  public synchronized void sweep() {
    while (collected.poll() instanceof SoftContent gone) {
      if (gone.chunk.listed && gone.equals(gone.chunk.content)) {
        drop(gone.chunk);
      }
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
    if (bytes == 0) {
      clear();
    }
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
