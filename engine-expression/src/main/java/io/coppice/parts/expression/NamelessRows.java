package io.coppice.parts.expression;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Rows that one statement looks up by their keys. They are in no catalog, so an expression that has
 * them cannot be stored. Thread-safe.
 */
@Internal
public record NamelessRows(LookupShape shape, LookupRows rows)
    implements StoredObjects, StoredObjects.Lookup {

  /** The expression for one column of the row that has a key. */
  public Expression get(String column, List<Expression> key) {
    List<Expression> arguments = new ArrayList<>();
    arguments.add(new Literal.StringLiteral(shape.name(), Optional.of(this)));
    arguments.add(new Literal.StringLiteral(column));
    arguments.addAll(key);
    return new FunctionCall("joinGet", List.of(), arguments, false);
  }

  @Override
  public Lookup lookup(String name, boolean join) {
    return this;
  }

  @Override
  public Optional<Expression.Lambda> function(String name) {
    return Optional.empty();
  }
}
