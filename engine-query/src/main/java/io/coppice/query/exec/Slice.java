package io.coppice.query.exec;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnRanges;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Ranges of rows of blocks. One thread lists them, which copies nothing, and another one reads
 * them. One thread at a time uses it.
 */
final class Slice implements AutoCloseable {
  private final List<Range> ranges = new ArrayList<>();
  private int rows;
  private long sizeBytes;

  private record Range(Block of, int from, int to) {}

  /** All rows of a block, which is taken over. */
  static Slice of(Block block) {
    try (block) {
      return of(block, 0, block.rows());
    }
  }

  static Slice of(Block block, int from, int to) {
    Slice slice = new Slice();
    slice.add(block, from, to);
    return slice;
  }

  /** Adds the rows [from, to) of a block, with a hold of its own. */
  void add(Block block, int from, int to) {
    if (from < to) {
      rows = Math.addExact(rows, to - from);
      sizeBytes += (to - from) * block.rowBytes();
      ranges.add(new Range(block.hold(), from, to));
    }
  }

  int rows() {
    return rows;
  }

  /** Estimated from the average row of each block. */
  long sizeBytes() {
    return sizeBytes;
  }

  /** Turns the order of the ranges round. The rows of each range keep theirs. */
  void reverse() {
    Collections.reverse(ranges);
  }

  /** Moves the rows into one block, which the caller closes. The threads share the columns. */
  Block join(List<OutputColumn> columns, Workers workers, BufferAllocator allocator)
      throws IOException {
    List<DataType> types = Batches.types(columns);
    CompactColumn[] joined = new CompactColumn[types.size()];
    int count = rows;
    try (Reserved room = Reserved.ofBlock(allocator, Block.WHAT, isOneBlock() ? 0 : sizeBytes)) {
      workers
          .forValues(rows / 8)
          .each(joined.length, i -> joined[i] = column(i).join(types.get(i)));
    } finally {
      close();
    }
    return new Block(types, List.of(joined), count).countedBy(allocator);
  }

  /** As {@link #join}, on this thread. The rows are valid until the memory is released. */
  Block join(List<OutputColumn> columns, BatchMemory memory) {
    List<DataType> types = Batches.types(columns);
    List<CompactColumn> joined = new ArrayList<>();
    int count = rows;
    try {
      types.forEach(type -> joined.add(column(joined.size()).join(type, memory)));
    } finally {
      close();
    }
    return new Block(types, joined, count).countedBy(memory.allocator());
  }

  private boolean isOneBlock() {
    return ranges.size() == 1 && ranges.get(0).of.rows() == rows;
  }

  private ColumnRanges column(int column) {
    ColumnRanges all = new ColumnRanges();
    ranges.forEach(range -> all.add(range.of.column(column), range.from, range.to));
    return all;
  }

  /** Takes a range of rows, which is borrowed. */
  interface RangeSink {
    void add(Block block, int from, int to);
  }

  /** Gives each range to a sink, and is empty afterwards. */
  void moveTo(RangeSink sink) {
    try {
      ranges.forEach(range -> sink.add(range.of, range.from, range.to));
    } finally {
      close();
    }
  }

  /** The rows as a run, which takes them over. */
  RunSource.Run asRun(Schema schema, int batchRows, BufferAllocator allocator) {
    return new RunSource.Run() {
      @Override
      public void giveTo(BatchSink sink) throws IOException {
        for (Range range : ranges) {
          range.of.giveTo(sink, schema, range.from, range.to, batchRows, allocator);
        }
      }

      @Override
      public void close() {
        Slice.this.close();
      }
    };
  }

  /** Drops all rows. */
  @Override
  public void close() {
    ranges.forEach(range -> range.of.close());
    ranges.clear();
    rows = 0;
    sizeBytes = 0;
  }
}
