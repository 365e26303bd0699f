package io.coppice.language.statement;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Literal;
import java.util.Map;
import java.util.Optional;

/** {@code TRUNCATE ALL TABLES FROM database}, or those whose names match a pattern. */
public record TruncateTables(
    String database, boolean ifExists, Optional<Like> like, Map<String, Literal> settings)
    implements Statement {
  /** {@code [NOT] LIKE} or {@code ILIKE}. */
  public record Like(boolean negated, boolean anyCase, Literal pattern) {
    private String text() {
      return (negated ? " NOT" : "") + (anyCase ? " ILIKE " : " LIKE ") + pattern.text();
    }
  }

  public TruncateTables {
    settings = StatementText.ordered(settings);
  }

  @Override
  public String text() {
    return text("");
  }

  @Internal
  @Override
  public String text(String onCluster) {
    return (like.isEmpty() ? "TRUNCATE ALL TABLES FROM " : "TRUNCATE TABLES FROM ")
        + (ifExists ? "IF EXISTS " : "")
        + StatementText.name(database)
        + like.map(Like::text).orElse("")
        + onCluster
        + StatementText.settings("\nSETTINGS ", settings);
  }
}
