package io.coppice.query.exec;

import io.coppice.base.bytes.Memory;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt4Vector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Each batch of a chain once for each grouping set. Keys that are not in the set have their default
 * value, and the last column has the number of the set.
 */
public final class GroupingSetRows implements Rows {
  private final Rows from;
  private final List<OutputColumn> columns;
  private final List<TypedExpression> keys;
  private final Iterable<Map.Entry<Integer, List<Integer>>> sets;
  private final Runnable check;
  private final BufferAllocator allocator;
  private final Schema schema;
  private final int keptCount;

  /** The default values of the present batch, by the number of the column. */
  private final Map<Integer, FieldVector> made = new HashMap<>();

  private Iterator<Map.Entry<Integer, List<Integer>>> left = Collections.emptyIterator();
  private Evaluation evaluation;
  private UInt4Vector numbers;
  private VectorSchemaRoot batch;

  /**
   * @param columns some of the chain's, one for each key, and a UInt32
   * @param sets the places of the keys of each set, by the number of the set
   * @param check throws once no more rows are wanted
   */
  public GroupingSetRows(
      Rows from,
      List<OutputColumn> columns,
      List<TypedExpression> keys,
      Map<Integer, List<Integer>> sets,
      Runnable check,
      BufferAllocator allocator) {
    this.from = from;
    this.columns = columns;
    this.keys = keys;
    this.sets = sets.entrySet();
    this.check = check;
    this.allocator = allocator;
    this.schema = Batches.schema(columns);
    this.keptCount = columns.size() - keys.size() - 1;
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
    check.run();
    while (!left.hasNext()) {
      release();
      if (!from.next()) {
        return false;
      }
      evaluation = new Evaluation(from.batch(), allocator);
      numbers = (UInt4Vector) schema.getFields().get(columns.size() - 1).createVector(allocator);
      left = sets.iterator();
    }
    Map.Entry<Integer, List<Integer>> set = left.next();
    VectorSchemaRoot input = from.batch();
    int rows = input.getRowCount();
    List<FieldVector> vectors = new ArrayList<>();
    columns.subList(0, keptCount).forEach(column -> vectors.add(input.getVector(column.name())));
    for (int key = 0; key < keys.size(); key++) {
      vectors.add(
          set.getValue().contains(key)
              ? evaluation.of(keys.get(key))
              : defaults(keptCount + key, rows));
    }
    Vectors.reserve(numbers, rows);
    long address = Vectors.data(numbers);
    int number = set.getKey();
    for (int row = 0; row < rows; row++) {
      Memory.putInt(address + row * 4L, number);
    }
    Vectors.finish(numbers, rows);
    vectors.add(numbers);
    batch = Batches.of(schema, vectors, rows);
    return true;
  }

  private FieldVector defaults(int column, int rows) {
    FieldVector vector = made.get(column);
    if (vector == null) {
      vector = schema.getFields().get(column).createVector(allocator);
      made.put(column, vector);
      Defaults.of(columns.get(column).type()).appendMissing(vector, 0, rows);
      Vectors.finish(vector, rows);
    }
    return vector;
  }

  private void release() {
    Vectors.close(List.copyOf(made.values()));
    made.clear();
    if (evaluation != null) {
      evaluation.close();
      evaluation = null;
    }
    if (numbers != null) {
      numbers.close();
      numbers = null;
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public boolean resumes() {
    return from.resumes();
  }

  @Override
  public void close() throws IOException {
    release();
    from.close();
  }
}
