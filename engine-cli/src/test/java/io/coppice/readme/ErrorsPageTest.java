package io.coppice.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The manual gives errors their true names and numbers. */
class ErrorsPageTest {
  private static final Pattern NAME_AND_NUMBER =
      Pattern.compile("`?\\b([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+|[A-Z]{7,}(?=`))`? \\((\\d+)\\)");
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `(\\w+)` \\((\\d+)\\) \\|.+\\|.+\\| ([a-z ]+) \\|$");

  @Test
  void everyNameStandsBesideItsOwnNumber() throws IOException {
    List<String> wrong = new ArrayList<>();
    for (ManualPage page : ManualPage.all()) {
      for (MatchResult error :
          NAME_AND_NUMBER.matcher(Files.readString(page.file())).results().toList()) {
        if (!ErrorCode.ofNumber(Integer.parseInt(error.group(2))).name().equals(error.group(1))) {
          wrong.add(page.name() + ": " + error.group());
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  @Test
  void thePageOfErrorsAdvisesARetryWhereTheCodeAllowsOne() throws IOException {
    String page = Files.readString(ManualPage.ROOT.resolve("docs/reference/errors.md"));
    List<MatchResult> rows = ROW.matcher(page).results().toList();

    assertThat(rows).hasSize((int) page.lines().filter(line -> line.startsWith("| `")).count());
    assertThat(rows).map(row -> row.group(1)).hasSizeGreaterThan(50).doesNotHaveDuplicates();
    for (MatchResult row : rows) {
      boolean lasts = ErrorCode.valueOf(row.group(1)).retry() == ErrorCode.Retry.NEVER;
      assertThat(row.group(3))
          .as(row.group(1))
          .isIn(lasts ? List.of("no", "check first") : List.of("yes", "with care"));
    }
  }
}
