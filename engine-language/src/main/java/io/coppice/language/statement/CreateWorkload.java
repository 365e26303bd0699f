package io.coppice.language.statement;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Literal;
import java.util.Map;
import java.util.Optional;

/** {@code CREATE WORKLOAD name IN parent SETTINGS …}. */
public record CreateWorkload(
    String name,
    Optional<String> parent,
    Map<String, Literal> settings,
    boolean orReplace,
    boolean ifNotExists)
    implements Statement {
  public CreateWorkload {
    settings = StatementText.ordered(settings);
  }

  @Override
  public String text() {
    return text("");
  }

  @Internal
  @Override
  public String text(String onCluster) {
    return (orReplace ? "CREATE OR REPLACE WORKLOAD " : "CREATE WORKLOAD ")
        + (ifNotExists ? "IF NOT EXISTS " : "")
        + StatementText.name(name)
        + onCluster
        + parent.map(one -> " IN " + StatementText.name(one)).orElse("")
        + StatementText.settings(" SETTINGS ", settings);
  }
}
