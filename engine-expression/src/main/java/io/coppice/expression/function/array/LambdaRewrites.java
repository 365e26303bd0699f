package io.coppice.expression.function.array;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;

/** Functions of a lambda that are written with those of {@link LambdaFunctions}. Stateless. */
public final class LambdaRewrites {
  /** The expression that a call with a lambda stands for. */
  private interface Rewrite {
    Expression of(Lambda lambda, FunctionCall call);
  }

  private interface MapRewrite {
    Expression of(Lambda lambda, Expression keys, Expression values);
  }

  /** A function that becomes other functions if its first argument is a lambda. */
  public record Rewritten(Rewrite rewrite, Function withoutLambda) implements Function {
    @Override
    public Resolved resolve(Call call) {
      return withoutLambda.resolve(call);
    }

    public Expression of(Lambda lambda, FunctionCall call) {
      return rewrite.of(lambda, call);
    }
  }

  private LambdaRewrites() {}

  public static void register(Family family) {
    family.add(
        "arrayMin(Array(Int32)) | (x -> -x, Array(Int32))",
        "The smallest element, or result of a lambda.",
        "arrayMin([2, 1]) => 1",
        ofResults(call -> ArrayOrder.extreme(call, false)));
    family.add(
        "arrayMax(Array(Int32)) | (x -> -x, Array(Int32))",
        "The largest element, or result of a lambda.",
        "arrayMax([2, 1]) => 2",
        ofResults(call -> ArrayOrder.extreme(call, true)));
    family.add(
        "arrayAvg(Array(Int32)) | (x -> -x, Array(Int32))",
        "The mean of the elements, or of a lambda's results.",
        "arrayAvg([2, 1]) => 1.5",
        ofResults(LambdaRewrites::mean));
    for (String order : List.of("Sort", "ReverseSort")) {
      family.add(
          "arrayPartial" + order + "(8, Array(Int32)) | (x -> -x, 8, Array(Int32))",
          "As `array" + order + "`, where only so many first elements need to be in order.",
          "arrayPartial" + order + "(1, [2, 1, 3])[1] => " + (order.equals("Sort") ? 1 : 3),
          new Rewritten(
              (lambda, call) -> {
                List<Expression> arguments = new ArrayList<>(call.arguments());
                arguments.remove(1);
                return new FunctionCall("array" + order, List.of(), arguments, false);
              },
              Formulas.of(2, "array" + order + "(b)")));
    }
    family.add(
        "mapFilter((k, v) -> v > 50, Map(String, Int32))",
        "The entries that pass a test.",
        "mapFilter((k, v) -> v > 1, map('a', 1, 'b', 2)) => {'b':2}",
        ofMap((lambda, keys, values) -> rearranged("arrayFilter", lambda, keys, values)));
    family.add(
        "mapApply((k, v) -> (k, v * 2), Map(String, Int32))",
        "A map of the pairs that a lambda gives.",
        "mapApply((k, v) -> (v, k), map('a', 1)) => {1:'a'}",
        ofMap(LambdaRewrites::apply));
    for (String order : List.of("Sort", "ReverseSort")) {
      String sort = "array" + order;
      family.add(
          "map" + order + "(Map(String, Int32)) | ((k, v) -> v, Map(String, Int32))",
          "Sorts the entries by key or by a lambda's results"
              + (order.equals("Sort") ? "." : ", in descending order."),
          "map"
              + order
              + "(map('b', 1, 'a', 2)) => "
              + (order.equals("Sort") ? "{'a':2,'b':1}" : "{'b':1,'a':2}"),
          ofMap(
              (lambda, keys, values) -> rearranged(sort, lambda, keys, values),
              Formulas.of(1, "map" + order + "((k, v) -> k, a)")));
    }
    family.add(
        "mapExists((k, v) -> v > 50, Map(String, Int32))",
        "Whether any entry passes a test.",
        "mapExists((k, v) -> v > 1, map('a', 1, 'b', 2)) => 1",
        ofMap((lambda, keys, values) -> FunctionCall.of("arrayExists", lambda, keys, values)));
    family.add(
        "mapAll((k, v) -> v > 50, Map(String, Int32))",
        "Whether all entries pass a test.",
        "mapAll((k, v) -> v > 1, map('a', 1, 'b', 2)) => 0",
        ofMap((lambda, keys, values) -> FunctionCall.of("arrayAll", lambda, keys, values)));
  }

