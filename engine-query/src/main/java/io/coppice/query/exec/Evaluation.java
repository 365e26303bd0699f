package io.coppice.query.exec;

import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The vectors of expressions over one batch: columns are the batch's own, all else is made here,
 * once for equal expressions, and closed with this.
 */
final class Evaluation implements AutoCloseable {
  private final VectorSchemaRoot batch;
  private final TypedExpression.Batch values;
  private final BufferAllocator allocator;
  private final Map<String, FieldVector> made = new HashMap<>();
  private final Map<String, CodedInput> coded = new HashMap<>();

  Evaluation(VectorSchemaRoot batch, BufferAllocator allocator) {
    this.batch = batch;
    this.values = new TypedExpression.Batch(batch);
    this.allocator = allocator;
  }

  /** Adds a column that the batch lacks. */
  void add(String name, CodedInput column) {
    coded.put(name, column);
    values.addCodes(name, column.dictionary(), column.rows().codes());
  }

  FieldVector of(TypedExpression expression) {
    if (expression instanceof TypedExpression.ColumnReference column) {
      CodedInput codes = coded.get(column.name());
      return codes == null
          ? batch.getVector(column.name())
          : made.computeIfAbsent(
              column.text(),
              text ->
                  Gather.take(
                      codes.rows().values(), codes.rows().codes(), batch.getRowCount(), allocator));
    }
    FieldVector vector = made.get(expression.text());
    if (vector == null) {
      vector = expression.evaluate(values, allocator);
      made.put(expression.text(), vector);
    }
    return vector;
  }

  List<FieldVector> of(List<TypedExpression> expressions) {
    List<FieldVector> vectors = new ArrayList<>();
    expressions.forEach(expression -> vectors.add(of(expression)));
    return vectors;
  }

  @Override
  public void close() {
    Vectors.close(List.copyOf(made.values()));
    made.clear();
    values.release();
  }
}
