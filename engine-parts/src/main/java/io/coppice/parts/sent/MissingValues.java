package io.coppice.parts.sent;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Gives the rows of one batch that lack a value that of their column's DEFAULT. Used once. */
public final class MissingValues {
  private final TableDefinition table;
  private final Surroundings surroundings;
  private final Map<String, BitSet> missing;
  private final Predicate<ColumnDefinition> expected;

  /** The computed columns that the input lacks. All defaults see one value of a random column. */
  private final Map<String, FieldVector> absent = new HashMap<>();

  private final int rows;
  private final BufferAllocator allocator;

  /**
   * @param missing by column, the rows that have only the default of its type; they are cleared
   * @param expected whether a format reads a column, which decides the default of a Date32
   */
  public MissingValues(
      TableDefinition table,
      Surroundings surroundings,
      Map<String, BitSet> missing,
      Predicate<ColumnDefinition> expected,
      int rows,
      BufferAllocator allocator) {
    this.table = table;
    this.surroundings = surroundings;
    this.missing = missing;
    this.expected = expected;
    this.rows = rows;
    this.allocator = allocator;
  }

  /** Replaces the vectors that lack values, and closes those. The caller owns all in the map. */
  public void fill(Map<String, FieldVector> given) {
    List<FieldVector> made = new ArrayList<>();
    try {
      missing.forEach(
          (name, lacking) -> {
            if (!lacking.isEmpty() && given.containsKey(name)) {
              input(name, given, made, new TreeSet<>());
            }
          });
    } finally {
      Vectors.close(made);
    }
  }

  private FieldVector input(
      String name, Map<String, FieldVector> given, List<FieldVector> made, Set<String> computing) {
    ColumnDefinition column = table.column(name).orElseThrow();
    if (absent.containsKey(name)) {
      return absent.get(name);
    }
    FieldVector vector = given.get(name);
    BitSet lacking = missing.getOrDefault(name, new BitSet());
    if (vector != null && (lacking.isEmpty() || column.expression().isEmpty())) {
      return vector;
    }
    if (column.expression().isEmpty()) {
      FieldVector plain = ArrowMapping.field(name, column.type()).createVector(allocator);
      made.add(plain);
      if (expected.test(column)) {
        Defaults.of(column.type()).appendMissing(plain, 0, rows);
      } else {
        Defaults.of(column.type()).appendAbsent(plain, 0, rows);
      }
      Vectors.finish(plain, rows);
      return plain;
    }
    FieldVector computed = compute(column, given, made, computing);
    if (vector == null) {
      if (missing.containsKey(name)) {
        // The batch keeps these values, because a second computation may give others.
        made.remove(computed);
        given.put(name, computed);
        lacking.clear();
      } else if (isRandom(column.expression().get()) && isComputedAgain(name, given)) {
        throw EngineException.of(
            ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
            "the default of %s needs column %s, which the input lacks and whose own default is random. The stored value of that column could differ from the one that was used; give both columns or neither",
            String.join(", ", computing),
            name);
      } else {
        absent.put(name, computed);
      }
      return computed;
    }
    FieldVector merged = vector.getField().createVector(allocator);
    made.add(given.put(name, merged));
    merge(vector, computed, lacking, merged);
    lacking.clear();
    return merged;
  }

  /** Whether a stored column that the batch lacks is a column, or needs it. */
  private boolean isComputedAgain(String name, Map<String, FieldVector> given) {
    Predicate<ColumnDefinition> lacking = column -> !given.containsKey(column.name());
    Set<String> later =
        table.storedColumns().stream()
            .filter(lacking)
            .map(ColumnDefinition::name)
            .collect(Collectors.toSet());
    return TableDependencies.of(table).closure(later, lacking).contains(name);
  }

  private static boolean isRandom(Expression value) {
    return (value instanceof Expression.FunctionCall call
            && Functions.has(call.name(), Trait.RANDOM))
        || value.children().stream().anyMatch(MissingValues::isRandom);
  }

  private void merge(FieldVector given, FieldVector computed, BitSet lacking, FieldVector to) {
    int row = 0;
    while (row < rows) {
      boolean lacks = lacking.get(row);
      int end = lacks ? lacking.nextClearBit(row) : lacking.nextSetBit(row);
      end = end < 0 ? rows : Math.min(end, rows);
      Gather.appendRange(lacks ? computed : given, row, end - row, to, row);
      row = end;
    }
    Vectors.finish(to, rows);
  }

  /** The values of a column's expression for all rows. */
  private FieldVector compute(
      ColumnDefinition column,
      Map<String, FieldVector> given,
      List<FieldVector> made,
      Set<String> computing) {
    if (!computing.add(column.name())) {
      throw EngineException.of(
          ErrorCode.CYCLIC_ALIASES,
          "the default of column %s of table %s needs the column itself; break the cycle",
          column.name(),
          table.name());
    }
    Map<String, DataType> types = new HashMap<>();
    for (ColumnDefinition other : table.columns()) {
      types.put(other.name(), other.type());
    }
    ColumnExpression compiled =
        ColumnExpression.of(
            column.name(),
            column.defaultKind().name(),
            column.type(),
            column.expression().orElseThrow(),
            ExpressionCompiler.of(types).in(surroundings));
    List<FieldVector> inputs = new ArrayList<>();
    for (String name : compiled.columns()) {
      inputs.add(input(name, given, made, computing));
    }
    FieldVector computed;
    try {
      computed =
          compiled.evaluate(
              new VectorSchemaRoot(
                  inputs.stream().map(FieldVector::getField).toList(), inputs, rows),
              ArrowMapping.field(column.name(), column.type()),
              allocator);
    } catch (EngineException e) {
      throw e.within("the default of column " + column.name());
    }
    made.add(computed);
    computing.remove(column.name());
    return computed;
  }
}
