package io.coppice.engine.view;

import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Finds how the query of a view combines the rows of a block. In doubt it needs all at once. */
final class ViewShape extends QueryRewriter {
  private static final Set<String> LIMITING =
      Set.of(
          QueryKeys.LIMIT.name(),
          QueryKeys.OFFSET.name(),
          QueryKeys.JOIN_DEFAULT_STRICTNESS.name(),
          LimitKeys.MAX_ROWS_TO_GROUP_BY.name());

  private final Set<String> tables = new HashSet<>();

  /** The names of its aggregate functions. */
  final Set<String> aggregates = new HashSet<>();

  /** Whether some rows of a block may give a result where the whole block gives none. */
  boolean needsBlock;

  boolean groups;
  boolean filters;
  boolean sorts;
  boolean joins;

  /** Whether it reads a table function or a parameterized view. */
  boolean readsFunction;

  private ViewShape() {}

  static ViewShape of(Query.Body query) {
    ViewShape shape = new ViewShape();
    shape.query(query, NameScope.of(source -> Optional.empty()));
    return shape;
  }

  @Override
  protected Query.Operator operator(Query.Operator operator, NameScope scope) {
    needsBlock = true;
    return operator;
  }

  @Override
  protected Select.Source source(Select.Source source, NameScope scope) {
    needsBlock |= source instanceof Select.Source.Table table && !tables.add(table.name().text());
    readsFunction |= source instanceof Select.Source.Function;
    return super.source(source, scope);
  }

  /** A subquery comes before the query that reads it. */
  @Override
  protected Select clauses(Select select) {
    needsBlock |=
        groups
            || select.having().isPresent()
            || select.limit().isPresent()
            || select.offset().isPresent()
            || select.limitBy().isPresent()
            || select.subtotals().isPresent()
            || select.orderBy().stream().anyMatch(element -> element.fill().isPresent())
            || !select.joins().stream().allMatch(ViewShape::isByRow)
            || !Collections.disjoint(select.settings().keySet(), LIMITING);
    groups |=
        select.distinct()
            || select.groupByAll()
            || !select.groupBy().isEmpty()
            || !aggregates.isEmpty();
    filters |=
        select.where().isPresent()
            || select.prewhere().isPresent()
            || select.qualify().isPresent()
            || !select.joins().isEmpty();
    needsBlock |= groups && select.qualify().isPresent();
    joins |= !select.joins().isEmpty();
    sorts |= select.orderByAll() || !select.orderBy().isEmpty();
    return select;
  }

  private static boolean isByRow(Join join) {
    return !(join instanceof Join.Table table)
        || switch (table.kind()) {
          case LEFT, CROSS, COMMA -> true;
          case INNER -> !table.strictness().equals(Optional.of(Join.Strictness.ANY));
          case RIGHT, FULL -> false;
        };
  }

  @Override
  public Expression expression(Expression expression, NameScope scope) {
    if (expression instanceof Expression.FunctionCall call) {
      if (AggregateFunctions.known(call.name())) {
        aggregates.add(call.name());
      }
      needsBlock |=
          Functions.has(call.name(), FunctionDeclaration.Trait.BLOCK)
              || Functions.has(call.name(), FunctionDeclaration.Trait.RANDOM_ONCE);
      filters |= call.name().equals("arrayJoin");
      joins |= call.name().equals("arrayJoin");
    }
    needsBlock |=
        expression instanceof Expression.Over
            || (expression instanceof Expression.Columns columns && !columns.applied().isEmpty())
            || (expression instanceof Expression.Identifier name && tables.contains(name.text()));
    return super.expression(expression, scope);
  }
}
