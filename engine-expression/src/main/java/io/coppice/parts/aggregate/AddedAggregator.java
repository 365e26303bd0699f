package io.coppice.parts.aggregate;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.StateUse;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/** The states of an aggregate function that the program has registered. */
final class AddedAggregator extends Aggregator {
  private final List<DataType> types;
  private final AddedFunctions.States states;

  private AddedAggregator(DataType type, List<DataType> types, AddedFunctions.States states) {
    super(type);
    this.types = types;
    this.states = states;
  }

  static AggregateFunctions.Resolved resolve(
      AddedFunctions.Aggregate function, List<?> parameters, List<DataType> types, StateUse use) {
    String name = function.declaration().name();
    if (use != StateUse.NONE) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "the states of the Java function %s cannot be stored or merged; call it without -State and -Merge, and store its result",
          name);
    }
    if (!parameters.isEmpty()) {
      throw EngineException.of(
          ErrorCode.AGGREGATE_FUNCTION_DOESNT_ALLOW_PARAMETERS,
          "the Java function %s takes no parameters",
          name);
    }
    Supplier<AddedFunctions.States> states = function.maker().of(types);
    // The prefix keeps the rules for names that begin with count or uniq from applying.
    return new AggregateFunctions.Resolved(
        "java:" + name,
        function.type(),
        allocator -> new AddedAggregator(function.type(), types, states.get()));
  }

  @Override
  public long heapBytes() {
    return states.heapBytes();
  }

  @Override
  void grow(int groups) {
    states.grow(groups);
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    Values[] values = new Values[arguments.size()];
    Arrays.setAll(values, i -> arguments.get(i).values(types.get(i)));
    states.add(values, groups, rows);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    states.merge(((AddedAggregator) other).states, groups);
  }

  @Override
  Values results(int groups) {
    return states.results(groups);
  }
}
