package io.coppice.keeper;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.coppice.base.time.TimeSource;
import java.security.SecureRandom;
import java.util.Map;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class KeeperWallsTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(place -> !place.contains("test-classes"))
          .importPackages("io.coppice.keeper");

  @Test
  void eachLibraryIsConfinedToOnePackage() {
    Map.of(
            "io.microraft..",
            "raft",
            "io.netty..",
            "net",
            "org.apache.zookeeper..",
            "importer",
            "net.jpountz..",
            "store",
            "com.github.luben..",
            "store")
        .forEach(
            (library, home) ->
                noClasses()
                    .that()
                    .resideOutsideOfPackage("io.coppice.keeper." + home)
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage(library)
                    .check(CLASSES));
  }

  @Test
  void whatIsSimulatedHasNoThreadsAndNoClock() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "..keeper.wire",
            "..keeper.state",
            "..keeper.store",
            "..keeper.raft",
            "..keeper.session")
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(Thread.class, Executors.class, SecureRandom.class)
        .orShould()
        .callMethod(TimeSource.class, "system")
        .orShould()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .check(CLASSES);
  }
}
