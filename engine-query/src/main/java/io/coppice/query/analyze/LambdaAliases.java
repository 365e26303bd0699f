package io.coppice.query.analyze;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.parts.table.ColumnReferences;
import io.coppice.query.clause.ElementCount;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Writes out the aliases that a lambda gives, as in {@code x -> (x + 1 AS y) * y}. Unlike the
 * aliases of a SELECT, they see the lambda's parameters. Stateless.
 */
final class LambdaAliases {
  private LambdaAliases() {}

  /**
   * The body of a lambda, with each of its aliases in place of that alias's name.
   *
   * @param hidden tells the names that mean something else even if an alias has them
   */
  static Expression body(Lambda lambda, Predicate<Identifier> hidden, ElementCount elements) {
    Map<String, Aliased> own = aliases(lambda.body(), new HashMap<>());
    own.keySet().removeIf(lambda.parameters()::contains);
    return writtenOut(lambda.body(), own, hidden, elements);
  }

  /** The aliases that a lambda gives outside its inner lambdas. */
  static Set<String> names(Lambda lambda) {
    return aliases(lambda.body(), new HashMap<>()).keySet();
  }

  private static Map<String, Aliased> aliases(Expression part, Map<String, Aliased> to) {
    if (part instanceof Aliased aliased) {
      to.putIfAbsent(aliased.alias(), aliased);
    }
    if (!(part instanceof Lambda)) {
      part.children().forEach(child -> aliases(child, to));
    }
    return to;
  }

  private static Expression writtenOut(
      Expression part,
      Map<String, Aliased> visible,
      Predicate<Identifier> hidden,
      ElementCount elements) {
    if (visible.isEmpty()) {
      return part;
    }
    elements.add(part, true);
    if (part instanceof Identifier name
        && visible.containsKey(name.parts().get(0))
        && !hidden.test(name)) {
      return subcolumn(
          writtenOut(visible.get(name.parts().get(0)), visible, hidden, elements), name);
    }
    Map<String, Aliased> inner = new HashMap<>(visible);
    if (part instanceof Aliased aliased) {
      inner.remove(aliased.alias());
    } else if (part instanceof Lambda lambda) {
      inner.keySet().removeAll(aliases(lambda.body(), new HashMap<>()).keySet());
    }
    return ExpressionRewriter.withScopedChildren(
        part, child -> writtenOut(child, inner, hidden, elements));
  }

  /** The value of a name whose first part stands for {@code whole}. */
  static Expression subcolumn(Expression whole, Identifier name) {
    return name.parts().size() == 1
        ? whole
        : ColumnReferences.subcolumn(whole, name.parts().get(0), name);
  }
}
