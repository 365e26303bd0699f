package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.TableScan;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.sql.internal.SQLConf;

/**
 * Finds the databases and tables of a catalog as Spark finds its own: by the same name, or else by
 * the only one in another case, unless Spark is told to mind case.
 */
record CatalogNames(ScanCatalog catalog) {

  Optional<String> database(String written) {
    try {
      return spelled(written, catalog.databases());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Other spellings are looked for only if the name is unknown, since that lists all tables. */
  TableScan newScan(TableName name) {
    try {
      return catalog.newScan(name.database().orElseThrow(), name.table());
    } catch (EngineException e) {
      if (!isUnknown(e)) {
        throw e;
      }
      TableName found = table(name).orElseThrow(() -> e);
      return catalog.newScan(found.database().orElseThrow(), found.table());
    }
  }

  static boolean isUnknown(EngineException e) {
    return e.code() == ErrorCode.UNKNOWN_TABLE || e.code() == ErrorCode.UNKNOWN_DATABASE;
  }

  /** It also finds what no scan can read, so that the scan tells the reason. */
  Optional<TableName> table(TableName name) {
    return database(name.database().orElseThrow())
        .flatMap(found -> spelled(name.table(), all(found)).map(one -> TableName.of(found, one)));
  }

  private List<String> all(String database) {
    try {
      return Stream.of(
              catalog.tables(database), catalog.views(database), catalog.unscannable(database))
          .flatMap(List::stream)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Optional<String> spelled(String written, List<String> names) {
    boolean exact = names.contains(written) || SQLConf.get().caseSensitiveAnalysis();
    List<String> found =
        names.stream().filter(exact ? written::equals : written::equalsIgnoreCase).toList();
    return found.size() == 1 ? Optional.of(found.get(0)) : Optional.empty();
  }
}
