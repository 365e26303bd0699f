package io.coppice.calcite;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.calcite.adapter.enumerable.EnumerableCalc;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.AggregateCall;
import org.apache.calcite.rel.core.CorrelationId;
import org.apache.calcite.rel.core.SetOp;
import org.apache.calcite.rel.core.Uncollect;
import org.apache.calcite.rel.logical.LogicalAggregate;
import org.apache.calcite.rel.logical.LogicalAsofJoin;
import org.apache.calcite.rel.logical.LogicalCorrelate;
import org.apache.calcite.rel.logical.LogicalFilter;
import org.apache.calcite.rel.logical.LogicalJoin;
import org.apache.calcite.rel.logical.LogicalProject;
import org.apache.calcite.rel.logical.LogicalSort;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexProgram;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.sql.SqlKind;

/**
 * Rewrites a logical plan so that its times keep the digits behind the milliseconds. Scans give
 * them in the {@link WideTime wide form}, which Calcite compares, sorts, groups and joins as any
 * decimal. An operator that is not known here gets timestamps, and fails for finer digits.
 */
final class WidePlan {
  /** The aggregate functions that only compare or pass on their arguments. */
  private static final Set<SqlKind> COMPARING =
      Set.of(
          SqlKind.COUNT,
          SqlKind.MIN,
          SqlKind.MAX,
          SqlKind.ARG_MIN,
          SqlKind.ARG_MAX,
          SqlKind.MODE,
          SqlKind.ARRAY_AGG,
          SqlKind.ANY_VALUE,
          SqlKind.SINGLE_VALUE,
          SqlKind.GROUPING);

  private final RexBuilder rex;

  /** Whether the plan reads or writes a table whose times are exact. */
  private final boolean exact;

  private final Map<CorrelationId, RelDataType> outerRows = new HashMap<>();

  private WidePlan(RelNode plan) {
    this.rex = plan.getCluster().getRexBuilder();
    this.exact = hasExactTable(plan);
  }

  private static boolean hasExactTable(RelNode node) {
    return Optional.ofNullable(node.getTable())
            .flatMap(table -> table.maybeUnwrap(CoppiceTable.class))
            .filter(table -> table.options().fineTimes() == FineTimes.EXACT)
            .isPresent()
        || node.getInputs().stream().anyMatch(WidePlan::hasExactTable);
  }

  private WideExpressions over(List<RelNode> inputs, boolean fineParameters) {
    return new WideExpressions(rex, inputs, outerRows, fineParameters);
  }

  /**
   * The physical plan for a logical one, with the same row type.
   *
   * @param implementing makes the physical plan
   */
  static RelNode of(RelNode plan, UnaryOperator<RelNode> implementing) {
    WidePlan rewriting = new WidePlan(plan);
    RelNode physical = implementing.apply(rewriting.rewritten(plan));
    if (wideFields(plan, physical).isEmpty()) {
      return physical;
    }
    // The cut comes last, or the planner would sort the result by the cut times.
    WideExpressions expressions = rewriting.over(List.of(physical), false);
    List<RexNode> results =
        rewriting.fields(plan, expressions).stream().map(expressions::cut).toList();
    return EnumerableCalc.create(
        physical,
        RexProgram.create(physical.getRowType(), results, null, plan.getRowType(), rewriting.rex));
  }

  private static Set<Integer> wideFields(RelNode written, RelNode rewritten) {
    List<RelDataType> before = RelOptUtil.getFieldTypeList(written.getRowType());
    List<RelDataType> after = RelOptUtil.getFieldTypeList(rewritten.getRowType());
    return IntStream.range(0, Math.min(before.size(), after.size()))
        .filter(i -> WideTime.isWide(before.get(i), after.get(i)))
        .boxed()
        .collect(Collectors.toSet());
  }

  private List<RexNode> fields(RelNode written, WideExpressions expressions) {
    return expressions.visitList(rex.identityProjects(written.getRowType()));
  }

  private RelNode rewritten(RelNode node) {
    if (node instanceof CoppiceScan scan) {
      return scan.request().hasFineTimes() ? scan.with(scan.request().withWideTimes()) : scan;
    }
    if (node instanceof LogicalCorrelate correlate) {
      RelNode outer = rewritten(correlate.getLeft());
      outerRows.put(correlate.getCorrelationId(), outer.getRowType());
      return node.copy(node.getTraitSet(), List.of(outer, rewritten(correlate.getRight())));
    }
    List<RelNode> inputs = node.getInputs().stream().map(this::rewritten).toList();
    // A condition on other sources keeps its parameters, so that it can be pushed into them.
    WideExpressions expressions =
        over(inputs, node instanceof LogicalProject ? exact : hasExactTable(node));
    // A subquery that is still an expression reads its outer row by the types that it had.
    if (!node.getVariablesSet().isEmpty()) {
      return withInputs(node, inputs, Set.of()).accept(over(node.getInputs(), false));
    } else if (node instanceof LogicalProject project) {
      return project(project, inputs.get(0), expressions);
    } else if (node instanceof LogicalFilter filter) {
      return filter.copy(
          filter.getTraitSet(), inputs.get(0), filter.getCondition().accept(expressions));
    } else if (node instanceof LogicalJoin join) {
      return Planning.withPlainKeys(
          join,
          join.copy(
              join.getTraitSet(),
              join.getCondition().accept(expressions),
              inputs.get(0),
              inputs.get(1),
              join.getJoinType(),
              join.isSemiJoinDone()));
    } else if (node instanceof LogicalAsofJoin join) {
      return asofJoin(join, inputs);
    } else if (node instanceof LogicalAggregate aggregate) {
      return aggregate(aggregate, inputs.get(0));
    } else if (node instanceof LogicalSort
        || node instanceof Uncollect
        || node instanceof CoppiceInsert) {
      return node.copy(node.getTraitSet(), inputs);
    }
    Set<Integer> wide = new HashSet<>();
    for (int i = 0; node instanceof SetOp && i < inputs.size(); i++) {
      wide.addAll(wideFields(node.getInput(i), inputs.get(i)));
    }
    RelNode narrow = withInputs(node, inputs, wide);
    return outerRows.isEmpty() ? narrow : narrow.accept(over(node.getInputs(), false));
  }

