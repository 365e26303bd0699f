package io.coppice.base.bytes;

import io.coppice.base.duty.Cancellation;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Estimates how full a heap is that Coppice shares with its host, from what has survived the JVM's
 * own collections. It never asks for a full one. Thread-safe.
 */
final class SharedHeap {
  /**
   * The young collections that a concurrent collector gets to finish a cycle, before work is
   * refused.
   */
  private static final int CYCLE_COLLECTIONS = 10;

  /** A small heap is collected so often that other statements free nothing in one cycle. */
  private static final long MIN_WAIT_MILLIS = 1000;

  /**
   * A thread stops waiting if so many were refused while it stood in line. One is too few, because
   * a refused statement leaves room only after another cycle.
   */
  private static final int MAX_REFUSALS_AHEAD = 3;

  private static final int MAX_SCATTERING_STATEMENTS = 4;

  static final long MIN_REGION_BYTES = 1 << 20;
  private static final long MAX_REGION_BYTES = 32 << 20;

  private final Collector collector;
  private final long maxBytes;
  private final LongSupplier own;
  private final AtomicLong refusals = new AtomicLong();

  private volatile long collections = -1;
  private volatile long hostBytes;

  /** The largest of the recent arrays. It fades with each collection. */
  private volatile long largestBytes;

  // As of the last collection.
  private long survivedBytes;
  private long ownBytes;

  /** What Coppice has let go of, and the old generation may still have. */
  private long garbageBytes;

  /** The large arrays since the last collection, and the last of them. */
  private long largeBytes;

  private long lastLargeBytes;

  interface Collector {
    /** Whether it collects old objects before their generation is full. */
    boolean isConcurrent();

    long count();

    /** With all garbage. */
    long usedBytes();

    Survivors last();

    void awaitNext(Duration pause);
  }

  /**
   * @param exact whether the collection has left no garbage
   */
  record Survivors(long sizeBytes, boolean exact) {}

  /**
   * @param own the bytes of all reservations and caches
   */
  SharedHeap(Collector collector, long maxBytes, LongSupplier own) {
    this.collector = collector;
    this.maxBytes = maxBytes;
    this.own = own;
  }

  /**
   * Reads a new collection. Called before a reservation changes, so that both are of one moment.
   */
  void refresh() {
    if (collector.count() != collections) {
      readCollection();
    }
  }

  private synchronized void readCollection() {
    long count = collector.count();
    if (count == collections) {
      return;
    }
    Survivors survivors = collector.last();
    long ownNow = own.getAsLong();
    survivedBytes = survivors.sizeBytes();
    long others = Math.max(0, survivedBytes - ownNow);
    // A reservation may be too high, so only half of it proves that the host has less.
    long host = Math.min(hostBytes, Math.max(0, survivedBytes - ownNow / 2));
    long released = garbageBytes + Math.max(0, ownBytes - ownNow);
    garbageBytes = survivors.exact() ? 0 : Math.min(released, Math.max(0, others - host));
    // Other collectors let garbage fill the old generation.
    hostBytes =
        survivors.exact() || collector.isConcurrent()
            ? Math.max(host, others - garbageBytes)
            : host;
    ownBytes = ownNow;
    largeBytes = lastLargeBytes; // it may have caused the collection
    lastLargeBytes = 0;
    largestBytes = largestBytes * 7 / 8;
    collections = count;
  }

  /** What is alive and in no reservation or cache. */
  long hostBytes() {
    refresh();
    return hostBytes;
  }

  /** The room that the next large array will need, such as a granule of long strings. */
  long arrayRoomBytes() {
    return collector.isConcurrent() ? 3 * largestBytes : 0;
  }

