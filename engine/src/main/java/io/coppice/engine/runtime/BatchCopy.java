package io.coppice.engine.runtime;

import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.stream.DirectMemory;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Copies of batches that must last longer than those they are of. Stateless. */
public final class BatchCopy {
  private BatchCopy() {}

  /** A copy, which the caller closes. */
  public static VectorSchemaRoot of(VectorSchemaRoot batch, BufferAllocator allocator) {
    return of(batch, 0, batch.getRowCount(), allocator);
  }

  /** A copy of so many rows from one on, which the caller closes. */
  public static VectorSchemaRoot of(
      VectorSchemaRoot batch, int from, int rows, BufferAllocator allocator) {
    List<FieldVector> vectors = new ArrayList<>();
    boolean done = false;
    try {
      for (FieldVector vector : batch.getFieldVectors()) {
        // The schema has the names: a vector of a result may be named after its expression.
        String name = batch.getSchema().getFields().get(vectors.size()).getName();
        FieldVector copy = Vectors.emptyLike(vector, name, allocator);
        vectors.add(copy);
        Gather.appendRange(vector, from, rows, copy, 0);
        Vectors.finish(copy, rows);
      }
      done = true;
    } catch (OutOfMemoryException e) {
      throw DirectMemory.lacking(e, "a copy of rows to insert");
    } finally {
      if (!done) {
        Vectors.close(vectors);
      }
    }
    return SentBatch.ofCopy(vectors, batch, from, rows);
  }

  /** A copy of some rows, which the caller closes. */
  public static VectorSchemaRoot of(VectorSchemaRoot batch, int[] rows, BufferAllocator allocator) {
    List<FieldVector> vectors = new ArrayList<>();
    boolean done = false;
    try {
      for (FieldVector vector : batch.getFieldVectors()) {
        vectors.add(Gather.take(vector, rows, rows.length, allocator));
      }
      done = true;
    } catch (OutOfMemoryException e) {
      throw DirectMemory.lacking(e, "a copy of rows to insert");
    } finally {
      if (!done) {
        Vectors.close(vectors);
      }
    }
    return new VectorSchemaRoot(batch.getSchema(), vectors, rows.length);
  }

  /** Bytes in memory. */
  public static long sizeBytes(VectorSchemaRoot batch) {
    return batch.getFieldVectors().stream().mapToLong(FieldVector::getBufferSize).sum();
  }
}
