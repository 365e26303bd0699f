package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.column.Vectors;
import java.util.function.ObjIntConsumer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * Evaluates an expression over a large Arrow batch in slices, since its columns are copied to the
 * heap for that. Stateless.
 */
final class BatchSlices {
  private static final long SLICE_BYTES = 64 << 20;
  private static final int MIN_ROWS = 64;

  private BatchSlices() {}

  /**
   * @param batch null if the rows are on the heap already
   */
  static int rowsAtOnce(TypedExpression expression, VectorSchemaRoot batch) {
    if (batch == null || batch.getRowCount() <= MIN_ROWS || !expression.repeatable()) {
      return Integer.MAX_VALUE;
    }
    long bytes = 1;
    for (String name : expression.columns()) {
      FieldVector vector = batch.getVector(name);
      bytes += vector == null ? 0 : Integer.toUnsignedLong(vector.getBufferSize());
    }
    return (int)
        Math.max(MIN_ROWS, (double) batch.getRowCount() * Heap.bufferBytes(SLICE_BYTES) / bytes);
  }

  /** Lends the result of each slice, with its first row. */
  static void each(
      TypedExpression expression,
      VectorSchemaRoot batch,
      int step,
      ObjIntConsumer<BatchColumn> to) {
    try (BatchMemory memory = new BatchMemory(batch.getVector(0).getAllocator())) {
      for (int first = 0; first < batch.getRowCount(); first += step) {
        Selection rows = Selection.range(first, Math.min(batch.getRowCount(), first + step));
        ColumnBatch slice = ColumnBatch.of(batch, memory).pick(rows, memory);
        try {
          to.accept(expression.column(new TypedExpression.Batch(slice, memory)), first);
        } catch (EngineException e) {
          throw first == 0 ? e : e.within("after row " + first);
        }
        memory.release();
      }
    }
  }

  static FieldVector evaluate(
      TypedExpression expression,
      VectorSchemaRoot batch,
      int step,
      Field field,
      BufferAllocator allocator) {
    FieldVector vector = field.createVector(allocator);
    try {
      each(expression, batch, step, (column, first) -> column.appendTo(vector, first));
      Vectors.finish(vector, batch.getRowCount());
      return vector;
    } catch (RuntimeException | Error e) {
      vector.close();
      throw e;
    }
  }
}
