package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.TableScan;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.analysis.NoSuchNamespaceException;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.NamespaceChange;
import org.apache.spark.sql.connector.catalog.SupportsNamespaces;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.connector.catalog.TableInfo;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/**
 * The databases and tables of a data directory or a backup, or one shared table, for Spark SQL. It
 * changes no definition.
 *
 * <pre>
 * spark.sql.catalog.shop       io.coppice.spark.CoppiceCatalog
 * spark.sql.catalog.shop.path  /data
 * </pre>
 */
public final class CoppiceCatalog implements TableCatalog, SupportsNamespaces {
  private String name;
  private Options options;
  private ScanCatalog catalog;

  /** Called by Spark. */
  public CoppiceCatalog() {}

  @Override
  public void initialize(String catalogName, CaseInsensitiveStringMap given) {
    name = catalogName;
    options = Options.NONE.with(given);
    options.refuse(List.of("table", "create"), "a catalog");
    catalog = options.catalog();
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String[] defaultNamespace() {
    return new String[] {"default"};
  }

  @Override
  public String[][] listNamespaces() {
    try {
      return catalog.databases().stream().map(one -> new String[] {one}).toArray(String[][]::new);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String[][] listNamespaces(String[] namespace) throws NoSuchNamespaceException {
    if (namespace.length == 0) {
      return listNamespaces();
    }
    loadNamespaceMetadata(namespace);
    return new String[0][];
  }

  @Override
  public boolean namespaceExists(String[] namespace) {
    return database(namespace).isPresent();
  }

  private Optional<String> database(String[] namespace) {
    return namespace.length == 1
        ? new CatalogNames(catalog).database(namespace[0])
        : Optional.empty();
  }

  @Override
  public Map<String, String> loadNamespaceMetadata(String[] namespace)
      throws NoSuchNamespaceException {
    if (!namespaceExists(namespace)) {
      throw new NoSuchNamespaceException(namespace);
    }
    return Map.of();
  }

  @Override
  public Identifier[] listTables(String[] namespace) throws NoSuchNamespaceException {
    loadNamespaceMetadata(namespace);
    return tables(database(namespace).orElseThrow()).stream()
        .map(table -> Identifier.of(namespace, table))
        .toArray(Identifier[]::new);
  }

  private List<String> tables(String database) {
    try {
      return Stream.concat(catalog.tables(database).stream(), catalog.views(database).stream())
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Table loadTable(Identifier table) throws NoSuchTableException {
    if (table.namespace().length != 1 || table.namespace()[0].isEmpty() || table.name().isEmpty()) {
      throw new NoSuchTableException(table);
    }
    CatalogNames names = new CatalogNames(catalog);
    TableName written = TableName.of(table.namespace()[0], table.name());
    TableScan scan;
    try {
      scan = names.newScan(written);
    } catch (EngineException e) {
      if (CatalogNames.isUnknown(e) && names.table(written).isEmpty()) {
        throw new NoSuchTableException(table);
      }
      throw e;
    }
    return new SparkTable(options.with(Map.of("table", scan.name().text())), scan);
  }

  private EngineException unchangeable() {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "the Spark catalog %s cannot create, alter or drop tables; use Coppice's SQL, or"
            + " give a CREATE TABLE statement in the option 'create' when you write a DataFrame",
        name);
  }

  @Override
  public Table createTable(Identifier table, TableInfo info) {
    throw unchangeable();
  }

  @Override
  public Table alterTable(Identifier table, TableChange... changes) {
    throw unchangeable();
  }

  @Override
  public boolean dropTable(Identifier table) {
    throw unchangeable();
  }

  @Override
  public void renameTable(Identifier from, Identifier to) {
    throw unchangeable();
  }

  @Override
  public void createNamespace(String[] namespace, Map<String, String> metadata) {
    throw unchangeable();
  }

  @Override
  public void alterNamespace(String[] namespace, NamespaceChange... changes) {
    throw unchangeable();
  }

  @Override
  public boolean dropNamespace(String[] namespace, boolean cascade) {
    throw unchangeable();
  }
}
