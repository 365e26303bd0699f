package io.coppice.query.standard;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import java.util.ArrayList;
import java.util.List;

/**
 * Values that a subquery uses, and that the query around it must compute: its aggregates, or a key
 * of its groups. The subquery names each by an alias.
 */
final class OuterValues {
  private final Binding binding;
  private final List<Expression> aliases = new ArrayList<>();

  OuterValues(Binding binding) {
    this.binding = binding;
  }

  /** A value of the outer query, as the subquery writes it. */
  Value inside(Value value) {
    if (value.constant() || value.sql() instanceof Identifier name && name.parts().size() > 1) {
      return value;
    }
    String alias = binding.fresh("_outer");
    aliases.add(new Expression.Aliased(value.sql(), alias));
    return Value.of(Identifier.of(alias), value.actual()).as(value.type());
  }

  /** How many aliases wait for {@link #around}. */
  int count() {
    return aliases.size();
  }

  /**
   * A value with subqueries, together with the aliases that have come since there were {@code
   * count}.
   */
  Value around(Value value, int count) {
    List<Expression> used = aliases.subList(count, aliases.size());
    if (used.isEmpty()) {
      return value;
    } else if (binding.containers.has(value)) {
      throw Refusals.unsupported(
          "a subquery that uses an aggregate of the outer query and returns an array, a"
              + " map or a tuple");
    }
    Expression defined = new FunctionCall("ignore", List.of(), List.copyOf(used), false);
    used.clear();
    return Value.of(FunctionCall.of("if", defined, value.sql(), value.sql()), value.actual())
        .as(value.type());
  }
}
