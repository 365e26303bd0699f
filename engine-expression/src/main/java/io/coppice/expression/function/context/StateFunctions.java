package io.coppice.expression.function.context;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.StateResults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;

/** Functions of states of aggregate functions. */
public final class StateFunctions {
  private StateFunctions() {}

  public static void register(Family family) {
    family.add(
        "finalizeAggregation(state)",
        "The result of an aggregate function's state.",
        "finalizeAggregation(sumState(number)) => 10",
        StateFunctions::finalizeAggregation,
        HANDLES_NULLS);
    family.add(
        "initializeAggregation(const 'sumState', Int32)",
        "An aggregate function over one row, mostly to make a state.",
        "finalizeAggregation(initializeAggregation('sumState', 3)) => 3",
        call -> reduced(call, ""),
        HANDLES_NULLS);
    family.add(
        "arrayReduce(const 'sum', Array(Int32))",
        "An aggregate function over the elements of arrays. Parameters stand in its name.",
        "arrayReduce('quantileExact(0.5)', [1, 2, 9]) => 2",
        call -> reduced(call, "Array"),
        HANDLES_NULLS);
  }

  private static Resolved reduced(Call call, String combinator) {
    call.requireCount(2, Integer.MAX_VALUE);
    Expression named = Parser.expression(call.constantText(0));
    String name = named instanceof FunctionCall with ? with.name() : named.text();
    List<Object> parameters = new ArrayList<>();
    for (Expression parameter : named.children()) {
      parameters.add(
          AggregateFunctions.parameter(parameter)
              .orElseThrow(
                  () ->
                      EngineException.of(
                          ErrorCode.BAD_ARGUMENTS,
                          "the parameter %s of an aggregate function must be a number or a string",
                          parameter.text())));
    }
    List<DataType> types =
        call.arguments().stream().skip(1).map(one -> one.type().withoutLowCardinality()).toList();
    AggregateFunctions.Resolved function =
        AggregateFunctions.withParameters(name + combinator, parameters, types);
    return new Resolved(
        function.type(),
        (args, rows) -> {
          List<FieldVector> vectors = new ArrayList<>();
          try (BufferAllocator allocator = new RootAllocator()) {
            boolean constant = Arrays.stream(args).allMatch(Values::constant);
            int size = constant ? 1 : rows;
            try {
              for (DataType type : types) {
                vectors.add(ArrowMapping.field("argument", type).createVector(allocator));
                ResultVectors.write(
                    args[vectors.size()], type, vectors.get(vectors.size() - 1), size);
              }
              try (FieldVector results = StateResults.ofRows(function, vectors, size, allocator)) {
                Values values = ArrowValues.read(results, function.type());
                return constant ? values.asConstant() : values;
              }
            } finally {
              Vectors.close(vectors);
            }
          }
        });
  }

  private static Resolved finalizeAggregation(Call call) {
    call.requireCount(1, 1);
    if (!(call.type(0) instanceof AggregateType type)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "finalizeAggregation needs the state of an aggregate function, found %s",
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
