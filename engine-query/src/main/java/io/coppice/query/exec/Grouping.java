package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/** What a GROUP BY computes: its keys and aggregates, and the expressions they take, each once. */
final class Grouping {
  private final List<TypedExpression> keys;
  private final List<GroupRows.Aggregate> aggregates;

  /** The expressions to be evaluated for each batch. */
  private final List<TypedExpression> inputs = new ArrayList<>();

  private final int[] keyPlaces;
  private final int keyInputCount;
  private final int[][] argumentPlaces;
  private final boolean byGroup;

  Grouping(List<TypedExpression> keys, List<GroupRows.Aggregate> aggregates) {
    this.keys = List.copyOf(keys);
    this.aggregates = List.copyOf(aggregates);
    this.keyPlaces = places(keys);
    this.keyInputCount = inputs.size();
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
      TypedExpression input = inputs.get(i);
      if (input.getClass() == expression.getClass() && input.text().equals(expression.text())) {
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

  /**
   * The inputs as partitions hold them. The keys keep their types, which their hashes depend on.
   */
  List<OutputColumn> heldColumns() {
    return IntStream.range(0, inputs.size())
        .mapToObj(i -> new OutputColumn("input", isKey(i) ? type(i) : HeldTypes.of(type(i))))
        .toList();
  }

  /** The inputs of a batch as the {@link #heldColumns}; valid until the memory is released. */
  List<BatchColumn> hold(ColumnBatch batch, BatchMemory memory) {
    return convert(Batches.evaluate(inputs, batch, memory), HeldTypes::narrow);
  }

  /** The inputs, from columns that were held. */
  List<BatchColumn> restore(List<BatchColumn> held) {
    return convert(held, HeldTypes::restore);
  }

  private List<BatchColumn> convert(
      List<BatchColumn> columns, BiFunction<BatchColumn, DataType, BatchColumn> conversion) {
    List<BatchColumn> converted = new ArrayList<>(columns);
    for (int i = 0; i < converted.size(); i++) {
      converted.set(i, isKey(i) ? columns.get(i) : conversion.apply(columns.get(i), type(i)));
    }
    return converted;
  }

  private DataType type(int input) {
    return inputs.get(input).type();
  }

  /** The keys are the first inputs. */
  private boolean isKey(int input) {
    return input < keyInputCount;
  }

  /** The keys among the vectors of the inputs. */
  <T> List<T> keys(List<T> vectors) {
    return pick(vectors, keyPlaces);
  }

  /** The arguments of an aggregate among the vectors of the inputs. */
  <T> List<T> arguments(int aggregate, List<T> vectors) {
    return pick(vectors, argumentPlaces[aggregate]);
  }

  static <T> List<T> pick(List<T> vectors, int[] places) {
    List<T> picked = new ArrayList<>(places.length);
    for (int place : places) {
      picked.add(vectors.get(place));
    }
    return picked;
  }
}