  /**
   * The free heap that a large array cannot use. G1 does not move the large batches of other
   * statements, which cut it up. A stopping collector compacts the whole heap.
   */
  long scatteredBytes(long arrayBytes, int statements) {
    if (!collector.isConcurrent()) {
      return 0;
    }
    int others = Math.max(0, Math.min(MAX_SCATTERING_STATEMENTS, statements - 1));
    return Math.min(maxBytes / 8, others * Math.min(arrayBytes, maxBytes));
  }

  /** Counts an array that needs no admission, and returns the room that it takes. */
  synchronized long countRegions(long arrayBytes) {
    refresh();
    long regions = regionBytes(arrayBytes);
    largeBytes += regions;
    return Math.max(regions, arrayBytes);
  }

  /**
   * From half a region on, G1 gives an array whole regions outside the young generation, so no
   * collection limits their sum. Returns their size, or 0.
   */
  private long regionBytes(long arrayBytes) {
    long region =
        Math.max(
            MIN_REGION_BYTES,
            Math.min(MAX_REGION_BYTES, Long.highestOneBit((maxBytes - 1) / 1024)));
    return collector.isConcurrent() && arrayBytes >= region / 2
        ? (arrayBytes / region + 1) * region
        : 0;
  }

  /** Whether so many bytes stay free, by what is known now. A large array is counted if they do. */
  synchronized boolean admits(long arrayBytes, long marginBytes) {
    refresh();
    largestBytes = Math.max(largestBytes, Math.min(arrayBytes, maxBytes / 24));
    long grown = own.getAsLong() - ownBytes;
    long used = collector.usedBytes();
    if (arrayBytes < maxBytes / 32) { // else the margin is too small for what is not known
      used = Math.min(used, survivedBytes + Math.max(grown, largeBytes));
    }
    // A stopping collector frees all garbage in time.
    long live = collector.isConcurrent() ? used : used - garbageBytes;
    if (live + arrayBytes + unusableBytes(arrayBytes, marginBytes) > maxBytes) {
      return false;
    }
    lastLargeBytes = Math.max(regionBytes(arrayBytes), arrayBytes);
    largeBytes += lastLargeBytes;
    return true;
  }

  /**
   * The margin, and the free heap that an array may be unable to use. G1 does not move the array
   * that this one replaces, which may cut the free heap in two. Other collectors put an array that
   * outgrows eden into the old generation, which is two thirds of the heap.
   */
  private long unusableBytes(long arrayBytes, long marginBytes) {
    if (collector.isConcurrent()) {
      return marginBytes + Math.max(arrayBytes, Math.min(2 * arrayBytes, maxBytes / 8));
    }
    return arrayBytes > maxBytes / 8 ? Math.max(marginBytes, maxBytes / 3) : marginBytes;
  }

  /**
   * The same after further collections, since much of what was known may be garbage. If the first
   * is not enough, it frees the caches. The end of the thread's statement ends the wait.
   *
   * @param arrival the {@link #refusalCount} when the thread began to wait for its turn
   */
  boolean admitsLater(long arrayBytes, long marginBytes, long arrival, Runnable freeing) {
    if (arrayBytes > maxBytes - marginBytes) {
      return false;
    }
    // Marking takes time in proportion to the heap.
    long pauseMillis = Math.min(500, 10 + (maxBytes >> 24));
    long rounds =
        collector.isConcurrent() ? Math.max(CYCLE_COLLECTIONS, MIN_WAIT_MILLIS / pauseMillis) : 2;
    for (int round = 0; !admits(arrayBytes, marginBytes); round++) {
      if (round > 0) {
        Cancellation.spend(Duration.ofMillis(pauseMillis).toNanos());
        if (round == rounds || refusalCount() - arrival >= MAX_REFUSALS_AHEAD) {
          refusals.incrementAndGet();
          return false;
        }
      }
      if (round == 1) {
        freeing.run();
      }
      collector.awaitNext(Duration.ofMillis(round == 0 ? 0 : pauseMillis));
    }
    return true;
  }

  /** How often any thread has waited for room in vain. */
  long refusalCount() {
    return refusals.get();
  }
}
