package io.coppice.language.statement;

import io.coppice.language.text.Identifiers;
import java.util.Optional;

/**
 * {@code SYSTEM DROP REPLICA}: of one table, of the tables of a database, of the table at a path in
 * ZooKeeper, or without any of these of all tables.
 */
public record DropReplica(
    String replica, Optional<TableName> table, Optional<String> database, Optional<String> path)
    implements Statement {
  @Override
  public String text() {
    return "SYSTEM DROP REPLICA "
        + StatementText.quoted(replica)
        + table.map(name -> " FROM TABLE " + name.text()).orElse("")
        + database.map(name -> " FROM DATABASE " + Identifiers.backQuoteIfNeeded(name)).orElse("")
        + path.map(name -> " FROM ZKPATH " + StatementText.quoted(name)).orElse("");
  }
}
