package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.scan.BatchStream;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/** The rows of a table's scan. */
public final class ScanRows extends ColumnRows {
  private final List<OutputColumn> columns;
  private final BatchStream stream;
  private final ReadProgress counter;
  private long rowsCounted;
  private long bytesCounted;

  /** A stream of batches with these columns, which is taken over. */
  public ScanRows(
      List<OutputColumn> columns,
      BatchStream stream,
      ReadProgress counter,
      BufferAllocator allocator) {
    super(allocator);
    this.counter = counter;
    this.columns = List.copyOf(columns);
    this.stream = stream;
  }

  /** As the other constructor, for a caller that reads only Arrow batches. */
  public ScanRows(List<OutputColumn> columns, BatchStream stream, ReadProgress counter) {
    this(columns, stream, counter, null);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  ColumnBatch nextBatch() throws IOException {
    if (counter.exhausted()) {
      return null;
    }
    ColumnBatch batch;
    if (memory.allocator() != null) {
      batch = stream.nextColumns(memory);
    } else {
      batch = stream.next() ? ColumnBatch.of(stream.batch(), memory) : null;
    }
    long rows = stream.report().rowsRead();
    long bytes = stream.report().uncompressedBytes();
    counter.add(rows - rowsCounted, bytes - bytesCounted);
    rowsCounted = rows;
    bytesCounted = bytes;
    return batch;
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, stream);
  }
}
