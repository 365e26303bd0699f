package io.coppice.language.parse;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;

/**
 * Where the standard's precedence differs from that of the grammar, which is ClickHouse's. IN,
 * BETWEEN and the pattern operators bind more tightly than a comparison, and the brackets of IN end
 * it. Stateless.
 */
final class StandardPrecedence {
  private StandardPrecedence() {}

  /** Whether an operator behind a comparison applies to its right operand alone. */
  static boolean bindsBeforeComparison(ClickHouseParser.ValueContext operator) {
    return operator instanceof ClickHouseParser.BetweenValueContext
        || operator instanceof ClickHouseParser.EscapeValueContext
        || operator instanceof ClickHouseParser.ComparisonValueContext && !compares(operator);
  }

  private static boolean compares(ClickHouseParser.ValueContext operator) {
    return operator instanceof ClickHouseParser.ComparisonValueContext comparison
        && comparison.op.getText().matches("[=!<>]+");
  }

  /** The upper bound of BETWEEN. The operators from its first comparison on go onto the chain. */
  static ClickHouseParser.ValueContext upperBound(
      ClickHouseParser.ValueContext written, Deque<ClickHouseParser.ValueContext> chain) {
    return before(written, StandardPrecedence::compares, chain);
  }

  /** The set of IN. The operators behind its brackets go onto the chain. */
  static ClickHouseParser.ValueContext set(
      ClickHouseParser.ValueContext written, Deque<ClickHouseParser.ValueContext> chain) {
    return !written.getStart().getText().equals("(")
        ? written
        : before(
            written,
            operator ->
                !(operator instanceof ClickHouseParser.ElementValueContext
                    || operator instanceof ClickHouseParser.MemberValueContext),
            chain);
  }

  /** The part of an operand before its first operator that passes a test. */
  private static ClickHouseParser.ValueContext before(
      ClickHouseParser.ValueContext written,
      Predicate<ClickHouseParser.ValueContext> ends,
      Deque<ClickHouseParser.ValueContext> chain) {
    Deque<ClickHouseParser.ValueContext> operators = new ArrayDeque<>();
    ClickHouseParser.ValueContext operand = TreeBuilder.leftmost(written, operators);
    while (!operators.isEmpty() && !ends.test(operators.peek())) {
      operand = operators.pop();
    }
    operators.descendingIterator().forEachRemaining(chain::push);
    return operand;
  }
}
