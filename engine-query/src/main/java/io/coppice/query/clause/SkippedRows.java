package io.coppice.query.clause;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Keeps the checks of {@link CorrectedCalls} from failing for rows that an aggregate function
 * skips: those with NULL in place of a tuple, and those that its condition rules out. Stateless.
 */
public final class SkippedRows {
  /** These have a value for no rows. Others would be NULL if all rows were. */
  private static final Pattern NEVER_NULL =
      Pattern.compile("(?i)(count|uniq|groupArray|groupUniqArray|array_agg).*");

  private SkippedRows() {}

  /** A corrected call of an aggregate function, or an expression of such calls. */
  public static FunctionCall unchecked(FunctionCall call, CorrectedCalls calls) {
    if (!Effects.isRepeatable(call)) {
      return call; // the test of a row would not see the value that is aggregated
    }
    List<Expression> arguments = new ArrayList<>(call.arguments());
    List<Expression> tests = new ArrayList<>();
    // A state keeps its type, unless it skips the rows already, as it does in a shard's SELECT.
    boolean isState = call.name().contains("State");
    for (int i = 0; i < arguments.size(); i++) {
      Expression choice = CorrectedCalls.withoutNullCheck(arguments.get(i));
      if (!choice.equals(arguments.get(i))
          && (!isState || skipsNull(call, choice))
          && calls.typeOf(choice).filter(DataType::isTuple).isPresent()) {
        arguments.set(i, choice);
        tests.add(FunctionCall.of("isNotNull", choice));
      }
    }
    FunctionCall plain = new FunctionCall(call.name(), call.parameters(), arguments, false);
    if (tests.isEmpty()) {
      return withLazySeconds(call, calls);
    }
    FunctionCall skipping = withLazySeconds(VariantNulls.onlyIf(plain, tests), calls);
    Optional<DataType> type = calls.typeOf(skipping);
    if (isState
        || NEVER_NULL.matcher(call.name()).matches()
        || type.isEmpty()
        || type.get().nullable()) {
      return skipping;
    }
    Expression condition = skipping.arguments().get(skipping.arguments().size() - 1);
    Expression allNull =
        FunctionCall.of(
            "and",
            FunctionCall.of(
                "equals", FunctionCall.of("countIf", condition), Literal.IntegerLiteral.of(0)),
            VariantNulls.CONDITIONAL.matcher(call.name()).matches()
                ? isPositive(FunctionCall.of("countIf", call.arguments().get(arguments.size() - 1)))
                : isPositive(FunctionCall.of("count")));
    FunctionCall choice = FunctionCall.of("if", allNull, new Literal.NullLiteral(), skipping);
    return type.get().isTuple()
        ? calls.one(choice)
        : (FunctionCall) ExpressionCompiler.stored(choice, type.get());
  }

  private static boolean skipsNull(FunctionCall call, Expression value) {
    return VariantNulls.CONDITIONAL.matcher(call.name()).matches()
        && Expressions.operands("and", call.arguments().get(call.arguments().size() - 1))
            .contains(FunctionCall.of("isNotNull", value));
  }

  private static Expression isPositive(Expression count) {
    return FunctionCall.of("greater", count, Literal.IntegerLiteral.of(0));
  }

  private static FunctionCall withLazySeconds(FunctionCall call, CorrectedCalls calls) {
    if (!VariantNulls.CONDITIONAL.matcher(call.name()).matches() || call.arguments().size() < 2) {
      return call;
    }
    List<Expression> arguments = new ArrayList<>(call.arguments());
    Expression condition = arguments.get(arguments.size() - 1);
    for (int i = 0; i < arguments.size() - 1; i++) {
      Expression value = arguments.get(i);
      boolean isGuarded =
          value instanceof FunctionCall choice
              && choice.name().equals("if")
              && choice.arguments().indexOf(condition) == 0;
      Optional<DataType> type =
          !isGuarded && Expressions.any(value, calls::checksSeconds)
              ? calls.typeOf(value)
              : Optional.empty();
      if (type.isPresent()) {
        Expression other =
            FunctionCall.of("defaultValueOfTypeName", new Literal.StringLiteral(type.get().text()));
        arguments.set(i, FunctionCall.of("if", condition, value, other));
      }
    }
    return arguments.equals(call.arguments())
        ? call
        : new FunctionCall(call.name(), call.parameters(), arguments, false);
  }
}
