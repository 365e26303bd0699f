package io.coppice.query.source;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import java.math.BigInteger;
import java.util.List;
import java.util.Set;

/** Bounds, both included, outside which no value of the column {@code number} meets a condition. */
record NumberRange(BigInteger min, BigInteger max) {
  private static final BigInteger LAST = BigInteger.TWO.pow(Long.SIZE).subtract(BigInteger.ONE);
  private static final NumberRange ALL = new NumberRange(BigInteger.ZERO, LAST);

  static NumberRange of(Context context, Expression condition) {
    if (!(condition.bare() instanceof Expression.FunctionCall call)) {
      return ALL;
    }
    List<Expression> sides = call.arguments().stream().map(Expression::bare).toList();
    if (call.name().equals("and") || call.name().equals("or")) {
      return sides.stream()
          .map(side -> of(context, side))
          .reduce(call.name().equals("and") ? NumberRange::within : NumberRange::around)
          .orElse(ALL);
    }
    int at = sides.indexOf(Expression.Identifier.of("number"));
    if (at < 0 || sides.size() != 2) {
      return ALL;
    }
    Expression other = sides.get(1 - at);
    return switch (call.name()) {
      case "equals" -> ofValues(context, other);
      case "in" -> at == 0 ? ofValues(context, other) : ALL;
      case "less", "lessOrEquals", "greater", "greaterOrEquals" -> {
        NumberRange value = ofValues(context, other);
        yield call.name().startsWith("less") == (at == 0)
            ? new NumberRange(BigInteger.ZERO, value.max)
            : new NumberRange(value.min, LAST);
      }
      default -> ALL;
    };
  }

  /** The bounds of a constant number, or of a list of them. */
  private static NumberRange ofValues(Context context, Expression value) {
    if (value.bare() instanceof Expression.FunctionCall list
        && Set.of("tuple", "array").contains(list.name())) {
      return list.arguments().stream()
          .map(one -> ofValues(context, one))
          .reduce(NumberRange::around)
          .orElse(ALL);
    }
    Literal constant =
        Conditions.constant(context, value, type -> type.isInteger() || type.isFloat())
            .orElse(null);
    if (constant instanceof Literal.IntegerLiteral whole) {
      return new NumberRange(whole.value(), whole.value());
    }
    if (constant instanceof Literal.FloatLiteral real && Math.abs(real.value()) < 0x1p53) {
      return new NumberRange(
          BigInteger.valueOf((long) Math.floor(real.value())),
          BigInteger.valueOf((long) Math.ceil(real.value())));
    }
    return ALL;
  }

  private NumberRange within(NumberRange other) {
    return new NumberRange(/* min= */ min.max(other.min), /* max= */ max.min(other.max));
  }

  private NumberRange around(NumberRange other) {
    return new NumberRange(min.min(other.min), max.max(other.max));
  }
}
