package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.aggregate.RewrittenStates;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Rows of a table whose states of sets are told as ClickHouse tells them once it has read them. */
public final class RewrittenRows extends ColumnRows {
  private final Rows source;

  private RewrittenRows(Rows source, BufferAllocator allocator) {
    super(allocator);
    this.source = source;
  }

  /** The rows, as they are if there are no such states; the source is taken over. */
  public static Rows of(Rows source, BufferAllocator allocator) {
    boolean none = source.columns().stream().noneMatch(c -> RewrittenStates.differ(c.type()));
    return none ? source : new RewrittenRows(source, allocator);
  }

  @Override
  public List<OutputColumn> columns() {
    return source.columns();
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    if (!source.next()) {
      return null;
    }
    ColumnBatch input = source.columnBatch(memory);
    List<BatchColumn> told = new ArrayList<>(input.columns());
    for (int i = 0; i < told.size(); i++) {
      if (RewrittenStates.differ(columns().get(i).type())) {
        AggregateType type = (AggregateType) columns().get(i).type();
        FieldVector states = RewrittenStates.of(told.get(i).vector(), type, memory.allocator());
        told.set(i, BatchColumn.of(memory.own(states), input.rows(), memory));
      }
    }
    return input.with(input.schema(), told, input.rows());
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return source.rowsBeforeLimit();
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    return RunStages.of(
        source, request, input -> new RewrittenRows(input, memory.allocator()), memory.allocator());
  }

  @Override
  public void markAsOutput() {
    source.markAsOutput();
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, source);
  }
}
