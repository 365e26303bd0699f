package io.coppice.language.statement;

/** {@code CREATE TEMPORARY TABLE}: a table of one session, in no database. */
public record CreateTemporaryTable(CreateTable table) implements Statement {
  @Override
  public String text() {
    return table.text().replaceFirst("TABLE", TableKind.TEMPORARY_TABLE.text());
  }
}
