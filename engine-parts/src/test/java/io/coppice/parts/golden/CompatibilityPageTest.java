package io.coppice.parts.golden;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.Golden;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;

/**
 * {@code docs/testing/compatibility.md} says what the golden tests hold. {@code
 * -Dcoppice.pages=write} writes it anew.
 */
class CompatibilityPageTest {
  /** What stands before it is written by hand. */
  private static final String HEADING = "## Parts\n\n";

  @Test
  void pageSaysWhatTheGoldensShow() throws Exception {
    Path file = root().resolve("docs/testing/compatibility.md");
    String present = Files.readString(file);
    assertThat(present).contains(HEADING);
    StringBuilder page =
        new StringBuilder(present.substring(0, present.indexOf(HEADING)) + HEADING);
    page.append(
        "Real engines wrote these parts (`data-fixtures`). `GoldenReadTest` compares their rows with those that the engine printed.\n"
            + "`GoldenRebuildTest` builds them from the inserted rows, and compares the bytes. `CompatibilityPageTest` writes the tables.\n"
            + "*Not compared* is a limit of the first test. `GoldenMergeTest` repeats several of those merges and compares the bytes.\n");
    for (Golden.Engine engine : Golden.Engine.values()) {
      int read = 0;
      int rebuilt = 0;
      Map<String, StringJoiner> byOutcome = new LinkedHashMap<>();
      for (Golden golden : Golden.all(engine)) {
        Optional<String> unread = GoldenReadTest.unread(golden);
        String exception = GoldenRebuildTest.EXCEPTIONS.get(golden.name());
        boolean rebuilds = GoldenRebuildTest.rebuilds(golden);
        read += unread.isEmpty() ? 1 : 0;
        rebuilt += rebuilds && exception == null ? 1 : 0;
        String bytes = !rebuilds ? "" : exception == null ? "equal bytes" : "differs: " + exception;
        byOutcome
            .computeIfAbsent(
                unread.orElse("yes") + " | " + bytes, any -> new StringJoiner("`, `", "`", "`"))
            .add(golden.name());
      }
      page.append("\n## ")
          .append(engine.version())
          .append("\n\n")
          .append(Golden.all(engine).size())
          .append(" goldens, ")
          .append(read)
          .append(" read and compared, ")
          .append(rebuilt)
          .append(
              " rebuilt to equal bytes.\n\n| read | rebuilt | goldens |\n| --- | --- | --- |\n");
      byOutcome.forEach((outcome, names) -> page.append("| " + outcome + " | " + names + " |\n"));
      System.out.printf(
          "%s: %s goldens, %s read, %s rebuilt to equal bytes%n",
          engine.version(), Golden.all(engine).size(), read, rebuilt);
    }

    if ("write".equals(System.getProperty("coppice.pages"))) {
      Files.createDirectories(file.getParent());
      Files.writeString(file, page);
    }
    assertThat(Files.readString(file, StandardCharsets.UTF_8))
        .as("docs/testing/compatibility.md is stale; run this test with -Dcoppice.pages=write")
        .isEqualTo(page.toString());
  }

  private static Path root() {
    Path at = Path.of("").toAbsolutePath();
    while (!Files.exists(at.resolve("engine-parts"))) {
      at = at.getParent();
    }
    return at;
  }
}
