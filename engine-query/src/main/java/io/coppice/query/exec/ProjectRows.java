package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.parallel.RunReader;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.query.cost.RowCosts;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Columns computed from those of another chain. A batch whose results would be too large is
 * computed in pieces.
 */
public final class ProjectRows extends ColumnRows {
  private static final long MIN_HEAP_FOR_WIDE_RUNS = 128 << 20;
  private static final int SAMPLE_ROWS = 32;

  /** Fewer rows are not worth a sample. */
  private static final int MIN_SAMPLED_ROWS = 1024;

  private final Rows from;
  private final List<OutputColumn> columns;
  private final List<TypedExpression> expressions;
  private final Schema schema;

  /** The expressions that can make values of any size; none if one depends on its batch. */
  private final List<TypedExpression> sampled;

  private final Rows slices;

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
    boolean divisible =
        expressions.stream()
            .allMatch(
                one ->
                    !(one instanceof TypedExpression.FunctionResult call) || call.leavesNoTrace());
    this.sampled =
        divisible ? expressions.stream().filter(RowCosts::makesWideValues).toList() : List.of();
    this.slices = sliced();
  }

  private ProjectRows(Rows from, ProjectRows like) {
    super(like.memory.allocator());
    this.from = from;
    this.columns = like.columns;
    this.expressions = like.expressions;
    this.schema = like.schema;
    this.sampled = like.sampled;
    this.slices = sliced();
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
    if (!slices.next()) {
      return null;
    }
    ColumnBatch input = slices.columnBatch(memory);
    return input.with(schema, Batches.evaluate(expressions, input, memory), input.rows());
  }

  private Rows sliced() {
    return sampled.isEmpty() ? from : new SlicedRows(from, this::resultBytes, memory.allocator());
  }

  /** The size of a row's results, by a few rows from all over a batch. */
  private double resultBytes(ColumnBatch input) {
    if (input.rows() < MIN_SAMPLED_ROWS) {
      return 1;
    }
    int[] rows = new int[SAMPLE_ROWS];
    int step = (input.rows() / SAMPLE_ROWS - 1) | 1;
    Arrays.setAll(rows, i -> i * step);
    double rowBytes = 1;
    try (BatchMemory own = new BatchMemory(memory.allocator())) {
      for (BatchColumn column :
          Batches.evaluate(sampled, input.pick(Selection.ascending(rows, SAMPLE_ROWS), own), own)) {
        rowBytes += column.rowBytes();
      }
    } catch (EngineException e) {
      Heap.rethrowIfFull(e); // the batch reports any other error, with its row
    }
    return rowBytes;
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    // A run is held as a whole, and its rows were counted before these values were made.
    boolean widens =
        request.holdsRows() && expressions.stream().anyMatch(RowCosts::makesWideValues);
    if (!RunStages.allRepeatable(expressions)
        || (widens
            && (memory.allocator().getHeadroom() < RunReader.UNMEASURED_RUN_BYTES
                || Heap.freeBytes() < MIN_HEAP_FOR_WIDE_RUNS))) {
      return Optional.empty();
    }
    return RunStages.of(
        from,
        widens ? RunRequest.held(1) : request.costing(RowCosts.of(expressions)),
        input -> new ProjectRows(input, this),
        memory.allocator());
  }

  @Override
  public void markAsOutput() {
    if (expressions.stream().noneMatch(TypedExpression.FunctionResult.class::isInstance)) {
      from.markAsOutput();
    }
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, slices);
  }
}
