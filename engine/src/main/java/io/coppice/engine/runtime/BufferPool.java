package io.coppice.engine.runtime;

import io.coppice.base.bytes.Memory;
import java.lang.reflect.Constructor;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.arrow.memory.AllocationManager;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.ReferenceManager;
import org.apache.arrow.memory.RootAllocator;

/**
 * Where an engine's allocator has its memory from. Buffers that are given back are kept for the
 * next that need as much: batches come and go all the time, and memory that is new to the process
 * costs more than filling it. What is kept never takes allocations and itself over the budget.
 *
 * <p>Any thread may call it.
 */
public final class BufferPool implements AllocationManager.Factory, AutoCloseable {
  /** Smaller buffers are as quickly had elsewhere. */
  private static final long MIN_BYTES = 16 << 10;

  /** Larger ones are rare, and would crowd out the others. */
  private static final long MAX_BYTES = 32 << 20;

  /** Arrow rounds smaller sizes up to a power of two. The pool rounds larger ones up to a step. */
  private static final long ROUNDED_BYTES = 16 << 20;

  private static final long STEP_BYTES = 1 << 20;

  /** So many calls of {@link #age} make a period. */
  static final int PERIOD_ROUNDS = 5;

  private static final long MAX_UNUSED_BYTES = 8 << 20;

  /** The least that was kept during the present period. */
  private final AtomicLong unusedBytes = new AtomicLong();

  private final AtomicLong rounds = new AtomicLong();
  private volatile long budget;
  private final AtomicLong held = new AtomicLong();

  /** By {@link #keptBytes}. The map does not change. */
  private final Map<Long, Deque<Long>> free = new HashMap<>();

  private volatile boolean closed;
  private volatile Runnable growing = () -> {};

  /**
   * @param budget bytes that allocations and kept buffers may take together
   */
  private BufferPool(long budget) {
    this.budget = budget;
    for (long size = MIN_BYTES;
        size <= MAX_BYTES;
        size += size < ROUNDED_BYTES ? size : STEP_BYTES) {
      free.put(size, new ConcurrentLinkedDeque<>());
    }
  }

  /** Follows a change of the allocator's limit. */
  public void setBudget(long bytes) {
    budget = bytes;
  }

  /** Names what makes room for memory that the allocator has granted, before that is taken. */
  public void beforeGrowing(Runnable action) {
    growing = action;
  }

  /** An allocator of up to {@code budget} bytes over a pool, which the caller closes behind it. */
  public record Pooled(BufferAllocator allocator, BufferPool pool) {}

  public static Pooled allocator(long budget) {
    BufferPool pool = new BufferPool(budget);
    try {
      // Arrow's builder is public, but not the class that it is declared in.
      Object builder = RootAllocator.configBuilder();
      Class<?> type = builder.getClass();
      type.getMethod("maxAllocation", long.class).invoke(builder, budget);
      type.getMethod("allocationManagerFactory", AllocationManager.Factory.class)
          .invoke(builder, pool);
      Object config = type.getMethod("build").invoke(builder);
      for (Constructor<?> constructor : RootAllocator.class.getConstructors()) {
        Class<?>[] parameters = constructor.getParameterTypes();
        if (parameters.length == 1 && parameters[0].isInstance(config)) {
          return new Pooled((BufferAllocator) constructor.newInstance(config), pool);
        }
      }
      throw new AssertionError("Arrow's RootAllocator takes no configuration");
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(
          "this version of Apache Arrow is not supported, because its RootAllocator has"
              + " changed; use the version that Coppice depends on",
          e);
    }
  }

  @Override
  public AllocationManager create(BufferAllocator accounting, long sizeBytes) {
    growing.run();
    long address = 0;
    long keptBytes = keptBytes(sizeBytes);
    if (keptBytes > 0) {
      Long kept = free.get(keptBytes).pollFirst();
      if (kept != null) {
        unusedBytes.accumulateAndGet(held.addAndGet(-keptBytes), Math::min);
        address = kept;
      }
    }
    if (address == 0) {
      if (held.get() > 0 && accounting.getRoot().getAllocatedMemory() + held.get() > budget) {
        drop();
      }
      address = Memory.allocate(Math.max(sizeBytes, keptBytes));
    }
    return new Block(accounting, address, sizeBytes);
  }

  /** The size at which a buffer is allocated and kept; 0 if it is not kept. */
  private static long keptBytes(long sizeBytes) {
    if (sizeBytes < MIN_BYTES || sizeBytes > MAX_BYTES) {
      return 0;
    }
    if (sizeBytes > ROUNDED_BYTES) {
      return (sizeBytes + STEP_BYTES - 1) & -STEP_BYTES;
    }
    return Long.bitCount(sizeBytes) == 1 ? sizeBytes : 0;
  }

  private void giveBack(BufferAllocator accounting, long address, long sizeBytes) {
    long keptBytes = keptBytes(sizeBytes);
    boolean fits =
        keptBytes > 0
            && !closed
            && held.get() + keptBytes <= budget / 4
            && accounting.getRoot().getAllocatedMemory() + held.get() <= budget;
    if (!fits) {
      Memory.free(address);
      return;
    }
    held.addAndGet(keptBytes);
    free.get(keptBytes).addFirst(address);
    if (closed) {
      drop();
    }
  }

  private void drop() {
    for (Map.Entry<Long, Deque<Long>> ofSize : free.entrySet()) {
      Deque<Long> buffers = ofSize.getValue();
      for (Long kept = buffers.pollFirst(); kept != null; kept = buffers.pollFirst()) {
        held.addAndGet(-ofSize.getKey());
        Memory.free(kept);
      }
    }
  }

  /** Called once a second. It frees the buffers that nothing has needed for a whole period. */
  public void age() {
    if (rounds.incrementAndGet() % PERIOD_ROUNDS == 0) {
      if (unusedBytes.get() > Math.max(MAX_UNUSED_BYTES, held.get() / 2)) {
        drop();
      }
      unusedBytes.set(held.get());
    }
  }

  /** Bytes that are kept for later. */
  public long heldBytes() {
    return held.get();
  }

  @Override
  public ArrowBuf empty() {
    return new ArrowBuf(ReferenceManager.NO_OP, null, 0, 0);
  }

  /** Lets go of what is kept; buffers that come back later go at once. */
  @Override
  public void close() {
    closed = true;
    drop();
  }

  private final class Block extends AllocationManager {
    private final BufferAllocator accounting;
    private final long address;
    private final long sizeBytes;

    Block(BufferAllocator accounting, long address, long sizeBytes) {
      super(accounting);
      this.accounting = accounting;
      this.address = address;
      this.sizeBytes = sizeBytes;
    }

    @Override
    public long getSize() {
      return sizeBytes;
    }

    @Override
    protected long memoryAddress() {
      return address;
    }

    @Override
    protected void release0() {
      giveBack(accounting, address, sizeBytes);
    }
  }
}
