package io.coppice.query.exec;

import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.aggregate.RewrittenStates;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Rows of a table whose states of sets are told as ClickHouse tells them once it has read them. */
public final class RewrittenRows implements Rows {
  private final Rows source;
  private final BufferAllocator allocator;
  private final List<FieldVector> made = new ArrayList<>();
  private VectorSchemaRoot batch;

  private RewrittenRows(Rows source, BufferAllocator allocator) {
    this.source = source;
    this.allocator = allocator;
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
  public boolean next() throws IOException {
    forget();
    if (!source.next()) {
      return false;
    }
    List<FieldVector> vectors = new ArrayList<>(source.batch().getFieldVectors());
    for (int i = 0; i < vectors.size(); i++) {
      if (RewrittenStates.differ(columns().get(i).type())) {
        AggregateType type = (AggregateType) columns().get(i).type();
        FieldVector states = RewrittenStates.of(vectors.get(i), type, allocator);
        made.add(states);
        vectors.set(i, states);
      }
    }
    batch =
        new VectorSchemaRoot(
            vectors.stream().map(FieldVector::getField).toList(),
            vectors,
            source.batch().getRowCount());
    return true;
  }

  private void forget() {
    made.forEach(FieldVector::close);
    made.clear();
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return source.rowsBeforeLimit();
  }

  @Override
  public void close() throws IOException {
    forget();
    source.close();
  }
}
