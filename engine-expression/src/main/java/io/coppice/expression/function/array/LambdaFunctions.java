package io.coppice.expression.function.array;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.ElementMatches;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Functions of a lambda and arrays. The lambda is run once over the elements of all rows; the
 * columns that it mentions are repeated for each element of their row. Stateless.
 */
public final class LambdaFunctions {
  /**
   * The last step of a function. It gets the first array, and the lambda's result for each element.
   */
  interface Ending {
    Values of(Values.Lists array, Values results);
  }

  record Ended(DataType type, Ending ending) {}

  public interface Shape {
    Ended of(Call call, DataType element, DataType result);
  }

  /** A function whose first argument may be a lambda. */
  public record HigherOrder(Shape shape, Function withoutLambda) implements Function {
    @Override
    public Resolved resolve(Call call) {
      return withoutLambda.resolve(call);
    }
  }

  /** Refuses a call without a lambda. */
  static final Function NEEDS_LAMBDA =
      call -> {
        throw EngineException.of(
            call.count() < 2
                ? ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH
                : ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
            "function %s: its first argument must be a lambda, as x -> x > 1",
            call.name());
      };

  private LambdaFunctions() {}

  public static void register(Family family) {

    family.add(
        "arrayMap(x -> x * 2, Array(Int32))",
        "The lambda's result for each element. It takes one parameter for each array.",
        "arrayMap(x -> x * 2, [1, 2]) => [2,4]",
        needingLambda(LambdaFunctions::map));
    String test = "(x -> x > 50, Array(Int32))";
    String example = "(x -> x > 5, [5, 6, 7]) => ";
    family.add(
        "arrayFilter" + test,
        "The elements that pass a test.",
        "arrayFilter" + example + "[6,7]",
        needingLambda((c, e, r) -> tested(c, r, new ArrayType(e), ElementMatches::kept)));
    family.add(
        "arrayExists" + test,
        "Whether any element passes a test.",
        "arrayExists" + example + "1",
        optionalLambda((c, e, r) -> tested(c, r, PlainType.UINT8, ElementMatches::any)));
    family.add(
        "arrayAll" + test,
        "Whether all elements pass a test.",
        "arrayAll" + example + "0",
        optionalLambda((c, e, r) -> tested(c, r, PlainType.UINT8, ElementMatches::all)));
    family.add(
        "arrayCount" + test,
        "Counts the elements that pass a test.",
        "arrayCount" + example + "2",
        optionalLambda(
            (c, e, r) ->
                tested(c, r, PlainType.UINT32, matches -> matches.counts(PlainType.UINT32))));
    family.add(
        "arrayFirst" + test,
        "The first element that passes a test, or the type's default.",
        "arrayFirst" + example + "6",
        needingLambda((c, e, r) -> found(c, e, r, true)));
    family.add(
        "arrayLast" + test,
        "The last element that passes a test, or the type's default.",
        "arrayLast" + example + "7",
        needingLambda((c, e, r) -> found(c, e, r, false)));
    family.add(
        "arrayFirstOrNull" + test,
        "The first element that passes a test, or NULL.",
        "arrayFirstOrNull" + example + "6",
        needingLambda((c, e, r) -> found(c, Types.nullable(e), r, true)));
    family.add(
        "arrayLastOrNull" + test,
        "The last element that passes a test, or NULL.",
        "arrayLastOrNull" + example + "7",
        needingLambda((c, e, r) -> found(c, Types.nullable(e), r, false)));
    family.add(
        "arrayFirstIndex" + test,
        "The position of the first element that passes a test, or 0.",
        "arrayFirstIndex" + example + "2",
        needingLambda((c, e, r) -> place(c, r, true)));
    family.add(
        "arrayLastIndex" + test,
        "The position of the last element that passes a test, or 0.",
        "arrayLastIndex" + example + "3",
        needingLambda((c, e, r) -> place(c, r, false)));
    family.add(
        "arraySum(Array(Int32)) | (x -> x * x, Array(Int32))",
        "The sum of the elements, or of a lambda's results.",
        "arraySum([1, 2]) => 3",
        optionalLambda(LambdaFunctions::sum));
    family.add(
        "arraySort(Array(Int32)) | (Array(String)) | (x -> -x, Array(Int32))",
        "Sorts by the elements or by a lambda's results. NaN and NULL come last.",
        "arraySort([2, 1]) => [1,2]",
        sorting(false));
    family.add(
        "arrayReverseSort(Array(Int32)) | (x -> -x, Array(Int32))",
        "As `arraySort`, in descending order.",
        "arrayReverseSort([1, 2]) => [2,1]",
        sorting(true));
  }

