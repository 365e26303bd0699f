package io.coppice.calcite;

import io.coppice.engine.Engine;
import io.coppice.engine.RequiredValues;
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
  private final SchemaOptions options;

  CoppiceSchema(Database database, SchemaOptions options) {
    this.database = database;
    this.options = options;
  }

  /** A database of an engine, which stays the caller's to close. It allows INSERT. */
  public static CoppiceSchema of(Engine engine, String database) {
    CoppiceSchema schema =
        new CoppiceSchema(new EngineDatabase(engine, database), SchemaOptions.DEFAULT);
    schema.getTableMap(); // an unknown database fails now, not in the first query
    return schema;
  }

  /** A database of a data directory or a backup, read-only. */
  public static CoppiceSchema of(ScanCatalog catalog, String database) {
    return new CoppiceSchema(
        new FileDatabase(catalog, catalog, database, Optional.empty()), SchemaOptions.DEFAULT);
  }

  /** The same tables, read as {@code SELECT … FINAL} reads them. */
  public CoppiceSchema withFinalRows() {
    return new CoppiceSchema(
        database, new SchemaOptions(true, options.fineTimes(), options.requireValues()));
  }

  /** The same tables, with another form of the times that are finer than milliseconds. */
  public CoppiceSchema withFineTimes(FineTimes form) {
    return new CoppiceSchema(
        database, new SchemaOptions(options.finalRows(), form, options.requireValues()));
  }

  /**
   * The same tables, of which all or none refuse an INSERT that leaves out a NOT NULL column
   * without a default. Otherwise {@link RequiredValues#expectedBy each table's definition} decides.
   */
  public CoppiceSchema withRequiredValues(boolean required) {
    return new CoppiceSchema(
        database,
        new SchemaOptions(options.finalRows(), options.fineTimes(), Optional.of(required)));
  }

  @Override
  protected Map<String, Table> getTableMap() {
    Map<String, Table> tables = new LinkedHashMap<>();
    try {
      List<String> names = new ArrayList<>(database.catalog().tables(database.name()));
      names.addAll(database.catalog().views(database.name()));
      names.forEach(name -> tables.put(name, new CoppiceTable(database, name, options)));
      for (String name : database.catalog().unscannable(database.name())) {
        tables.put(name, new UnscannableTable(database, name));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return tables;
  }
}
