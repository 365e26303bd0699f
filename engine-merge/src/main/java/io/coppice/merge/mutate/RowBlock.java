package io.coppice.merge.mutate;

import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.write.NestedSizes;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Rows on their way through the steps of a mutation. The vectors that it begins with are borrowed,
 * those that steps make are its own. Confined to one thread; the owner closes it.
 */
final class RowBlock implements AutoCloseable {
  private final BufferAllocator allocator;
  private final Map<String, FieldVector> columns = new LinkedHashMap<>();
  private final Set<FieldVector> owned = Collections.newSetFromMap(new IdentityHashMap<>());
  private int rows;

  RowBlock(VectorSchemaRoot batch, BufferAllocator allocator) {
    this.allocator = allocator;
    this.rows = batch.getRowCount();
    batch.getFieldVectors().forEach(vector -> columns.put(vector.getName(), vector));
  }

  int rows() {
    return rows;
  }

  /** Columns by name, in that order; valid until this is closed or changed. */
  List<FieldVector> columns(Set<String> names) {
    return names.stream().map(columns::get).toList();
  }

  void apply(RowStep step) {
    if (rows == 0) {
      return;
    }
    if (step instanceof RowStep.Delete delete) {
      delete(delete);
    } else if (step instanceof RowStep.CheckSizes check) {
      NestedSizes.check(check.nested(), columns(check.columns()), rows);
    } else {
      assign((RowStep.Assign) step);
    }
  }

  /** The same as a batch, which is not to be closed. */
  VectorSchemaRoot view(Set<String> names) {
    List<FieldVector> vectors = columns(names);
    return new VectorSchemaRoot(
        vectors.stream().map(FieldVector::getField).toList(), vectors, rows);
  }

  private void delete(RowStep.Delete delete) {
    BitSet gone = delete.where().filter(view(delete.columns()));
    int count = gone.cardinality();
    if (count == 0) {
      return;
    }
    int[] kept = new int[rows - count];
    int next = 0;
    for (int row = gone.nextClearBit(0); row < rows; row = gone.nextClearBit(row + 1)) {
      kept[next++] = row;
    }
    for (String name : List.copyOf(columns.keySet())) {
      replace(name, Gather.take(columns.get(name), kept, kept.length, allocator));
    }
    rows = kept.length;
  }

  private void replace(String name, FieldVector vector) {
    FieldVector before = columns.put(name, vector);
    owned.add(vector);
    if (before != null && owned.remove(before)) {
      before.close();
    }
  }

  private void assign(RowStep.Assign assign) {
    VectorSchemaRoot view = view(assign.columns());
    if (assign.where().isPresent() && assign.where().get().filter(view).isEmpty()) {
      return;
    }
    List<FieldVector> made = new ArrayList<>();
    boolean done = false;
    try {
      for (RowStep.Value value : assign.values()) {
        made.add(
            value
                .expression()
                .evaluate(
                    view,
                    ArrowMapping.field(value.column().name(), value.column().type()),
                    allocator));
      }
      done = true;
    } finally {
      if (!done) {
        Vectors.close(made);
      }
    }
    made.forEach(vector -> replace(vector.getName(), vector));
  }

  @Override
  public void close() {
    Vectors.close(List.copyOf(owned));
    owned.clear();
    columns.clear();
  }
}
