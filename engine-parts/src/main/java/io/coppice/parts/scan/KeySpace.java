package io.coppice.parts.scan;

import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.predicate.FilterCompiler;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Expressions whose values a part tells in rows: a primary index, the bounds of minmax files or
 * indexes, a partition's value.
 *
 * @param expressions as the table has them; a filter is searched for their structure
 * @param types of the expressions
 * @param operators of the types
 * @param descending per expression, whether rows go down
 * @param ends what the ends of an interval are to the values in it
 */
record KeySpace(
    List<Expression> expressions,
    List<DataType> types,
    List<TypeOperators> operators,
    List<Boolean> descending,
    Ends ends) {
  private static final String PREFIX = "\0key";

  /** What the ends of an interval are to the values in it. */
  enum Ends {
    /** Both ends are the one value there is. */
    VALUE,
    /** Neighbours in the order of rows, where NaN is greatest and -0 equals 0. */
    NEIGHBOURS,
    /** The least and the greatest of the values without NaN, of which there may be some. */
    EXTREMES
  }

  KeySpace {
    expressions = List.copyOf(expressions);
    types = List.copyOf(types);
    descending = List.copyOf(descending);
  }

  /** Expressions without an order of rows, or in ascending order. */
  static KeySpace of(List<Expression> expressions, List<DataType> types, Ends ends) {
    return new KeySpace(
        expressions,
        types,
        types.stream().map(TypeOperators::of).toList(),
        expressions.stream().map(e -> Boolean.FALSE).toList(),
        ends);
  }

  /** The same in an order of rows that goes down in some expressions. */
  KeySpace descending(List<Boolean> down) {
    return new KeySpace(expressions, types, operators, down, ends);
  }

  int size() {
    return types.size();
  }

  /** Name that stands for expression {@code index} where a filter is rewritten over this space. */
  static String name(int index) {
    return PREFIX + index;
  }

  /** The expression that a {@link #name} stands for. */
  static int index(String name) {
    return Integer.parseInt(name.substring(PREFIX.length()));
  }

  /** An empty vector for each expression. The caller closes them. */
  List<FieldVector> newVectors(BufferAllocator allocator) {
    List<FieldVector> vectors = new ArrayList<>();
    for (int i = 0; i < size(); i++) {
      vectors.add(ArrowMapping.field(name(i), types.get(i)).createVector(allocator));
    }
    return vectors;
  }

  /** A compiler of expressions over the names of this space alone. */
  FilterCompiler compiler() {
    Map<String, DataType> schema = new HashMap<>();
    for (int i = 0; i < size(); i++) {
      schema.put(name(i), types.get(i).withoutLowCardinality());
    }
    return new FilterCompiler(ExpressionCompiler.of(schema).forKeys());
  }
}
