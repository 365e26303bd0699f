package io.coppice.base.bytes;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps data from filling the JVM's heap. Work that would fill it fails with MEMORY_LIMIT_EXCEEDED
 * while other threads still have room. Thread-safe; there is one heap, so the state is static.
 *
 * <p>There are two checks. Statements {@linkplain #reserve reserve} what they estimate to hold, and
 * all reservations together are limited to {@link #budgetBytes}. Code whose arrays grow with the
 * data allocates them here, or {@linkplain #taking announces} them. In a process that has called
 * {@link #measure}, both also look at what the heap really holds, since estimates can be too low.
 */
public final class Heap {
  private static final long MAX_BYTES = Runtime.getRuntime().maxMemory();

  /** Less than this is never refused, so that small statements go on beside a large one. */
  private static final long SMALL_BYTES = Math.min(MAX_BYTES / 128, 64L << 20);

  /** The header of an array, and a share of the object that holds it. */
  private static final int OVERHEAD_BYTES = 40;

  /** Statements that hold much are refused at a lower level than work that merely allocates. */
  private static final double HOLDING_LEVEL = 0.75;

  private static final double ALLOCATING_LEVEL = 0.82;

  private static final AtomicLong RESERVED = new AtomicLong();
  private static final ThreadLocal<long[]> UNCHECKED = ThreadLocal.withInitial(() -> new long[1]);
  private static volatile boolean measured;

  /** Weak, so that the cache of an engine which nobody closes can be collected. */
  private static final List<WeakReference<Cache>> CACHES = new CopyOnWriteArrayList<>();

  private Heap() {}

  /** Data that can be made again, and that gives way to all other work. Thread-safe. */
  public interface Cache {
    long sizeBytes();

    /** Frees what it holds beyond {@link #roomFor} it. */
    void shrink();

    /** Frees all that it holds. */
    void clear();
  }

  /**
   * Lets a cache use the part of the budget that is not reserved, until it is removed or
   * unreachable.
   */
  public static void add(Cache cache) {
    CACHES.removeIf(known -> known.refersTo(null));
    CACHES.add(new WeakReference<>(cache));
  }

  public static void remove(Cache cache) {
    CACHES.removeIf(known -> known.refersTo(cache));
  }

  private static List<Cache> caches() {
    List<Cache> caches = new ArrayList<>(CACHES.size());
    for (WeakReference<Cache> known : CACHES) {
      Cache cache = known.get();
      if (cache != null) {
        caches.add(cache);
      }
    }
    return caches;
  }

  /** How much of the budget the reservations and the other caches leave for a cache. */
  public static long roomFor(Cache cache) {
    long room = budgetBytes() - RESERVED.get();
    for (Cache other : caches()) {
      room -= other.equals(cache) ? 0 : other.sizeBytes();
    }
    return room;
  }

  /** Whether the heap has room, if need be without what the caches hold. */
  private static boolean hasRoom(long moreBytes, double level) {
    if (HeapGauge.hasRoom(moreBytes, level)) {
      return true;
    }
    if (caches().stream().allMatch(cache -> cache.sizeBytes() == 0)) {
      return false;
    }
    caches().forEach(Cache::clear);
    return HeapGauge.hasRoom(moreBytes, level);
  }

  /**
   * Turns on the checks of what the heap really holds. They force a garbage collection when the
   * heap looks full, so only a program that owns its JVM calls this.
   */
  public static void measure() {
    measured = true;
  }

  /** The most that all statements may reserve together: half of {@code -Xmx}. */
  public static long budgetBytes() {
    return MAX_BYTES / 2;
  }

  /** What all statements have reserved now. */
  public static long reservedBytes() {
    return RESERVED.get();
  }

  /**
   * Adds to a reservation. The caller {@linkplain #release releases} it.
   *
   * @param totalBytes the size of the reservation with {@code moreBytes}
   * @param what holds the memory, for the message
   * @throws EngineException MEMORY_LIMIT_EXCEEDED; nothing is added then
   */
  public static void reserve(long moreBytes, long totalBytes, String what) {
    boolean large = totalBytes >= SMALL_BYTES;
    if (large && measured && !hasRoom(0, HOLDING_LEVEL)) {
      throw full(what + ": the heap is too full for its " + totalBytes + " bytes");
    }
    long all = RESERVED.addAndGet(moreBytes);
    if (large && all > budgetBytes()) {
      release(moreBytes);
      throw full(
          String.format(
              "%s: %d bytes of heap are needed, other work holds %d, and the limit for all is %d",
              what, totalBytes, all - totalBytes, budgetBytes()));
    }
    caches().forEach(Cache::shrink);
  }

  /** Gives back reserved bytes. */
  public static void release(long sizeBytes) {
    RESERVED.addAndGet(-sizeBytes);
  }

  /** Starts a statement on this thread, which is not charged for what earlier ones allocated. */
  public static void beginStatement() {
    UNCHECKED.get()[0] = 0;
  }

  /**
   * Announces an allocation. Small ones are added up, and checked when the sum is no longer small.
   *
   * @throws EngineException MEMORY_LIMIT_EXCEEDED
   */
  public static void taking(long sizeBytes) {
    if (!measured) {
      if (sizeBytes > MAX_BYTES) {
        throw noRoom(sizeBytes);
      }
      return;
    }
    long[] unchecked = UNCHECKED.get();
    unchecked[0] += sizeBytes;
    if (unchecked[0] >= SMALL_BYTES) {
      unchecked[0] = 0;
      if (!hasRoom(sizeBytes, ALLOCATING_LEVEL)) {
        throw noRoom(sizeBytes);
      }
    }
  }

  /** As {@link #taking}, for a buffer that code must be able to rely on while it is small. */
  public static void takingIfLarge(long sizeBytes) {
    if (sizeBytes >= SMALL_BYTES) {
      taking(sizeBytes);
    }
  }

  /**
   * For code that replaces a failed value by another: a lack of memory is not the value's fault,
   * and neither is the end of the statement.
   */
  public static void rethrowIfFull(EngineException e) {
    if (e.code() == ErrorCode.MEMORY_LIMIT_EXCEEDED
        || e.code() == ErrorCode.QUERY_WAS_CANCELLED
        || e.code() == ErrorCode.TIMEOUT_EXCEEDED) {
      throw e;
    }
  }

  /** The error of a query for which the JVM has refused an allocation that nobody announced. */
  public static EngineException exhausted(OutOfMemoryError cause) {
    EngineException error = full("the JVM has refused memory (" + cause.getMessage() + ")");
    return new EngineException(error.code(), error.getMessage(), cause);
  }

  private static EngineException noRoom(long sizeBytes) {
    return full("the heap has no room for " + sizeBytes + " more bytes");
  }

  private static EngineException full(String what) {
    return EngineException.of(
        ErrorCode.MEMORY_LIMIT_EXCEEDED,
        "%s; ask for less at once, or raise -Xmx, which is about %d MiB",
        what,
        MAX_BYTES >> 20);
  }

  private static void takingArray(int length, int elementBytes) {
    taking(OVERHEAD_BYTES + (long) length * elementBytes);
  }

  /** A new array, announced by {@link #taking}. */
  public static byte[] bytes(int length) {
    takingArray(length, 1);
    return new byte[length];
  }

  /** A new array, announced by {@link #taking}. */
  public static int[] ints(int length) {
    takingArray(length, 4);
    return new int[length];
  }

  /** A new array, announced by {@link #taking}. */
  public static float[] floats(int length) {
    takingArray(length, 4);
    return new float[length];
  }

  /** A new array, announced by {@link #taking}. */
  public static long[] longs(int length) {
    takingArray(length, 8);
    return new long[length];
  }

  /** A new array, announced by {@link #taking}. */
  public static double[] doubles(int length) {
    takingArray(length, 8);
    return new double[length];
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static boolean[] copyOf(boolean[] array, int length) {
    takingArray(length, 1);
    return Arrays.copyOf(array, length);
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static byte[] copyOf(byte[] array, int length) {
    takingArray(length, 1);
    return Arrays.copyOf(array, length);
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static int[] copyOf(int[] array, int length) {
    takingArray(length, 4);
    return Arrays.copyOf(array, length);
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static float[] copyOf(float[] array, int length) {
    takingArray(length, 4);
    return Arrays.copyOf(array, length);
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static long[] copyOf(long[] array, int length) {
    takingArray(length, 8);
    return Arrays.copyOf(array, length);
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static double[] copyOf(double[] array, int length) {
    takingArray(length, 8);
    return Arrays.copyOf(array, length);
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static <T> T[] copyOf(T[] array, int length) {
    takingArray(length, 4);
    return Arrays.copyOf(array, length);
  }
}
