package io.coppice.language.statement;

/** {@code BEGIN TRANSACTION}, {@code COMMIT} or {@code ROLLBACK}. */
public record TransactionControl(Kind kind) implements Statement {
  /** The first word of the statement. */
  public enum Kind {
    BEGIN,
    COMMIT,
    ROLLBACK
  }

  @Override
  public String text() {
    return kind == Kind.BEGIN ? "BEGIN TRANSACTION" : kind.name();
  }
}
