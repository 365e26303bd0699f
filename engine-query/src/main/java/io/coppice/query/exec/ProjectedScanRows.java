package io.coppice.query.exec;

import io.coppice.base.check.Check;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.CodedColumn;
import io.coppice.parts.scan.Runs;
import io.coppice.parts.scan.ScanReport;
import java.io.IOException;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.arrow.vector.util.TransferPair;

/**
 * Columns computed from a table's scan, by the threads that read it. The batches and their order
 * are those of {@link ProjectRows} over the scan. Functions of a LowCardinality column are computed
 * on its dictionary.
 */
public final class ProjectedScanRows implements Rows {
  private final List<OutputColumn> columns;
  private final List<TypedExpression> expressions;
  private final Schema schema;
  private final ReadProgress read;
  private final BufferAllocator allocator;
  private final Map<String, DataType> dictionaryColumns = new HashMap<>();
  private Runs<BatchSink> scan;
  private Runs<Projected> runs;
  private ScanReport counted;
  private Projected current;

  /** Opens the runs of a scan, if it has any. */
  public interface Opener {
    Optional<Runs<BatchSink>> open(Supplier<BatchSink> sinks) throws IOException;
  }

  private ProjectedScanRows(
      List<OutputColumn> columns,
      List<TypedExpression> expressions,
      ReadProgress read,
      BufferAllocator allocator) {
    this.columns = List.copyOf(columns);
    this.expressions = List.copyOf(expressions);
    this.schema = Batches.schema(columns);
    this.read = read;
    this.allocator = allocator;
    expressions.forEach(expression -> Grouping.addDictionaryColumns(expression, dictionaryColumns));
    for (TypedExpression expression : expressions) {
      if (expression instanceof TypedExpression.ColumnReference column) {
        dictionaryColumns.remove(column.name()); // its values are wanted anyway
      }
    }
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
  public boolean next() throws IOException {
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
    return current != null;
  }

  @Override
  public VectorSchemaRoot batch() {
    return current.batch;
  }

  private void release() {
    if (current != null) {
      current.close();
      current = null;
    }
  }

  @Override
  public void close() throws IOException {
    release();
    Closing.all(runs == null ? List.of(scan) : List.of(runs, scan));
  }

  /** The results of a run, which has one batch at most. */
  private final class Projected implements BatchSink {
    private final Map<String, CodedInput> inputs = new HashMap<>();
    private final Map<FieldVector, FieldVector> owned = new IdentityHashMap<>();
    private VectorSchemaRoot batch;

    @Override
    public Map<String, CodedColumn> coded() {
      Map<String, CodedColumn> coded = new HashMap<>();
      dictionaryColumns.forEach(
          (name, type) ->
              coded.put(
                  name,
                  inputs
                      .computeIfAbsent(name, any -> new CodedInput(name, type, allocator))
                      .rows()));
      return coded;
    }

    @Override
    public void add(VectorSchemaRoot rows) {
      Check.invariant(batch == null, "a run of one batch has two");
      try (Cancellation.Binding statement = read.cancellation().bind();
          Evaluation evaluation = new Evaluation(rows, allocator)) {
        inputs.forEach(evaluation::add);
        List<FieldVector> vectors = evaluation.of(expressions);
        vectors.replaceAll(vector -> owned.computeIfAbsent(vector, this::takeOver));
        batch = Batches.of(schema, vectors, rows.getRowCount());
      }
    }

    private FieldVector takeOver(FieldVector vector) {
      TransferPair pair = vector.makeTransferPair(Vectors.emptyLike(vector, allocator));
      pair.transfer();
      return (FieldVector) pair.getTo();
    }

    @Override
    public void close() {
      Vectors.close(List.copyOf(owned.values()));
      owned.clear();
      inputs.values().forEach(CodedInput::close);
      inputs.clear();
    }
  }
}
