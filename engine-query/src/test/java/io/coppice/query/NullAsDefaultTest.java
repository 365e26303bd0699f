package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A NULL stands for its column's default in every format that can carry one. */
@Tag("extended")
class NullAsDefaultTest {
  private static final String COLUMNS =
      "k UInt8, rate UInt8 DEFAULT 19, twice UInt16 DEFAULT rate * 2 + k, s LowCardinality(String) DEFAULT 'none', plain Int32";
  private static final String ROWS = "0\t19\t38\tnone\t0\n1\t1\t1\t1\t1";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Parquet",
        "Arrow",
        "ArrowStream",
        "Native",
        "RowBinaryWithNamesAndTypes",
        "CSV",
        "TSV",
        "JSONEachRow",
        "JSONCompactEachRow",
        "JSONColumns",
        "JSONObjectEachRow",
        "CustomSeparated"
      })
  void everyRouteOfAFormatGivesTheDefaults(String format) throws IOException {
    Path file = directory.resolve("rows");
    String typed = "file('%s', %s, '%s')".formatted(file, format, COLUMNS.replace("'", "''"));
    try (Engine engine = Engine.open(directory.resolve("data"))) {
      sql(
          engine,
          "INSERT INTO FUNCTION file('%s', %s) SELECT number AS k, nullIf(k, 0) AS rate, rate AS twice, toString(rate) AS s, rate AS plain FROM numbers(2)"
              .formatted(file, format));
      for (String source :
          List.of(
              "FROM INFILE '%s' FORMAT %s".formatted(file, format),
              "SELECT * FROM file('%s', %s)".formatted(file, format),
              "SELECT * FROM " + typed)) {
        sql(engine, "CREATE OR REPLACE TABLE t (" + COLUMNS + ") ORDER BY k");
        sql(engine, "INSERT INTO t " + source);
        assertThat(sql(engine, "SELECT * FROM t")).as(source).isEqualTo(ROWS);
      }
      assertThat(sql(engine, "SELECT twice FROM " + typed + " WHERE rate = 19")).isEqualTo("38");
    }
  }

  private static String sql(Engine engine, String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }
}
