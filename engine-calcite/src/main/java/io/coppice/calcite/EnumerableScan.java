package io.coppice.calcite;

import java.util.function.Function;
import org.apache.calcite.DataContext;
import org.apache.calcite.adapter.enumerable.EnumerableConvention;
import org.apache.calcite.adapter.enumerable.EnumerableRel;
import org.apache.calcite.adapter.enumerable.EnumerableRelImplementor;
import org.apache.calcite.adapter.enumerable.JavaRowFormat;
import org.apache.calcite.adapter.enumerable.PhysTypeImpl;
import org.apache.calcite.linq4j.AbstractEnumerable;
import org.apache.calcite.linq4j.Enumerable;
import org.apache.calcite.linq4j.Enumerator;
import org.apache.calcite.linq4j.tree.Blocks;

/** A scan that is executed. Nothing more is pushed into it. */
final class EnumerableScan extends CoppiceScan implements EnumerableRel {
  EnumerableScan(CoppiceScan logical) {
    super(
        logical.getCluster(),
        logical.getTraitSet().replace(EnumerableConvention.INSTANCE),
        logical.getTable(),
        logical.request());
  }

  @Override
  public String getRelTypeName() {
    return "CoppiceScan";
  }

  /** The rows of one execution. */
  Enumerable<Object> rows(StatementScans.Scan place, DataContext context) {
    return new AbstractEnumerable<>() {
      @Override
      public Enumerator<Object> enumerator() {
        return new ScanEnumerator(request(), place, getCluster().getTypeFactory(), context);
      }
    };
  }

  @Override
  public Result implement(EnumerableRelImplementor implementor, Prefer prefer) {
    StatementScans.Scan place = StatementScans.add(implementor, this);
    Function<DataContext, Enumerable<Object>> rows = context -> rows(place, context);
    return implementor.result(
        PhysTypeImpl.of(implementor.getTypeFactory(), getRowType(), JavaRowFormat.ARRAY),
        Blocks.toBlock(GeneratedCalls.call(implementor, rows, implementor.getRootExpression())));
  }
}
