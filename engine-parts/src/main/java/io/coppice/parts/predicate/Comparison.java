package io.coppice.parts.predicate;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import java.util.Arrays;
import java.util.Optional;

/** The six comparison operators. */
public enum Comparison {
  LESS("less"),
  LESS_OR_EQUAL("lessOrEquals"),
  GREATER("greater"),
  GREATER_OR_EQUAL("greaterOrEquals"),
  EQUAL("equals"),
  NOT_EQUAL("notEquals");

  private final String function;

  Comparison(String function) {
    this.function = function;
  }

  /** The operator of a function's name. */
  public static Optional<Comparison> of(String function) {
    return Arrays.stream(values()).filter(one -> one.function.equals(function)).findFirst();
  }

  /** The operator applied to two expressions. */
  public Expression call(Expression left, Expression right) {
    return FunctionCall.operator(function, left, right);
  }

  /** Whether it holds for two values, given the sign of their difference. */
  boolean holdsFor(int sign) {
    return switch (this) {
      case LESS -> sign < 0;
      case LESS_OR_EQUAL -> sign <= 0;
      case GREATER -> sign > 0;
      case GREATER_OR_EQUAL -> sign >= 0;
      case EQUAL -> sign == 0;
      case NOT_EQUAL -> sign != 0;
    };
  }

  /** The operator for swapped operands. */
  public Comparison flipped() {
    return switch (this) {
      case LESS -> GREATER;
      case LESS_OR_EQUAL -> GREATER_OR_EQUAL;
      case GREATER -> LESS;
      case GREATER_OR_EQUAL -> LESS_OR_EQUAL;
      case EQUAL, NOT_EQUAL -> this;
    };
  }

  /** The operator that holds where this one is false, unless an operand is NaN. */
  public Comparison opposite() {
    return switch (this) {
      case LESS -> GREATER_OR_EQUAL;
      case LESS_OR_EQUAL -> GREATER;
      case GREATER -> LESS_OR_EQUAL;
      case GREATER_OR_EQUAL -> LESS;
      case EQUAL -> NOT_EQUAL;
      case NOT_EQUAL -> EQUAL;
    };
  }

  /** This bound with its end included. Other operators stay. */
  public Comparison inclusive() {
    return this == LESS ? LESS_OR_EQUAL : this == GREATER ? GREATER_OR_EQUAL : this;
  }

  /** This bound with its end excluded. Other operators stay. */
  Comparison strict() {
    return this == LESS_OR_EQUAL ? LESS : this == GREATER_OR_EQUAL ? GREATER : this;
  }

  public boolean isUpperBound() {
    return strict() == LESS;
  }

  public boolean isLowerBound() {
    return strict() == GREATER;
  }

  public boolean isBound() {
    return this != EQUAL && this != NOT_EQUAL;
  }

  /** Whether it holds for operands whose {@code compareTo} gives {@code order}. */
  boolean holds(int order) {
    return order == 0
        ? this == EQUAL || this != strict()
        : this == NOT_EQUAL || (order < 0 ? isUpperBound() : isLowerBound());
  }
}
