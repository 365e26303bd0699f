package io.coppice.calcite;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import org.apache.calcite.plan.Convention;
import org.apache.calcite.plan.RelOptRule;
import org.apache.calcite.plan.RelOptRuleCall;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.plan.RelRule;
import org.apache.calcite.rel.RelCollation;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.AggregateCall;
import org.apache.calcite.rel.core.RelFactories;
import org.apache.calcite.rel.logical.LogicalAggregate;
import org.apache.calcite.rel.logical.LogicalFilter;
import org.apache.calcite.rel.logical.LogicalProject;
import org.apache.calcite.rel.logical.LogicalSort;
import org.apache.calcite.rel.logical.LogicalTableModify;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexLiteral;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.tools.RelBuilderFactory;

/**
 * The rules that move filters, projections, limits, counts and sorts into a {@link CoppiceScan}.
 */
final class PushdownRules {
  static final RelOptRule FILTER =
      over(LogicalFilter.class, "CoppiceFilter", PushdownRules::filter);
  static final RelOptRule PROJECT =
      over(LogicalProject.class, "CoppiceProject", PushdownRules::project);
  static final RelOptRule LIMIT = over(LogicalSort.class, "CoppiceLimit", PushdownRules::limit);
  static final RelOptRule COUNT =
      over(LogicalAggregate.class, "CoppiceCount", PushdownRules::count);

  private static final RelOptRule SORTED =
      rule("CoppiceSorted", PushdownRules::openScan, PushdownRules::sorted);
  private static final RelOptRule TO_ENUMERABLE =
      rule(
          "ScanToEnumerable",
          operand -> operand.operand(CoppiceScan.class).trait(Convention.NONE).noInputs(),
          call -> call.transformTo(new EnumerableScan(call.rel(0))));
  private static final RelOptRule ONLY_INSERT =
      rule(
          "OnlyInsertIntoCoppice",
          operand -> operand.operand(LogicalTableModify.class).anyInputs(),
          PushdownRules::refuse);

  static final List<RelOptRule> ALL =
      List.of(FILTER, PROJECT, LIMIT, COUNT, SORTED, TO_ENUMERABLE, ONLY_INSERT, BooleanKeys.RULE);

  private PushdownRules() {}

  private static RelRule.Done openScan(RelRule.OperandBuilder operand) {
    return operand
        .operand(CoppiceScan.class)
        .trait(Convention.NONE)
        .predicate(scan -> scan.request().open())
        .noInputs();
  }

  private static RelOptRule over(
      Class<? extends RelNode> parent, String name, Consumer<RelOptRuleCall> action) {
    return rule(name, operand -> operand.operand(parent).oneInput(PushdownRules::openScan), action);
  }

  private static RelOptRule rule(
      String name, RelRule.OperandTransform operands, Consumer<RelOptRuleCall> action) {
    return new RuleConfig(name, operands, RelFactories.LOGICAL_BUILDER, action).toRule();
  }

  /** Exact conditions move into the scan. Those that only prune are copied, and stay above it. */
  private static void filter(RelOptRuleCall call) {
    LogicalFilter filter = call.rel(0);
    CoppiceScan scan = call.rel(1);
    ScanRequest request = scan.request();
    FilterTranslator translator = new FilterTranslator(request.table(), Optional.empty());
    List<ScanRequest.Pushed> pushed = new ArrayList<>(request.conditions());
    List<RexNode> residual = new ArrayList<>();
    List<RexNode> conditions = RelOptUtil.conjunctions(filter.getCondition());
    for (RexNode condition : conditions) {
      RexNode overTable = renumbered(condition, request.fields()::get);
      Optional<Translation> translation = translator.translate(overTable);
      // An equal translation may come from a condition that other rules have rewritten.
      if (translation.isPresent()
          && pushed.stream().noneMatch(one -> one.translation().equals(translation.get()))) {
        pushed.add(new ScanRequest.Pushed(overTable, translation.get()));
      }
      if (translation.filter(Translation::exact).isEmpty()) {
        residual.add(condition);
      }
    }
    if (pushed.size() > request.conditions().size() || residual.size() < conditions.size()) {
      pushed.sort(Comparator.comparing(one -> one.condition().toString()));
      RelNode narrowed = scan.with(request.withConditions(pushed));
      RexNode rest = RexUtil.composeConjunction(scan.getCluster().getRexBuilder(), residual);
      call.transformTo(
          residual.isEmpty() ? narrowed : filter.copy(filter.getTraitSet(), narrowed, rest));
    }
  }

