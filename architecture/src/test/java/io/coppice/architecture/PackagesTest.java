package io.coppice.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The rules for the packages of all modules. */
class PackagesTest {
  private static final int MAX_CLASSES = 60;
  private static final Pattern MARK =
      Pattern.compile("^ \\* <p>(Public API|Internal package)\\.", Pattern.MULTILINE);

  /** An API package holds facades and values, so it is both above and below its internals. */
  @Test
  void internalPackagesFormNoCycle() {
    List<ProjectModule> modules = ProjectModule.built();
    JavaClasses classes = BuiltClasses.get();
    assertThat(classes.stream().map(JavaClass::getPackageName).distinct())
        .as("compiled packages; each module must be a dependency of the module architecture")
        .containsAll(modules.stream().flatMap(module -> module.packages().stream()).toList());
    Set<String> api = PublicApi.packages();
    slices()
        .matching("io.coppice.(**)")
        .that(
            describe("are internal", slice -> !api.contains("io.coppice." + slice.getNamePart(1))))
        .should()
        .beFreeOfCycles()
        .check(classes);
  }

  /** A public type of a recorded release cannot move, so it does not count. */
  @Test
  void noPackageIsTooLarge() throws IOException {
    Set<String> released = new HashSet<>();
    for (Path jar : ProjectModule.files(ProjectModule.ROOT.resolve("architecture/api"), ".jar")) {
      released.addAll(Signatures.publicTypes(jar));
    }
    Map<String, Integer> sizes = new TreeMap<>();
    for (ProjectModule module : ProjectModule.all()) {
      for (Path file : module.sources()) {
        String type = file.getFileName().toString().replace(".java", "");
        String name = module.packageOf(file);
        if (!type.equals("package-info") && !released.contains(name + "." + type)) {
          sizes.merge(name, 1, Integer::sum);
        }
      }
    }
    assertThat(sizes).containsKey("io.coppice.engine.table");
    sizes.values().removeIf(size -> size <= MAX_CLASSES);
    assertThat(sizes).as("packages with more than %d classes; split them", MAX_CLASSES).isEmpty();
  }

  @Test
  void noPackageSpansTwoModules() {
    assertThat(ProjectModule.all().stream().flatMap(module -> module.packages().stream()))
        .doesNotHaveDuplicates();
  }

  @Test
  void everyPackageIsMarkedAsPublicOrInternal() {
    List<Path> unmarked =
        ProjectModule.all().stream()
            .flatMap(module -> module.sources().stream())
            .map(file -> file.resolveSibling("package-info.java"))
            .distinct()
            .filter(
                info ->
                    !Files.exists(info)
                        || MARK.matcher(ProjectModule.text(info)).results().count() != 1)
            .toList();
    assertThat(unmarked)
        .as("these need one paragraph '<p>Public API.' or '<p>Internal package.'")
        .isEmpty();
  }
}
