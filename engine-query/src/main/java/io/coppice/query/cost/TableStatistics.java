package io.coppice.query.cost;

import io.coppice.language.expression.Expression;
import java.util.Optional;

/** Figures from the rows of a table. They may be out of date, so no result may depend on them. */
public interface TableStatistics {
  /** The share of rows that fulfil a condition, which is repeatable; empty if it is not known. */
  Optional<Double> share(Expression condition);

  /** The values of a column in the rows that fulfil a condition; empty if they are not known. */
  Optional<ValueSpread> spread(String column, Optional<Expression> condition);
}
