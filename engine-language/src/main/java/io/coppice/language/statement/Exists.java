package io.coppice.language.statement;

import java.util.Optional;

/** {@code EXISTS TABLE} and {@code EXISTS DATABASE}: 1 or 0. */
public record Exists(boolean database, TableName name, Optional<String> format, TableKind kind)
    implements Statement {
  /** A statement that says TABLE or DATABASE. */
  public Exists(boolean database, TableName name, Optional<String> format) {
    this(database, name, format, TableKind.TABLE);
  }

  @Override
  public String text() {
    return (database ? "EXISTS DATABASE " : "EXISTS " + kind.text() + " ")
        + name.text()
        + StatementText.format(format);
  }
}
