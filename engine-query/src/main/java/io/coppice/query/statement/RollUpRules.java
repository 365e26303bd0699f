package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.CreateTable.Assignment;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.language.statement.CreateTable.TtlElement;
import io.coppice.parts.aggregate.AggregateFunctions;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Checks the SET of a new TTL GROUP BY. No row records that it was rolled up, so a later merge
 * aggregates it again, alone or with further rows. Stateless.
 */
final class RollUpRules {
  /** Aggregate functions that give one of their values. */
  private static final Pattern CHOOSING =
      Pattern.compile("(?i)(min|max|any(Last)?|argM(in|ax)|(first|last)_value)(SimpleState)?");

  /** Further aggregate functions that give the same for their results as for the values. */
  private static final Pattern COMBINING =
      Pattern.compile(
          "(?i)(sum(WithOverflow|Kahan)?|groupBit(And|Or|Xor)|(sum|min|max)(Map|ForEach).*"
              + "|group(Uniq)?ArrayArray)(SimpleState)?|.*MergeState");

  private static final Pattern ROUNDING_TIME =
      Pattern.compile("(?i)toStartOf.*|toMonday|toDate.*|date_?trunc");

  /** Further functions that leave their own results as they are. */
  private static final Pattern IDEMPOTENT =
      Pattern.compile(
          "(?i)_?CAST|to(U?Int|Float|Decimal)\\d+|toString|round|floor|ceil|trunc|greatest|least"
              + "|ifNull|coalesce|assumeNotNull|arraySort|arrayDistinct");

  /** The types that hold a sum. A narrower one would cut the result of an earlier merge. */
  private static final String WIDE = "(U?Int(64|128|256)|Float64|Decimal(128|256))";

  private static final Pattern CONVERTING =
      Pattern.compile("(?i)to" + WIDE + "|ifNull|coalesce|assumeNotNull");

  private static final Pattern CASTING = Pattern.compile("(?i)_?CAST");
  private static final Pattern WIDE_TYPE = Pattern.compile("\\b" + WIDE + "\\b|Decimal\\((38|76),");

  private static final Pattern ADDING = Pattern.compile("(?i)plus|add[a-z]+|date_?add");

  private RollUpRules() {}

  /**
   * Refuses a rule whose rows would have to move, or whose values depend on how often it runs.
   *
   * @param keys the columns of the table's keys
   */
  static void check(TtlElement rule, Set<String> keys) {
    if (!(rule.action() instanceof TtlAction.GroupBy group)) {
      return;
    }
    for (Assignment set : group.assignments()) {
      if (keys.contains(set.column()) && !chooses(set.expression(), set.column())) {
        throw EngineException.of(
            ErrorCode.BAD_TTL_EXPRESSION,
            "TTL GROUP BY computes new values for the key column %s, which could move rows"
                + " out of order; remove that assignment from SET. With %s = 1 the rule is"
                + " accepted, but a group keeps its original rows if its new row would be out of"
                + " order or in another partition",
            set.column(),
            ChangeKeys.ALLOW_SUSPICIOUS_TTL_EXPRESSIONS);
      }
    }
    if (postponesExpiry(rule, group)) {
      return;
    }
    for (Assignment set : group.assignments()) {
      if (!isRepeatable(set.expression(), set.column(), group)) {
        throw EngineException.of(
            ErrorCode.BAD_TTL_EXPRESSION,
            "TTL GROUP BY: %1$s = %2$s would change each time that a merge aggregates its"
                + " own results. Aggregate the column itself, as in %1$s = sum(%1$s); to count"
                + " rows, give that column DEFAULT 1 and sum it. With %3$s = 1 the rule is kept,"
                + " and its values drift",
            set.column(),
            set.expression().text(),
            ChangeKeys.ALLOW_SUSPICIOUS_TTL_EXPRESSIONS);
      }
    }
  }

  private static boolean chooses(Expression value, String column) {
    return value.bare() instanceof FunctionCall call
        ? (is(CHOOSING, call) || is(ROUNDING_TIME, call))
            && call.arguments().stream().anyMatch(one -> chooses(one, column))
        : isColumn(value, column);
  }

