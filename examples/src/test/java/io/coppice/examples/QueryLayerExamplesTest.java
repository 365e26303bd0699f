package io.coppice.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.ForkedJvm;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class QueryLayerExamplesTest {
  @TempDir Path directory;

  @Test
  void calciteJoinsATableWithJavaObjects() throws Exception {
    assertThat(ForkedJvm.run(CalciteJoin.class, 256, 128, directory.toString()))
        .contains("columns=[[customer, total]], filters=[[placed >= '2026-02-01']]")
        .containsSubsequence("Globex 80.00", "Acme 49.50");
  }

  @Test
  void aSmallAdapterJoinsTwoTablesOfOneSnapshot() throws Exception {
    assertThat(ForkedJvm.run(SmallQueryLayer.class, 256, 128, directory.toString()))
        .contains("{Acme=6.5, Globex=3.0}");
  }

  @Test
  void duckDbReadsTheLatestRowsThroughArrow() throws Exception {
    List<String> flags = List.of("--add-opens=java.base/java.nio=ALL-UNNAMED");
    assertThat(ForkedJvm.run(flags, DuckDbOverArrow.class, 256, 128, directory.toString()))
        .containsSubsequence("done 25 2026", "open 75 2025");
  }
}
