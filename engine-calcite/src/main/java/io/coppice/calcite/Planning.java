package io.coppice.calcite;

import java.util.List;
import org.apache.calcite.plan.RelOptLattice;
import org.apache.calcite.plan.RelOptMaterialization;
import org.apache.calcite.plan.RelOptPlanner;
import org.apache.calcite.plan.RelOptRule;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.plan.RelTraitSet;
import org.apache.calcite.plan.hep.HepMatchOrder;
import org.apache.calcite.plan.hep.HepProgram;
import org.apache.calcite.rel.RelHomogeneousShuttle;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Join;
import org.apache.calcite.rel.core.RelFactories;
import org.apache.calcite.rel.logical.LogicalFilter;
import org.apache.calcite.rel.metadata.DefaultRelMetadataProvider;
import org.apache.calcite.rel.metadata.RelMetadataProvider;
import org.apache.calcite.rel.rules.CoreRules;
import org.apache.calcite.rel.rules.JoinPushThroughJoinRule;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.tools.Program;
import org.apache.calcite.tools.Programs;

/**
 * The planner of a {@link CoppiceCalciteDriver} connection. Calcite's standard one searches all
 * join orders together with all other rules, which takes very long for many tables. This one
 * rewrites in steps, and searches only among the physical operators.
 */
final class Planning {
  private static final RelMetadataProvider METADATA = DefaultRelMetadataProvider.INSTANCE;

  private static final List<RelOptRule> FILTERS_DOWN =
      List.of(
          CoreRules.FILTER_REDUCE_EXPRESSIONS,
          CoreRules.FILTER_MERGE,
          CoreRules.FILTER_PROJECT_TRANSPOSE,
          CoreRules.FILTER_AGGREGATE_TRANSPOSE,
          CoreRules.FILTER_SET_OP_TRANSPOSE,
          CoreRules.FILTER_INTO_JOIN,
          CoreRules.JOIN_CONDITION_PUSH,
          CoreRules.PROJECT_MERGE,
          PushdownRules.FILTER);

  private static final List<RelOptRule> JOIN_SEARCH =
      List.of(CoreRules.JOIN_COMMUTE, JoinPushThroughJoinRule.LEFT, JoinPushThroughJoinRule.RIGHT);

  static final Program PROGRAM =
      Programs.sequence(
          Programs.subQuery(METADATA),
          Programs.decorrelate(),
          Programs.measure(METADATA),
          (planner, plan, traits, materializations, lattices) ->
              new MixedTimes(plan.getCluster()).everywhere(plan),
          Planning::factorDisjunctions,
          rewrite(FILTERS_DOWN),
          Programs.of(
              HepProgram.builder()
                  .addMatchOrder(HepMatchOrder.BOTTOM_UP)
                  .addRuleInstance(CoreRules.JOIN_TO_MULTI_JOIN)
                  .addRuleInstance(CoreRules.MULTI_JOIN_OPTIMIZE)
                  .build(),
              true,
              METADATA),
          Programs.trim(),
          (planner, plan, traits, materializations, lattices) -> CheckedArithmetic.of(plan),
          rewrite(
              List.of(
                  CoreRules.PROJECT_MERGE,
                  PushdownRules.FILTER,
                  PushdownRules.PROJECT,
                  PushdownRules.COUNT,
                  PushdownRules.LIMIT)),
          (planner, plan, traits, materializations, lattices) ->
              WidePlan.of(
                  plan,
                  wide -> chooseOperators(planner, wide, traits, materializations, lattices)));

  private Planning() {}

  private static Program rewrite(List<RelOptRule> rules) {
    return Programs.of(HepProgram.builder().addRuleCollection(rules).build(), true, METADATA);
  }

  /**
   * Makes {@code a AND (b OR c)} of {@code (a AND b) OR (a AND c)}, so that a join sees {@code a}.
   */
  private static RelNode factorDisjunctions(
      RelOptPlanner planner,
      RelNode plan,
      RelTraitSet traits,
      List<RelOptMaterialization> materializations,
      List<RelOptLattice> lattices) {
    return plan.accept(
        new RelHomogeneousShuttle() {
          @Override
          public RelNode visit(RelNode node) {
            RelNode visited = super.visit(node);
            if (!(visited instanceof LogicalFilter filter)) {
              return visited;
            }
            RexBuilder rex = filter.getCluster().getRexBuilder();
            RexNode factored =
                RexUtil.flatten(rex, RexUtil.pullFactors(rex, filter.getCondition()));
            return filter.copy(filter.getTraitSet(), filter.getInput(), factored);
          }
        });
  }

  /** Computes the keys of a rewritten join below it, or else Calcite would use a nested loop. */
  static RelNode withPlainKeys(Join written, Join rewritten) {
    return written.getCondition().equals(rewritten.getCondition())
        ? rewritten
        : RelOptUtil.pushDownJoinConditions(
            rewritten, RelFactories.LOGICAL_BUILDER.create(rewritten.getCluster(), null));
  }

  private static RelNode chooseOperators(
      RelOptPlanner planner,
      RelNode plan,
      RelTraitSet traits,
      List<RelOptMaterialization> materializations,
      List<RelOptLattice> lattices) {
    if (plan instanceof CoppiceScan scan
        && new EnumerableScan(scan).getTraitSet().satisfies(traits)) {
      return new EnumerableScan(scan);
    }
    JOIN_SEARCH.forEach(planner::removeRule);
    return Programs.standard(METADATA, false)
        .run(planner, plan, traits, materializations, lattices);
  }
}
