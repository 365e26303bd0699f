package io.coppice.query.analyze;

import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Select;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The expressions that the WITH clauses around a place name. Never changed.
 *
 * @param own the names that the innermost WITH gives
 * @param hidden the names that a nearer column, alias or parameter has too
 */
record WithValues(Map<String, Expression> all, Set<String> own, Set<String> hidden) {
  static final WithValues NONE = new WithValues(Map.of(), Set.of(), Set.of());

  /** These values and those of one more WITH. */
  WithValues with(List<Select.With> elements) {
    Map<String, Expression> more = new LinkedHashMap<>(all);
    Set<String> named = new HashSet<>();
    for (Select.With element : elements) {
      if (element instanceof Select.With.Value value) {
        more.put(value.name(), value.expression());
        named.add(value.name());
      }
    }
    Set<String> stillHidden = new HashSet<>(hidden);
    stillHidden.removeAll(named);
    return new WithValues(more, named, stillHidden);
  }

  WithValues hiding(Collection<String> names) {
    Set<String> more = new HashSet<>(hidden);
    names.stream().filter(all::containsKey).forEach(more::add);
    return new WithValues(all, own, more);
  }

  /** The values for a query of WITH. The names around its reader hide none of them. */
  WithValues unhidden() {
    return new WithValues(all, own, Set.of());
  }

  /** The values that are not hidden, in a new map. */
  Map<String, Expression> visible() {
    Map<String, Expression> visible = new LinkedHashMap<>(all);
    visible.keySet().removeAll(hidden);
    return visible;
  }

  /** An expression with the values in place of their names. */
  Expression writtenOut(Expression expression) {
    return all.isEmpty()
        ? expression
        : ExpressionRewriter.replaceNames(
            expression.bare(),
            name ->
                all.containsKey(name.name()) && !hidden.contains(name.name())
                    ? hiding(Set.of(name.name())).writtenOut(all.get(name.name()))
                    : name);
  }
}
