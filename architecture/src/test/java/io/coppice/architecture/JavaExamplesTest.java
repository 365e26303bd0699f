package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.manual.JavaExamples;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's Java blocks, except those whose libraries only another module has. */
class JavaExamplesTest {
  @TempDir Path output;

  @Test
  void everyBlockCompiles() throws IOException {
    assertThat(JavaExamples.OTHERS.errors(output)).isEmpty();
  }

  @Test
  void plantedMistakesAreFoundAtTheirLines() throws IOException {
    String page =
        """
        ```java
        session.update("SELECT 1");
        session.missing();
        ```
        <!-- given: import java.net.URI; URI address; -->
        ```java
        address.getHost();
        ```
        <!-- not compiled: a sketch -->
        ```java
        …
        ```
        1. A whole file gets no imports:
           ```java
           import java.util.Set;

           public class Whole { List<String> names; }
           ```
        """;

    assertThat(JavaExamples.OTHERS.errors("planted.md", page, output))
        .map(error -> error.substring(0, error.indexOf(": ")))
        .containsExactlyInAnyOrder("planted.md:3", "planted.md:17");
  }
}
