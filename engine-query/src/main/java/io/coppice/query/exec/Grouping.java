package io.coppice.query.exec;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.apache.arrow.vector.FieldVector;

/** What a GROUP BY computes: its keys and aggregates, and the expressions they take, each once. */
final class Grouping {
  private final List<TypedExpression> keys;
  private final List<GroupRows.Aggregate> aggregates;
  private final List<TypedExpression> inputs = new ArrayList<>();
  private final int[] keyPlaces;
  private final int[][] argumentPlaces;

  Grouping(List<TypedExpression> keys, List<GroupRows.Aggregate> aggregates) {
    this.keys = List.copyOf(keys);
    this.aggregates = List.copyOf(aggregates);
    this.keyPlaces = places(keys);
    this.argumentPlaces = aggregates.stream().map(a -> places(a.arguments())).toArray(int[][]::new);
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

  boolean keyed() {
    return !keys.isEmpty();
  }

  List<DataType> keyTypes() {
    return keys.stream().map(TypedExpression::type).toList();
  }

  /** The LowCardinality columns that the inputs read. */
  Map<String, DataType> dictionaryColumns() {
    Map<String, DataType> columns = new HashMap<>();
    inputs.forEach(input -> addDictionaryColumns(input, columns));
    return columns;
  }

  static void addDictionaryColumns(TypedExpression expression, Map<String, DataType> to) {
    if (expression instanceof TypedExpression.FunctionResult call) {
      call.arguments().forEach(argument -> addDictionaryColumns(argument, to));
    } else if (expression instanceof TypedExpression.ColumnReference column
        && column.declaredType().storage().isLowCardinality()) {
      to.put(column.name(), column.declaredType());
    }
  }

  List<TypedExpression> keys() {
    return keys;
  }

  /** The vectors of the inputs. A key that is not wanted is null, unless it is an argument too. */
  List<FieldVector> evaluate(Evaluation evaluation, IntPredicate wantedKey) {
    FieldVector[] vectors = new FieldVector[inputs.size()];
    for (int key = 0; key < keyPlaces.length; key++) {
      if (wantedKey.test(key)) {
        vectors[keyPlaces[key]] = evaluation.of(keys.get(key));
      }
    }
    for (int[] places : argumentPlaces) {
      for (int place : places) {
        vectors[place] = evaluation.of(inputs.get(place));
      }
    }
    return Arrays.asList(vectors);
  }

  List<GroupRows.Aggregate> aggregates() {
    return aggregates;
  }

  /** The expressions to be evaluated for each batch. */
  List<TypedExpression> inputs() {
    return inputs;
  }

  /** The keys among the vectors of the inputs. */
  List<FieldVector> keys(List<FieldVector> vectors) {
    return pick(vectors, keyPlaces);
  }

  /** The arguments of an aggregate among the vectors of the inputs. */
  List<FieldVector> arguments(int aggregate, List<FieldVector> vectors) {
    return pick(vectors, argumentPlaces[aggregate]);
  }

  static List<FieldVector> pick(List<FieldVector> vectors, int[] places) {
    List<FieldVector> picked = new ArrayList<>(places.length);
    for (int place : places) {
      picked.add(vectors.get(place));
    }
    return picked;
  }
}
