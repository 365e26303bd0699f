package io.coppice.query.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.language.text.Identifiers;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * DuckDB writes a random table as a folder, with empty files, missing columns and awkward names of
 * partitions. Coppice reads its rows in any order of the files, and DuckDB reads Coppice's export.
 */
@Tag("sweep")
@Tag("extended")
class FolderPropertyTest extends FileStatements {
  private static final List<String> PARTITIONS =
      List.of(
          "'New York'",
          "'Europe/Oslo'",
          "'a%41'",
          "'a=b'",
          "'01234'",
          "'1234'",
          "'a+b'",
          "'..'",
          "'{x}*?'",
          "'Tromsø'",
          "'10:30'",
          "'100%'",
          "'it''s'",
          "''",
          "NULL");

  private record Column(String name, String type, List<String> values) {}

  private static final List<Column> COLUMNS =
      List.of(
          new Column("n", "BIGINT", List.of("9", "10", "-3", "0", "9007199254740993")),
          new Column("x", "DOUBLE", List.of("0.5", "-2.25", "1234567.89")),
          new Column(
              "s", "VARCHAR", List.of("'a b'", "'007'", "'12'", "'x,y'", "'é'", "'2024-01-02'")),
          new Column("d", "DATE", List.of("'2024-03-15'", "'1950-01-01'", "'2200-12-31'")),
          new Column("b", "BOOLEAN", List.of("true", "false")));
  private static final String SELECT = "SELECT id, p, n, x, s, d, b FROM %s ORDER BY id";

  private Random random;

