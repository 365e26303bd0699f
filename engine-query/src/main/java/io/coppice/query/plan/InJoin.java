package io.coppice.query.plan;

import io.coppice.base.check.Threshold;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.exec.OutputColumn;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * {@code column [NOT] IN (query)} as a semi or anti join. That holds the outer rows, and their keys
 * filter the tables of the query. A set would need all rows of the query first.
 *
 * @param query analysed, with one column
 */
public record InJoin(Identifier column, PlanNode query, Kind kind) {
  /** Which rows pass. */
  public enum Kind {
    IN,
    NOT_IN,
    NULL_OR_NOT_IN
  }

  private static final int MIN_MEMBERS_OF_ROW = 8;

  /**
   * Whether a query is large, and nothing shows which of its rows were computed. It reads nothing.
   */
  public static boolean mayTake(PlanNode query) {
    return query.columns().size() == 1
        && Threshold.PLAN_SET_ROWS.isExceededBy((long) Estimates.largestTable(query))
        && Plans.leavesNoTrace(query)
        && Estimates.areSampled(query);
  }

  /** Whether a join may give some rows in another order, and their number can be estimated. */
  public static boolean mayFilter(PlanNode rows) {
    return Estimates.areSampled(rows)
        && Plans.leavesNoTrace(rows)
        && rows.types().size() == rows.columns().size()
        && !Plans.has(
            rows,
            node ->
                node instanceof PlanNode.Sort
                    || node instanceof PlanNode.Limit
                    || node instanceof PlanNode.Window
                    || node instanceof PlanNode.ArrayJoin);
  }

  /** Whether rows come from a join whose sides may change places, so that they have no order. */
  public static boolean areUnordered(PlanNode rows) {
    return !(rows instanceof PlanNode.Union)
        && (rows instanceof PlanNode.Join join
            ? JoinOrder.reorders(join)
                    && Threshold.PLAN_FEW_JOINED_ROWS.isExceededBy(
                        (long) Estimates.unfiltered(join.right()))
                || areUnordered(join.left())
            : rows.inputs().stream().anyMatch(InJoin::areUnordered));
  }

  /**
   * Whether a step of a plan can fail. A set would move below it, and might spare it the bad rows.
   */
  public static boolean canFail(PlanNode rows) {
    return Plans.has(
        rows,
        node -> {
          if (node instanceof PlanNode.Read read
              && (read.source().limitsPartitions()
                  || read.source().storedTable().filter(InJoin::canFailToRead).isPresent())) {
            return true;
          }
          Map<String, DataType> types = new HashMap<>();
          node.inputs().forEach(input -> types.putAll(input.types()));
          return !node.expressions().stream()
              .filter(one -> !(one instanceof Identifier))
              .allMatch(new SafeCalls(types)::cannotFail);
        });
  }

  /** A read computes an ALIAS, and the default of a column that a part lacks. */
  private static boolean canFailToRead(TableDefinition table) {
    return table.columns().stream()
        .flatMap(column -> column.expression().stream())
        .anyMatch(one -> Expressions.any(one, Identifier.class::isInstance));
  }

  /** Those of some joins that cost less than sets, for outer rows with their other conditions. */
  public static List<InJoin> paying(
      List<InJoin> joins,
      PlanNode outer,
      Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    Estimates estimates = new Estimates();
    FilterMoves moves =
        new FilterMoves(FilterMoves.Reach.ALL, new Planning(compilers, estimates, false, () -> {}));
    PlanNode rows = moves.of(outer);
    return Threshold.JOIN_FILTER_MEMBERS.isExceededBy((long) estimates.rows(rows))
        ? List.of()
        : joins.stream().filter(one -> one.pays(rows, moves.of(one.query), estimates)).toList();
  }

  private boolean pays(PlanNode outer, PlanNode inner, Estimates estimates) {
    OutputColumn member = query.columns().get(0);
    DataType type = outer.types().get(column.name()).bare();
    return type.equals(member.type().bare())
        && ProbedRead.isExact(type)
        && !(kind == Kind.IN && isIndexedAndLarger(outer, inner))
        && !ProbedRead.of(inner, Identifier.of(member.name())).isEmpty()
        && Threshold.PLAN_SET_ROWS.isExceededBy((long) estimates.rows(inner))
        && estimates.rows(inner) > MIN_MEMBERS_OF_ROW * estimates.rows(outer);
  }

  /** Whether a set of IN would let an index of a large outer table choose granules. */
  private boolean isIndexedAndLarger(PlanNode outer, PlanNode inner) {
    return ProbedRead.of(outer, column).stream()
        .anyMatch(
            one ->
                one.isIndexed()
                    && Estimates.largestTable(one.read()) > Estimates.largestTable(inner));
  }

  /** The rows that pass. */
  public PlanNode over(PlanNode all) {
    PlanNode rows =
        kind == Kind.NOT_IN && all.types().get(column.name()).holdsNull()
            ? JoinRewrite.filtered(all, List.of(FunctionCall.of("isNotNull", column)))
            : all;
    OutputColumn member = query.columns().get(0);
    String name = Expressions.free("member of subquery", rows.types()::containsKey);
    PlanNode members =
        new PlanNode.Compute(
            new PlanNode.Subquery(query, List.of()),
            List.of(new OutputColumn(name, member.type())),
            List.of(Identifier.of(member.name())));
    PlanNode.Join pairs =
        PlanNode.Join.inner(
            PlanNode.Compute.of(rows),
            members,
            List.of(FunctionCall.of("equals", column, Identifier.of(name))));
    return new PlanNode.Join(
        pairs.left(),
        members,
        Join.Kind.LEFT,
        kind == Kind.IN ? Join.Strictness.SEMI : Join.Strictness.ANTI,
        pairs.conditions(),
        Map.of(),
        kind == Kind.IN ? pairs.columns() : rows.columns());
  }
}
