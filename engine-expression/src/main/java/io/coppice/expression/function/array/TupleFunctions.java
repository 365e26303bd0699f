package io.coppice.expression.function.array;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Joins tuples, and gives the names of their elements. Stateless. */
public final class TupleFunctions {
  private TupleFunctions() {}

  public static void register(Family family) {
    String tuple = "(Tuple(Int32, String))";
    family.add(
        "tupleConcat(Tuple(Int32, String), Tuple(Int32, String))",
        "Joins tuples.",
        "tupleConcat((1, 2), tuple('a')) => (1,2,'a')",
        call -> {
          call.requireCount(1, Integer.MAX_VALUE);
          String elements =
              IntStream.range(0, call.count())
                  .boxed()
                  .flatMap(
                      i ->
                          IntStream.rangeClosed(1, tuple(call, i).elements().size())
                              .mapToObj(k -> Formulas.name(i) + "." + k))
                  .collect(Collectors.joining(", "));
          return Formulas.of(call, call.count(), "tuple(" + elements + ")");
        });
    family.add(
        "tupleNames" + tuple,
        "The names or positions of a tuple's elements.",
        "tupleNames((1, 2)) => ['1','2']",
        call -> Formulas.of(call, 1, "CAST([" + each(call, "$") + "], 'Array(String)')"));
    family.add(
        "tupleToNameValuePairs((1, 2))",
        "Pairs of the name and the value of each element.",
        "tupleToNameValuePairs((7, 8)) => [('1',7),('2',8)]",
        call -> Formulas.of(call, 1, "[" + each(call, "($, a.#)") + "]"));
    family.add(
        "nested(const ['a', 'b'], Array(Int32), Array(String))",
        "As `arrayZip`, with names for the elements.",
        "nested(['a'], [1]) => [(1)]",
        call -> {
          call.requireCount(2, Integer.MAX_VALUE);
          if (LambdaFunctions.element(call, 0) != PlainType.STRING
              || ((Values.Lists) call.constant(0)).length(0) != call.count() - 1) {
            throw EngineException.of(
                ErrorCode.BAD_ARGUMENTS,
                "function nested: its first argument must be an array of strings, with one name for each further argument");
          }
          Values names = ((Values.Lists) call.constant(0)).packed(1).elements;
          List<Element> elements =
              IntStream.range(1, call.count())
                  .mapToObj(
                      i ->
                          new Element(
                              Optional.of(ByteText.of(((Values.Strings) names).get(i - 1))),
                              LambdaFunctions.element(call, i)))
                  .toList();
          Resolved zipped =
              Formulas.of(
                  call,
                  call.count(),
                  "arrayZip(" + Formulas.list(call.count(), "#").substring("a, ".length()) + ")");
          return new Resolved(new ArrayType(new TupleType(elements)), zipped.kernel());
        });
  }

  private static TupleType tuple(Call call, int index) {
    if (!(call.type(index) instanceof TupleType tuple)) {
      throw call.illegalType(index);
    }
    return tuple;
  }

  /** A text for each element, with its position for {@code #} and its quoted name for {@code $}. */
  private static String each(Call call, String text) {
    call.requireCount(1, 1);
    TupleType type = tuple(call, 0);
    return IntStream.range(0, type.elements().size())
        .mapToObj(
            i ->
                text.replace("#", Integer.toString(i + 1))
                    .replace("$", Identifiers.quoteString(type.elementName(i))))
        .collect(Collectors.joining(", "));
  }
}
