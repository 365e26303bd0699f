package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.SmallEngines;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.LookupShape;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.util.Optional;

/** A dictionary or a Join table that a RESTORE will create. It has its columns, and no rows. */
public record PlannedLookup(CreateTable create) implements StoredObjects, StoredObjects.Lookup {
  @Override
  public Lookup lookup(String name, boolean join) {
    if (join ? !SmallEngines.isAnyJoin(create) : create.dictionary().isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "another table or view in the backup uses the backup's table %s as a %s, but it"
              + " is not one; use EXCEPT TABLES to leave out the table or view that uses it",
          create.name().text(),
          join ? "Join table" : "dictionary");
    }
    return this;
  }

  @Override
  public Optional<Expression.Lambda> function(String name) {
    return Optional.empty();
  }

  @Override
  public LookupShape shape() {
    return create.dictionary().isPresent()
        ? new DictionaryDefinition(create.name(), create).shape()
        : SmallEngines.shape(create.name(), TableDefinition.ofStored(create, Profile.MODERN))
            .under(create.settings());
  }

  @Override
  public LookupRows rows() {
    return new LookupRows.Builder(shape(), sizeBytes -> {}).build();
  }
}
