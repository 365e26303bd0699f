package io.coppice.query.exec;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/** The rows of another chain under other names. */
public final class NamedRows extends ForwardedRows {
  private final List<OutputColumn> columns;
  private final Schema schema;

  /**
   * @param columns as many as the chain's, with their types
   */
  public NamedRows(Rows from, List<OutputColumn> columns) {
    super(from);
    this.columns = List.copyOf(columns);
    this.schema = Batches.schema(columns);
  }

  /** A chain whose columns have these names. */
  public static NamedRows of(Rows from, List<String> names) {
    return new NamedRows(
        from,
        IntStream.range(0, names.size())
            .mapToObj(i -> new OutputColumn(names.get(i), from.columns().get(i).type()))
            .toList());
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public VectorSchemaRoot batch() {
    VectorSchemaRoot batch = from.batch();
    return Batches.of(schema, batch.getFieldVectors(), batch.getRowCount());
  }

  @Override
  public Optional<Rows> totals() throws IOException {
    return from.totals().map(row -> new NamedRows(row, columns));
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return from.rowsBeforeLimit();
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory memory) {
    ColumnBatch batch = from.columnBatch(memory);
    return batch.with(schema, batch.columns(), batch.rows());
  }

  @Override
  public boolean resumes() {
    return from.resumes();
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    return from.runs(request).map(source -> RunStages.named(source, schema));
  }
}