  /** Its conditions may compare only fields, so a field is wide if the other one is. */
  private RelNode asofJoin(LogicalAsofJoin join, List<RelNode> inputs) {
    int leftCount = join.getLeft().getRowType().getFieldCount();
    List<Set<Integer>> wide =
        Stream.of(0, 1)
            .<Set<Integer>>map(i -> new HashSet<>(wideFields(join.getInput(i), inputs.get(i))))
            .toList();
    List<RexNode> conditions = new ArrayList<>(RelOptUtil.conjunctions(join.getCondition()));
    conditions.add(join.getMatchCondition());
    for (RexNode condition : conditions) {
      List<Integer> used = RelOptUtil.InputFinder.bits(condition).asList();
      if (used.stream()
          .anyMatch(
              i -> i < leftCount ? wide.get(0).contains(i) : wide.get(1).contains(i - leftCount))) {
        used.forEach(i -> wide.get(i < leftCount ? 0 : 1).add(i < leftCount ? i : i - leftCount));
      }
    }
    List<RelNode> sides =
        Stream.of(0, 1).map(i -> converted(join.getInput(i), inputs.get(i), wide.get(i))).toList();
    WideExpressions expressions = over(sides, false);
    RexCall match = (RexCall) join.getMatchCondition().accept(expressions);
    // Calcite finds the farthest row instead of the nearest if the left field comes first.
    boolean leftFirst = RelOptUtil.InputFinder.bits(match.operands.get(0)).length() <= leftCount;
    return join.copy(
        join.getTraitSet(),
        join.getCondition().accept(expressions),
        leftFirst ? RexUtil.invert(rex, match) : match,
        sides.get(0),
        sides.get(1));
  }

  private RelNode project(LogicalProject project, RelNode input, WideExpressions expressions) {
    List<RexNode> values =
        expressions.visitList(project.getProjects()).stream().map(expressions::wideIfFine).toList();
    return input.equals(project.getInput()) && values.equals(project.getProjects())
        ? project
        : LogicalProject.create(
            input, project.getHints(), values, project.getRowType().getFieldNames(), Set.of());
  }

  private RelNode aggregate(LogicalAggregate aggregate, RelNode input) {
    Set<Integer> wide = new HashSet<>(wideFields(aggregate.getInput(), input));
    for (AggregateCall call : aggregate.getAggCallList()) {
      if (!COMPARING.contains(call.getAggregation().getKind())) {
        call.getArgList().forEach(wide::remove);
      }
    }
    RelNode rows = converted(aggregate.getInput(), input, wide);
    // The two flags differ, so that Calcite derives the call's type again.
    boolean empty = aggregate.hasEmptyGroup();
    List<AggregateCall> calls =
        aggregate.getAggCallList().stream()
            .map(
                call ->
                    call.getArgList().stream().anyMatch(wide::contains)
                        ? call.adaptTo(rows, call.getArgList(), call.filterArg, !empty, empty)
                        : call)
            .toList();
    return aggregate.copy(
        aggregate.getTraitSet(), rows, aggregate.getGroupSet(), aggregate.getGroupSets(), calls);
  }

  /** The node over inputs of which only some fields are wide. */
  private RelNode withInputs(RelNode node, List<RelNode> inputs, Set<Integer> wide) {
    List<RelNode> converted =
        IntStream.range(0, inputs.size())
            .mapToObj(i -> converted(node.getInput(i), inputs.get(i), wide))
            .toList();
    return converted.equals(node.getInputs()) ? node : node.copy(node.getTraitSet(), converted);
  }

  private RelNode converted(RelNode written, RelNode rewritten, Set<Integer> wide) {
    if (wideFields(written, rewritten).equals(wide)) {
      return rewritten;
    }
    WideExpressions expressions = over(List.of(rewritten), false);
    List<RexNode> values = new ArrayList<>(fields(written, expressions));
    wide.forEach(i -> values.set(i, expressions.wide(values.get(i))));
    return LogicalProject.create(
        rewritten, List.of(), values, written.getRowType().getFieldNames(), Set.of());
  }
}
