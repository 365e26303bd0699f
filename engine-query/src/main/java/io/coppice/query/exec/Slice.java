package io.coppice.query.exec;

import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Ranges of rows of shared blocks. One thread lists them, which copies nothing, and another one
 * reads them. One thread at a time uses it.
 */
final class Slice implements AutoCloseable {
  private final List<Range> ranges = new ArrayList<>();
  private int rows;
  private long sizeBytes;

  private record Range(SharedBlock of, int from, int to) {}

  /** All rows of a block, which is taken over. */
  static Slice of(Block block) {
    try (SharedBlock shared = new SharedBlock(block)) {
      return of(shared, 0, block.rows());
    }
  }

  static Slice of(SharedBlock block, int from, int to) {
    Slice slice = new Slice();
    slice.add(block, from, to);
    return slice;
  }

  /** Adds the rows [from, to) of a block, with a hold of its own. */
  void add(SharedBlock block, int from, int to) {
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

  /** Moves the rows into one block, which the caller closes. The threads share the columns. */
  Block join(List<OutputColumn> columns, Workers workers, BufferAllocator allocator)
      throws IOException {
    Block joined = new Block(Batches.vectors(columns, allocator), rows);
    try {
      workers
          .forValues(rows / 8)
          .each(columns.size(), column -> copy(column, joined.vectors().get(column)));
      return joined;
    } catch (IOException | RuntimeException | Error e) {
      joined.close();
      throw e;
    } finally {
      close();
    }
  }

  private void copy(int column, FieldVector to) {
    Vectors.reserve(to, rows);
    int at = 0;
    for (Range range : ranges) {
      Gather.appendRange(
          range.of.block().vectors().get(column), range.from, range.to - range.from, to, at);
      at += range.to - range.from;
    }
    Vectors.finish(to, rows);
  }

  /** Takes a range of rows, which is borrowed. */
  interface RangeSink {
    void add(Block block, int from, int to);
  }

  /** Gives each range to a sink, and is empty afterwards. */
  void moveTo(RangeSink sink) {
    try {
      ranges.forEach(range -> sink.add(range.of.block(), range.from, range.to));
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
          range.of.block().giveTo(sink, schema, range.from, range.to, batchRows, allocator);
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
