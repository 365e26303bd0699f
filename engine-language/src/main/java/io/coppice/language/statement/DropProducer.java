package io.coppice.language.statement;

/** {@code SYSTEM DROP PRODUCER}: forgets the mark of an idempotent producer. */
public record DropProducer(String producer, TableName table) implements Statement {
  @Override
  public String text() {
    return "SYSTEM DROP PRODUCER " + StatementText.quoted(producer) + " FROM TABLE " + table.text();
  }
}
