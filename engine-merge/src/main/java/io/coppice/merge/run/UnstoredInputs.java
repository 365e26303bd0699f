package io.coppice.merge.run;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * The ALIAS and EPHEMERAL columns that some expressions read. They get the values that a scan
 * computes for them. Confined to one thread.
 */
final class UnstoredInputs {
  private final TableDefinition table;
  private final TableDependencies dependencies;
  private final Surroundings surroundings;
  private final BufferAllocator allocator;
  private final Map<String, DataType> schema = new LinkedHashMap<>();
  private boolean dependOnRows;
  private boolean lookUp;
  private boolean readExpiring;

  /** Each comes after those that it reads. */
  private final List<Input> inputs = new ArrayList<>();

  private record Input(ColumnDefinition column, Optional<ColumnExpression> expression) {}

  /**
   * @param columns of blocks, with the {@link TableDependencies#storedInputs} of the expressions
   */
  UnstoredInputs(
      TableDefinition table,
      List<ColumnDefinition> columns,
      List<Expression> expressions,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.table = table;
    this.dependencies = TableDependencies.of(table);
    this.surroundings = surroundings;
    this.allocator = allocator;
    columns.forEach(column -> schema.put(column.name(), column.type()));
    expressions.forEach(this::addInputs);
  }

  /** Whether the expressions can have a value for some rows and fail for others. */
  boolean dependOnRows() {
    return dependOnRows;
  }

  /** Whether the expressions read a dictionary or a table, directly or through these. */
  boolean lookUp() {
    return lookUp;
  }

  /** Whether the expressions read a stored column that has a TTL, directly or through these. */
  boolean readExpiring() {
    return readExpiring;
  }

  private void addInputs(Expression expression) {
    Collection<String> stored = dependencies.storedInputs(expression);
    dependOnRows |=
        !stored.isEmpty()
            || Effects.variesByEvaluation(expression)
            || Effects.hasSideEffect(expression);
    readExpiring |= table.ttl().stream().anyMatch(rule -> stored.contains(rule.column()));
    lookUp |= Effects.looksUp(expression);
    for (String name : dependencies.named(expression)) {
      table
          .column(name)
          .filter(column -> !column.stored() && !schema.containsKey(name))
          .ifPresent(this::add);
    }
  }

  private void add(ColumnDefinition column) {
    column.expression().ifPresent(this::addInputs);
    inputs.add(new Input(column, compiled(column)));
    schema.put(column.name(), column.type());
  }

  /** Over the columns of blocks and these. */
  ExpressionCompiler compiler() {
    return ExpressionCompiler.of(schema).in(surroundings);
  }

  /** The expression of a column, if it has one. */
  Optional<ColumnExpression> compiled(ColumnDefinition column) {
    return column
        .expression()
        .map(
            value ->
                ColumnExpression.of(
                    column.name(), column.defaultKind().name(), column.type(), value, compiler()));
  }

  /** Gives a reader the rows with these columns added. It borrows them. */
  <T> T read(VectorSchemaRoot rows, Function<VectorSchemaRoot, T> reader) {
    List<FieldVector> all = new ArrayList<>(rows.getFieldVectors());
    int borrowed = all.size();
    try {
      VectorSchemaRoot known = rows;
      for (Input input : inputs) {
        Field field = ArrowMapping.field(input.column().name(), input.column().type());
        if (input.expression().isPresent()) {
          all.add(input.expression().get().evaluate(known, field, allocator));
        } else {
          all.add(field.createVector(allocator));
          fill(all.get(all.size() - 1), input.column(), rows);
        }
        known = view(all, rows.getRowCount());
      }
      return reader.apply(known);
    } finally {
      Vectors.close(all.subList(borrowed, all.size()));
    }
  }

  private void fill(FieldVector values, ColumnDefinition column, VectorSchemaRoot rows) {
    int count = rows.getRowCount();
    Optional<String> sibling = dependencies.storedSibling(column);
    if (sibling.isPresent()) {
      DataType element = ((ArrayType) column.type()).element();
      Vectors.fillArrays(values, element, (ListVector) rows.getVector(sibling.get()), count);
    } else {
      Defaults.of(column.type()).appendAbsent(values, 0, count);
      Vectors.finish(values, count);
    }
  }

  /** Borrows the vectors. */
  static VectorSchemaRoot view(List<FieldVector> vectors, int rows) {
    return new VectorSchemaRoot(
        vectors.stream().map(FieldVector::getField).toList(), List.copyOf(vectors), rows);
  }
}
