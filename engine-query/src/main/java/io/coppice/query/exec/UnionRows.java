package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/** The rows of several chains of equal types, one after the other, under the names of the first. */
public final class UnionRows implements Rows {
  /** The chains that have not ended. One that has is closed at once, to free its buffers. */
  private final Deque<Rows> parts;

  private final List<OutputColumn> columns;
  private final Schema schema;

  /** Null if the rows do not come in runs. */
  private final BufferAllocator allocator;

  /** The chains are taken over. Their rows do not come in runs. */
  public UnionRows(List<Rows> parts) {
    this(parts, null);
  }

  /** The chains are taken over. */
  public UnionRows(List<Rows> parts, BufferAllocator allocator) {
    this.allocator = allocator;
    this.parts = new ArrayDeque<>(parts);
    this.columns = parts.get(0).columns();
    this.schema = Batches.schema(columns);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public void markAsOutput() {
    parts.forEach(Rows::markAsOutput);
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
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (allocator == null) {
      return Optional.empty();
    }
    Optional<RunSource> first = parts.element().runs(request);
    return first.map(source -> RunStages.named(new Concatenated(source, request), schema));
  }

  /**
   * The runs of each chain. A chain is asked for them once all runs of the one before have begun.
   */
  private final class Concatenated implements RunSource {
    private final Iterator<Rows> later = List.copyOf(parts).listIterator(1);
    private final RunRequest request;
    private final long rowCount;

    /** Null between two chains. */
    private RunSource source;

    Concatenated(RunSource first, RunRequest request) {
      this.source = first;
      this.request = request;
      this.rowCount = first.rowCount() * parts.size();
    }

    @Override
    public Run next() throws IOException {
      return next(Integer.MAX_VALUE);
    }

    @Override
    public Run next(int maxBatches) throws IOException {
      if (source == null && !later.hasNext()) {
        return null;
      }
      if (source == null) {
        Rows part = later.next();
        source = part.runs(request).orElseGet(() -> RunStages.ofCopies(part, allocator));
      }
      Run run = source.next(maxBatches);
      if (run != null) {
        return run;
      }
      source = null;
      return RunStages.afterEarlierRuns(() -> parts.remove().close());
    }

    @Override
    public long rowCount() {
      return rowCount;
    }
  }

  @Override
  public void close() throws IOException {
    Closing.all(List.copyOf(parts));
  }
}
