package io.coppice.query.exec;

import io.coppice.base.check.Check;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CollectedBatch;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.parts.column.VectorSize;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Runs;
import io.coppice.parts.scan.ScanReport;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Columns computed from a table's scan, by the threads that read it. The batches and their order
 * are those of {@link ProjectRows} over the scan.
 */
public final class ProjectedScanRows extends ColumnRows {
  private final List<OutputColumn> columns;
  private final List<TypedExpression> expressions;
  private final Schema schema;
  private final ReadProgress read;
  private final BufferAllocator allocator;

  private final DictionaryResults results = new DictionaryResults();
  private Runs<BatchSink> scan;
  private Runs<Projected> runs;
  private ScanReport counted;
  private Projected current;

  /** Of the batch that any thread has finished last. */
  private volatile List<VectorSize> lastSizes = List.of();

  /** Opens the runs of a scan, if it has any. */
  public interface Opener {
    Optional<Runs<BatchSink>> open(Supplier<BatchSink> sinks) throws IOException;
  }

  private ProjectedScanRows(
      List<OutputColumn> columns,
      List<TypedExpression> expressions,
      ReadProgress read,
      BufferAllocator allocator) {
    super(allocator);
    this.columns = List.copyOf(columns);
    this.expressions = List.copyOf(expressions);
    this.schema = Batches.schema(columns);
    this.read = read;
    this.allocator = allocator;
  }

  /**
   * The rows of deterministic expressions; empty if the scan has no runs. The caller closes them.
   */
  public static Optional<Rows> open(
      Opener source,
      List<OutputColumn> columns,
      List<TypedExpression> expressions,
      ReadProgress read,
      BufferAllocator allocator)
      throws IOException {
    ProjectedScanRows rows = new ProjectedScanRows(columns, expressions, read, allocator);
    rows.scan = source.open(() -> rows.new Projected()).orElse(null);
    return rows.scan == null ? Optional.empty() : Optional.of(rows);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  ColumnBatch nextBatch() throws IOException {
    if (runs == null) {
      runs = scan.again(Projected::new, 1);
      counted = runs.report();
    }
    do {
      release();
      current = runs.next().orElse(null);
      ScanReport now = runs.report();
      read.add(
          now.rowsRead() - counted.rowsRead(),
          now.uncompressedBytes() - counted.uncompressedBytes());
      counted = now;
    } while (current != null && current.batch == null);
    return current == null ? null : current.batch.open(memory, results);
  }

  private void release() {
    if (current != null) {
      current.close();
      current = null;
    }
  }

  @Override
  public void close() throws IOException {
    memory.close();
    release();
    Closing.all(runs == null ? List.of(scan) : List.of(runs, scan));
  }

  /** The results of a run, which has one batch at most. */
  private final class Projected implements BatchSink {
    /** Null while the run has had no rows. */
    private CollectedBatch batch;

    private int filled;

    @Override
    public boolean takesColumns() {
      return true;
    }

    @Override
    public void add(VectorSchemaRoot rows) {
      try (BatchMemory own = new BatchMemory(allocator)) {
        addColumns(ColumnBatch.of(rows, own));
      }
      endBatch();
    }

    @Override
    public void addColumns(ColumnBatch piece) {
      if (piece.rows() == 0) {
        return;
      }
      if (batch == null) {
        batch =
            new CollectedBatch(
                schema, Batches.vectors(columns, allocator), i -> columns.get(i).type());
        batch.reserve(lastSizes);
      }
      Check.invariant(batch.rows() == 0, "a run of one batch has two");
      try (Cancellation.Binding statement = read.cancellation().bind();
          BatchMemory own = new BatchMemory(allocator)) {
        List<BatchColumn> computed = Batches.evaluate(expressions, piece, own);
        for (int i = 0; i < computed.size(); i++) {
          batch.columns().get(i).append(computed.get(i), filled);
        }
      }
      filled += piece.rows();
    }

    @Override
    public void endBatch() {
      if (batch != null) {
        batch.finish(filled);
        lastSizes = batch.sizes();
      }
    }

    @Override
    public void close() {
      if (batch != null) {
        batch.close();
      }
    }
  }
}
