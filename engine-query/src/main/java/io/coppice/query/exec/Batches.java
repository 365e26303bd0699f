package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;
import org.apache.arrow.vector.types.pojo.Schema;

/** Batches made of vectors. Stateless. */
public final class Batches {
  /** Metadata key that tells columns of one name and type apart. */
  private static final String PLACE_KEY = "coppice.column";

  private Batches() {}

  /** The Arrow schema of columns; no two of its fields are equal. */
  public static Schema schema(List<OutputColumn> columns) {
    List<Field> fields = new ArrayList<>();
    Set<String> names = new HashSet<>();
    for (OutputColumn column : columns) {
      Field field = ArrowMapping.field(column.name(), column.type());
      if (!names.add(column.name())) {
        Map<String, String> metadata = new HashMap<>(field.getMetadata());
        metadata.put(PLACE_KEY, Integer.toString(fields.size()));
        field =
            new Field(
                field.getName(),
                new FieldType(field.isNullable(), field.getType(), null, metadata),
                field.getChildren());
      }
      fields.add(field);
    }
    return new Schema(fields);
  }

  /** A batch of vectors, which stay whose they are. */
  public static VectorSchemaRoot of(Schema schema, List<FieldVector> vectors, int rows) {
    return new VectorSchemaRoot(schema, vectors, rows);
  }

  /** The size of the values of a batch. */
  public static long sizeBytes(VectorSchemaRoot batch) {
    return sizeBytes(batch.getFieldVectors());
  }

  /** The size of the values of finished vectors. */
  static long sizeBytes(List<FieldVector> vectors) {
    long bytes = 0;
    for (FieldVector vector : vectors) {
      bytes += Integer.toUnsignedLong(vector.getBufferSize());
    }
    return bytes;
  }

  static List<DataType> types(List<OutputColumn> columns) {
    return columns.stream().map(OutputColumn::type).toList();
  }

  /**
   * The rows of a scan's batch: fewer than usual where the heap is short of room for its numbers.
   */
  public static int affordableRows() {
    return (int) (Heap.batchBytes(16L * Threshold.SCAN_BATCH_ROWS.size()) / 16);
  }

  /** A batch without columns. */
  public static VectorSchemaRoot bare(int rows) {
    return new VectorSchemaRoot(List.of(), List.of(), rows);
  }

  /** Empty vectors for columns. */
  public static List<FieldVector> vectors(List<OutputColumn> columns, BufferAllocator allocator) {
    List<FieldVector> vectors = new ArrayList<>();
    boolean done = false;
    try {
      for (Field field : schema(columns).getFields()) {
        vectors.add(field.createVector(allocator));
      }
      done = true;
      return vectors;
    } finally {
      if (!done) {
        Vectors.close(vectors);
      }
    }
  }

  /** The columns of expressions over a batch. Equal expressions are computed once. */
  static List<BatchColumn> evaluate(
      List<TypedExpression> expressions, ColumnBatch batch, BatchMemory memory) {
    return evaluate(expressions, new TypedExpression.Batch(batch, memory));
  }

  static List<BatchColumn> evaluate(
      List<TypedExpression> expressions, TypedExpression.Batch values) {
    List<BatchColumn> columns = new ArrayList<>(expressions.size());
    for (TypedExpression expression : expressions) {
      columns.add(expression.column(values));
    }
    return columns;
  }
}