  static Function needingLambda(Shape shape) {
    return new HigherOrder(shape, NEEDS_LAMBDA);
  }

  static Function optionalLambda(Shape shape) {
    return new HigherOrder(shape, call -> plain(call, shape));
  }

  /** Without a lambda, the elements themselves are the results. */
  private static Resolved plain(Call call, Shape shape) {
    call.requireCount(1, 1);
    DataType element = element(call, 0);
    Ended ended = shape.of(call, element, element);
    return ArrayFunctions.ofArray(ended.type(), lists -> ended.ending().of(lists, lists.elements));
  }

  /** The type of the elements of argument {@code index}, which must be an array. */
  public static DataType element(Call call, int index) {
    if (!(call.type(index) instanceof ArrayType array)) {
      throw call.illegalType(index);
    }
    return array.element().withoutLowCardinality();
  }

  /**
   * A function with its lambda.
   *
   * @param call of the arrays alone
   * @param parameters of the lambda, one an array
   * @param captured columns that the body reads beside its parameters; their values are the
   *     arguments after the arrays
   */
  public static Resolved resolve(
      HigherOrder function,
      Call call,
      TypedExpression body,
      List<String> parameters,
      List<String> captured) {
    DataType result = body.type().withoutLowCardinality();
    Ended ended = function.shape().of(call, element(call, 0), result);
    int arrays = parameters.size();
    return new Resolved(
        ended.type(),
        (args, rows) -> {
          boolean constant = body.repeatable() && Kernel.allConstant(args);
          int count = constant ? 1 : rows;
          Map<String, Values> given = new HashMap<>();
          Values.Lists first = null;
          for (int k = 0; k < arrays; k++) {
            Values.Lists lists = ((Values.Lists) args[k]).packed(count);
            if (first == null) {
              first = lists;
            } else {
              equalSizes(call, first, lists, k);
            }
            given.put(parameters.get(k), lists.elements);
          }
          int total = first.offsets[count];
          int[] owners = captured.isEmpty() ? null : Offsets.owners(first.offsets);
          for (int k = 0; k < captured.size(); k++) {
            Values column = args[arrays + k];
            given.put(captured.get(k), column.constant() ? column : column.pick(owners, total));
          }
          Values results =
              total == 0
                  ? DefaultValues.empty(result)
                  : body.values(new TypedExpression.Batch(given, total)).full(total);
          Values out = ended.ending().of(first, results);
          return constant ? out.asConstant() : out;
        });
  }

  static void equalSizes(Call call, Values.Lists a, Values.Lists b, int index) {
    if (!Arrays.equals(a.offsets, b.offsets)) {
      throw EngineException.of(
          ErrorCode.SIZES_OF_ARRAYS_DONT_MATCH,
          "function %s: arrays 1 and %d have different sizes in a row; all its arrays must"
              + " have the same size",
          call.name(),
          index + 1);
    }
  }

  private static Ended map(Call call, DataType element, DataType result) {
    return new Ended(
        new ArrayType(result),
        (array, results) -> new Values.Lists(array.offsets, results, false, null));
  }

