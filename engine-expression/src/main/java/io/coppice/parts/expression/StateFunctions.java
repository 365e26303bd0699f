package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.aggregate.StateResults;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import io.coppice.parts.table.ArrowMapping;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;

/** Functions of states of aggregate functions. */
final class StateFunctions {
  private StateFunctions() {}

  static void register(Family family) {
    family.add(
        "finalizeAggregation(state)",
        "The result of an aggregate function's state.",
        "finalizeAggregation(sumState(number)) => 10",
        StateFunctions::finalizeAggregation,
        HANDLES_NULLS);
  }

  private static Resolved finalizeAggregation(Call call) {
    Families.count(call, 1, 1);
    if (!(call.type(0) instanceof AggregateType type)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "finalizeAggregation of %s: it takes a state of an aggregate function",
          call.type(0).text());
    }
    DataType result = StateResults.type(type);
    return new Resolved(
        result,
        (args, rows) -> {
          // Values are on the heap; what is in vectors here lives no longer than this.
          try (BufferAllocator allocator = new RootAllocator();
              FieldVector states = ArrowMapping.field("states", type).createVector(allocator)) {
            ResultVectors.write(args[0], type, states, args[0].size());
            try (FieldVector results = StateResults.of(states, type, allocator)) {
              Values values = ArrowValues.read(results, result);
              return args[0].constant() ? values.asConstant() : values;
            }
          }
        });
  }
}
