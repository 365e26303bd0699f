package io.coppice.query.plan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * An aggregate function in two steps: a state on each shard, and the merge of the states.
 *
 * @param state the call that a shard evaluates
 * @param merge the name of the function that takes the states
 * @param classic whether ClickHouse 18.16 has the same bytes for the state
 */
public record PartialAggregate(
    FunctionCall state, DataType stateType, String merge, boolean classic) {
  private static final Pattern SAME_IN_CLASSIC =
      Pattern.compile("(count|sum|avg|min|max|any|uniq|uniqExact)(If)?");

  /**
   * The two steps of a call; empty if Coppice has no state for it.
   *
   * @param types of its arguments
   */
  public static Optional<PartialAggregate> of(FunctionCall call, List<DataType> types) {
    List<Object> parameters =
        call.parameters().stream()
            .flatMap(one -> AggregateFunctions.parameter(one).stream())
            .toList();
    if (parameters.size() < call.parameters().size()) {
      return Optional.empty();
    }
    try {
      AggregateFunctions.Resolved whole =
          AggregateFunctions.withParameters(call.name(), parameters, types);
      String name = whole.name();
      String base = name.replaceFirst("(MergeState|State|Merge)$", "");
      String state = name.endsWith("State") ? name : name + "State";
      String merge = base + (name.endsWith("State") ? "MergeState" : "Merge");
      DataType stateType = AggregateFunctions.withParameters(state, parameters, types).type();
      if (!ArrowMapping.readable(stateType)
          || name.equals(base) && AggregateFunctions.lossy(stateType)
          || AggregateFunctions.mergesLossily(stateType)
          || name.matches("(var|stddev).*") && types.get(0).bare() == PlainType.FLOAT32
          || !AggregateFunctions.withParameters(merge, parameters, List.of(stateType))
              .type()
              .equals(whole.type())) {
        return Optional.empty();
      }
      return Optional.of(
          new PartialAggregate(
              new FunctionCall(state, call.parameters(), call.arguments(), false),
              stateType,
              merge,
              sameInClassic(name, types)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // if the call itself is wrong, planning it says so
    }
  }

  /** Whether a call is an average of 64-bit integers, whose sum can wrap in its state. */
  private static boolean averagesLongs(String function, List<DataType> types) {
    return function.matches("(?i)avg(If|OrNull|OrDefault)*")
        && Set.of(PlainType.INT64, PlainType.UINT64).contains(types.get(0).bare());
  }

  /** An average of 64-bit integers in a form whose state cannot wrap; empty for other calls. */
  static Optional<FunctionCall> withWideSum(FunctionCall call, ExpressionCompiler compiler) {
    if (!averagesLongs(call.name(), call.arguments().stream().map(compiler::typeOf).toList())) {
      return Optional.empty();
    }
    List<Expression> arguments = new ArrayList<>(call.arguments());
    arguments.set(0, FunctionCall.of("toInt128", arguments.get(0)));
    return Optional.of(new FunctionCall(call.name(), call.parameters(), arguments, false));
  }

  private static boolean sameInClassic(String name, List<DataType> types) {
    String plain = "U?Int(8|16|32|64)|Float(32|64)|Date|DateTime(\\(.*)?|String";
    return SAME_IN_CLASSIC.matcher(name).matches()
        && types.size() <= (name.endsWith("If") ? 2 : 1)
        && types.stream().allMatch(type -> type.text().matches(plain));
  }

  /** The call that merges the states of a column. */
  FunctionCall merging(Expression states) {
    return new FunctionCall(merge, state.parameters(), List.of(states), false);
  }
}
