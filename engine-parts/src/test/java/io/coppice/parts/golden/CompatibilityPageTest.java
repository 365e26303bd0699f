package io.coppice.parts.golden;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.Golden;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;

/**
 * The manual says what the golden tests hold. {@code -Dcoppice.pages=write} writes the list in
 * {@code docs/development/golden-parts.md} anew. The totals in {@code
 * docs/testing/compatibility.md} are written by hand.
 */
class CompatibilityPageTest {
  /** What stands before it is written by hand. */
  private static final String FIRST_LIST = "\n## Parts that ClickHouse ";

  @Test
  void pageSaysWhatTheGoldensShow() throws Exception {
    Path file = root().resolve("docs/development/golden-parts.md");
    String present = Files.readString(file);
    assertThat(present).contains(FIRST_LIST);
    StringBuilder page = new StringBuilder(present.substring(0, present.indexOf(FIRST_LIST)));
    List<String> totals = new ArrayList<>();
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
        String bytes =
            !rebuilds ? "not tried" : exception == null ? "equal bytes" : "differs: " + exception;
        byOutcome
            .computeIfAbsent(
                unread.orElse("yes") + " | " + bytes, any -> new StringJoiner("`, `", "`", "`"))
            .add(golden.name());
      }
      int count = Golden.all(engine).size();
      page.append(FIRST_LIST + engine.version() + " wrote\n\n")
          .append(
              "Of these %s parts, Coppice reads %s with the same rows, and rebuilds %s with the same bytes.\n\n"
                  .formatted(count, read, rebuilt))
          .append(
              "| does GoldenReadTest find the same rows? | what GoldenRebuildTest gets | golden parts |\n|---|---|---|\n");
      totals.add("| %s | %s | %s | %s |".formatted(engine.version(), count, read, rebuilt));
      byOutcome.forEach((outcome, names) -> page.append("| " + outcome + " | " + names + " |\n"));
      System.out.printf(
          "%s: %s goldens, %s read, %s rebuilt to equal bytes%n",
          engine.version(), count, read, rebuilt);
    }

    if ("write".equals(System.getProperty("coppice.pages"))) {
      Files.createDirectories(file.getParent());
      Files.writeString(file, page);
    }
    assertThat(Files.readString(file, StandardCharsets.UTF_8))
        .as("docs/development/golden-parts.md is stale; run this test with -Dcoppice.pages=write")
        .isEqualTo(page.toString());
    assertThat(Files.readAllLines(root().resolve("docs/testing/compatibility.md")))
        .as("the totals in docs/testing/compatibility.md")
        .containsAll(totals);
  }

  private static Path root() {
    Path at = Path.of("").toAbsolutePath();
    while (!Files.exists(at.resolve("engine-parts"))) {
      at = at.getParent();
    }
    return at;
  }
}
