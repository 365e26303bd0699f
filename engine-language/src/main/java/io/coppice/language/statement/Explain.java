package io.coppice.language.statement;

import io.coppice.language.expression.Literal;
import java.util.Map;
import java.util.Optional;

/** {@code EXPLAIN}. */
public record Explain(Kind kind, Map<String, Literal> settings, Statement statement)
    implements Statement {
  /** What is told. */
  public enum Kind {
    /** The parsed tree. */
    AST,
    /** The text after rewriting. */
    SYNTAX,
    /** The steps, and with {@code indexes = 1} what each index left. */
    PLAN,
    /** The processors. */
    PIPELINE,
    /** Parts, rows and marks to read. */
    ESTIMATE,
    /** The operators, with what each did in a run of the query. */
    ANALYZE,
    /** The resolved query, with its types. */
    QUERY_TREE;

    /** As it is written. */
    public String text() {
      return name().replace('_', ' ');
    }
  }

  public Explain {
    settings = StatementText.ordered(settings);
  }

  @Override
  public Optional<String> format() {
    return statement.format();
  }

  @Override
  public String text() {
    return "EXPLAIN"
        + (kind == Kind.PLAN ? "" : " " + kind.text())
        + StatementText.settings(" ", settings)
        + "\n"
        + statement.text();
  }
}
