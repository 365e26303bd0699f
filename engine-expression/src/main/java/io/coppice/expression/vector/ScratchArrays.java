package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.thread.WeakThreadLocal;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Lends arrays to the values of one batch, and keeps them for the thread's next batch. A new array
 * has to be filled with zeros and fetched into the processor's cache, which costs more than most
 * functions.
 *
 * <p>A lent array may be longer than asked for, and holds anything. So a kernel must keep no {@code
 * Values} that it has computed beyond its call. Confined to one thread at a time.
 */
public final class ScratchArrays {

  /**
   * Further arrays are left to the garbage collector, so that a long expression does not hold all.
   */
  private static final long MAX_LENT_BYTES = 8 << 20;

  /** The same for a lender that is {@link #keeping} its arrays. */
  private static final long MAX_KEPT_BYTES = 64 << 20;

  /** The most free arrays of one kind that a thread keeps. */
  private static final int MAX_FREE = 64;

  private static final Kind<byte[]> BYTES = new Kind<>(0, byte[].class, 1, Heap::bytes);
  private static final Kind<short[]> SHORTS = new Kind<>(1, short[].class, 2, Heap::shorts);
  private static final Kind<int[]> INTS = new Kind<>(2, int[].class, 4, Heap::ints);
  private static final Kind<long[]> LONGS = new Kind<>(3, long[].class, 8, Heap::longs);
  private static final Kind<double[]> DOUBLES = new Kind<>(4, double[].class, 8, Heap::doubles);
  private static final int KINDS = 5;

  private static final WeakThreadLocal<OfThread> THREAD = new WeakThreadLocal<>(OfThread::new);

  private final List<Loan> lent = new ArrayList<>();
  private long lentBytes;

  /** The free arrays of each kind, if it keeps them instead of the thread; and else null. */
  private List<List<Loan>> own;

  private record Kind<T>(int number, Class<T> type, int widthBytes, IntFunction<T> allocation) {}

  private record Loan(int kind, Object array, int length) {}

  private static final class OfThread {
    ScratchArrays active;

    /** By kind. Each garbage collection drops them, so an idle thread holds nothing. */
    private WeakReference<List<List<Loan>>> free = new WeakReference<>(null);

    List<Loan> free(int kind) {
      List<List<Loan>> all = free.get();
      if (all == null) {
        all = noLoans();
        free = new WeakReference<>(all);
      }
      return all.get(kind);
    }
  }

  /**
   * A lender for batches that one thread fills and another releases. It keeps the arrays of its
   * last batch itself.
   */
  static ScratchArrays keeping() {
    ScratchArrays scratch = new ScratchArrays();
    scratch.own = noLoans();
    return scratch;
  }

  private static List<List<Loan>> noLoans() {
    return Stream.<List<Loan>>generate(ArrayList::new).limit(KINDS).toList();
  }

  /** Computes something with arrays that are lent by this. */
  public <T> T lendingTo(Supplier<T> work) {
    return with(this, work);
  }

  /** Computes something with new arrays, so that it may be kept. */
  public static <T> T unlent(Supplier<T> work) {
    return with(null, work);
  }

  private static <T> T with(ScratchArrays scratch, Supplier<T> work) {
    OfThread thread = THREAD.get();
    ScratchArrays outer = thread.active;
    thread.active = scratch;
    try {
      return NotInlined.get(work);
    } finally {
      thread.active = outer;
    }
  }

  /** Takes all arrays back. Nothing may read them afterwards. */
  public void takeBack() {
    if (lent.isEmpty()) {
      return;
    }
    OfThread thread = THREAD.get();
    if (own != null) {
      own.forEach(List::clear);
    }
    for (int i = lent.size() - 1; i >= 0; i--) { // the next batch asks in the same order
      List<Loan> free = free(lent.get(i).kind, thread);
      if (own == null && free.size() == MAX_FREE) {
        free.remove(0);
      }
      free.add(lent.get(i));
    }
    lent.clear();
    lentBytes = 0;
  }

  private List<Loan> free(int kind, OfThread thread) {
    return own != null ? own.get(kind) : thread.free(kind);
  }

  private boolean mayLend(long sizeBytes) {
    return lentBytes + sizeBytes <= (own != null ? MAX_KEPT_BYTES : MAX_LENT_BYTES);
  }

  public static byte[] bytes(int length) {

    return array(BYTES, length);
  }

  static short[] shorts(int length) {
    return array(SHORTS, length);
  }

  public static int[] ints(int length) {
    return array(INTS, length);
  }

  public static long[] longs(int length) {
    return array(LONGS, length);
  }

  public static double[] doubles(int length) {
    return array(DOUBLES, length);
  }

  private static <T> T array(Kind<T> kind, int length) {
    return NotInlined.get(() -> lentOrNew(kind, length));
  }

  private static <T> T lentOrNew(Kind<T> kind, int length) {
    OfThread thread = Threshold.VECTOR_LENT_LENGTH.isReachedBy(length) ? THREAD.get() : null;
    ScratchArrays scratch = thread == null ? null : thread.active;
    if (scratch == null || !scratch.mayLend((long) length * kind.widthBytes)) {
      return kind.allocation.apply(length);
    }
    List<Loan> free = scratch.free(kind.number, thread);
    int place = free.size() - 1;
    while (place >= 0
        && (free.get(place).length < length || free.get(place).length > 8L * length)) {
      place--;
    }
    // The next batch may have a few more rows, or longer strings.
    int room = Integer.bitCount(length) == 1 ? length : length + length / 8;
    Loan loan =
        place >= 0 ? free.remove(place) : new Loan(kind.number, kind.allocation.apply(room), room);
    scratch.lent.add(loan);
    scratch.lentBytes += (long) loan.length * kind.widthBytes;
    return kind.type.cast(loan.array);
  }
}
