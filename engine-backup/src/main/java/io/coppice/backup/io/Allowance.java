package io.coppice.backup.io;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/** The heap that the file lists of one backup may take. Confined to one thread. */
public final class Allowance {
  private long leftBytes = Heap.budgetBytes();

  /**
   * Counts more bytes.
   *
   * @throws EngineException MEMORY_LIMIT_EXCEEDED beyond half of the heap
   */
  public void take(long bytes, String what) {
    leftBytes -= bytes;
    if (leftBytes < 0) {
      throw EngineException.of(
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          "%s lists more files than fit in %d bytes, half of the heap; raise -Xmx",
          what,
          Heap.budgetBytes());
    }
  }
}
