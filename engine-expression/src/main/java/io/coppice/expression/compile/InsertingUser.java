package io.coppice.expression.compile;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.TableDependencies;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The value of {@code currentUser()} in the defaults and constraints of a table. It is the user who
 * inserts. A merge or a read that fills a missing column has no user, and gets the empty string.
 * Stateless.
 */
public final class InsertingUser {
  /** The key among the settings of {@link Surroundings}; no setting has such a name. */
  private static final String KEY = "currentUser()";

  private InsertingUser() {}

  /**
   * The surroundings of an insert.
   *
   * @param user empty for rows from a Distributed table, whose user the shard does not know
   */
  public static Surroundings in(Surroundings surroundings, Optional<String> user) {
    Map<String, Literal> settings = new HashMap<>(surroundings.settings());
    settings.put(
        KEY, user.<Literal>map(Literal.StringLiteral::new).orElseGet(Literal.NullLiteral::new));
    return surroundings.with(settings);
  }

  /**
   * An expression with the user's name in place of each call.
   *
   * @throws EngineException NOT_IMPLEMENTED for rows from a Distributed table
   */
  public static Expression bound(Expression expression, ExpressionCompiler compiler) {
    if (!TableDependencies.namesUser(expression)) {
      return expression;
    }
    Literal user =
        compiler.surroundings().settings().getOrDefault(KEY, new Literal.StringLiteral(""));
    if (user instanceof Literal.NullLiteral) {
      throw unknownOnShard(expression);
    }
    return ExpressionRewriter.replace(
        expression, part -> TableDependencies.isUser(part) ? Optional.of(user) : Optional.empty());
  }

  /** The refusal of an expression that a shard would have to compute. */
  public static EngineException unknownOnShard(Expression expression) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "a shard cannot compute %s, because it does not know who inserted into the Distributed table; define the DEFAULT or the constraint on the Distributed table, or insert into the shard's table",
        expression.text());
  }
}
