package io.coppice.expression.function.array;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.compare.DistinctElements;
import io.coppice.expression.function.array.LambdaFunctions.Ended;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.ElementMatches;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Functions whose result for an element depends on the elements before it. Stateless. */
public final class CumulativeArrays {
  private CumulativeArrays() {}

  /** A function whose lambda gets the result so far and the elements at the next position. */
  public record Fold() implements Function {
    @Override
    public Resolved resolve(Call call) {
      return LambdaFunctions.NEEDS_LAMBDA.resolve(call);
    }
  }

  public static void register(Family family) {
    String plain = "(Array(Int32)) | (x -> x / 2, Array(Int32))";
    String test = "(x -> x > 50, Array(Int32))";
    family.add(
        "arrayCumSum" + plain,
        "The running sums of the elements, or of a lambda's results.",
        "arrayCumSum([1, 4, 9]) => [1,5,14]",
        LambdaFunctions.optionalLambda((call, element, result) -> sums(call, result, false)));
    family.add(
        "arrayCumSumNonNegative" + plain,
        "As `arrayCumSum`, but a negative sum becomes 0.",
        "arrayCumSumNonNegative([1, -4, 2]) => [1,0,2]",
        LambdaFunctions.optionalLambda((call, element, result) -> sums(call, result, true)));
    family.add(
        "arrayDifference" + plain,
        "Each element minus the one before it; 0 for the first.",
        "arrayDifference([1, 4, 9]) => [0,3,5]",
        LambdaFunctions.optionalLambda((call, element, result) -> differences(call, result)));
    family.add(
        "arrayProduct" + plain,
        "The product of the elements, as a Float64.",
        "arrayProduct([2, 3]) => 6",
        LambdaFunctions.optionalLambda((call, element, result) -> product(call, result)));
    family.add(
        "arrayCompact(Array(Int32)) | (x -> x > 50, Array(Int32))",
        "The first of each run of equal elements, or of equal results of a lambda.",
        "arrayCompact([1, 1, 2, 1]) => [1,2,1]",
        LambdaFunctions.optionalLambda((call, element, result) -> compact(element, result)));
    family.add(
        "arrayFill" + test,
        "Replaces each element that fails a test by the one before it.",
        "arrayFill(x -> x > 0, [1, 0, 2, 0]) => [1,1,2,2]",
        LambdaFunctions.needingLambda(
            (call, element, result) -> fill(call, element, result, false)));
    family.add(
        "arrayReverseFill" + test,
        "Replaces each element that fails a test by the one behind it.",
        "arrayReverseFill(x -> x > 0, [1, 0, 2, 0]) => [1,2,2,0]",
        LambdaFunctions.needingLambda(
            (call, element, result) -> fill(call, element, result, true)));
    family.add(
        "arraySplit" + test,
        "Splits an array before each element that passes a test.",
        "arraySplit(x -> x = 2, [1, 2, 3]) => [[1],[2,3]]",
        LambdaFunctions.needingLambda((call, element, result) -> split(call, element, result, 0)));
    family.add(
        "arrayReverseSplit" + test,
        "Splits an array behind each element that passes a test.",
        "arrayReverseSplit(x -> x = 2, [1, 2, 3]) => [[1,2],[3]]",
        LambdaFunctions.needingLambda((call, element, result) -> split(call, element, result, 1)));
    family.add(
        "arrayFold((total, x) -> total + x, Array(Int32), toInt64(0))",
        "Folds the elements into a start value, from the left.",
        "arrayFold((total, x) -> total * x, [2, 3], toUInt64(1)) => 6",
        new Fold(),
        HANDLES_NULLS);
  }

