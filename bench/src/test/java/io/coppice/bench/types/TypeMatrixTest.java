package io.coppice.bench.types;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TypeMatrixTest {
  /** The benchmark fails if two types give different answers. */
  @Test
  void everyTypeGivesTheAnswersOfInt64(@TempDir Path data) throws IOException {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    TypeMatrix.run(
        new PrintStream(out, true, StandardCharsets.UTF_8), "--rows", "3000", "--rounds", "1");
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("| filter |", "| moving avg |");
  }
}
