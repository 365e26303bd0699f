package io.coppice.query.context;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The parts of a condition that may be checked early, and again later. Stateless. */
public final class Conjuncts {
  private Conjuncts() {}

  /** The operands of the outermost ANDs, with the statement's time written out. */
  public static List<Expression> of(Context context, Optional<Expression> condition) {
    List<Expression> all = new ArrayList<>();
    condition.ifPresent(one -> split(context.surroundings().fixed(one), all));
    return all;
  }

  private static void split(Expression condition, List<Expression> to) {
    if (condition instanceof Expression.FunctionCall call && call.name().equals("and")) {
      call.arguments().forEach(argument -> split(argument, to));
    } else {
      to.add(condition);
    }
  }

  /** Whether an expression has the same value each time, and binds no names. */
  public static boolean movable(Expression expression) {
    return Effects.isDeterministic(expression)
        && !Expressions.any(expression, Expression.Lambda.class::isInstance);
  }

  public static Set<String> names(Expression expression) {
    Set<String> names = new HashSet<>();
    expression.collectNames(names);
    return names;
  }

  public static Optional<Expression> joined(List<Expression> conditions) {
    return conditions.stream().reduce((a, b) -> Expression.FunctionCall.of("and", a, b));
  }
}
