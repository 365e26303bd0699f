package io.coppice.base.codec;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Direct buffers, of which some are kept for their next user. Thread-safe. */
public final class DirectBuffers {
  private static final int MIN_SPARE_BYTES = 1 << 12;
  private static final int MAX_SPARE_BYTES = 1 << 20;

  /**
   * By size, 10 MiB in all: a new buffer costs more than filling it, and only a collection frees
   * it.
   */
  private static final Map<Integer, Queue<ByteBuffer>> SPARE =
      Stream.iterate(MIN_SPARE_BYTES, size -> size <= MAX_SPARE_BYTES, size -> 4 * size)
          .collect(
              Collectors.toUnmodifiableMap(
                  size -> size, size -> new ArrayBlockingQueue<>(Math.min(24, (4 << 20) / size))));

  private DirectBuffers() {}

  /** As {@link #allocate}, but it may have been used, and hold anything. */
  public static ByteBuffer take(int sizeBytes, String what) {
    ByteBuffer spare = SPARE.containsKey(sizeBytes) ? SPARE.get(sizeBytes).poll() : null;
    return spare == null ? allocate(sizeBytes, what) : spare.clear();
  }

  /** As {@link #take}, but it may be larger. */
  static ByteBuffer takeAtLeast(int sizeBytes, String what) {
    int size = MIN_SPARE_BYTES;
    while (size < sizeBytes && size < MAX_SPARE_BYTES) {
      size *= 4;
    }
    return take(Math.max(size, sizeBytes), what);
  }

  /** Takes a buffer that nobody uses any more, and says whether it is kept. */
  public static boolean giveBack(ByteBuffer buffer) {
    return SPARE.containsKey(buffer.capacity()) && SPARE.get(buffer.capacity()).offer(buffer);
  }

  /** As {@link #giveBack}, but a buffer that is not kept is freed at once, with all its views. */
  public static void free(ByteBuffer buffer) {
    if (!giveBack(buffer)) {
      Memory.free(buffer);
    }
  }

  /**
   * A new direct buffer.
   *
   * @param what the memory is for, for the message
   * @throws EngineException CANNOT_ALLOCATE_MEMORY when the JVM has no more of it
   */
  public static ByteBuffer allocate(int sizeBytes, String what) {
    try {
      return ByteBuffer.allocateDirect(sizeBytes);
    } catch (OutOfMemoryError e) {
      throw new EngineException(
          ErrorCode.CANNOT_ALLOCATE_MEMORY,
          String.format(
              "%s: there is not enough direct memory for %s bytes; allow more with"
                  + " -XX:MaxDirectMemorySize",
              what, sizeBytes),
          e);
    }
  }
}
