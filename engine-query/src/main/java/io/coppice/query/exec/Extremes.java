package io.coppice.query.exec;

import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.Vectors;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The least and the greatest value of each column of a result, for the setting {@code extremes}.
 * NULL and NaN count only in a column that has nothing else, and each element of a tuple has its
 * own extremes. Confined to one thread; the owner closes it.
 */
public final class Extremes implements AutoCloseable {
  private final List<OutputColumn> columns;
  private final BufferAllocator allocator;

  /** Null before the first row. */
  private VectorSchemaRoot found;

  public Extremes(List<OutputColumn> columns, BufferAllocator allocator) {
    this.columns = columns;
    this.allocator = allocator;
  }

  /** Takes account of a batch, which is borrowed. */
  public void add(VectorSchemaRoot batch) {
    if (batch.getRowCount() == 0) {
      return;
    }
    VectorSchemaRoot next = VectorSchemaRoot.create(Batches.schema(columns), allocator);
    try {
      for (int i = 0; i < columns.size(); i++) {
        List<FieldVector> from =
            found == null
                ? List.of(batch.getVector(i))
                : List.of(found.getVector(i), batch.getVector(i));
        choose(columns.get(i).type(), from, next.getVector(i));
        Vectors.finish(next.getVector(i), 2);
      }
      next.setRowCount(2);
    } catch (RuntimeException | Error e) {
      next.close();
      throw e;
    }
    close();
    found = next;
  }

  private static void choose(DataType type, List<FieldVector> from, FieldVector to) {
    if (type.storage() instanceof DataType.TupleType tuple) {
      Vectors.reserve(to, 2);
      for (int i = 0; i < tuple.elements().size(); i++) {
        int element = i;
        choose(
            tuple.children().get(i),
            from.stream().map(one -> one.getChildrenFromFields().get(element)).toList(),
            to.getChildrenFromFields().get(i));
      }
      return;
    }
    TypeOperators order = TypeOperators.of(type);
    for (int place = 0; place < 2; place++) {
      int worse = place == 0 ? 1 : -1;
      FieldVector best = from.get(0);
      int bestRow = 0;
      for (FieldVector vector : from) {
        for (int row = 0; row < vector.getValueCount(); row++) {
          if (Integer.signum(order.compare(best, bestRow, vector, row, worse, worse)) == worse) {
            best = vector;
            bestRow = row;
          }
        }
      }
      Gather.appendRange(best, bestRow, 1, to, place);
    }
  }

  /** The row of the least values and that of the greatest; empty if the result had no row. */
  public Optional<VectorSchemaRoot> rows() {
    return Optional.ofNullable(found);
  }

  @Override
  public void close() {
    if (found != null) {
      found.close();
      found = null;
    }
  }
}
