package io.coppice.query.clause;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Placeholders;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.search.TextIndexes;
import io.coppice.query.context.Context;
import io.coppice.query.context.SizeLimit;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Guards;
import io.coppice.query.plan.InJoin;
import io.coppice.query.plan.JoinRewrite;
import io.coppice.query.plan.PlanNode;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Chooses between a set and an {@link InJoin} for each {@code column [NOT] IN (SELECT …)} that a
 * WHERE requires. It does so before the WHERE is resolved, which builds the sets.
 */
public record InSubqueries(Context context, Names names) {
  private static final Pattern OF_ANY_ORDER =
      Pattern.compile("(?i)(count|countDistinct|sum|min|max|avg|uniqExact)(OrNull)?");

  /** The names and subqueries of the SELECT. */
  public interface Names {
    Expression resolve(Expression written);

    /** The plan of a subquery that has not run, if a join may take it. */
    Optional<PlanNode> analysedAhead(Expression.Subquery subquery);

    /** Takes such a plan for a join; false if a set has used it meanwhile. */
    boolean takeAnalysed(PlanNode plan);
  }

  /** Rows, and the part of WHERE that is still to be tested, as it is written. */
  public record Joined(PlanNode rows, Optional<Expression> where) {}

  /**
   * The rows with the joins that pay. A semi join changes their order, so it must not show.
   *
   * @param items those of the SELECT, resolved
   */
  public Joined of(PlanNode rows, Select select, List<Expression> items) {
    Optional<Expression> where = select.where();
    Joined same = new Joined(rows, where);
    List<Expression> written = where.map(InSubqueries::conjuncts).orElse(List.of());
    if (written.stream().allMatch(one -> candidate(one).isEmpty()) || !isAllowed()) {
      return same;
    }
    boolean anyOrder = InJoin.areUnordered(rows) || ignoresOrder(select, items, rows.types());
    Map<Expression, InJoin> joins = new LinkedHashMap<>();
    for (Expression test : written) {
      Candidate one = candidate(test).orElse(null);
      if (one != null
          && (anyOrder || one.kind() != InJoin.Kind.IN)
          && InJoin.mayFilter(rows)
          && names.resolve(one.subject()) instanceof Identifier column
          && rows.types().containsKey(column.name())) {
        names
            .analysedAhead(one.query())
            .filter(InJoin::mayTake)
            .ifPresent(query -> joins.put(test, new InJoin(column, query, one.kind())));
      }
    }
    if (joins.isEmpty() || InJoin.canFail(rows)) {
      return same;
    }
    List<Expression> others =
        written.stream().filter(one -> !joins.containsKey(one)).map(names::resolve).toList();
    Guards guards = new Guards(rows.types());
    if (others.stream()
        .anyMatch(
            one ->
                !Effects.isRepeatable(one)
                    || guards.isRiskyKey(one)
                    || TextIndexes.searches(one))) {
      return same;
    }
    // A condition that can fail has to wait for the join.
    SafeCalls safe = new SafeCalls(rows.types());
    List<Expression> early =
        others.stream().filter(one -> !Placeholders.in(one) && safe.cannotFail(one)).toList();
    List<InJoin> chosen =
        InJoin.paying(
            List.copyOf(joins.values()), JoinRewrite.filtered(rows, early), context::compiler);
    joins.values().removeIf(one -> !chosen.contains(one) || !names.takeAnalysed(one.query()));
    PlanNode plan = rows;
    for (InJoin join : joins.values()) {
      plan = join.over(plan);
    }
    // The 1 keeps a lone number an operand of AND, which takes more types than WHERE does.
    List<Expression> rest =
        written.stream()
            .map(one -> joins.containsKey(one) ? Literal.IntegerLiteral.of(1) : one)
            .toList();
    return joins.isEmpty() ? same : new Joined(plan, Expressions.chain("and", rest));
  }

