package io.coppice.calcite;

import io.coppice.engine.Engine;
import io.coppice.engine.scan.ScanCatalog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.calcite.schema.Table;
import org.apache.calcite.schema.impl.AbstractSchema;

/**
 * The MergeTree tables and materialized views of one Coppice database as a Calcite schema. Each
 * statement sees the tables and columns of its moment.
 *
 * <pre>{@code
 * connection.unwrap(CalciteConnection.class).getRootSchema().add("shop", CoppiceSchema.of(engine, "default"));
 * }</pre>
 *
 * <p>Thread-safe. It holds nothing that has to be closed.
 */
public final class CoppiceSchema extends AbstractSchema {
  private final Database database;
  private final boolean finalRows;

  CoppiceSchema(Database database, boolean finalRows) {
    this.database = database;
    this.finalRows = finalRows;
  }

  /** A database of an engine, which stays the caller's to close. It allows INSERT. */
  public static CoppiceSchema of(Engine engine, String database) {
    CoppiceSchema schema = new CoppiceSchema(new EngineDatabase(engine, database), false);
    schema.getTableMap(); // an unknown database fails now, not in the first query
    return schema;
  }

  /** A database of a data directory or a backup, read-only. */
  public static CoppiceSchema of(ScanCatalog catalog, String database) {
    return new CoppiceSchema(new FileDatabase(catalog, catalog, database, Optional.empty()), false);
  }

  /** The same tables, read as {@code SELECT … FINAL} reads them. */
  public CoppiceSchema withFinalRows() {
    return new CoppiceSchema(database, true);
  }

  @Override
  protected Map<String, Table> getTableMap() {
    Map<String, Table> tables = new LinkedHashMap<>();
    try {
      List<String> names = new ArrayList<>(database.catalog().tables(database.name()));
      names.addAll(database.catalog().views(database.name()));
      names.forEach(name -> tables.put(name, new CoppiceTable(database, name, finalRows)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return tables;
  }
}
