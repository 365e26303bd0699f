package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.Values;
import io.coppice.parts.predicate.FilterCompiler;
import io.coppice.parts.predicate.FilterSimplifier;
import io.coppice.parts.predicate.PredicateBinder;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.TableDefinition;
import io.coppice.rowformat.columnar.ColumnarFile;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Tells from the statistics of a row group whether any of its rows may pass a condition. It asks
 * the {@link KeyCondition} of minmax indexes. Immutable.
 */
@Internal
public final class ExtremesFilter {
  /** The rows of the vectors that are asked about. */
  private static final int MIN = 0;

  private static final int MAX = 1;
  private static final int NULL = 2;

  /** So many columns are asked about their NULLs and their other values apart. */
  private static final int MAX_DIVIDED_COLUMNS = 4;

  private final List<String> named;
  private final List<String> columns;
  private final KeySpace space;
  private final KeyCondition condition;

  private ExtremesFilter(
      List<String> named, List<String> columns, KeySpace space, KeyCondition condition) {
    this.named = named;
    this.columns = columns;
    this.space = space;
    this.condition = condition;
  }

  /**
   * The filter of a condition; empty if statistics tell nothing about it.
   *
   * @param types of all columns that the condition may name
   * @param stored whether a column has the values of the file's column
   */
  public static Optional<ExtremesFilter> of(
      Expression filter,
      TableDefinition table,
      Map<String, DataType> types,
      java.util.function.Predicate<String> stored,
      Surroundings surroundings) {
    Optional<Expression> inUtc = new UtcConditions(table, types, surroundings).implied(filter);
    List<String> named =
        inUtc.stream()
            .flatMap(one -> FilterCompiler.names(one).stream())
            .filter(name -> types.containsKey(name) && stored.test(name))
            .toList();
    List<String> columns =
        named.stream().filter(name -> isOrdered(types.get(name).bare())).toList();
    if (columns.isEmpty()) {
      return Optional.empty();
    }
    KeySpace space =
        KeySpace.of(
            columns.stream().<Expression>map(Expression.Identifier::of).toList(),
            columns.stream().map(name -> types.get(name).withoutLowCardinality()).toList(),
            KeySpace.Ends.EXTREMES);
    PredicateBinder binder = new PredicateBinder(ExpressionCompiler.of(types).forKeys());
    KeyCondition condition =
        new KeyCondition(
            FilterSimplifier.simplify(binder.bind(inUtc.get()), binder), space, binder);
    return condition.unknown()
        ? Optional.empty()
        : Optional.of(new ExtremesFilter(named, columns, space, condition));
  }

  private static boolean isOrdered(DataType type) {
    return type.isInteger()
        || type.isFloat()
        || type.isDecimal()
        || type.isDateOrDate32()
        || type.isDateTime()
        || type.isDateTime64()
        || type == PlainType.STRING;
  }

  /** The stored columns of the condition. It assumes that their values fit their types. */
  public List<String> named() {
    return named;
  }

  /** The columns whose statistics it asks about. */
  public List<String> columns() {
    return columns;
  }

  /**
   * Whether a row may pass.
   *
   * @param statistics of each of the {@link #columns}, in its type
   */
  public boolean mayPass(
      List<Optional<ColumnarFile.Statistics>> statistics, BufferAllocator allocator) {
    List<FieldVector> vectors = new ArrayList<>();
    try {
      KeyBox box = new KeyBox(columns.size());
      List<Integer> divided = new ArrayList<>();
      for (int i = 0; i < columns.size(); i++) {
        DataType type = space.types().get(i);
        Optional<Values> extremes = statistics.get(i).flatMap(ColumnarFile.Statistics::extremes);
        Values ends =
            extremes.isPresent()
                ? extremes.get().pick(new int[] {MIN, MAX, MAX}, 3)
                : DefaultValues.of(type).full(3);
        FieldVector vector = ArrowMapping.field(columns.get(i), type).createVector(allocator);
        vectors.add(vector);
        boolean[] nulls = type.nullable() ? new boolean[] {false, false, true} : null;
        ResultVectors.write(ends.withNulls(nulls), type, vector, 3);
        if (statistics.get(i).isEmpty()
            || space.operators().get(i).compare(vector, MIN, vector, MAX) > 0) {
          continue;
        }
        boolean hasNull = statistics.get(i).get().mayHaveNull();
        if (hasNull && !type.nullable()) {
          continue; // a NULL is read as the default, which may lie anywhere
        }
        box.set(i, extremes.isPresent() ? MIN : NULL, true, hasNull ? NULL : MAX, true);
        if (hasNull && extremes.isPresent() && divided.size() < MAX_DIVIDED_COLUMNS) {
          divided.add(i);
        }
      }
      return mayPass(condition.over(vectors, 3), box, divided);
    } finally {
      Vectors.close(vectors);
    }
  }

  /** A range that ends at NULL has no upper bound, so the NULLs are asked about alone. */
  private static boolean mayPass(KeyCondition.Bound bound, KeyBox box, List<Integer> divided) {
    for (int nulls = 0; nulls < 1 << divided.size(); nulls++) {
      for (int i = 0; i < divided.size(); i++) {
        boolean isNull = (nulls >> i & 1) == 1;
        box.set(divided.get(i), isNull ? NULL : MIN, true, isNull ? NULL : MAX, true);
      }
      if (bound.ask(box).mayBeTrue()) {
        return true;
      }
    }
    return false;
  }
}
