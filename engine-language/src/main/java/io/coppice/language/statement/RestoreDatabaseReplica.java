package io.coppice.language.statement;

import io.coppice.language.text.Identifiers;

/** {@code SYSTEM RESTORE DATABASE REPLICA}. */
public record RestoreDatabaseReplica(String database) implements Statement {
  @Override
  public String text() {
    return "SYSTEM RESTORE DATABASE REPLICA " + Identifiers.backQuoteIfNeeded(database);
  }
}
