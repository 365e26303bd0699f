package io.coppice.expression.vector;

import io.coppice.language.type.DataType;
import io.coppice.parts.column.VectorSize;
import io.coppice.parts.column.Vectors;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A batch of {@link CollectedColumn}s, for rows that leave a query. Confined to one thread at a
 * time.
 */
public final class CollectedBatch implements OwnedBatch {
  private final Schema schema;
  private final List<FieldVector> vectors;
  private final List<CollectedColumn> columns = new ArrayList<>();
  private int rows;

  /**
   * A batch of no rows.
   *
   * @param vectors one for each field, which {@link #close} closes
   * @param types for each field, its type if it may keep codes, and else null
   */
  public CollectedBatch(Schema schema, List<FieldVector> vectors, IntFunction<DataType> types) {
    this.schema = schema;
    this.vectors = vectors;
    for (FieldVector vector : vectors) {
      columns.add(new CollectedColumn(vector, types.apply(columns.size())));
    }
  }

  public List<CollectedColumn> columns() {
    return columns;
  }

  @Override
  public void add(ColumnBatch piece) {
    for (int i = 0; i < columns.size(); i++) {
      columns.get(i).append(piece.columns().get(i), rows);
    }
    rows += piece.rows();
  }

  @Override
  public void finish(int count) {
    columns.forEach(column -> column.finish(count));
    rows = count;
  }

  /** The size of each vector of a batch that is finished. */
  public List<VectorSize> sizes() {
    return vectors.stream().map(VectorSize::of).toList();
  }

  /** Before any row is added, makes room as in an earlier batch. That may have no sizes. */
  public void reserve(List<VectorSize> sizes) {
    for (int i = 0; i < sizes.size(); i++) {
      sizes.get(i).reserve(vectors.get(i));
    }
  }

  @Override
  public long sizeBytes() {
    return vectors.stream()
        .mapToLong(vector -> Integer.toUnsignedLong(vector.getBufferSize()))
        .sum();
  }

  @Override
  public int rows() {
    return rows;
  }

  @Override
  public ColumnBatch open(BatchMemory memory, DictionaryResults results) {
    List<BatchColumn> opened = new ArrayList<>(columns.size());
    columns.forEach(column -> opened.add(column.open(memory)));
    return new ColumnBatch(schema, opened, rows, results);
  }

  /** The rows of a batch that keeps no codes; valid until this is closed. */
  public VectorSchemaRoot toArrow() {
    return new VectorSchemaRoot(schema, vectors, rows);
  }

  @Override
  public void close() {
    Vectors.close(vectors);
  }
}
