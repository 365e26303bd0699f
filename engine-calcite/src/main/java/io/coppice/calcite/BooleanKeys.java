package io.coppice.calcite;

import java.util.List;
import org.apache.calcite.plan.RelOptRule;
import org.apache.calcite.plan.RelOptRuleCall;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.plan.RelRule;
import org.apache.calcite.rel.core.RelFactories;
import org.apache.calcite.rel.logical.LogicalJoin;
import org.apache.calcite.rel.rules.SubstitutionRule;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.fun.SqlStdOperatorTable;
import org.apache.calcite.sql.type.SqlTypeUtil;
import org.apache.calcite.tools.RelBuilder;

/**
 * Replaces a join by a BOOLEAN with one by a number. The code that Calcite generates for a merge
 * join by a BOOLEAN does not compile.
 */
final class BooleanKeys extends RelRule<RelRule.Config> implements SubstitutionRule {
  static final RelOptRule RULE = new BooleanKeys();

  private BooleanKeys() {
    super(
        new PushdownRules.RuleConfig(
            "BooleanJoinKeys",
            operand ->
                operand.operand(LogicalJoin.class).predicate(BooleanKeys::hasKey).anyInputs(),
            RelFactories.LOGICAL_BUILDER,
            BooleanKeys::replace));
  }

  private static boolean hasKey(LogicalJoin join) {
    return RelOptUtil.conjunctions(join.getCondition()).stream().anyMatch(BooleanKeys::isKey);
  }

  private static boolean isKey(RexNode condition) {
    return condition instanceof RexCall call
        && (call.isA(SqlKind.EQUALS) || call.isA(SqlKind.IS_NOT_DISTINCT_FROM))
        && call.operands.stream()
            .allMatch(one -> one instanceof RexInputRef && SqlTypeUtil.isBoolean(one.getType()));
  }

  private static void replace(RelOptRuleCall call) {
    LogicalJoin join = call.rel(0);
    RelBuilder builder = call.builder();
    RexBuilder rex = builder.getRexBuilder();
    List<RexNode> conditions =
        RelOptUtil.conjunctions(join.getCondition()).stream()
            .map(one -> isKey(one) ? ofNumbers((RexCall) one, builder) : one)
            .toList();
    LogicalJoin byNumbers =
        join.copy(
            join.getTraitSet(),
            RexUtil.composeConjunction(rex, conditions),
            join.getLeft(),
            join.getRight(),
            join.getJoinType(),
            join.isSemiJoinDone());
    call.transformTo(RelOptUtil.pushDownJoinConditions(byNumbers, builder));
  }

  private static RexNode ofNumbers(RexCall key, RelBuilder builder) {
    return builder.call(
        key.getOperator(),
        key.operands.stream()
            .map(
                one ->
                    builder.call(
                        SqlStdOperatorTable.CASE,
                        one,
                        builder.literal(1),
                        builder.not(one),
                        builder.literal(0),
                        builder.getRexBuilder().makeNullLiteral(builder.literal(0).getType())))
            .toList());
  }

  @Override
  public void onMatch(RelOptRuleCall call) {
    replace(call);
  }

  @Override
  public boolean autoPruneOld() {
    return true;
  }
}
