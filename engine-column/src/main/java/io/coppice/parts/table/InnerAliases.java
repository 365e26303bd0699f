package io.coppice.parts.table;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Column;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Writes out the aliases that a default gives to its own parts, as in {@code (k * 2 AS x) + x}. */
@Internal
public final class InnerAliases {
  private static final int MAX_USES = 1000;

  private final Map<String, Expression> aliases = new HashMap<>();
  private int uses;

  private InnerAliases() {}

  /** A name that both an alias and a column have means the column. */
  public static Expression expanded(Expression value, List<Column> columns) {
    InnerAliases inner = new InnerAliases();
    inner.collect(value);
    if (inner.aliases.isEmpty()) {
      return value;
    }
    columns.forEach(column -> inner.aliases.remove(column.name()));
    return inner.expand(value);
  }

  private void collect(Expression part) {
    if (part instanceof Expression.Aliased named) {
      aliases.put(named.alias(), named.inner());
    }
    part.children().forEach(this::collect);
  }

  private Expression expand(Expression value) {
    return ExpressionRewriter.replaceNames(
        value,
        name -> {
          Expression meant = aliases.remove(name.name()); // within itself, the name is unknown
          if (meant == null) {
            return name;
          } else if (++uses > MAX_USES) {
            throw EngineException.of(
                ErrorCode.TOO_BIG_AST,
                "the default expression of a column refers more than %s times to aliases that it defines with AS; simplify it",
                MAX_USES);
          }
          Expression whole = new Expression.Parenthesized(expand(meant));
          aliases.put(name.name(), meant);
          return whole;
        });
  }
}
