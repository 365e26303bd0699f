package io.coppice.query.analyze;

import io.coppice.expression.compile.Placeholders;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import java.util.Optional;
import java.util.function.Supplier;

/** Resolves the names that a subquery's own SELECT does not know. */
interface OuterNames {
  /** There is no query around it. */
  OuterNames NONE = (identifier, isTable) -> Optional.empty();

  /** For a query that is planned apart from its statement, such as a subquery of a mutation. */
  OuterNames HIDDEN = (identifier, isTable) -> Optional.empty();

  /**
   * The expression that a name stands for; empty if the outer queries do not know it either.
   *
   * @param isTable whether the name stands behind IN and a table has it too
   */
  Optional<Expression> resolve(Identifier identifier, boolean isTable);

  /** Tells that a subquery, which was to be run once, uses a column of the query around it. */
  final class Correlated extends RuntimeException {
    private static final long serialVersionUID = 1;

    Correlated() {
      super(null, null, false, false);
    }
  }

  /**
   * Whether the names may be {@link Placeholders}, so that the query around it unnests the plan.
   */
  default boolean areVariable() {
    return false;
  }

  /** These names for a place that can use only their constants. */
  default OuterNames constant(Supplier<RuntimeException> otherwise) {
    if (!areVariable()) {
      return this;
    }
    return (identifier, isTable) -> {
      Optional<Expression> value = resolve(identifier, isTable);
      if (value.filter(Placeholders::isValue).isPresent()) {
        throw otherwise.get();
      }
      return value;
    };
  }
}
