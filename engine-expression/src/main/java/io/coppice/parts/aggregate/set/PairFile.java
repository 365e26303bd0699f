package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.expression.ValueSet;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;

/**
 * Pairs of a group and a value in a temporary file, by partition. It is written once, and then
 * shared by the sets that have merged its writer. A partition is its low words, its high words if
 * any, its groups and a CRC32C. No other process reads it.
 */
public final class PairFile {
  private final ValueSet.TemporaryFile file;
  private final long[] offsets;
  private final int[] counts;
  private final AtomicInteger users = new AtomicInteger(1);

  public PairFile(ValueSet.TemporaryFile file, int partitions) {
    this.file = file;
    this.offsets = new long[partitions];
    this.counts = new int[partitions];
  }

  private static ByteBuffer buffer(int count, boolean wide) {
    return ByteBuffer.wrap(Heap.bytes(Math.multiplyExact(count, wide ? 20 : 12) + Integer.BYTES))
        .order(ByteOrder.nativeOrder());
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C sum = new CRC32C();
    sum.update(bytes.array(), 0, bytes.capacity() - Integer.BYTES);
    return (int) sum.getValue();
  }

  /** Writes a partition, on any thread; {@code high} is null for values of one word. */
  public void write(int partition, long[] low, long[] high, int[] groups, int count) {
    ByteBuffer bytes = buffer(count, high != null);
    LongBuffer words = bytes.asLongBuffer().put(low, 0, count);
    if (high != null) {
      words.put(high, 0, count);
    }
    bytes
        .position(Long.BYTES * words.position())
        .asIntBuffer()
        .put(groups, 0, count)
        .put(checksum(bytes));
    synchronized (this) {
      offsets[partition] = file.append(bytes.array(), bytes.capacity());
    }
    counts[partition] = count;
  }

  public void finish() {
    file.finish();
  }

  public int count(int partition) {
    return counts[partition];
  }

  /** Reads a partition into the start of arrays. */
  public void read(int partition, long[] low, long[] high, int[] groups) {
    int count = counts[partition];
    ByteBuffer bytes = buffer(count, high != null);
    file.read(offsets[partition], bytes.array());
    if (bytes.getInt(bytes.capacity() - Integer.BYTES) != checksum(bytes)) {
      throw new EngineException(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "the temporary file of a distinct count is damaged; check the disk, and run the query again");
    }
    LongBuffer words = bytes.asLongBuffer().get(low, 0, count);
    if (high != null) {
      words.get(high, 0, count);
    }
    bytes.position(Long.BYTES * words.position()).asIntBuffer().get(groups, 0, count);
  }

  public PairFile retain() {
    users.incrementAndGet();
    return this;
  }

  /** The last user deletes the file. */
  public void release() {
    if (users.decrementAndGet() == 0) {
      file.close();
    }
  }
}
