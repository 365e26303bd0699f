package io.coppice.language.statement;

import io.coppice.language.text.Identifiers;

/**
 * {@code SYSTEM SYNC DATABASE REPLICA}.
 *
 * @param strict whether entries that come while it waits are waited for too
 */
public record SyncDatabaseReplica(String database, boolean strict) implements Statement {
  @Override
  public String text() {
    return "SYSTEM SYNC DATABASE REPLICA "
        + Identifiers.backQuoteIfNeeded(database)
        + (strict ? " STRICT" : "");
  }
}
