package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/** The rows of several chains of equal types, one after the other, under the names of the first. */
public final class UnionRows implements Rows {
  /** The chains that have not ended. One that has is closed at once, to free its buffers. */
  private final Deque<Rows> parts;

  private final List<OutputColumn> columns;
  private final Schema schema;

  public UnionRows(List<Rows> parts) {
    this.parts = new ArrayDeque<>(parts);
    this.columns = parts.get(0).columns();
    this.schema = Batches.schema(columns);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
    while (!parts.isEmpty()) {
      if (parts.element().next()) {
        return true;
      }
      parts.remove().close();
    }
    return false;
  }

  @Override
  public VectorSchemaRoot batch() {
    VectorSchemaRoot batch = parts.element().batch();
    return Batches.of(schema, batch.getFieldVectors(), batch.getRowCount());
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory memory) {
    ColumnBatch batch = parts.element().columnBatch(memory);
    return batch.with(schema, batch.columns(), batch.rows());
  }

  @Override
  public void close() throws IOException {
    Closing.all(List.copyOf(parts));
  }
}
