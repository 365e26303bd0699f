package io.coppice.query.clause;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the rows for which expressions compute one of their parts, past AND, OR and choices.
 * Stateless.
 */
public final class NeededRows {
  private static final Expression ALL = Literal.IntegerLiteral.of(1);
  private static final Expression NONE = Literal.IntegerLiteral.of(0);

  private NeededRows() {}

  /** A condition that does not contain the part; empty if all rows may need it. */
  public static Optional<Expression> of(Expression part, List<Expression> users) {
    return Optional.of(inAny(part, users)).filter(rows -> !(rows instanceof Literal));
  }

  private static Expression inAny(Expression part, List<Expression> users) {
    List<Expression> each =
        users.stream().map(user -> in(part, user)).filter(rows -> !rows.equals(NONE)).toList();
    return each.contains(ALL) ? ALL : Expressions.chain("or", each).orElse(NONE);
  }

  private static Expression in(Expression part, Expression user) {
    if (!Expressions.any(user, part::equals)) {
      return NONE;
    }
    if (user.equals(part) || user instanceof Expression.Lambda) {
      return ALL;
    }
    if (!(user instanceof FunctionCall call) || Expressions.any(user, RandomColumns::isOwnStep)) {
      return inAny(part, user.children());
    }
    List<Expression> arguments = call.arguments();
    List<Expression> choice = new ArrayList<>();
    switch (ExpressionCompiler.canonicalName(call.name())) {
      case "if", "multiIf" -> choice.addAll(arguments);
      case "or" -> arguments.forEach(one -> choice.addAll(List.of(one, NONE)));
      case "and" ->
          arguments.forEach(one -> choice.addAll(List.of(FunctionCall.of("not", one), NONE)));
      default -> {
        return inAny(part, arguments);
      }
    }
    return inChoice(part, choice);
  }

  /**
   * For the arguments of {@code multiIf}. The part decides nothing, since its value is not known
   * yet.
   */
  private static Expression inChoice(Expression part, List<Expression> choice) {
    List<Expression> rows = new ArrayList<>();
    int next = 0;
    for (;
        next + 1 < choice.size() && !Expressions.any(choice.get(next), part::equals);
        next += 2) {
      rows.add(FunctionCall.of("notEquals", choice.get(next), NONE));
      rows.add(in(part, choice.get(next + 1)));
    }
    rows.add(inAny(part, choice.subList(next, choice.size())));
    return next == 0 ? rows.get(0) : new FunctionCall("multiIf", List.of(), rows, false);
  }
}