  private static void requireNumbers(Call call, DataType type) {
    if (type.nullable() || !type.isNumber()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s takes numbers, not %s",
          call.name(),
          type.text());
    }
  }

  private static Ended sums(Call call, DataType from, boolean nonNegative) {
    requireNumbers(call, from);
    DataType type =
        from.isFloat()
            ? PlainType.FLOAT64
            : from.isDecimal()
                ? Types.decimalOfWidth(Math.max(16, from.widthBytes()), from.scale())
                : Types.integerOf(Types.signed(from), Math.max(8, from.widthBytes()));
    boolean clamps = nonNegative && (from.isFloat() || from.isDecimal() || Types.signed(from));
    return new Ended(
        new ArrayType(type),
        (array, results) -> {
          int[] offsets = array.offsets;
          return new Values.Lists(
              offsets,
              type.isFloat()
                  ? floatSums(offsets, (Values.Doubles) results, clamps)
                  : Types.big(type)
                      ? exactSums(offsets, results, from, type, clamps)
                      : integerSums(offsets, (Values.Longs) results, clamps),
              false,
              null);
        });
  }

  private static Values floatSums(int[] offsets, Values.Doubles numbers, boolean clamps) {
    double[] x = numbers.buffer().asDoubles();
    NumberBuffer sums = NumberBuffer.forResults(NumberBuffer.FLOAT64, offsets[offsets.length - 1]);
    for (int row = 0; row < offsets.length - 1; row++) {
      double sum = -0.0;
      for (int j = offsets[row]; j < offsets[row + 1]; j++) {
        sum = x[j] + sum;
        sum = clamps && sum < 0 ? 0 : sum;
        sums.doubles[j] = sum;
      }
    }
    return new Values.Doubles(sums, null);
  }

  private static Values integerSums(int[] offsets, Values.Longs numbers, boolean clamps) {
    long[] x = numbers.buffer().asLongs();
    NumberBuffer sums = NumberBuffer.forResults(NumberBuffer.INT64, offsets[offsets.length - 1]);
    long clamped = clamps ? -1 : 0;
    for (int row = 0; row < offsets.length - 1; row++) {
      long sum = 0;
      for (int j = offsets[row]; j < offsets[row + 1]; j++) {
        sum += x[j];
        sum &= ~(sum >> 63 & clamped);
        sums.longs[j] = sum;
      }
    }
    return new Values.Longs(sums, null);
  }

  private static Values exactSums(
      int[] offsets, Values numbers, DataType from, DataType type, boolean clamps) {
    BigInteger[] sums = ValueSizes.bigs(offsets[offsets.length - 1]);
    for (int row = 0; row < offsets.length - 1; row++) {
      BigInteger sum = BigInteger.ZERO;
      for (int j = offsets[row]; j < offsets[row + 1]; j++) {
        sum = Types.wrap(sum.add(Types.bigAt(numbers, from, j)), type);
        sum = clamps ? sum.max(BigInteger.ZERO) : sum;
        sums[j] = sum;
      }
    }
    return NumberColumns.ofBigs(sums, type, false);
  }

  private static Ended differences(Call call, DataType from) {
    if (from.nullable() || !from.isDateOrInstant()) {
      requireNumbers(call, from);
    }
    DataType type =
        from.isFloat()
            ? PlainType.FLOAT64
            : from.isDecimal()
                ? from
                : from.isDateTime64()
                    ? Types.decimalOfWidth(8, from.scale())
                    : Types.integerOf(true, Types.nextWidth(from.widthBytes()));
    return new Ended(
        new ArrayType(type),
        (array, results) -> {
          int total = array.offsets[array.size()];
          int[] offsets = array.offsets;
          // Each element but the very first gets a difference, and then each array's first gets 0.
          Values differences;
          if (type.isFloat()) {
            double[] x = ((Values.Doubles) results).buffer().asDoubles();
            NumberBuffer out = NumberBuffer.forResults(NumberBuffer.FLOAT64, total);
            for (int j = 1; j < total; j++) {
              out.doubles[j] = x[j] - x[j - 1];
            }
            for (int row = 0; offsets[row] < total; row++) {
              out.doubles[offsets[row]] = 0;
            }
            differences = new Values.Doubles(out, null);
          } else if (Types.big(type)) {
            BigInteger[] out = ValueSizes.bigs(total);
            for (int j = 1; j < total; j++) {
              BigInteger before = Types.bigAt(results, from, j - 1);
              out[j] = Types.wrap(Types.bigAt(results, from, j).subtract(before), type);
            }
            for (int row = 0; offsets[row] < total; row++) {
              out[offsets[row]] = BigInteger.ZERO;
            }
            differences = NumberColumns.ofBigs(out, type, false);
          } else {
            long[] x = ((Values.Longs) results).buffer().asLongs();
            NumberBuffer out = NumberBuffer.forResults(NumberBuffer.INT64, total);
            for (int j = 1; j < total; j++) {
              out.longs[j] = x[j] - x[j - 1];
            }
            for (int row = 0; offsets[row] < total; row++) {
              out.longs[offsets[row]] = 0;
            }
            differences = new Values.Longs(out, null);
          }
          return new Values.Lists(array.offsets, differences, false, null);
        });
  }

  private static Ended product(Call call, DataType from) {
    requireNumbers(call, from);
    return new Ended(
        PlainType.FLOAT64,
        (array, results) -> {
          double[] x = NumberColumns.doubles(results, from).buffer().asDoubles();
          return Loops.doubleRows(
              array.size(),
              false,
              PlainType.FLOAT64,
              row -> {
                double product = array.length(row) == 0 ? 0 : 1;
                for (int j = array.offsets[row]; j < array.offsets[row + 1]; j++) {
                  product *= x[j];
                }
                return from.isFloat() ? product : product + 0.0; // only floats have a negative zero
              });
        });
  }

  private static Ended compact(DataType element, DataType result) {
    return new Ended(
        new ArrayType(element),
        (array, results) -> {
          Values.Lists keys = new Values.Lists(array.offsets, results, false, null);
          return new ElementMatches(array, DistinctElements.runStarts(keys, result.bare())).kept();
        });
  }

  private static Ended fill(Call call, DataType element, DataType result, boolean backwards) {
    LambdaFunctions.truth(call, result);
    return new Ended(
        new ArrayType(element),
        (array, results) -> {
          int total = array.offsets[array.size()];
          // An array's first element in the direction of filling stays, as if it had passed.
          boolean[] stays = Arrays.copyOf(Choices.truths(results, total), total);
          for (int row = 0; row < array.size(); row++) {
            if (array.offsets[row] < array.offsets[row + 1]) {
              stays[backwards ? array.offsets[row + 1] - 1 : array.offsets[row]] = true;
            }
          }
          int[] places = ScratchArrays.ints(total);
          for (int k = 0, last = 0; k < total; k++) {
            int j = backwards ? total - 1 - k : k;
            last += (j - last) & -(stays[j] ? 1 : 0);
            places[j] = last;
          }
          return new Values.Lists(array.offsets, array.elements.pick(places, total), false, null);
        });
  }

  /** Begins a piece wherever the element {@code back} places earlier passes. */
  private static Ended split(Call call, DataType element, DataType result, int back) {
    LambdaFunctions.truth(call, result);
    return new Ended(
        new ArrayType(new ArrayType(element)),
        (array, results) -> {
          int total = array.offsets[array.size()];
          boolean[] passes = Choices.truths(results, total);
          boolean[] begins = new boolean[total];
          System.arraycopy(passes, 0, begins, Math.min(back, total), Math.max(0, total - back));
          for (int row = 0; array.offsets[row] < total; row++) {
            begins[array.offsets[row]] = true;
          }
          return new ElementMatches(array, begins).split();
        });
  }

  /**
   * {@code arrayFold}. The lambda is run once for each position, on the rows whose arrays reach it.
   *
   * @param call of the arrays and the start value; the captured columns follow them when it is run
   */
  public static Resolved fold(
      Call call, TypedExpression body, List<String> parameters, List<String> captured) {
    int arrays = call.count() - 1;
    DataType type = call.type(arrays);
    if (!body.type().withoutLowCardinality().equals(type)) {
      throw EngineException.of(
          ErrorCode.TYPE_MISMATCH,
          "function arrayFold: the lambda returns %s, but the start value is %s; convert the start value or the lambda's result, so that both have the same type",
          body.type().text(),
          type.text());
    }
    Cancellation statement = Cancellation.current();
    Kernel kernel =
        (args, rows) -> {
          Values.Lists[] lists = new Values.Lists[arrays];
          for (int k = 0; k < arrays; k++) {
            lists[k] = ((Values.Lists) args[k]).packed(rows);
            LambdaFunctions.equalSizes(call, lists[0], lists[k], k);
          }
          List<Values> finished = new ArrayList<>();
          int[] resultAt = new int[rows];
          int done = 0;
          int[] active = Offsets.first(rows);
          Values soFar = args[arrays];
          for (int position = 0, count = rows; count > 0; position++) {
            statement.check();
            int[] staying = new int[count];
            int[] leaving = new int[count];
            int[] places = new int[count];
            int left = 0;
            int stay = 0;
            for (int i = 0; i < count; i++) {
              int row = active[i];
              if (lists[0].length(row) > position) {
                active[stay] = row;
                places[stay] = lists[0].from(row) + position;
                staying[stay++] = i;
              } else {
                resultAt[row] = done++;
                leaving[left++] = i;
              }
            }
            if (left > 0) {
              finished.add(soFar.pick(leaving, left));
            }
            count = stay;
            if (count > 0) {
              Map<String, Values> given = new HashMap<>();
              given.put(parameters.get(0), left > 0 ? soFar.pick(staying, count) : soFar);
              for (int k = 0; k < arrays; k++) {
                given.put(parameters.get(k + 1), lists[k].elements.pick(places, count));
              }
              for (int k = 0; k < captured.size(); k++) {
                Values column = args[arrays + 1 + k];
                given.put(captured.get(k), column.constant() ? column : column.pick(active, count));
              }
              soFar = body.values(new TypedExpression.Batch(given, count));
            }
          }
          return rows == 0
              ? DefaultValues.empty(type)
              : Concatenation.of(finished.toArray(Values[]::new)).pick(resultAt, rows);
        };
    return body.repeatable() ? Resolved.byColumns(type, kernel) : new Resolved(type, kernel);
  }
}
