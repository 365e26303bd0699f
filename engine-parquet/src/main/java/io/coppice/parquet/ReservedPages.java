package io.coppice.parquet;

import io.coppice.base.bytes.Heap;

/** The heap that the reader of a row group has reserved for its pages. Confined to one thread. */
final class ReservedPages implements AutoCloseable {
  /** A file may have thousands of small columns, which need not reserve one by one. */
  private static final long STEP_BYTES = 64 << 10;

  private long neededBytes;
  private long reservedBytes;

  /** Reserves more, before it is allocated. */
  void add(long moreBytes) {
    long needed = neededBytes + moreBytes;
    if (needed > reservedBytes) {
      long total = Math.max(needed, reservedBytes + STEP_BYTES);
      Heap.reserve(total - reservedBytes, total, "the pages of a row group of Parquet");
      reservedBytes = total;
    }
    neededBytes = needed;
  }

  @Override
  public void close() {
    long held = reservedBytes;
    reservedBytes = 0;
    neededBytes = 0;
    Heap.release(held);
  }
}