  /** Whether SET gives the result a later time of expiry, so that the rule leaves it alone. */
  private static boolean postponesExpiry(TtlElement rule, TtlAction.GroupBy group) {
    List<Identifier> inputs = ExpressionRewriter.freeNames(rule.expression());
    return group.assignments().stream()
        .anyMatch(
            set ->
                inputs.contains(Identifier.of(set.column()))
                    && set.expression().bare() instanceof FunctionCall call
                    && is(ADDING, call));
  }

  private static boolean isRepeatable(Expression value, String column, TtlAction.GroupBy group) {
    if (!ExpressionRewriter.any(
        value, one -> one instanceof FunctionCall call && AggregateFunctions.known(call.name()))) {
      return true; // a key, a constant or a program's own function
    }
    if (!(value.bare() instanceof FunctionCall call) || call.arguments().isEmpty()) {
      return false;
    }
    if (is(ROUNDING_TIME, call) || is(IDEMPOTENT, call)) {
      return call.arguments().stream().allMatch(one -> isRepeatable(one, column, group));
    }
    Expression first = call.arguments().get(0);
    if (call.name().equals("arrayFlatten")) {
      return first.bare().equals(FunctionCall.of("groupArray", Identifier.of(column)));
    }
    if (isWeightedMean(call, column, group)) {
      return true;
    }
    return is(CHOOSING, call)
        ? keeps(first, column) || isUnchanged(first, call, group)
        : is(COMBINING, call) && (converts(first, column) || isAssigned(first, call, group));
  }

  /** Whether a call is the mean of a column, weighted by another that the rule sums. */
  private static boolean isWeightedMean(FunctionCall call, String column, TtlAction.GroupBy group) {
    Identifier value = Identifier.of(column);
    return group.assignments().stream()
        .anyMatch(
            set -> {
              Identifier weight = Identifier.of(set.column());
              FunctionCall total = FunctionCall.of("sum", weight);
              return set.expression().bare().equals(total)
                  && (call.equals(FunctionCall.of("avgWeighted", value, weight))
                      || call.equals(quotient(value, weight, total))
                      || call.equals(quotient(weight, value, total)));
            });
  }

  private static FunctionCall quotient(Expression one, Expression other, Expression total) {
    return FunctionCall.operator(
        "divide", FunctionCall.of("sum", FunctionCall.operator("multiply", one, other)), total);
  }

  /** Whether an expression is a column, perhaps in a wide type or with a value for NULL. */
  private static boolean converts(Expression value, String column) {
    return value.bare() instanceof FunctionCall call
        ? (is(CONVERTING, call)
                || (is(CASTING, call)
                    && WIDE_TYPE
                        .matcher(call.arguments().get(call.arguments().size() - 1).text())
                        .find()))
            && !call.arguments().isEmpty()
            && converts(call.arguments().get(0), column)
        : isColumn(value, column);
  }

  /** Whether an expression is a column, perhaps rounded. */
  private static boolean keeps(Expression value, String column) {
    return value.bare() instanceof FunctionCall call
        ? (is(ROUNDING_TIME, call) || is(IDEMPOTENT, call))
            && call.arguments().stream().anyMatch(one -> keeps(one, column))
        : isColumn(value, column);
  }

  /** Whether an aggregate finds the same again in the result, though it reads other columns. */
  private static boolean isUnchanged(Expression read, FunctionCall call, TtlAction.GroupBy group) {
    return isAssigned(read, call, group)
        || ExpressionRewriter.freeNames(read).stream()
            .allMatch(
                name ->
                    group.keys().stream().anyMatch(key -> isColumn(key, name.name()))
                        || (call.name().equalsIgnoreCase("any")
                            && group.assignments().stream()
                                .noneMatch(set -> set.column().equals(name.name()))));
  }

  /** Whether the column that an aggregate reads is given that aggregate too. */
  private static boolean isAssigned(Expression read, FunctionCall call, TtlAction.GroupBy group) {
    return group.assignments().stream()
        .anyMatch(set -> isColumn(read, set.column()) && set.expression().bare().equals(call));
  }

  private static boolean isColumn(Expression value, String column) {
    return value.bare() instanceof Identifier name && name.name().equals(column);
  }

  private static boolean is(Pattern names, FunctionCall call) {
    return names.matcher(call.name()).matches();
  }
}