  /** Refuses a lambda that gives anything but UInt8. */
  static void truth(Call call, DataType result) {
    DataType plain = result.withoutNullable();
    if (plain != PlainType.UINT8 && plain != PlainType.BOOL && plain != PlainType.NOTHING) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s: its condition has type %s, expected UInt8",
          call.name(),
          result.text());
    }
  }

  private static Ended tested(
      Call call,
      DataType result,
      DataType type,
      java.util.function.Function<ElementMatches, Values> answer) {
    truth(call, result);
    return new Ended(type, (array, results) -> answer.apply(ElementMatches.of(array, results)));
  }

  private static Ended place(Call call, DataType result, boolean first) {
    return tested(
        call, result, PlainType.UINT32, matches -> matches.positions(first, PlainType.UINT32));
  }

  private static Ended found(Call call, DataType element, DataType result, boolean first) {
    truth(call, result);
    Values filler = DefaultValues.of(element);
    return new Ended(
        element,
        (array, results) ->
            Choices.pickOr(array.elements, ElementMatches.of(array, results).found(first), filler));
  }

  private static Function sorting(boolean descending) {
    return new HigherOrder(
        (call, element, result) ->
            new Ended(
                new ArrayType(element),
                (array, results) -> ArrayOrder.sorted(array, results, result, descending)),
        call -> {
          ArrayType type = ArrayFunctions.onlyArray(call);
          return ArrayFunctions.ofArray(
              type, lists -> ArrayOrder.sorted(lists, lists.elements, type.element(), descending));
        });
  }

  private static Ended sum(Call call, DataType element, DataType result) {
    if (result.nullable() || !result.isNumber()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s: cannot add up %s; the values must be numbers that are not Nullable",
          call.name(),
          result.text());
    }
    if (result.isFloat()) {
      return new Ended(
          PlainType.FLOAT64,
          (array, results) -> {
            double[] values = ((Values.Doubles) results).buffer().asDoubles();
            int[] offsets = array.offsets;
            return Loops.doubleRows(
                array.size(),
                false,
                PlainType.FLOAT64,
                row -> {
                  double sum = 0;
                  for (int j = offsets[row]; j < offsets[row + 1]; j++) {
                    sum += values[j];
                  }
                  return sum;
                });
          });
    }
    DataType type =
        result instanceof DecimalType decimal
            ? Types.decimalOfWidth(Math.max(16, decimal.widthBytes()), decimal.scale())
            : Types.integerOf(Types.signed(result), Math.max(8, result.widthBytes()));
    return new Ended(
        type,
        (array, results) -> {
          try {
            return Types.big(type)
                ? wideSums(array.offsets, results, result)
                : sums(array.offsets, results);
          } catch (ArithmeticException e) {
            return exactSums(array.offsets, results, result, type);
          }
        });
  }

  /** The difference of two running sums is right even if they have wrapped round. */
  private static Values sums(int[] offsets, Values numbers) {
    long[] running =
        Loops.copy(
                ((Values.Longs) numbers).buffer(),
                NumberBuffer.forResults(NumberBuffer.INT64, numbers.size()))
            .longs;
    long total = 0;
    for (int j = 0; j < numbers.size(); j++) {
      total += running[j];
      running[j] = total;
    }
    long[] sums = new long[offsets.length - 1];
    long before = 0;
    for (int i = 0; i < sums.length; i++) {
      long until = offsets[i + 1] == 0 ? 0 : running[offsets[i + 1] - 1];
      sums[i] = until - before;
      before = until;
    }
    return new Values.Longs(sums);
  }

  private static Values wideSums(int[] offsets, Values numbers, DataType type) {
    long[] words = WideIntegers.of(numbers, type).words();
    int[] owners = Offsets.owners(offsets);
    long[] sums = WideIntegers.allocate(offsets.length - 1);
    for (int j = 0; j < numbers.size(); j++) {
      int at = 2 * owners[j];
      WideIntegers.add(sums[at], sums[at + 1], words[2 * j], words[2 * j + 1], sums, at);
    }
    return Values.Bigs.ofWords(sums, false);
  }

  private static Values exactSums(int[] offsets, Values numbers, DataType from, DataType type) {
    BigInteger[] out = ValueSizes.bigs(offsets.length - 1);
    for (int i = 0; i < out.length; i++) {
      out[i] = BigInteger.ZERO;
      for (int j = offsets[i]; j < offsets[i + 1]; j++) {
        out[i] = out[i].add(Types.bigAt(numbers, from, j));
      }
      out[i] = Types.wrap(out[i], type);
    }
    return NumberColumns.ofBigs(out, type, false);
  }
}
