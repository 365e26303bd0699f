package io.coppice.query.exec;

import io.coppice.parts.table.ArrowMapping;
import java.util.Iterator;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/** Batches that are in memory and stay with their owner. */
public final class BorrowedRows implements Rows {
  private final List<OutputColumn> columns;
  private final Iterator<VectorSchemaRoot> batches;
  private VectorSchemaRoot batch;

  /**
   * @param batches at least one, all with the same columns
   */
  public BorrowedRows(List<VectorSchemaRoot> batches) {
    this.columns = columns(batches.get(0).getSchema());
    this.batches = batches.stream().filter(one -> one.getRowCount() > 0).iterator();
  }

  /** The columns of a schema whose fields name their ClickHouse types. */
  public static List<OutputColumn> columns(Schema schema) {
    return schema.getFields().stream()
        .map(field -> new OutputColumn(field.getName(), ArrowMapping.typeOf(field)))
        .toList();
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() {
    batch = batches.hasNext() ? batches.next() : null;
    return batch != null;
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public void close() {}
}
