package io.coppice.expression.function.array;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.compare.DistinctElements;
import io.coppice.expression.convert.AccurateConversions;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberTests;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** Chooses a value by another: {@code CASE x WHEN} and {@code transform}. Stateless. */
public final class TransformFunctions {
  private TransformFunctions() {}

  public static void register(Family family) {
    Family choosing = family.with(HANDLES_NULLS);
    choosing.add(
        "caseWithExpression(small, 1, 'one', 2, 'two', word)",
        "`CASE x WHEN`. NULL matches NULL.",
        "caseWithExpression(2, 1, 'one', 2, 'two', 'many') => 'two'",
        TransformFunctions::choose);
    choosing.add(
        "transform(small, const [1, 2], const ['one', 'two'], word) | (word, const ['red'], const ['rot'])",
        "The element of the second array where the first has the value; else a default, or the value.",
        "transform(2, [1, 2], ['one', 'two'], 'many') => 'two'",
        TransformFunctions::transform);
    choosing.add(
        "firstNonDefault(Int32, Int32)",
        "The first argument that is not its type's default or NULL.",
        "firstNonDefault(0, 7) => 7",
        TransformFunctions::firstNonDefault);
  }

  private static Resolved choose(Call call) {
    if (call.count() < 4 || call.count() % 2 != 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s takes a value, pairs of WHEN and THEN, and ELSE; got %d arguments",
          call.name(),
          call.count());
    }
    StringBuilder formula = new StringBuilder("multiIf(");
    for (int i = 1; i < call.count() - 1; i += 2) {
      boolean nulls = call.type(0).holdsNull() || call.type(i).holdsNull();
      String test = nulls ? "ifNull(a = #, a IS NULL AND # IS NULL), " : "a = #, ";
      formula.append(test.replace("#", Formulas.name(i))).append(Formulas.name(i + 1)).append(", ");
    }
    return Formulas.of(call, call.count(), formula + Formulas.name(call.count() - 1) + ")");
  }

  private static Resolved firstNonDefault(Call call) {
    call.requireCount(1, Integer.MAX_VALUE);
    DataType type =
        Types.common(call.arguments().stream().map(Argument::type).toList(), call.name());
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          Values chosen = DefaultValues.of(type);
          for (int i = args.length - 1; i >= 0; i--) {
            Values given = args[i];
            DataType from = call.type(i);
            chosen =
                Choices.choose(
                    notDefault(given, from, rows),
                    Conversions.convert(given, from, type, call, rows),
                    chosen,
                    rows);
          }
          return chosen;
        });
  }

  private static boolean[] notDefault(Values given, DataType type, int rows) {
    Values zero = DefaultValues.of(type);
    if (given instanceof Values.Longs longs && !given.constant() && !type.holdsNull()) {
      long value = ((Values.Longs) zero).get(0);
      return NumberTests.flags(longs.buffer(), value, value, true);
    }
    DataType bare = type.bare();
    boolean[] taken = new boolean[rows];
    Loops.each(rows, row -> taken[row] = Comparisons.compare(given, row, zero, 0, bare) != 0);
    return taken;
  }

  private static Values.Lists constantArray(Call call, int index) {
    LambdaFunctions.element(call, index);
    return ((Values.Lists) call.constant(index)).packed(1);
  }

  private static Resolved transform(Call call) {
    call.requireCount(3, 4);
    Values from = constantArray(call, 1).elements;
    Values to = constantArray(call, 2).elements;
    if (from.size() != to.size()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function transform: the arrays have %s and %s elements, but must have the same size",
          from.size(),
          to.size());
    }
    int otherwise = call.count() == 4 ? 3 : 0;
    DataType toType = LambdaFunctions.element(call, 2);
    DataType type = Types.common(List.of(toType, call.type(otherwise)), call.name());
    if (from.size() == 0) {
      return new Resolved(
          type,
          (args, rows) ->
              Conversions.convert(args[otherwise], call.type(otherwise), type, call, rows));
    }
    DataType subject = call.type(0).bare();
    DataType fromType = LambdaFunctions.element(call, 1);
    Values keys =
        subject == PlainType.NOTHING
                || fromType.bare().equals(subject)
                || from instanceof Values.Nothings
            ? from
            : subject.isNumber() && fromType.bare().isNumber()
                ? AccurateConversions.orNull(from, fromType, subject, call)
                : Conversions.convert(from, fromType, Types.nullable(subject), call, from.size());
    // A number that the type does not hold matches nothing.
    int[] usable =
        IntStream.range(0, from.size()).filter(i -> keys.isNull(i) == from.isNull(i)).toArray();
    Values known = keys.pick(usable, usable.length);
    Values results =
        Conversions.convert(to, toType, type, call, to.size()).pick(usable, usable.length);
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          Values others =
              Conversions.convert(args[otherwise], call.type(otherwise), type, call, rows);
          int[] places = places(known, args[0], subject, rows);
          for (int i = 0; i < rows; i++) {
            places[i] = places[i] < usable.length ? places[i] : usable.length + others.at(i);
          }
          return Concatenation.of(new Values[] {results, others}).pick(places, rows);
        });
  }

  /** For each row the first key that equals it, or a number after the keys. */
  private static int[] places(Values keys, Values values, DataType type, int rows) {
    int[] places = new int[rows];
    if (values instanceof Values.Nothings) {
      Arrays.fill(places, keys.size());
      return places;
    }
    Values all = Concatenation.of(new Values[] {keys, values});
    int[] firsts =
        DistinctElements.firsts(
            new Values.Lists(new int[] {0, all.size()}, all, false, null), type);
    Arrays.setAll(places, row -> firsts[keys.size() + values.at(row)]);
    return places;
  }
}
