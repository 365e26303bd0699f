package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules for the size and the packaging of modules. */
class ModulesTest {
  private static List<String> values(String element, String pom) {
    return Pattern.compile("<" + element + ">([^<]*)<")
        .matcher(pom)
        .results()
        .map(found -> found.group(1))
        .toList();
  }

  private static long lines(ProjectModule module) {
    return module.sources().stream().mapToLong(f -> ProjectModule.text(f).lines().count()).sum();
  }

  @Test
  void noModuleHasMoreThanAQuarterOfTheProduct() {
    long product =
        ProjectModule.all().stream()
            .filter(module -> module.installed() && !module.name().equals("data-fixtures"))
            .mapToLong(ModulesTest::lines)
            .sum();
    for (ProjectModule module : ProjectModule.all()) {
      assertThat(lines(module)).as("lines of %s", module.name()).isLessThanOrEqualTo(product / 4);
    }
  }

  @Test
  void everyModuleHasAnAutomaticModuleNameOfItsOwn() {
    for (ProjectModule module : ProjectModule.all()) {
      assertThat(values("module.name", module.pom()))
          .as("the property module.name of %s", module.name())
          .singleElement()
          .asString()
          .matches("io\\.coppice\\.[a-z][a-z0-9]*");
    }
    assertThat(ProjectModule.all().stream().map(module -> values("module.name", module.pom())))
        .doesNotHaveDuplicates();
  }

  @Test
  void everyModuleCanBePublishedOrIsLeftOutOfARelease() {
    for (ProjectModule module : ProjectModule.all()) {
      assertThat(module.pom()).contains("\n  <name>", "\n  <description>");
      if (!module.installed()) {
        assertThat(module.pom())
            .contains("<maven.deploy.skip>true<", "<former-version.phase>none<");
      }
    }
  }

  @Test
  void theBomListsTheModulesThatAreInstalled() {
    String bom = ProjectModule.text(ProjectModule.ROOT.resolve("bom/pom.xml"));
    String managed = bom.substring(bom.indexOf("<dependencies>"), bom.indexOf("</dependencies>"));
    assertThat(values("artifactId", managed))
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(
                    Stream.of("coppice-embedded", "coppice-jdbc"),
                    ProjectModule.all().stream()
                        .filter(ProjectModule::installed)
                        .map(ProjectModule::name))
                .toList());
    assertThat(values("version", bom).get(0))
        .isEqualTo(
            values("version", ProjectModule.text(ProjectModule.ROOT.resolve("pom.xml"))).get(0));
  }

  /** Without the tag, the long run would leave the test out and it would never run at full size. */
  @Test
  void aTestWithTwoSizesIsTaggedAsASweep() {
    Pattern sized = Pattern.compile("\\bSweep\\.(size|isLong)\\(");
    assertThat(ProjectModule.all().stream().flatMap(module -> module.testSources().stream()))
        .filteredOn(file -> sized.matcher(ProjectModule.text(file)).find())
        .isNotEmpty()
        .allMatch(file -> ProjectModule.text(file).contains("@Tag(\"sweep\")"), "tagged sweep");
  }
}