  @ParameterizedTest
  @CsvSource({
    "parquet, Parquet, Parquet",
    "csv, CSV, CSVWithNames",
    "json, JSONEachRow, JSONEachRow"
  })
  void eachReadsTheFolderOfTheOther(String theirs, String input, String output)
      throws IOException, SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
        Statement duck = connection.createStatement()) {
      duck.execute("SET autoinstall_known_extensions = false");
      for (long seed = Seeds.seed(); seed < Seeds.seed() + Seeds.count(10); seed++) {
        random = new Random(seed);
        String folder = "in" + seed;
        writeFolder(duck, folder, theirs);
        String expected = rowsOf(duck, "t");
        String whole = "file('DIR/" + folder + "', " + input + ")";
        List<String> files =
            new ArrayList<>(
                listing().stream()
                    .filter(name -> name.startsWith(folder + "/"))
                    .map(name -> Identifiers.quoteString("DIR/" + name))
                    .toList());
        for (int i = 0; i < 4; i++) {
          Collections.shuffle(files, random);
          String from = i == 0 ? whole : "file(" + files + ", " + input + ")";
          run("SET schema_inference_mode = '" + pick(List.of("default", "union")) + "'");
          assertThat(rows(SELECT.formatted(from)).replace("\\'", "'"))
              .as("seed %d", seed)
              .isEqualTo(expected);
          assertThat(rows("SELECT DISTINCT toTypeName(assumeNotNull(n)) FROM " + from))
              .as("seed %d", seed)
              .isEqualTo("Int64");
        }
        export(seed, output, whole);
        String options =
            switch (theirs) {
              case "csv" -> ", header = true, nullstr = '\\N', all_varchar = true";
              case "json" ->
                  ", columns = {id: 'INT', n: 'BIGINT', x: 'DOUBLE', s: 'TEXT', d: 'DATE', b: 'BOOL'}";
              default -> "";
            };
        assertThat(
                rowsOf(
                    duck,
                    "read_%s('DIR/out%s/**', hive_partitioning = true, hive_types_autocast = false%s)"
                        .formatted(theirs, seed, options)))
            .as("seed %d", seed)
            .isEqualTo(expected);
        assertThat(
                rows(SELECT.formatted("file('DIR/out" + seed + "', " + output + ")"))
                    .replace("\\'", "'"))
            .as("seed %d", seed)
            .isEqualTo(expected);
      }
    }
  }

  /**
   * An INSERT keeps the first file's types. It refuses a later text among dates or numbers, and
   * names the cure.
   */
  private void export(long seed, String format, String from) throws IOException {
    String insert =
        "INSERT INTO FUNCTION file('DIR/out%s', %s, partition_strategy = 'hive') PARTITION BY p SELECT * FROM %s"
            .formatted(seed, format, from);
    try {
      run(insert);
    } catch (EngineException refused) {
      assertThat(refused)
          .hasMessageFindingMatch(
              "expected a date|s Nullable\\(Int64\\): (expected a whole number|the type that was inferred for the column cannot hold the value '007' exactly)")
          .hasMessageContaining("schema_inference_mode = 'union'");
      assertThat(listing()).noneMatch(name -> name.startsWith("out" + seed + "/"));
      run(insert + " SETTINGS schema_inference_mode = 'union'");
    }
  }

  /** Fills the table t, and writes it in pieces. One piece has a value in each column. */
  private void writeFolder(Statement duck, String folder, String format)
      throws SQLException, IOException {
    Files.createDirectories(directory.resolve(folder));
    duck.execute(
        "CREATE OR REPLACE TABLE t (id INT, p VARCHAR"
            + COLUMNS.stream()
                .map(one -> ", " + one.name() + " " + one.type())
                .collect(Collectors.joining())
            + ")");
    int pieces = 2 + random.nextInt(6);
    int fullPiece = random.nextInt(pieces);
    for (int piece = 0, id = 100; piece < pieces; piece++) {
      boolean full = piece == fullPiece;
      List<Column> own = new ArrayList<>(COLUMNS);
      own.removeIf(any -> !full && random.nextInt(3) == 0);
      Collections.shuffle(own, random);
      String names =
          "id" + own.stream().map(one -> ", " + one.name()).collect(Collectors.joining());
      int from = id;
      for (int left = full ? 1 : random.nextInt(5); left > 0; left--) {
        duck.execute(
            "INSERT INTO t (p, %s) VALUES (%s, %s%s)"
                .formatted(
                    names,
                    pick(PARTITIONS),
                    id++,
                    own.stream()
                        .map(
                            one ->
                                ", " + (full || random.nextBoolean() ? pick(one.values()) : "NULL"))
                        .collect(Collectors.joining())));
      }
      duck.execute(
          filled(
              id == from
                  ? "COPY (SELECT %s FROM t LIMIT 0) TO 'DIR/%s/empty%s' (FORMAT %s)"
                      .formatted(names, folder, piece, format)
                  : "COPY (SELECT p, %s FROM t WHERE id >= %s) TO 'DIR/%s' (FORMAT %s, PARTITION_BY (p), OVERWRITE_OR_IGNORE, FILENAME_PATTERN 'piece%s_')"
                      .formatted(names, from, folder, format, piece)));
    }
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String rowsOf(Statement duck, String from) throws SQLException {
    StringJoiner rows = new StringJoiner("|");
    try (ResultSet result = duck.executeQuery(filled(SELECT.formatted(from)))) {
      while (result.next()) {
        StringJoiner row = new StringJoiner(" ");
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          row.add(Objects.requireNonNullElse(result.getString(i), "\\N"));
        }
        rows.add(row.toString());
      }
    }
    return rows.toString();
  }

  @Test
  void logicalTypesKeepTheirMeaning() throws IOException, SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
        Statement duck = connection.createStatement()) {
      duck.execute(
          filled("COPY (SELECT TIME '10:20:30' AS t, NULL AS s, [] AS a) TO 'DIR/1.parquet'"));
      duck.execute(
          filled("COPY (SELECT NULL::TIME AS t, 'x' AS s, ['y'] AS a) TO 'DIR/2.parquet'"));
    }
    assertThat(rows("SELECT * FROM file('DIR')")).isEqualTo("10:20:30.000000 \\N []|\\N x ['y']");
    assertThat(rows("SELECT * FROM file('DIR/1.parquet')")).isEqualTo("10:20:30.000000 \\N []");
    assertThat(rows("SELECT * FROM file('DIR', Parquet, 't Int64') WHERE t > 0"))
        .isEqualTo("37230000000");
    assertThat(rows("SELECT * FROM file('DIR/1.parquet', Parquet, 't Time64(6)')"))
        .isEqualTo("10:20:30.000000");
    run("INSERT INTO FUNCTION file('DIR/copy.parquet') SELECT * FROM file('DIR/1.parquet')");
    assertThat(rows("SELECT t FROM file('DIR/copy.parquet')")).isEqualTo("37230000000");
  }
}
