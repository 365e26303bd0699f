package io.coppice.bench;

import io.coppice.fixtures.peer.ChdbPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A table whose rows chDB computes from their numbers. Equal arguments give equal rows.
 *
 * @param indexes declarations of skip indexes, without the word INDEX
 * @param engine the engine, and the clauses before ORDER BY
 * @param draws a query that gives {@code number}, and whatever else the columns' values name
 * @param merged whether OPTIMIZE merges the parts of the load; nothing else merges them
 */
record GeneratedTable(
    String name,
    long rows,
    List<Column> columns,
    List<String> indexes,
    String engine,
    String orderBy,
    String draws,
    boolean merged) {

  /** A column, and the expression of its values. An empty codec is the default one. */
  record Column(String name, String type, String codec, String value) {
    Column(String name, String type, String value) {
      this(name, type, "", value);
    }

    private String declaration() {
      return name + " " + type + (codec.isEmpty() ? "" : " CODEC(" + codec + ")");
    }
  }

  /** A merged MergeTree table whose values depend on {@code number} alone. */
  static GeneratedTable plain(String name, long rows, String orderBy, Column... columns) {
    String draws = "SELECT number FROM numbers(" + rows + ")";
    return new GeneratedTable(
        name, rows, List.of(columns), List.of(), "MergeTree", orderBy, draws, true);
  }

  String createSql() {
    return "CREATE TABLE %s (%s%s) ENGINE = %s ORDER BY (%s) SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1"
        .formatted(
            name,
            columns.stream().map(Column::declaration).collect(Collectors.joining(", ")),
            indexes.stream().map(index -> ", INDEX " + index).collect(Collectors.joining()),
            engine,
            orderBy);
  }

  /** Whether the one column is a JSON, whose documents are loaded from their text. */
  boolean ofDocuments() {
    return columns.size() == 1 && columns.get(0).type().startsWith("JSON");
  }

  String insertSql(int threads, String format) throws IOException {
    return "INSERT INTO %s FROM INFILE '%s' SETTINGS max_threads = %s FORMAT %s"
        .formatted(
            name,
            file(ofDocuments() ? "TSVRaw" : format),
            threads,
            ofDocuments() ? "JSONAsObject" : format);
  }

  /** The rows in the order of their numbers as a file of a format. It is written once. */
  Path file(String format) throws IOException {
    Path file = BenchData.directory().resolve(name + "-" + rows + "." + format);
    if (Files.exists(file)) {
      return file;
    }
    Files.createDirectories(BenchData.directory());
    Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
    Files.deleteIfExists(temporary);
    String values =
        columns.stream()
            .map(
                c ->
                    "CAST(%s AS %s) AS %s"
                        .formatted(c.value(), ofDocuments() ? "String" : c.type(), c.name()))
            .collect(Collectors.joining(", "));
    try (ChdbPeer peer = ChdbPeer.start().withTimeout(Duration.ofHours(1))) {
      peer.run(
          "INSERT INTO FUNCTION file('%s', %s) SELECT %s FROM (%s) SETTINGS max_threads = 1, min_insert_block_size_rows = 0, min_insert_block_size_bytes = 0"
              .formatted(temporary, format, values, draws));
    }
    return Files.move(temporary, file);
  }

  /** A random UInt64 for each row. */
  static String any(int salt) {
    return "cityHash64(number, " + salt + ")";
  }

  /** The value in one of so many rows, else 0. */
  static String rare(int salt, int oneIn, String value) {
    return "if(%s %% %s = 0, %s, 0)".formatted(any(salt), oneIn, value);
  }

  static String skewed(int salt, long limit) {
    return skewed("number, " + salt, limit);
  }

  /** From 1 to below the limit, with a frequency of about 1 / value. */
  static String skewed(String seed, long limit) {
    return "toUInt64(pow(%s, cityHash64(%s, 0) / 18446744073709551616.))".formatted(limit, seed);
  }

  /** One of some words, the first most often. Equal seeds give equal words. */
  static String oneOf(String seed, String... words) {
    return "['%s'][%s]".formatted(String.join("','", words), skewed(seed, words.length + 1));
  }
}
