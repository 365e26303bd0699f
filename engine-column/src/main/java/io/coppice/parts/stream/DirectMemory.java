package io.coppice.parts.stream;

import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Memory outside the heap, whose lack is an error of ours and not the end of the JVM. Thread-safe.
 */
public final class DirectMemory {
  /**
   * By size, 10 MiB in all: a new buffer costs more than filling it, and only a collection frees
   * it.
   */
  private static final Map<Integer, Queue<ByteBuffer>> SPARE =
      Stream.of(1 << 12, 1 << 14, 1 << 16, 1 << 18, 1 << 20)
          .collect(
              Collectors.toUnmodifiableMap(
                  size -> size, size -> new ArrayBlockingQueue<>(Math.min(24, (4 << 20) / size))));

  private DirectMemory() {}

  /** As {@link #allocate}, but it may have been used, and hold anything. */
  @Internal
  public static ByteBuffer take(int sizeBytes, String what) {
    ByteBuffer spare = SPARE.containsKey(sizeBytes) ? SPARE.get(sizeBytes).poll() : null;
    return spare == null ? allocate(sizeBytes, what) : spare.clear();
  }

  /** Takes a buffer that nobody uses any more. */
  static void giveBack(ByteBuffer buffer) {
    if (SPARE.containsKey(buffer.capacity())) {
      SPARE.get(buffer.capacity()).offer(buffer);
    }
  }

  /** As {@link #giveBack}, but a buffer that is not kept is freed at once, with all its views. */
  @Internal
  public static void free(ByteBuffer buffer) {
    if (!SPARE.containsKey(buffer.capacity()) || !SPARE.get(buffer.capacity()).offer(buffer)) {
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
              "%s: no %d bytes of direct memory are left; allow more with -XX:MaxDirectMemorySize",
              what, sizeBytes),
          e);
    }
  }

  /**
   * What Arrow throws when an allocator is at its limit, or a vector at the most that it can hold,
   * as an error of ours.
   *
   * @param what was being done, for the message
   */
  public static EngineException lacking(RuntimeException arrows, String what) {
    return new EngineException(
        ErrorCode.MEMORY_LIMIT_EXCEEDED,
        String.format(
            "%s: more memory is needed than the allocator allows; raise its limit, which is"
                + " max_memory_usage or max_memory_usage_for_user for a statement, or take fewer"
                + " rows at once: %s",
            what, firstLine(arrows)),
        arrows);
  }

  private static String firstLine(RuntimeException e) {
    return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
  }
}
