package io.coppice.bench.tpcds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.FixedLocale;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FixedLocale(reason = "in Turkish, the generator of TPC-DS finds no table with an i in its name")
class TpcdsTest {
  @TempDir Path data;
  @TempDir Path folder;

  @BeforeEach
  void writeATableAndAQuery() throws IOException {
    System.setProperty("coppice.bench.dir", data.toString());
    write(
        "schema/income_band.sql",
        "CREATE TABLE income_band (id integer not null, low integer, high decimal(9, 2));");
    write(
        "queries/a.sql",
        "SELECT id % 3, avg(low), sum(high) FROM income_band GROUP BY 1 ORDER BY 1;");
  }

  private void write(String name, String sql) throws IOException {
    Files.createDirectories(folder.resolve(name).getParent());
    Files.writeString(folder.resolve(name), sql);
  }

  private String run(String chdbRounds) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new Tpcds("--folder", folder.toString(), "--keys", "primary", "--chdb-rounds", chdbRounds)
        .run(new PrintStream(out, true, StandardCharsets.UTF_8));
    return out.toString(StandardCharsets.UTF_8);
  }

  @Test
  void tablesAreKeptAndAnotherAnswerFailsTheRun() throws Exception {
    assertThat(run("0")).contains("| Qa |", "| first : DuckDB | 1 |", "All 1 answers equal");
    Path rows = GeneratedRows.file("income_band", 1);
    Files.delete(rows);
    write("queries/b.sql", "SELECT version()");
    assertThatThrownBy(() -> run("0")).hasMessageContaining("differ from DuckDB's: [b]");
    assertThat(rows).doesNotExist();
  }

  @Test
  @Tag("peer")
  void bothFormsOfAParquetLoadGiveTheRowsOfChdb() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ParquetLoads.run(
        new PrintStream(out, true, StandardCharsets.UTF_8), "--scale", "0.001", "--rounds", "1");
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("FROM file(", "FORMAT Parquet");
  }

  @Test
  @Tag("peer")
  void aQueryThatChdbRefusesIsLeftOutOfItsMeansOnly() throws Exception {
    write("queries/b.sql", "SELECT sum(low) AS low, max(low) FROM income_band");
    assertThat(run("1"))
        .contains("| cache : DuckDB | 2 |", "| cache : chDB | 1 |", "chDB fails Qb: error 184");
  }
}
