package io.coppice.query.clause;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Finds out whether a SELECT uses a MATERIALIZED query that has random values and further uses. The
 * shards cannot run such a SELECT, because each would draw the values anew.
 */
public final class RandomQueries extends QueryRewriter {
  private final WithQueries visible;
  private final Predicate<String> isRepeated;

  /** What holds for one of the queries of WITH that have led here. */
  private final boolean materialized;

  private final boolean repeated;
  private boolean found;

  private RandomQueries(
      WithQueries visible, Predicate<String> isRepeated, boolean materialized, boolean repeated) {
    this.visible = visible;
    this.isRepeated = isRepeated;
    this.materialized = materialized;
    this.repeated = repeated;
  }

  /**
   * Whether a SELECT uses such a query.
   *
   * @param visible has the queries of the SELECT's own WITH too
   * @param isRepeated whether the statement reads a name more than once
   */
  public static boolean areUsedBy(
      Select select, WithQueries visible, Predicate<String> isRepeated) {
    return new RandomQueries(visible, isRepeated, false, false)
        .in(select.withItems(List.of(), select.items()));
  }

  private boolean in(Query.Body query) {
    query(query, NameScope.of(any -> Optional.empty()));
    return found;
  }

  private void follow(TableName name) {
    for (WithQueries.Found one : visible.find(name).stream().toList()) {
      found |=
          new RandomQueries(
                  one.visible(),
                  isRepeated,
                  materialized || one.query().materialized(),
                  repeated || isRepeated.test(name.table()))
              .in(one.query().body());
    }
  }

  @Override
  protected Select.Source source(Select.Source source, NameScope scope) {
    if (source instanceof Select.Source.Table table) {
      follow(table.name());
    }
    return super.source(source, scope);
  }

  @Override
  public Expression expression(Expression part, NameScope scope) {
    if (part instanceof FunctionCall call) {
      found |= materialized && repeated && Effects.variesByEvaluation(call);
      if (call.arguments().size() == 2
          && Functions.has(call.name(), Trait.TAKES_SET)
          && call.arguments().get(1).bare() instanceof Identifier set) {
        follow(TableName.of(set.name()));
      }
    }
    return super.expression(part, scope);
  }
}
