package io.coppice.bench.tpcds;

import io.coppice.base.check.Check;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** Reads a folder that has a file {@code NAME.sql} for each statement. Stateless. */
final class SqlFiles {
  private SqlFiles() {}

  /** The statements in the order of their names, without the last semicolon. */
  static Map<String, String> read(Path folder) throws IOException {
    Map<String, String> statements = new TreeMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*.sql")) {
      for (Path file : files) {
        statements.put(
            file.getFileName().toString().replaceFirst("\\.sql$", ""),
            Files.readString(file).replaceFirst(";\\s*$", ""));
      }
    }
    Check.argument(!statements.isEmpty(), "%s has no file *.sql", folder);
    return statements;
  }
}
