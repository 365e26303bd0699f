package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Hints;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Keeps a condition that can fail behind its guards, which are the conditions written before it. A
 * {@linkplain Hints#prefilter prefilter} goes ahead in its place. Immutable.
 */
public final class Guards {
  private final Map<String, DataType> types;
  private final SafeCalls safe;

  /** For conditions over these columns. */
  public Guards(Map<String, DataType> types) {
    this.types = types;
    this.safe = new SafeCalls(types);
  }

  /**
   * Removes the conditions that may be tested before a step, and returns them. It adds prefilters
   * for those that must wait.
   *
   * @param conditions in the order of testing
   * @param fits whether a condition would leave the same rows before the step
   * @param dropsRows whether the step drops rows, which makes it a guard too
   */
  public List<Expression> take(
      List<Expression> conditions, Predicate<Expression> fits, boolean dropsRows) {
    List<Expression> taken = new ArrayList<>();
    boolean guarded = dropsRows;
    for (Iterator<Expression> all = conditions.iterator(); all.hasNext(); ) {
      Expression condition = all.next();
      if (!Effects.isRepeatable(condition) || !fits.test(condition)) {
        guarded |= !Hints.isHint(condition);
      } else if (guarded && canFail(condition)) {
        taken.add(Hints.prefilter(condition));
      } else {
        taken.add(condition);
        all.remove();
      }
    }
    return taken;
  }

  boolean canFail(Expression condition) {
    return !Hints.isHint(condition) && !safe.cannotFail(condition);
  }

  /** The test whether an expression needs no other columns than these. */
  Predicate<Expression> within(Set<String> columns) {
    return one -> columns.containsAll(Needed.columns(List.of(one), types));
  }

  /** Whether a condition may be tested as soon as the tables of some columns are joined. */
  boolean isReady(Expression condition, List<Expression> written, Set<String> columns) {
    Predicate<Expression> possible = within(columns).and(Effects::isRepeatable);
    return possible.test(condition)
        && (before(condition, written).allMatch(possible) || !canFail(condition));
  }

  /** Whether a condition is an equality of the two sides of a join. */
  boolean isKey(Expression condition, Set<String> left, Set<String> right) {
    return equatesColumns(condition)
        && condition.children().stream().anyMatch(within(left))
        && condition.children().stream().anyMatch(within(right));
  }

  /** Whether a join may compute a part of a condition for all rows of a side, and fail by that. */
  public boolean isRiskyKey(Expression condition) {
    return Expressions.any(condition, part -> equatesColumns(part) && canFail(part));
  }

  private boolean equatesColumns(Expression condition) {
    return condition instanceof FunctionCall call
        && (call.name().equals("equals") || call.name().equals("isNotDistinctFrom"))
        && call.arguments().size() == 2
        && call.arguments().stream().noneMatch(within(Set.of()));
  }

  /**
   * Whether a key can fail for a row of its side that a guard drops only later. Other keys do not
   * count as guards, because a join by a part of its keys can take quadratic time.
   */
  boolean isGuardedKey(
      Expression key, List<Expression> written, Set<String> left, Set<String> right) {
    return key.children().stream()
        .filter(this::canFail)
        .map(value -> within(within(left).test(value) ? left : right))
        .anyMatch(ofSide -> !before(key, written).allMatch(ofSide.or(this::equatesColumns)));
  }

  /** The conditions of a join, with its guarded keys as tests of pairs if it has another key. */
  List<Expression> withoutGuardedKeys(
      List<Expression> on, List<Expression> written, Set<String> left, Set<String> right) {
    List<Expression> keys = on.stream().filter(one -> isKey(one, left, right)).toList();
    List<Expression> guarded =
        keys.stream().filter(one -> isGuardedKey(one, written, left, right)).toList();
    return guarded.size() == keys.size()
        ? on
        : on.stream().map(one -> guarded.contains(one) ? falseForNull(one) : one).toList();
  }

  /** The AND of conditions. A plain AND would compute an operand even where its guard is NULL. */
  public Optional<Expression> inTurn(List<Expression> conditions) {
    return Expressions.chain(
        "and",
        conditions.stream().skip(1).anyMatch(this::canFail)
            ? conditions.stream().map(Guards::falseForNull).toList()
            : conditions);
  }

  /** A condition in a form that no join takes for a key. */
  public static Expression falseForNull(Expression condition) {
    return FunctionCall.of("ifNull", condition, Literal.IntegerLiteral.of(0));
  }

  /** The condition in a test of pairs or in a prefilter; empty for any other expression. */
  static Optional<Expression> unwrapped(Expression test) {
    return test.children().stream()
        .findFirst()
        .filter(inner -> falseForNull(inner).equals(test))
        .or(() -> Hints.prefiltered(test));
  }

  private static Stream<Expression> before(Expression condition, List<Expression> written) {
    return written.stream()
        .takeWhile(one -> !one.equals(condition))
        .filter(one -> !Hints.isHint(one));
  }
}
