package io.coppice.language.statement;

/** {@code DROP WORKLOAD}. */
public record DropWorkload(String name, boolean ifExists) implements Statement {
  @Override
  public String text() {
    return "DROP WORKLOAD " + (ifExists ? "IF EXISTS " : "") + StatementText.name(name);
  }
}
