package io.coppice.parts.projection;

import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.aggregate.Groups;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The rows of a projection for a block of its table, not sorted yet. The owner closes it. */
public final class ProjectedBlock implements AutoCloseable {
  private final VectorSchemaRoot source;
  private final BufferAllocator allocator;
  private final List<FieldVector> columns = new ArrayList<>();
  private final List<FieldVector> owned = new ArrayList<>();
  private int rows;

  private ProjectedBlock(List<FieldVector> block, int rows, BufferAllocator allocator) {
    this.source =
        new VectorSchemaRoot(block.stream().map(FieldVector::getField).toList(), block, rows);
    this.allocator = allocator;
    this.rows = rows;
  }

  /**
   * Computes them.
   *
   * @param block the projection's inputs by their names, at least one row; borrowed until this is
   *     closed
   */
  public static ProjectedBlock of(
      Projection projection, List<FieldVector> block, int rows, BufferAllocator allocator) {
    ProjectedBlock made = new ProjectedBlock(block, rows, allocator);
    try {
      if (projection.aggregating()) {
        made.aggregate(projection);
      } else {
        projection.values().forEach(value -> made.columns.add(made.evaluate(value.compiled())));
      }
      return made;
    } catch (Throwable e) {
      made.close();
      throw e;
    }
  }

  /** In the order of the projection's columns. Those that are keys have their names. */
  public List<FieldVector> columns() {
    return columns;
  }

  public int rows() {
    return rows;
  }

  private FieldVector own(FieldVector vector) {
    owned.add(vector);
    return vector;
  }

  private FieldVector evaluate(TypedExpression expression) {
    return expression instanceof TypedExpression.ColumnReference column
        ? source.getVector(column.name())
        : own(
            ColumnExpression.labelled(expression.text(), expression)
                .evaluate(source, ArrowMapping.field("value", expression.type()), allocator));
  }

  private void aggregate(Projection projection) {
    int[] groups = projection.values().isEmpty() ? Aggregator.oneGroup(rows) : group(projection);
    int count = columns.isEmpty() ? 1 : columns.get(0).getValueCount();
    for (Projection.State state : projection.states()) {
      List<FieldVector> arguments = state.arguments().stream().map(this::evaluate).toList();
      try (Aggregator states = state.function().create(allocator)) {
        states.add(arguments, groups, rows, count);
        columns.add(own(states.finish(state.column(), count, allocator)));
      }
    }
    rows = count;
  }

  /** Adds the columns of the keys, and gives the group of each row. */
  private int[] group(Projection projection) {
    List<TypedExpression> keys =
        projection.values().stream().map(Projection.Value::compiled).toList();
    try (Groups groups = new Groups(keys.stream().map(TypedExpression::type).toList(), allocator)) {
      int[] numbers = groups.of(keys.stream().map(this::evaluate).toList(), rows);
      for (FieldVector key : groups.keys()) {
        ColumnDefinition column = projection.table().columns().get(columns.size());
        FieldVector named =
            own(ArrowMapping.field(column.name(), column.type()).createVector(allocator));
        // Under a NULL lies what its first row had there; ClickHouse stores the default.
        int from = 0;
        for (int row = 0; column.type().nullable() && row < groups.count(); row++) {
          if (key.isNull(row)) {
            Gather.appendRange(key, from, row - from, named, from);
            Defaults.of(column.type()).append(named, row);
            from = row + 1;
          }
        }
        Gather.appendRange(key, from, groups.count() - from, named, from);
        Vectors.finish(named, groups.count());
        columns.add(named);
      }
      return numbers;
    }
  }

  @Override
  public void close() {
    Vectors.close(owned);
    owned.clear();
  }
}
