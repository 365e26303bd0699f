package io.coppice.spark;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.manual.JavaExamples;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's Java blocks that use Spark. */
@Tag("slow")
class SparkExamplesTest {
  @TempDir Path output;

  @Test
  void everyBlockCompiles() throws IOException {
    assertThat(JavaExamples.SPARK.errors(output)).isEmpty();
  }
}
