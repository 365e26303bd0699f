package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.query.clause.NullMembers;
import io.coppice.query.plan.Expressions;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Compares a value with members that differ from row to row: IN with columns or a correlated
 * subquery, and ANY or ALL with an array. It takes and gives resolved expressions.
 */
final class Memberships {
  private static final Set<String> COMPARISONS =
      Set.of("equals", "notEquals", "less", "lessOrEquals", "greater", "greaterOrEquals");
  private static final Set<String> IN = Set.of("in", "notIn", "globalIn", "globalNotIn");
  private static final Literal FALSE = Literal.IntegerLiteral.of(0);

  private final Function<Expression, Optional<DataType>> types;
  private final Set<String> columns;

  private final Map<String, Literal> settings;

  /**
   * @param types gives the type of an expression, if it is known yet
   */
  Memberships(
      Function<Expression, Optional<DataType>> types,
      Set<String> columns,
      Map<String, Literal> settings) {
    this.settings = settings;
    this.types = types;
    this.columns = columns;
  }

  static boolean isIn(FunctionCall call) {
    return IN.contains(call.name());
  }

  /** An IN whose members are not constant, as comparisons. Any other expression stays. */
  Expression in(Expression resolved) {
    if (!(resolved instanceof FunctionCall call)
        || !isIn(call)
        || call.arguments().size() != 2
        || call.arguments().get(1) instanceof Subquery
        || NameResolver.isConstant(call.arguments().get(1))) {
      return resolved;
    }
    Expression value = call.arguments().get(0);
    Expression set = call.arguments().get(1);
    if (isList(set, value)) {
      List<Expression> tests =
          ((FunctionCall) set).arguments().stream().map(member -> equal(value, member)).toList();
      return result(call.name(), value, Expressions.chain("or", tests).orElseThrow());
    }
    return types
        .apply(set)
        .map(
            type ->
                depth(type, DataType::isArray) > depth(value, DataType::isArray)
                    ? inArray(call.name(), value, set)
                    : type.bare().isTuple() && depth(value, DataType::isTuple) == 0
                        ? resolved
                        : result(call.name(), value, equal(value, set)))
        .orElse(resolved);
  }

  /** Whether brackets hold the members, and are not themselves the only one. */
  private boolean isList(Expression set, Expression value) {
    if (!(set instanceof FunctionCall list) || list.arguments().isEmpty()) {
      return false;
    }
    Predicate<DataType> kind = list.name().equals("tuple") ? DataType::isTuple : DataType::isArray;
    return (list.name().equals("tuple") || list.name().equals("array"))
        && list.arguments().stream().anyMatch(one -> depth(one, kind) >= depth(value, kind));
  }

  private Expression inArray(String function, Expression value, Expression array) {
    Identifier member = parameter(value);
    return result(function, value, exists(member, equal(value, member), array));
  }

  /** The argument of ANY, SOME or ALL on the right of a written comparison. */
  static Optional<Expression> quantified(FunctionCall written) {
    return COMPARISONS.contains(written.name())
            && written.arguments().size() == 2
            && written.arguments().get(1) instanceof FunctionCall right
            && right.arguments().size() == 1
            && right.parameters().isEmpty()
            && right.name().matches("(?i)ANY|SOME|ALL")
            && !AddedFunctions.has(right.name())
            && !(right.arguments().get(0) instanceof Expression.Asterisk)
            && !(right.arguments().get(0) instanceof Expression.Columns)
        ? Optional.of(right.arguments().get(0))
        : Optional.empty();
  }

