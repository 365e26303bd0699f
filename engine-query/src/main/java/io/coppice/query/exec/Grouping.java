package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.cost.RowCosts;
import java.util.ArrayList;
import java.util.List;

/** What a GROUP BY computes: its keys and aggregates, and the expressions they take, each once. */
final class Grouping {
  private final List<TypedExpression> keys;
  private final List<GroupRows.Aggregate> aggregates;

  /** The expressions to be evaluated for each batch. */
  private final List<TypedExpression> inputs = new ArrayList<>();

  private final int[] keyPlaces;

  private final int[][] argumentPlaces;
  private final boolean byGroup;

  Grouping(List<TypedExpression> keys, List<GroupRows.Aggregate> aggregates) {
    this.keys = List.copyOf(keys);
    this.aggregates = List.copyOf(aggregates);
    this.keyPlaces = places(keys);

    this.argumentPlaces = aggregates.stream().map(a -> places(a.arguments())).toArray(int[][]::new);
    this.byGroup =
        keyed()
            && aggregates.size() > 1
            && aggregates.stream().flatMap(a -> a.arguments().stream()).allMatch(Grouping::isLight);
  }

  /** Whether an expression has no use for the order of rows, and reads only cheap columns. */
  private static boolean isLight(TypedExpression expression) {
    if (expression instanceof TypedExpression.FunctionResult call) {
      return call.repeatable() && call.arguments().stream().allMatch(Grouping::isLight);
    }
    return expression.constantValue().isPresent()
        || expression.type().bare().widthBytes() > 0
        || expression.declaredType().storage().isLowCardinality();
  }

  /** Whether the arguments may be computed for rows in a {@link GroupOrder}. */
  boolean takesRowsByGroup() {
    return byGroup;
  }

  private int[] places(List<TypedExpression> expressions) {
    return expressions.stream().mapToInt(this::place).toArray();
  }

  private int place(TypedExpression expression) {
    for (int i = 0; i < inputs.size(); i++) {
      if (inputs.get(i).equals(expression)) {
        return i;
      }
    }
    inputs.add(expression);
    return inputs.size() - 1;
  }

  /** Whether any thread may compute the inputs, of batches in any order. */
  boolean isRepeatable() {
    return RunStages.allRepeatable(inputs);
  }

  /** Whether the values of some input can have any size. */
  boolean hasLongInputs() {
    return inputs.stream()
        .anyMatch(
            input -> input.constantValue().isEmpty() && input.type().bare().widthBytes() == 0);
  }

  /** Whether each key is held as an integer. */
  boolean hasNarrowKeys() {
    return keys.stream().map(TypedExpression::type).allMatch(TypePredicates::heldAsLongs);
  }

  /** About what computing and aggregating the inputs of a row costs. */
  long rowNanos() {
    return RowCosts.of(inputs) + RowCosts.ofReading(inputs);
  }

  boolean keyed() {
    return !keys.isEmpty();
  }

  List<DataType> keyTypes() {
    return keys.stream().map(TypedExpression::type).toList();
  }

  List<TypedExpression> keys() {
    return keys;
  }

  List<GroupRows.Aggregate> aggregates() {
    return aggregates;
  }

  /** The keys and the arguments of the aggregates, each once. */
  List<OutputColumn> inputColumns() {
    return inputs.stream().map(input -> new OutputColumn("input", input.type())).toList();
  }

  /** The {@link #inputColumns} of a batch; valid until the memory is released. */
  List<BatchColumn> inputs(ColumnBatch batch, BatchMemory memory) {
    return Batches.evaluate(inputs, batch, memory);
  }

  /** The places of the keys among the inputs. */
  int[] keyPlaces() {
    return keyPlaces.clone();
  }

  /** The keys among the inputs. */
  <T> List<T> keys(List<T> columns) {
    return pick(columns, keyPlaces);
  }

  /** The arguments of an aggregate among the inputs. */
  <T> List<T> arguments(int aggregate, List<T> columns) {
    return pick(columns, argumentPlaces[aggregate]);
  }

  static <T> List<T> pick(List<T> columns, int[] places) {
    List<T> picked = new ArrayList<>(places.length);
    for (int place : places) {
      picked.add(columns.get(place));
    }
    return picked;
  }
}