  private static Resolved mean(Call call) {
    Kernel sums = Formulas.of(call, 1, "arraySum(x -> toFloat64(x), a)").kernel();
    return ArrayFunctions.ofArray(
        PlainType.FLOAT64,
        lists -> {
          int rows = lists.size();
          int[] ends = lists.offsets;
          double[] sum =
              ((Values.Doubles) sums.run(new Values[] {lists}, rows).full(rows))
                  .buffer()
                  .asDoubles();
          return Loops.doubleRows(
              rows, false, PlainType.FLOAT64, i -> sum[i] / Math.max(1, ends[i + 1] - ends[i]));
        });
  }

  /** A function of an array, which with a lambda is the array of its results. */
  private static Function ofResults(Function function) {
    return new Rewritten(
        (lambda, call) ->
            FunctionCall.of(
                call.name(), new FunctionCall("arrayMap", List.of(), call.arguments(), false)),
        function);
  }

  private static Function ofMap(MapRewrite rewrite) {
    return ofMap(rewrite, LambdaFunctions.NEEDS_LAMBDA);
  }

  private static Function ofMap(MapRewrite rewrite, Function withoutLambda) {
    return new Rewritten(
        (written, call) -> {
          Lambda lambda = written.parameters().size() == 1 ? ofEntry(written) : written;
          if (call.arguments().size() != 2 || lambda.parameters().size() != 2) {
            throw EngineException.of(
                ErrorCode.NOT_IMPLEMENTED,
                "function %s takes a lambda of a key and a value, and one map",
                call.name());
          }
          Expression map = call.arguments().get(1);
          return rewrite.of(
              lambda, FunctionCall.of("mapKeys", map), FunctionCall.of("mapValues", map));
        },
        withoutLambda);
  }

  /** A lambda of a key and a value, for one that takes both as a tuple. */
  private static Lambda ofEntry(Lambda lambda) {
    List<String> names = List.of(unused("'key", lambda), unused("'value", lambda));
    Expression entry =
        FunctionCall.of("tuple", Identifier.of(names.get(0)), Identifier.of(names.get(1)));
    Expression applied = FunctionCall.of("arrayMap", lambda, FunctionCall.of("array", entry));
    return new Lambda(
        names, FunctionCall.of("arrayElement", applied, Literal.IntegerLiteral.of(1)));
  }

  /** The map of what a function of arrays makes of the entries. */
  private static Expression rearranged(
      String function, Lambda lambda, Expression keys, Expression values) {
    List<String> names = new ArrayList<>(lambda.parameters());
    names.add(0, unused("'entry", lambda));
    Expression entries = FunctionCall.of("arrayZip", keys, values);
    return ofPairs(
        FunctionCall.of(function, new Lambda(names, lambda.body()), entries, keys, values));
  }

  /** A name for a further parameter, which hides nothing that the lambda reads. */
  private static String unused(String name, Lambda lambda) {
    List<String> used =
        ExpressionRewriter.freeNames(lambda.body()).stream().map(Identifier::name).toList();
    return ExpressionRewriter.unused(name, one -> ExpressionRewriter.hides(one, used));
  }

  private static Expression apply(Lambda lambda, Expression keys, Expression values) {
    return ofPairs(FunctionCall.of("arrayMap", lambda, keys, values));
  }

  private static Expression ofPairs(Expression pairs) {
    return FunctionCall.of("mapFromArrays", element(pairs, 1), element(pairs, 2));
  }

  private static Expression element(Expression tuples, int position) {
    return FunctionCall.of("tupleElement", tuples, Literal.IntegerLiteral.of(position));
  }
}
