package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.compile.ShortCircuit;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NotInlined;
import io.coppice.language.type.DataType;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Computes a call as a dictionary and codes, where that spares work. A repeatable function is then
 * computed once for each value instead of each row. The values are those of an argument's
 * dictionary, all integers within a column's bounds, or the {@link MonotonicSteps} of a time. A
 * CASE may have {@link ConstantBranches}. Immutable.
 */
final class DictionaryEvaluation {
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
          "toInt8",
          "toInt16",
          "toInt32",
          "toInt64",
          "toUInt8",
          "toUInt16",
          "toUInt32",
          "toUInt64",
          "toFloat32",
          "toFloat64",
          "toNullable",
          "materialize");

  private final TypedExpression.FunctionResult call;

  /** The column that the call reads, if it reads just one. */
  private final TypedExpression.ColumnReference onlyColumn;

  private final boolean readsSeveral;

  /** Whether computing it costs more than looking its result up in a table. */
  private final boolean costly;

  private final boolean labels;
  private final boolean ofTimes;

  /** The only argument that is no constant, if that is a call whose result every row needs. */
  private final TypedExpression.FunctionResult inner;

  /** For a call whose other fields are set. */
  DictionaryEvaluation(TypedExpression.FunctionResult call) {
    String function = call.function();
    boolean several = false;
    boolean anyCostly = !CHEAP.contains(function) && !castsInteger(call);
    TypedExpression.ColumnReference only = null;
    for (TypedExpression argument : call.arguments()) {
      TypedExpression.ColumnReference read =
          argument instanceof TypedExpression.ColumnReference column ? column : null;
      if (argument instanceof TypedExpression.FunctionResult nested) {
        read = nested.byDictionary().onlyColumn;
        several |= nested.byDictionary().readsSeveral;
        anyCostly |= nested.byDictionary().costly;
      }
      several |= only != null && read != null && !only.name().equals(read.name());
      only = read != null ? read : only;
    }
    boolean plain =
        call.repeatable()
            && !ShortCircuit.guardsArguments(function)
            && !function.equals("indexHint");
    this.call = call;
    this.readsSeveral = several;
    this.onlyColumn = several ? null : only;
    this.costly = anyCostly;
    this.labels = ConstantBranches.applyTo(function, call.arguments(), call.type());
    this.ofTimes = plain && !CHEAP.contains(function) && MonotonicSteps.applyTo(call);
    this.inner =
        plain && call.variableArgument().orElse(null) instanceof TypedExpression.FunctionResult one
            ? one
            : null;
  }

  /** Standard SQL widens the integers of each sum and of most arithmetic by such a cast. */
  private static boolean castsInteger(TypedExpression.FunctionResult call) {
    return call.function().equals("CAST")
        && call.type().bare().isInteger()
        && call.arguments().get(0).type().bare().isInteger();
  }

  /** Whether any batch may give it codes. */
  boolean isPossible() {
    return onlyColumn != null || labels || ofTimes || inner != null;
  }

  /**
   * The call's result. It is null where nothing is gained, or where the rows have to show which of
   * them fails.
   *
   * @param results null if the batch has no columns with dictionaries, and nothing is kept
   */
  CodedValues of(TypedExpression.Batch batch, DictionaryResults results) {
    if (results == null) {
      return ofTimes ? new MonotonicSteps(call).of(times(batch)) : null;
    }
    CodedValues found = null;
    if (onlyColumn != null && call.repeatable()) {
      CodedValues column = batch.coded(onlyColumn);
      found =
          NotInlined.get(
              () ->
                  column != null
                      ? ofCodes(column, results.of(call), this::ofColumn)
                      : costly ? ofFewIntegers(batch, results.of(call)) : null);
    }
    if (found == null && labels) {
      found = ConstantBranches.of(call, call.kernel(), batch, results);
    }
    CodedValues argument = found == null && inner != null ? inner.coded(batch) : null;
    if (argument != null) {
      found = ofCodes(argument, results.of(this), call::applyToAll);
    }
    if (found == null && ofTimes) {
      found =
          results
              .stateOf(this, MonotonicSteps.class, () -> new MonotonicSteps(call))
              .of(times(batch));
    }
    return found;
  }

  private Values times(TypedExpression.Batch batch) {
    return call.variableArgument().orElseThrow().values(batch);
  }

  private CodedValues ofCodes(
      CodedValues values, DictionaryResults.Entry known, UnaryOperator<Values> function) {
    if (!known.pays(values)) {
      return null;
    }
    Values all =
        call.boundedCost()
            ? known.result(Values.class, () -> function.apply(own(values.dictionary())))
            : null;
    if (all != null) {
      return new CodedValues(all, values.codes());
    }
    // The value at fault often is the empty string, which every LowCardinality dictionary has.
    return ofUsedValues(values, function);
  }

  private static CodedValues ofUsedValues(CodedValues values, UnaryOperator<Values> function) {
    CodedValues used = values.withoutUnusedValues();
    try {
      return new CodedValues(function.apply(used.dictionary()), used.codes());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return null;
    }
  }

  /** Other threads may read a dictionary, and functions keep what they derive in their argument. */
  private static Values own(Values dictionary) {
    return dictionary.withNulls(dictionary.nulls());
  }

  /** The function of a flat column, if that has integers within narrow bounds. */
  private CodedValues ofFewIntegers(TypedExpression.Batch batch, DictionaryResults.Entry known) {
    DataType bare = onlyColumn.type().bare();
    if (bare.widthBytes() == 0
        || Types.bytes(bare)
        || !(onlyColumn.values(batch) instanceof Values.Longs numbers)
        || numbers.constant()) {
      return null;
    }
    CodedValues range = known.asRange(numbers);
    if (range != null && !call.boundedCost()) {
      return ofUsedValues(range, this::ofColumn);
    }
    Values all =
        range == null ? null : known.result(Values.class, () -> ofColumn(own(range.dictionary())));
    return all == null ? null : new CodedValues(all, range.codes());
  }

  private Values ofColumn(Values column) {
    int size = column.size();
    return call.values(new TypedExpression.Batch(Map.of(onlyColumn.name(), column), size))
        .full(size);
  }
}
