package io.coppice.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.parts.text.DataFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The documents say what is so. */
class DocumentsTest {
  private static final Path ROOT = Path.of(System.getProperty("coppice.root", ".."));

  private static final Pattern LINK = Pattern.compile("\\]\\(([^)#: ]*)(?:#([^) ]*))?\\)");

  @TempDir Path directory;

  @Test
  void theProgramOfTheJavaPageIsTheOneThatTheBuildCompiles() throws IOException {
    Matcher block =
        Pattern.compile("```java\n(.*?)```", Pattern.DOTALL)
            .matcher(Files.readString(ROOT.resolve("docs/java/java.md")));
    assertThat(block.find()).isTrue();
    String source =
        Files.readString(
            ROOT.resolve("engine-cli/src/test/java/io/coppice/readme/LateFlights.java"));
    String program =
        source.substring(source.indexOf("  public static void main"), source.lastIndexOf("}"));
    assertThat(block.group(1).strip()).isEqualTo(program.stripTrailing().stripIndent());
  }

  @Test
  void theProgramOfTheJavaPageRuns() throws Exception {
    PrintStream before = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    try {
      System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
      LateFlights.main(new String[] {directory.resolve("data").toString()});
    } finally {
      System.setOut(before);
    }
    assertThat(printed.toString(StandardCharsets.UTF_8).lines())
        .containsExactly("2 late flights from SFO");
  }

  @Test
  void formatsAreAllDescribed() throws IOException {
    List<String> lines = Files.readAllLines(ROOT.resolve("docs/reference/formats.md"));
    List<String> rows = new ArrayList<>();
    for (DataFormat format : DataFormat.values()) {
      rows.add(
          String.format(
              "| %s | %s | %s |",
              format.text(), String.join(", ", format.aliases()), format.input() ? "yes" : ""));
    }

    List<String> described =
        lines.stream()
            .filter(line -> line.startsWith("|") && !line.startsWith("|---"))
            .filter(line -> !line.startsWith("| format |"))
            .toList();
    assertThat(described).containsExactlyElementsOf(rows);
  }

  @Test
  void testsThatDocumentsNameAreThere() throws IOException {
    Map<String, String> sources = new HashMap<>();
    try (Stream<Path> modules = Files.list(ROOT)) {
      for (Path tests : modules.map(m -> m.resolve("src/test/java")).toList()) {
        if (Files.isDirectory(tests)) {
          try (Stream<Path> files = Files.walk(tests)) {
            for (Path file : files.filter(f -> f.toString().endsWith("Test.java")).toList()) {
              String name = file.getFileName().toString().replace(".java", "");
              // Without string literals, whose semicolons would end an annotation.
              sources.merge(
                  name, Files.readString(file).replaceAll("\"[^\"\\n]*\"", ""), String::concat);
            }
          }
        }
      }
    }
    List<String> missing = new ArrayList<>();
    int found = 0;
    Pattern name = Pattern.compile("(?<=`|tested by |, )([A-Z]\\w+Test)\\b(?:#(\\w+))?");
    for (Path page : pages()) {
      Matcher named = name.matcher(Files.readString(page));
      while (named.find()) {
        Pattern method =
            Pattern.compile(
                "@(Parameterized)?Test(Factory)?\\s[^;]*(\\bvoid|DynamicTest>) "
                    + named.group(2)
                    + "\\(");
        String source = sources.get(named.group(1));
        if (source != null && (named.group(2) == null || method.matcher(source).find())) {
          found++;
        } else {
          missing.add(page.getFileName() + ": " + named.group());
        }
      }
    }
    System.out.printf("docs: %s tests are named and there%n", found);
    assertThat(missing).as("tests that the manual names").isEmpty();
    assertThat(found).isGreaterThan(20);
  }

  @Test
  void theCoordinatesOfTheReadmeAreThoseOfTheBuild() throws IOException {
    Matcher dependency =
        Pattern.compile(
                "<groupId>(.*)</groupId>\\s*<artifactId>(.*)</artifactId>\\s*<version>(.*)</version>")
            .matcher(Files.readString(ROOT.resolve("README.md")));
    assertThat(dependency.find()).isTrue();
    String module = Files.readString(ROOT.resolve("driver/pom.xml"));
    assertThat(module)
        .contains("<artifactId>" + dependency.group(2) + "</artifactId>")
        .contains("<groupId>" + dependency.group(1) + "</groupId>")
        .contains("<version>" + dependency.group(3) + "</version>");
  }

