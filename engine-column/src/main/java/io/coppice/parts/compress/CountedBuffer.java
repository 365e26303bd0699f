package io.coppice.parts.compress;

import io.coppice.base.bytes.Memory;
import io.coppice.parts.stream.DirectMemory;
import java.nio.ByteBuffer;
import org.apache.arrow.memory.ForeignAllocation;

/**
 * A direct buffer that counts in an allocator. Codecs and files take only buffers, and Arrow can
 * make one of its own memory only in a JVM that opens {@code java.nio}.
 */
final class CountedBuffer extends ForeignAllocation {
  private ByteBuffer buffer;

  CountedBuffer(long sizeBytes) {
    super(sizeBytes, 0);
  }

  ByteBuffer buffer() {
    return buffer;
  }

  /** The allocator asks for it once it has granted the size. */
  @Override
  protected long memoryAddress() {
    if (buffer == null) {
      buffer = DirectMemory.take((int) getSize(), "a frame");
    }
    return Memory.address(buffer);
  }

  @Override
  protected void release0() {
    if (buffer != null) {
      DirectMemory.free(buffer);
      buffer = null;
    }
  }
}
