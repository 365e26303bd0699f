package io.coppice.coordination;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.coppice.base.time.TimeSource;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CoordinationWallsTest {
  private static final String ADAPTER = "io.coppice.coordination.zookeeper";
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(place -> !place.contains("Test") && !place.contains("Contract"))
          .importPackages("io.coppice.coordination");

  @Test
  void onlyTheAdapterKnowsAThirdParty() {
    classes()
        .that()
        .resideOutsideOfPackage(ADAPTER)
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "io.coppice.coordination",
            "..coordination.sim",
            "..coordination.tree",
            "io.coppice.base..",
            "java..",
            "")
        .check(CLASSES);
  }

  @Test
  void onlyTheAdapterHasThreadsAndAClock() {
    noClasses()
        .that()
        .resideOutsideOfPackage(ADAPTER)
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(Thread.class, Executors.class, System.class)
        .orShould()
        .callMethod(TimeSource.class, "system")
        .check(CLASSES);
  }

  @Test
  void anEnsembleThatNobodyAsksNeedsNoClassOfZooKeeper() throws Exception {
    URL[] ours =
        Stream.of(Ensemble.class, TimeSource.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    try (URLClassLoader alone = new URLClassLoader(ours, ClassLoader.getPlatformClassLoader())) {
      Object settings =
          alone
              .loadClass(ADAPTER + ".ZooKeeperSettings")
              .getMethod("of", String.class)
              .invoke(null, "far:2181");
      try (AutoCloseable ensemble =
          (AutoCloseable)
              alone
                  .loadClass(ADAPTER + ".ZooKeeperEnsemble")
                  .getMethod("of", settings.getClass())
                  .invoke(null, settings)) {
        assertThat(ensemble).hasToString("ZooKeeper at far:2181");
      }
    }
  }
}
