package io.coppice.architecture.ci;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No way of going wrong counts as a pass. Only this test runs the nested classes. */
class TestJvmTest {
  static class Passes {
    @Test
    void seesTheClassPathOfItsModule() {
      assertThat(System.getProperty("java.class.path")).isEqualTo("of-the-module");
    }
  }

  static class Fails extends Passes {
    @Test
    void fails() {
      throw new AssertionError("planted");
    }
  }

  static class FailsToStart extends Passes {
    @BeforeAll
    static void fail() {
      throw new IllegalStateException("planted");
    }
  }

  static class Exits extends Passes {
    @Test
    void exits() {
      Runtime.getRuntime().halt(0);
    }
  }

  private static TestJvm.Result run(TestJvm jvm, Class<?> type, String tags) throws Exception {
    return jvm.run(type.getName(), tags, "of-the-module", Duration.ofMinutes(5));
  }

  @Test
  void aFailureAnEmptyRunAndTheEndOfTheJvmAllFail(@TempDir Path directory) throws Exception {
    String classPath = System.getProperty("java.class.path");
    try (TestJvm jvm =
        new TestJvm(
            List.of("-XX:TieredStopAtLevel=1", "-Dcoppice.seed=3", "-cp", classPath), directory)) {
      assertThat(run(jvm, Passes.class, "!hunt")).matches(r -> r.passed() == 1 && r.failed() == 0);
      assertFails(run(jvm, Fails.class, "!hunt"), "Fails#fails' -Dcoppice.seed=3");
      assertFails(run(jvm, FailsToStart.class, "!hunt"), "FailsToStart' -Dcoppice.seed=3");
      assertFails(run(jvm, Passes.class, "peer"), "no test has run");
      assertFails(run(jvm, Exits.class, "!hunt"), "the JVM ended with status 0");
      assertFails(run(jvm, Passes.class, "!hunt"), "[ERROR]");
    }
  }

  private static void assertFails(TestJvm.Result result, String output) {
    assertThat(result.output()).contains(output);
    assertThat(result.failed()).isEqualTo(1);
  }
}