  /** The sums and extremes of floats depend on the order of rows. So does the order of groups. */
  private static boolean ignoresOrder(
      Select select, List<Expression> items, Map<String, DataType> types) {
    Set<FunctionCall> calls = new HashSet<>();
    items.forEach(item -> AggregatePlan.collectAggregates(item, calls));
    return !calls.isEmpty()
        && select.groupBy().isEmpty()
        && !select.groupByAll()
        && select.having().isEmpty()
        && select.qualify().isEmpty()
        && calls.stream().allMatch(call -> OF_ANY_ORDER.matcher(call.name()).matches())
        && calls.stream()
            .flatMap(call -> call.arguments().stream())
            .allMatch(
                one ->
                    one instanceof Identifier column
                        && types.containsKey(column.name())
                        && !types.get(column.name()).contains(DataType::isFloat));
  }

  private static List<Expression> conjuncts(Expression written) {
    if (written instanceof Expression.Parenthesized brackets) {
      return conjuncts(brackets.inner());
    }
    List<Expression> operands = Expressions.operands("and", written);
    return operands.size() == 1
        ? operands
        : operands.stream().flatMap(one -> conjuncts(one).stream()).toList();
  }

  private record Candidate(Expression subject, Expression.Subquery query, InJoin.Kind kind) {}

  /** Standard SQL writes NOT IN with {@code not}, and with {@code ifNull} for a Nullable column. */
  private static Optional<Candidate> candidate(Expression written) {
    List<Expression> negated = arguments("not", 1, written);
    if (negated.isEmpty()) {
      return candidate("in", written, InJoin.Kind.IN)
          .or(() -> candidate("notIn", written, InJoin.Kind.NOT_IN));
    }
    List<Expression> guarded = arguments("ifNull", 2, negated.get(0));
    return !guarded.isEmpty() && guarded.get(1).equals(Literal.IntegerLiteral.of(0))
        ? candidate("in", guarded.get(0), InJoin.Kind.NULL_OR_NOT_IN)
        : candidate("in", negated.get(0), InJoin.Kind.NOT_IN);
  }

  private static Optional<Candidate> candidate(String name, Expression test, InJoin.Kind kind) {
    List<Expression> sides = arguments(name, 2, test);
    return !sides.isEmpty()
            && sides.get(0) instanceof Identifier
            && sides.get(1) instanceof Expression.Subquery query
            && !query.exists()
            && query.body() instanceof Query.Body
        ? Optional.of(new Candidate(sides.get(0), query, kind))
        : Optional.empty();
  }

  /** The arguments of a call of one function; none for any other expression. */
  private static List<Expression> arguments(String name, int count, Expression written) {
    if (written instanceof Expression.Parenthesized brackets) {
      return arguments(name, count, brackets.inner());
    }
    return written instanceof FunctionCall call
            && call.name().equals(name)
            && call.parameters().isEmpty()
            && call.arguments().size() == count
        ? call.arguments()
        : List.of();
  }

  /** Limits and the demands for indexes apply to the query as it is written. */
  private boolean isAllowed() {
    Map<String, Literal> settings = context.settings();
    return QueryKeys.QUERY_PLAN_ENABLE_OPTIMIZATIONS.in(settings)
        && QueryKeys.ENABLE_JOIN_RUNTIME_FILTERS.in(settings)
        && !NullMembers.isOn(settings)
        && !SizeLimit.SET.isSet(settings)
        && LimitKeys.MAX_ROWS_TO_READ.in(settings) == 0
        && LimitKeys.MAX_BYTES_TO_READ.in(settings) == 0
        && LimitKeys.MAX_ROWS_IN_JOIN.in(settings) == 0
        && LimitKeys.MAX_BYTES_IN_JOIN.in(settings) == 0
        && LimitKeys.MAX_PARTITIONS_TO_READ.in(settings) <= 0
        && !LimitKeys.FORCE_PRIMARY_KEY.in(settings)
        && !LimitKeys.FORCE_INDEX_BY_DATE.in(settings)
        && LimitKeys.FORCE_DATA_SKIPPING_INDICES.in(settings).isBlank();
  }
}
