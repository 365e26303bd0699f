package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import org.apache.arrow.memory.AllocationReservation;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Memory on the heap, which counts against an allocator's limit and against the {@linkplain
 * Heap#budgetBytes heap budget} of the JVM. It only grows until it is closed. Confined to one
 * thread.
 */
public final class Reserved implements AutoCloseable {
  private final AllocationReservation reservation;
  private final String what;
  private long heapBytes;
  private boolean closed;

  /** Nothing so far; {@code what} takes the memory, for messages. */
  public Reserved(BufferAllocator allocator, String what) {
    this.reservation = allocator.newReservation();
    this.what = what;
  }

  /**
   * Counts {@code sizeBytes} in all from now on, about: sizes are rounded up.
   *
   * @throws EngineException MEMORY_LIMIT_EXCEEDED when the limit does not allow it
   */
  public void growTo(long sizeBytes) {
    if (closed) {
      return;
    }
    if (sizeBytes > heapBytes) {
      Heap.reserve(sizeBytes - heapBytes, sizeBytes, what);
      heapBytes = sizeBytes;
    }
    if (!reserveUpTo(sizeBytes)) {
      throw EngineException.of(
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          "%s: %d bytes are needed, which exceeds the memory limit; aggregate fewer"
              + " groups or rows, or raise the limit (for a statement it is max_memory_usage or max_memory_usage_for_user)",
          what,
          sizeBytes);
    }
  }

  /** Each step is rounded up to a power of two, so a large one is taken in parts. */
  private boolean reserveUpTo(long sizeBytes) {
    for (long more; (more = sizeBytes - reservation.getSizeLong()) > 0; ) {
      if (!reservation.add(more > 1 << 20 ? Long.highestOneBit(more) : more)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Counts one of the many blocks that an operator may hold. Whether it is small is judged by all
   * that the allocator has given out.
   *
   * @throws EngineException MEMORY_LIMIT_EXCEEDED when a limit does not allow it
   */
  @Internal
  public static Reserved ofBlock(BufferAllocator allocator, String what, long sizeBytes) {
    Reserved reserved = new Reserved(allocator, what);
    try {
      Heap.reserve(sizeBytes, allocator.getAllocatedMemory() + sizeBytes, what);
      reserved.heapBytes = sizeBytes;
      reserved.growTo(Long.highestOneBit(sizeBytes)); // so that a small block is rounded up less

      reserved.growTo(sizeBytes);
      return reserved;
    } catch (RuntimeException e) {
      reserved.close();
      throw e;
    }
  }

  /** How much more may be reserved of an allocator, and of the heap budget. */
  @Internal
  public static long headroom(BufferAllocator allocator) {
    return Math.min(allocator.getHeadroom(), Heap.freeBytes());
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Heap.release(heapBytes);
      reservation.close();
    }
  }
}
