package io.coppice.engine.view;

import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.parts.sent.Variation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Finds the columns of a view that may have other values in a retry. It may name too many. */
public final class VaryingResults extends QueryRewriter {
  private final List<Expression.Aliased> aliases = new ArrayList<>();

  private VaryingResults() {}

  /**
   * @param ofSource the columns of the source that may
   */
  static Set<String> of(Query.Body query, Set<String> ofSource) {
    return of(query, ofSource, Variation::isVarying);
  }

  /** The same for all results of a query. One without an alias is named by its text. */
  public static Set<String> ofResults(Query.Body query) {
    Set<String> varying = of(query, Set.of());
    if (query instanceof Select select) {
      varying.addAll(
          select.items().stream()
              .filter(item -> varies(item, varying, Variation::isVarying))
              .map(Expression::text)
              .toList());
    }
    return varying;
  }

  /** The columns that depend on those of the source, or on some functions. */
  static Set<String> of(Query.Body query, Set<String> ofSource, Predicate<String> functions) {
    VaryingResults walk = new VaryingResults();
    walk.query(query, NameScope.of(source -> Optional.empty()));
    Set<String> varying = new TreeSet<>(ofSource);
    for (int before = -1; before < varying.size(); ) {
      before = varying.size();
      for (Expression.Aliased alias : walk.aliases) {
        if (varies(alias.inner(), varying, functions)) {
          varying.add(alias.alias());
        }
      }
    }
    return varying;
  }

  private static boolean varies(
      Expression expression, Set<String> names, Predicate<String> functions) {
    return (expression instanceof Expression.FunctionCall call && functions.test(call.name()))
        || (expression instanceof Expression.Identifier name
            && (!Collections.disjoint(name.parts(), names)
                || names.contains(String.join(".", name.parts()))))
        || expression.children().stream().anyMatch(child -> varies(child, names, functions));
  }

  @Override
  protected Select clauses(Select select) {
    for (Select.With element : select.with()) {
      if (element instanceof Select.With.Value value) {
        aliases.add(new Expression.Aliased(value.expression(), value.name()));
      }
    }
    return select;
  }

  @Override
  public Expression expression(Expression expression, NameScope scope) {
    if (expression instanceof Expression.Aliased aliased) {
      aliases.add(aliased);
    }
    return super.expression(expression, scope);
  }
}
