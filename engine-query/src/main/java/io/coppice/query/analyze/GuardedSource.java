package io.coppice.query.analyze;

import io.coppice.language.expression.Expression;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.FailingAliases;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.ReadOrder;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A source that applies a {@link ReadGuard}. It offers only the ways of reading that take a
 * condition, so no projection and no summary of parts can answer in its place.
 */
final class GuardedSource implements Source {
  private final Context context;
  private final Source inner;
  private final ReadGuard guard;

  GuardedSource(Context context, Source inner, ReadGuard guard) {
    this.context = context;
    this.inner = inner;
    this.guard = guard;
  }

  /** The source without the guard. */
  Source inner() {
    return inner;
  }

  boolean grantsAllColumns() {
    return guard.allColumns();
  }

  @Override
  public List<OutputColumn> visible() {
    return inner.visible();
  }

  @Override
  public Map<String, DataType> types() {
    return inner.types();
  }

  @Override
  public List<List<String>> qualifiers() {
    return inner.qualifiers();
  }

  @Override
  public Optional<Expression> samplingKey() {
    return inner.samplingKey();
  }

  @Override
  public boolean isFinalBySetting() {
    // The members of a union would follow the setting by themselves, before this policy applies.
    return inner.isFinalBySetting()
        || (inner instanceof MergeTableSource
            && QueryKeys.FINAL.in(context.settings())
            && guard.appliesBeforeFinal());
  }

  /** The policy applies to the merged rows, and to those that a PREWHERE sees before. */
  @Override
  public Source merged(Optional<Expression> before) {
    guard.require(List.of(), before);
    return new GuardedSource(
        context,
        inner.merged(
            guard.restrictedBeforeFinal(
                withoutFailingAliases(before), context.searches(inner::textIndex))),
        guard);
  }

  @Override
  public OptionalLong rowCount() {
    return guard.allRows() ? inner.rowCount() : OptionalLong.empty();
  }

  @Override
  public OptionalLong estimatedRows() {
    return inner.estimatedRows();
  }

  /** Sizes and subcolumns get names of their own, which no grant knows. */
  @Override
  public Optional<TableDefinition> storedTable() {
    return inner.storedTable().filter(any -> guard.allColumns());
  }

  @Override
  public Optional<TableDefinition> aliasTable() {
    return inner.aliasTable().filter(any -> guard.allColumns());
  }

  @Override
  public Source withSubcolumns(Map<String, DataType> subcolumns) {
    return new GuardedSource(context, inner.withSubcolumns(subcolumns), guard);
  }

  @Override
  public Optional<TextIndex> textIndex(Expression subject) {
    return inner.textIndex(subject);
  }

  @Override
  public Expression meant(Expression condition) {
    return inner.meant(condition);
  }

  @Override
  public void requireProjection(PlanNode plan) {
    inner.requireProjection(plan);
  }

  @Override
  public void requireReadable(List<String> columns, Optional<Expression> filter) {
    guard.require(columns, filter);
    inner.requireReadable(columns, filter);
  }

  private Optional<Expression> checked(List<String> columns, Optional<Expression> filter) {
    guard.require(columns, filter);
    context.read().meter().conceal();
    return guard.restricted(withoutFailingAliases(filter), context.searches(inner::textIndex));
  }

  /** The error of an ALIAS could show a row that the policy hides. */
  private Optional<Expression> withoutFailingAliases(Optional<Expression> filter) {
    return filter.map(one -> new FailingAliases(context::compiler).writtenOut(one, inner));
  }

  @Override
  public Rows open(List<String> columns, Optional<Expression> filter) throws IOException {
    return inner.open(columns, checked(columns, filter));
  }

  @Override
  public Rows openOrdered(List<String> columns, Optional<Expression> filter, ReadOrder order)
      throws IOException {
    return inner.openOrdered(columns, checked(columns, filter), order);
  }

  @Override
  public Rows openWhole(List<String> columns, Optional<Expression> filter, boolean counting)
      throws IOException {
    return inner.openWhole(columns, checked(columns, filter), counting);
  }

  @Override
  public void close() throws IOException {
    inner.close();
  }
}
