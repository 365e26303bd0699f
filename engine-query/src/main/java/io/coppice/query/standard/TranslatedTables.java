package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.query.analyze.ExpectedTables;
import io.coppice.query.context.Context;
import java.util.ArrayList;
import java.util.List;

/**
 * The tables of a statement as its translation saw them. It converts values to their types, so it
 * must not run on other definitions. Thread-safe.
 */
public final class TranslatedTables {
  private final Context context;
  private final CatalogVersion seen;
  private final Statement translation;
  private volatile boolean outdated;

  public TranslatedTables(Context context, CatalogVersion seen, Statement translation) {
    this.context = context;
    this.seen = seen;
    this.translation = translation;
  }

  /** Whether {@link #requireSame} has thrown. */
  public boolean areOutdated() {
    return outdated;
  }

  /** Throws if one of the tables now has a definition that needs another translation. */
  public void requireSame(Routes now) {
    if (now.equals(seen.routes())) {
      return;
    }
    for (TableVersion table : tables()) {
      if (now.served(table.name()).filter(other -> !isAlike(table, other)).isPresent()) {
        outdated = true;
        throw new EngineException(
            ErrorCode.ABORTED,
            "a table was renamed or altered as the statement began; run it again");
      }
    }
  }

  private List<TableVersion> tables() {
    List<TableName> written =
        translation instanceof Insert insert
            ? insert.table().stream().toList()
            : translation instanceof Alter alter ? List.of(alter.table()) : List.of();
    List<TableVersion> tables = new ArrayList<>(ExpectedTables.in(seen, context, translation));
    written.forEach(name -> seen.find(name.in(context.database())).ifPresent(tables::add));
    return tables;
  }

  /** A table checks the constraints that it gets meanwhile itself. */
  private static boolean isAlike(TableVersion one, TableVersion other) {
    CreateTable before = one.create();
    CreateTable after = other.create();
    return one.columns().equals(other.columns())
        && before
            .view()
            .map(CreateTable.Source.View::body)
            .equals(after.view().map(CreateTable.Source.View::body))
        && (one.storage().equals(other.storage())
            || before.constraints().equals(after.constraints()));
  }
}
