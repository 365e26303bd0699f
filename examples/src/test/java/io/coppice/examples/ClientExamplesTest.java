package io.coppice.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.manual.JavaExamples;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's Java blocks that import Kafka, DuckDB or one of these examples. */
class ClientExamplesTest {
  @TempDir Path output;

  @Test
  void everyBlockCompiles() throws IOException {
    assertThat(JavaExamples.CLIENTS.errors(output)).isEmpty();
  }
}
