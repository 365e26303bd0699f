package io.coppice.expression.compile;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;

import io.coppice.expression.call.Function;
import io.coppice.expression.vector.Choices;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.TypedExpression.FunctionResult;
import io.coppice.parts.expression.Values;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tells which branches of {@code if} ClickHouse 26.7 evaluates lazily, only for the rows that take
 * them. That changes the values under NULL, which parts store. Beside a branch that is NULL, an
 * eager branch leaves its values there, and a lazy one leaves defaults.
 *
 * <p>A costly function is lazy, and so is a function of one, unless the condition needs it too.
 * Columns, literals and cheap functions are evaluated for all rows. The cheap functions are
 * declared {@code EAGER}, as they are in 26.7.
 */
public final class LazyBranches {

  private final Set<TypedExpression> needed = new HashSet<>();

  private LazyBranches(TypedExpression condition) {
    collect(condition);
  }

  private void collect(TypedExpression expression) {
    if (expression instanceof FunctionResult function && needed.add(function)) {
      function.arguments().forEach(this::collect);
    }
  }

  /**
   * The {@code if} of these arguments; where one branch is NULL and the other evaluated for its own
   * rows, with defaults under NULL.
   */
  public static Function.Resolved of(
      String name, List<TypedExpression> arguments, Function.Resolved resolved) {
    if (!(name.equals("if") || name.equals("multiIf")) || arguments.size() != 3) {
      return resolved;
    }
    LazyBranches branches = new LazyBranches(arguments.get(0));
    boolean lazy =
        isNull(arguments.get(1)) && branches.lazy(arguments.get(2))
            || isNull(arguments.get(2)) && branches.lazy(arguments.get(1));
    return lazy
        ? resolved.withKernel(
            (args, rows) -> {
              Values chosen = resolved.kernel().run(args, rows);
              return chosen.nulls() == null ? chosen : cleared(chosen);
            })
        : resolved;
  }

  /** The values with defaults under NULL. */
  private static Values cleared(Values values) {
    boolean container = values instanceof Values.Tuples || values instanceof Values.Lists;
    return container
            || values instanceof Values.Nothings
            || (values instanceof Values.Strings && values.constant())
        ? values
        : Choices.zerosUnderNull(values).withNulls(values.nulls());
  }

  private static boolean isNull(TypedExpression branch) {
    return branch.constantValue().filter(Values.Nothings.class::isInstance).isPresent();
  }

  private boolean lazy(TypedExpression expression) {
    if (!(expression instanceof FunctionResult function) || needed.contains(function)) {
      return false;
    }
    return dear(function) || function.arguments().stream().anyMatch(this::lazy);
  }

  private static boolean dear(FunctionResult of) {
    String name = of.function();
    List<TypedExpression> arguments = of.arguments();
    return switch (name) {
      case "intDiv", "modulo", "positiveModulo" -> arguments.get(1).constantValue().isEmpty();
      case "divide" -> arguments.stream().anyMatch(a -> a.type().bare().isDecimal());
      case "toDate", "toDate32", "toDateTime", "toDateTime64" ->
          !arguments.get(0).type().bare().isNumber();
      default -> !Functions.has(name, EAGER);
    };
  }
}
