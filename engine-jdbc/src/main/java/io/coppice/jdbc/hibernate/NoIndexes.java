package io.coppice.jdbc.hibernate;

import org.hibernate.boot.Metadata;
import org.hibernate.boot.model.relational.SqlStringGenerationContext;
import org.hibernate.dialect.unique.UniqueDelegate;
import org.hibernate.mapping.Column;
import org.hibernate.mapping.Index;
import org.hibernate.mapping.Table;
import org.hibernate.mapping.UniqueKey;
import org.hibernate.tool.schema.spi.Exporter;

/** Leaves the unique keys and the indexes of a mapping out of its schema. Stateless. */
final class NoIndexes implements UniqueDelegate, Exporter<Index> {
  @Override
  public String getColumnDefinitionUniquenessFragment(
      Column column, SqlStringGenerationContext context) {
    return "";
  }

  @Override
  public String getTableCreationUniqueConstraintsFragment(
      Table table, SqlStringGenerationContext context) {
    return "";
  }

  @Override
  public String getAlterTableToAddUniqueKeyCommand(
      UniqueKey key, Metadata metadata, SqlStringGenerationContext context) {
    return "";
  }

  @Override
  public String getAlterTableToDropUniqueKeyCommand(
      UniqueKey key, Metadata metadata, SqlStringGenerationContext context) {
    return "";
  }

  @Override
  public String[] getSqlCreateStrings(
      Index index, Metadata metadata, SqlStringGenerationContext context) {
    return NO_COMMANDS;
  }

  @Override
  public String[] getSqlDropStrings(
      Index index, Metadata metadata, SqlStringGenerationContext context) {
    return NO_COMMANDS;
  }
}
