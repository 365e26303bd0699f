package io.coppice.bench.tpcds;

import io.coppice.bench.BenchData;
import io.trino.tpcds.Results;
import io.trino.tpcds.Session;
import io.trino.tpcds.Table;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.StringJoiner;

/** The rows of TPC-DS as TSV files, which are kept between runs. Stateless. */
final class GeneratedRows {
  private GeneratedRows() {}

  /** The file of a table, which is made when it is not there. */
  static Path file(String name, double scale) throws IOException {
    Path directory = Files.createDirectories(BenchData.directory().resolve("tpcds-rows-" + scale));
    Table table = Table.getTable(name);
    if (!Files.exists(file(directory, table))) {
      write(directory, table.isChild() ? table.getParent() : table, scale);
    }
    return file(directory, table);
  }

  private static Path file(Path directory, Table table) {
    return directory.resolve(table.getName() + ".tsv");
  }

  /** A table of sales is generated together with its child, the returns. */
  private static void write(Path directory, Table table, double scale) throws IOException {
    Path parentFile = directory.resolve("parent.tmp");
    Path childFile = directory.resolve("child.tmp");
    try (Writer parent = Files.newBufferedWriter(parentFile);
        Writer child =
            table.hasChild() ? Files.newBufferedWriter(childFile) : Writer.nullWriter()) {
      for (List<List<String>> rows :
          Results.constructResults(table, Session.getDefaultSession().withScale(scale))) {
        for (int i = 0; i < rows.size(); i++) {
          StringJoiner line = new StringJoiner("\t", "", "\n");
          rows.get(i).forEach(value -> line.add(value == null ? "\\N" : value));
          (i == 0 ? parent : child).write(line.toString());
        }
      }
    }
    Files.move(parentFile, file(directory, table), StandardCopyOption.REPLACE_EXISTING);
    if (table.hasChild()) {
      Files.move(childFile, file(directory, table.getChild()), StandardCopyOption.REPLACE_EXISTING);
    }
  }
}
