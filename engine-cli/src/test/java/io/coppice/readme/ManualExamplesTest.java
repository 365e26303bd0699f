package io.coppice.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.coppice.readme.ManualPage.Section;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** The examples of all pages do what the pages say. CONTRIBUTING.md describes the notation. */
class ManualExamplesTest {
  private static final Pattern REFUSAL =
      Pattern.compile("(?i)\\b(refuse[sd]?|not supported|does not support)\\b");
  private static final Pattern TESTED_BY = Pattern.compile("<!-- tested by \\w+Test\\b");
  private static final Pattern LINK = Pattern.compile("\\]\\(([^)#: ]*)#([^) ]*)\\)");

  /** Generated pages, and those that describe the code, its tests or its history. */
  private static final Pattern NOT_ABOUT_USE =
      Pattern.compile(
          "docs/(reference/(errors|functions|records|settings|unsupported-settings)|testing/.*"
              + "|development/.*|releases/.*|ARCHITECTURE)\\.md|CONTRIBUTING\\.md");

  @TempDir Path directory;

  @TestFactory
  Stream<DynamicTest> everyStatementHasTheOutcomeThatItsPageShows() throws IOException {
    Pattern chosen = Pattern.compile(System.getProperty("coppice.page", ""));
    List<ManualPage> pages =
        ManualPage.all().stream()
            .filter(page -> !page.examples().isEmpty() && chosen.matcher(page.name()).find())
            .toList();
    assertThat(pages).isNotEmpty();
    System.out.printf(
        "docs: %s statements on %s pages%n",
        pages.stream().mapToInt(page -> page.examples().size()).sum(), pages.size());
    return pages.stream()
        .map(page -> DynamicTest.dynamicTest(page.name(), () -> assertThat(run(page)).isEmpty()));
  }

  @Test
  void noExampleEscapesByItsNotation() throws IOException {
    assertThat(ManualPage.all()).flatMap(ManualPage::mistakes).isEmpty();
  }

  @Test
  void everyConfigurationHasOnlyKnownKeys() throws IOException {
    int blocks = 0;
    for (ManualPage page : ManualPage.all()) {
      for (String yaml : page.configurations()) {
        Path file = Files.writeString(directory.resolve(blocks++ + ".yaml"), yaml);
        assertThatCode(() -> ServerConfig.read(file)).as(page.name()).doesNotThrowAnyException();
      }
    }
    assertThat(blocks).isGreaterThan(5);
  }

  @Test
  void everySectionThatSpeaksOfARefusalShowsOne() throws IOException {
    assertThat(unshownRefusals(ManualPage.all()))
        .as("add an example with '-- error CODE'; see CONTRIBUTING.md")
        .isEmpty();
  }

  @Test
  void plantedWrongOutcomesAreFound() throws IOException {
    ManualPage page =
        planted(
            """
            ```sql
            SELECT 1, 'a';  -- returns (1, 'a')
            SELECT number FROM numbers(2);
            -- returns 0, 2
            SELECT 1;  -- error 48: the feature has arrived
            SELECT * FROM missing;  -- error 48
            SELECT * FROM missing;  -- error 60
            SELECT * FROM missing;
            ```
            """);

    assertThat(run(page))
        .map(failure -> failure.replaceFirst("(error 60):.*", "$1"))
        .containsExactly(
            "planted.md:3: returns 0,1, but the page says 0, 2",
            "planted.md:5: succeeds, but the page says error 48",
            "planted.md:6: fails with error 60",
            "planted.md:8: fails with error 60");
  }

  @Test
  void plantedMistakesOfNotationAreFound() {
    ManualPage page =
        planted(
            """
                SELECT 1
            ```sql
            SELECT 1;  -- 1
            SELECT 2
            ```
            ```sql
            -- not run:
            SELECT 3;
            ```
            """);

    assertThat(page.mistakes())
        .map(mistake -> mistake.substring(0, mistake.indexOf(' ')))
        .containsExactly("planted.md:1:", "planted.md:3:", "planted.md:3:");
    assertThat(page.examples()).map(ManualPage.Example::sql).endsWith("SELECT 3");
  }

  @Test
  void aPlantedRefusalWithoutAnExampleIsFound() {
    ManualPage page =
        planted(
            """
            # Shown
            This is refused:
            ```sql
            SELECT 1 ORDER BY 1 COLLATE 'de';  -- error 48
            ```
            # Linked
            COLLATE is [refused](#shown).
            # Bare
            Joins are not supported.
            """);

    assertThat(unshownRefusals(List.of(page)))
        .containsExactly("planted.md#bare: Joins are not supported.");
  }

  private static ManualPage planted(String text) {
    return ManualPage.parse(ManualPage.ROOT.resolve("planted.md"), text);
  }

  private List<String> run(ManualPage page) throws IOException {
    return ExampleServers.run(page, Files.createTempDirectory(directory, "page"));
  }

  /** The lines that speak of a refusal which neither their section nor a linked one shows. */
  private static List<String> unshownRefusals(List<ManualPage> pages) {
    Set<String> shown = new HashSet<>();
    for (ManualPage page : pages) {
      page.sections().stream()
          .filter(ManualExamplesTest::showsRefusal)
          .forEach(section -> shown.add(page.file() + "#" + section.anchor()));
    }
    List<String> unshown = new ArrayList<>();
    for (ManualPage page : pages) {
      for (Section section : page.sections()) {
        if (!showsRefusal(section) && !NOT_ABOUT_USE.matcher(page.name()).matches()) {
          section.prose().stream()
              .filter(line -> REFUSAL.matcher(line).find())
              .filter(line -> linkedSections(page, line).noneMatch(shown::contains))
              .forEach(line -> unshown.add(page.name() + "#" + section.anchor() + ": " + line));
        }
      }
    }
    return unshown;
  }

  private static boolean showsRefusal(Section section) {
    return section.examples().stream().anyMatch(example -> example.errorCode() != 0)
        || section.prose().stream().anyMatch(TESTED_BY.asPredicate());
  }

  private static Stream<String> linkedSections(ManualPage page, String line) {
    return LINK.matcher(line)
        .results()
        .map(
            link -> {
              String path = link.group(1);
              Path file = path.isEmpty() ? page.file() : page.file().resolveSibling(path);
              return file.normalize() + "#" + link.group(2);
            });
  }
}