  @Test
  void theMapNamesEveryPackage() throws IOException {
    String map = Files.readString(ROOT.resolve("docs/development/packages.md"));
    List<String> packages = new ArrayList<>();
    try (Stream<Path> modules = Files.list(ROOT)) {
      for (Path module : modules.sorted().toList()) {
        Path sources = module.resolve("src/main/java");
        if (!Files.isDirectory(sources)) {
          continue;
        }
        try (Stream<Path> files = Files.walk(sources)) {
          files
              .filter(f -> f.toString().endsWith(".java"))
              .map(f -> sources.relativize(f.getParent()).toString().replace('/', '.'))
              .distinct()
              .sorted()
              .forEach(packages::add);
        }
      }
    }
    List<String> named = new ArrayList<>();
    Matcher names = Pattern.compile("`(io\\.coppice\\.[a-z0-9.]+)`").matcher(map);
    while (names.find()) {
      named.add(names.group(1));
    }
    assertThat(packages).as("packages that packages.md does not name").isSubsetOf(named);
    System.out.printf("docs: %s packages on the map%n", packages.size());
  }

  @Test
  void everyLinkLeadsToAPageAndAHeading() throws IOException {
    List<String> broken = new ArrayList<>();
    int links = 0;
    List<Path> documents = new ArrayList<>(pages());
    try (Stream<Path> files = Files.list(ROOT)) {
      files.filter(file -> file.toString().endsWith(".md")).forEach(documents::add);
    }
    for (Path document : documents) {
      Matcher link = LINK.matcher(Files.readString(document).replaceAll("(?s)```.*?```", ""));
      for (; link.find(); links++) {
        Path target = link.group(1).isEmpty() ? document : document.resolveSibling(link.group(1));
        if (!Files.exists(target)
            || (link.group(2) != null && !anchors(target).contains(link.group(2)))) {
          broken.add(ROOT.relativize(document) + ": " + link.group());
        }
      }
    }
    assertThat(broken).isEmpty();
    assertThat(links).isGreaterThan(200);
  }

  @Test
  void theIndexListsEveryPage() throws IOException {
    Path index = ROOT.resolve("docs/README.md");
    List<Path> listed =
        LINK.matcher(Files.readString(index))
            .results()
            .map(link -> index.resolveSibling(link.group(1)))
            .toList();
    assertThat(pages()).filteredOn(page -> !page.equals(index)).isSubsetOf(listed);
  }

  @Test
  void theSyntaxOfStatementsHasEveryKeywordOfTheGrammar() throws IOException {
    String grammar =
        Files.readString(
            ROOT.resolve(
                "engine-language/src/main/antlr4/io/coppice/language/parse/ClickHouse.g4"));
    String rules =
        grammar
            .substring(grammar.indexOf("\nstatement"), grammar.indexOf("\ndataType"))
            .replaceAll("//.*", "")
            .replaceAll("(?ms)^(alias|columnName)\\b.*?;", ""); // keywords that may be names
    List<String> keywords = words(rules);
    keywords.removeAll(List.of("ID", "ID_WORD", "MODIFIER", "NUMBER", "STRING"));
    assertThat(keywords)
        .hasSizeGreaterThan(100)
        .isSubsetOf(words(Files.readString(ROOT.resolve("docs/reference/statements.md"))));
  }

  private static List<String> words(String text) {
    return Pattern.compile("\\b[A-Z_]{2,}\\b")
        .matcher(text)
        .results()
        .map(MatchResult::group)
        .distinct()
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private static List<Path> pages() throws IOException {
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      return files.filter(file -> file.toString().endsWith(".md")).toList();
    }
  }

  private static List<String> anchors(Path page) throws IOException {
    return Files.readAllLines(page).stream()
        .filter(line -> line.matches("#+ .*"))
        .map(ManualPage::anchor)
        .toList();
  }
}
