package io.coppice.spark;

import io.coppice.engine.scan.ScanCatalog;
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

  /** It also finds what no scan can read, so that the scan tells the reason. */
  Optional<TableName> table(String database, String table) {
    return database(database)
        .flatMap(found -> spelled(table, all(found)).map(name -> TableName.of(found, name)));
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
