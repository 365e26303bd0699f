package io.coppice.bench.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.options.Options;
import org.openjdk.jmh.runner.options.OptionsBuilder;

class StorageBenchmarksTest {
  @TempDir Path data;
  @TempDir Path own;

  @BeforeEach
  void chooseTheDirectory() {
    System.setProperty("coppice.bench.dir", data.toString());
    System.setProperty("jmh.ignoreLock", "true"); // another test class may run JMH at the same time
  }

  private String file(String name, String text) throws IOException {
    return Files.writeString(own.resolve(name), text).toString();
  }

  @Test
  void eachRunsOnACopyOfAUsersTableAndLeavesNothing() throws Exception {
    String create =
        """
        CREATE TABLE shop.stock (k UInt32, v UInt8, day Date, twice UInt64 MATERIALIZED k * 2,
          INDEX i v TYPE minmax) ENGINE = ReplicatedReplacingMergeTree('/stock', '{replica}', v)
        PARTITION BY v % 2 ORDER BY k TTL day + 1 SETTINGS storage_policy = 'tiers';
        """;
    String rows = "1,1,2001-01-01\n1,3,2001-01-01\n1,2,2001-01-01\n2,1,2001-01-01\n";
    Options options =
        new OptionsBuilder()
            .include("bench.storage")
            .param("create", file("table.sql", create))
            .param("rows", file("rows.csv", rows))
            .param("durability", "FAST")
            .mode(Mode.SingleShotTime)
            .forks(0)
            .warmupIterations(0)
            .measurementIterations(2)
            .shouldFailOnError(true)
            .build();
    assertThat(new Runner(options).run()).hasSize(7);
    assertThat(data).isEmptyDirectory();
    assertThat(own.resolve("rows.csv")).hasContent(rows);
  }

  @Test
  void aSelectWithoutRowsIsRefusedAndLeavesNothing() throws IOException {
    PartScan scan = new PartScan();
    scan.rows = file("rows.sql", "SELECT 1, 2, 'a', 'b', 3 WHERE 0");
    assertThatThrownBy(scan::open).hasMessageContaining("has no rows");
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void aTableThatCouldWriteElsewhereIsRefused() {
    assertThatThrownBy(() -> new TableCopy("CREATE TABLE t (k UInt8) ENGINE = File(CSV, 'a.csv')"))
        .hasMessageContaining("a MergeTree engine");
  }
}
