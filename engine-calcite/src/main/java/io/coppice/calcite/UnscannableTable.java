package io.coppice.calcite;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import org.apache.calcite.plan.RelOptTable;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.type.DynamicRecordTypeImpl;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.schema.Schema;
import org.apache.calcite.schema.TranslatableTable;
import org.apache.calcite.schema.impl.AbstractTable;
import org.apache.calcite.sql2rel.InitializerExpressionFactory;

/**
 * An ordinary view, or a table of another engine. A statement may name any column of it, and then
 * fails with the reason why no scan can read it. JDBC's metadata lists it without columns.
 */
final class UnscannableTable extends AbstractTable implements TranslatableTable {
  private final Database database;
  private final String name;

  UnscannableTable(Database database, String name) {
    this.database = database;
    this.name = name;
  }

  @Override
  public RelDataType getRowType(RelDataTypeFactory types) {
    return new DynamicRecordTypeImpl(types);
  }

  @Override
  public Schema.TableType getJdbcTableType() {
    return Schema.TableType.OTHER;
  }

  @Override
  public RelNode toRel(RelOptTable.ToRelContext context, RelOptTable table) {
    throw refusal();
  }

  /** An INSERT asks for the defaults of the columns, and never for a scan. */
  @Override
  public <C> C unwrap(Class<C> wanted) {
    if (wanted == InitializerExpressionFactory.class) {
      throw refusal();
    }
    return super.unwrap(wanted);
  }

  private EngineException refusal() {
    try {
      database.scan(name);
    } catch (EngineException reason) {
      return reason;
    }
    return EngineException.of(
        ErrorCode.ABORTED, "table %s was replaced meanwhile; run the statement again", name);
  }
}
