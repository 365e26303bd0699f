package io.coppice.calcite;

import io.coppice.language.type.DataType;
import java.util.Set;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelHomogeneousShuttle;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.metadata.RelColumnOrigin;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * Lets a column without a zone meet an instant in the zone of the connection. Calcite orders a
 * TIMESTAMP and a TIMESTAMP WITH LOCAL TIME ZONE as if the first were in UTC. That is right only
 * for the instants that a schema shows as a TIMESTAMP.
 */
final class ZonelessComparisons extends RelHomogeneousShuttle {
  private ZonelessComparisons() {}

  /**
   * @param plan into whose scans nothing has been pushed
   */
  static RelNode of(RelNode plan) {
    return plan.accept(new ZonelessComparisons());
  }

  @Override
  public RelNode visit(RelNode node) {
    RelNode visited = super.visit(node);
    RexBuilder rex = visited.getCluster().getRexBuilder();
    return visited.accept(
        new RexShuttle() {
          @Override
          public RexNode visitCall(RexCall call) {
            if (!(call.isA(SqlKind.BINARY_COMPARISON) || call.isA(SqlKind.SEARCH))
                || call.operands.stream().noneMatch(ZonelessComparisons::isInstant)
                || call.operands.stream().noneMatch(one -> isZoneless(one, visited))) {
              return super.visitCall(call);
            }
            return call.isA(SqlKind.SEARCH)
                ? RexUtil.expandSearch(rex, null, call).accept(this)
                : call.clone(
                    call.getType(),
                    call.operands.stream().map(one -> asInstant(one.accept(this), rex)).toList());
          }
        });
  }

  private static boolean isInstant(RexNode time) {
    return time.getType().getSqlTypeName() == SqlTypeName.TIMESTAMP_WITH_LOCAL_TIME_ZONE;
  }

  private static RexNode asInstant(RexNode time, RexBuilder rex) {
    RelDataTypeFactory types = rex.getTypeFactory();
    RelDataType instant =
        types.createSqlType(
            SqlTypeName.TIMESTAMP_WITH_LOCAL_TIME_ZONE, time.getType().getPrecision());
    return isInstant(time)
        ? time
        : rex.makeCast(types.createTypeWithNullability(instant, time.getType().isNullable()), time);
  }

  /** Whether an expression of a node is a TIMESTAMP that comes from a column without a zone. */
  private static boolean isZoneless(RexNode time, RelNode node) {
    if (time.getType().getSqlTypeName() != SqlTypeName.TIMESTAMP) {
      return false;
    }
    ImmutableBitSet used = RelOptUtil.InputFinder.bits(time);
    int field = 0;
    for (RelNode input : node.getInputs()) {
      for (int i = 0; i < input.getRowType().getFieldCount(); i++) {
        Set<RelColumnOrigin> origins =
            used.get(field++)
                ? node.getCluster().getMetadataQuery().getColumnOrigins(input, i)
                : null;
        if (origins != null && origins.stream().anyMatch(ZonelessComparisons::isZoneless)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isZoneless(RelColumnOrigin origin) {
    CoppiceTable table = origin.getOriginTable().unwrap(CoppiceTable.class);
    return table != null
        && table
            .columns()
            .get(origin.getOriginColumnOrdinal())
            .type()
            .contains(DataType::isWithoutZone);
  }
}