  /**
   * A comparison with ANY or ALL elements of an array. It is empty if the types show that {@code
   * any} is the aggregate function.
   */
  Optional<Expression> compared(FunctionCall written, Expression value, Expression array) {
    String quantifier = ((FunctionCall) written.arguments().get(1)).name().toUpperCase(Locale.ROOT);
    Optional<DataType> type = types.apply(array);
    if (type.isEmpty()
        || types.apply(value).isEmpty()
        || depth(array, DataType::isArray) <= depth(value, DataType::isArray)) {
      return Optional.empty();
    }
    boolean all = quantifier.equals("ALL");
    boolean nullElements = type.get().contains(DataType::nullable);
    if (written.name().equals(all ? "notEquals" : "equals")
        && NameResolver.isConstant(array)
        && !nullElements
        && !matchesNull(value)
        && depth(value, DataType::isTuple) == 0) {
      // Indexes know IN.
      return Optional.of(
          FunctionCall.of(
              all ? "or" : "and",
              inFindsMore(types.apply(value).get(), type.get())
                  ? each(written.name(), all, value, array, false)
                  : FunctionCall.of(all ? "empty" : "notEmpty", array),
              FunctionCall.of(all ? "notIn" : "in", value, array)));
    }
    return Optional.of(each(written.name(), all, value, array, nullElements));
  }

  /** Unlike {@code =}, IN finds NaN, and finds a day among its times. */
  private static boolean inFindsMore(DataType value, DataType array) {
    return value.contains(DataType::isFloat) && array.contains(DataType::isFloat)
        || value.contains(DataType::isDateOrDate32)
            && array.contains(one -> one.isDateTime() || one.isDateTime64());
  }

  private Expression each(
      String comparison, boolean all, Expression value, Expression array, boolean nullElements) {
    Identifier member = parameter(value);
    Expression test = FunctionCall.of(comparison, value, member);
    Expression decides = all ? FunctionCall.of("not", test) : test;
    Expression found = exists(member, FunctionCall.of("ifNull", decides, FALSE), array);
    if (nullElements || mayBeNull(value)) {
      Expression unknown = exists(member, FunctionCall.of("isNull", test), array);
      found =
          FunctionCall.of(
              "or", found, FunctionCall.of("if", unknown, new Literal.NullLiteral(), FALSE));
    }
    return all ? FunctionCall.of("not", found) : found;
  }

  /** Whether IN would take a NULL of this left side for a value. */
  boolean matchesNull(Expression value) {
    return NullMembers.isOn(settings)
        && NullMembers.matters(NullMembers.side(types.apply(value), settings));
  }

  /** As with a list of constants, a member that is NULL equals nothing by default. */
  private Expression equal(Expression value, Expression member) {
    return matchesNull(value)
        ? FunctionCall.of("isNotDistinctFrom", value, member)
        : FunctionCall.of("ifNull", FunctionCall.of("equals", value, member), FALSE);
  }

  /** IN or NOT IN, given whether the value was found. Both are NULL for NULL. */
  Expression result(String function, Expression value, Expression found) {
    Expression result = function.matches(".*[nN]otIn") ? FunctionCall.of("not", found) : found;
    boolean nullable =
        !NullMembers.isOn(settings) && types.apply(value).map(DataType::nullable).orElse(true);
    return nullable
        ? FunctionCall.of("if", FunctionCall.of("isNull", value), new Literal.NullLiteral(), result)
        : result;
  }

  private boolean mayBeNull(Expression value) {
    return types.apply(value).map(type -> type.contains(DataType::nullable)).orElse(true);
  }

  private static Expression exists(Identifier member, Expression test, Expression array) {
    return FunctionCall.of("arrayExists", new Lambda(List.of(member.name()), test), array);
  }

  /** The parameter of a lambda that compares each element with a value. */
  private Identifier parameter(Expression value) {
    if (!Effects.isRepeatable(value)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s is not deterministic, and would be computed again for each element of the"
              + " array that it is compared with; compute it as a column of a subquery, and"
              + " compare that column",
          value.text());
    }
    Set<String> taken = new HashSet<>(columns);
    value.collectNames(taken);
    return Identifier.of(Expressions.free("member", name -> ExpressionRewriter.hides(name, taken)));
  }

  private int depth(Expression value, Predicate<DataType> kind) {
    return types.apply(value).map(type -> depth(type, kind)).orElse(0);
  }

  private static int depth(DataType type, Predicate<DataType> kind) {
    return kind.test(type.bare())
        ? 1 + type.bare().children().stream().mapToInt(one -> depth(one, kind)).max().orElse(0)
        : 0;
  }
}
