package io.coppice.expression.setting;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Finds the NULLs of a Variant or Dynamic in the arrays that an aggregate function walks side by
 * side. Stateless.
 */
public final class VariantElements {
  private VariantElements() {}

  /**
   * The arrays without the places at which one has such a NULL.
   *
   * @param depth how many levels of arrays the function enters
   */
  public static List<Expression> filtered(
      List<Expression> arrays, int depth, Function<Expression, Optional<DataType>> typing) {
    List<Integer> variants = variants(arrays, depth, typing);
    if (variants.isEmpty()
        || (arrays.get(0).bare() instanceof FunctionCall first
            && first.name().equals("arrayFilter")
            && isTest(first.arguments().get(0)))) {
      return arrays;
    }
    return IntStream.range(0, arrays.size())
        .mapToObj(i -> filtered(arrays, i, depth, variants))
        .toList();
  }

  private static Expression filtered(
      List<Expression> arrays, int kept, int depth, List<Integer> variants) {
    List<Integer> order = new ArrayList<>(IntStream.range(0, arrays.size()).boxed().toList());
    Collections.swap(order, 0, kept);
    if (depth == 1) {
      return over("arrayFilter", test(variants), arrays, order);
    }
    List<Expression> inner =
        IntStream.range(0, arrays.size()).mapToObj(VariantElements::element).toList();
    return over("arrayMap", filtered(inner, kept, depth - 1, variants), arrays, order);
  }

  /** An array that is true at the other places; empty if no array can have such a NULL. */
  public static Optional<Expression> present(
      List<Expression> arrays, Function<Expression, Optional<DataType>> typing) {
    return Optional.of(variants(arrays, 1, typing))
        .filter(variants -> !variants.isEmpty())
        .map(variants -> over("arrayMap", test(variants), arrays, variants));
  }

  private static List<Integer> variants(
      List<Expression> arrays, int depth, Function<Expression, Optional<DataType>> typing) {
    List<Integer> variants = new ArrayList<>();
    for (int i = 0; i < arrays.size(); i++) {
      Optional<DataType> type = typing.apply(arrays.get(i));
      for (int level = 0; level < depth; level++) {
        type =
            type.map(DataType::bare)
                .filter(DataType::isArray)
                .map(array -> array.children().get(0));
      }
      if (type.filter(DataType::isVariantOrDynamic).isPresent()) {
        variants.add(i);
      }
    }
    return variants;
  }

  private static boolean isTest(Expression function) {
    return function.bare() instanceof Expression.Lambda lambda
        && lambda.parameters().contains(name(0));
  }

  private static Expression test(List<Integer> variants) {
    return variants.stream()
        .map(i -> FunctionCall.of("isNotNull", element(i)))
        .reduce((one, other) -> FunctionCall.of("and", one, other))
        .orElseThrow();
  }

  private static Expression over(
      String function, Expression body, List<Expression> arrays, List<Integer> order) {
    List<Expression> arguments = new ArrayList<>();
    arguments.add(new Expression.Lambda(order.stream().map(VariantElements::name).toList(), body));
    order.forEach(i -> arguments.add(arrays.get(i)));
    return new FunctionCall(function, List.of(), arguments, false);
  }

  private static Expression element(int array) {
    return Expression.Identifier.of(name(array));
  }

  private static String name(int array) {
    return "__element" + array;
  }
}
