package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Loops;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Counts of rows with those added that were known without reading. */
public final class AddedCounts implements Rows {
  private final Rows from;
  private final long more;

  /** Null unless the present batch was asked for as vectors. */
  private BatchMemory vectorMemory;

  private VectorSchemaRoot vectors;

  /** Rows all of whose columns are counts, which are taken over. */
  public AddedCounts(Rows from, long more) {
    this.from = from;
    this.more = more;
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  public boolean next() throws IOException {
    release();
    return from.next();
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory memory) {
    ColumnBatch counts = from.columnBatch(memory);
    List<BatchColumn> sums = new ArrayList<>();
    for (BatchColumn column : counts.columns()) {
      Values sum =
          Loops.longs(column.values(PlainType.UINT64), PlainType.UINT64, count -> count + more);
      sums.add(column.part(sum, PlainType.UINT64, counts.rows()));
    }
    return counts.with(counts.schema(), sums, counts.rows());
  }

  @Override
  public VectorSchemaRoot batch() {
    if (vectorMemory == null) {
      List<FieldVector> given = from.batch().getFieldVectors();
      vectorMemory =
          given.isEmpty() ? BatchMemory.ofVectors() : new BatchMemory(given.get(0).getAllocator());
      vectors = columnBatch(vectorMemory).toArrow();
    }
    return vectors;
  }

  private void release() {
    Optional.ofNullable(vectorMemory).ifPresent(BatchMemory::close);
    vectorMemory = null;
  }

  @Override
  public void close() throws IOException {
    release();
    from.close();
  }
}
