package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.language.type.DataType;
import java.util.Map;
import java.util.Set;

/**
 * Computes a repeatable function of one column once for each value instead of each row. The values
 * are those of the column's dictionary, or all integers within its bounds. The result keeps the
 * codes. It is null where nothing is gained, or where the rows have to show which of them fails.
 */
record DictionaryEvaluation(
    TypedExpression function, TypedExpression.ColumnReference column, DictionaryResults results) {
  /** Functions that take no longer for a row than a look-up does. */
  private static final Set<String> CHEAP =
      Set.of(
          "plus",
          "minus",
          "multiply",
          "negate",
          "equals",
          "notEquals",
          "less",
          "lessOrEquals",
          "greater",
          "greaterOrEquals",
          "and",
          "or",
          "not",
          "bitAnd",
          "bitOr",
          "bitXor",
          "toInt64",
          "toUInt64",
          "toFloat64",
          "toNullable",
          "materialize");

  static boolean isCheap(String function) {
    return CHEAP.contains(function);
  }

  /** The function of a column that has a dictionary. */
  CodedValues of(CodedValues values) {
    DictionaryResults.Entry known = results.of(function);
    if (!known.pays(values)) {
      return null;
    }
    Values all = known.result(Values.class, () -> compute(values.dictionary()));
    if (all != null) {
      return new CodedValues(all, values.codes());
    }
    // The value at fault often is the empty string, which every LowCardinality dictionary has.
    CodedValues used = values.withoutUnusedValues();
    try {
      return new CodedValues(compute(used.dictionary()), used.codes());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return null;
    }
  }

  /** The function of a flat column, if that has integers within narrow bounds. */
  CodedValues ofFewIntegers(TypedExpression.Batch batch) {
    DataType bare = column.type().bare();
    if (bare.widthBytes() == 0
        || Types.bytes(bare)
        || !(column.values(batch) instanceof Values.Longs numbers)
        || numbers.constant()) {
      return null;
    }
    DictionaryResults.Entry known = results.of(function);
    CodedValues range = known.asRange(numbers);
    Values all =
        range == null ? null : known.result(Values.class, () -> compute(range.dictionary()));
    return all == null ? null : new CodedValues(all, range.codes());
  }

  private Values compute(Values dictionary) {
    int size = dictionary.size();
    Values own = dictionary.withNulls(dictionary.nulls()); // other threads may read the dictionary
    return function.values(new TypedExpression.Batch(Map.of(column.name(), own), size)).full(size);
  }
}
