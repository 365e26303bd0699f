package io.coppice.calcite;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelHomogeneousShuttle;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.AggregateCall;
import org.apache.calcite.rel.logical.LogicalAggregate;
import org.apache.calcite.rel.logical.LogicalProject;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql2rel.ConvertToChecked;

/** Rewrites a plan so that integers that overflow are an error. Calcite lets them wrap. */
final class CheckedArithmetic extends RelHomogeneousShuttle {
  private static final Set<SqlKind> SUMS = Set.of(SqlKind.SUM, SqlKind.AVG);
  private static final int SUM_DIGITS = 38;

  private CheckedArithmetic() {}

  static RelNode of(RelNode plan) {
    return plan.accept(new ConvertToChecked(plan.getCluster().getRexBuilder(), true))
        .accept(new CheckedArithmetic());
  }

  /** Calcite has no checked sum. So BIGINTs are summed as decimals, and the result is cast back. */
  @Override
  public RelNode visit(RelNode node) {
    RelNode visited = super.visit(node);
    if (!(visited instanceof LogicalAggregate aggregate)) {
      return visited;
    }
    RexBuilder rex = aggregate.getCluster().getRexBuilder();
    RelDataTypeFactory types = rex.getTypeFactory();
    RelNode input = aggregate.getInput();
    List<RexNode> fields = new ArrayList<>(rex.identityProjects(input.getRowType()));
    List<AggregateCall> calls = new ArrayList<>();
    for (AggregateCall call : aggregate.getAggCallList()) {
      RexNode argument =
          SUMS.contains(call.getAggregation().getKind())
              ? fields.get(call.getArgList().get(0))
              : null;
      if (argument != null && argument.getType().getSqlTypeName() == SqlTypeName.BIGINT) {
        RelDataType wide = types.createSqlType(SqlTypeName.DECIMAL, SUM_DIGITS, 0);
        fields.add(
            rex.makeCast(
                types.createTypeWithNullability(wide, argument.getType().isNullable()), argument));
        calls.add(call.withArgList(List.of(fields.size() - 1)));
      } else {
        calls.add(call);
      }
    }
    if (calls.equals(aggregate.getAggCallList())) {
      return aggregate;
    }
    RelNode widened =
        LogicalProject.create(input, List.of(), fields, (List<String>) null, Set.of());
    // The two flags differ, so that Calcite derives each call's type again.
    calls.replaceAll(
        call ->
            call.adaptTo(
                widened,
                call.getArgList(),
                call.filterArg,
                !aggregate.hasEmptyGroup(),
                aggregate.hasEmptyGroup()));
    RelNode summed =
        aggregate.copy(
            aggregate.getTraitSet(),
            widened,
            aggregate.getGroupSet(),
            aggregate.getGroupSets(),
            calls);
    return RelOptUtil.createCastRel(summed, aggregate.getRowType(), true);
  }
}
