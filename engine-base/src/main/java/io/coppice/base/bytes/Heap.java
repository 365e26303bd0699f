package io.coppice.base.bytes;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Keeps data from filling the JVM's heap. Work that would fill it fails with MEMORY_LIMIT_EXCEEDED
 * while other threads still have room. Thread-safe; there is one heap, so the state is static.
 *
 * <p>Statements {@linkplain #reserve reserve} what they hold, and plan by {@link #freeBytes}, which
 * follows what the host leaves. Code whose arrays grow with the data allocates them here, or
 * {@linkplain #taking announces} them. Both also look at what the heap really holds, since
 * estimates can be too low.
 */
public final class Heap {
  private static final long MAX_BYTES = Runtime.getRuntime().maxMemory();

  /** Less than this is never refused, so that small statements go on beside a large one. */
  private static final long SMALL_BYTES = Math.min(MAX_BYTES / 128, 64L << 20);

  private static final long MIN_BATCH_BYTES = 256 << 10;

  /** Below this limit, the batches of a few statements would take all that is not planned. */
  private static final long SHORT_BYTES = 96 << 20;

  /** The header of an array, and a share of the object that holds it. */
  private static final int OVERHEAD_BYTES = 40;

  /** Statements that hold much are refused at a lower level than work that merely allocates. */
  private static final double HOLDING_LEVEL = 0.75;

  private static final double ALLOCATING_LEVEL = 0.82;

  /**
   * The share of the free heap that statements plan with. The rest is for batches and the
   * collector.
   */
  private static final double PLANNED_SHARE = 0.6;

  /** Without a full collection, garbage counts too. So less has to stay free above a level. */
  private static final double SHARED_MARGIN = 0.6;

  /** Above this size of the heap, a smaller share of it has to stay free. */
  private static final long LARGE_HEAP_BYTES = 1L << 30;

  private static final ReentrantLock TURN = new ReentrantLock();
  private static final AtomicLong RESERVED = new AtomicLong();
  private static final ThreadLocal<long[]> UNCHECKED = ThreadLocal.withInitial(() -> new long[1]);
  private static final AtomicInteger STATEMENTS = new AtomicInteger();
  private static volatile boolean measured;

  /** When the holder of {@link #TURN} asked for it, by {@link SharedHeap#refusalCount}. */
  private static long arrivalOfTurn;

  /** Weak, so that the cache of an engine which nobody closes can be collected. */
  private static final List<WeakReference<Cache>> CACHES = new CopyOnWriteArrayList<>();

  private static final List<Long> CEILINGS = new ArrayList<>();
  private static volatile long ceilingBytes = budgetBytes();

  /** Null outside tests. It is set before the work that it concerns begins. */
  private static BooleanSupplier refusing;

  private Heap() {}

  /** For tests: refuses each request for memory at which a supplier says so. Null ends that. */
  @Internal
  public static void refuseWhen(BooleanSupplier refused) {
    refusing = refused;
  }

  private static void injectRefusal(long sizeBytes) {
    BooleanSupplier refused = refusing;
    if (refused != null && refused.getAsBoolean()) {
      throw noRoom(sizeBytes);
    }
  }

  /** Loaded by the first use, which a program that owns its JVM never makes. */
  private static final class Shared {
    static final SharedHeap HEAP =
        new SharedHeap(new GarbageCollections(), MAX_BYTES, () -> RESERVED.get() + cachedBytes());
  }

  private static long cachedBytes() {
    long bytes = 0;
    for (Cache cache : caches()) {
      bytes += cache.sizeBytes();
    }
    return bytes;
  }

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
    long room = limitBytes() - RESERVED.get();
    for (Cache other : caches()) {
      room -= other.equals(cache) ? 0 : other.sizeBytes();
    }
    return room;
  }

  /** Whether the heap has room, if need be without what the caches hold. */
  private static boolean hasRoom(long moreBytes, double level) {
    if (!measured) {
      return hasSharedRoom(moreBytes < SMALL_BYTES ? 0 : moreBytes, level);
    }
    if (HeapGauge.hasRoom(moreBytes, level)) {
      return true;
    }
    if (cachedBytes() == 0) {
      return false;
    }
    caches().forEach(Cache::clear);
    return HeapGauge.hasRoom(moreBytes, level);
  }

  private static boolean hasSharedRoom(long arrayBytes, double level) {
    long margin =
        (long) ((1 - level) * SHARED_MARGIN * Math.min(MAX_BYTES, LARGE_HEAP_BYTES + MAX_BYTES / 4))
            + Shared.HEAP.scatteredBytes(arrayBytes, STATEMENTS.get());
    return Shared.HEAP.admits(arrayBytes, margin)
        || inTurn(
            () ->
                Shared.HEAP.admitsLater(
                    arrayBytes, margin, arrivalOfTurn, () -> caches().forEach(Cache::clear)));
  }

  /** Counts a statement that begins, or with -1 one that ends. */
  @Internal
  public static void countStatements(int change) {
    STATEMENTS.addAndGet(change);
  }

  /**
   * Makes the checks exact. They then force a garbage collection when the heap looks full, so only
   * a program that owns its JVM calls this.
   */
  public static void measure() {
    measured = true;
  }

  /** The most that all statements may reserve together: half of {@code -Xmx}. */
  public static long budgetBytes() {
    return MAX_BYTES / 2;
  }

  /** Lowers the budget of all engines of this JVM, until the result is run, once. */
  @Internal
  public static Runnable lowerBudget(long mostBytes) {
    changeCeilings(() -> CEILINGS.add(mostBytes));
    return () -> changeCeilings(() -> CEILINGS.remove(Long.valueOf(mostBytes)));
  }

  private static void changeCeilings(Runnable change) {
    synchronized (CEILINGS) {
      change.run();
      ceilingBytes = CEILINGS.stream().reduce(budgetBytes(), Math::min);
    }
    caches().forEach(Cache::shrink);
  }

  /** The part of the budget that the host leaves now. */
  @Internal
  public static long limitBytes() {
    if (measured) {
      return ceilingBytes;
    }
    double left =
        PLANNED_SHARE * (0.9 * MAX_BYTES - Shared.HEAP.hostBytes()) - Shared.HEAP.arrayRoomBytes();
    return Math.min(ceilingBytes, Math.max(MAX_BYTES / 16, (long) left));
  }

  /**
   * The part of {@link #limitBytes} that is not reserved. Work spills or takes fewer threads by it.
   */
  @Internal
  public static long freeBytes() {
    return Math.max(0, limitBytes() - RESERVED.get());
  }

  /** Whether so little heap is left that the young generation is collected all the time. */
  @Internal
  public static boolean isShort() {
    return freeBytes() <= Math.max(SHORT_BYTES, MAX_BYTES / 16);
  }

  /** The size for a batch: the usual one, or less where the heap is short. */
  @Internal
  public static long batchBytes(long usualBytes) {
    long limit = limitBytes();
    long affordable = limit / (limit < SHORT_BYTES ? 128 : 32);
    return Math.min(usualBytes, Long.highestOneBit(Math.max(MIN_BATCH_BYTES, affordable)));
  }

  /** As {@link #batchBytes}, for something of which a statement has only one. */
  @Internal
  public static long bufferBytes(long usualBytes) {
    return Math.min(usualBytes, 4 * batchBytes(usualBytes));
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
    injectRefusal(moreBytes);
    boolean large = totalBytes >= SMALL_BYTES;
    refresh();
    if (!large) {
      taking(moreBytes); // a statement may have thousands of them
    } else if (!hasRoom(0, HOLDING_LEVEL)) {
      throw full(what + ": the JVM's heap has no room for " + totalBytes + " bytes");
    }
    long all = RESERVED.addAndGet(moreBytes);
    if (large && all > ceilingBytes) {
      release(moreBytes);
      throw full(
          String.format(
              "%s: %s bytes of heap are needed, but other work holds %s, and the limit for all"
                  + " work is %s",
              what, totalBytes, all - totalBytes, ceilingBytes));
    }
    caches().forEach(Cache::shrink);
  }

  /** Gives back reserved bytes. */
  public static void release(long sizeBytes) {
    try {
      refresh();
    } finally {
      RESERVED.addAndGet(-sizeBytes);
    }
  }

  private static void refresh() {
    if (!measured) {
      Shared.HEAP.refresh();
    }
  }

  /** Starts a statement on this thread, which is not charged for what earlier ones allocated. */
  public static void beginStatement() {
    UNCHECKED.get()[0] = 0;
    if (!measured) {
      caches().forEach(Cache::shrink); // the host may have grown
    }
  }

  /**
   * Announces an allocation. Small ones are added up, and checked when the sum is no longer small.
   *
   * @throws EngineException MEMORY_LIMIT_EXCEEDED
   */
  public static void taking(long sizeBytes) {
    try {
      admit(sizeBytes);
    } catch (EngineException e) {
      if (sizeBytes >= SMALL_BYTES || !isInitializingClass()) {
        throw e;
      }
    }
  }

  /** A class whose initializer has failed stays unusable until the JVM ends. */
  private static boolean isInitializingClass() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames.anyMatch(
                    frame ->
                        frame.getMethodName().equals("<clinit>")
                            && frame.getClassName().startsWith("io.coppice.")));
  }

  private static void admit(long sizeBytes) {
    injectRefusal(sizeBytes);
    long[] unchecked = UNCHECKED.get();
    boolean medium = sizeBytes >= SharedHeap.MIN_REGION_BYTES / 2 && sizeBytes < SMALL_BYTES;
    unchecked[0] += medium && !measured ? Shared.HEAP.countRegions(sizeBytes) : sizeBytes;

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
        || e.code() == ErrorCode.CANNOT_ALLOCATE_MEMORY
        || e.code() == ErrorCode.QUERY_WAS_CANCELLED
        || e.code() == ErrorCode.TIMEOUT_EXCEEDED) {
      throw e;
    }
  }

  /** The error of a query for which the JVM has refused an allocation that nobody announced. */
  public static EngineException exhausted(OutOfMemoryError cause) {

    EngineException error = full("the JVM is out of memory (" + cause.getMessage() + ")");
    return new EngineException(error.code(), error.getMessage(), cause);
  }

  private static EngineException noRoom(long sizeBytes) {
    return full("the heap has no room for " + sizeBytes + " more bytes");
  }

  private static EngineException full(String what) {

    return EngineException.of(
        ErrorCode.MEMORY_LIMIT_EXCEEDED,
        "%s; process less data at once, or raise -Xmx, which is about %s MiB",
        what,
        MAX_BYTES >> 20);
  }

  private static boolean takesSmallArray(int length, int elementBytes) {
    long sizeBytes = OVERHEAD_BYTES + (long) length * elementBytes;
    if (sizeBytes >= SMALL_BYTES + OVERHEAD_BYTES && !measured) {
      return false;
    }
    taking(sizeBytes);
    return true;
  }

  private static <T> T largeArray(long sizeBytes, Supplier<T> allocation) {
    return inTurn(
        () -> {
          taking(sizeBytes);
          return allocation.get();
        });
  }

  /** So that two threads neither take the same room, nor are both refused where one is enough. */
  private static <T> T inTurn(Supplier<T> step) {
    long arrival = Shared.HEAP.refusalCount();
    TURN.lock();
    try {
      if (TURN.getHoldCount() == 1) {
        arrivalOfTurn = arrival;
      }
      return step.get();
    } finally {
      TURN.unlock();
    }
  }

  /** A new array, announced by {@link #taking}. */
  public static byte[] bytes(int length) {
    return takesSmallArray(length, 1)
        ? new byte[length]
        : largeArray(length, () -> new byte[length]);
  }

  /** A new array, announced by {@link #taking}. */
  @Internal
  public static boolean[] booleans(int length) {
    return takesSmallArray(length, 1)
        ? new boolean[length]
        : largeArray(length, () -> new boolean[length]);
  }

  /** A new array, announced by {@link #taking}. */
  @Internal
  public static short[] shorts(int length) {
    return takesSmallArray(length, 2)
        ? new short[length]
        : largeArray(2L * length, () -> new short[length]);
  }

  /** A new array, announced by {@link #taking}. */
  public static int[] ints(int length) {
    return takesSmallArray(length, 4)
        ? new int[length]
        : largeArray(4L * length, () -> new int[length]);
  }

  /** A new array, announced by {@link #taking}. */
  public static float[] floats(int length) {
    return takesSmallArray(length, 4)
        ? new float[length]
        : largeArray(4L * length, () -> new float[length]);
  }

  /** A new array, announced by {@link #taking}. */
  public static long[] longs(int length) {
    return takesSmallArray(length, 8)
        ? new long[length]
        : largeArray(8L * length, () -> new long[length]);
  }

  /** A new array, announced by {@link #taking}. */
  public static double[] doubles(int length) {
    return takesSmallArray(length, 8)
        ? new double[length]
        : largeArray(8L * length, () -> new double[length]);
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static boolean[] copyOf(boolean[] array, int length) {
    return takesSmallArray(length, 1)
        ? Arrays.copyOf(array, length)
        : largeArray(length, () -> Arrays.copyOf(array, length));
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static byte[] copyOf(byte[] array, int length) {
    return takesSmallArray(length, 1)
        ? Arrays.copyOf(array, length)
        : largeArray(length, () -> Arrays.copyOf(array, length));
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static int[] copyOf(int[] array, int length) {
    return takesSmallArray(length, 4)
        ? Arrays.copyOf(array, length)
        : largeArray(4L * length, () -> Arrays.copyOf(array, length));
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static float[] copyOf(float[] array, int length) {
    return takesSmallArray(length, 4)
        ? Arrays.copyOf(array, length)
        : largeArray(4L * length, () -> Arrays.copyOf(array, length));
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static long[] copyOf(long[] array, int length) {
    return takesSmallArray(length, 8)
        ? Arrays.copyOf(array, length)
        : largeArray(8L * length, () -> Arrays.copyOf(array, length));
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static double[] copyOf(double[] array, int length) {
    return takesSmallArray(length, 8)
        ? Arrays.copyOf(array, length)
        : largeArray(8L * length, () -> Arrays.copyOf(array, length));
  }

  /** A copy with another length, announced by {@link #taking}. */
  public static <T> T[] copyOf(T[] array, int length) {
    return takesSmallArray(length, 4)
        ? Arrays.copyOf(array, length)
        : largeArray(4L * length, () -> Arrays.copyOf(array, length));
  }
}
