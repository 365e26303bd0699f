package io.coppice.parts.stream;

import io.coppice.base.check.Internal;
import io.coppice.base.codec.DirectBuffers;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.nio.ByteBuffer;

/**
 * Memory outside the heap, whose lack is an error of ours and not the end of the JVM. Thread-safe.
 */
public final class DirectMemory {
  private DirectMemory() {}

  /** As {@link #allocate}, but it may have been used, and hold anything. */
  @Internal
  public static ByteBuffer take(int sizeBytes, String what) {
    return DirectBuffers.take(sizeBytes, what);
  }

  /** Takes a buffer that nobody uses any more. */
  static void giveBack(ByteBuffer buffer) {
    DirectBuffers.giveBack(buffer);
  }

  /** As {@link #giveBack}, but a buffer that is not kept is freed at once, with all its views. */
  @Internal
  public static void free(ByteBuffer buffer) {
    DirectBuffers.free(buffer);
  }

  /**
   * A new direct buffer.
   *
   * @param what the memory is for, for the message
   * @throws EngineException CANNOT_ALLOCATE_MEMORY when the JVM has no more of it
   */
  public static ByteBuffer allocate(int sizeBytes, String what) {
    return DirectBuffers.allocate(sizeBytes, what);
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
            "%s: the memory limit is reached; raise it (for a statement it is"
                + " max_memory_usage or max_memory_usage_for_user), or process fewer rows at once: %s",
            what, firstLine(arrows)),
        arrows);
  }

  private static String firstLine(RuntimeException e) {
    return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
  }
}
