package io.coppice.parts.expression;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import java.util.Optional;

/** The dictionaries, Join tables and SQL functions that an expression can name. Thread-safe. */
@Internal
public interface StoredObjects extends Literal.StringLiteral.Scope {
  /**
   * A dictionary, or the table of {@code joinGet}.
   *
   * @param name as the first argument of a function has it
   * @param join whether a table of engine Join is meant
   */
  Lookup lookup(String name, boolean join);

  /** As {@link #lookup}, for a call that is bound to another scope and is computed in this one. */
  default Lookup lookupBound(StoredObjects bound, String name, boolean join) {
    return bound.lookup(name, join);
  }

  /** The database in which names are looked up anew each time; empty if their meaning is fixed. */
  default Optional<String> liveDatabase() {
    return Optional.empty();
  }

  /** The definition of an SQL function, if there is one of this name. */
  Optional<Expression.Lambda> function(String name);

  /** Rows that are found by their keys. */
  interface Lookup {
    /** Its columns and keys; asking loads nothing. */
    LookupShape shape();

    /** The rows of now, which are loaded if need be. */
    LookupRows rows();
  }
}
