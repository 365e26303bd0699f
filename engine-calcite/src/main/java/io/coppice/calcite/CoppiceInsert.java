package io.coppice.calcite;

import io.coppice.engine.RequiredValues;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.calcite.DataContext;
import org.apache.calcite.adapter.enumerable.EnumerableConvention;
import org.apache.calcite.adapter.enumerable.EnumerableRel;
import org.apache.calcite.adapter.enumerable.EnumerableRelImplementor;
import org.apache.calcite.adapter.enumerable.JavaRowFormat;
import org.apache.calcite.adapter.enumerable.PhysTypeImpl;
import org.apache.calcite.linq4j.tree.BlockBuilder;
import org.apache.calcite.linq4j.tree.Expression;
import org.apache.calcite.linq4j.tree.Expressions;
import org.apache.calcite.plan.Convention;
import org.apache.calcite.plan.RelOptPlanner;
import org.apache.calcite.plan.RelOptRule;
import org.apache.calcite.plan.RelOptTable;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.plan.RelTraitSet;
import org.apache.calcite.prepare.Prepare;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.RelWriter;
import org.apache.calcite.rel.convert.ConverterRule;
import org.apache.calcite.rel.core.Project;
import org.apache.calcite.rel.core.TableModify;
import org.apache.calcite.rel.logical.LogicalProject;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexDynamicParam;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.type.SqlTypeUtil;
import org.apache.calcite.sql2rel.RelStructuredTypeFlattener;

/** An INSERT, whose input has only the columns that the statement gives. */
final class CoppiceInsert extends TableModify
    implements EnumerableRel, RelStructuredTypeFlattener.SelfFlatteningRel {
  private static final RelOptRule TO_ENUMERABLE =
      ConverterRule.Config.INSTANCE
          .withConversion(
              CoppiceInsert.class,
              Convention.NONE,
              EnumerableConvention.INSTANCE,
              "InsertIntoCoppice")
          .withRuleFactory(ToEnumerable::new)
          .toRule();

  private final List<ColumnDefinition> columns;

  private CoppiceInsert(
      RelTraitSet traits,
      RelOptTable table,
      Prepare.CatalogReader catalog,
      RelNode input,
      List<ColumnDefinition> columns) {
    super(input.getCluster(), traits, table, catalog, input, Operation.INSERT, null, null, false);
    this.columns = columns;
  }

  /**
   * @param written with a field for each column of the table
   */
  static CoppiceInsert of(RelOptTable table, Prepare.CatalogReader catalog, RelNode written) {
    MixedTimes times = new MixedTimes(written.getCluster());
    RelNode rows = times.casts(written);
    CoppiceTable target = table.unwrapOrThrow(CoppiceTable.class);
    RexBuilder rex = rows.getCluster().getRexBuilder();
    RelNode input = rows instanceof Project project ? project.getInput() : rows;
    List<? extends RexNode> all =
        rows instanceof Project project
            ? project.getProjects()
            : rex.identityProjects(rows.getRowType());
    List<ColumnDefinition> columns = new ArrayList<>();
    List<RexNode> values = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      RexNode value = all.get(i);
      if (!ColumnDefaults.isLeftOut(value)) {
        // Only its type tells whether a number is days, a wall-clock time or an instant.
        RelDataType type = table.getRowType().getFieldList().get(i).getType();
        boolean converts =
            SqlTypeUtil.isDatetime(type)
                && type.getSqlTypeName() != value.getType().getSqlTypeName();
        MixedTimes.Kind kind = MixedTimes.Kind.of(target.columns().get(i).type());
        if (value instanceof RexInputRef field && isUsedOnce(field, all)) {
          input = times.fieldAs(kind, input, field.getIndex());
        }
        RexNode typed = converts ? rex.makeCast(type, value, true, false) : value;
        values.add(times.as(kind, typed, List.of(input)));
        columns.add(target.columns().get(i));
      }
    }
    List<String> names = columns.stream().map(ColumnDefinition::name).toList();
    TableDefinition definition = target.scan().definition();
    if (target.options().requireValues().orElseGet(() -> RequiredValues.expectedBy(definition))) {
      RequiredValues.check(definition, names);
    }
    RelNode given =
        times.alternatives(LogicalProject.create(input, List.of(), values, names, Set.of()));
    return new CoppiceInsert(
        rows.getCluster().traitSetOf(Convention.NONE), table, catalog, given, columns);
  }

  private static boolean isUsedOnce(RexInputRef field, List<? extends RexNode> values) {
    return values.stream()
            .filter(one -> RelOptUtil.InputFinder.bits(one).get(field.getIndex()))
            .count()
        == 1;
  }

  @Override
  public RelNode copy(RelTraitSet traits, List<RelNode> inputs) {
    return new CoppiceInsert(traits, table, catalogReader, sole(inputs), columns);
  }

  @Override
  public RelDataType getExpectedInputRowType(int ordinal) {
    return getInput().getRowType();
  }

  @Override
  public RelWriter explainTerms(RelWriter writer) {
    return super.explainTerms(writer)
        .item("columns", columns.stream().map(ColumnDefinition::name).toList());
  }

  @Override
  public void flattenRel(RelStructuredTypeFlattener flattener) {
    flattener.rewriteGeneric(this);
  }

  @Override
  public void register(RelOptPlanner planner) {
    planner.addRule(TO_ENUMERABLE);
  }

  @Override
  public Result implement(EnumerableRelImplementor implementor, Prefer prefer) {
    BlockBuilder block = new BlockBuilder();
    List<RexDynamicParam> parameters = Parameters.in(getInput());
    if (!parameters.isEmpty()) {
      Consumer<DataContext> check =
          values -> parameters.forEach(one -> Parameters.check(one, values));
      block.add(GeneratedCalls.run(implementor, check));
    }
    Result input = implementor.visitChild(this, 0, (EnumerableRel) getInput(), Prefer.ARRAY);
    Expression rows =
        input.physType.convertTo(block.append("rows", input.block), JavaRowFormat.ARRAY);
    RowSink sink =
        new RowSink(table.unwrapOrThrow(CoppiceTable.class), columns, implementor.getTypeFactory());
    block.add(Expressions.return_(null, GeneratedCalls.call(implementor, sink, rows)));
    return implementor.result(
        PhysTypeImpl.of(implementor.getTypeFactory(), getRowType(), JavaRowFormat.ARRAY),
        block.toBlock());
  }

  private static final class ToEnumerable extends ConverterRule {
    ToEnumerable(Config config) {
      super(config);
    }

    @Override
    public RelNode convert(RelNode insert) {
      RelTraitSet traits = insert.getCluster().traitSetOf(EnumerableConvention.INSTANCE);
      return insert.copy(traits, List.of(convert(insert.getInput(0), traits)));
    }
  }
}
