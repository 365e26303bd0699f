package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.parallel.RunReader;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/** Columns computed from those of another chain. */
public final class ProjectRows extends ColumnRows {
  private final Rows from;
  private final List<OutputColumn> columns;
  private final List<TypedExpression> expressions;
  private final Schema schema;

  public ProjectRows(
      Rows from,
      List<OutputColumn> columns,
      List<TypedExpression> expressions,
      BufferAllocator allocator) {
    super(allocator);
    this.from = from;
    this.columns = List.copyOf(columns);
    this.expressions = List.copyOf(expressions);
    this.schema = Batches.schema(columns);
  }

  private ProjectRows(Rows from, ProjectRows like) {
    super(like.memory.allocator());
    this.from = from;
    this.columns = like.columns;
    this.expressions = like.expressions;
    this.schema = like.schema;
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean resumes() {
    return from.resumes();
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    if (!from.next()) {
      return null;
    }
    ColumnBatch input = from.columnBatch(memory);
    return input.with(schema, Batches.evaluate(expressions, input, memory), input.rows());
  }

  @Override
  public Optional<RunSource> runs(int maxBatches) throws IOException {
    // A run is held as a whole, and its rows were counted before these values were made.
    boolean widens = expressions.stream().anyMatch(RowCosts::makesWideValues);
    if (!RunStages.allRepeatable(expressions)
        || (widens && memory.allocator().getHeadroom() < RunReader.UNMEASURED_RUN_BYTES)) {
      return Optional.empty();
    }
    return RunStages.of(
        from, widens ? 1 : maxBatches, input -> new ProjectRows(input, this), memory.allocator());
  }

  @Override
  public void markAsOutput() {
    if (expressions.stream().noneMatch(TypedExpression.FunctionResult.class::isInstance)) {
      from.markAsOutput();
    }
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, from);
  }
}