  /** The scan reads only the columns that the expressions use. */
  private static void project(RelOptRuleCall call) {
    LogicalProject project = call.rel(0);
    CoppiceScan scan = call.rel(1);
    List<RexNode> values = project.getProjects();
    // A correlated subquery refers to the input's fields by their positions.
    if (!project.getVariablesSet().isEmpty() || !isUnsorted(project)) {
      return;
    }
    List<Integer> plain =
        values.stream()
            .filter(RexInputRef.class::isInstance)
            .map(value -> ((RexInputRef) value).getIndex())
            .distinct()
            .toList();
    boolean absorbed = plain.size() == values.size();
    List<Integer> used = absorbed ? plain : RelOptUtil.InputFinder.bits(values, null).asList();
    List<Integer> fields = scan.request().fields();
    RelNode narrowed =
        scan.with(scan.request().withFields(used.stream().map(fields::get).toList()));
    if (absorbed) {
      call.transformTo(narrowed);
    } else if (used.size() < fields.size()) {
      List<RexNode> moved = values.stream().map(value -> renumbered(value, used::indexOf)).toList();
      call.transformTo(project.copy(project.getTraitSet(), narrowed, moved, project.getRowType()));
    }
  }

  private static boolean isUnsorted(RelNode node) {
    RelCollation collation = node.getTraitSet().getCollation();
    return collation == null || collation.getFieldCollations().isEmpty();
  }

  private static void limit(RelOptRuleCall call) {
    LogicalSort sort = call.rel(0);
    CoppiceScan scan = call.rel(1);
    if (!(sort.fetch instanceof RexLiteral fetch)
        || (sort.offset != null && !(sort.offset instanceof RexLiteral))
        || !scan.keyOrder().satisfies(sort.getCollation())) {
      return;
    }
    BigDecimal rows = fetch.getValueAs(BigDecimal.class);
    if (sort.offset instanceof RexLiteral offset) {
      rows = rows.add(offset.getValueAs(BigDecimal.class));
    }
    if (rows.scale() == 0 && rows.toBigInteger().bitLength() < Long.SIZE) {
      boolean sorted = !sort.getCollation().getFieldCollations().isEmpty();
      RelNode limited = scan.with(scan.request().withSorted(sorted).withLimit(rows.longValue()));
      call.transformTo(
          sort.offset == null ? limited : sort.copy(sort.getTraitSet(), List.of(limited)));
    }
  }

  private static void count(RelOptRuleCall call) {
    LogicalAggregate aggregate = call.rel(0);
    CoppiceScan scan = call.rel(1);
    if (aggregate.getGroupCount() > 0
        || aggregate.getGroupSets().size() != 1
        || aggregate.getAggCallList().size() != 1) {
      return;
    }
    AggregateCall only = aggregate.getAggCallList().get(0);
    if (only.getAggregation().getKind() == SqlKind.COUNT
        && only.getArgList().isEmpty()
        && only.rexList.isEmpty()
        && only.distinctKeys == null
        && !only.isDistinct()
        && !only.hasFilter()) {
      call.transformTo(scan.with(scan.request().counted()));
    }
  }

  /** Offers the planner the same rows in the order of the key, for ORDER BY and merge joins. */
  private static void sorted(RelOptRuleCall call) {
    CoppiceScan scan = call.rel(0);
    if (!scan.keyOrder().getFieldCollations().isEmpty()) {
      call.transformTo(scan.with(scan.request().withSorted(true)));
    }
  }

  private static void refuse(RelOptRuleCall call) {
    CoppiceTable table = call.rel(0).getTable().unwrap(CoppiceTable.class);
    if (table != null) {
      throw table.onlyInsert();
    }
  }

  private static RexNode renumbered(RexNode node, IntUnaryOperator index) {
    return node.accept(
        new RexShuttle() {
          @Override
          public RexNode visitInputRef(RexInputRef field) {
            return new RexInputRef(index.applyAsInt(field.getIndex()), field.getType());
          }
        });
  }

  record RuleConfig(
      String description,
      RelRule.OperandTransform operandSupplier,
      RelBuilderFactory relBuilderFactory,
      Consumer<RelOptRuleCall> action)
      implements RelRule.Config {
    @Override
    public RelOptRule toRule() {
      return new RelRule<>(this) {
        @Override
        public void onMatch(RelOptRuleCall call) {
          action.accept(call);
        }
      };
    }

    @Override
    public RelRule.Config withRelBuilderFactory(RelBuilderFactory other) {
      return new RuleConfig(description, operandSupplier, other, action);
    }

    @Override
    public RelRule.Config withDescription(String other) {
      return new RuleConfig(other, operandSupplier, relBuilderFactory, action);
    }

    @Override
    public RelRule.Config withOperandSupplier(RelRule.OperandTransform other) {
      return new RuleConfig(description, other, relBuilderFactory, action);
    }
  }
}
