package io.coppice.engine.insert;

import io.coppice.engine.ViewQueries;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentQueue;
import io.coppice.parts.sent.SentValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;

/**
 * Cuts the result of a query into batches that depend on its rows alone. An insert ends its blocks
 * between batches, and a retry must end them at the same rows. Confined to one thread; the owner
 * closes it.
 */
public final class EvenBatches implements AutoCloseable {
  /** The default of {@code max_block_size}. Deduplication ids depend on it. */
  public static final int USUAL_ROWS = 65_409;

  /** A batch of wide rows ends with the row that reaches this size. */
  private static final long FULL_BYTES = 32L << 20;

  private final int fullRows;
  private final BufferAllocator allocator;
  private final ViewQueries.Receiver to;
  private final List<FieldVector> vectors = new ArrayList<>();
  private final SentQueue sent = new SentQueue();
  private int rows;
  private long sizeBytes;

  public EvenBatches(int fullRows, BufferAllocator allocator, ViewQueries.Receiver to) {
    this.fullRows = fullRows;
    this.allocator = allocator;
    this.to = to;
  }

  /** Adds the rows of a batch, which is borrowed for the call. */
  public void add(VectorSchemaRoot batch) throws IOException {
    List<FieldVector> columns = batch.getFieldVectors();
    int count = batch.getRowCount();
    if (rows == 0 && count == fullRows && sizeBytes(columns, 0, count) < FULL_BYTES) {
      to.add(batch);
      return;
    }
    SentValues values =
        SentBatch.sentOf(batch)
            .orElseGet(
                () ->
                    SentValues.of(
                        count, columns.stream().map(FieldVector::getName).toList(), Map.of()));
    for (int from = 0; from < count; ) {
      int end = end(columns, from, Math.min(count, from + fullRows - rows));
      for (int i = 0; i < columns.size(); i++) {
        if (rows == 0) {
          vectors.add(columns.get(i).getField().createVector(allocator));
        }
        Gather.appendRange(columns.get(i), from, end - from, vectors.get(i), rows);
      }
      sent.add(values.range(from, end));
      rows += end - from;
      sizeBytes += sizeBytes(columns, from, end);
      from = end;
      if (rows == fullRows || sizeBytes >= FULL_BYTES) {
        flush();
      }
    }
  }

  /** The end of the first row that fills the batch, or else {@code last}. */
  private int end(List<FieldVector> columns, int from, int last) {
    int low = from + 1;
    int high = last;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (sizeBytes + sizeBytes(columns, from, middle) >= FULL_BYTES) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Unlike {@code InMemorySize}, this is a sum over the rows, however they are divided. */
  private static long sizeBytes(List<FieldVector> columns, int from, int to) {
    if (from == to) {
      return 0;
    }
    long sum = 0;
    for (FieldVector column : columns) {
      if (column instanceof BaseFixedWidthVector fixed) {
        sum += (long) fixed.getTypeWidth() * (to - from);
      } else if (column instanceof BaseVariableWidthVector || column instanceof ListVector) {
        int start = column.getOffsetBuffer().getInt((long) from * Integer.BYTES);
        int end = column.getOffsetBuffer().getInt((long) to * Integer.BYTES);
        sum +=
            (long) Integer.BYTES * (to - from)
                + (column instanceof ListVector
                    ? sizeBytes(column.getChildrenFromFields(), start, end)
                    : end - start);
      } else {
        sum += sizeBytes(column.getChildrenFromFields(), from, to);
      }
    }
    return sum;
  }

  /** Hands over the rows that wait. */
  public void flush() throws IOException {
    if (rows > 0) {
      vectors.forEach(vector -> Vectors.finish(vector, rows));
      to.add(new SentBatch(List.copyOf(vectors), sent.take(rows)));
      close();
    }
  }

  @Override
  public void close() {
    Vectors.close(vectors);
    vectors.clear();
    rows = 0;
    sizeBytes = 0;
  }
}
