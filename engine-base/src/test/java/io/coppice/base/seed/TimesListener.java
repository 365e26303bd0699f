package io.coppice.base.seed;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Appends a line for each test method to the file that the property {@code test.times} names. A
 * line has the milliseconds, {@code quick} or {@code extended}, and {@code CLASS#METHOD}. With
 * these, {@code .ci/run build} reports the share of the quick tests, because Surefire's reports
 * have no tags.
 */
public final class TimesListener implements TestExecutionListener {
  private final String file = System.getProperty("test.times", "");
  private final Map<TestIdentifier, Long> startNanos = new HashMap<>();
  private TestPlan plan;

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    this.plan = plan;
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    startNanos.put(test, System.nanoTime());
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    long millis = (System.nanoTime() - startNanos.remove(test)) / 1_000_000;
    TestSource parent = plan.getParent(test).flatMap(TestIdentifier::getSource).orElse(null);
    // The time of a method includes that of its parameterized and dynamic cases.
    if (!file.isEmpty()
        && test.getSource().orElse(null) instanceof MethodSource method
        && !(parent instanceof MethodSource)) {
      String kind = test.getTags().contains(TestTag.create("extended")) ? "extended" : "quick";
      String name = method.getClassName() + "#" + method.getMethodName();
      try {
        Files.writeString(Path.of(file), millis + "\t" + kind + "\t" + name + "\n", CREATE, APPEND);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
