package io.coppice.merge.run;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.parts.scan.KeyPrefixes;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Drops the rows outside a range of keys. Confined to one thread. The owner closes it. */
final class KeyTrimmer implements AutoCloseable {
  private final KeyOrder order;
  private final BatchMemory memory;
  private final Optional<KeyPrefixes> from;
  private final Optional<KeyPrefixes> to;

  KeyTrimmer(KeyBounds bounds, TableDefinition table, KeyOrder order, BufferAllocator allocator) {
    this.order = order;
    this.memory = new BatchMemory(allocator);
    this.from = bounds.from().map(at -> KeyPrefixes.decode(at, table, bounds.length(), allocator));
    try {
      this.to = bounds.to().map(at -> KeyPrefixes.decode(at, table, bounds.length(), allocator));
    } catch (RuntimeException e) {
      from.ifPresent(KeyPrefixes::close);
      throw e;
    }
  }

  /** Trims a chunk to the range, and tells whether rows are left. */
  boolean trim(Chunk chunk) {
    chunk.trim(
        from.map(bound -> firstAtLeast(bound, chunk)).orElse(0),
        to.map(bound -> firstAtLeast(bound, chunk)).orElse(chunk.rows()));
    memory.release();
    return chunk.start() < chunk.end();
  }

  private int firstAtLeast(KeyPrefixes prefix, Chunk chunk) {
    List<ChunkColumn> bound = new ArrayList<>();
    for (FieldVector value : prefix.values()) {
      ChunkColumn like = chunk.key(bound.size());
      bound.add(
          like instanceof ChunkColumn.OfHeap
              ? new ChunkColumn.OfHeap(BatchColumn.of(value, 1, memory), like.type, memory)
              : new ChunkColumn.OfVector(value, like.type, 1));
    }
    // Most chunks lie on one side of the bound.
    if (!isBefore(chunk, 0, bound)) {
      return 0;
    }
    int high = chunk.rows();
    int low = isBefore(chunk, high - 1, bound) ? high : 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (isBefore(chunk, middle, bound)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private boolean isBefore(Chunk chunk, int row, List<ChunkColumn> bound) {
    int comparison = 0;
    for (int i = 0; comparison == 0 && i < bound.size(); i++) {
      comparison = order.compareValues(i, chunk.key(i), row, bound.get(i), 0);
    }
    return comparison < 0;
  }

  @Override
  public void close() {
    memory.close();
    from.ifPresent(KeyPrefixes::close);
    to.ifPresent(KeyPrefixes::close);
  }
}
