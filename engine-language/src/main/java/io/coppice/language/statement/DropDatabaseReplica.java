package io.coppice.language.statement;

import io.coppice.language.text.Identifiers;
import java.util.Optional;

/**
 * {@code SYSTEM DROP DATABASE REPLICA}: of one Replicated database, of the one at a path in
 * ZooKeeper, or without either of all.
 *
 * @param replica its name; {@code shard|replica} if no shard is given
 * @param withTables whether it is dropped from the database's replicated tables too
 */
public record DropDatabaseReplica(
    String replica,
    Optional<String> shard,
    Optional<String> database,
    Optional<String> path,
    boolean withTables)
    implements Statement {
  @Override
  public String text() {
    return "SYSTEM DROP DATABASE REPLICA "
        + StatementText.quoted(replica)
        + shard.map(name -> " FROM SHARD " + StatementText.quoted(name)).orElse("")
        + database.map(name -> " FROM DATABASE " + Identifiers.backQuoteIfNeeded(name)).orElse("")
        + path.map(name -> " FROM ZKPATH " + StatementText.quoted(name)).orElse("")
        + (withTables ? " WITH TABLES" : "");
  }
}
