package io.coppice.parts.expression;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Functions that are an expression of other functions, over the arguments a, b, c. Stateless. */
final class Formulas {
  private static final List<String> ARGUMENTS = List.of("a", "b", "c");

  private Formulas() {}

  static void register(FunctionRegistry registry) {
    registry.addWithNulls("ifNotFinite", call -> of(call, 2, "if(isFinite(a), a, b)"));
    add(registry, "hasAny", 2, "arrayExists(x -> has(a, x), b)");
    add(registry, "hasAll", 2, "arrayAll(x -> has(a, x), b)");
    add(registry, "arrayEnumerate", 1, "arrayMap(x -> toUInt32(x + 1), range(length(a)))");
    registry.addWithNulls("arrayPushBack", call -> of(call, 2, "arrayConcat(a, [b])"));
    registry.addWithNulls("arrayPushFront", call -> of(call, 2, "arrayConcat([b], a)"));
    add(registry, "arrayPopBack", 1, "arraySlice(a, 1, -1)");
    add(registry, "arrayPopFront", 1, "arraySlice(a, 2)");
    add(registry, "arrayMin", 1, "arraySort(a)[1]");
    add(registry, "arrayMax", 1, "arrayReverseSort(a)[1]");
    add(registry, "arrayAvg", 1, "if(empty(a), 0, arraySum(x -> toFloat64(x), a) / length(a))");
    add(registry, "mapUpdate", 2, "mapConcat(mapFilter((k, v) -> NOT mapContains(b, k), a), b)");
    add(registry, "mapContainsValue", 2, "has(mapValues(a), b)");
    add(registry, "mapSort", 1, "mapFromArrays(arraySort(mapKeys(a)), " + sortedValues() + ")");
    add(registry, "bitTest", 2, "toUInt8(bitAnd(bitShiftRight(a, b), 1))");
    add(registry, "toRelativeSecondNum", 1, "toUnixTimestamp(a)");
    add(registry, "toRelativeMinuteNum", 1, "toUInt32(intDiv(toInt64(toDateTime64(a, 0)), 60))");
    for (String type :
        List.of(
            "UInt8",
            "UInt16",
            "UInt32",
            "UInt64",
            "Int8",
            "Int16",
            "Int32",
            "Int64",
            "Float32",
            "Float64",
            "Date",
            "DateTime",
            "String")) {
      add(registry, "emptyArray" + type, 0, "CAST([], 'Array(" + type + ")')");
    }
    add(registry, "emptyArrayToSingle", 1, "if(empty(a), [a[1]], a)");
  }

  private static String sortedValues() {
    return "arraySort((v, k) -> k, mapValues(a), mapKeys(a))";
  }

  private static void add(FunctionRegistry registry, String name, int count, String formula) {
    registry.add(name, call -> of(call, count, formula));
  }

  /** A function of exactly so many arguments. */
  static Resolved of(Call call, int count, String formula) {
    Families.count(call, count, count);
    Map<String, DataType> schema = new HashMap<>();
    for (int i = 0; i < count; i++) {
      schema.put(ARGUMENTS.get(i), call.type(i));
    }
    TypedExpression body = compile(call, schema, Parser.expression(formula));
    return new Resolved(
        body.type(),
        (args, rows) -> {
          Map<String, Values> columns = new HashMap<>();
          for (int i = 0; i < count; i++) {
            columns.put(ARGUMENTS.get(i), args[i]);
          }
          Values values =
              body.values(new TypedExpression.Batch(columns, Families.rows(args, rows)));
          return Families.allConstant(args) && !values.constant() ? values.asConstant() : values;
        });
  }

  /** An error names the function that the user wrote, not one of its formula. */
  private static TypedExpression compile(
      Call call, Map<String, DataType> schema, Expression formula) {
    try {
      return ExpressionCompiler.of(schema).withZone(call.defaultZone()).compile(formula);
    } catch (EngineException e) {
      throw e.code() == ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT
          ? Families.illegalPair(call)
          : e.within("function " + call.name());
    }
  }
}
