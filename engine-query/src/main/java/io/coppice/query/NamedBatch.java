package io.coppice.query;

import io.coppice.parts.column.Vectors;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorLoader;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.VectorUnloader;
import org.apache.arrow.vector.ipc.message.ArrowRecordBatch;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * A batch whose vectors have the names of its schema. Inside a query a vector is named after the
 * column or expression that it comes from, and Arrow's own methods, such as {@code slice}, take the
 * names from the vectors. No values are copied. Confined to one thread.
 */
final class NamedBatch implements AutoCloseable {
  private final List<FieldVector> views = new ArrayList<>();
  private VectorSchemaRoot named;

  /** The named form of a batch. It is the same until {@link #close}, which ends its use. */
  VectorSchemaRoot of(VectorSchemaRoot batch, BufferAllocator allocator) {
    if (named == null) {
      List<FieldVector> vectors = new ArrayList<>();
      for (Field field : batch.getSchema().getFields()) {
        FieldVector vector = batch.getVector(vectors.size());
        vectors.add(
            vector.getName().equals(field.getName())
                ? vector
                : view(vector, field.getName(), allocator));
      }
      named =
          views.isEmpty()
              ? batch
              : new VectorSchemaRoot(batch.getSchema(), vectors, batch.getRowCount());
    }
    return named;
  }

  private FieldVector view(FieldVector vector, String name, BufferAllocator allocator) {
    FieldVector view = Vectors.emptyLike(vector, name, allocator);
    views.add(view);
    try (ArrowRecordBatch buffers =
        new VectorUnloader(VectorSchemaRoot.of(vector)).getRecordBatch()) {
      new VectorLoader(VectorSchemaRoot.of(view)).load(buffers);
    }
    return view;
  }

  @Override
  public void close() {
    Vectors.close(views);
    views.clear();
    named = null;
  }
}
