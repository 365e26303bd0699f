package io.coppice.calcite;

import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.table.ColumnDefinition;
import java.util.List;
import org.apache.calcite.plan.RelOptTable;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.schema.ColumnStrategy;
import org.apache.calcite.sql.SqlBasicFunction;
import org.apache.calcite.sql.SqlOperator;
import org.apache.calcite.sql.type.OperandTypes;
import org.apache.calcite.sql.type.ReturnTypes;
import org.apache.calcite.sql2rel.InitializerContext;
import org.apache.calcite.sql2rel.NullInitializerExpressionFactory;

/** Marks the columns that an INSERT leaves out, so that the engine computes their defaults. */
final class ColumnDefaults extends NullInitializerExpressionFactory {
  /** Not deterministic, so that Calcite does not try to evaluate it. */
  private static final SqlOperator LEFT_OUT =
      SqlBasicFunction.create("COLUMN_DEFAULT", ReturnTypes.BOOLEAN, OperandTypes.NILADIC)
          .withDeterministic(false);

  private final List<ColumnDefinition> columns;

  ColumnDefaults(List<ColumnDefinition> columns) {
    this.columns = columns;
  }

  static boolean isLeftOut(RexNode value) {
    return value instanceof RexCall call && call.getOperator().equals(LEFT_OUT);
  }

  @Override
  public ColumnStrategy generationStrategy(RelOptTable table, int column) {
    return columns.get(column).defaultKind() == DefaultKind.DEFAULT
        ? ColumnStrategy.DEFAULT
        : ColumnStrategy.STORED;
  }

  @Override
  public RexNode newColumnDefaultValue(RelOptTable table, int column, InitializerContext context) {
    RelDataType type = table.getRowType().getFieldList().get(column).getType();
    return context.getRexBuilder().makeCall(type, LEFT_OUT, List.of());
  }
}
